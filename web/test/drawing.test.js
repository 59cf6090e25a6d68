import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drawing, compareStrokes } from '../packages/client/inkmesh.js';
import { findAllCopies, removeNearlyAll, removeOneByOne, sortThreeOrigins } from './support/large_drawings.mjs';

const stroke = (ts, origin, seq, client = `c${origin}`, op = seq) => ({ ts, origin, seq, client, op, data: null });
const ids = (drawing) => drawing.strokes.map(({ ts, origin, seq }) => `${ts} ${origin} ${seq}`);

/** A repeatable shuffle. */
function shuffled(list, seed) {
  const out = [...list];
  let state = seed;
  for (let i = out.length - 1; i > 0; --i) {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    const j = state % (i + 1);
    [out[i], out[j]] = [out[j], out[i]];
  }
  return out;
}

test('ordered by ts, then origin as a plain string, then seq', () => {
  const list = [
    stroke(2, 'a', 1),
    stroke(1, 'b', 2),
    stroke(1, 'b', 1),
    stroke(1, 'B', 9),
    stroke(1, 'a~', 3),
    stroke(1, 'a', 4),
  ];
  const sorted = [...list].sort(compareStrokes).map(({ origin, seq }) => `${origin} ${seq}`);
  assert.deepEqual(sorted, ['B 9', 'a 4', 'a~ 3', 'b 1', 'b 2', 'a 1']);
});

test('the drawing does not depend on the order in which strokes arrive', () => {
  const all = [];
  for (let i = 0; i < 300; ++i) all.push(stroke(1_000 + (i % 97), `ws${i % 3}`, i + 1));
  const expected = new Drawing();
  expected.add(all);
  for (let seed = 1; seed <= 20; ++seed) {
    const drawing = new Drawing();
    const order = shuffled(all, seed);
    for (let i = 0; i < order.length; i += 1 + (seed % 7)) drawing.add(order.slice(i, i + 1 + (seed % 7)));
    assert.deepEqual(ids(drawing), ids(expected));
  }
});

test('a (client, op) is in the drawing once, at its lowest copy', () => {
  const late = stroke(50, 'ws2', 1, 'ann', 7);
  const early = stroke(20, 'ws1', 9, 'ann', 7);
  const other = stroke(30, 'ws1', 10, 'bob', 1);
  for (const order of [
    [late, early, other],
    [early, late, other],
    [other, late, early],
    [late, other, early],
  ]) {
    const drawing = new Drawing();
    for (const each of order) drawing.add([each]);
    assert.deepEqual(ids(drawing), ['20 ws1 9', '30 ws1 10']);
    const atOnce = new Drawing();
    atOnce.add(order);
    assert.deepEqual(ids(atOnce), ids(drawing));
  }
});

test('the same op of two clients is two strokes', () => {
  const drawing = new Drawing();
  drawing.add([stroke(1, 'a', 1, 'ann', 1), stroke(2, 'a', 2, 'bob', 1)]);
  assert.equal(drawing.strokes.length, 2);
});

test('add returns the number of unchanged strokes at the beginning', () => {
  const drawing = new Drawing();
  assert.equal(drawing.add([stroke(10, 'a', 1), stroke(20, 'a', 2), stroke(30, 'a', 3)]), 0);
  assert.equal(drawing.add([stroke(40, 'a', 4)]), 3, 'at the end');
  assert.equal(drawing.add([stroke(40, 'a', 4)]), 4, 'nothing new');
  assert.equal(drawing.add([stroke(25, 'b', 1)]), 2, 'in between');
  assert.equal(drawing.add([stroke(50, 'c', 1, 'ca', 1)]), 5, 'a higher copy');
  assert.equal(drawing.add([stroke(5, 'c', 2, 'ca', 3)]), 0, 'a lower copy');
  assert.deepEqual(ids(drawing), ['5 c 2', '10 a 1', '20 a 2', '25 b 1', '40 a 4']);
});

test('random strokes: the unchanged part is unchanged, and the drawing equals a simple model', () => {
  let state = 7;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  const drawing = new Drawing();
  const every = [];
  for (let round = 0; round < 120; ++round) {
    const batch = Array.from({ length: 1 + random(4) }, () =>
      stroke(random(500), `ws${random(4)}`, 1 + random(1_000), `c${random(5)}`, 1 + random(60)),
    );
    const before = [...drawing.strokes];
    const same = drawing.add(batch);
    every.push(...batch);
    assert.deepEqual(drawing.strokes.slice(0, same), before.slice(0, same));
    const model = new Map();
    for (const each of [...every].sort(compareStrokes)) {
      const key = `${each.client} ${each.op}`;
      if (!model.has(key)) model.set(key, each);
    }
    const expected = [...model.values()].sort(compareStrokes).map(({ ts, origin, seq }) => `${ts} ${origin} ${seq}`);
    assert.deepEqual(ids(drawing), expected);
  }
});

