// Runs the floods of the tests one after the other, and reports what normal clients notice of each.
import { FLOODS, GROWTH_MIB, fillForFloods, newcomer, underFlood, withCanaries } from '../../../tests/e2e/support/floods.mjs';
import { sleep } from '../../../tests/e2e/support/process.mjs';
import { figure } from '../figure.mjs';

const FLOOD_MS = Number(process.env.INKMESH_FLOOD_SECONDS || 30) * 1_000;
const QUIET_MS = 6_000;
const kinds = process.env.INKMESH_FLOODS?.split(',');

/** @typedef {import('../../../tests/e2e/support/cluster.mjs').Cluster} Cluster */

/** Newcomers arrive one after the other for the length of a flood. Resolves with the longest time of one in ms. @param {Cluster} cluster */
async function slowestNewcomer(cluster) {
  let slowest = 0;
  for (const end = performance.now() + FLOOD_MS; performance.now() < end; await sleep(150)) slowest = Math.max(slowest, await newcomer(cluster));
  return slowest;
}

/** Throws if a normal client is refused or loses anything. @param {Cluster} cluster */
export async function measureFloods(cluster) {
  await fillForFloods(cluster);
  // Once, because what a flood leaves behind would raise the baseline of the next one.
  /** @type {{p99: number}[]} */
  let quiet = [];
  await withCanaries(cluster, 'quiet', async (canaries) => {
    // The first round includes connecting, and the checkpoint of what was just stored.
    for (let round = 0; round < 2; ++round) {
      await sleep(QUIET_MS);
      quiet = canaries.map((canary) => canary.summary());
    }
    figure('without a flood: p99 of strokes and letters', Math.max(...quiet.map(({ p99 }) => p99)), 'ms', { atMost: 20 });
  });
  for (const { kind, many, growthMib = GROWTH_MIB } of FLOODS.filter((flood) => kinds?.includes(flood.kind) ?? true)) {
    await withCanaries(cluster, kind, async (canaries) => {
      // Here the growth is a figure, so that one flood does not end the whole run. Exceeding `limits.memory` still does.
      const { grown } = await underFlood(cluster, { kind, count: many, growthMib: Infinity }, async () => {
        figure(`${kind}: slowest newcomer`, await slowestNewcomer(cluster), 'ms', { atMost: 1_500 });
        await Promise.all(canaries.map((canary) => canary.delivers()));
      });
      if (growthMib !== Infinity) figure(`${kind}: growth of memory`, grown, 'MiB', { atMost: growthMib });
      for (const [i, what] of ['strokes', 'letters'].entries()) {
        figure(`${kind}: added to the p99 of ${what}`, Math.max(0, canaries[i].summary().p99 - quiet[i].p99), 'ms', { atMost: 60 });
      }
    });
  }
}
