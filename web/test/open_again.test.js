// What open() keeps in the browser.
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { open } from '../packages/client/inkmesh.js';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeBrowser } from './support/fake_indexed_db.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';

const CHANNEL = 'drawing_a';
const URL = 'ws://ws1/ws';

let browser, network, clock, options;
beforeEach(() => {
  browser = new FakeBrowser().install();
  network = new FakeNetwork();
  clock = network.clock = new FakeClock();
  const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
  options = { urls: [URL], WebSocket: network.WebSocket, clock, fetch };
});

const dataOf = ({ strokes, waiting }) => [...strokes, ...waiting].map(({ data }) => data);

/** Lets promises and the database run. */
const rest = async () => {
  for (let i = 0; i < 5; ++i) await settle();
};

/** The node sends its whole drawing, or what follows the cursor. */
function answer(socket, ...data) {
  const [{ id, cursor = {} }] = socket.of('subscribe');
  const strokes = data.map((one, i) => ({
    origin: 'ws1~a',
    seq: i + 1,
    ts: i + 1,
    client: 'bob',
    op: i + 1,
    data: one,
  }));
  socket.take({ type: 'subscribed', id, channel: CHANNEL, mode: cursor['ws1~a'] ? 'delta' : 'full', cursor });
  const fresh = strokes.filter(({ seq }) => seq > (cursor['ws1~a'] ?? 0));
  if (fresh.length) socket.take({ type: 'strokes', channel: CHANNEL, strokes: fresh });
  socket.take({ type: 'live', channel: CHANNEL, cursor: {}, complete: true });
}

for (const event of ['arrived', 'changed']) {
  test(`an application closes the client in a listener of ${event}: the drawing is whole when it is opened again`, async () => {
    const first = await open(CHANNEL, options);
    await rest();
    const off = first.on(event, () => {
      if (!first.strokes.length) return;
      off();
      first.client.close();
    });
    answer(network.last, 'a', 'b');
    await rest();
    assert.equal(first.client.state.phase, 'stopped');
    const again = await open(CHANNEL, options);
    await rest();
    answer(network.last, 'a', 'b');
    await rest();
    assert.deepEqual(dataOf(again), ['a', 'b']);
    again.client.close();
  });
}

test('a client is closed while its drawing is sent anew: the copy is not empty', async () => {
  const first = await open(CHANNEL, options);
  await rest();
  answer(network.last, 'a', 'b');
  await rest();
  first.on('changed', () => first.strokes.length || first.client.close());
  first.subscription.restart();
  await clock.advance(1_000);
  const { id } = network.last.of('subscribe')[1];
  network.last.take({ type: 'subscribed', id, channel: CHANNEL, mode: 'full', cursor: {} });
  await rest();
  const again = await open(CHANNEL, options);
  await rest();
  answer(network.last, 'a', 'b');
  await rest();
  assert.deepEqual(dataOf(again), ['a', 'b']);
  again.client.close();
});

test('strokes that were drawn offline are here when the drawing is opened again, still offline', async () => {
  network.set(URL, 'refuse');
  const first = await open(CHANNEL, options);
  first.draw('offline');
  await clock.advance(8_000);
  first.client.close();
  await rest();
  const again = await open(CHANNEL, options);
  await rest();
  assert.deepEqual([dataOf(again), again.client.state.waiting], [['offline'], 1]);
  assert.equal(again.client.client, first.client.client);
  again.client.close();
});

test("a new tab shows a closed tab's work, and its erasure of that work holds", async () => {
  const left = { op: 5, channel: CHANNEL, data: 'left', removes: { 'shape~replaced': [[1, 1]] } };
  browser.stores.outbox.set(JSON.stringify(['', 'closedtab', 5]), left);
  network.set(URL, 'refuse');
  const drawing = await open(CHANNEL, options);
  assert.deepEqual(dataOf(drawing), ['left']);
  drawing.erase(drawing.waiting);
  network.set(URL, 'up');
  await clock.advance(1_000);
  const [{ id }] = network.last.of('publish');
  network.last.take({ type: 'ack', id, channel: CHANNEL, origin: 'ws1~a', seq: 7, ts: 1, copies: 2 });
  await rest();
  assert.deepEqual(network.last.of('publish')[1].removes, { 'ws1~a': [[7, 7]] });
  drawing.client.close();
});

test('after close(), nothing is sent for closed tabs any more', async () => {
  browser.stores.outbox.set(JSON.stringify(['', 'closedtab', 5]), { op: 5, channel: 'drawing_b', data: 'left' });
  network.set(URL, 'refuse');
  const drawing = await open(CHANNEL, options);
  await clock.advance(1_000);
  assert.equal(drawing.client.state.waiting, 1, 'the person sees that something is not stored');
  drawing.client.close();
  await rest();
  const { length } = network.attempts;
  await clock.advance(60_000);
  assert.equal(network.attempts.length, length);
  network.set(URL, 'up');
  const again = await open(CHANNEL, options);
  let seen = 0;
  again.client.on('state', ({ waiting }) => (seen = waiting));
  await rest();
  assert.ok(network.open.some((socket) => socket.of('publish').some(({ data }) => data === 'left')));
  assert.equal(seen, 1);
  again.client.close();
});

test('the browser loses its data while strokes of a closed tab wait, too: all are stored again', async () => {
  browser.stores.outbox.set(JSON.stringify(['', 'closedtab', 5]), { op: 5, channel: 'drawing_b', data: 'left' });
  network.set(URL, 'refuse');
  const drawing = await open(CHANNEL, options);
  drawing.draw('own');
  await rest();
  browser.clear();
  await clock.advance(1);
  await rest();
  assert.deepEqual([...browser.stores.outbox.values()].map(({ data }) => data).sort(), ['left', 'own']);
  assert.equal(drawing.client.state.unkept, 0);
  drawing.client.close();
});

test('100 strokes and their acknowledgements are two transactions of the database', async () => {
  const drawing = await open(CHANNEL, options);
  await rest();
  browser.transactions = 0;
  drawing.draw(...Array.from({ length: 100 }, (_, i) => i));
  for (let i = 0; i < 100; ++i) {
    const { id, channel } = network.last.of('publish')[i];
    network.last.take({ type: 'ack', id, channel, origin: 'ws1~a', seq: i + 1, ts: i + 1, copies: 2 });
    await settle();
  }
  assert.equal(browser.stores.outbox.size, 100);
  await clock.advance(1_000);
  await rest();
  assert.deepEqual([browser.stores.outbox.size, browser.transactions], [0, 2]);
  drawing.client.close();
});
