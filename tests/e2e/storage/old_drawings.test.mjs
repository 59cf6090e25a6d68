// Drawings at rest cost disk alone: real nodes take over a store of the released program, give extra copies away, and rewrite a large store
// while people draw.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

/** @typedef {import('../support/cluster.mjs').Node} Node */

const DRAWINGS = 3_000;
const SECRET = 'a-secret-of-ink';

/** @type {any} */
let cluster;
/** @type {Node} */
let first;
/** @type {Client} */
let author;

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

before(async () => {
  cluster = await Cluster.create({ settings: { limits: { publish_per_s: 100000 } } });
  [first] = cluster.nodes;
  for (const node of cluster.nodes) {
    node.program = process.env.INKMESH_RELEASED_BIN;
    node.start();
  }
  await cluster.ready();
  author = new Client({ urls: [first.ws], name: 'author' });
  await Promise.all(Array.from({ length: DRAWINGS }, (_, i) => author.publish(`drawing_${i}`, { i })));
  assert.equal((await fetch(`${first.http}/channels/drawing_0`, { method: 'DELETE', headers: { connection: 'close' } })).status, 200);
  cluster.settings.storage.extra_copies_minutes = 1;
  await cluster.writeConfig();
  for (const node of cluster.nodes) {
    node.program = undefined;
    await restart(node);
  }
});
after(async () => {
  await author?.close();
  await cluster?.stop();
});

it('the drawings of the released program are whole, and leave the memory', async () => {
  for (const node of cluster.nodes) {
    await until(`${node.id} has a complete history`, async () => (await node.page('drawing_1')).complete);
    assert.deepEqual((await node.page('drawing_1')).strokes.map((/** @type {any} */ stroke) => stroke.data), [{ i: 1 }]);
    assert.equal((await httpGet(`${node.http}/channels/drawing_0/strokes`)).status, 410);
  }
  await until('the drawings are at rest', async () => await sumOf((status) => status.channels_in_memory) < 10, 40_000);
});

it('extra copies go, and the node that has numbered their strokes goes on with the next number', async () => {
  const drawings = Array.from({ length: 30 }, (_, i) => `drawing_${i + 1}`);
  for (const channel of drawings) assert.equal((await author.publish(channel, { again: 1 })).seq, 1);
  // Each node stores the deletions, too.
  await until('two copies of each drawing are left', async () => await sumOf((status) => status.channels) === 2 * (DRAWINGS - 1) + 3, 150_000);
  for (const channel of drawings) assert.equal((await author.publish(channel, { again: 2 })).seq, 2);
  for (const channel of drawings) assert.equal((await first.history(channel)).strokes.length, 3);
  assert.deepEqual((await first.status()).problems, []);
});

it('a large store loses the bytes of a deleted drawing while the node takes strokes', async () => {
  await Promise.all(Array.from({ length: 600 }, () => author.publish('large', { text: 'x'.repeat(50_000) })));
  await author.publish('secret', { text: SECRET });
  assert.equal((await fetch(`${first.http}/channels/secret`, { method: 'DELETE', headers: { connection: 'close' } })).status, 200);
  await until('the drawing is erased', async () => (await first.status()).store.deleted_since !== 0);
  await restart(first);
  assert.notEqual((await first.status()).store.deleted_since, 0, 'the start has not waited');
  await author.publish('meanwhile', {});
  let strokes = 1;
  await until('the store is rewritten', async () => {
    await author.publish('meanwhile', { strokes: ++strokes });
    return (await first.status()).store.deleted_since === 0;
  }, 60_000);
  for (const name of ['data.mdb', 'journal.0', 'journal.1']) assert.ok(!(await readFile(path.join(first.dataFolder, name))).includes(SECRET), name);
  await first.kill();
  first.start();
  await cluster.ready();
  assert.equal((await first.history('meanwhile')).strokes.length, strokes);
  assert.equal((await first.history('large')).strokes.length, 600);
  assert.doesNotMatch(await first.log(), /was restored|is a copy|"?fork/);
});

it('a node that learns of a deletion at its start loses the bytes without a second restart', async () => {
  const away = cluster.nodes[1];
  const client = new Client({ urls: [away.ws], name: 'missed' });
  await client.publish('missed', { text: SECRET });
  await client.close();
  await away.stop();
  assert.equal((await fetch(`${first.http}/channels/missed`, { method: 'DELETE', headers: { connection: 'close' } })).status, 200);
  away.start();
  await cluster.ready();
  const hasBytes = async (/** @type {string} */ name) => (await readFile(path.join(away.dataFolder, name))).includes(SECRET);
  await until('no file has the bytes', async () => !(await Promise.all(['data.mdb', 'journal.0', 'journal.1'].map(hasBytes))).includes(true), 60_000);
});
