import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Editor } from '../packages/client/inkmesh.js';
import { createClient, stroke } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { drawAtOnce } from './support/large_drawings.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const CHANNEL = 'drawing_a';
const A = 'ws1~aaaaaaaa';
const B = 'ws2~bbbbbbbb';

/** An editor whose channel is live with the strokes 1 to `count` of bob, and the node's side of the connection. */
async function editing({ count = 0, ...options } = {}) {
  const all = await createClient(options);
  await all.client.ready;
  const editor = new Editor(all.client, CHANNEL);
  // What an application shows that paints only what has changed.
  const shown = { strokes: [...editor.strokes], waiting: editor.waiting };
  editor.on('changed', (same) => {
    shown.strokes = [...shown.strokes.slice(0, same), ...editor.strokes.slice(same)];
    shown.waiting = editor.waiting;
  });
  const refused = [];
  editor.on('refused', ({ code }) => refused.push(code));
  let seq = count;
  const node = {
    get socket() {
      return all.network.last;
    },
    get published() {
      return this.socket.of('publish');
    },
    async send(...messages) {
      for (const message of messages) this.socket.take({ channel: CHANNEL, ...message });
      await settle();
    },
    async open(...strokes) {
      const { id, cursor } = this.socket.of('subscribe').pop();
      await this.send({ type: 'subscribed', id, mode: cursor ? 'delta' : 'full', cursor: cursor ?? {} });
      await this.send({ type: 'strokes', strokes }, { type: 'live', cursor: {}, complete: true });
    },
    /** Stores a publish, and sends it to its author as a stroke of origin A. */
    async store({ op, data, removes }) {
      const stored = { ...stroke(A, ++seq), client: 'ann', op, data, removes };
      await this.send({ type: 'stroke', ...stored });
      return stored;
    },
    async ack({ id }, more) {
      await this.send({ type: 'ack', id, origin: A, seq, ts: 1, copies: 2, ...more });
    },
    async storeAll() {
      while (this.done < this.published.length) {
        const publish = this.published[this.done++];
        await this.store(publish);
        await this.ack(publish);
      }
    },
    done: 0,
    async reconnect() {
      this.socket.die(1006);
      await all.clock.advance(100);
      this.done = 0;
    },
  };
  if (options.open !== false) await node.open(...Array.from({ length: count }, (_, i) => stroke(A, i + 1)));
  const visible = () => [...shown.strokes, ...shown.waiting].map(({ data }) => data.n ?? data);
  return { ...all, editor, node, visible, refused };
}

test('undo removes a line at once and for everybody, redo draws it again', async () => {
  const { editor, node, visible } = await editing();
  const [op] = editor.draw('line');
  assert.deepEqual(visible(), ['line']);
  await node.storeAll();
  assert.equal(editor.waiting.length, 0);
  assert.deepEqual([editor.canUndo, editor.canRedo], [true, false]);
  assert.equal(editor.undo(), true);
  assert.deepEqual(visible(), []);
  assert.deepEqual(node.published[1].removes, { [A]: [[1, 1]] });
  await node.storeAll();
  assert.deepEqual([editor.canUndo, editor.canRedo], [false, true]);
  assert.equal(editor.redo(), true);
  assert.deepEqual(visible(), ['line']);
  const again = node.published[2];
  assert.equal(again.data, 'line');
  assert.notEqual(again.op, op);
  await node.storeAll();
  assert.deepEqual(visible(), ['line']);
  editor.undo();
  assert.deepEqual(visible(), []);
  assert.deepEqual([editor.undo(), editor.redo(), editor.redo()], [false, true, false]);
});

test('strokes that are drawn together are one step, and a new change ends redo', async () => {
  const { editor, node, visible } = await editing();
  editor.draw('a', 'b');
  editor.draw('c');
  await node.storeAll();
  editor.undo();
  editor.undo();
  assert.deepEqual(visible(), []);
  editor.redo();
  assert.deepEqual(visible(), ['a', 'b']);
  editor.draw('d');
  assert.equal(editor.redo(), false);
  assert.deepEqual(visible(), ['a', 'b', 'd']);
});

test('undo offline: a line that was never sent is never sent', async () => {
  const { editor, client, network, clock, node, visible } = await editing();
  for (const { url } of client.nodes) network.kill(url);
  await clock.advance(100);
  editor.draw('mistake');
  editor.draw('fine');
  editor.undo();
  editor.undo();
  editor.redo();
  assert.deepEqual(visible(), ['mistake']);
  for (const { url } of client.nodes) network.set(url, 'up');
  await clock.advance(3_000);
  await node.open();
  assert.deepEqual([...new Set(node.published.map(({ data }) => data))], ['mistake']);
});

