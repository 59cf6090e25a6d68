import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readStrokes, removesOf, withoutGone } from '../packages/excalidraw/elements.js';
import { bringBack, compareWithToday } from '../pages/board/history/bring_back.js';
import { copiesOf, inWords, kindOf, sceneOf, strokesOf } from '../pages/board/history/scene.js';
import { readSteps } from '../pages/common/steps.js';
import { Timeline } from '../packages/history/timeline.js';

// ---- the time line ------------------------------------------------------------------------------------------------------

const S = 1_000_000;
const change = (ts, client, { data, removed = [], user } = {}) => ({
  ts: ts * S,
  client,
  user,
  drawn: data && { data },
  removed,
});

test('steps name people: by the name in their changes, else by the user of their token', () => {
  const { steps, people } = readSteps([
    change(1, 'tab1', { data: { by: 'Ann' } }),
    change(10, 'tab2', { removed: [{}, {}] }), // removals have no name
    change(20, 'tab2', { data: { by: 'Bob' } }),
    change(30, 'tab3', { data: { by: ' Ann ' } }), // another tab
    change(40, 'old', { data: {} }),
    change(50, 'old2', { data: 'x' }),
    change(60, 'tab4', { data: {}, user: 'u42' }),
    change(70, 'tab5', { data: { by: { nasty: 1 } } }),
  ]);
  const names = steps.map(({ person }) => person.name);
  assert.deepEqual(names, ['Ann', 'Bob', 'Bob', 'Ann', undefined, undefined, 'u42', undefined]);
  assert.deepEqual(
    people.map(({ name, steps: count }) => [name, count]),
    [
      [undefined, 3],
      ['Ann', 2],
      ['Bob', 2],
      ['u42', 1],
    ],
  );
});

test('what one person changes at once is one step, with its counts', () => {
  const list = [
    change(1, 'ann', { data: 1 }),
    change(1.5, 'ann', { data: 2, removed: [{}] }),
    change(1.6, 'ann', { removed: [{}, {}, {}] }),
    change(1.7, 'bob', { data: 3, user: 'bob' }),
    change(1.8, 'ann', { data: 4 }),
    change(3, 'ann', { data: 5 }),
    change(3.1, 'ann'),
  ];
  const { steps } = readSteps(list);
  assert.deepEqual(
    steps.map(({ ts, counts }) => [ts / S, ...Object.values(counts)]),
    [
      [1.5, 1, 1, 0],
      [1.6, 0, 0, 3],
      [1.7, 1, 0, 0],
      [1.8, 1, 0, 0],
      [3, 1, 0, 0],
    ],
  );
  const busy = Array.from({ length: 100 }, (_, i) => change(i / 2, 'ann', { data: i }));
  assert.equal(readSteps(busy).steps.length, 5, 'somebody who never pauses makes a step every 10 s');
});

test('what is deleted at once can still be seen: its deletion is another step', () => {
  const { steps } = readSteps([
    change(1, 'ann', { data: 'a' }),
    change(1.1, 'ann', { data: 'b' }),
    change(1.2, 'ann', { removed: [{}, {}] }),
    change(1.3, 'ann', { removed: [{}] }),
    change(1.4, 'ann', { data: 'c' }),
    change(1.5, 'ann', { removed: [{}] }),
  ]);
  assert.deepEqual(
    steps.map(({ ts, counts }) => [ts / S, counts.drawn, counts.removed]),
    [
      [1.1, 2, 0],
      [1.4, 1, 3],
      [1.5, 0, 1],
    ],
  );
});

// ---- bringing back ------------------------------------------------------------------------------------------------------

let nonce = 0;
const shape = (id, more) => ({
  id,
  type: 'rectangle',
  index: `a${id[0]}`,
  x: 0,
  y: 0,
  width: 100,
  height: 50,
  version: 3,
  versionNonce: ++nonce,
  isDeleted: false,
  groupIds: [],
  boundElements: [],
  ...more,
});
const copy = (elements) => structuredClone(elements);
const visible = (elements) => elements.filter(({ isDeleted }) => !isDeleted);
const byId = (elements, id) => elements.find((element) => element.id === id);

test('deleted shapes are missing, changed ones are named, and equal ones are neither', () => {
  const then = [shape('b'), shape('c'), shape('d'), shape('e')];
  const moved = { ...then[1], x: 70, version: 4 };
  const restacked = {
    ...then[2],
    index: 'Zz',
    version: 9,
    versionNonce: 1,
    updated: 5,
    boundElements: [{ id: 'x', type: 'text' }],
  };
  const scene = [then[0], moved, restacked, { ...then[3], isDeleted: true }];
  const now = new Map([then[0], moved, restacked].map((element) => [element.id, element]));
  const { missing, changed } = compareWithToday(then, now, scene);
  assert.deepEqual([missing, changed], [[then[3]], [then[1]]]);
});

