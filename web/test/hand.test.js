import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Hand } from '../pages/pad/hand.js';
import { readInk } from '../pages/common/ink.js';
import { View } from '../pages/pad/view.js';
import { FakeDrawing } from './support/fake_drawing.mjs';

const PEN = { eraser: false, color: '#112233', width: 6 };
const ERASER = { ...PEN, eraser: true };

function createHand(tool = PEN, drawing = new FakeDrawing()) {
  const view = new View();
  return { drawing, view, hand: new Hand(drawing, view, () => tool) };
}

test('a line is one step, with the points that are apart', () => {
  const { drawing, hand } = createHand();
  assert.equal(hand.start([1, 1]), true);
  hand.move([[1.1, 1], [5.123, 1], [5.2, 1]]); // prettier-ignore
  assert.deepEqual(hand.ink.points, [[1, 1], [5.12, 1]]); // prettier-ignore
  hand.end();
  hand.end();
  assert.equal(hand.down, false);
  assert.deepEqual(drawing.calls, [['draw', { t: 'pen', c: '#112233', w: 6, p: [[1, 1], [5.12, 1]] }]]); // prettier-ignore
});

test('a line has the same width on the screen at every zoom', () => {
  const { drawing, view, hand } = createHand();
  for (const scale of [0.02, 0.5, 8]) {
    view.set({ x: 0, y: 0, scale });
    hand.start([0, 0]);
    hand.move([[0.2, 0]]);
    hand.end();
  }
  assert.deepEqual(
    drawing.calls.map(([, { w, p }]) => [w, p.length]),
    [[300, 1], [12, 1], [0.8, 2]], // prettier-ignore
  );
});

test('each line that can be drawn is valid for other pages', () => {
  for (const width of [3, 6, 16]) {
    const { drawing, view, hand } = createHand({ ...PEN, width });
    for (const scale of [0.02, 0.3, 8]) {
      for (const far of [0, 1e9, -1e9]) {
        view.set({ x: far, y: -far, scale });
        hand.start([far, far, 1.2]);
        hand.move([[far + 1e6, far, 0]]);
        hand.end();
      }
    }
    for (const [, data] of drawing.calls) assert.ok(readInk(data), JSON.stringify(data));
    assert.equal(drawing.calls.length, 9);
  }
});

test('a very long line has all its points, in few steps', () => {
  const { drawing, hand } = createHand();
  hand.start([0, 0]);
  for (let i = 1; i <= 25_000; i += 5) hand.move([0, 1, 2, 3, 4].map((k) => [i + k, i % 7]));
  hand.end();
  assert.equal(drawing.calls.length, 3);
  const points = drawing.calls.flatMap(([, ...strokes]) => strokes.flatMap(({ p }) => p.map(([x]) => x)));
  assert.deepEqual(
    [...new Set(points)],
    Array.from({ length: 25_001 }, (_, i) => i),
  );
});

test('a cancelled line leaves no trace, and a locked drawing has none', () => {
  const { drawing, hand } = createHand();
  const cancelled = [];
  hand.on('cancelled', ({ points }) => cancelled.push(points));
  hand.start([3, 4]);
  hand.cancel();
  hand.cancel();
  hand.end();
  assert.deepEqual([drawing.calls, cancelled], [[], [[[3, 4]]]]);
  const locked = createHand(null);
  assert.equal(locked.hand.start([0, 0]), false);
  locked.hand.move([[9, 9]]); // prettier-ignore
  locked.hand.end();
  assert.deepEqual(locked.drawing.calls, []);
});

test('one movement of the eraser takes all lines that it crosses, as one step', () => {
  const column = (x) => [[x, -50], [x, 50]]; // prettier-ignore
  const drawing = new FakeDrawing().add({ a: column(8), b: column(300), c: column(500), d: column(900) });
  drawing.waiting = [drawing.strokes.splice(2, 1)[0]];
  const { hand } = createHand(ERASER, drawing);
  hand.move([[850, 0]]); // prettier-ignore
  hand.start([0, 0]);
  hand.move([[850, 0]]); // prettier-ignore
  hand.end();
  hand.move([[950, 0]]); // prettier-ignore
  drawing.waiting = [];
  hand.start([900, 10]);
  hand.end();
  assert.deepEqual(drawing.calls, [['erase', 'a'], ['erase too', 'b', 'c'], ['erase', 'd']]); // prettier-ignore
});

test('the eraser reaches as far on the screen at every zoom, and a cancelled movement brings lines back', () => {
  const drawing = new FakeDrawing().add({ far: [[0, 100]] }); // prettier-ignore
  const { hand, view } = createHand(ERASER, drawing);
  hand.start([0, 0]);
  hand.cancel();
  assert.deepEqual(drawing.calls, []);
  view.set({ x: 0, y: 0, scale: 0.05 });
  hand.start([0, 0]);
  hand.cancel();
  assert.deepEqual(drawing.calls, [['erase', 'far'], ['undo']]); // prettier-ignore
});

test('the eraser end of a stylus erases, whatever the tool', () => {
  const { drawing, hand } = createHand(PEN, new FakeDrawing().add({ a: [[0, 0]] })); // prettier-ignore
  hand.start([0, 0], true);
  hand.end();
  assert.deepEqual(drawing.calls, [['erase', 'a']]);
});
