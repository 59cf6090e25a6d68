// `inkmesh bench` reports the same figures as the generator of scripts/bench.
//
// Both put the load of `mesh` on three new nodes, and take turns. BENCH_LOAD names another bench_load, DRAWINGS another load than 300.
import assert from 'node:assert/strict';
import path from 'node:path';
import { Cluster, inkmesh, projectRoot } from '../../tests/e2e/support/cluster.mjs';
import { run } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const BENCH_LOAD = process.env.BENCH_LOAD ?? path.join(projectRoot, 'build/release/bench_load');
const DRAWINGS = Number(process.env.DRAWINGS ?? 300);
const ROUNDS = 3;
const SECONDS = 10;
const DIFFERENCE_MAX = 15;

/** @typedef {{strokes: number, latency_us: {p50: number, p99: number}, ack_latency_us: {p50: number}}} Figures */

/** @type {Record<string, (cluster: Cluster) => Promise<Figures>>} */
const GENERATORS = {
  async bench_load(cluster) {
    const urls = cluster.urls.map((/** @type {string} */ url) => `--url=${url}`);
    const { code, stdout } = await run(BENCH_LOAD, [...urls, '--acks', `--seconds=${SECONDS}`, `--warm=${SECONDS / 5}`,
      'mesh', `--drawings=${DRAWINGS}`, '--rate=5']);
    assert.equal(code, 0, stdout);
    return JSON.parse(stdout.slice(stdout.indexOf('{'))).figures;
  },
  async 'inkmesh bench'(cluster) {
    const { code, stdout, stderr } = await run(inkmesh, ['bench', cluster.nodes[0].http, `--seconds=${SECONDS}`,
      `--people=${3 * DRAWINGS}`, '--rate=5', '--json']);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout).steps[0];
  },
};

/** @type {Record<string, (figures: Figures) => number>} */
const COMPARED = {
  'strokes': (figures) => figures.strokes,
  'median latency': (figures) => figures.latency_us.p50,
  'p99 latency': (figures) => figures.latency_us.p99,
  'median latency of acknowledgements': (figures) => figures.ack_latency_us.p50,
};

const names = Object.keys(GENERATORS);
/** @type {Map<string, Figures[]>} */
const results = new Map(names.map((name) => [name, []]));
for (let round = 0; round < ROUNDS; round++) {
  for (const name of round % 2 === 0 ? names : [...names].reverse()) {
    const cluster = await Cluster.start();
    try {
      results.get(name)?.push(await GENERATORS[name](cluster));
    } finally {
      await cluster.stop();
    }
  }
}

for (const [what, valueOf] of Object.entries(COMPARED)) {
  const [theirs, own] = [...results].map(([name, rounds]) => {
    const values = rounds.map(valueOf).sort((a, b) => a - b);
    console.log(`${what}, ${name}: ${values.join(', ')}`);
    return values[ROUNDS >> 1];
  });
  figure(`difference in ${what}`, Math.abs(100 * (own / theirs - 1)), '%', { atMost: DIFFERENCE_MAX });
}
