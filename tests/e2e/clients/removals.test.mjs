// Removed strokes leave the disks, and nothing brings them back: no kill, no lost disk, no backup.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cp, readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, temporaryFolder } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

const KILLS = 12;
const STROKES = 100_000;
const KEPT = 1_000;

const covers = (removes, { origin, seq }) => (removes?.[origin] ?? []).some(([first, last]) => first <= seq && seq <= last);

/** The strokes that a client shows that has received all of these. */
const shown = (strokes) => strokes.filter((stroke) => 'data' in stroke && !strokes.some(({ removes }) => covers(removes, stroke)));

/** The names of the node's files that contain the text. */
async function filesWith(node, text) {
  const found = [];
  for (const name of await readdir(node.dataFolder)) {
    if ((await readFile(path.join(node.dataFolder, name))).includes(text)) found.push(name);
  }
  return found;
}

let cluster;
before(async () => {
  cluster = await Cluster.start({
    settings: { replicas: 3, ack: 2, storage: { compact_after_minutes: 0 }, limits: { publish_per_s: 100000 },
      keep: '[{channels: "cleared_*", history_days: 0}]' },
  });
});
after(() => cluster?.stop());

it('nodes that are killed while they delete strokes end with the same drawing', async () => {
  const author = new Client({ urls: cluster.urls, name: 'author' });
  const eraser = new Client({ urls: cluster.urls, name: 'eraser', start: 1 });
  const seen = [];
  eraser.on('stroke', (stroke) => 'data' in stroke && seen.push(stroke));
  await eraser.subscribe('drawing_killed');
  const removed = new Set();
  let kills = 0;
  const killing = (async () => {
    for (; kills < KILLS; ++kills) {
      const node = cluster.nodes[kills % 3];
      await node.kill();
      node.start();
      await node.ready();
      await sleep(200);
    }
  })();
  let rounds = 0;
  for (; kills < KILLS; ++rounds) {
    await Promise.all(Array.from({ length: 20 }, (_, i) => author.publish('drawing_killed', { rounds, i })));
    const erased = seen.splice(0).filter((_, i) => i % 4 !== 0);
    const removes = {};
    for (const { origin, seq } of erased) (removes[origin] ??= []).push([seq, seq]);
    if (erased.length > 0) await eraser.publish('drawing_killed', undefined, removes);
    for (const { client, op } of erased) removed.add(`${client} ${op}`);
  }
  await killing;
  await cluster.ready();
  assert.ok(removed.size > 500, `${removed.size} removed`);
  const expected = Array.from({ length: rounds * 20 }, (_, i) => `author ${i + 1}`).filter((op) => !removed.has(op)).sort();
  for (const node of cluster.nodes) {
    await until(`${node.id} has deleted the strokes`, async () => {
      const { strokes } = await node.history('drawing_killed');
      return strokes.every((stroke) => !('data' in stroke) || !removed.has(`${stroke.client} ${stroke.op}`));
    }, 90_000);
    const ops = new Set(shown((await node.history('drawing_killed')).strokes).map(({ client, op }) => `${client} ${op}`));
    assert.deepEqual([...ops].sort(), expected, node.id);
  }
  await author.close();
  await eraser.close();
});

it('a node with a lost disk, and one with an old backup, do not bring removed strokes back', async () => {
  const author = new Client({ urls: [cluster.nodes[2].ws], name: 'painter' });
  const acks = await Promise.all(Array.from({ length: 50 }, (_, i) => author.publish('drawing_restored', { i })));
  const [lost, restored] = cluster.nodes;
  const backup = await temporaryFolder();
  await until('the node has the strokes', async () => (await restored.history('drawing_restored')).strokes.length === 50);
  await restored.stop();
  await cp(restored.dataFolder, backup, { recursive: true });
  restored.start();
  await cluster.ready();
  const removes = {};
  for (const { origin, seq } of acks.slice(10)) (removes[origin] ??= []).push([seq, seq]);
  await author.publish('drawing_restored', undefined, removes);
  await lost.kill();
  await lost.removeData();
  lost.start();
  await cluster.ready();
  await restored.kill();
  await restored.removeData();
  await cp(backup, restored.dataFolder, { recursive: true });
  restored.start(['--restored']);
  await cluster.ready();
  for (const node of cluster.nodes) {
    await until(`${node.id} has deleted the strokes`, async () =>
      (await node.history('drawing_restored')).strokes.filter((stroke) => 'data' in stroke).length === 10, 60_000);
  }
  await author.close();
});

