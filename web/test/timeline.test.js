import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drawing, compareStrokes, shapeOf } from '../packages/client/drawing.js';
import { Timeline, readHistory } from '../packages/history/index.js';
import { stepThroughClearings } from './support/large_drawings.mjs';

const WS1 = 'ws1~5k2m9x1q';
const WS2 = 'ws2~h80c3jzt';
const stroke = (origin, seq, ts, more) => ({ origin, seq, ts, client: 'ann', op: ts, data: ts, ...more });
const removal = (origin, seq, ts, removes, client = 'bob') => ({ origin, seq, ts, client, op: ts, removes });
const names = (strokes) => strokes.map(({ origin, seq }) => `${origin} ${seq}`);

function random(seed) {
  let state = seed;
  return (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
}

function timelineOf(...strokes) {
  const timeline = new Timeline();
  timeline.add(strokes);
  return timeline;
}

/** The drawing at a time, by the rules of docs/reference/protocol.md: read what was there then, in the order of its times. */
function model(log, ts) {
  const there = log.filter((stroke) => stroke.ts === undefined || stroke.ts <= ts);
  const covers = ([first, last], seq) => first <= seq && seq <= last;
  const isRemoved = ({ origin, seq }) =>
    there.some(({ removes }) => removes?.[origin]?.some((range) => covers(range, seq)));
  const copies = new Map();
  for (const each of there.filter((one) => 'data' in one)) {
    const key = `${each.client} ${each.op}`;
    copies.set(key, [...(copies.get(key) ?? []), each]);
  }
  const drawn = [...copies.values()].filter((same) => !same.some(isRemoved));
  const lowest = drawn.map((same) => same.sort(compareStrokes)[0]).sort(compareStrokes);
  const latest = new Map(lowest.map((each) => [shapeOf(each), each])); // of the versions of a shape
  return lowest.filter((each) => latest.get(shapeOf(each)) === each);
}

/** A log with second copies, removals of ranges, removals that come before what they name, and gaps. */
function randomLog(next) {
  const log = [];
  const last = { [WS1]: 0, [WS2]: 0, 'ws3~00000001': 0 };
  const origins = Object.keys(last);
  for (let ts = 1; ts < 120; ++ts) {
    const origin = origins[next(3)];
    const seq = ++last[origin];
    const named = origins[next(3)];
    const first = 1 + next(last[named] + 3);
    const removes = { [named]: [[first, first + next(3)]] };
    const kind = next(10);
    const op = 1 + next(40);
    const version = op % 3 ? {} : { [`${op % 5}-1~replaced`]: [[1, 1]] }; // all copies have it
    if (kind < 5) log.push({ origin, seq, ts, client: `c${next(3)}`, op, data: ts, removes: version });
    else if (kind < 7)
      log.push({ origin, seq, ts, client: `c${next(3)}`, op, data: ts, removes: { ...removes, ...version } });
    else if (kind < 9) log.push({ origin, seq, ts, client: `c${next(3)}`, op: 100 + ts, removes });
    else if (next(2)) log.push({ origin, first: seq, seq, removes });
    else log.push({ origin, first: seq, seq });
  }
  return log;
}

test('the drawing at any time equals a simple model, in whatever order the log arrives', () => {
  for (let seed = 1; seed <= 150; ++seed) {
    const next = random(seed);
    const log = randomLog(next);
    const shuffled = log.map((one) => [next(1e6), one]).sort(([a], [b]) => a - b);
    const timeline = new Timeline();
    for (let i = 0; i < log.length; i += 30) timeline.add(shuffled.slice(i, i + 30).map(([, one]) => one));
    timeline.add(log.slice(0, 20)); // once more
    for (const ts of [0, 1, next(120), next(120), next(120), 119, Infinity]) {
      const found = names(timeline.at(ts));
      assert.deepEqual(found, names(model(log, ts)), `seed ${seed}, ts ${ts}`);
      const drawing = new Drawing();
      drawing.add(log.filter((one) => !('first' in one) || one.removes).filter((one) => !(one.ts > ts)));
      assert.deepEqual(found, names(drawing.strokes), `seed ${seed}, ts ${ts}: as the client library shows it`);
    }
    const present = new Set(timeline.at(Infinity).map(shapeOf));
    const lost = timeline.at(60).filter((each) => !present.has(shapeOf(each)));
    assert.deepEqual(names(timeline.lostSince(60)), names(lost));
  }
});

test('changes say who has drawn and removed what, and when', () => {
  const first = stroke(WS1, 1, 10);
  const moved = stroke(WS1, 2, 20, { client: 'bob', user: 'u7', removes: { [WS1]: [[1, 1]] } });
  const tidied = stroke(WS1, 3, 30);
  const timeline = timelineOf(
    first,
    moved,
    tidied,
    removal(WS2, 1, 40, { [WS1]: [[1, 2]] }),
    removal(WS2, 2, 50, { [WS1]: [[3, 3]] }, WS2),
  );
  assert.deepEqual(timeline.changes, [
    { ts: 10, client: 'ann', user: undefined, drawn: first, removed: [] },
    { ts: 20, client: 'bob', user: 'u7', drawn: moved, removed: [first] },
    { ts: 30, client: 'ann', user: undefined, drawn: tidied, removed: [] },
    { ts: 40, client: 'bob', user: undefined, drawn: undefined, removed: [moved] },
  ]);
  assert.deepEqual(timeline.at(55), [], 'what a node has removed is gone, and nobody has done it');
});

test('a stroke that is brought back to its place is painted there', () => {
  const prepare = (one) => Array.isArray(one.data) && (one.place = { ts: one.data[0], origin: WS1, seq: 1 });
  const timeline = new Timeline({ prepare });
  timeline.add([stroke(WS1, 1, 10), stroke(WS1, 2, 20), stroke(WS1, 3, 30, { data: [15] })]);
  assert.deepEqual(names(timeline.at(40)), [`${WS1} 1`, `${WS1} 3`, `${WS1} 2`]);
});

test('of two replacements of the same stroke, the last one is in the drawing', () => {
  const first = stroke(WS1, 1, 10);
  const removes = { [WS1]: [[1, 1]], [shapeOf(first)]: [[1, 1]] };
  const timeline = timelineOf(
    first,
    stroke(WS1, 2, 20, { removes }),
    stroke(WS2, 1, 21, { client: 'bob', removes }),
    removal(WS2, 2, 30, { [WS2]: [[1, 1]] }),
  );
  const at = [10, 20, 21].map((ts) => names(timeline.at(ts)));
  assert.deepEqual(at, [[`${WS1} 1`], [`${WS1} 2`], [`${WS2} 1`]]);
  assert.deepEqual(timeline.lostSince(10).length, 0, 'its latest version is there');
});

test('a stroke that is deleted for good has never been there, nor have its copies', () => {
  const secret = { client: 'ann', op: 7, data: 'secret' };
  const log = [
    stroke(WS1, 1, 10),
    stroke(WS1, 2, 20, secret),
    stroke(WS2, 1, 21, secret),
    removal(WS1, 3, 30, { [WS1]: [[2, 2]] }),
  ];
  const timeline = timelineOf(...log);
  const removes = timeline.removesForGood(({ data }) => data === 'secret');
  assert.deepEqual(removes, {
    [WS1]: [[2, 2]],
    [WS2]: [[1, 1]],
    '5k2m9x1q~expunged': [[2, 2]],
    'h80c3jzt~expunged': [[1, 1]],
  });
  assert.equal(timeline.at(25).length, 2);
  timeline.add([removal(WS1, 4, 40, removes)]);
  assert.deepEqual(names(timeline.at(25)), [`${WS1} 1`]);
  assert.ok(!JSON.stringify(timeline.changes).includes('secret'));
  timeline.add(log);
  assert.deepEqual(names(timeline.at(25)), [`${WS1} 1`], 'also when it is read again');
});

test('gaps say how much nodes have forgotten', () => {
  const gaps = [
    { ...stroke(WS1, 5, 50), first: 3 },
    { origin: WS1, first: 6, seq: 9 },
    { origin: WS1, first: 10, seq: 12, removes: {} },
  ];
  assert.equal(timelineOf(stroke(WS1, 1, 10)).forgotten, 0);
  assert.equal(timelineOf(stroke(WS1, 1, 10), ...gaps, ...gaps).forgotten, 2 + 4);
});

test('what was removed permanently is not forgotten', () => {
  const name = `${WS1.split('~')[1]}~expunged`;
  const forgotten = (...ranges) =>
    timelineOf({ origin: WS1, first: 3, seq: 8 }, { origin: WS2, seq: 1, removes: { [name]: ranges } }).forgotten;
  assert.equal(forgotten([1, 9]), 0);
  assert.equal(forgotten([7, 20], [1, 3], [3, 4]), 2);
  assert.equal(forgotten([1, 2], [9, 9]), 6);
});

test('the history is read page by page, and says whether it is complete', async () => {
  const pages = [[stroke(WS1, 1, 10), stroke(WS1, 2, 20)], [stroke(WS2, 2, 30)]];
  const asked = [];
  const client = {
    async *history(...call) {
      asked.push(call);
      yield* pages;
      return { complete: false };
    },
  };
  const parts = [];
  const options = { cursor: { [WS1]: 2, [WS2]: 2 }, onProgress: (part) => parts.push(part) };
  const { timeline, complete } = await readHistory(client, 'drawing_x', options);
  assert.deepEqual([timeline.at(Infinity).length, complete, parts], [3, false, [0.5, 1]]);
  assert.deepEqual(asked, [['drawing_x', { removed: true }]]);
  const signal = AbortSignal.abort();
  await assert.rejects(readHistory(client, 'drawing_x', { signal }), { name: 'AbortError' });
});

test('after each of many clearings, only the stroke that cleared is left', () => stepThroughClearings(2_000, 20));
