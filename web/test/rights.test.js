// Rights that change while a page is open: the function `token` is asked again before anything is refused.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../tests/faults/random.mjs';
import { createClient } from './support/client_fixture.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const channelsIn = (token) => Object.keys(JSON.parse(atob(token.split('.').at(-1))).channels);

/** A back end that grants what is needed of `allowed`, and a node that obeys its tokens. With `isOpaque`, the client cannot read them. */
async function start(allowed, { isOpaque, ...options } = {}) {
  const world = { allowed, calls: [], stored: [], events: [], isDown: false };
  const token = async ({ channels }) => {
    world.calls.push(channels);
    if (world.isDown) throw new Error('no back end');
    const granted = channels.filter((channel) => world.allowed.includes(channel)).map((channel) => [channel, 'write']);
    return (isOpaque ? '' : 'head.') + btoa(JSON.stringify({ channels: Object.fromEntries(granted) }));
  };
  const fetch = async (url, { headers }) => {
    const ok = channelsIn(headers.authorization.slice(7)).includes(new URL(url).pathname.split('/')[2]);
    return { ok, json: async () => (ok ? { file: 'hash' } : { code: 'forbidden', message: 'no' }) };
  };
  const prepare = (network) => (network.check = () => 3_600);
  const made = await createClient({ token, fetch, prepare, ...options });
  const { client, network, clock } = made;
  client.on('refused', ({ data }, { code }) => world.events.push(`${data} ${code}`));
  client.on('token_failed', ({ message }) => world.events.push(message));
  const sessions = new Map();
  /** The node answers at most this many requests. */
  world.serve = (most = Infinity) => {
    const socket = network.last;
    if (!sessions.has(socket)) sessions.set(socket, { read: 0, may: [], open: new Set() });
    const session = sessions.get(socket);
    socket.answers = false;
    for (const request of socket.readyState === 1 ? socket.sent.slice(session.read, session.read + most) : []) {
      const { type, id, channel, data } = request;
      const forbid = (about) => socket.take({ type: 'error', code: 'forbidden', message: 'no', ...about });
      ++session.read;
      if ('token' in request) session.may = channelsIn(request.token);
      if (type === 'ping') socket.take({ type: 'pong' });
      else if (type === 'token') {
        socket.take({ type, id, token_expires_in_s: 3_600 });
        for (const one of session.open)
          if (!session.may.includes(one) && session.open.delete(one)) forbid({ channel: one });
      } else if (type === 'unsubscribe') session.open.delete(channel);
      else if (channel && !session.may.includes(channel)) forbid({ id });
      else if (type === 'subscribe') {
        session.open.add(channel);
        socket.take({ type: 'subscribed', id, channel, mode: 'full', cursor: {} });
        socket.take({ type: 'live', channel, complete: true });
      } else if (type === 'publish') {
        if (!world.stored.includes(data)) world.stored.push(data);
        socket.take({ type: 'ack', id, channel, origin: 'ws1~a', seq: world.stored.indexOf(data) + 1, ts: 1 });
      }
    }
  };
  world.run = async (ms = 200) => {
    for (let passed = 0; passed < ms; passed += Math.min(ms / 10, 250)) {
      world.serve();
      await clock.advance(Math.min(ms / 10, 250));
    }
  };
  world.open = (channel) => {
    const subscription = client.subscribe(channel);
    subscription.on('refused', ({ code }) => world.events.push(`${channel} ${code}`));
    return subscription;
  };
  return Object.assign(world, made);
}

test('a board that was made after the token opens, and its first strokes are stored in order', async () => {
  const world = await start([]);
  world.allowed.push('new');
  const subscription = world.open('new');
  for (const data of [1, 2, 3]) world.client.publish('new', data);
  await world.run();
  assert.deepEqual([subscription.state, world.stored, world.events], ['live', [1, 2, 3], []]);
  assert.deepEqual(world.calls, [[], ['new']]);
});

test('without the right, one more call ends in a refusal, also for many strokes; a later right counts', async () => {
  const world = await start([]);
  const subscription = world.open('other');
  for (let i = 0; i < 150; ++i) world.client.publish('other', i);
  await world.run(5_000);
  assert.deepEqual([subscription.state, world.events.length, world.calls.length], ['refused', 151, 2]);
  world.allowed.push('other');
  world.client.publish('other', 'later');
  await world.run(2_000);
  assert.deepEqual([subscription.state, world.stored], ['live', ['later']]);
});

