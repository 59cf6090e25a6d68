// Fifty nodes with keys: what an idle one costs, how soon a history is complete and a failure is noticed, and a rolling restart.
//
// RESTARTS is the number of nodes that the rolling restart covers: 5 by default, 50 for all. NODES changes the size of the cluster.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { PATIENCE_MS, memoryMib, sleep, until, within } from '../../tests/e2e/support/process.mjs';
import { peerOf } from '../../tests/e2e/support/second_process.mjs';
import { figure } from './figure.mjs';
import { mustRun } from './support/must_run.mjs';
import { People } from './support/people.mjs';
import { quantile } from './support/quantile.mjs';

/** @typedef {import('../../tests/e2e/support/cluster.mjs').Node} Node */

const NODES = Number(process.env.NODES ?? 50);
const RESTARTS = Math.min(Number(process.env.RESTARTS ?? 5), NODES);
const STARTED_AT_ONCE = 5;
/** Each pair of nodes compares its stores once in this time. */
const IDLE_MS = 10_000;
const DRAWINGS = Array.from({ length: 50 }, (_, number) => `drawing_${number}`);
const STROKES = 10;
const POLL_MS = 50;

/** @type {any} */
const cluster = await Cluster.create({ nodes: NODES });
/** @type {Node[]} */
const nodes = cluster.nodes;
/** @type {People | undefined} */
let people;

/** What the manual has the operator wait for between two restarts. @param {Node} node */
const healthy = (node) => mustRun(inkmesh, ['status', node.http, '--wait', '300']);

/** Unlike until(), it keeps its pace, so that the time of the wait is exact. @param {string} what @param {() => Promise<boolean>} probe */
async function poll(what, probe) {
  for (const end = performance.now() + PATIENCE_MS; !(await probe()); await sleep(POLL_MS))
    assert.ok(performance.now() < end, `not within ${PATIENCE_MS} ms: ${what}`);
}

/** A node's start takes four handshakes with each peer. On one machine, those of all nodes at once would time out. */
async function startAll() {
  for (let running = 0; running < NODES; ) {
    const group = nodes.slice(running, running + STARTED_AT_ONCE);
    running += group.length;
    for (const node of group) node.start();
    for (const node of group) {
      const seesAll = async () =>
        (await node.status()).peers.filter((/** @type {any} */ peer) => peer.state === 'up').length === running - 1;
      await until(`${node.id} sees the running nodes`, seesAll, PATIENCE_MS, 250);
    }
  }
  await healthy(nodes[0]);
}

/** The CPU time of all nodes so far. The times in /proc/PID/stat are samples, which can be in phase with a node's timers. */
function cpuMs() {
  const threads = nodes.flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  return threads.reduce((ms, thread) => ms + parseInt(readFileSync(`${thread}/schedstat`, 'utf8'), 10) / 1e6, 0);
}

async function measureIdle() {
  const [beganMs, usedMs] = [performance.now(), cpuMs()];
  await sleep(IDLE_MS);
  const passedMs = performance.now() - beganMs;
  figure('CPU time of an idle node', (100 * (cpuMs() - usedMs)) / passedMs / NODES, '% of a core', { atMost: 3 });
  const memory = await Promise.all(nodes.map(({ pid }) => memoryMib(pid)));
  figure('memory of an idle node', quantile(memory, 0.5), 'MiB', { atMost: 32 });
}

async function drawAll() {
  for (const [number, drawing] of DRAWINGS.entries()) {
    const author = new Client(/** @type {any} */ ({ urls: [nodes[number % NODES].ws] }));
    await Promise.all(Array.from({ length: STROKES }, (_, stroke) => author.publish(drawing, { stroke })));
    await author.close();
  }
}

