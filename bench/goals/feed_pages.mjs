// A page of the change feed or of a list takes as long with a million drawings as with ten thousand.
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { getJson } from '../../tests/e2e/support/listings.mjs';
import { figure } from './figure.mjs';
import { mustRun } from './support/must_run.mjs';
import { quantile } from './support/quantile.mjs';

const ROUNDS = 300;
const SIZES = [10_000, 1_000_000];

/** @type {any[]} */
const clusters = [];
try {
  await mustRun('scripts/build', ['release', 'fill_store']);
  for (const drawings of SIZES) {
    const cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1 } });
    clusters.push(cluster);
    const [node] = cluster.nodes;
    await mkdir(node.dataFolder, { recursive: true });
    await mustRun('build/release/fill_store', [node.dataFolder, node.id, String(drawings)]);
    node.start();
    await node.ready();
  }
  const nodes = clusters.map((cluster) => cluster.nodes[0]);
  const origins = await Promise.all(nodes.map(async (node) => Object.keys((await getJson(node, '/changes')).cursor)[0]));
  /** @type {Record<string, (at: number, number: number) => Record<string, unknown>>} */
  const queries = {
    '/changes': (at, number) => ({ cursor: { [origins[at]]: number } }),
    '/channels': (_, number) => ({ after: `drawing-${String(number).padStart(12, '0')}` }),
  };
  for (const [route, queryOf] of Object.entries(queries)) {
    const times = SIZES.map(() => /** @type {number[]} */ ([]));
    // The stores take turns, and each page is from a random place.
    for (let round = 0; round < ROUNDS; ++round) {
      for (const [at, node] of nodes.entries()) {
        const began = performance.now();
        const page = await getJson(node, route, queryOf(at, 1 + Math.floor(Math.random() * (SIZES[at] - 1_002))));
        times[at].push(performance.now() - began);
        assert.equal((page.changes ?? page.entries).length, 1_000);
      }
    }
    const [few, many] = times.map((values) => quantile(values, 0.5));
    figure(`${route}: 1,000 entries of a million`, many, 'ms', { atMost: 50 });
    figure(`${route}: that time to the one with ten thousand`, many / few, 'times', { atMost: 2 });
  }
} finally {
  for (const cluster of clusters) await cluster.stop();
}