test('what comes back is another version, in its old place, and nothing of today is touched', () => {
  const today = [shape('b'), shape('c', { isDeleted: true, version: 8 }), shape('e')];
  const before = copy(today);
  const { elements, ids } = bringBack(today, [shape('c'), shape('d')], false);
  assert.deepEqual(today, before);
  assert.deepEqual(elements.map(({ id }) => id).join(''), 'bcde');
  assert.deepEqual(ids, ['c', 'd']);
  assert.ok(byId(elements, 'c').version > 8 && !byId(elements, 'c').isDeleted);
  for (const id of ['b', 'e']) assert.equal(byId(elements, id), byId(today, id), 'the same object');
});

test('a shape never takes the place of another one in the order', () => {
  const today = [shape('b'), shape('c')];
  const { elements } = bringBack(today, [shape('x', { index: byId(today, 'b').index })], false);
  assert.deepEqual(
    elements.map(({ id, index }) => [id, index]),
    [
      ['b', byId(today, 'b').index],
      ['x', null], // the editor chooses one
      ['c', byId(today, 'c').index],
    ],
  );
});

test("a changed shape replaces today's, or comes beside it with its label", () => {
  const old = [
    shape('b', { boundElements: [{ id: 'l', type: 'text' }], groupIds: ['g'] }),
    shape('l', { type: 'text', containerId: 'b', groupIds: ['g'] }),
  ];
  const today = [
    { ...old[0], backgroundColor: 'red', boundElements: [], version: 7 },
    { ...old[1], isDeleted: true },
  ];
  const replaced = bringBack(today, copy(old), true).elements;
  assert.equal(visible(replaced).length, 2);
  assert.equal(byId(replaced, 'b').backgroundColor, undefined);
  assert.ok(byId(replaced, 'b').version > 7);

  const { elements, ids } = bringBack(today, copy(old), false);
  assert.equal(byId(elements, 'b'), today[0]);
  const [box, label] = ids.map((id) => byId(elements, id));
  assert.ok(!['b', 'l'].includes(box.id) && box.x >= 100, 'another shape, which does not cover the first');
  assert.deepEqual([label.containerId, box.boundElements], [box.id, [{ id: label.id, type: 'text' }]]);
  assert.ok(box.groupIds[0] === label.groupIds[0] && box.groupIds[0] !== 'g');
});

test("labels and arrows are joined with today's shapes, and with nothing that is gone", () => {
  const today = [
    shape('b'),
    shape('f', { boundElements: [{ id: 'new', type: 'text' }] }),
    shape('new', { type: 'text', containerId: 'f' }),
  ];
  const back = [
    shape('c', { type: 'arrow', startBinding: { elementId: 'b' }, endBinding: { elementId: 'gone' }, frameId: 'gone' }),
    shape('d', { type: 'text', containerId: 'f' }), // it has another label today
    shape('e', { type: 'text', containerId: 'b' }),
  ];
  const { elements } = bringBack(today, back, false);
  const [arrow, freed, label] = ['c', 'd', 'e'].map((id) => byId(elements, id));
  assert.deepEqual([arrow.startBinding, arrow.endBinding, arrow.frameId], [{ elementId: 'b' }, null, null]);
  assert.deepEqual([freed.containerId, label.containerId], [null, 'b']);
  const bound = byId(elements, 'b').boundElements.map(({ id }) => id);
  assert.deepEqual([bound, byId(today, 'b').boundElements], [['c', 'e'], []]);
  assert.equal(byId(elements, 'f'), byId(today, 'f'));
});

// ---- what a board's strokes mean -----------------------------------------------------------------------------------------

const ORIGIN = 'ws1~5k2m9x1q';
const log = (...data) => {
  const timeline = new Timeline();
  timeline.add(
    data.map((one, i) => ({ origin: ORIGIN, seq: i + 1, ts: (i + 1) * 60 * S, client: 'ann', op: i + 1, ...one })),
  );
  return timeline;
};
const replaces = (seq) => ({ removes: { [ORIGIN]: [[seq, seq]] } });

test('the board at a time: elements in their order, images and colour; and what each change was', () => {
  const timeline = log(
    { data: { e: shape('b'), by: 'Ann' } },
    { data: { e: shape('a', { fileId: 'f1' }) } },
    { data: { f: { id: 'f1', hash: 'h1' } } },
    { data: { e: { ...shape('b', { x: 5 }), version: 4 }, c: ['x'] }, ...replaces(1) },
    { data: { b: '#ffc9c9' } },
    { data: { e: { id: 'b', version: 5, versionNonce: 1, isDeleted: true } }, ...replaces(4) },
    { data: { e: { ...shape('b'), version: 6 } }, ...replaces(6) },
    replaces(7),
  );
  const at = (i) => sceneOf(timeline.at(i * 60 * S));
  assert.deepEqual([at(3).elements.map(({ id }) => id), at(3).files.get('f1')], [['a', 'b'], 'h1']);
  assert.deepEqual([at(4).elements[1].x, at(4).background, at(5).background], [5, '#ffffff', '#ffc9c9']);
  assert.equal(at(6).elements.length, 1);
  const kinds = ['drawn', 'drawn', undefined, 'changed', 'changed', 'removed', 'drawn', 'removed'];
  assert.deepEqual(timeline.changes.map(kindOf), kinds);
});

