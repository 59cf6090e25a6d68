import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drawing, Editor, InkmeshClient } from '../packages/client/inkmesh.js';
import { settle } from './support/fake_clock.mjs';
import { CHANNEL, FakeRoom, seeded } from './support/fake_room.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

/** Several people with the same drawing. Its strokes are {s: shape, v: version}. */
class People {
  joined = 0;

  constructor(seed = 1) {
    this.random = seeded(seed);
    this.room = new FakeRoom(this.random);
  }

  async join(client, options = {}) {
    const { clock, WebSocket } = this.room;
    const urls = [...this.room.urls.slice(this.joined), ...this.room.urls.slice(0, this.joined)];
    this.joined = (this.joined + 1) % urls.length;
    const inkmesh = new InkmeshClient({ client, clock, WebSocket, urls, ...options });
    await inkmesh.ready;
    const editor = new Editor(inkmesh, CHANNEL);
    await settle();
    return editor;
  }
}

const seen = ({ strokes, waiting }) => [...strokes, ...waiting].map(({ data }) => `${data.s}${data.v}`).join(' ');

async function pair() {
  const people = new People();
  const ann = await people.join('ann');
  const bob = await people.join('bob');
  ann.draw({ s: 'a', v: 1 });
  await people.room.finish();
  return { people, room: people.room, ann, bob };
}

test('a stroke is replaced with one message and one step of undo', async () => {
  const { room, ann, bob } = await pair();
  const published = () => room.network.attempts.flatMap((socket) => socket.of('publish'));
  const before = published().length;
  ann.replace(ann.strokes[0], { s: 'a', v: 2 });
  assert.equal(seen(ann), 'a2');
  assert.equal(published().length, before + 1);
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a2', 'a2']);
  ann.undo();
  assert.equal(published().length, before + 2);
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a1', 'a1']);
  ann.redo();
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a2', 'a2']);
  ann.undo();
  ann.undo();
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['', '']);
});

test('two people replace the same stroke: one shape remains, and undo by either brings back no second one', async () => {
  for (const order of [[0, 1], [1, 0], [0], [1]]) {
    // prettier-ignore
    const { room, ann, bob } = await pair();
    ann.replace(ann.strokes[0], { s: 'a', v: 2 });
    bob.replace(bob.strokes[0], { s: 'a', v: 3 });
    await room.finish();
    assert.equal(seen(ann), seen(bob));
    assert.match(seen(ann), /^a[23]$/);
    const drawn = room.strokes
      .filter(({ data }) => data?.v > 1)
      .sort((a, b) => a.ts - b.ts || (a.origin < b.origin ? -1 : 1));
    assert.equal(seen(ann), `a${drawn.at(-1).data.v}`, 'the last one is shown');
    const winner = Number(seen(ann)[1]) - 2;
    for (const who of order) {
      const before = seen(ann);
      [ann, bob][who].undo();
      await room.finish();
      assert.equal(seen(ann), seen(bob));
      assert.ok(seen(ann).length <= 2, seen(ann));
      if (who !== winner && order[0] === who) assert.equal(seen(ann), before, 'others have changed it since');
    }
  }
});

test('erasing the visible version erases the hidden ones, too', async () => {
  const { room, people, ann, bob } = await pair();
  ann.replace(ann.strokes[0], { s: 'a', v: 2 });
  bob.replace(bob.strokes[0], { s: 'a', v: 3 });
  await room.finish();
  bob.erase(bob.strokes);
  await room.finish();
  const eve = await people.join('eve');
  await room.finish();
  assert.deepEqual([ann, bob, eve].map(seen), ['', '', '']);
});

test('while a new version is on its way, the screen shows no other one', async () => {
  const { room, ann, bob } = await pair();
  for (const url of room.urls) room.network.set(url, 'refuse');
  for (const socket of room.network.open) if (socket.client === 'ann') socket.die(1006);
  await settle();
  ann.replace(ann.strokes[0], { s: 'a', v: 2 });
  ann.replace(ann.waiting[0], { s: 'a', v: 3 });
  bob.replace(bob.strokes[0], { s: 'a', v: 4 });
  assert.equal(seen(ann), 'a3');
  for (const url of room.urls) room.network.set(url, 'up');
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a3', 'a3']);
  ann.erase(ann.strokes);
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['', '']);
});

