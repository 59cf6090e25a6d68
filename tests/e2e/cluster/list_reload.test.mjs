// The node list changes by reloads, as in docs/operations.md: three nodes with keys become six, four and one, while 300 drawings are in use.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { BackgroundLoad } from '../support/background_load.mjs';
import { Checker } from '../support/checker.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { freePorts, patience, run, sleep, until } from '../support/process.mjs';

/** @typedef {import('../support/cluster.mjs').Node} Node */

const CHANNELS = Array.from({ length: 300 }, (_, i) => `drawing_${i}`);
const ACK_MAX_MS = 1_000 * patience;
const CHANGE_MAX_MS = 60_000;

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
  for (const node of all.filter(({ running }) => running)) {
    node.reload();
    await sleep(300);
  }
}

/** @param {Node[]} nodes */
const withoutProblems = (nodes) => until('no node reports a problem', async () => {
  const statuses = await Promise.all(nodes.map((node) => node.status()));
  const problems = statuses.flatMap((status) => status.problems);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return statuses.every((status) => status.peers.length === nodes.length - 1);
}, CHANGE_MAX_MS);

/** @param {number} sinceMs */
function assertNobodyWaited(sinceMs) {
  const longestMs = load.longestSince(sinceMs);
  console.log(`${Date.now() - sinceMs} ms; the slowest acknowledgement took ${longestMs} ms`);
  assert.ok(longestMs < ACK_MAX_MS, `${longestMs} ms`);
}

before(async () => {
  cluster = await Cluster.create({ nodes: 6 });
  all = cluster.nodes;
  await cluster.addKeys();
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
  assert.match((await run(inkmesh, ['status', all[0].http])).stdout, /The node list changes once ws4.*ws6/);
  await until('a history is complete', async () => (await all[0].page(CHANNELS[0])).complete);
});

it('a running node refuses a file that removes it and adds others', async () => {
  await cluster.writeList(all.slice(1));
  all[0].reload();
  await until('the reload has failed', async () => /adds ws4.*ws6 and removes ws1/.test((await all[0].status()).reload_failure));
  await reloadWith(all);
});

it('three nodes join, and nobody reconnects', async () => {
  const beginMs = Date.now();
  for (const node of all.slice(3)) node.start();
  await cluster.ready();
  await withoutProblems(all);
  assertNobodyWaited(beginMs);
  assert.deepEqual(load.authors.map(({ connections }) => connections), [1, 1, 1]);
  for (const node of all.slice(3)) {
    const { channels } = await node.status();
    assert.ok(channels > 70 && channels < 130, `${node.id} is a home of a third of the drawings, not of ${channels}`);
  }
});

it('two nodes leave, and say when their servers may be switched off', async () => {
  const beginMs = Date.now();
  const leaving = all.slice(0, 2);
  const rest = all.slice(2);
  await reloadWith(rest);
  for (const node of leaving) {
    await until(`${node.id} has left`, async () => (await node.status()).list_change.stage === 'left', CHANGE_MAX_MS);
    assert.match((await run(inkmesh, ['status', node.http])).stdout, /may be switched off/);
    assert.equal((await httpGet(`${node.http}/readyz`)).status, 503);
    await node.kill();
    await node.removeData();
  }
  await withoutProblems(rest);
  assertNobodyWaited(beginMs);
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
  leaving[2].reload();
  for (const node of leaving) {
    await until(`${node.id} has left`, async () => (await node.status()).list_change.stage === 'left', CHANGE_MAX_MS);
    await node.kill();
  }
  await withoutProblems([stays]);
  for (const node of [stays, ...leaving]) assert.ok(!existsSync(path.join(node.dataFolder, 'old_list.yaml')), node.id);
  await checker.finish([stays], { timeoutMs: CHANGE_MAX_MS });
});
