// A rolling upgrade to a release with another mesh protocol version while clients draw. Nodes with different versions exchange no
// traffic, so the cluster is divided meanwhile. Each node reports that.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh, inkmeshOtherVersion } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { patience, run, sleep, until } from '../support/process.mjs';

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
  drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
  await sleep(1_000);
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
        await until(`${node.id} says that ${other.id} speaks version ${version}`, async () =>
          (await node.status()).peers.find((peer) => peer.id === other.id).other_mesh_version === version, 5_000);
        const sample = (await node.metrics()).find(({ name, labels }) => name === 'inkmesh_peer_other_mesh_version' && labels.peer === other.id);
        assert.equal(sample.value, version);
        assert.ok((await node.log()).includes(`peer ${other.id} uses version ${version} of the mesh protocol`), `${node.id} of ${other.id}`);
        assert.match((await run(inkmesh, ['status', node.http])).stdout, /Some nodes use mesh protocol \d+, others \d+/);
      }
    }
  }
}

/** Publishes at that node only. `took`: ms until the ack, undefined after `withinMs`. */
async function acknowledged(node, name, withinMs) {
  const author = new Client({ urls: [node.ws], name, watch: checker });
  const from = Date.now();
  const ack = author.publish(CHANNELS[0], { name }).then(() => Date.now() - from);
  const took = await Promise.race([ack, sleep(withinMs * patience)]);
  return { took, ack: ack.finally(() => author.close()) };
}

it('with one upgraded node, the other two acknowledge, and its own publishes wait', async (t) => {
  const [first, second, third] = cluster.nodes;
  await upgrade(first);
  await reportedByAll([second, third], [first]);
  assert.match((await run(inkmesh, ['status', first.http])).stdout, /- ws1 acknowledges no strokes: .*ws1 reaches 1 node, itself included/);
  for (const node of [second, third]) {
    const { took } = await acknowledged(node, `two_${node.id}`, 2_000);
    assert.ok(took !== undefined, `${node.id} acknowledges`);
    t.diagnostic(`${node.id} acknowledges within ${took} ms`);
  }
  const alone = await acknowledged(first, 'alone_ws1', 2_000);
  assert.equal(alone.took, undefined, 'acknowledged with one copy');
  const of = ({ strokes }) => strokes.some((stroke) => stroke.client === 'alone_ws1');
  const here = await first.history(CHANNELS[0]);
  assert.ok(of(here), 'its own clients see the stroke');
  assert.equal(here.complete, false);
  assert.ok(!of(await second.history(CHANNELS[0])), 'the other nodes do not have it');

  await upgrade(second);
  await reportedByAll([third], [first, second]);
  const from = Date.now();
  await alone.ack;
  t.diagnostic(`the waiting publish is acknowledged ${Date.now() - from} ms after the second was ready`);
  const { took } = await acknowledged(second, 'two_new', 2_000);
  assert.ok(took !== undefined, 'two upgraded nodes acknowledge');
  const last = await acknowledged(third, 'alone_ws3', 1_000);
  assert.equal(last.took, undefined);

  await upgrade(third);
  await last.ack;
});

it('after the upgrade every node has all acknowledged strokes', async (t) => {
  const published = await drawing.stop();
  t.diagnostic(`${published} strokes; the longest wait for an acknowledgement was ${drawing.longestSince(0)} ms`);
  await checker.finish(cluster.nodes);
  for (const node of cluster.nodes) {
    await until(`${node.id} sees no other version`, async () =>
      (await node.status()).peers.every((peer) => peer.other_mesh_version === 0 && peer.state === 'up'), 10_000);
    assert.equal((await node.status()).needs_resync, false);
  }
});
