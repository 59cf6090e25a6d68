import assert from 'node:assert/strict';
import { test } from 'node:test';
import { claimIdentity } from '../packages/client/identity.js';
import { randomClient, sendLeftovers } from '../packages/client/inkmesh.js';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

/** Simulated Web Locks. */
class FakeLocks {
  /** @type {Map<string, {released: Promise<void>, release: () => void}>} */
  held = new Map();

  /** How long an answer takes: a busy machine needs long. */
  delayMs = 0;

  async request(name, { ifAvailable }, run) {
    if (this.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, this.delayMs));
    if (ifAvailable && this.held.has(name)) return run(null);
    let release;
    const released = new Promise((resolve) => (release = resolve));
    this.held.set(name, { released, release });
    await run({ name });
    this.held.delete(name);
    return release();
  }

  /** Releases all locks, as when a page is closed. */
  release() {
    const locks = [...this.held.values()];
    this.held.clear();
    for (const { release } of locks) release();
  }
}

/** A simulated sessionStorage. A duplicated tab copies it. */
class FakeSession {
  constructor(items = {}) {
    this.items = { ...items };
  }
  getItem(key) {
    return this.items[key] ?? null;
  }
  setItem(key, value) {
    this.items[key] = String(value);
  }
}

test('random names are valid and unique', () => {
  const names = new Set(Array.from({ length: 1_000 }, randomClient));
  assert.equal(names.size, 1_000);
  for (const name of names) assert.match(name, /^[A-Za-z0-9_.:-]{1,52}$/);
});

test('a reload keeps the name, also when the old page holds its lock for a moment', async () => {
  const locks = new FakeLocks();
  const session = new FakeSession({ 'inkmesh.client': 'before' });
  const { client, release } = await claimIdentity(locks, session);
  assert.equal(client, 'before');
  release();
  locks.request('inkmesh.client.before', {}, () => new Promise(() => {}));
  const next = claimIdentity(locks, session);
  await settle();
  locks.release();
  assert.equal((await next).client, 'before');
});

test('a reload keeps the name, also when the browser answers late', async () => {
  const locks = new FakeLocks();
  locks.delayMs = 700;
  const { client } = await claimIdentity(locks, new FakeSession({ 'inkmesh.client': 'slow' }));
  assert.equal(client, 'slow');
});

test('each user of a tab has a name of her own, which she gets again', async () => {
  const [locks, session] = [new FakeLocks(), new FakeSession()];
  const names = [];
  for (const user of ['ann', 'bob', 'ann']) {
    const { client, release } = await claimIdentity(locks, session, user);
    names.push(client);
    release();
    await settle();
  }
  assert.deepEqual([names[0] === names[1], names[0] === names[2]], [false, true]);
});

test('a user keeps the name that release 1.0.0 gave her tab', async () => {
  const { client } = await claimIdentity(new FakeLocks(), new FakeSession({ 'inkmesh.client': 'earlier' }), 'ann');
  assert.equal(client, 'earlier');
});

test("a tab without waiting work continues a closed tab's, and never an open one's", async () => {
  const locks = new FakeLocks();
  locks.request('inkmesh.client.still-open', {}, () => new Promise(() => {}));
  const claim = async (own, waiting) =>
    (await claimIdentity(locks, new FakeSession({ 'inkmesh.client': own }), '', waiting)).client;
  assert.equal(await claim('idle', ['still-open', 'ended']), 'ended');
  assert.equal(await claim('busy', ['ended-too', 'busy']), 'busy');
  assert.equal(await claim('alone', ['still-open']), 'alone');
});

test('a name that nodes would refuse is not taken from the session', async () => {
  const session = new FakeSession({ 'inkmesh.client': '!! bad' });
  assert.match((await claimIdentity(new FakeLocks(), session)).client, /^[\w.:-]+$/);
});

test('a duplicated tab gets a new name, and so does a second client in a page', async () => {
  const locks = new FakeLocks();
  const copy = new FakeSession({ 'inkmesh.client': 'original' });
  locks.request('inkmesh.client.original', {}, () => new Promise(() => {}));
  const names = new Set(['original']);
  for (let i = 0; i < 3; ++i) names.add((await claimIdentity(locks, copy)).client);
  assert.equal(names.size, 4);
  assert.notEqual(copy.getItem('inkmesh.client'), 'original');
});

test('without locks or a session, every page gets a new name', async () => {
  const session = new FakeSession();
  const names = new Set();
  for (let i = 0; i < 3; ++i) {
    names.add((await claimIdentity(undefined, session)).client);
    names.add((await claimIdentity(new FakeLocks(), undefined)).client);
  }
  assert.equal(names.size, 6);
});

/** Publishes that tabs have left, and a simulated node. */
async function leftovers(...clients) {
  const storage = new MemoryStorage();
  for (const client of clients) await storage.put(client, { op: 4, channel: 'drawing_a', data: client });
  const network = new FakeNetwork();
  return { storage, network, connect: { urls: ['ws://ws1/ws'], WebSocket: network.WebSocket, clock: new FakeClock() } };
}

function acknowledge(socket) {
  const [{ id }] = socket.of('publish');
  socket.take({ type: 'ack', id, channel: 'drawing_a', origin: 'ws1~a', seq: 1, ts: 1, copies: 2 });
}

test('publishes of a closed tab are sent under its name; those of an open tab are not', async () => {
  const locks = new FakeLocks();
  const { storage, network, connect } = await leftovers('closed', 'open');
  locks.request('inkmesh.client.open', {}, () => new Promise(() => {}));
  const sent = sendLeftovers({ storage, connect, locks });
  await settle();
  assert.equal(network.attempts.length, 1);
  const [socket] = network.attempts;
  assert.equal(socket.of('hello')[0].client, 'closed');
  const [publish] = socket.of('publish');
  assert.deepEqual([publish.op, publish.retry, publish.data], [4, true, 'closed']);
  acknowledge(socket);
  await sent;
  assert.deepEqual(await storage.clients(), ['open']);
  assert.equal(socket.readyState, 3);
  assert.ok(!locks.held.has('inkmesh.client.closed'));
});

test("a closed tab's publishes are read once, and its name is free again if that fails", async (t) => {
  const locks = new FakeLocks();
  const { storage, network, connect } = await leftovers('closed');
  const load = t.mock.method(storage, 'load');
  load.mock.mockImplementationOnce(() => Promise.reject(new Error('timeout')));
  await assert.rejects(sendLeftovers({ storage, connect, locks }), /timeout/);
  await settle();
  const sent = sendLeftovers({ storage, connect, locks });
  await settle();
  acknowledge(network.last);
  await sent;
  assert.equal(load.mock.callCount(), 2);
});

test('repeated calls open no more connections while a publish waits for its acknowledgement', async () => {
  const { storage, network, connect } = await leftovers('closed');
  const calls = [1, 2, 3].map(() => sendLeftovers({ storage, connect, locks: null }));
  await settle();
  assert.equal(network.attempts.length, 1);
  acknowledge(network.last);
  await Promise.all(calls);
  assert.deepEqual(await storage.clients(), []);
});
