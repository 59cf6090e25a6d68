import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describe, isSameVersion, join, readStrokes, removesOf, shortenLine } from '../packages/excalidraw/elements.js';
import { LiveElements, LiveSender } from '../packages/excalidraw/live.js';
import { isStandIn, repair } from '../packages/excalidraw/repair.js';
import { keepElements } from '../packages/excalidraw/undo.js';
import { kindOf, sceneOf, strokesOf } from '../pages/board/history/scene.js';

const box = (changes = {}) => ({
  id: 'box',
  type: 'rectangle',
  versionNonce: 7,
  x: 0,
  y: 0,
  width: 9,
  color: 'red',
  ...changes,
});
const text = (changes) => ({ ...box(), type: 'text', text: 'hi', fontSize: 20, ...changes });

/** A person's change of an element, as it is stored. */
const change = (before, version, changes) => describe({ ...before, ...changes }, version, before);

/** The same list in every order. */
function* orders(list) {
  if (list.length < 2) yield list;
  for (const [i, first] of list.entries())
    for (const rest of orders(list.filter((_, k) => k !== i))) yield [first, ...rest];
}

test('changes of different properties by several people are joined, in whatever order they arrive', () => {
  const versions = [
    change(box(), 2, { x: 50, versionNonce: 1 }),
    change(box(), 2, { color: 'blue', versionNonce: 2 }),
    change(box(), 3, { y: 60, versionNonce: 3 }),
  ];
  for (const order of orders(versions)) {
    const { version, versionNonce, ...joined } = join(order);
    assert.deepEqual(joined, { id: 'box', type: 'rectangle', x: 50, y: 60, width: 9, color: 'blue' });
    assert.deepEqual([version, versionNonce], [3, 6], 'the joined version differs from each of them');
  }
});

test('a change of a new element counts on top of its first version, which may be stored later', () => {
  const first = describe(box({ x: 50, versionNonce: 1 }), 1);
  const later = change(box(), 2, { color: 'blue', versionNonce: 2 });
  for (const order of orders([first, later])) {
    const { x, color, version } = join(order);
    assert.deepEqual([x, color, version], [50, 'blue', 2]);
  }
});

test('of two changes of the same property, the one with the higher version counts, then the lower nonce', () => {
  const low = change(box(), 2, { x: 1, versionNonce: 5 });
  assert.equal(join([low, change(box(), 3, { x: 2, versionNonce: 9 })]).x, 2);
  assert.equal(join([low, change(box(), 2, { x: 3, versionNonce: 9 })]).x, 1);
});

test('a text and its size belong together', () => {
  const typed = change(text(), 3, { text: 'hello', width: 40, versionNonce: 1 });
  const larger = change(text(), 2, { fontSize: 40, width: 20, color: 'blue', versionNonce: 2 });
  const { text: letters, fontSize, width, color } = join([typed, larger]);
  assert.deepEqual([letters, fontSize, width, color], ['hello', 20, 40, 'blue']);
});

test('the newest of a deletion and a change counts, and a deleted element keeps nothing that was drawn', () => {
  const deleted = change(box(), 3, { isDeleted: true });
  assert.deepEqual(deleted, { e: { id: 'box', version: 3, versionNonce: 7, isDeleted: true } });
  assert.equal(join([deleted, change(box(), 2, { x: 1 })]).isDeleted, true);
  assert.equal(join([deleted, change(box(), 4, { x: 1 })]).x, 1);
  assert.deepEqual(describe({ ...text(), text: '' }, 2).e.isDeleted, true, 'an empty text is a deletion for others');
});

test('strokes of other applications are counted, and broken ones do no harm', () => {
  const strokes = [null, 5, 'x', { e: 5 }, { e: [] }, { e: { version: 1 } }, { t: 'pen' }, { f: { id: 'f' } }];
  const good = [{ data: { e: box({ version: 1 }) } }, { data: { f: { id: 'file', hash: 'abc' } } }];
  const { elements, files, others } = readStrokes([...strokes.map((data) => ({ data })), ...good]);
  assert.deepEqual([[...elements.keys()], [...files], others], [['box'], [['file', 'abc']], strokes.length]);
});

