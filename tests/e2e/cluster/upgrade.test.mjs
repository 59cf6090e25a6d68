// A rolling upgrade to a release with another mesh protocol version while clients draw. Nodes with different versions exchange no
// traffic, so the cluster is divided meanwhile. Each node reports that.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh, inkmeshOtherVersion } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, until } from '../support/process.mjs';
import { eventually, logged } from '../support/waits.mjs';

const OTHER = 250; // as tests/e2e/CMakeLists.txt builds it
const CHANNELS = Array.from({ length: 8 }, (_, i) => `upgrade_${i}`);

let cluster;
let ours; // the mesh protocol version of the shipped program
let drawing;
const checker = new Checker();

before(async () => {
  cluster = await Cluster.start({ settings: { replicas: 2, ack: 2 } });
  ours = (await cluster.nodes[0].status()).mesh_version;
  assert.notEqual(ours, OTHER);
  for (const node of cluster.nodes) await until(`${node.id} has met its peers`, async () => !(await node.status()).needs_resync);
  drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
  await drawing.acknowledged(CHANNELS.length);
});
after(async () => {
  await drawing?.close();
  await cluster?.stop();
});

async function upgrade(node) {
  assert.equal((await node.stop()).code, 0);
  node.program = inkmeshOtherVersion;
  node.start();
  await node.ready();
  assert.equal((await node.status()).mesh_version, OTHER);
}

/** Each node reports the version of each node with another one. */
async function reportedByAll(older, newer) {
  for (const [nodes, others, version] of [[older, newer, OTHER], [newer, older, ours]]) {
    for (const node of nodes) {
      for (const other of others) {
        await eventually(`${node.id} says that ${other.id} speaks version ${version}`, async () => {
          assert.equal((await node.status()).peers.find((peer) => peer.id === other.id).other_mesh_version, version);
          const sample = (await node.metrics()).find(({ name, labels }) => name === 'inkmesh_peer_other_mesh_version' && labels.peer === other.id);
          assert.equal(sample.value, version);
        });
        await logged(node, new RegExp(`peer ${other.id} uses version ${version} of the mesh protocol`));
      }
      await statusSays(node, /Some nodes use mesh protocol \d+, others \d+/);
    }
  }
}

const statusSays = (node, pattern) =>
  eventually(`inkmesh status says ${pattern}`, async () => assert.match((await run(inkmesh, ['status', node.http])).stdout, pattern));

/** Publishes at that node only. `acked` tells whether the promise `ack` is fulfilled. */
function publishAt(node, name) {
  const author = new Client({ urls: [node.ws], name, watch: checker });
  const publish = { acked: false };
  publish.ack = author.publish(CHANNELS[0], { name }).then(() => {
    publish.acked = true;
    return author.close();
  });
  return publish;
}

const shows = async (node, client) => (await node.history(CHANNELS[0])).strokes.some((stroke) => stroke.client === client);

it('with one upgraded node, the other two acknowledge, and its own publishes wait', async () => {
  const [first, second, third] = cluster.nodes;
  await upgrade(first);
  const alone = publishAt(first, 'alone_ws1');
  await until('its own clients see the stroke', () => shows(first, 'alone_ws1'));
  await reportedByAll([second, third], [first]);
  await statusSays(first, /- ws1 acknowledges no strokes: .*ws1 reaches 1 node, itself included/);
  for (const node of [second, third]) await publishAt(node, `two_${node.id}`).ack;
  assert.equal((await first.history(CHANNELS[0])).complete, false);
  assert.ok(!(await shows(second, 'alone_ws1')), 'the other nodes do not have it');
  assert.ok(!alone.acked, 'acknowledged with one copy');

  await upgrade(second);
  const last = publishAt(third, 'alone_ws3');
  await until('the last node has a stroke of its own', () => shows(third, 'alone_ws3'));
  await reportedByAll([third], [first, second]);
  await alone.ack;
  await publishAt(second, 'two_new').ack;
  assert.ok(!last.acked, 'acknowledged with one copy');

  await upgrade(third);
  await last.ack;
});

it('after the upgrade every node has all acknowledged strokes', async () => {
  await drawing.stop();
  await checker.finish(cluster.nodes);
  for (const node of cluster.nodes) {
    await until(`${node.id} sees no other version`, async () =>
      (await node.status()).peers.every((peer) => peer.other_mesh_version === 0 && peer.state === 'up'));
    assert.equal((await node.status()).needs_resync, false);
  }
});
