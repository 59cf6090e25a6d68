// The node list of a running cluster changes, one restart after the other: a node joins, then another one leaves with its disk.
// Clients keep drawing, and the new homes get all acknowledged strokes.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { completeHistory, eventually, logged } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `list_${i}`);

let cluster;
let all;
const checker = new Checker();
const authors = [];

/** Writes a cluster file with only these nodes. */
const listOf = (name, nodes) => cluster.writeList(nodes, path.join(cluster.folder, name));

const draw = (count) => Promise.all(authors.flatMap((author) => CHANNELS.flatMap((channel) =>
  Array.from({ length: count }, (_, i) => author.publish(channel, { i })))));

/** Restarts the nodes with that file, one after the other, while clients draw. */
async function roll(nodes, file) {
  for (const node of nodes) {
    if (node.running) await node.stop();
    node.configFile = file;
    node.start();
    await node.ready();
    await draw(1);
  }
}

const resynced = (nodes) => until('the new homes have all strokes', async () => {
  for (const node of nodes) {
    const status = await node.status();
    const lag = status.peers.reduce((sum, peer) => sum + peer.lag_strokes, 0);
    if (status.needs_resync || status.cluster_files_differ || lag !== 0) return false;
  }
  return true;
});

before(async () => {
  cluster = await Cluster.create({ nodes: 4, settings: { replicas: 2, ack: 2 } });
  all = cluster.nodes;
  const three = await listOf('three.yaml', all.slice(0, 3));
  for (const node of all.slice(0, 3)) {
    node.configFile = three;
    node.start();
  }
  for (const node of all.slice(0, 3)) await node.ready();
  // The clients know all four addresses from the start, and skip nodes that do not answer.
  for (let i = 0; i < 3; ++i) authors.push(new Client({ urls: cluster.urls, name: `l${i}`, start: i, watch: checker }));
  await draw(2);
});
after(async () => {
  for (const author of authors) await author.close();
  await cluster?.stop();
});

it('a line for a server that is off changes nothing for users, also without a reload', async () => {
  const old = all.slice(0, 3);
  await resynced(old);
  const four = await listOf('four.yaml', all);
  await roll([...old, old[0]], four);
  for (const node of old) {
    assert.equal((await node.status()).needs_resync, false);
    for (const channel of CHANNELS) await completeHistory(node, channel);
  }
  await eventually('the node says what it waits for', async () =>
    assert.match((await old[0].status()).problems[0], /The node list changes once ws4 can take part/));
  await roll(old, await listOf('three.yaml', old));
  await eventually('the node waits no more', async () => assert.doesNotMatch((await old[0].status()).problems.join(), /ws4/));
});

it('a new node becomes a home and gets the strokes of its channels', async () => {
  const four = await listOf('four.yaml', all);
  all[3].configFile = four;
  all[3].start();
  await logged(all[3], /refuses this node's key/);
  await logged(all[0], /connection to the mesh address was refused/); // its key is not listed yet
  await roll(all.slice(0, 3), four);
  await resynced(all);
  assert.ok((await all[3].status()).store.strokes > 0, 'the node has no subscribers');
  await checker.finish(all);
});

it('a node leaves with its disk: the new homes have its strokes', async () => {
  const rest = all.slice(1);
  await all[0].kill();
  await all[0].removeData();
  await roll(rest, await listOf('rest.yaml', rest));
  await resynced(rest);
  await checker.finish(rest);
});

it('no history is complete while an unlisted node connects', async (test) => {
  const open = await Cluster.create({ withoutKeys: 'an unlisted key is refused before the node can say who it is' });
  test.after(() => open.stop());
  const [first, second, unlisted] = open.nodes;
  unlisted.configFile = await open.writeList(open.nodes, path.join(open.folder, 'all.yaml'));
  await open.writeList([first, second]);
  for (const node of [first, second]) node.start();
  await completeHistory(first, CHANNELS[0]);
  unlisted.start();
  await logged(first, /is not on its node list/);
  await until('the unknown node may have further strokes', async () =>
    (await first.status()).cluster_files_differ && !(await first.page(CHANNELS[0])).complete);
});

it('a wrong --node exits with code 2 although storage.path leads to the store of a listed node', async (test) => {
  const single = await Cluster.start({ nodes: 1, settings: { storage: { path: 'fixed' } } });
  test.after(() => single.stop());
  const [node] = single.nodes;
  const assertRefused = async () => {
    const { code, stderr } = await run(inkmesh, ['node', '--config', single.configFile, '--node', 'ws9'], { cwd: single.folder });
    assert.equal(code, 2, stderr);
    assert.match(stderr, /--node ws9 is not in the cluster file, and /);
  };
  await assertRefused();
  await node.stop();
  await assertRefused();
  node.start();
  await node.ready();
});
