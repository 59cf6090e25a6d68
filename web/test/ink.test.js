import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  POINTS_MAX,
  boxOf,
  distance,
  outline,
  placeOf,
  readInk,
  restored,
  rounded,
  strokesOf,
  trace,
} from '../pages/common/ink.js';

const pen = (more) => ({ t: 'pen', c: '#1a2B3c', w: 4, p: [[1, 2], [3, 4]], ...more }); // prettier-ignore
const ink = (points, more) => ({ color: '#000000', width: 4, points, ...more });

test('valid strokes are read', () => {
  assert.deepEqual(readInk(pen()), { color: '#1a2B3c', width: 4, points: [[1, 2], [3, 4]] }); // prettier-ignore
  assert.deepEqual(readInk({ t: 'erase', w: 20, p: [[0, 0]] }), { color: undefined, width: 20, points: [[0, 0]] });
  assert.deepEqual(readInk(pen({ p: [[1.5, -2_000_000, 0.25]] })).points, [[1.5, -2_000_000, 0.25]]);
});

test('the first point decides whether all points have pressure', () => {
  assert.deepEqual(readInk(pen({ p: [[0, 0, 2], [1, 1], [2, 2, 'x'], [3, 3, -1]] })).points, [[0, 0, 1], [1, 1, 0.5], [2, 2, 0.5], [3, 3, 0]]); // prettier-ignore
  assert.deepEqual(readInk(pen({ p: [[0, 0, '0.7']] })).points, [[0, 0, 0.5]]);
  assert.deepEqual(readInk(pen({ p: [[0, 0], [1, 1, 0.9]] })).points, [[0, 0], [1, 1]]); // prettier-ignore
});

test('invalid strokes are undefined', () => {
  const nonsense = [
    undefined, null, 1, 'pen', [], {}, { n: 1 }, { e: { id: 'x' } }, pen({ t: 'spray' }), pen({ t: ['pen'] }), pen({ c: 'red' }),
    pen({ c: '#fff' }), pen({ c: 'url(#x)' }), pen({ c: null }), pen({ c: ['#000000'] }), pen({ w: 0 }), pen({ w: -1 }),
    pen({ w: '4' }), pen({ w: NaN }), pen({ w: 1e9 }), pen({ p: [] }), pen({ p: 'x' }), pen({ p: {} }), pen({ p: [1, 2] }),
    pen({ p: [[1]] }), pen({ p: [[1, '2']] }), pen({ p: [[1, null]] }), pen({ p: [[NaN, 1]] }), pen({ p: [[1, Infinity]] }),
    pen({ p: [[1e9, 0]] }), pen({ p: Array(20_000).fill([0, 0]) }), pen({ p: [[1, 2], null] }),
    JSON.parse('{"__proto__": {"t": "pen"}}'),
  ]; // prettier-ignore
  for (const data of nonsense) assert.equal(readInk(data), undefined, JSON.stringify(data)?.slice(0, 80));
});

test('an erased stroke that is drawn again names its old place', () => {
  const stroke = { data: pen(), ink: readInk(pen()), ts: 7, origin: 'ws1~a', seq: 3 };
  const data = restored(stroke);
  assert.deepEqual(placeOf(data), { ts: 7, origin: 'ws1~a', seq: 3 });
  assert.equal(restored({ ...stroke, data, place: placeOf(data), ts: 9 }), data, 'also when it is erased again');
  assert.equal(restored({ data: pen(), ink: {} }).at, undefined, 'a stroke that no node has had has no place');
  for (const at of [undefined, null, 7, [], [7, 'a'], ['7', 'a', 3], [7, 1, 3], [7.5, 'a', 3]]) assert.equal(placeOf(pen({ at })), undefined); // prettier-ignore
  for (const nothing of [undefined, null, 1]) assert.equal(placeOf(nothing), undefined);
});

test('a line is unchanged after publishing and reading it', () => {
  const line = ink([[1.004, 2.006, 0.333], [5, 6, 1]].map(rounded)); // prettier-ignore
  const [data] = strokesOf(line);
  assert.deepEqual(readInk(JSON.parse(JSON.stringify(data))), { ...line, points: [[1, 2.01, 0.33], [5, 6, 1]] }); // prettier-ignore
});