it('after a deletion and a restart no file has a byte of the drawing', async () => {
  const marker = 'marker-7f3c9a51';
  const client = new Client({ urls: cluster.urls, name: 'artist' });
  await Promise.all(Array.from({ length: 400 }, (_, i) => client.publish(`drawing_${marker}`, { marker, i, text: 'x'.repeat(i * 10) })));
  const [first, second, away] = cluster.nodes;
  await until('all nodes have it', async () => (await filesWith(away, marker)).length > 0);
  await away.kill();
  const response = await fetch(`${first.http}/channels/drawing_${marker}`, { method: 'DELETE', headers: { connection: 'close' } });
  assert.equal(response.status, 200, await response.text());
  assert.equal((await httpGet(`${first.http}/channels/drawing_${marker}/strokes`)).status, 410);
  assert.equal((await first.status()).peers.find(({ id }) => id === away.id).deletions_missing, 1);
  away.start();
  await cluster.ready();
  for (const node of cluster.nodes) {
    assert.equal((await httpGet(`${node.http}/channels/drawing_${marker}/strokes`)).status, 410, node.id);
    await until(`${node.id} has deleted it`, async () => {
      const { deletions, peers } = await node.status();
      return deletions.channels === 1 && deletions.channels_unfinished === 0 && peers.every((peer) => peer.deletions_missing === 0);
    });
  }
  await assert.rejects(client.publish(`drawing_${marker}`, { again: true }), /deleted/);
  for (const node of [first, second, away]) {
    // A node that has just returned may have removed the bytes already.
    if (node !== away) assert.notEqual((await node.status()).store.deleted_since, 0);
    await node.stop();
    node.start();
    await node.ready();
    assert.deepEqual(await filesWith(node, marker), [], node.id);
    assert.equal((await node.status()).store.deleted_since, 0);
  }
  await client.close();
});

it('a drawing of which nearly all was removed opens like a small one, and its space is used again', async () => {
  const [node] = cluster.nodes;
  const client = new Client({ urls: [node.ws], name: 'busy' });
  const fill = async (channel, strokes) => {
    for (let left = strokes; left > 0; left -= 1000) {
      await Promise.all(Array.from({ length: Math.min(left, 1000) }, (_, i) => client.publish(channel, { i, text: 'x'.repeat(100) })));
    }
  };
  const open = async (channel) => {
    const reader = new Client({ urls: [node.ws] });
    await until('connected', () => reader.connected, 10_000, 1);
    const began = performance.now();
    const live = once(reader, 'live');
    const subscribed = reader.subscribe(channel);
    await live;
    const ms = performance.now() - began;
    await subscribed;
    const drawn = reader.subscriptions.get(channel).strokes.filter((stroke) => 'data' in stroke).length;
    await reader.close();
    assert.equal(drawn, KEPT);
    return ms;
  };
  const median = (times) => times.sort((a, b) => a - b)[Math.floor(times.length / 2)];
  const fillAndRemove = async (channel) => {
    const { deletions } = await node.status();
    await fill(channel, STROKES);
    const [[origin]] = Object.entries((await node.page(channel)).cursor);
    await client.publish(channel, undefined, { [origin]: [[1, STROKES - KEPT]] });
    await until('the strokes are deleted', async () => (await node.status()).deletions.strokes >= deletions.strokes + STROKES - KEPT, 60_000);
    return (await node.status()).store.file_bytes;
  };
  await fill('drawing_small', KEPT);
  const sizes = [];
  for (const channel of ['cleared_1', 'cleared_2', 'cleared_3', 'cleared_4']) sizes.push(await fillAndRemove(channel));
  const times = { drawing_small: [], cleared_1: [] };
  // In turns, because this program gets faster in the course of time.
  for (let i = 0; i < 60; ++i) for (const channel of Object.keys(times)) times[channel].push(await open(channel));
  const [small, cleared] = Object.values(times).map(median);
  const figures = `${small.toFixed(1)} ms, and ${cleared.toFixed(1)} ms with removed strokes; the file had ${sizes} bytes`;
  console.log(figures);
  assert.ok(cleared < 1.4 * small, figures); // measured: 1.04; the rest is for busy machines
  assert.ok(sizes[3] <= sizes[1], figures); // the file grows in steps
  await client.close();
});