test('undo before the number is known: the line stays invisible, and is removed as soon as possible', async () => {
  const { editor, node, visible } = await editing();
  editor.draw('mistake');
  editor.undo();
  assert.deepEqual(visible(), []);
  assert.equal(node.published.length, 1);
  await node.ack(node.published[0], { origin: B, seq: 4 });
  assert.deepEqual(node.published[1].removes, { [B]: [[4, 4]] });
  await node.send({ type: 'stroke', ...stroke(B, 1), first: 1, seq: 4, client: 'ann', op: 1 });
  assert.deepEqual(visible(), []);
  assert.equal(node.published.length, 2, 'it is removed once');
});

test('undo between the stroke and a late ack: others see the removal at once', async () => {
  const { editor, node, visible } = await editing();
  editor.draw('mistake');
  editor.undo();
  await node.store(node.published[0]);
  assert.deepEqual(visible(), []);
  assert.deepEqual(node.published[1].removes, { [A]: [[1, 1]] });
});

test('undo after the ack, before the stroke arrives', async () => {
  const { editor, node, visible } = await editing();
  editor.draw('mistake');
  await node.ack(node.published[0], { seq: 1 });
  assert.deepEqual(visible(), ['mistake']);
  editor.undo();
  assert.deepEqual(node.published[1].removes, { [A]: [[1, 1]] });
  await node.store(node.published[0]);
  assert.deepEqual(visible(), []);
});

test('undo and erase survive a reload before the ack', async () => {
  const storage = new MemoryStorage();
  const before = await editing({ count: 3, storage });
  before.editor.draw('mistake');
  before.editor.undo();
  before.editor.erase([before.editor.strokes[1]]);
  before.client.close();
  const { node, visible } = await editing({ storage });
  assert.deepEqual(visible(), []);
  await node.open(...[1, 2, 3].map((seq) => stroke(A, seq)), { ...stroke(A, 4), client: 'ann', op: 1 });
  assert.deepEqual(visible(), [1, 3]);
  const removed = node.published.filter(({ removes }) => removes).flatMap(({ removes }) => removes[A]);
  assert.deepEqual(removed, [[2, 2], [4, 4]]); // prettier-ignore
});

test('erase takes strokes of anybody, and undo draws them again', async () => {
  const { editor, node, visible } = await editing({ count: 5 });
  editor.erase([editor.strokes[1], editor.strokes[2]]);
  editor.erase([editor.strokes[2]], { sameStep: true });
  assert.deepEqual(visible(), [1, 4]);
  assert.deepEqual(
    node.published.map(({ removes }) => removes),
    [{ [A]: [[2, 3]] }, { [A]: [[5, 5]] }],
  );
  await node.storeAll();
  editor.undo();
  assert.deepEqual(visible(), [1, 4, 2, 3, 5]);
  await node.storeAll();
  editor.redo();
  assert.deepEqual(visible(), [1, 4]);
  await node.storeAll();
  assert.deepEqual(visible(), [1, 4]);
  editor.erase([]);
  assert.equal(editor.canRedo, false);
});

test('clear names everything that has arrived, and undo brings it back in its order', async () => {
  const { editor, node, visible } = await editing({ count: 300 });
  editor.clear();
  assert.deepEqual(visible(), []);
  assert.deepEqual(node.published[0].removes, { [A]: [[1, 300]] });
  await node.storeAll();
  await node.send({ type: 'stroke', ...stroke(B, 1), client: 'eve', data: 'new' });
  assert.deepEqual(visible(), ['new']);
  editor.undo();
  await node.storeAll();
  assert.deepEqual(visible().sort(), ['new', ...Array.from({ length: 300 }, (_, i) => i + 1)].sort());
  const restored = editor.strokes.filter(({ client }) => client === 'ann').map(({ data }) => data.n);
  assert.deepEqual(
    restored,
    Array.from({ length: 300 }, (_, i) => i + 1),
  );
  editor.redo();
  assert.deepEqual(visible(), ['new']);
});

test('clear on an empty drawing does nothing', async () => {
  const { editor, node } = await editing();
  editor.clear();
  assert.deepEqual([editor.canUndo, node.published.length], [false, 0]);
});

test('all copies of a stroke are erased, and one that arrives later is not shown', async () => {
  const { editor, node, visible } = await editing({ count: 1 });
  const copy = (seq) => ({ type: 'stroke', ...stroke(B, seq), client: 'bob', op: 1 });
  await node.send(copy(1));
  editor.erase([editor.strokes[0]]);
  assert.deepEqual(node.published[0].removes, { [A]: [[1, 1]], [B]: [[1, 1]] });
  await node.send(copy(2));
  assert.deepEqual(visible(), []);
});