test('an element is shown, also in the history, whichever of its id, type and versions is missing or invalid', () => {
  for (const name of ['id', 'type', 'version', 'versionNonce']) {
    for (const value of [undefined, null, '', '2', 7, 1.5, true, ['rectangle'], { toString: 1 }]) {
      const stroke = { client: 'bot', op: 1, ts: 5, data: { e: box({ version: 1, [name]: value }) } };
      const before = JSON.stringify(stroke);
      const { elements } = sceneOf([stroke]);
      assert.deepEqual(elements.map(repair).map(isStandIn), [name === 'type'], before);
      assert.equal(kindOf({ drawn: stroke, removed: [] }), 'drawn', before);
      assert.ok(strokesOf(new Set([elements[0].id]), { changes: [] })(stroke), 'it can be removed permanently');
      assert.equal(sceneOf([stroke]).elements[0], elements[0]);
      assert.equal(JSON.stringify(stroke), before);
    }
  }
});

test("of a program's elements without versions, the latest counts; those without ids are different ones", () => {
  const posted = (op, e) => ({ client: 'bot', op, ts: op, data: { e: { type: 'ellipse', x: op, ...e } } });
  const [first, second] = [posted(1, { id: 4 }), posted(2, { id: '4' })];
  const [[before], [after]] = [[first], [second, first]].map((strokes) => sceneOf(strokes).elements);
  assert.deepEqual([after.x, isSameVersion(before, after)], [2, false]);
  assert.deepEqual(sceneOf([first, posted(3, { id: 4, type: undefined, isDeleted: true })]).elements, []);
  assert.equal(sceneOf([posted(1), posted(2)]).elements.length, 2);
});

test('versions whose list of changes makes no sense count as whole elements', () => {
  for (const c of ['abc', 5, {}, [{ toString: 1 }]]) {
    const versions = [{ e: { ...box(), version: 1 }, c }, { e: { ...box({ x: 3 }), version: 2 }, c }]; // prettier-ignore
    assert.equal(join(versions).x, 3);
  }
});

test('others can give an element the highest version, and it can still be changed', () => {
  const e = { ...box(), version: Number.MAX_SAFE_INTEGER };
  const { elements } = readStrokes([{ data: change(e, e.version + 1, { x: 5 }) }]);
  assert.equal(elements.get('box').length, 1);
});

test('a stroke removes all versions that its author has seen', () => {
  const seen = [{ origin: 'a', seq: 3 }, { origin: 'b', seq: 1 }, { origin: 'a', seq: 9 }]; // prettier-ignore
  assert.deepEqual(removesOf(seen), { a: [[3, 3], [9, 9]], b: [[1, 1]] }); // prettier-ignore
  assert.equal(removesOf([]), undefined);
});

test('handwritten points are rounded, but not those of a dot', () => {
  const line = { points: [[0, 0], [1.23456, 2.0001], [3, 4]], pressures: [0.5, 0.12345, 1] }; // prettier-ignore
  shortenLine(line, 60_000);
  assert.deepEqual(line, { points: [[0, 0], [1.23, 2], [3, 4]], pressures: [0.5, 0.12, 1] }); // prettier-ignore
  const dot = { points: [[0, 0], [0.0001, 0.0001]] }; // prettier-ignore
  shortenLine(dot, 60_000);
  assert.equal(dot.points[1][0], 0.0001);
});

test('a handwritten line of ten minutes fits into a stroke, and looks the same', () => {
  const points = Array.from({ length: 36_000 }, (_, i) => [i / 20, 100 * Math.sin(i / 200) + Math.random() / 50]);
  const line = { points, pressures: points.map((_, i) => (i % 100) / 100) };
  shortenLine(line, 60_000);
  assert.ok(JSON.stringify(line).length < 65_536 - 2_000);
  assert.equal(line.pressures.length, line.points.length);
  assert.deepEqual(line.points.at(-1)[0], 1799.95);
  // Each old point is near the new line.
  let i = 0;
  for (const [x, y] of points) {
    while (line.points[i + 1][0] < x - 0.01) ++i;
    const [[x1, y1], [x2, y2]] = [line.points[i], line.points[i + 1]];
    assert.ok(Math.abs(y1 + ((x - x1) / (x2 - x1 || 1)) * (y2 - y1) - y) < 1, `${x} ${y}`);
  }
});