test('removing an element for good takes all its versions, its image, and nothing else', () => {
  const timeline = log(
    { data: { e: shape('a', { fileId: 'f1' }) } },
    { data: { e: shape('b') } },
    { data: { f: { id: 'f1', hash: 'h1' } } },
    { data: { e: { ...shape('b'), version: 4 } }, ...replaces(2) },
    { data: { e: shape('c', { fileId: 'f2' }) } },
    { data: { e: shape('d', { fileId: 'f2' }) } },
    { data: { f: { id: 'f2', hash: 'h2' } } },
    { data: 'of another application' },
  );
  const seqs = (...ids) => timeline.removesForGood(strokesOf(new Set(ids), timeline))[ORIGIN]?.map(([seq]) => seq);
  assert.deepEqual(
    [seqs('b'), seqs('a'), seqs('c'), seqs('c', 'd'), seqs('x')],
    [[2, 4], [1, 3], [5], [5, 6, 7], undefined],
  );
});

test('the copies of an image are found by its id or by its file, also erased ones', () => {
  const timeline = log(
    { data: { e: shape('erased', { fileId: 'f1' }) } },
    { data: { e: { id: 'erased', version: 2, versionNonce: 1, isDeleted: true } }, ...replaces(1) },
    ...['f1', 'f2', 'f3'].map((fileId) => ({ data: { e: shape(`of ${fileId}`, { fileId }) } })),
    ...Object.entries({ f1: 'same', f2: 'same', f3: 'other' }).map(([id, hash]) => ({ data: { f: { id, hash } } })),
  );
  const copies = (...ids) => copiesOf(new Set(ids), timeline);
  assert.deepEqual(copies('of f1'), ['erased', 'of f2']);
  assert.deepEqual([copies('of f3'), copies('erased', 'of f1', 'of f2'), copies('no image')], [[], [], []]);
});

test('a question accounts for each element that would be removed', () => {
  const texts = { partPages: 'pages {n}', partImages: 'images {n}', partShapes: 'shapes {n}' };
  const words = ['$& <b>\n\u202e1', '😀'.repeat(41), 'c', 'd', '', 7].map((text) => ({ type: 'text', text }));
  const others = [{ type: 'image', customData: { pdfPage: 4 } }, { type: 'image' }, { type: 'frame' }];
  assert.deepEqual(inWords([...words, ...others], texts), ['pages 1', 'images 1', 'shapes 4', '“$& <b> 1”', `“${'😀'.repeat(40)}…”`, '“c”']); // prettier-ignore
});

test('an old version of a shape keeps the label and the arrow that it has got since', () => {
  const bound = [
    { id: 'label', type: 'text' },
    { id: 'arrow', type: 'arrow' },
  ];
  const box = shape('box', { boundElements: bound, backgroundColor: 'blue' });
  const label = shape('label', { type: 'text', containerId: 'box' });
  const arrow = shape('arrow', { type: 'arrow', startBinding: { elementId: 'box' } });
  const old = { ...box, backgroundColor: 'red', boundElements: null };
  const { elements } = bringBack([box, label, arrow], [old], true);
  const { backgroundColor, boundElements } = elements.find(({ id }) => id === 'box');
  assert.deepEqual([backgroundColor, boundElements], ['red', bound]);
});

// ---- removed for good ---------------------------------------------------------------------------------------------------

test('elements that were removed for good are deleted, whatever pages that did not know it have stored', () => {
  const stroke = (seq, data) => ({ origin: 'ws1~5k2m9x1q', seq, data });
  const note = stroke(2, { e: { id: 'x', version: 1, versionNonce: 1, isDeleted: true }, gone: ['b', 'c'] });
  const strokes = [
    stroke(1, { e: shape('a') }),
    note,
    stroke(3, { e: shape('b', { version: Number.MAX_SAFE_INTEGER }) }),
  ];
  for (const order of [strokes, [...strokes].reverse()]) {
    assert.deepEqual(
      sceneOf(order).elements.map(({ id }) => id),
      ['a'],
    );
    const { gone, returned, others } = readStrokes(order);
    assert.deepEqual([...gone, others], ['b', 'c', 0]);
    assert.deepEqual(removesOf(returned, true), {
      'ws1~5k2m9x1q': [[3, 3]],
      '5k2m9x1q~expunged': [[3, 3]],
      'shapes~continue': [[1, 1]],
    });
  }
  assert.equal(kindOf({ drawn: note, removed: [] }), undefined, 'it is no step of the history');
  for (const gone of ['b', 5, {}, [5]]) assert.equal(readStrokes([stroke(1, { gone })]).gone.size, 0);

  const scene = [shape('a'), shape('b'), shape('c', { isDeleted: true })];
  const next = withoutGone(scene, new Set(['b', 'c']));
  assert.deepEqual([next[0], next[1].isDeleted, next[2]], [scene[0], true, scene[2]]);
  assert.equal(withoutGone(next, new Set(['b', 'c'])), undefined);
});
