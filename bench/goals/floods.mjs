// Strokes, letters and newcomers at a node under each flood of the tests, 30 s each.
// INKMESH_FLOOD_SECONDS sets another length, INKMESH_FLOODS=pings,churn chooses some kinds.
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { FLOODS, GROWTH_MIB, fillForFloods, newcomer, underFlood, withCanaries } from '../../tests/e2e/support/floods.mjs';
import { sleep } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const FLOOD_MS = Number(process.env.INKMESH_FLOOD_SECONDS || 30) * 1_000;
const QUIET_MS = 1_000;
const kinds = process.env.INKMESH_FLOODS?.split(',');

const cluster = await Cluster.start({ settings: { limits: { memory: '600MiB' } } });

/** Newcomers arrive one after the other for the length of a flood. Resolves with the longest time of one in ms. */
async function slowestNewcomer() {
  let slowest = 0;
  for (const end = performance.now() + FLOOD_MS; performance.now() < end; await sleep(150)) slowest = Math.max(slowest, await newcomer(cluster));
  return slowest;
}

try {
  await fillForFloods(cluster);
  for (const { kind, many, growthMib = GROWTH_MIB } of FLOODS.filter((flood) => kinds?.includes(flood.kind) ?? true)) {
    await withCanaries(cluster, kind, async (canaries) => {
      await Promise.all([sleep(QUIET_MS), ...canaries.map((canary) => canary.delivers())]);
      const quiet = canaries.map((canary) => canary.summary());
      // Here the growth is a figure, so that one flood does not end the whole run. Exceeding `limits.memory` still does.
      const { grown } = await underFlood(cluster, { kind, count: many, growthMib: Infinity }, async () => {
        figure(`${kind}: slowest newcomer`, await slowestNewcomer(), 'ms', { atMost: 1_500 });
        await Promise.all(canaries.map((canary) => canary.delivers()));
      });
      if (growthMib !== Infinity) figure(`${kind}: growth of memory`, grown, 'MiB', { atMost: growthMib });
      for (const [i, what] of ['strokes', 'letters'].entries()) {
        figure(`${kind}: added to the p99 of ${what}`, Math.max(0, canaries[i].summary().p99 - quiet[i].p99), 'ms', { atMost: 60 });
      }
    });
  }
} finally {
  await cluster.stop();
}