test('if a node refuses a removal, the strokes come back', async () => {
  const { editor, clock, node, visible, refused } = await editing({ count: 2 });
  editor.erase([editor.strokes[0]]);
  assert.deepEqual(visible(), [2]);
  await node.send({ type: 'error', id: node.published[0].id, code: 'forbidden', message: 'no' });
  assert.deepEqual(refused, ['forbidden']);
  await clock.advance(1_000);
  await node.open(stroke(A, 1), stroke(A, 2));
  assert.deepEqual(visible(), [1, 2]);
});

test('while the strokes are read again, the others stay, and those that the cluster has lost go at the end', async () => {
  const { editor, clock, node, visible } = await editing({ count: 3 });
  editor.erase([editor.strokes[0]]);
  await node.send({ type: 'error', id: node.published[0].id, code: 'forbidden', message: 'no' });
  await clock.advance(1_000);
  const begin = () =>
    node.send({ type: 'subscribed', id: node.socket.of('subscribe').pop().id, mode: 'full', cursor: {} });
  await begin();
  assert.deepEqual(visible(), [2, 3]);
  await node.send({ type: 'strokes', strokes: [1, 2, 3].map((seq) => stroke(A, seq)) });
  await node.reconnect();
  await begin();
  await node.send({ type: 'strokes', strokes: [stroke(A, 1)] }, { type: 'live', cursor: {}, complete: true });
  assert.deepEqual(visible(), [1]);
});

test('a stroke whose moves are refused after an erasure is back at once, and stays', async () => {
  const { editor, clock, node, visible } = await editing({ count: 2 });
  editor.erase([editor.strokes[1]]);
  editor.replace(editor.strokes[0], { n: 'moved' });
  editor.replace(editor.waiting[0], { n: 'again' });
  for (let i = 0; i < 3; ++i)
    await node.send({ type: 'error', id: node.published[i].id, code: 'forbidden', message: 'no' });
  assert.deepEqual(visible(), [1]);
  await clock.advance(1_000);
  await node.open(stroke(A, 1), stroke(A, 2));
  assert.deepEqual(visible(), [1, 2]);
});

test('a reset during an erase does not bring the stroke back', async () => {
  const { editor, node, visible } = await editing({ count: 2 });
  editor.erase([editor.strokes[0]]);
  await node.reconnect();
  const { id } = node.socket.of('subscribe')[0];
  await node.send({ type: 'subscribed', id, mode: 'full', cursor: {} });
  await node.send({ type: 'strokes', strokes: [stroke(A, 1), stroke(A, 2)] });
  assert.deepEqual(visible(), [2]);
});

test('a refused line disappears; after op_reused it is published with a new op, and undo still finds it', async () => {
  const { editor, node, visible, refused } = await editing();
  editor.draw('big');
  await node.send({ type: 'error', id: node.published[0].id, code: 'too_large', message: 'no' });
  assert.deepEqual([visible(), refused], [[], ['too_large']]);
  editor.draw('line');
  await node.send({ type: 'error', id: node.published[1].id, code: 'op_reused', message: 'no' });
  const again = node.published[2];
  assert.deepEqual([again.data, visible()], ['line', ['line']]);
  assert.ok(again.op > node.published[1].op);
  await node.store(again);
  editor.undo();
  assert.deepEqual(visible(), []);
  assert.deepEqual(node.published[3].removes, { [A]: [[1, 1]] });
});

test('own lines that somebody else erased: they do not wait, and undo goes on to the step before', async () => {
  const { editor, node, visible } = await editing();
  editor.draw('first');
  await node.storeAll();
  editor.draw('second');
  await node.ack(node.published[1], { removed: true, origin: undefined, seq: undefined });
  assert.deepEqual(visible(), ['first']);
  editor.draw('third');
  await node.ack(node.published[2], { seq: 5 });
  await node.reconnect();
  await node.open({ origin: A, first: 2, seq: 9 });
  assert.deepEqual(visible(), ['first']);
  assert.equal(editor.undo(), true);
  assert.deepEqual(visible(), []);
  assert.equal(editor.canUndo, false);
});

test('when the channel is deleted, the drawing is empty', async () => {
  const { editor, node, visible, refused } = await editing({ count: 2 });
  const deleted = editor.once('deleted');
  editor.draw('late');
  await node.send({ type: 'deleted' });
  await deleted;
  assert.deepEqual([visible(), refused, editor.canUndo], [[], ['deleted'], false]);
});

test('more strokes at once than may be outstanding are acknowledged and arrive one by one', () => drawAtOnce(300));
