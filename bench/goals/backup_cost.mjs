// The time and memory of `inkmesh backup` and `inkmesh restore` with up to a million drawings, and the latency of people who draw meanwhile.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mkdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { copiedBy, destroyDisks } from '../../tests/e2e/support/backups.mjs';
import { Canary } from '../../tests/e2e/support/canary.mjs';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { Child, sleep, until } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';
import { mustRun } from './support/must_run.mjs';
import { quantile } from './support/quantile.mjs';

const LONG_MS = 1_800_000;
const ROUNDS = 15;
/** A built fill_store, to measure without a build folder. */
const { FILL_STORE } = process.env;

/** @type {any[]} */
const clusters = [];

/** Starts nodes, of which the first has this many drawings of two strokes. @param {number} nodes @param {number} drawings */
async function startFilled(nodes, drawings) {
  /** @type {any} */
  const cluster = await Cluster.create({
    nodes,
    settings: { replicas: nodes, ack: nodes, limits: { publish_per_s: 1_000_000 } },
  });
  clusters.push(cluster);
  const [first] = cluster.nodes;
  await mkdir(first.dataFolder, { recursive: true });
  await mustRun(FILL_STORE ?? 'build/release/fill_store', [first.dataFolder, first.id, String(drawings)]);
  for (const node of cluster.nodes) node.start();
  await healthy(cluster);
  return cluster;
}

/** @param {any} cluster */
async function healthy({ nodes }) {
  await nodes[0].ready(LONG_MS);
  await mustRun(inkmesh, ['status', nodes[0].http, '--wait', String(LONG_MS / 1000)]);
}

