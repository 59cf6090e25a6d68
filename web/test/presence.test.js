// Presence states, over simulated nodes that lose and delay signals.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../tests/faults/random.mjs';
import { Editor, InkmeshClient } from '../packages/client/inkmesh.js';
import { PRESENCE_KEY } from '../packages/client/presence.js';
import { URLS } from './support/client_fixture.mjs';
import { FakeClock } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';

const CHANNEL = 'drawing_a';
const STEP_MS = 25;

/** One channel on nodes that agree on the list of clients. */
class Room {
  clock = new FakeClock();
  network = new FakeNetwork();
  /** How long a signal takes to one receiver. Infinity: it is lost. */
  delayOf = () => 0;
  /** The names of clients that reach no node. */
  offline = new Set();
  signals = [];
  #sessions = new Map();

  join(client, options) {
    const { clock, network, offline } = this;
    class WebSocket extends network.WebSocket {
      constructor(...given) {
        super(...given);
        if (offline.has(client)) this.die(1006);
      }
    }
    const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
    return new Editor(new InkmeshClient({ urls: URLS, client, WebSocket, clock, fetch, ...options }), CHANNEL);
  }

  socketOf({ client }) {
    return this.network.open.find(({ sent }) => sent[0]?.client === client.client);
  }

  async run(ms = 200) {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      for (const socket of this.network.open) this.#read(socket);
      for (const [socket, session] of this.#sessions) if (session.told) this.#tell(socket, session);
      await this.clock.advance(STEP_MS);
    }
  }

  get #subscribers() {
    return this.network.open.filter((socket) => this.#sessions.get(socket)?.isSubscribed);
  }

  #read(socket) {
    if (!this.#sessions.has(socket)) this.#sessions.set(socket, { read: 0 });
    const session = this.#sessions.get(socket);
    for (const { type, id, channel, key, data } of socket.sent.slice(session.read)) {
      ++session.read;
      if (type === 'subscribe') {
        socket.take({ type: 'subscribed', id, channel, mode: 'full', cursor: {} });
        socket.take({ type: 'live', channel, complete: true });
      }
      if (/subscribe/.test(type)) session.isSubscribed = type === 'subscribe';
      if (type === 'presence') this.#tell(socket, session, id);
      if (type !== 'signal') continue;
      const signal = { type, channel, key, data, client: socket.sent[0].client };
      this.signals.push(signal);
      for (const other of this.#subscribers.filter((one) => one !== socket)) {
        const ms = this.delayOf();
        if (ms < Infinity) this.clock.setTimeout(() => other.take(signal), ms);
      }
    }
  }

  #tell(socket, session, id) {
    const clients = this.#subscribers.map(({ sent: [{ client, name }], nodeId: node }) => ({ client, node, name }));
    if (id || session.told !== JSON.stringify(clients))
      socket.take({ type: 'presence', id, channel: CHANNEL, clients });
    session.told = JSON.stringify(clients);
  }
}

const statesOf = ({ people }) => Object.fromEntries(people.map(({ client, presence }) => [client, presence]));

/** Ann edits card 7, and Bob knows it. `seen`: each list that he gets from now on. */
async function annAndBob() {
  const room = new Room();
  const [ann, bob] = [room.join('ann', { name: 'Ann' }), room.join('bob')];
  ann.setPresence({ editing: 7 });
  await room.run();
  const seen = [];
  bob.on('people', (people) => seen.push(people));
  return { room, ann, bob, seen };
}

test('fields merge, newcomers get them at once, and snapshots are immutable', async () => {
  const { room, ann, bob, seen } = await annAndBob();
  const signals = [];
  bob.subscription.on('signal', ({ data }) => signals.push(data));
  await room.run(10_000);
  assert.deepEqual(seen, [], 'repeats are no news');
  const cleo = room.join('cleo');
  await room.run();
  assert.deepEqual(statesOf(cleo), { ann: { editing: 7 }, bob: {} });
  const [, before] = bob.people;
  const pointer = [1, 2];
  ann.setPresence({ pointer, tool: null });
  ann.setPresence({ editing: undefined });
  pointer[0] = 'changed later';
  ann.client.signal(CHANNEL, 'own');
  await room.run();
  assert.deepEqual(bob.people[0], { client: 'ann', name: 'Ann', presence: { pointer: [1, 2], tool: null } });
  assert.deepEqual([ann.presence, signals], [bob.people[0].presence, ['own']]);
  assert.ok(bob.people === seen.at(-1) && bob.people[1] === before);
  for (const value of [bob.people, bob.people[0], bob.people[0].presence.pointer, ann.presence.pointer])
    assert.ok(Object.isFrozen(value));
  assert.ok(room.signals.every(({ client, data }) => client === 'ann' && typeof data === 'string'));
});

test('a wrong or too large state throws, and changes nothing', async () => {
  const { ann } = await annAndBob();
  for (const wrong of [undefined, null, 'text', [1], () => {}, { big: 1n }])
    assert.throws(() => ann.setPresence(wrong), TypeError);
  assert.throws(() => ann.setPresence({ text: '"'.repeat(5_000) }), { code: 'too_large' });
  assert.deepEqual(ann.presence, { editing: 7 });
});

