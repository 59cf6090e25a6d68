// Cases with many strokes. Unit tests run them small. The workload large_drawings runs them at full size, and measures them.
import assert from 'node:assert/strict';
import { Drawing, Editor, compareStrokes } from '../../packages/client/inkmesh.js';
import { Timeline } from '../../packages/history/index.js';
import { createClient, stroke } from './client_fixture.mjs';
import { settle } from './fake_clock.mjs';

const ORIGIN = 'ws1~aaaaaaaa';
const CHANNEL = 'drawing_a';

const strokesUpTo = (count) => Array.from({ length: count }, (_, i) => stroke(ORIGIN, i + 1));
const removal = (ranges) => ({ origin: 'ws2~b', seq: 1, ts: 90, client: 'eve', op: 1, removes: { [ORIGIN]: ranges } });
const batches = (list, size) =>
  Array.from({ length: Math.ceil(list.length / size) }, (_, i) => list.slice(i * size, (i + 1) * size));

/**
 * The strokes of three origins alternate in time, and arrive origin by origin.
 *
 * @param {number} count Of each origin.
 */
export function sortThreeOrigins(count) {
  const drawing = new Drawing();
  for (const [i, origin] of ['ws1', 'ws2', 'ws3'].entries()) {
    const own = strokesUpTo(count).map(({ seq }) => stroke(origin, seq, { ts: 3 * seq + i, client: origin }));
    for (const batch of batches(own, 100)) drawing.add(batch);
  }
  assert.equal(drawing.strokes.length, 3 * count);
  assert.ok(drawing.strokes.every((each, i, all) => i === 0 || compareStrokes(all[i - 1], each) < 0));
}

/** @param {number} count */
export function findAllCopies(count) {
  const drawing = new Drawing();
  drawing.add(strokesUpTo(count));
  assert.ok(drawing.strokes.every(({ client, op }) => drawing.copies(client, op).length === 1));
}

/**
 * 99 % of the strokes are removed, once after and once before they arrive: first every second one, each in a range of its own, then
 * those in between.
 *
 * @param {number} count
 */
export function removeNearlyAll(count) {
  const left = count / 100;
  const ranges = Array.from({ length: count - left }, (_, i) => [i + 1, i + 1]);
  const halves = [0, 1].map((parity) => ranges.filter((_, i) => i % 2 === parity));
  const removals = halves.flatMap((half) => batches(half, 3 * left)).map((part) => [removal(part)]);
  const strokes = batches(strokesUpTo(count), 500);
  for (const order of [strokes.concat(removals), removals.concat(strokes)]) {
    const drawing = new Drawing();
    for (const batch of order) drawing.add(batch);
    assert.deepEqual([drawing.strokes.length, drawing.strokes[0].seq], [left, count - left + 1]);
  }
}

/**
 * The last fifth of the strokes is removed one by one.
 *
 * @param {number} count
 */
export function removeOneByOne(count) {
  const left = count - count / 5;
  const drawing = new Drawing();
  drawing.add(strokesUpTo(count));
  for (let seq = count; seq > left; --seq) drawing.add([removal([[seq, seq]])]);
  assert.equal(drawing.strokes.length, left);
}

/**
 * An editor draws all strokes at once. They arrive and are acknowledged one by one.
 *
 * @param {number} count
 */
export async function drawAtOnce(count) {
  const { client, network, clock } = await createClient();
  const editor = new Editor(client, CHANNEL);
  const { last } = network;
  last.take({ type: 'subscribed', id: last.of('subscribe')[0].id, channel: CHANNEL, mode: 'full', cursor: {} });
  await settle();
  editor.draw(...Array(count).fill('line'));
  for (let seq = 0, from = 0; seq < count; await clock.advance(1)) {
    const publishes = last.sent.slice(from).filter(({ type }) => type === 'publish');
    from = last.sent.length;
    for (const { id, op, data } of publishes) {
      last.take({ type: 'stroke', channel: CHANNEL, ...stroke(ORIGIN, ++seq), client: 'ann', op, data });
      last.take({ type: 'ack', id, channel: CHANNEL, origin: ORIGIN, seq, ts: 1, copies: 2 });
    }
  }
  assert.deepEqual([editor.strokes.length, editor.waiting.length], [count, 0]);
}

/**
 * Every hundredth stroke clears the drawing. The time line shows the drawing after some of them.
 *
 * @param {number} count
 * @param {number} steps
 */
export function stepThroughClearings(count, steps) {
  const timeline = new Timeline();
  const clearing = (each) => ({ ...each, removes: { [ORIGIN]: [[1, each.seq - 1]] } });
  const log = strokesUpTo(count).map((each) => (each.seq % 100 === 0 ? clearing(each) : each));
  timeline.add(log);
  for (let step = 1; step <= steps; ++step) {
    const last = log[(step * count) / steps - 1];
    assert.deepEqual(timeline.at(last.ts), [last]);
  }
}
