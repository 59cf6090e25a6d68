// Drawings at rest cost disk alone: real nodes restart on a store of many drawings, give extra copies away, and rewrite a large store
// while people draw.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { filesWith, textOfStoredSize } from '../support/store_files.mjs';
import { completeHistory, deleteChannel, withoutProblems } from '../support/waits.mjs';

/** @typedef {import('../support/cluster.mjs').Node} Node */

const DRAWINGS = 300;
/** Strokes of 45 kB: more than the 16 MiB up to which a start rewrites a store. */
const LARGE = 420;
/** Long enough to be compressed. */
const SECRET = 'a-secret-of-ink'.repeat(20);

/** @type {any} */
let cluster;

/** @param {(status: any) => number} figure */
async function sumOf(figure) {
  const statuses = await Promise.all(cluster.nodes.map((/** @type {Node} */ node) => node.status()));
  return statuses.reduce((sum, status) => sum + figure(status), 0);
}

/** @param {Node} node */
async function restart(node) {
  await node.stop();
  node.start();
  await cluster.ready();
}

/** @param {Node} node */
async function hasSecret(node) {
  return (await filesWith(node.dataFolder, [SECRET])).length > 0;
}

describe('stores of many drawings', () => {
  /** @type {Node} */
  let first;
  /** @type {Client} */
  let author;

  before(async () => {
    cluster = await Cluster.start({ timerScale: 20 });
    [first] = cluster.nodes;
    author = new Client({ urls: [first.ws], name: 'author' });
    await Promise.all(Array.from({ length: DRAWINGS }, (_, i) => author.publish(`drawing_${i}`, { i })));
    await deleteChannel(first, 'drawing_0');
    cluster.settings.storage.extra_copies_minutes = 1;
    await cluster.writeConfig();
    for (const node of cluster.nodes) await restart(node);
  });
  after(() => cluster?.stop());

  it('have whole drawings, which leave the memory', async () => {
    for (const node of cluster.nodes) {
      assert.deepEqual((await completeHistory(node, 'drawing_1')).strokes.map((stroke) => stroke.data), [{ i: 1 }]);
      assert.equal((await httpGet(`${node.http}/channels/drawing_0/strokes`)).status, 410);
    }
    await until('the drawings are at rest', async () => await sumOf((status) => status.channels_in_memory) < 10);
  });

  it('give extra copies away, and the node that has numbered their strokes goes on with the next number', async () => {
    const drawings = Array.from({ length: 30 }, (_, i) => `drawing_${i + 1}`);
    for (const channel of drawings) assert.equal((await author.publish(channel, { again: 1 })).seq, 1);
    // Each node stores the deletions, too.
    await until('two copies of each drawing are left', async () => await sumOf((status) => status.channels) === 2 * (DRAWINGS - 1) + 3, 120_000);
    for (const channel of drawings) assert.equal((await author.publish(channel, { again: 2 })).seq, 2);
    for (const channel of drawings) assert.equal((await completeHistory(first, channel)).strokes.length, 3);
    await withoutProblems(cluster.nodes);
  });
});

// The timers are not scaled: a node has the 5 s after its start to learn of deletions.
describe('the bytes of a deleted drawing', () => {
  before(async () => {
    cluster = await Cluster.start({ nodes: 2, settings: { replicas: 2, ack: 1 } });
  });
  after(() => cluster?.stop());

  it('leave a node that learns of the deletion at its start, without a second restart', async () => {
    const [other, node] = cluster.nodes;
    const author = new Client({ urls: [node.ws], name: 'missed' });
    await author.publish('missed', { text: SECRET });
    await author.close();
    await node.stop();
    assert.ok(await hasSecret(node));
    await deleteChannel(other, 'missed');
    node.start();
    await cluster.ready();
    await until('no file has the bytes', async () => (await node.status()).store.deleted_since === 0 && !(await hasSecret(node)));
  });

  it('leave a large store while the node takes strokes', async () => {
    const node = cluster.nodes[1];
    const author = new Client({ urls: [node.ws], name: 'author' });
    await Promise.all(Array.from({ length: LARGE }, () => author.publish('large', { text: textOfStoredSize(45_000) })));
    await author.publish('secret', { text: SECRET });
    await deleteChannel(node, 'secret');
    await until('the drawing is erased', async () => (await node.status()).store.deleted_since !== 0);
    await restart(node);
    let strokes = 0;
    let drawing = true;
    const drawn = (async () => {
      for (; drawing; await sleep(20)) await author.publish('meanwhile', { strokes: ++strokes });
    })();
    try {
      await until('the store is rewritten', async () => (await node.status()).store.deleted_since === 0);
    } finally {
      drawing = false;
    }
    await drawn;
    await until('the log says that the start has not waited', () => node.child.stderr.includes('and serves clients meanwhile'));
    assert.ok(!(await hasSecret(node)));
    await node.kill();
    node.start();
    await cluster.ready();
    assert.equal((await node.history('meanwhile')).strokes.length, strokes);
    assert.equal((await node.history('large')).strokes.length, LARGE);
    assert.doesNotMatch(await node.log(), /was restored|is a copy|were copied|"?fork/);
  });
});