test("a pointer's moves are coalesced within the node's rate, and the last one arrives", async () => {
  for (const [rate, most] of [
    [200, 21],
    [10, 6],
  ]) {
    const { room, ann, bob } = await annAndBob();
    ann.client._connection.welcome.limits.signal_per_s = rate;
    room.signals = [];
    for (let x = 0; x < 400; ++x) {
      ann.setPresence({ x });
      if (x % 10 === 9) await room.run(STEP_MS);
    }
    assert.ok(room.signals.length <= most, `${room.signals.length} signals in a second`);
    await room.run(300);
    assert.equal(bob.people[0].presence.x, 399);
  }
});

test('a new name and a failover of either side are not leaving and joining', async () => {
  const { room, ann, bob, seen } = await annAndBob();
  for (const editor of [ann, bob]) {
    room.network.kill(room.socketOf(editor).url);
    await room.run(5_000);
  }
  assert.deepEqual(seen, []);
  ann.client.rename({ name: 'Anna' });
  await room.run(5_000);
  assert.deepEqual(seen, [[{ client: 'ann', name: 'Anna', presence: { editing: 7 } }]]);
});

test('without a connection the lists become empty, on both sides', async () => {
  const { room, ann, bob } = await annAndBob();
  const left = [];
  bob.subscription.on('presence', (_, change) => left.push(...change.left.map(({ client }) => client)));
  room.offline.add('bob');
  room.socketOf(bob).die(1006);
  await room.run(2_200);
  assert.deepEqual([ann.people, bob.people, bob.subscription.present, left], [[], [], [], ['ann', 'bob']]);
  ann.setPresence({ editing: 8 });
  room.offline.clear();
  await room.run(5_000);
  assert.deepEqual(statesOf(bob), { ann: { editing: 8 } });
  for (const { client } of [ann, bob]) client.close();
  await room.run(6_000);
  assert.deepEqual([bob.people, room.clock.timers], [[], 0]);
});

test('a state ends with its page, its last Editor, its person and its right to write', async () => {
  const tokenOf = (sub) => `x.${Buffer.from(JSON.stringify({ sub })).toString('base64url')}.x`;
  for (const [ms, end] of [
    [2_500, ({ room, ann }) => [ann.client.close(), room.run(50).then(() => room.join('ann'))][1]],
    [100, ({ ann }) => [ann.client.subscribe(CHANNEL), ann.close()]],
    [500, ({ ann }) => ann.client.setToken(tokenOf('eve'))],
    [16_100, ({ room }) => (room.delayOf = () => Infinity)],
  ]) {
    const all = await annAndBob();
    all.ann.client.setToken(tokenOf('ann'));
    new Editor(all.ann.client, CHANNEL).close();
    await all.room.run(3_000);
    assert.deepEqual(statesOf(all.bob), { ann: { editing: 7 } });
    await end(all);
    await all.room.run(ms);
    assert.deepEqual(statesOf(all.bob), { ann: {} }, `${end}`);
  }
});

test('other data under the key is ignored', async () => {
  const { room, ann, bob } = await annAndBob();
  const random = new Random(1);
  const odd = [null, 1, 'x', [], [1], { sealed: 'x' }, true];
  const valid = JSON.parse(room.signals[0].data);
  for (let i = 0; i < 300; ++i) {
    const text = JSON.stringify({ ...valid, [random.pick(['at', 'since', 'ttl'])]: random.pick(odd.slice(2)) });
    const cut = room.signals[0].data.slice(0, random.whole(0, 30));
    ann.client.signal(CHANNEL, random.pick([random.pick(odd), text.replace('7', '8'), cut]), PRESENCE_KEY);
  }
  await room.run();
  assert.deepEqual(statesOf(bob), { ann: { editing: 7 } });
});

test('after any losses, delays, failovers and reloads, everybody has the present state of everybody', async () => {
  for (let seed = 1; seed <= 8; ++seed) {
    const random = new Random(seed);
    const room = new Room();
    const editors = ['a', 'b', 'c'].map((name) => room.join(name));
    room.delayOf = () => random.pick([0, 0, Infinity, random.whole(0, 1_000)]);
    for (let step = 0; step < 40; ++step) {
      const i = random.whole(0, 2);
      const { client } = editors[i];
      random.weighted([
        [6, () => editors[i].setPresence({ [random.pick(['x', 'y'])]: step })],
        [1, () => room.socketOf(editors[i])?.die(1006)],
        [1, () => client.rename({ name: `${step}` })],
        [1, () => room.offline.delete(client.client) || room.offline.add(client.client)],
        [1, () => [client.close(), (editors[i] = room.join(client.client))]],
      ])();
      await room.run(random.pick([0, 50, 400]));
    }
    room.offline.clear();
    room.delayOf = () => 0;
    await room.run(17_500);
    for (const editor of editors) {
      const others = editors.filter((other) => other !== editor);
      const expected = Object.fromEntries(others.map(({ client, presence }) => [client.client, presence]));
      assert.deepEqual(statesOf(editor), expected, `seed ${seed}`);
    }
  }
});
