// Shapes with ids and fields, with real clients and simulated nodes whose strokes spread in any order.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Editor, InkmeshClient } from '../packages/client/inkmesh.js';
import { createClient, stroke } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { CHANNEL, FakeRoom, seeded } from './support/fake_room.mjs';

const CARD = { title: 'Milk', column: 'todo', color: 'white' };
const all = (editor) => Object.fromEntries(editor.shapes);

/** Three people at three nodes, who know the card `a`. Nodes exchange strokes only in `room.spread()` and `room.finish()`. */
async function group(seed = 1) {
  const random = seeded(seed);
  const room = new FakeRoom(random);
  const { clock, WebSocket } = room;
  const people = room.urls.map(
    (url, i) => new Editor(new InkmeshClient({ urls: [url], client: `p${i}`, WebSocket, clock }), CHANNEL),
  );
  await room.finish();
  const [ann, bob] = people;
  ann.setShape('a', CARD);
  await room.finish();
  const agreed = async () => {
    await room.finish();
    for (const other of people) assert.deepEqual([...other.shapes], [...ann.shapes], `seed ${seed}`);
    return all(ann);
  };
  return { room, people, ann, bob, agreed, random };
}

test('concurrent changes merge by field, also after several changes each, and the later one wins a field', async () => {
  const { room, ann, bob, agreed } = await group();
  ann.updateShape('a', { title: 'Tea', color: 'red' });
  await room.clock.advance(100);
  ann.updateShape('a', { due: null });
  for (const column of ['doing', 'done']) bob.setShape('a', { ...CARD, column, color: 'blue' });
  assert.deepEqual(await agreed(), { a: { title: 'Tea', column: 'done', color: 'blue', due: null } });
  ann.updateShape('a', { due: undefined });
  bob.updateShape('a', { title: 'Rice' });
  assert.deepEqual(await agreed(), { a: { title: 'Rice', column: 'done', color: 'blue' } });
  bob.updateShape('a', { color: 'green' });
  await agreed();
  assert.equal(ann._versions('a$').length, 1, 'a change replaces all versions');
});

test('two people who create one id have one shape', async () => {
  const { ann, bob, agreed } = await group();
  ann.setShape('b', { x: 1 });
  bob.setShape('b', { y: 2 });
  assert.deepEqual((await agreed()).b, { x: 1, y: 2 });
  ann.deleteShape('b');
  assert.deepEqual(await agreed(), { a: CARD });
});

test('a change that has not seen a deletion brings the shape back whole, and one that has seen it does nothing', async () => {
  const { ann, bob, agreed } = await group();
  ann.deleteShape('a');
  bob.updateShape('a', { column: 'done' });
  assert.deepEqual(await agreed(), { a: { ...CARD, column: 'done' } });
  ann.deleteShape('a');
  await agreed();
  assert.equal(bob.updateShape('a', { column: 'todo' }), false);
  assert.deepEqual(await agreed(), {});
});

test('undo reverts only fields that still have this person’s value', async () => {
  const { ann, bob, agreed } = await group();
  ann.updateShape('a', { title: 'Tea', color: 'red', due: 1 });
  ann.updateShape('a', { title: 'Rice' });
  await agreed();
  bob.updateShape('a', { color: 'blue', column: 'done' });
  await agreed();
  ann.undo();
  ann.undo();
  assert.deepEqual(await agreed(), { a: { title: 'Milk', column: 'done', color: 'blue' } });
  assert.equal(ann.undo(), false, 'the card stays, because Bob has worked on it');
  ann.redo();
  ann.redo();
  assert.deepEqual(await agreed(), { a: { title: 'Rice', column: 'done', color: 'blue', due: 1 } });
});

test('undo does not reach past another person’s change, even one to the same value', async () => {
  for (const values of [['Rice'], ['Rice', 'Tea']]) {
    const { ann, bob, agreed } = await group();
    ann.updateShape('a', { title: 'Tea' });
    await agreed();
    for (const title of values) bob.updateShape('a', { title });
    await agreed();
    ann.updateShape('a', { title: 'Salt' });
    while (ann.undo());
    assert.equal((await agreed()).a.title, values.at(-1));
  }
});

test('the same holds for strokes', async () => {
  const { room, ann, bob } = await group();
  const mine = (editor) => [...editor.strokes, ...editor.waiting].find(({ data }) => typeof data === 'number');
  ann.draw(1);
  await room.finish();
  bob.replace(mine(bob), 2);
  await room.finish();
  ann.replace(mine(ann), 3);
  ann.undo();
  ann.undo();
  await room.finish();
  assert.equal(mine(bob).data, 2);
});