/** Each drawing is opened at another node than its author's, which is rarely one of its homes. */
async function measureOpening() {
  const times = [];
  for (const [number, drawing] of DRAWINGS.entries()) {
    const reader = new Client(/** @type {any} */ ({ urls: [nodes[(number + 1) % NODES].ws] }));
    await within(PATIENCE_MS, once(reader, 'connected'), 'a reader cannot connect');
    const complete = new Promise((resolve) => {
      reader.on('live', (live) => live.complete && resolve(performance.now()));
    });
    const beganMs = performance.now();
    const { strokes } = await reader.subscribe(drawing);
    times.push((await within(PATIENCE_MS, complete, `${drawing} stays incomplete`)) - beganMs);
    assert.equal(strokes.length, STROKES);
    await reader.close();
  }
  figure('from opening a drawing to its complete history, median', quantile(times, 0.5), 'ms', { atMost: 100 });
}

/** Until three peers agree: polling all of them would slow them down. @param {Node} node @param {() => unknown} fail */
async function msUntilDown(node, fail) {
  const beganMs = performance.now();
  await fail();
  for (const observer of nodes.slice(0, 3))
    await poll(`${node.id} counts as down`, async () => peerOf(await observer.status(), node.id).state === 'down');
  return performance.now() - beganMs;
}

async function measureFailures() {
  const [killed, silent] = nodes.slice(-2);
  figure('until a killed node counts as down', await msUntilDown(killed, () => killed.kill()), 'ms', { atMost: 1_500 });
  figure('until a silent node counts as down', await msUntilDown(silent, () => silent.pause()), 'ms', { atMost: 2_500 });
  silent.resume();
  killed.start();
  await healthy(nodes[0]);
}

/** Returns the ms from the start of the new process. @param {Node} node @param {string} drawing */
async function restart(node, drawing) {
  assert.equal((await node.stop()).code, 0);
  const beganMs = performance.now();
  node.start();
  // The port is closed at first.
  await poll(`${node.id} is ready`, () => node.get('/readyz').then(({ status }) => status === 200, () => false));
  const readyMs = performance.now() - beganMs;
  await poll(`${node.id} has a complete history`, async () => {
    const { complete, strokes } = await node.history(drawing);
    if (complete) assert.equal(strokes.length, STROKES);
    return complete;
  });
  return { readyMs, completeMs: performance.now() - beganMs };
}

/** The people are at the nodes that restart, and each fails over to the node whose turn is next. */
async function measureRollingRestart() {
  const used = nodes.slice(0, Math.max(RESTARTS, 3));
  people = await People.start(used, { drawings: 4, strokesPerSecond: 2 });
  const beganMs = performance.now();
  const starts = [];
  for (const [number, node] of nodes.slice(0, RESTARTS).entries()) {
    starts.push(await restart(node, DRAWINGS[(number + 2) % DRAWINGS.length]));
    await healthy(node);
  }
  const endedMs = performance.now();
  await people.finish(used);
  const ready = quantile(starts.map(({ readyMs }) => readyMs), 0.5);
  const complete = quantile(starts.map(({ completeMs }) => completeMs), 0.5);
  figure("from a node's start until it is ready, median", ready, 'ms', { atMost: 4_000 });
  figure("from a node's start to its first complete history, median", complete, 'ms', { atMost: 4_000 });
  figure('a rolling restart, for each node', (endedMs - beganMs) / 1000 / RESTARTS, 's', { atMost: 10 });
  const latencies = people.latencies(beganMs, endedMs);
  figure('latency during the rolling restart, median', quantile(latencies, 0.5), 'ms', { atMost: 100 });
  figure('slowest delivery during the rolling restart', quantile(latencies, 1), 'ms', { atMost: 2_000 });
}

try {
  for (const step of [startAll, measureIdle, drawAll, measureOpening, measureFailures, measureRollingRestart]) {
    await step();
    cluster.assertAllRunning();
    console.log(`${step.name} ended after ${Math.round(performance.now() / 1000)} s`);
  }
} finally {
  await people?.close();
  await cluster.stop();
}
