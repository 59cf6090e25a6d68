// The time line of a drawing with 50,000 strokes and 500 clearings follows the slider.
import assert from 'node:assert/strict';
import { Timeline } from '../../web/history/index.js';
import { figure } from './figure.mjs';

const STROKES = 50_000;
const STEPS = 100;
const origin = 'ws1~5k2m9x1q';

const timeline = new Timeline();
timeline.add(
  Array.from({ length: STROKES }, (_, i) => {
    const seq = i + 1;
    /** @type {Record<string, [number, number][]> | undefined} */
    const removes = seq % 100 === 0 ? { [origin]: [[1, seq - 1]] } : undefined;
    return { origin, seq, ts: seq, client: 'ann', op: seq, data: seq, removes };
  }),
);
const start = performance.now();
for (let step = 1; step <= STEPS; ++step) assert.equal(timeline.at((step * STROKES) / STEPS).length, 1);
figure('a step, the first calculation included', (performance.now() - start) / STEPS, 'ms', { atMost: 50 });
