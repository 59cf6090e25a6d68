// Floods and crowds from another process. While each one goes on, every stroke and letter of normal clients arrives in order, a
// newcomer gets in, and the node's memory stays bounded. bench/goals/floods.mjs has larger and longer ones, and measures latencies.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { FLOODS, fillForFloods, newcomer, underFlood, withCanaries } from '../support/floods.mjs';
import { largeRoutes } from '../support/large_routes.mjs';
import { sanitized, until } from '../support/process.mjs';

const MEMORY_MIB = sanitized ? 4_000 : 300;
/** Strokes and letters that must get through a flood before it ends. */
const DELIVERIES = 3;
/** A flood gives way to other tests, but must still get its work done beside them. */
const NICE = 4;

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, settings: { limits: { memory: `${MEMORY_MIB}MiB`, handshakes: 200 } } });
  await fillForFloods(cluster);
});
after(() => cluster?.stop());

for (const { kind, few, growthMib } of FLOODS) {
  it(`${kind}, ${few} connections`, (test) => withCanaries(cluster, kind, async (canaries) => {
    const { grown, peak } = await underFlood(cluster, { kind, count: few, growthMib, nice: NICE }, async (underWay) => {
      await underWay;
      await Promise.all([newcomer(cluster), ...canaries.map((canary) => canary.delivers(DELIVERIES))]);
    });
    test.diagnostic(`memory +${grown.toFixed(0)} to ${peak.toFixed(0)} MiB`);
    await until('the node is healthy', async () => (await httpGet(`${cluster.nodes[0].http}/healthz`)).status === 200);
  }));
}

it('the workload with large bodies knows each route', () => assert.ok(largeRoutes().length > 0));

it('afterwards the node is ready and sees its peer', async () => {
  await cluster.ready();
  assert.ok(cluster.nodes.every((node) => node.running));
});
