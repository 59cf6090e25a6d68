// "Back to how it was" on boards and pads, with real clients and simulated nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Editor, InkmeshClient } from '../packages/client/inkmesh.js';
import { DrawingTitle } from '../pages/common/title.js';
import { stampsAfter } from '../packages/excalidraw/elements.js';
import { Versions } from '../packages/excalidraw/versions.js';
import { restoreBoard } from '../pages/board/history/restore_board.js';
import { restorePad } from '../pages/pad/restore_pad.js';
import { hidingKind, kindOf, sceneOf } from '../pages/board/history/scene.js';
import { Timeline } from '../packages/history/timeline.js';
import { titleIn, titleKind } from '../pages/history/title.js';
import { Gone } from '../pages/pad/gone.js';
import { placeOf, readInk, restored } from '../pages/common/ink.js';
import { settle } from './support/fake_clock.mjs';
import { CHANNEL, FakeRoom, seeded } from './support/fake_room.mjs';

const SEEDS = Number(process.env.INKMESH_RESTORE_SEEDS ?? 40);
const EDITS = 40;
const PENS = { pens: 'down', gone: [] };

/** As the pad reads and restores its lines. */
function padOptions(gone) {
  const prepare = (stroke) => {
    stroke.ink = gone.has(stroke) ? undefined : readInk(stroke.data);
    const place = placeOf(stroke.data);
    if (place?.ts < stroke.ts) stroke.place = place;
  };
  return { prepare, restore: (stroke) => gone.visible(restored(stroke)) };
}

/** Three people, each at another node. */
async function classOf(seed) {
  const random = seeded(seed);
  const room = new FakeRoom(random);
  const people = room.urls.map((url, i) => {
    const client = new InkmeshClient({ urls: [url], client: `p${i}`, WebSocket: room.WebSocket, clock: room.clock });
    const gone = new Gone();
    const options = padOptions(gone);
    const drawing = new Editor(client, CHANNEL, options);
    gone.watch(drawing, async () => false);
    const versions = new Versions(drawing);
    const title = new DrawingTitle(drawing);
    const frame = {
      get title() {
        return title.value;
      },
      rename: (wanted) => title.rename(wanted),
    };
    return { client, drawing, versions, frame, ...options };
  });
  await room.finish();
  const pick = (list) => list[Math.floor(random() * list.length)];
  const timelineOf = ({ prepare }) => {
    const timeline = new Timeline({ prepare });
    timeline.add(structuredClone(room.strokes));
    return timeline;
  };
  /** People often edit without having seen what the others have just done. */
  const play = async (edits) => {
    people[0].client.publish(CHANNEL, PENS);
    for (let i = 0; i < EDITS; ++i) {
      pick(edits)(pick(people), `n${i}`);
      await settle();
      while (random() < 0.8 && room.spread());
      await settle();
    }
    await room.finish();
  };
  return { room, people, pick, timelineOf, play };
}

const rename = ({ frame }, name) => frame.rename(name);
const pensOf = ({ drawing }) => drawing.strokes.filter(({ data }) => data.pens).map(({ ts }) => ts);

// ---- boards -------------------------------------------------------------------------------------------------------------

const box = (id, more) => ({ id, type: 'rectangle', x: 0, y: 0, width: 9, height: 9, ...stampsAfter(0), ...more });

function put({ versions }, element) {
  const before = versions.newest(element.id);
  versions.write([versions.next({ ...element, ...stampsAfter(0) }, { before }, before?.version ?? 0, 'somebody')]);
}

/** What people see. Shapes that were hidden have come back with a suffix to their ids. */
function boardIn(strokes) {
  const { elements, background, files } = sceneOf(strokes);
  const shapes = elements.map((one) => ({
    ...one,
    version: 0,
    versionNonce: 0,
    updated: 0,
    file: files.get(one.fileId),
  }));
  const text = JSON.stringify(shapes).replace(/"(n\d+)-[^"]+"/g, '"$1"');
  return { shapes: JSON.parse(text), background, title: titleIn(strokes) };
}

