// The rule that decides whether a long run has reached a steady state.
//
// The first third of a run is its warm-up. The median of the last third may exceed that of the middle third by 5 %, or by the gauge's
// noise if that is more. Medians ignore peaks, and the sawtooth of compaction.
import { distribution } from './journal.mjs';

const GROWTH_MAX = 0.05;
const SAMPLES_MIN = 9;
/** What is sampled at each node, and the growth that counts as noise. */
const NOISE = {
  memory_mib: 1,
  descriptors: 4,
  threads: 0,
  store_used_mib: 1,
  store_files_mib: 1,
};

/** @typedef {keyof typeof NOISE} Gauge */

/** @param {number[]} series */
function lastTwoThirds(series) {
  if (series.length < SAMPLES_MIN) throw new Error(`${series.length} samples are too few for a verdict`);
  const third = Math.floor(series.length / 3);
  return [series.slice(-2 * third, -third), series.slice(-third)];
}

/**
 * @param {Gauge} gauge
 * @param {number[]} series samples at equal intervals
 */
export function judgeGauge(gauge, series) {
  const [middle, last] = lastTwoThirds(series).map((part) => distribution(part).p50);
  const limit = middle + Math.max(middle * GROWTH_MAX, NOISE[gauge]);
  return {
    middle,
    last,
    limit,
    peak: Math.max(...series),
    isSteady: last <= limit,
  };
}

/**
 * An idle node is steady too, so the last third must do at least half the work of the middle third.
 * @param {number[]} totals a counter at equal intervals
 */
export function keptWorking(totals) {
  const [middle, last] = lastTwoThirds(totals).map((part) => part[part.length - 1] - part[0]);
  return last > 0 && last >= middle / 2;
}