test('somebody who keeps drawing without the right causes one call a second', async () => {
  const world = await start([]);
  for (let i = 0; i < 100; ++i) {
    world.client.publish('other', i);
    world.serve();
    await world.clock.advance(50);
  }
  await world.run(2_000);
  assert.equal(world.events.length, 100);
  assert.ok(world.calls.length <= 8, `${world.calls.length} calls in 5 s`);
});

test('while the function fails, the strokes wait and other boards work', async () => {
  const world = await start(['old'], { isOpaque: true });
  world.open('old');
  await world.run();
  world.allowed.push('new');
  world.isDown = true;
  world.client.publish('new', 'waits');
  const { op } = world.client.publish('new', 'withdrawn');
  await world.run();
  world.client.cancel(op);
  world.client.publish('old', 'passes');
  await world.run(12_000);
  assert.deepEqual([world.stored, world.events], [['passes'], Array(3).fill('no back end')]);
  world.isDown = false;
  await world.run(6_000);
  assert.deepEqual(world.stored, ['passes', 'waits']);
  world.client.close();
  await world.clock.advance(1_000);
  assert.equal(world.clock.timers, 0);
});

test('a function that has no token for an anonymous client ends the wait', async () => {
  const world = await start([], { token: () => undefined });
  world.open('private');
  world.client.publish('private', 1);
  await world.run();
  assert.deepEqual(world.events.sort(), ['1 forbidden', 'private forbidden']);
});

test('what an earlier page has left for boards without a right stays, causes no endless calls, and is sent with the right', async () => {
  const storage = new MemoryStorage();
  for (const [op, channel] of ['a', 'b'].entries()) await storage.put('ann', { op: op + 1, channel, data: channel });
  const world = await start(['c'], { storage });
  await world.run(2_000);
  world.open('c');
  await world.run(20_000);
  assert.deepEqual([world.calls.length, world.events, (await storage.load('ann')).length], [3, [], 2]);
  world.allowed.push('a');
  await world.client.open('a');
  await world.run(3_000);
  assert.deepEqual([world.stored, world.events], [['a'], []]);
});

test('refused HTTP calls share one new token for their channel, and are repeated once', async () => {
  const world = await start(['new']);
  const upload = (channel) => world.client.upload(channel, new Blob(['x']));
  assert.deepEqual(await Promise.all([upload('new'), upload('new')]), ['hash', 'hash']);
  await assert.rejects(upload('other'), { code: 'forbidden' });
  assert.deepEqual(world.calls, [[], ['new'], ['other']]);
});

test('whenever boards are made, opened and closed, nothing allowed is refused and each board keeps its order', async () => {
  for (let seed = 1; seed <= 25; ++seed) {
    const random = new Random(seed);
    const world = await start([], { isOpaque: seed % 2 });
    const subscriptions = [];
    const sent = [];
    for (let step = 0; step < 80; ++step) {
      if (!step || random.chance(0.1)) world.allowed.push(`board${step}`);
      const channel = random.pick(world.allowed);
      random.weighted([
        [6, () => sent.push(`${channel} ${step}`) && world.client.publish(channel, sent.at(-1))],
        [2, () => subscriptions.push(world.open(channel))],
        [1, () => subscriptions.shift()?.close()],
        [1, () => (world.isDown = random.chance(0.3))],
        [0.3, () => world.network.last.die(1006)],
        [6, () => world.serve(random.whole(1, 4))],
      ])();
      if (random.chance(0.5)) await world.clock.advance(random.whole(0, 60));
    }
    world.isDown = false;
    await world.run(15_000);
    const of = (list) => world.allowed.map((channel) => list.filter((data) => data.startsWith(`${channel} `)));
    assert.deepEqual(of(world.stored), of(sent), `seed ${seed}`);
    assert.ok(!world.events.join().includes('forbidden'), `seed ${seed}`);
    for (const { state } of subscriptions) assert.equal(state, 'live', `seed ${seed}`);
  }
});