function boardEdits(pick) {
  const shapesOf = ({ versions }) =>
    versions.ids.map((id) => versions.newest(id)).filter((one) => one && !one.isDeleted);
  const withShape = (edit) => (person, name) => {
    const shapes = shapesOf(person);
    if (shapes.length > 0) edit(person, pick(shapes), name, pick(shapes));
  };
  const changing = (changes) => withShape((person, one, ...more) => put(person, { ...one, ...changes(...more) }));
  const add = (person, id) => put(person, box(id, { index: pick(['a1', 'a2', 'a3']) }));
  return [
    ...[add, add, add, add, rename],
    (person, id) => put(person, box(id, { type: 'frame' })),
    (person, id) => {
      person.client.publish(CHANNEL, { f: { id: `file ${id}`, hash: id } });
      put(person, box(id, { type: 'image', fileId: `file ${id}` }));
    },
    withShape((person, { id }, name) => put(person, box(name, { type: 'text', text: name, containerId: id, fontSize: 9, fontFamily: 1 }))),
    changing(() => ({ x: pick([1, 2, 3]) })),
    changing(() => ({ strokeColor: pick(['#ff0000', '#00ff00']), locked: pick([true, false]) })),
    changing(() => ({ index: pick(['a0', 'a4']) })),
    changing((name) => ({ groupIds: [`group ${name}`] })),
    changing((_, { id }) => ({ boundElements: [{ id, type: 'arrow' }] })),
    changing(() => ({ isDeleted: true })),
    ({ versions }) => versions.publishBackground(pick(['#000000', '#ffeeee'])),
    withShape(({ client }, { id }) => client.publish(CHANNEL, { gone: [id] })),
    withShape(({ client }, { id }, title) => client.publish(CHANNEL, { gone: [id], title })),
    withShape(({ client }, { fileId }) => fileId && client.publish(CHANNEL, { f: { id: fileId, hash: 'rude' } })),
    ({ drawing }) => pick([true, false, false]) && drawing.clear(),
  ]; // prettier-ignore
}

/** An image's stroke stays when its shape is erased, and undo does not bring a vandal's file back. */
const withoutFiles = (board) => ({ ...board, shapes: board.shapes.map((one) => ({ ...one, file: undefined })) });

test('a board goes back to any time, and undo and redo reverse that', async () => {
  let restores = 0;
  for (let seed = 1; seed <= SEEDS; ++seed) {
    const { room, people, pick, timelineOf, play } = await classOf(seed);
    await play(boardEdits(pick));
    const [teacher, pupil] = people;
    const timeline = timelineOf(teacher);
    const { ts } = pick(timeline.changes);
    const [then, before, pens] = [boardIn(timeline.at(ts)), boardIn(pupil.drawing.strokes), pensOf(pupil)];
    const reverse = restoreBoard(teacher, timeline, ts);
    // Half of the time, the undo comes before a node has answered.
    if (seed % 2) {
      await room.finish();
      for (const { drawing } of people) assert.deepEqual(boardIn(drawing.strokes), then, `seed ${seed}`);
    }
    if (!reverse) continue;
    ++restores;
    for (const wanted of [before, then, before]) {
      reverse();
      await room.finish();
      assert.deepEqual(withoutFiles(boardIn(pupil.drawing.strokes)), withoutFiles(wanted), `seed ${seed}`);
    }
    assert.deepEqual(pensOf(pupil), pens);
    assert.doesNotMatch(JSON.stringify(room.strokes), /~expunged/);
  }
  assert.ok(restores > SEEDS / 2);
});

