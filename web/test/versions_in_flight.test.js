// Whenever the line ends, and whichever publishes a node delays, the stored strokes are a right drawing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drawing, Editor } from '../packages/client/inkmesh.js';
import { Versions } from '../packages/excalidraw/versions.js';
import { createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const CHANNEL = 'drawing_a';
const ORIGIN = 'ws1~aaaaaaaa';

/** One Editor, and a node that handles a publish only when the test says so. The data of a stroke is [shape, position]. */
async function scene(log = [], options = {}) {
  const { client, network, clock } = await createClient({ urls: ['ws://ws1/ws'], ...options });
  await client.ready;
  const editor = new Editor(client, CHANNEL);
  const handled = new Set();
  const node = {
    log,
    get unanswered() {
      return network.last.of('publish').filter((message) => !handled.has(message));
    },
    async open() {
      const { id } = network.last.of('subscribe').at(-1);
      network.last.take({ type: 'subscribed', id, channel: CHANNEL, mode: 'full', cursor: {} });
      network.last.take({ type: 'strokes', channel: CHANNEL, strokes: log });
      await settle();
    },
    async store(message, { acks = true } = {}) {
      const { id, op, data, removes } = message;
      handled.add(message);
      let stroke = log.find((one) => one.op === op);
      if (stroke && JSON.stringify(stroke.removes) !== JSON.stringify(removes))
        return node.refuse(message, 'op_reused');
      if (!stroke) {
        stroke = { origin: ORIGIN, seq: log.length + 1, ts: log.length + 1, client: 'ann', op, removes };
        log.push(data ? Object.assign(stroke, { data }) : stroke);
        network.last.take({ type: 'stroke', channel: CHANNEL, ...stroke });
      }
      if (acks) network.last.take({ type: 'ack', id, channel: CHANNEL, origin: ORIGIN, seq: stroke.seq });
      return settle();
    },
    async refuse(message, code) {
      handled.add(message);
      network.last.take({ type: 'error', id: message.id, code, message: 'no' });
      await settle();
    },
    async drain() {
      while (node.unanswered.length) await node.store(node.unanswered[0]);
    },
  };
  await node.open();
  const all = () => [...editor.strokes, ...editor.waiting];
  const move = (position) => all().forEach((stroke) => editor.replace(stroke, [stroke.data[0], position]));
  const draw = async (count) => {
    editor.draw(...Array.from({ length: count }, (_, shape) => [shape, 0]));
    await node.drain();
  };
  return { client, clock, network, editor, node, all, move, draw };
}

function drawingOf(strokes) {
  const drawing = new Drawing();
  drawing.add(structuredClone(strokes));
  return drawing.strokes.map(({ data }) => data);
}

/** No prefix of the log lacks a shape or has it twice. */
function assertAlwaysWhole(log, count) {
  const drawing = new Drawing();
  drawing.add(structuredClone(log.slice(0, count)));
  for (const stroke of log.slice(count)) {
    drawing.add([structuredClone(stroke)]);
    const shapes = drawing.strokes.map(({ data }) => data[0]);
    assert.deepEqual([shapes.length, new Set(shapes).size], [count, count], `after stroke ${stroke.seq}`);
  }
}

test('during a drag of more shapes than can be on their way, all move, none vanishes, and their order stays', async () => {
  const { clock, node, move, draw } = await scene();
  await draw(100);
  for (let position = 1; position <= 20; ++position) {
    move(position);
    await clock.advance(16);
    for (const message of node.unanswered.slice(0, 30)) await node.store(message);
  }
  assert.ok(drawingOf(node.log).every(([, position]) => position > 10));
  await node.drain();
  assertAlwaysWhole(node.log, 100);
  assert.deepEqual(drawingOf(node.log), Array.from({ length: 100 }, (_, shape) => [shape, 20])); // prettier-ignore
  assert.ok(node.log.every(({ data }) => data));
});

test('moves that wait for a slow line are stored as one', async () => {
  const { clock, node, move, draw } = await scene();
  await draw(1);
  for (let position = 1; position <= 50; ++position) move(position);
  await clock.advance(200);
  await node.drain();
  assert.deepEqual(node.log.map(({ data }) => data[1]), [0, 1, 50]); // prettier-ignore
  assert.deepEqual(node.log[2].removes[ORIGIN], [[2, 2]]);
});

test('neither a successor nor a removal overtakes a publish that the node delays', async () => {
  const { clock, editor, node, all, move, draw } = await scene();
  await draw(1);
  move(1);
  move(2);
  assert.equal(node.unanswered.length, 1);
  await node.refuse(node.unanswered[0], 'rate_limited');
  await clock.advance(500);
  await node.drain();
  assert.deepEqual(drawingOf(node.log), [[0, 2]]);

  const [old] = all();
  editor.draw([1, 0]);
  editor.erase([old]);
  assert.deepEqual(node.unanswered.map(({ data }) => data), [[1, 0]]); // prettier-ignore
  await node.drain();
  assert.deepEqual(drawingOf(node.log), [[1, 0]]);
});

test('at a node that cannot acknowledge, others still see each move and the erasure', async () => {
  const { editor, node, all, move, draw } = await scene();
  await draw(1);
  for (const position of [1, 2, 3]) {
    move(position);
    await node.store(node.unanswered[0], { acks: false });
    assert.deepEqual(drawingOf(node.log), [[0, position]]);
  }
  editor.erase(all());
  await node.store(node.unanswered[0], { acks: false });
  assert.deepEqual([drawingOf(node.log), all(), node.unanswered], [[], [], []]);
});

test('a refused or withdrawn move leaves the version before it', async () => {
  for (const isRefused of [true, false]) {
    const { client, editor, node, move, draw } = await scene();
    await draw(1);
    move(1);
    move(2);
    if (!isRefused) client.cancel(editor.waiting[0].op);
    await node.store(node.unanswered[0]);
    if (isRefused) await node.refuse(node.unanswered[0], 'too_large');
    await node.drain();
    assert.deepEqual(drawingOf(node.log), [[0, 1]]);
  }
});

test('erasing a shape whose versions wait erases all of them', async () => {
  for (const stored of [0, 1]) {
    const { editor, node, all, move, draw } = await scene();
    await draw(1);
    move(1);
    move(2);
    if (stored) await node.store(node.unanswered[0]);
    move(3);
    editor.erase(all());
    await node.drain();
    assert.deepEqual([drawingOf(node.log), all()], [[], []]);
  }
});

test('the next page finishes a drag, also if the storage has missed that its last version was sent', async () => {
  for (const isMissed of [false, true]) {
    const storage = new MemoryStorage();
    const first = await scene([], { storage });
    await first.draw(1);
    await first.clock.advance(1_000);
    first.move(1);
    first.move(2);
    await settle();
    if (isMissed) {
      storage.put = storage.remove = async () => {};
      await first.node.drain();
    }
    first.client.close();
    delete storage.put;
    delete storage.remove;
    const { node, all, client } = await scene(first.node.log, { storage });
    await node.drain();
    assert.deepEqual(node.log.map(({ data }) => data[1]), [0, 1, 2]); // prettier-ignore
    assert.deepEqual([all().map(({ data }) => data), client.state.waiting], [[[0, 2]], 0]);
  }
});

test('the next page finds no acknowledged version beside its successor', async () => {
  const storage = new MemoryStorage();
  const { move, draw } = await scene([], { storage });
  await draw(1);
  move(1);
  await settle();
  assert.deepEqual((await storage.load('ann')).map(({ data }) => data), [[0, 1]]); // prettier-ignore
});

test('a drag that release 1.0.0 has left in the storage removes no version before its successor is stored', async () => {
  const storage = new MemoryStorage();
  const removes = { [ORIGIN]: [[1, 1]], 'shape~replaced': [[1, 1]] };
  const log = [
    { origin: ORIGIN, seq: 1, ts: 1, client: 'bob', op: 9, data: [0, 0], removes: { 'shape~replaced': [[1, 1]] } },
  ];
  await storage.put('ann', { op: 1, channel: CHANNEL, data: [0, 1], removes, cancelled: true, client: 'ann' });
  await storage.put('ann', { op: 2, channel: CHANNEL, data: [0, 2], removes, client: 'ann' });
  const { clock, node } = await scene(log, { storage });
  await node.store(node.unanswered[0]);
  await node.refuse(node.unanswered[0], 'rate_limited');
  await clock.advance(500);
  assert.equal(node.unanswered.length, 1);
  await node.drain();
  assertAlwaysWhole(log, 1);
  assert.deepEqual(drawingOf(log), [[0, 2]]);
});

for (const [change, act] of Object.entries({ move: (s) => s.move(3), erasure: (s) => s.editor.erase(s.all()) })) {
  test(`the ${change} of a dropped version is sent once the storage has forgotten that, or has hung for a moment`, async () => {
    for (const hangs of [false, true]) {
      const storage = new MemoryStorage();
      const page = await scene([], { storage });
      const { node, clock, editor, draw, move } = page;
      await draw(1);
      let answer;
      const answered = new Promise((resolve) => (answer = resolve));
      storage.remove = () => answered;
      move(1);
      move(2);
      act(page);
      await node.drain();
      assert.deepEqual(node.log.map(({ data }) => data), [[0, 0], [0, 1]]); // prettier-ignore
      if (hangs) await clock.advance(350);
      else answer();
      await settle();
      await node.drain();
      assert.deepEqual([drawingOf(node.log), editor.client.state.waiting], [change === 'move' ? [[0, 3]] : [], 0]);
    }
  });
}

test('a plain stroke does not wait for the storage', async () => {
  const storage = Object.assign(new MemoryStorage(), { remove: () => new Promise(() => {}) });
  const { client, node, editor, draw } = await scene([], { storage });
  editor.draw(...Array.from({ length: 65 }, (_, shape) => [shape, 0]));
  client.cancel(editor.waiting.at(-1).op); // the one that is not sent yet
  await draw(1);
  assert.equal(node.log.length, 65);
});

test('an undo does not overtake the version whose erasure it undoes', async () => {
  const { node, editor, all, draw, move } = await scene();
  await draw(1);
  move(1);
  editor.erase(all());
  editor.undo();
  const [erased] = node.unanswered;
  while (node.unanswered.length) await node.store(node.unanswered.at(-1));
  assert.deepEqual([node.log[1].op, drawingOf(node.log)], [erased.op, [[0, 1]]]);
});

test('a board does not show an acknowledged version that arrives after a restore has erased it', async () => {
  const { network, editor, node } = await scene();
  const versions = new Versions(editor);
  versions.write([versions.next({ id: 'a', type: 'rectangle', versionNonce: 1 }, {}, 0, undefined)]);
  const [{ id, op, data }] = node.unanswered;
  const number = { channel: CHANNEL, origin: ORIGIN, seq: 1 };
  network.last.take({ type: 'ack', id, ...number });
  await settle();
  versions.overwrite(new Map([['a', undefined]]), undefined);
  network.last.take({ type: 'stroke', ...number, ts: 1, client: 'ann', op, data });
  await settle();
  assert.equal(versions.newest('a'), undefined);
});
