// Removed strokes leave the disks, and nothing brings them back: no kill, no lost disk, no backup.
import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { dataFileHas, filesWith, textOfStoredSize } from '../support/store_files.mjs';
import { completeHistory, deleteChannel } from '../support/waits.mjs';

const KILLS = 6;
const REMOVED_MIN = 200;

const covers = (removes, { origin, seq }) => (removes?.[origin] ?? []).some(([first, last]) => first <= seq && seq <= last);

/** The strokes that a client shows that has received all of these. */
const shown = (strokes) => strokes.filter((stroke) => 'data' in stroke && !strokes.some(({ removes }) => covers(removes, stroke)));

let cluster;
before(async () => {
  cluster = await Cluster.start({
    timerScale: 10,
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
  for (; kills < KILLS || removed.size < REMOVED_MIN; ++rounds) {
    await Promise.all(Array.from({ length: 20 }, (_, i) => author.publish('drawing_killed', { rounds, i })));
    const erased = seen.splice(0).filter((_, i) => i % 4 !== 0);
    const removes = {};
    for (const { origin, seq } of erased) (removes[origin] ??= []).push([seq, seq]);
    if (erased.length > 0) await eraser.publish('drawing_killed', undefined, removes);
    for (const { client, op } of erased) removed.add(`${client} ${op}`);
    await sleep(100);
  }
  await killing;
  await cluster.ready();
  const expected = Array.from({ length: rounds * 20 }, (_, i) => `author ${i + 1}`).filter((op) => !removed.has(op)).sort();
  for (const node of cluster.nodes) {
    const left = await until(`${node.id} has deleted the strokes`, async () => {
      const { strokes } = await completeHistory(node, 'drawing_killed');
      return strokes.every((stroke) => !('data' in stroke) || !removed.has(`${stroke.client} ${stroke.op}`)) && strokes;
    });
    const ops = new Set(shown(left).map(({ client, op }) => `${client} ${op}`));
    assert.deepEqual([...ops].sort(), expected, node.id);
  }
  await author.close();
  await eraser.close();
});

it('a node with a lost disk, and one with an old backup, do not bring removed strokes back', async () => {
  const author = new Client({ urls: [cluster.nodes[2].ws], name: 'painter' });
  const acks = await Promise.all(Array.from({ length: 50 }, (_, i) => author.publish('drawing_restored', { i })));
  const [lost, restored] = cluster.nodes;
  const backup = path.join(cluster.folder, 'backup');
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
      (await node.history('drawing_restored')).strokes.filter((stroke) => 'data' in stroke).length === 10);
  }
  await author.close();
});

it('after a deletion and a restart no file has a byte of the drawing', async () => {
  const marker = 'marker-7f3c9a51';
  const content = 'content-2b8e'.repeat(30); // compression leaves no plain copy of it
  const client = new Client({ urls: cluster.urls, name: 'artist' });
  // Far more pages than the commits before the rewrite will reuse.
  await Promise.all(Array.from({ length: 600 }, (_, i) => client.publish(`drawing_${marker}`, { marker, content, i, text: textOfStoredSize(i * 10) })));
  const [first, second, away] = cluster.nodes;
  for (const node of cluster.nodes) await until(`${node.id} has it in its tables`, () => dataFileHas(node, content));
  await away.kill();
  await deleteChannel(first, `drawing_${marker}`);
  assert.equal((await httpGet(`${first.http}/channels/drawing_${marker}/strokes`)).status, 410);
  await until('the absent node lacks the deletion', async () =>
    (await first.status()).peers.find(({ id }) => id === away.id).deletions_missing === 1);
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
  // The other two have just started on an old store, and may have removed the bytes already.
  await until('the store reports bytes to remove', async () => (await first.status()).store.deleted_since !== 0);
  assert.ok(await dataFileHas(first, content), 'until the rewrite, free pages have the strokes');
  assert.ok(!(await readFile(path.join(first.dataFolder, 'data.mdb'))).includes(content), 'a search that unpacks nothing would miss them');
  for (const node of [first, second, away]) {
    await node.stop();
    node.start();
    await node.ready();
  }
  for (const node of cluster.nodes) {
    await until(`${node.id} has rewritten its store`, async () => (await node.status()).store.deleted_since === 0);
    assert.deepEqual(await filesWith(node.dataFolder, [marker, content]), [], node.id);
  }
  await client.close();
});

it('a drawing of which nearly all was removed opens like a small one, and its space is free again', async () => {
  const [strokes, kept, bytes] = [500, 20, 4_000];
  const [node] = cluster.nodes;
  const client = new Client({ urls: [node.ws], name: 'busy' });
  const usedBytes = async () => (await node.status()).store.used_bytes;
  const before = await usedBytes();
  const [{ origin }] = await Promise.all(Array.from({ length: strokes }, () => client.publish('cleared_1', textOfStoredSize(bytes))));
  await until('the strokes take space', async () => await usedBytes() > before + strokes * bytes / 2);
  await client.publish('cleared_1', undefined, { [origin]: [[1, strokes - kept]] });
  await until('the space is free', async () => await usedBytes() < before + strokes * bytes / 4);
  await until('the strokes are deleted', async () => (await node.history('cleared_1')).strokes.filter((stroke) => 'data' in stroke).length === kept);
  const opened = (await client.subscribe('cleared_1')).strokes;
  assert.equal(opened.filter((stroke) => 'data' in stroke).length, kept);
  assert.ok(opened.length <= kept + 2, `${opened.length} records, where a gap and the removal stand for all other strokes`);
  await client.close();
});