/** The teacher's shape `task`, then what a vandal does. Returns with the board restored. */
async function vandalized(damage) {
  const { room, people, timelineOf } = await classOf(1);
  const [teacher, vandal] = people;
  put(teacher, box('task'));
  await room.finish();
  const { ts } = room.strokes.at(-1);
  damage(vandal);
  await room.finish();
  const stored = room.strokes.length;
  const reverse = restoreBoard(teacher, timelineOf(teacher), ts);
  await room.finish();
  const ids = () => boardIn(vandal.drawing.strokes).shapes.map(({ id }) => id);
  return { room, teacher, vandal, reverse, ids, added: room.strokes.length - stored };
}

test('many scribbles are erased with few strokes, which have no data and so need no room', async () => {
  const { teacher, room, ids, added } = await vandalized((vandal) => {
    for (let i = 0; i < 500; ++i) put(vandal, box(`scribble${i}`));
  });
  assert.deepEqual([ids(), added], [['task'], 1]);
  assert.equal(room.strokes.filter(({ client, data }) => client === teacher.client.client && data).length, 1);
});

test('undo leaves what others have done since, and what was removed for good', async () => {
  const { room, vandal, reverse, ids } = await vandalized((person) => {
    for (const element of [box('task', { x: 1 }), box('rude'), box('secret')]) put(person, element);
    person.frame.rename('rude');
  });
  put(vandal, box('task', { x: 2 }));
  put(vandal, box('answer'));
  vandal.frame.rename('newer');
  vandal.client.publish(CHANNEL, { gone: ['secret'] });
  await room.finish();
  reverse();
  await room.finish();
  const { shapes, title } = boardIn(vandal.drawing.strokes);
  assert.deepEqual([ids(), shapes.at(-1).x, title], [['answer', 'rude', 'task'], 2, 'newer']);
  assert.equal(vandal.versions.stored.returned.length, 0);
});

test('a shape that was removed for good does not come back', async () => {
  const { ids } = await vandalized(({ client, drawing }) => {
    const [{ origin, seq }] = drawing.strokes;
    client.publish(CHANNEL, { gone: ['task'] }, { removes: { [origin]: [[seq, seq]], 'aaaaaaaa~expunged': [[seq, seq]] } });
  }); // prettier-ignore
  assert.deepEqual(ids(), []);
});

test('every change of the picture or the title is a step, and that of the pens is none', () => {
  const kind = (data, ...removed) => {
    const change = { ts: 1, drawn: data && { data }, removed: removed.map((one) => ({ data: one })) };
    return kindOf(change) ?? hidingKind(change, { changes: [] }) ?? titleKind(change);
  };
  const [shape, title] = [{ e: box('task') }, { title: 'Plan', gone: [] }];
  assert.deepEqual([kind(title), kind(undefined, title), kind(PENS, title)], ['renamed', 'renamed', 'renamed']);
  assert.deepEqual([kind(title, shape), kind('junk', shape), kind(PENS, shape)], ['removed', 'removed', 'removed']);
  assert.deepEqual([kind(undefined, { b: '#000000' }), kind({ ...shape, gone: 1 })], ['changed', 'drawn']);
  assert.deepEqual([kind(PENS), kind(PENS, PENS), kind(undefined, PENS)], [undefined, undefined, undefined]);
});

// ---- pads ---------------------------------------------------------------------------------------------------------------

const padIn = (strokes) => ({ lines: strokes.flatMap(({ ink }) => ink?.width ?? []), title: titleIn(strokes) });

function padEdits(pick) {
  const line = (name) => ({ t: 'pen', c: '#000000', w: 1 + Number(name.slice(1)), p: [[0, 0]] });
  const withLine = (edit) => (person, name) => {
    const lines = person.drawing.strokes.filter(({ ink }) => ink);
    if (lines.length > 0) edit(person, pick(lines), name);
  };
  const draw = ({ drawing }, name) => drawing.draw(line(name));
  return [
    ...[draw, draw, draw, draw, rename],
    withLine(({ drawing }, one) => drawing.erase([one])),
    withLine(({ drawing }, one, name) => drawing.replace(one, line(name))),
    ({ drawing }) => drawing.undo(),
    withLine(({ client }, { origin, seq }) => client.publish(CHANNEL, { gone: [`${origin} ${seq}`] })),
    ({ drawing }) => pick([true, false, false]) && drawing.erase(drawing.strokes.filter(({ data }) => !data.pens)),
  ];
}

