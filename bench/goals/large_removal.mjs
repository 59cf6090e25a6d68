// One of four nodes that hold a million drawings is removed while people draw.
//
// DRAWINGS changes the number of drawings. FILL_STORE names a built fill_store, to measure without a build folder.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { sleep } from '../../tests/e2e/support/process.mjs';
import { completeHistory, reloadAll } from '../../tests/e2e/support/waits.mjs';
import { figure } from './figure.mjs';
import { mustRun } from './support/must_run.mjs';
import { People } from './support/people.mjs';
import { quantile } from './support/quantile.mjs';

/** @typedef {import('../../tests/e2e/support/cluster.mjs').Node} Node */

const DRAWINGS = Number(process.env.DRAWINGS ?? 1_000_000);
const { FILL_STORE } = process.env;
const REPLICAS = 2;
/** What fill_store writes to each drawing. */
const CONTENT = [{ points: [1, 2, 3, 4] }, { points: [1, 2, 3, 4] }];
const BEFORE_MS = 10_000;
const SAMPLES = 500;

/** @type {any} */
const cluster = await Cluster.create({ nodes: 4, settings: { replicas: REPLICAS } });
/** @type {Node[]} */
const nodes = cluster.nodes;
const [removed, staying] = [nodes[3], nodes.slice(0, 3)];
/** @type {People | undefined} */
let people;

const healthy = () => mustRun(inkmesh, ['status', staying[0].http, '--wait', '1500']);

/** @param {string} step */
const ended = (step) => console.log(`${step} ended after ${Math.round(performance.now() / 1000)} s`);

/** Writes the drawings whose home the node is, as years of use would have. @param {Node} node */
async function fill(node) {
  await mkdir(node.dataFolder, { recursive: true });
  const args = [node.dataFolder, node.id, String(DRAWINGS), cluster.configFile];
  await mustRun(FILL_STORE ?? 'build/release/fill_store', args);
}

/** The strokes in the stores of these nodes, with all copies. @param {Node[]} some */
async function storedStrokes(some) {
  const statuses = await Promise.all(some.map((node) => node.status()));
  return statuses.reduce((sum, { store }) => sum + store.strokes, 0);
}

/** Counts the copies of all old drawings, and reads some. @param {string[]} live the drawings of the people */
async function checkDrawings(live) {
  let newer = 0;
  for (const node of staying) {
    for (const drawing of live) newer += (await completeHistory(node, drawing)).strokes.length;
  }
  assert.equal((await storedStrokes(staying)) - newer, DRAWINGS * CONTENT.length * REPLICAS);
  for (let sample = 0; sample < SAMPLES; ++sample) {
    const drawing = `drawing-${String(randomInt(DRAWINGS)).padStart(12, '0')}`;
    const { strokes } = await completeHistory(staying[sample % staying.length], drawing);
    assert.deepEqual(strokes.map(({ data }) => data), CONTENT, drawing);
  }
}

try {
  if (!FILL_STORE) await mustRun('scripts/build', ['release', 'fill_store']);
  await Promise.all(nodes.map(fill));
  ended('filling');
  for (const node of nodes) node.start();
  await healthy();
  assert.equal(await storedStrokes(nodes), DRAWINGS * CONTENT.length * REPLICAS);
  ended('the start');

  people = await People.start(nodes, { drawings: 4, strokesPerSecond: 5 });
  const drawingMs = performance.now();
  await sleep(BEFORE_MS);
  const beganMs = performance.now();
  await cluster.writeList(staying);
  await reloadAll(nodes);
  await healthy();
  const movedMs = performance.now();
  assert.equal((await staying[0].status()).peers.length, staying.length - 1);
  await people.finish(staying);
  ended('the removal');

  // Before `inkmesh retire`, which would give the cluster any strokes that the removal has missed.
  await checkDrawings(people.drawings);
  ended('the check');
  const retiringMs = performance.now();
  await mustRun(inkmesh, ['retire', '--config', cluster.configFile, '--node', removed.id]);
  const retiredMs = performance.now();

  figure('from the reload until the node has left', (movedMs - beganMs) / 1000, 's', { atMost: 300 });
  figure('`inkmesh retire` afterwards', (retiredMs - retiringMs) / 1000, 's', { atMost: 300 });
  const periods = { before: people.latencies(drawingMs, beganMs), during: people.latencies(beganMs, movedMs) };
  for (const [when, latencies] of Object.entries(periods)) {
    figure(`latency ${when} the removal, median`, quantile(latencies, 0.5), 'ms', { atMost: 16 });
    figure(`latency ${when} the removal, p99`, quantile(latencies, 0.99), 'ms', { atMost: 100 });
  }
} finally {
  await people?.close();
  await cluster.stop();
}