test('the longest stroke stays below 64 KiB', () => {
  const points = Array.from({ length: POINTS_MAX }, () => rounded([-9_999_999.87654, -9_999_999.87654, 0.123456]));
  const strokes = strokesOf(ink(points, { width: 399.9 }));
  assert.equal(strokes.length, 1);
  assert.ok(JSON.stringify({ ...strokes[0], at: [2 ** 52, 'x'.repeat(64), 2 ** 52] }).length < 64 * 1024);
});

test('a long line is split, and each stroke begins where the last one ended', () => {
  const line = (length) => ink(Array.from({ length }, (_, i) => [i, 0]));
  const ends = (length) => strokesOf(line(length)).map(({ p }) => [p[0][0], p[p.length - 1][0]]);
  const last = POINTS_MAX - 1;
  assert.deepEqual(ends(1), [[0, 0]]);
  assert.deepEqual(ends(POINTS_MAX), [[0, last]]);
  assert.deepEqual(ends(POINTS_MAX + 1), [[0, last], [last, last + 1]]); // prettier-ignore
  assert.deepEqual(ends(2 * POINTS_MAX - 1), [[0, last], [last, 2 * last]]); // prettier-ignore
});

test('the distance from a line, also in the middle of a long segment', () => {
  const line = ink([[0, 0], [100, 0]]); // prettier-ignore
  assert.deepEqual([[25, 0], [25, 5], [-3, 0], [103, 4]].map((place) => distance(line, place)), [-2, 3, 1, 3]); // prettier-ignore
  assert.equal(distance(ink([[5, 5]]), [5, 8]), 1);
});

test('the box of a line contains its outline, whatever the pressure', () => {
  for (const pressure of [undefined, 0, 0.5, 1]) {
    const points = Array.from({ length: 60 }, (_, i) => [Math.sin(i * i) * 80 + 500, Math.cos(i * 7) * 60]);
    const pressed = pressure === undefined ? points : points.map((point) => [...point, pressure]);
    for (const color of ['#000000', undefined]) {
      const line = ink(pressed, { color, width: 30 });
      const { left, top, right, bottom } = boxOf(line);
      const [startX, startY] = points[0];
      for (const [dx, dy] of outline(line)) {
        const [x, y] = [startX + dx, startY + dy];
        assert.ok(x > left && x < right && y > top && y < bottom, `${x} ${y}`);
      }
    }
  }
});

test('every line has a finite outline, and the same one anywhere on the board', () => {
  const lines = [[[5, 5]], [[5, 5], [5, 5]], [[0, 0, 0], [1, 1, 1]], [[0, 0], [100_000, -100_000]], Array.from({ length: 500 }, (_, i) => [i % 32, i])]; // prettier-ignore
  for (const color of ['#000000', undefined]) {
    for (const points of lines) {
      const polygon = outline(ink(points, { color }));
      assert.ok(polygon.length >= 3);
      assert.ok(polygon.flat().every(Number.isFinite));
      const far = points.map(([x, y, ...pressure]) => [x + 2 ** 22, y - 2 ** 22, ...pressure]);
      assert.deepEqual(outline(ink(far, { color })), polygon);
    }
  }
});

test('the path follows the whole outline and closes', () => {
  const calls = [];
  const path = {
    moveTo: (...xy) => calls.push(['move', ...xy]),
    quadraticCurveTo: (...xy) => calls.push(['curve', ...xy]),
    closePath: () => calls.push(['close']),
  };
  trace(path, [[0, 0], [4, 0], [4, 4], [0, 4]]); // prettier-ignore
  assert.deepEqual(calls, [
    ['move', 0, 2],
    ['curve', 0, 0, 2, 0],
    ['curve', 4, 0, 4, 2],
    ['curve', 4, 4, 2, 4],
    ['curve', 0, 4, 0, 2],
    ['close'],
  ]);
  trace(path, [[0, 0], [1, 1]]); // prettier-ignore
  assert.equal(calls.length, 6, 'fewer than three points have no outline');
});