test('a pad goes back to any time, and undo and redo reverse that', async () => {
  let restores = 0;
  for (let seed = 1; seed <= SEEDS; ++seed) {
    const { room, people, pick, timelineOf, play } = await classOf(seed);
    await play(padEdits(pick));
    const [teacher] = people;
    const { drawing, restore, frame } = teacher;
    const timeline = timelineOf(teacher);
    const strokes = timeline.at(pick(timeline.changes).ts);
    const [then, before, pens] = [padIn(strokes), padIn(drawing.strokes), pensOf(teacher)];
    const isChanged = restorePad(drawing, strokes, restore, frame.title);
    await room.finish();
    assert.deepEqual(padIn(drawing.strokes), then, `seed ${seed}`);
    assert.deepEqual(padIn(timelineOf(teacher).at(Infinity)), then, `seed ${seed}`);
    if (!isChanged) continue;
    ++restores;
    for (const [move, wanted] of Object.entries({ undo: before, redo: then })) {
      drawing[move]();
      await room.finish();
      assert.deepEqual(padIn(drawing.strokes), wanted, `seed ${seed}: ${move}`);
    }
    assert.deepEqual(pensOf(teacher), pens);
  }
  assert.ok(restores > SEEDS / 2);
});

test('a guest’s undo doubles nothing that the owner has brought back, even if she has not seen that', async () => {
  for (const hasSeen of [true, false]) {
    const { room, people, timelineOf } = await classOf(1);
    const [owner, guest] = people;
    owner.drawing.draw(...[1, 2].map((w) => ({ t: 'pen', c: '#000000', w, p: [[0, 0]] })));
    await room.finish();
    const { ts } = room.strokes.at(-1);
    guest.drawing.clear();
    await room.finish();
    restorePad(owner.drawing, timelineOf(owner).at(ts), owner.restore, '');
    if (hasSeen) await room.finish();
    guest.drawing.undo();
    await room.finish();
    for (const { drawing } of people)
      assert.deepEqual(
        drawing.strokes.map(({ data }) => data.w),
        [1, 2],
      );
  }
});

test('a board keeps all changes of two people who each change one shape several times', async () => {
  const { room, people } = await classOf(1);
  const [ann, bob] = people;
  put(ann, box('a'));
  await room.finish();
  const changes = [[ann, { x: 1 }], [ann, { angle: 2 }], ...[3, 4, 5].map((y) => [bob, { y }]), [bob, { opacity: 6 }]]; // prettier-ignore
  for (const [person, change] of changes) {
    put(person, { ...person.versions.newest('a'), ...change });
    await settle();
  }
  await room.finish();
  for (const { versions } of people) {
    const { x, angle, y, opacity } = versions.newest('a');
    assert.deepEqual([x, angle, y, opacity], [1, 2, 5, 6]);
  }
});

test('a shape keeps what somebody has changed while it was in another person’s hand', async () => {
  const { room, people } = await classOf(1);
  const [ann, bob] = people;
  put(ann, box('a'));
  await room.finish();
  const before = ann.versions.newest('a');
  put(bob, { ...before, opacity: 6 });
  await room.finish();
  ann.versions.write([ann.versions.next({ ...before, x: 1, ...stampsAfter(0) }, { before }, 2, 'Ann')]);
  await room.finish();
  assert.deepEqual(
    bob.drawing.strokes.map(({ data: { e } }) => [e.x, e.opacity]),
    [[1, 6]],
  );
});
