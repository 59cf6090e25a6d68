// People of one zone draw, open and undo as fast as without a distant second zone.
import { Checker } from '../../tests/e2e/support/checker.mjs';
import { RETRANSMIT_MS, ROUND_TRIP_MS, startZones, workInOneZone, writeText } from '../../tests/e2e/support/zones.mjs';
import { figure } from './figure.mjs';

const NAMES = Array.from({ length: 31 }, (_, i) => `n${i}`);
const STEPS = { draw: 'a stroke is acknowledged', undo: 'an undo is acknowledged', open: 'a drawing is open', text: 'a text is open' };

/**
 * @param {Parameters<typeof startZones>[0]} options
 * @returns {Promise<Record<string, number>>} the median of each step, in ms
 */
async function medians(options) {
  const cluster = await startZones(options);
  try {
    const checker = new Checker();
    for (const name of NAMES) await writeText(cluster, name);
    const times = await workInOneZone(cluster, NAMES, checker);
    await checker.finish(cluster.nodes);
    return Object.fromEntries(Object.entries(times).map(([step, all]) => [step, all.sort((a, b) => a - b)[Math.floor(all.length / 2)]]));
  } finally {
    await cluster.stop();
  }
}

const near = await medians({ distant: false });
const distant = await medians({ distant: true });
const both = await medians({ distant: true, settings: { ack_zones: 2 } });
for (const [step, name] of Object.entries(STEPS)) {
  const withoutRoundTrip = { atMost: near[step] + ROUND_TRIP_MS / 2 };
  const waits = step === 'draw' || step === 'undo';
  figure(`near zones: ${name}`, near[step], 'ms', { atMost: ROUND_TRIP_MS / 2 });
  figure(`distant zones: ${name}`, distant[step], 'ms', withoutRoundTrip);
  figure(`distant, ack_zones 2: ${name}`, both[step], 'ms', waits ? { atMost: ROUND_TRIP_MS + RETRANSMIT_MS } : withoutRoundTrip);
}