test('undoing a drag keeps what another person has changed during it', async () => {
  const { ann, bob, agreed } = await group();
  ann.updateShape('a', { x: 1 });
  bob.updateShape('a', { color: 'blue' });
  await agreed();
  ann.updateShape('a', { x: 2 }, { sameStep: true });
  ann.undo();
  assert.deepEqual(await agreed(), { a: { ...CARD, color: 'blue' } });
});

test('a deleted shape returns once, in its place, although two people bring it back', async () => {
  const { ann, bob, agreed } = await group();
  ann.setShape('b', { x: 1 });
  await agreed();
  for (const one of [ann, bob]) one.deleteShape('a');
  await agreed();
  for (const one of [ann, bob]) one.undo();
  assert.deepEqual([await agreed(), ann.shapeIds], [{ a: CARD, b: { x: 1 } }, ['a', 'b']]);
});

test('alone, undo and redo walk through all earlier states', async () => {
  for (let seed = 1; seed <= 20; ++seed) {
    const { room, ann, agreed, random } = await group(seed);
    const pick = (list) => list[Math.floor(random() * list.length)];
    const edit = () => {
      const [id, fields] = [pick(['a', 'b', 'c']), { [pick(['x', 'y', '__proto__'])]: pick([1, [2], undefined]) }];
      pick([() => ann.setShape(id, fields), () => ann.updateShape(id, fields), () => ann.deleteShape(id)])();
    };
    const states = [{}, all(ann)];
    let at = 1;
    for (let i = 0; i < 80; ++i) {
      const [before, kind] = [ann.shapes, pick(['edit', 'edit', 'undo', 'redo'])];
      if (kind === 'edit') {
        ann.batch(() => [edit(), edit()]);
        if (ann.shapes !== before) states.splice(++at, Infinity, all(ann));
      } else if (ann[kind]()) at += kind === 'undo' ? -1 : 1;
      else assert.equal(at, kind === 'undo' ? 0 : states.length - 1, `seed ${seed}`);
      assert.deepEqual(all(ann), states[at], `seed ${seed}, step ${i}`);
      if (random() < 0.3) await room.clock.advance(50);
    }
    assert.deepEqual(await agreed(), states[at]);
  }
});

test('everybody converges, and each field that only one person changes has her last value', async () => {
  for (let seed = 1; seed <= 20; ++seed) {
    const { room, people, agreed, random } = await group(seed);
    const pick = (list) => list[Math.floor(random() * list.length)];
    const last = {};
    for (let i = 0; i < 60; ++i) {
      const editor = pick(people);
      const { client } = editor.client;
      editor.batch(() => {
        editor.updateShape('a', { [client]: (last[client] = i), [pick(['x', 'y'])]: i });
        if (random() < 0.5) editor.setShape(pick(['b', 'c']), { [pick(['x', 'y'])]: i });
        else editor.deleteShape(pick(['b', 'c']));
      });
      if (random() < 0.1) pick(room.network.open)?.die(1006);
      await room.clock.advance(pick([0, 0, 200]));
      while (random() < 0.7 && room.spread());
    }
    const { a } = await agreed();
    assert.deepEqual(a, { ...a, ...CARD, ...last }, `seed ${seed}`);
  }
});

test('snapshots are immutable, and keep their identity until their content changes', async () => {
  const { ann, bob, agreed } = await group();
  const given = { tags: ['x'] };
  ann.setShape('b', given);
  given.tags.push('y');
  const b = ann.shape('b');
  assert.throws(() => b.tags.push('z'), TypeError);
  assert.deepEqual((await agreed()).b, { tags: ['x'] });
  const events = [];
  ann.on('shapes', (changed) => events.push([...changed]));
  const { shapes, shapeIds, strokes, waiting } = ann;
  assert.throws(() => shapes.delete('a'), /deleteShape/);
  ann.setShape('b', { tags: ['x'] });
  assert.ok(ann.shapes === shapes && ann.strokes === strokes && ann.waiting === waiting);
  bob.updateShape('a', { column: 'done' });
  await agreed();
  assert.ok(ann.shape('b') === b && ann.shapeIds === shapeIds && ann.shapes !== shapes && ann.strokes !== strokes);
  assert.deepEqual([shapes.get('a'), events], [CARD, [[['a', { ...CARD, column: 'done' }]]]]);
});

