// What open() keeps in the browser.
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { connect, open } from '../packages/client/inkmesh.js';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeBrowser, webStorageOf } from './support/fake_indexed_db.mjs';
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
const answer = (socket, ...data) => answerTo(socket, socket.of('subscribe')[0], data);

function answerTo(socket, { id, channel, cursor = {} }, data) {
  const strokes = data.map((one, i) => ({
    origin: 'ws1~a',
    seq: i + 1,
    ts: i + 1,
    client: 'bob',
    op: i + 1,
    data: one,
  }));
  socket.take({ type: 'subscribed', id, channel, mode: cursor['ws1~a'] ? 'delta' : 'full', cursor });
  const fresh = strokes.filter(({ seq }) => seq > (cursor['ws1~a'] ?? 0));
  if (fresh.length) socket.take({ type: 'strokes', channel, strokes: fresh });
  socket.take({ type: 'live', channel, cursor: {}, complete: true });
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

test('one connection opens 25 boards, and the next page shows them all offline, with the changes that wait', async (t) => {
  Object.defineProperty(globalThis, 'localStorage', { value: webStorageOf(new Map()), configurable: true });
  t.after(() => delete globalThis.localStorage);
  const channels = Array.from({ length: 25 }, (_, i) => `board_${i}`);
  const client = await connect(options);
  const boards = await Promise.all(channels.map((channel) => client.open(channel)));
  await rest();
  assert.equal(network.attempts.length, 1);
  for (const request of network.last.of('subscribe')) answerTo(network.last, request, [request.channel]);
  await rest();
  network.kill(URL);
  for (const board of boards) board.draw('offline');
  client.close();
  await rest();
  const again = await connect(options);
  for (const channel of channels) assert.deepEqual(dataOf(await again.open(channel)), [channel, 'offline']);
  again.close();
});

test('a board that is open already, or was just closed, opens with its newest strokes', async () => {
  const client = await connect(options);
  const first = await client.open(CHANNEL);
  await rest();
  answer(network.last, 'a', 'b');
  await rest();
  const second = await client.open(CHANNEL);
  assert.deepEqual(dataOf(second), ['a', 'b']);
  for (const editor of [first, second]) editor.close();
  assert.deepEqual(dataOf(await client.open(CHANNEL)), ['a', 'b']);
  assert.equal(client.state.phase, 'connected');
  await assert.rejects(client.open(CHANNEL, { user: 'ann' }), /unknown option user/);
  await assert.rejects(client.open('no channel'), { code: 'bad_channel' });
  await assert.rejects(connect({ ...options, presence: true }), /unknown option presence/);
  client.close();
});

test('connect() alone sends what several closed tabs have left', async () => {
  for (const tab of ['one', 'two', 'three'])
    browser.stores.outbox.set(JSON.stringify(['', tab, 5]), { op: 5, channel: `drawing_${tab}`, data: tab });
  const client = await connect(options);
  const sent = new Set();
  for (let round = 0; round < 4; ++round) {
    await rest();
    for (const socket of network.open) {
      for (const { id, channel, data } of socket.of('publish')) {
        sent.add(`${socket.of('hello')[0].client} ${data}`);
        socket.take({ type: 'ack', id, channel, origin: 'ws1~a', seq: 1, ts: 1, copies: 2 });
      }
    }
  }
  assert.deepEqual([...sent].sort(), ['one one', 'three three', 'two two']);
  client.close();
});

test("after another person has logged in, a board opens without the first one's copy", async () => {
  const tokenOf = (sub) => `x.${Buffer.from(JSON.stringify({ sub })).toString('base64url')}.x`;
  const client = await connect({ ...options, user: 'ann', token: tokenOf('ann') });
  const first = await client.open(CHANNEL);
  await rest();
  answer(network.last, 'private');
  await rest();
  first.close();
  const opening = client.open(CHANNEL);
  client.setToken(tokenOf('bob'));
  assert.deepEqual([dataOf(await opening), dataOf(await client.open(CHANNEL))], [[], []]);
  client.close();
});

test('a copy names a bounded number of unfinished steps, and keeps those of authors who still draw', async () => {
  const { client } = await open(CHANNEL, options);
  await rest();
  answer(network.last);
  const strokes = [];
  const draw = (author, op) => {
    const seq = strokes.length + 1;
    const data = { $shape: `s${seq}`, fields: {}, created: 1, step: [1, 5_000] };
    strokes.push({ origin: 'ws1~a', seq, ts: seq, client: author, op, data });
  };
  for (let op = 1; op <= 1_500; op++) {
    draw('ann', op);
    draw(`guest${op}`, 1);
  }
  network.last.take({ type: 'strokes', channel: CHANNEL, strokes });
  await rest();
  client.emit('hidden');
  await rest();
  const authors = (await client._storage.copy(CHANNEL)).unfinished.map(([author]) => author);
  client.close();
  assert.deepEqual([authors.length, authors[0], ...authors.slice(-2)], [1_000, 'guest502', 'ann', 'guest1500']);
});