test('strokes from three origins that arrive origin by origin are sorted', () => sortThreeOrigins(1_000));

// ---- removals -----------------------------------------------------------------------------------------------------------

const removal = (removes, more = {}) => ({ ...stroke(90, 'r', 1, 'eve', 1), removes, data: undefined, ...more });
/** Without `data`, as in a message: `data: undefined` would be data. */
const withoutData = ({ data, ...rest }) => rest;

test('a removal takes strokes out of the drawing, and strokes that it names may arrive later', () => {
  const drawing = new Drawing();
  const all = [1, 2, 3, 4, 5].map((seq) => stroke(seq * 10, 'a', seq));
  drawing.add(all.slice(0, 3));
  assert.equal(drawing.add([withoutData(removal({ a: [[2, 2], [4, 5]], b: [[1, 9]] }))]), 1, 'unchanged strokes'); // prettier-ignore
  assert.deepEqual(ids(drawing), ['10 a 1', '30 a 3']);
  assert.equal(drawing.add(all.slice(3)), 2);
  assert.deepEqual(ids(drawing), ['10 a 1', '30 a 3']);
});

test('a stroke with data and removes replaces what it names', () => {
  const drawing = new Drawing();
  drawing.add([stroke(10, 'a', 1), stroke(20, 'a', 2)]);
  assert.equal(drawing.add([{ ...stroke(30, 'a', 3), removes: { a: [[1, 1]] } }]), 0);
  assert.deepEqual(ids(drawing), ['20 a 2', '30 a 3']);
});

test('gaps draw nothing, remove what they stand for, and name what their removals named', () => {
  const drawing = new Drawing();
  drawing.add([1, 2, 3, 4, 5, 6].map((seq) => stroke(seq * 10, 'a', seq)));
  drawing.add([{ ...stroke(70, 'a', 7), first: 6 }]);
  assert.deepEqual(ids(drawing), ['10 a 1', '20 a 2', '30 a 3', '40 a 4', '50 a 5', '70 a 7']);
  drawing.add([{ origin: 'a', first: 5, seq: 9 }]);
  assert.deepEqual(ids(drawing), ['10 a 1', '20 a 2', '30 a 3', '40 a 4']);
  drawing.add([{ origin: 'b', first: 3, seq: 80, removes: { a: [[2, 3]] } }]);
  assert.deepEqual(ids(drawing), ['10 a 1', '40 a 4']);
});

test('if one copy of a stroke is removed, all are, in any order', () => {
  const low = stroke(10, 'a', 1, 'ann', 7);
  const high = stroke(20, 'b', 1, 'ann', 7);
  for (const named of [low, high]) {
    const erased = withoutData(removal({ [named.origin]: [[1, 1]] }));
    for (const order of [
      [low, high, erased],
      [low, erased, high],
      [high, erased, low],
      [erased, high, low],
      [erased, low, high],
    ]) {
      // prettier-ignore
      const drawing = new Drawing();
      for (const each of order) drawing.add([each]);
      assert.deepEqual(ids(drawing), []);
    }
  }
});

test('copies lists all numbers of a stroke', () => {
  const drawing = new Drawing();
  drawing.add([stroke(20, 'b', 1, 'ann', 7), stroke(10, 'a', 4, 'ann', 7), stroke(30, 'c', 9, 'ann', 7)]);
  const numbers = (client, op) => drawing.copies(client, op).map(({ origin, seq }) => `${origin} ${seq}`);
  assert.deepEqual(numbers('ann', 7).sort(), ['a 4', 'b 1', 'c 9']);
  assert.deepEqual(numbers('ann', 8), []);
});

test('each of many strokes has one copy', () => findAllCopies(500));

test('a stroke without the name of a client is drawn', () => {
  const drawing = new Drawing();
  drawing.add([{ origin: 'a', seq: 1, ts: 1, data: 1 }]);
  assert.equal(drawing.strokes.length, 1);
});