test('a batch that fails changes nothing, and wrong arguments throw', async () => {
  const { ann, agreed } = await group();
  const failing = (last) => () => ann.batch(() => [ann.deleteShape('a'), ann.setShape('b', {}), last()]);
  assert.throws(failing(assert.fail));
  assert.throws(
    failing(() => ann.setShape('c', { text: 'x'.repeat(70_000) })),
    { code: 'too_large' },
  );
  assert.throws(() => ann.batch(async () => ann.deleteShape('a')), /async/);
  for (const id of [1, '', 'x'.repeat(257), undefined]) assert.throws(() => ann.setShape(id, {}), TypeError);
  for (const fields of [null, [], 'x', new Map([['x', 1]]), new Date(), { x: NaN }, { x: [1 / 0] }, { x: new Set() }])
    assert.throws(() => ann.setShape('b', fields), TypeError);
  assert.throws(() => ann.updateShape('a', { x: 1 }, { samestep: true }), /sameStep/);
  assert.deepEqual(await agreed(), { a: CARD });
});

/** A reader, and the three strokes of Bob's step that moves `a` and `b`, and deletes `c`. */
async function reader(isOpen = true, options = {}) {
  const { client, network, clock } = await createClient();
  const editor = new Editor(client, CHANNEL, options);
  const take = async (type, fields) => {
    network.last.take({ type, channel: CHANNEL, ...fields });
    await settle();
  };
  const replay = async (mode, strokes) => {
    await settle();
    const { id, cursor = {} } = network.last.of('subscribe').at(-1);
    await take('subscribed', { id, mode, cursor });
    await take('strokes', { strokes });
    await take('live', { complete: true });
  };
  const version = (seq, id, x, step) => stroke('ws1~a', seq, { data: { $shape: id, fields: { x }, created: 1, step } });
  const stored = [version(1, 'a', 0), version(2, 'b', 0), version(3, 'c', 0)];
  if (isOpen) await replay('full', stored);
  const removes = (seq) => ({ removes: { 'ws1~a': [[seq, seq]] } });
  const step = ['a', 'b'].map((id, i) => ({ ...version(4 + i, id, 1, [4, 3]), ...removes(i + 1) }));
  step.push(stroke('ws1~a', 6, { data: undefined, ...removes(3) }));
  const screens = [];
  editor.on('shapes', () => screens.push([...editor.shapes].map(([id, { x }]) => id + x).join(' ')));
  return { editor, network, clock, take, replay, stored, step, screens };
}

test('a reader shows a step whole, in whatever order its versions are stored, and others need not wait for it', async () => {
  const { take, step, screens } = await reader();
  await take('stroke', { ...step[1], seq: 4 });
  await take('stroke', stroke('ws2~b', 1, { client: 'eve', data: { $shape: 'e', fields: { x: 9 }, created: 9 } }));
  await take('stroke', { ...step[0], seq: 5 });
  await take('stroke', step[2]);
  assert.deepEqual(screens, ['a0 b0 c0 e9', 'a1 b1 e9']);
});

test('a reader that changes its node in the middle of a step shows it whole', async () => {
  const { network, clock, take, replay, step, screens } = await reader();
  await take('stroke', step[0]);
  network.last.die(1006);
  await clock.advance(1_000);
  await replay('delta', [step[1]]);
  await take('stroke', step[2]);
  assert.deepEqual(screens, ['a1 b1']);
});

test('what is stored of a step appears if its author has gone, and the rest at once when she is back', async () => {
  const { clock, take, step, screens } = await reader();
  await take('stroke', step[0]);
  await clock.advance(14_900);
  assert.deepEqual(screens, []);
  await clock.advance(200);
  for (const one of step.slice(1)) await take('stroke', one);
  assert.deepEqual(screens, ['a1 b0 c0', 'a1 b1']);
});

test('a step of which a part is missing appears soon, unless she is changing her node', async () => {
  for (const [client, shown] of [['bob', ['a1 b0']], ['eve', []]]) {
    const { network, clock, take, step, screens } = await reader();
    await take('presence', { id: network.last.of('presence').at(-1).id, clients: [{ client, node: 'ws1' }], total: 1 });
    await take('strokes', { strokes: [step[0], { ...step[2], seq: 5 }] });
    await clock.advance(5_100);
    assert.deepEqual(screens, shown);
  }
}); // prettier-ignore