/** Sends changes of an element every 50 ms, and returns what others show after each. `lost`: indices of lost signals. */
function send(steps, { before, stored = before, lost = [] } = {}) {
  const sender = new LiveSender();
  const live = new LiveElements();
  const bytes = [];
  const seen = steps.map((element, i) => {
    const part = JSON.parse(JSON.stringify(sender.describe(element, before, (before?.version ?? 0) + 1, i * 50)));
    bytes.push(JSON.stringify(part).length);
    if (!lost.includes(i)) live.take('ann', part, i * 50);
    return live.get(element.id, stored);
  });
  return { seen, bytes, live };
}

test('others see a shape move, for little more than its place', () => {
  const before = box({ version: 4 });
  const steps = Array.from({ length: 40 }, (_, i) => ({ ...before, x: i, version: 5 + i, versionNonce: i }));
  const { seen, bytes } = send(steps, { before, lost: [3, 4, 20] });
  assert.deepEqual([seen[39].x, seen[39].width, seen[39].color], [39, 9, 'red']);
  assert.ok(Math.max(...bytes) < 50, `${Math.max(...bytes)} bytes`);
});

test('others see a new line grow, also when signals are lost', () => {
  const points = Array.from({ length: 200 }, (_, i) => [i, i % 7]);
  const line = (length) => ({
    ...box(),
    type: 'freedraw',
    points: points.slice(0, length),
    pressures: points.slice(0, length).map(() => 0.5),
  });
  const steps = points.map((_, i) => line(i + 1));
  const { seen, bytes } = send(steps, { lost: [7, 8, 9, 50, 120, 121] });
  for (const i of [6, 10, 60, 199]) assert.deepEqual(seen[i].points, points.slice(0, i + 1), `after signal ${i}`);
  assert.equal(seen[199].pressures.length, 200);
  const mean = bytes.reduce((sum, size) => sum + size, 0) / bytes.length;
  assert.ok(mean < 250, `${mean} bytes a signal`);
});

test('an unfinished change ends with the stored version, with its author, or after a silence', () => {
  const before = box({ version: 4 });
  const { live } = send([{ ...before, x: 5 }], { before });
  assert.equal(live.get('box', before).x, 5);
  assert.equal(live.get('box', { ...before, version: 5 }), undefined, 'the finished change is here');
  assert.equal(live.get('box', before), undefined, 'the finished change is undone');
  live.take('ann', box({ id: 'new', version: 1 }), 0);
  assert.equal(live.get('new', box({ id: 'new', version: 1 })), undefined);
  assert.equal(live.get('new', undefined), undefined, 'the new shape is erased');
  live.take('bob', { id: 'box', version: 5, x: 8 }, 0);
  assert.equal(live.get('box', before).x, 8, 'the next person need not wait');
  assert.equal(
    live.sweep(() => true, 4_999),
    false,
  );
  assert.equal(
    live.sweep(() => true, 5_000),
    true,
  );
  assert.equal(live.get('box', before), undefined);
  live.take('ann', { id: 'box', version: 5, x: 6 }, 6_000);
  live.take('bob', { id: 'box', version: 5, x: 7 }, 6_001);
  assert.equal(live.get('box', before).x, 6, 'two people drag the shape: one of them counts');
  assert.equal(
    live.sweep((client) => client !== 'ann', 6_100),
    true,
  );
  assert.equal(live.get('box', before), undefined);
});

test('steps of the undo history lose what somebody else has changed, and keep the rest', () => {
  const step = (changes) => ({
    elementsChange: { added: new Map(), removed: new Map(), updated: new Map(), ...changes },
  });
  const deletion = () => new Map(['box', 'other'].map((id) => [id, {}]));
  const change = { deleted: { x: 5, color: 'red' }, inserted: { x: 0, color: 'black' } };
  const undoStack = [step({ removed: deletion() }), step({ updated: new Map([['box', change]]) })];
  const redoStack = [step({ removed: deletion() })];
  const unrecorded = box({ x: 5 });
  const store = { snapshot: { elements: new Map([['box', unrecorded]]) } };
  const element = box({ x: 9, color: 'green' });
  keepElements({ history: { undoStack, redoStack }, store }, [{ element, names: ['color'] }]);
  for (const [{ elementsChange }] of [undoStack, redoStack]) {
    assert.deepEqual([...elementsChange.removed.keys()], ['other']);
  }
  assert.deepEqual(change, { deleted: { x: 5 }, inserted: { x: 0 } });
  assert.deepEqual(unrecorded, box({ x: 5, color: 'green' }));
});