test('place moves a stroke in the painting order', () => {
  const drawing = new Drawing();
  drawing.add([stroke(10, 'a', 1), stroke(20, 'a', 2), stroke(30, 'a', 3)]);
  assert.equal(drawing.add([{ ...stroke(90, 'a', 4), place: { ts: 20, origin: 'a', seq: 2 } }]), 2);
  assert.deepEqual(ids(drawing), ['10 a 1', '20 a 2', '90 a 4', '30 a 3']);
  assert.equal(drawing.add([withoutData(removal({ a: [[4, 4]] }))]), 2);
  assert.deepEqual(ids(drawing), ['10 a 1', '20 a 2', '30 a 3']);
});

test('random strokes, removals and gaps: the drawing equals a simple model, whatever the order', () => {
  let state = 11;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  const range = (most) => {
    const first = 1 + random(most);
    return [first, first + random(random(4) ? 2 : 30)];
  };
  for (let round = 0; round < 60; ++round) {
    const drawing = new Drawing();
    const next = { a: 1, b: 1, c: 1 };
    const log = Array.from({ length: 150 }, () => {
      const origin = 'abc'[random(3)];
      const seq = next[origin]++;
      const drawn = stroke(random(500), origin, seq, `c${random(3)}`, 1 + random(70));
      const kind = random(10);
      if (kind > 2) return drawn;
      const removes = { ['abc'[random(3)]]: Array.from({ length: 1 + random(3) }, () => range(60)) };
      if (kind === 2) return { ...drawn, removes };
      return kind === 1 ? withoutData({ ...drawn, removes }) : { origin, first: seq, seq };
    });
    const named = new Set();
    for (const { origin, seq, first, removes = {} } of log) {
      if (first) named.add(`${origin} ${seq}`);
      for (const [from, ranges] of Object.entries(removes)) {
        for (const [low, high] of ranges) for (let i = low; i <= high; ++i) named.add(`${from} ${i}`);
      }
    }
    const drawn = log.filter((each) => 'data' in each).sort(compareStrokes);
    const key = ({ client, op }) => `${client} ${op}`;
    const gone = new Set(drawn.filter(({ origin, seq }) => named.has(`${origin} ${seq}`)).map(key));
    const expected = new Map();
    for (const each of drawn) if (!gone.has(key(each)) && !expected.has(key(each))) expected.set(key(each), each);
    const order = shuffled(log, round + 1);
    for (let i = 0; i < order.length; ) {
      const count = 1 + random(12);
      const before = [...drawing.strokes];
      const same = drawing.add(order.slice(i, i + count));
      assert.deepEqual(drawing.strokes.slice(0, same), before.slice(0, same));
      i += count;
    }
    assert.deepEqual(drawing.strokes, [...expected.values()]);
    const copy = new Drawing();
    copy.add(JSON.parse(JSON.stringify(drawing.content)));
    assert.deepEqual(ids(copy), ids(drawing));
    copy.add(log.filter(({ origin, seq }) => named.has(`${origin} ${seq}`)));
    assert.deepEqual(ids(copy), ids(drawing), 'removed strokes do not come back');
  }
});

test('nearly all strokes are removed, before and after they arrive', () => removeNearlyAll(2_000));

test('strokes are removed one by one', () => removeOneByOne(500));

test('many removals take little space in a copy', () => {
  const drawing = new Drawing();
  for (let seq = 1; seq <= 2_000; seq += 2) {
    drawing.add([
      stroke(seq, 'a', seq),
      withoutData({ ...stroke(seq + 1, 'a', seq + 1), removes: { a: [[seq, seq]] } }),
    ]);
  }
  assert.deepEqual(drawing.content, [{ removes: { a: [[1, 2_000]] } }]);
});

test('an unproven removal takes the strokes up to its time, whichever arrives first, and no later ones', () => {
  const strokes = [stroke(10, 'ws1~5k2m9x1q', 1), stroke(20, 'ws1~5k2m9x1q', 2), stroke(21, 'ws1~5k2m9x1q', 3)];
  strokes.push(stroke(15, 'ws2~h80c3jzt', 2));
  const removes = { '5k2m9x1q-20~unproven': [[2, 1_000]], 'h80c3jzt-120000021~unproven': [[1, 1_000]] };
  const removal = { origin: 'ws3~00000001', seq: 1, ts: 20, removes }; // no node has written its second name
  for (const parts of [
    [strokes, [removal]],
    [[removal], strokes],
  ]) {
    const [drawing, reloaded] = [new Drawing(), new Drawing()];
    drawing.add(parts[0]);
    reloaded.add(drawing.content);
    for (const one of [drawing, reloaded]) {
      one.add(parts[1]);
      assert.deepEqual(ids(one), ['10 ws1~5k2m9x1q 1', '15 ws2~h80c3jzt 2', '21 ws1~5k2m9x1q 3']);
    }
  }
});