test('nobody waits for the parts of a step that its author has taken back before they were sent', async () => {
  const ids = Array.from({ length: 200 }, (_, i) => `s${i}`);
  for (const deleted of [ids.slice(-1), ids.slice(100, 103), ids.slice(1), ids]) {
    const { room, ann, bob } = await group();
    const before = room.strokes.length;
    ann.batch(() => ids.forEach((id) => ann.setShape(id, { x: 0 })));
    for (const id of deleted) ann.deleteShape(id);
    for (let i = 0; i < 20; ++i) {
      await room.clock.advance(50);
      while (room.spread());
      await settle();
    }
    assert.deepEqual(bob.shapeIds, ['a', ...ids.filter((id) => !deleted.includes(id))]);
    const withdrawals = room.strokes.slice(before).filter(({ removes }) => /"step-/.test(JSON.stringify(removes)));
    assert.equal(withdrawals.length, 1);
  }
});

test('nobody waits for the part of a step that arrives as a gap', async () => {
  for (const [at, screen] of ['a0 b1', 'a1 b0'].entries()) {
    const { take, step, screens } = await reader();
    const { origin, seq } = step[at];
    const gap = { origin, first: seq, seq, removes: { 'other~replaced': [[1, 1]] } };
    for (const one of step) await take('stroke', one.seq === seq ? gap : one);
    assert.deepEqual(screens, [screen]);
  }
});

test('a withdrawal that arrives twice counts once', async () => {
  const { take, step, screens } = await reader();
  const once = { data: undefined, op: 9, removes: { 'step-4-1~replaced': [[1, 1]] } };
  await take('strokes', { strokes: [step[0], stroke('ws2~b', 1, once), stroke('ws3~c', 1, once)] });
  assert.deepEqual(screens, []);
  await take('stroke', step[1]);
  assert.deepEqual(screens, ['a1 b1 c0']);
});

test('a reader holds a bounded number of strokes for a step that never ends', async () => {
  const { take, step, screens } = await reader();
  const removes = { 'step-4-0~replaced': [[1, 1]] };
  const filler = Array.from({ length: 100_000 }, (_, i) =>
    stroke('ws1~a', 5 + i, { data: undefined, op: 9 + i, removes }),
  );
  await take('strokes', { strokes: [step[0], ...filler.slice(0, -1)] });
  assert.deepEqual(screens, []);
  await take('stroke', filler.at(-1));
  assert.deepEqual(screens, ['a1 b0 c0']);
});

test('a reader waits for a bounded number of one author’s steps', async () => {
  const { editor, take } = await reader();
  const part = (number, at) => {
    const first = 10 + 2 * number;
    const data = { $shape: `s${first + at}`, fields: {}, created: 2, step: [first, 2] };
    return stroke(`ws${2 + at}~a`, number + 1 - at, { op: first + at, data });
  };
  const numbers = Array.from({ length: 129 }, (_, i) => i);
  await take('strokes', { strokes: numbers.map((number) => part(number, 0)) });
  assert.equal(editor.shapes.size, 3);
  await take('strokes', { strokes: numbers.slice(1).map((number) => part(number, 1)) });
  assert.equal(editor.shapes.size, 3 + 129 + 128);
});

test('a page whose copy has a part of a step does not wait for that part', async () => {
  const { stored, step } = await reader(false);
  const copy = { cursor: { 'ws1~a': 4 }, strokes: [...stored, step[0]] };
  const { replay, screens } = await reader(false, { copy });
  await replay('delta', step.slice(1));
  assert.deepEqual(screens, ['a1 b1']);
});

test('a newcomer in the middle of a step sees the drawing before it, if the step is recent and nodes still send that', async () => {
  const opened = async (ageMs, isViewer) => {
    const { clock, replay, stored, step, screens } = await reader(false);
    if (isViewer) stored[0] = { origin: 'ws1~a', first: 1, seq: 1 };
    await replay('full', [...stored, { ...step[0], ts: 1_000 * (clock.now() - ageMs) }]);
    return screens;
  };
  assert.deepEqual(
    [await opened(0), await opened(60_000), await opened(0, true)],
    [['a0 b0 c0'], ['a1 b0 c0'], ['a1 b0 c0']],
  );
});

test('a fast drag skips whole steps only', async () => {
  const { room, ann, bob, agreed } = await group();
  const ids = Array.from({ length: 100 }, (_, i) => `s${i}`);
  ann.batch(() => ids.forEach((id) => ann.setShape(id, { x: 0 })));
  await agreed();
  const screens = [];
  bob.on('shapes', () => screens.push([...new Set(ids.map((id) => bob.shape(id)?.x))]));
  const before = room.strokes.length;
  for (let x = 1; x <= 30; ++x) {
    ann.batch(() => ids.forEach((id) => ann.updateShape(id, { x })), { sameStep: x > 1 });
    await room.clock.advance(16);
  }
  await agreed();
  assert.ok(screens.every((positions) => positions.length === 1 && positions[0] > 0));
  assert.deepEqual([screens.at(-1), room.strokes.length - before], [[30], 100 * screens.length]);
  assert.ok(screens.length > 2 && screens.length < 10, 'the other person sees the shapes move');
});

test('a refused change is rolled back, and the other shapes stay on the screen', async () => {
  const { editor, network, screens } = await reader();
  editor.updateShape('a', { x: 1 });
  await settle();
  const [{ id }] = network.last.of('publish');
  network.last.take({ type: 'error', id, code: 'forbidden', message: 'no' });
  await settle();
  assert.deepEqual([screens, network.last.of('subscribe').length], [['a1 b0 c0', 'a0 b0 c0'], 1]); // prettier-ignore
  assert.equal(editor.undo(), false);
});

for (const events of ['ack refusal stroke', 'ack stroke refusal', 'stroke ack refusal', 'stroke refusal ack']) {
  test(`a stored version is shown again if its successor is refused: ${events}`, async () => {
    const { editor, network, clock, take, replay, stored } = await reader();
    editor.updateShape('a', { x: 1 });
    await clock.advance(1_000);
    const [{ id, op, data, removes }] = network.last.of('publish');
    const first = stroke('ws1~a', 4, { client: editor.client.client, op, data, removes });
    editor.updateShape('a', { x: 2 });
    const happen = {
      ack: () => take('ack', { id, origin: 'ws1~a', seq: 4 }),
      stroke: () => take('strokes', { strokes: [first] }),
      refusal: () => take('error', { id: network.last.of('publish')[1].id, code: 'forbidden', message: 'no' }),
    };
    for (const event of events.split(' ')) {
      await happen[event]();
      await clock.advance(1_000);
    }
    if (network.last.of('subscribe').length > 1) await replay('full', [...stored, first]);
    assert.deepEqual(all(editor), { a: { x: 1 }, b: { x: 0 }, c: { x: 0 } });
  });
}

test('an undone value does not return when a restored shape meets a change to another field', async () => {
  const ways = [
    (ann) => [ann.undo(), ann.deleteShape('a'), ann.undo()],
    (ann) => [ann.undo(), ann.undo(), ann.redo()],
    (ann) => [ann.deleteShape('a', { sameStep: true }), ann.undo()],
  ];
  for (const way of ways) {
    const { ann, bob, agreed } = await group();
    ann.updateShape('a', { column: 'done' });
    await agreed();
    bob.updateShape('a', { title: 'Tea' });
    way(ann);
    assert.deepEqual(await agreed(), { a: { ...CARD, title: 'Tea' } });
  }
});

test('a drag is a step of its own, also if its first move changes nothing or follows an undo', async () => {
  const { ann } = await group();
  ann.updateShape('a', { column: CARD.column });
  for (const column of ['doing', 'done']) {
    ann.updateShape('a', { column }, { sameStep: true });
    ann.undo();
    assert.deepEqual(all(ann), { a: CARD });
  }
});

test('undo does not delete a shape that another person has created, too', async () => {
  const { room, ann, bob, agreed } = await group();
  bob.setShape('title', { text: 'Plan' });
  await room.clock.advance(10);
  ann.setShape('title', { text: 'Notes' });
  await agreed();
  ann.undo();
  assert.ok((await agreed()).title);
});

test('calls in a batch see its changes, can fail by themselves, and can join the last step', async () => {
  const { ann, agreed } = await group();
  ann.updateShape('a', { x: 0 });
  const moveAll = () => ann.shapes.forEach(({ x }, id) => ann.updateShape(id, { x: x + 5 }, { sameStep: true }));
  ann.batch(() => {
    moveAll();
    ann.setShape('b', { x: 0 });
    moveAll();
    assert.throws(() => ann.batch(() => [ann.deleteShape('a'), assert.fail()]));
    assert.throws(() => ann.undo(), /batch/);
    assert.deepEqual(ann.shapeIds, ['a', 'b']);
  });
  assert.deepEqual(await agreed(), { a: { ...CARD, x: 10 }, b: { x: 5 } });
  ann.undo();
  assert.deepEqual(await agreed(), { a: CARD });
});