test('a shape that is replaced and erased offline is erased for everybody; the same after a reload', async () => {
  for (const reload of [false, true]) {
    const { room, people, ann, bob } = await pair();
    const storage = new MemoryStorage();
    let eve = await people.join('eve', { storage });
    await room.finish();
    for (const url of room.urls) room.network.set(url, 'refuse');
    for (const socket of room.network.open) if (socket.client === 'eve') socket.die(1006);
    await settle();
    eve.replace(eve.strokes[0], { s: 'a', v: 2 });
    if (reload) {
      eve.client.close();
      eve = await people.join('eve', { storage });
      assert.equal(seen(eve), 'a2');
    }
    eve.erase([...eve.strokes, ...eve.waiting]);
    for (const url of room.urls) room.network.set(url, 'up');
    await room.finish();
    assert.deepEqual([ann, bob, eve].map(seen), ['', '', '']);
  }
});

for (const suffix of ['', '3k9x0v5m2qh7']) {
  const nodes = suffix ? 'nodes that make the name longer' : 'nodes that keep the name';

  test(`${nodes}: strokes of before the first connection can be undone and erased`, async () => {
    const people = new People();
    const { room } = people;
    room.network.suffix = suffix;
    for (const url of room.urls) room.network.set(url, 'refuse');
    const ann = await people.join('ann');
    for (const s of 'abc') ann.draw({ s, v: 1 });
    for (const url of room.urls) room.network.set(url, 'up');
    const screens = [];
    const off = ann.client.on('state', ({ phase }) => {
      if (phase !== 'connected') return;
      off();
      ann.undo();
      screens.push(seen(ann));
      ann.erase([ann.waiting[1]]);
      screens.push(seen(ann));
    });
    await room.finish();
    assert.deepEqual(screens, ['a1 b1', 'a1']);
    assert.deepEqual([seen(ann), seen(await people.join('bob'))], ['a1', 'a1']);
  });

  test(`${nodes}: a shape that is moved after a reload, before the connection, stays one shape`, async () => {
    const people = new People();
    const { room } = people;
    room.network.suffix = suffix;
    const storage = new MemoryStorage();
    const bob = await people.join('bob');
    let ann = await people.join('ann', { storage });
    ann.draw({ s: 'a', v: 1 });
    ann.client.close(); // before the acknowledgement
    await room.finish();
    for (const url of room.urls) room.network.set(url, 'refuse');
    ann = await people.join('ann', { storage });
    ann.replace(ann.waiting[0], { s: 'a', v: 2 });
    bob.replace(bob.strokes[0], { s: 'a', v: 3 });
    for (const url of room.urls) room.network.set(url, 'up');
    await room.finish();
    assert.match(seen(ann), /^a[23]$/);
    assert.equal(seen(bob), seen(ann));
  });
}

test("a guest can undo a stroke that she has drawn under one name, and nodes have stored under its hash", async () => {
  const people = new People();
  const { room } = people;
  room.network.suffix = '3k9x0v5m2qh7';
  const ann = await people.join('ann');
  await room.finish();
  room.network.hash = '0123456789abcdef0123';
  const lost = room.network.attempts.at(-1);
  lost.send = () => {};
  ann.draw({ s: 'a', v: 1 });
  await settle();
  lost.die(1006);
  await room.finish();
  assert.deepEqual(ann.strokes.map(({ client }) => client), [room.network.nameOf('ann')]); // prettier-ignore
  assert.equal(ann.undo(), true);
  await room.finish();
  assert.deepEqual([seen(ann), seen(await people.join('bob'))], ['', '']);
});

test('a copy of the drawing knows which strokes are versions of one shape', async () => {
  const { room, people, ann, bob } = await pair();
  ann.replace(ann.strokes[0], { s: 'a', v: 2 });
  const strokes = [];
  const eve = await people.join('eve');
  eve.subscription.on('strokes', (arrived) => strokes.push(...arrived));
  await room.finish();
  bob.replace(bob.strokes[0], { s: 'a', v: 3 });
  await room.finish();
  const first = new Drawing();
  first.add(strokes);
  const second = new Drawing();
  second.add(JSON.parse(JSON.stringify(first.content)));
  assert.deepEqual(
    second.strokes.map(({ data }) => data),
    first.strokes.map(({ data }) => data),
  );
  assert.equal(second.strokes.length, 1);
  assert.deepEqual(JSON.parse(JSON.stringify(second.content)), JSON.parse(JSON.stringify(first.content)));
});

