// The node list changes by reloads, as in docs/operating/cluster_changes.md: three nodes with keys become six, four and one, while 60 drawings are in use.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BackgroundLoad } from '../support/background_load.mjs';
import { Checker } from '../support/checker.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { freePorts, run, until } from '../support/process.mjs';
import { eventually, reloadAll, withoutProblems } from '../support/waits.mjs';

/** @typedef {import('../support/cluster.mjs').Node} Node */

const CHANNELS = Array.from({ length: 60 }, (_, i) => `drawing_${i}`);

/** @type {any} */
let cluster;
/** @type {Node[]} */
let all;
/** @type {BackgroundLoad} */
let load;
const checker = new Checker();

/**
 * Writes the cluster file, and reloads one node after the other.
 * @param {Node[]} listed
 */
async function reloadWith(listed) {
  await cluster.writeList(listed);
  await reloadAll(all.filter(({ running }) => running));
}

before(async () => {
  cluster = await Cluster.create({ nodes: 6 });
  all = cluster.nodes;
  const first = all.slice(0, 3);
  await cluster.writeList(first);
  for (const node of first) node.start();
  await cluster.ready();
  await withoutProblems(first);
  load = new BackgroundLoad({ urls: first.map(({ ws }) => ws), channels: CHANNELS, watch: checker });
  await Promise.all(CHANNELS.map((channel, i) => load.authors[i % 3].publish(channel, { old: true })));
});
after(async () => {
  await load?.close();
  await cluster?.stop();
});

it('lines for servers that are still off change nothing for users', async () => {
  await reloadWith(all);
  await until('the nodes wait for the new ones', async () => (await all[0].status()).list_change.waits_for.join() === 'ws4,ws5,ws6');
  await eventually('inkmesh status says so', async () =>
    assert.match((await run(inkmesh, ['status', all[0].http])).stdout, /The node list changes once ws4.*ws6/));
  await until('a history is complete', async () => (await all[0].page(CHANNELS[0])).complete);
});

it('a running node refuses a file that removes it and adds others', async () => {
  await cluster.writeList(all.slice(1));
  all[0].reload();
  await until('the reload has failed', async () => /adds ws4.*ws6 and removes ws1/.test((await all[0].status()).reload_failure));
  await reloadWith(all);
});

it('three nodes join, and nobody reconnects', async () => {
  for (const node of all.slice(3)) node.start();
  await cluster.ready();
  await withoutProblems(all);
  await load.acknowledged(1);
  assert.deepEqual(load.authors.map(({ connections }) => connections), [1, 1, 1]);
  for (const node of all.slice(3)) {
    // It also has the drawings for which it has stood in for a slow home.
    const { channels } = await node.status();
    assert.ok(channels >= 14 && channels < 50, `${node.id} is a home of a third of the drawings, and has ${channels}`);
  }
});

it('two nodes leave, and say when their servers may be switched off', async () => {
  const leaving = all.slice(0, 2);
  const rest = all.slice(2);
  await reloadWith(rest);
  for (const node of leaving) {
    await until(`${node.id} has left`, async () => (await node.status()).list_change.stage === 'left');
    const gate = await run(inkmesh, ['status', node.http, '--one', '--check']);
    assert.equal(gate.code, 0, gate.stdout);
    assert.match(gate.stdout, /may be switched off/);
    await until(`${node.id} is not ready`, async () => (await httpGet(`${node.http}/readyz`)).status === 503);
    await node.kill();
    await node.removeData();
  }
  await withoutProblems(rest);
  await load.acknowledged(1);
});

it('a node moves to other addresses, and the others follow by a reload', async () => {
  const rest = all.slice(2);
  const moved = /** @type {any} */ (all[5]);
  await moved.stop();
  [moved.gossipPort, moved.meshPort] = await freePorts(2);
  await reloadWith(rest);
  moved.start();
  await cluster.ready();
  await withoutProblems(rest);
});

it('replicas and ack change by a reload', async () => {
  const rest = all.slice(2);
  Object.assign(cluster.settings, { replicas: 3, ack: 3 });
  await reloadWith(rest);
  await withoutProblems(rest);
  assert.ok((await load.authors[2].publish(CHANNELS[0], { last: true })).copies >= 3);
});

it('a change goes on after nodes that stay and nodes that leave were killed', async () => {
  await load.stop();
  const [stays, ...leaving] = all.slice(2);
  Object.assign(cluster.settings, { replicas: 1, ack: 1 });
  // The change waits for the last node, which has not been reloaded.
  await cluster.writeList([stays]);
  for (const node of [stays, leaving[0], leaving[1]]) {
    node.reload();
    await until(`${node.id} waits`, async () => (await node.status()).list_change.stage === 'waiting');
    await node.kill();
    node.start();
    await until(`${node.id} waits again`, async () => (await node.status()).list_change.stage === 'waiting');
  }
  // With three copies, the change would continue without a node that is not linked yet, and drop it.
  await cluster.linked();
  leaving[2].reload();
  for (const node of leaving) {
    await until(`${node.id} has left`, async () => (await node.status()).list_change.stage === 'left');
    await (node === leaving[0] ? node.stop() : node.kill());
  }
  await withoutProblems([stays]);
  leaving[0].start();
  await until('a node that has left does not start again', () => !leaving[0].running);
  assert.equal(leaving[0].child.exit.code, 2);
  await until('it says so', () => leaving[0].child.stderr.includes('A node that has left the cluster does not start again'));
  await checker.finish([stays]);
});
