// Permanent removals reach extra copies in a cluster of old and new nodes.
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { removesOf } from '../e2e/support/removes.mjs';
import { completeHistory } from '../e2e/support/waits.mjs';
import { drawAtHome } from './notice_scene.mjs';
import { downgrade, inkmeshReleased } from './released.mjs';

let cluster;
after(() => cluster?.stop());

/** Gives `reader` an extra copy of a stroke, removes the stroke at its only home, and waits until `reader` has deleted it. */
async function removeAt(home, reader) {
  const author = new Client({ urls: [home.ws], name: `author_${home.id}` });
  const { channel, ack } = await drawAtHome(author, home);
  await completeHistory(reader, channel);
  const before = (await reader.status()).deletions.strokes;
  await author.publish(channel, undefined, removesOf(ack, { permanently: true }));
  await author.close();
  await until(`${reader.id} has deleted the stroke`, async () => (await reader.status()).deletions.strokes > before);
}

it('an old node hears of a permanent removal from a new one, and a new one from an old one', async () => {
  cluster = await Cluster.create({ nodes: 2, timerScale: 10, settings: { replicas: 1, ack: 1 } });
  const [today, old] = cluster.nodes;
  today.program = inkmesh;
  old.program = inkmeshReleased;
  for (const node of cluster.nodes) node.start();
  await cluster.ready();

  await removeAt(today, old);
  await until('the home has deleted the stroke', async () => (await today.status()).deletions.strokes > 0);
  await removeAt(old, today);

  // Both stores have the notice now.
  await downgrade(today);
  for (const node of cluster.nodes) {
    const status = await node.status();
    assert.deepEqual([status.deletions.channels, status.forks], [0, 0], node.id);
  }
});