/** Runs a command, and returns its time and the peaks of its memory in MiB. @param {string[]} args */
async function measure(args) {
  const began = performance.now();
  const child = new Child(inkmesh, args);
  const took = child.exited.then(() => performance.now() - began);
  let [anonymous, mapped] = [0, 0];
  for (; child.running; await sleep(20)) {
    // The process may have ended meanwhile.
    const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '');
    anonymous = Math.max(anonymous, Number(/RssAnon:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
    mapped = Math.max(mapped, Number(/RssFile:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  }
  assert.equal((await child.exited).code, 0, child.stderr);
  return { child, ms: await took, anonymous, mapped };
}

/** @param {any} cluster */
async function backUp(cluster) {
  const folder = path.join(cluster.folder, 'backup');
  const { child, ...cost } = await measure(['backup', cluster.nodes[0].http, folder]);
  return { ...cost, strokes: copiedBy(child), file: (await stat(path.join(folder, 'data.mdb'))).size / 2 ** 20 };
}

/** @param {any} cluster @param {string} name */
async function firstRun(cluster, name) {
  const result = await backUp(cluster);
  const [ms, anonymous, mapped, file] = [result.ms, result.anonymous, result.mapped, result.file].map(Math.round);
  // Mapped pages have no goal, because the kernel takes them back when it needs memory.
  console.log(
    `${name}: first run ${ms} ms, anonymous memory ${anonymous} MiB, mapped file pages ${mapped} MiB, file ${file} MiB`,
  );
  return result;
}

/** The backup, the second of two nodes, and a restore each copy everything. Starts are not counted. @param {any} pair @param {string} name */
async function compareWithResync(pair, name) {
  const first = await firstRun(pair, name);
  const node = pair.nodes[1];
  await destroyDisks([node]);
  node.start();
  await until('the node has met its peer', async () => (await node.status()).peers[0].state === 'up', LONG_MS, 5);
  const began = performance.now();
  while ((await node.status()).store.strokes < first.strokes) await sleep(25);
  const resyncMs = performance.now() - began;
  console.log(`${name}: resync ${Math.round(resyncMs)} ms`);
  figure(`${name}: the speed of a first run to that of a resync`, resyncMs / first.ms, 'times', { atLeast: 0.5 });
  await destroyDisks(pair.nodes);
  for (const each of pair.nodes) each.start();
  await healthy(pair);
  const restore = await measure(['restore', path.join(pair.folder, 'backup'), node.http]);
  console.log(`${name}: restore to two nodes ${Math.round(restore.ms)} ms, anonymous memory ${Math.round(restore.anonymous)} MiB`);
  figure(`${name}: the speed of a restore to that of a resync`, resyncMs / restore.ms, 'times', { atLeast: 0.5 });
  await pair.stop();
  return first;
}

/** 100 drawings with 3,000 pen strokes each. @param {any} cluster */
async function drawLarge(cluster) {
  const author = new Client({ urls: cluster.urls });
  const stroke = () => ({ color: '#246', points: Array.from({ length: 60 }, () => randomInt(1_000)) });
  for (let sent = 0; sent < 300_000; sent += 500)
    await Promise.all(Array.from({ length: 500 }, () => author.publish(`large_${Math.floor(sent / 3_000)}`, stroke())));
  await author.close();
}

/** Ten people draw 20 strokes a second each before, during and after a first run. @param {any} cluster */
async function firstRunBesidePeople(cluster) {
  const [node] = cluster.nodes;
  /** @type {Canary[]} */
  const people = [];
  while (people.length < 10) people.push(await Canary.start(node, node, `person_${people.length}`));
  const latencies = () => people.flatMap((person) => person.latencies.splice(0));
  const before = await sleep(10_000).then(latencies);
  const first = await firstRun(cluster, 'a million drawings');
  const during = latencies();
  const without = [...before, ...(await sleep(10_000).then(latencies))];
  await Promise.all(people.map((person) => person.stop()));
  for (const [name, share] of Object.entries({ median: 0.5, p99: 0.99 })) {
    const [usual, slowed] = [quantile(without, share), quantile(during, share)];
    console.log(
      `${name} from a publish to its delivery: ${usual.toFixed(1)} ms without a backup, ${slowed.toFixed(1)} ms with one`,
    );
    // One frame of a screen. The backup shares the node's disk and cores here.
    figure(`latency that a first run adds, ${name}`, slowed - usual, 'ms', { atMost: 16 });
  }
  return first;
}

/** @param {any} cluster @param {number} drawings */
async function msAfterTenChanges(cluster, drawings) {
  // A node delays a run that follows another within half a second, whatever its size. Without a pause, the rounds would measure that.
  await sleep(1_000);
  const author = new Client({ urls: cluster.urls });
  for (let i = 0; i < 10; ++i) await author.publish(`drawing-${String(randomInt(drawings)).padStart(12, '0')}`, i);
  await author.close();
  const { ms, strokes } = await backUp(cluster);
  assert.equal(strokes, 10);
  return ms;
}

try {
  if (!FILL_STORE) await mustRun('scripts/build', ['release', 'fill_store']);
  const pair = await startFilled(2, 0);
  await drawLarge(pair);
  await compareWithResync(pair, '100 large drawings');
  const tenth = await compareWithResync(await startFilled(2, 100_000), '100,000 drawings');

  const [few, many] = [await startFilled(1, 10_000), await startFilled(1, 1_000_000)];
  await firstRun(few, '10,000 drawings');
  const million = await firstRunBesidePeople(many);
  assert.ok(million.strokes >= 2_000_000);
  figure(
    'anonymous memory of a first run: a million drawings to 100,000',
    million.anonymous / tenth.anonymous,
    'times',
    { atMost: 1.5 },
  );

  await backUp(many); // the people's last strokes
  /** @type {number[][]} */
  const rounds = [];
  while (rounds.length < ROUNDS)
    rounds.push([await msAfterTenChanges(few, 10_000), await msAfterTenChanges(many, 1_000_000)]);
  const [fewMs, manyMs] = [0, 1].map((at) =>
    quantile(
      rounds.map((times) => times[at]),
      0.5,
    ),
  );
  console.log(
    `a run after ten changes: ${Math.round(fewMs)} ms with 10,000 drawings, ${Math.round(manyMs)} ms with a million`,
  );
  figure('a run after ten changes: a million drawings to 10,000', manyMs / fewMs, 'times', { atMost: 2 });
} finally {
  for (const cluster of clusters) await cluster.stop();
}
