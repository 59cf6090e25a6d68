// A machine is replaced by one with other addresses and an empty disk, as docs/operating/cluster_changes.md describes it. Nothing is lost,
// and people draw on.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, Node } from '../support/cluster.mjs';
import { freePorts, until } from '../support/process.mjs';
import { completeHistory } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `drawing_${i}`);

let cluster;
let drawn = 0;

/** Draws a stroke in each channel, and waits until all are acknowledged. */
async function draw(node) {
  const n = ++drawn;
  const author = new Client({ urls: [node.ws] });
  await Promise.all(CHANNELS.map((channel) => author.publish(channel, { n })));
  await author.close();
}

before(async () => {
  cluster = await Cluster.create({ nodes: 3, settings: { replicas: 2, ack: 2 } });
  for (const node of cluster.nodes) node.start();
  for (const node of cluster.nodes) await node.ready();
});
after(() => cluster?.stop());

it('the new machine gets the strokes of the old one', async () => {
  const [first, old, third] = cluster.nodes;
  await draw(old);
  await old.stop();
  await rm(old.dataFolder, { recursive: true });
  await draw(first);

  const [client, gossip, mesh] = await freePorts(3);
  const replacement = new Node(cluster, old.id, client);
  replacement.gossipPort = gossip;
  replacement.meshPort = mesh;
  cluster.nodes[1] = replacement;
  cluster.configFile = path.join(cluster.folder, 'next.yaml');
  await cluster.writeConfig();
  replacement.start();
  await replacement.ready();
  for (const node of [first, third]) {
    await node.stop();
    // The third node does not know the new address yet: acknowledgements wait until the first one is back.
    const drawing = draw(node === first ? third : first);
    node.start();
    await node.ready();
    await drawing;
    await draw(replacement);
  }

  await until('the new machine has everything', async () => {
    const statuses = await Promise.all(cluster.nodes.map((node) => node.status()));
    return statuses.every((status) => !status.needs_resync && !status.cluster_files_differ && status.ready
      && status.peers.every((peer) => peer.state === 'up' && peer.lag_strokes === 0));
  });
  for (const channel of CHANNELS) {
    for (const node of cluster.nodes) {
      const { strokes } = await completeHistory(node, channel);
      assert.equal(strokes.length, drawn, `${channel} at ${node.id}`);
    }
  }
  assert.ok((await replacement.status()).store.strokes > 0);
});