test('a stroke that is too large replaces nothing', async () => {
  const { ann } = await pair();
  assert.throws(() => ann.replace(ann.strokes[0], 'x'.repeat(70_000)), { code: 'too_large' });
  assert.equal(seen(ann), 'a1');
});

test('undo steps forget what must not come back', async () => {
  const { room, ann } = await pair();
  ann.erase(ann.strokes);
  ann.forget(({ s }) => s === 'a');
  ann.undo();
  await room.finish();
  assert.equal(seen(ann), '');
});

/** Random changes by three people whose strokes, acknowledgements and connections are late, lost and repeated. */
async function scribble(seed) {
  const people = new People(seed);
  const { random, room } = people;
  const editors = [];
  for (const name of ['ann', 'bob', 'eve']) editors.push(await people.join(name));
  const one = (list) => list[Math.floor(random() * list.length)];
  let shapes = 0;
  const acts = [
    (editor) => editor.draw({ s: `s${++shapes}.`, v: 0 }),
    ...Array(4).fill((editor, shape, i) => shape && editor.replace(shape, { ...shape.data, v: i })),
    (editor, shape) => shape && editor.erase([shape]),
    (editor, shape, i) => shape && editor.replace(shape, { ...shape.data, v: i }, { sameStep: true }),
    (editor, shape) => shape && editor.erase([shape], { sameStep: true }),
    (editor) => editor.undo(),
    (editor) => editor.undo(),
    (editor) => editor.redo(),
    (editor, _, i) => i % 10 === 0 && editor.clear(),
  ];
  for (let i = 0; i < 60; ++i) {
    const editor = one(editors);
    one(acts)(editor, one([...editor.strokes, ...editor.waiting]), i);
    const drawn = seen(editor).replace(/\.\d+/g, '').split(' ');
    assert.equal(new Set(drawn).size, drawn.length, `seed ${seed}, change ${i}: ${seen(editor)}`);
    if (random() < 0.7) await settle();
    while (random() < 0.5) room.spread();
    if (random() < 0.1) one(room.network.open)?.die(1006);
    if (random() < 0.3) await room.clock.advance(100);
  }
  await room.finish();
  const screens = editors.map(seen);
  const late = await people.join('late');
  await room.finish();
  screens.push(seen(late));
  assert.deepEqual(new Set(screens).size, 1, `seed ${seed}: ${screens.join(' | ')}`);
  const drawn = screens[0].replace(/\.\d+/g, '').split(' ');
  assert.equal(new Set(drawn).size, drawn.length, `seed ${seed}: ${screens[0]}`);
  assert.ok(editors.every(({ waiting }) => waiting.length === 0));
  for (const { client } of [...editors, late]) client.close();
}

test('random changes by three people: equal screens, and one stroke for each shape', async () => {
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? 30); ++seed) await scribble(seed);
});

test('a shape that is drawn and replaced in one step is gone after its undo', async () => {
  const { room, ann, bob } = await pair();
  ann.draw({ s: 'b', v: 1 });
  ann.replace(ann.waiting[0], { s: 'b', v: 2 }, { sameStep: true });
  await room.finish();
  ann.replace(ann.strokes[1], { s: 'b', v: 3 }, { sameStep: true });
  await room.finish();
  ann.undo();
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a1', 'a1']);
  ann.redo();
  await room.finish();
  assert.deepEqual([seen(ann), seen(bob)], ['a1 b3', 'a1 b3']);
});

test('strokes of clients with short names and the same op are different shapes', () => {
  const characters = [...'abcdefghijklmnopqrstuvwxyzABZ0123456789'];
  const clients = characters.flatMap((first) => characters.map((second) => first + second));
  const drawing = new Drawing();
  drawing.add(clients.map((client, i) => ({ origin: 'ws1~a', seq: i + 1, ts: i, client, op: 1, data: client })));
  assert.equal(drawing.strokes.length, clients.length);
});
