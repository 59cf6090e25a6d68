// The JavaScript library sorts, removes and looks back in drawings of up to 100,000 strokes.
import * as cases from '../../web/test/support/large_drawings.mjs';
import { figure } from './figure.mjs';

/**
 * Reports the processor time of a case.
 * @param {string} name
 * @param {number} atMost in ms
 * @param {() => void | Promise<void>} run
 */
async function measure(name, atMost, run) {
  const began = process.cpuUsage();
  await run();
  figure(name, process.cpuUsage(began).user / 1_000, 'ms', { atMost });
}

await measure('sort 99,000 strokes of three origins', 60_000, () => cases.sortThreeOrigins(33_000));
await measure('find the copies of each of 10,000 strokes', 2_000, () => cases.findAllCopies(10_000));
await measure('remove 99,000 of 100,000 strokes, twice', 15_000, () => cases.removeNearlyAll(100_000));
await measure('remove 2,000 of 10,000 strokes one by one', 5_000, () => cases.removeOneByOne(10_000));
await measure('draw 5,000 strokes at once', 5_000, () => cases.drawAtOnce(5_000));
await measure('100 steps in a history of 50,000 strokes', 5_000, () => cases.stepThroughClearings(50_000, 100));
