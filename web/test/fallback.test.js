// The client in networks that block WebSockets.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { Turn } from '../packages/client/http_turn.js';
import { InkmeshClient } from '../packages/client/inkmesh.js';
import { encrypted, newKey } from '../packages/encrypted/index.js';
import { URLS } from './support/client_fixture.mjs';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeHttp } from './support/fake_http.mjs';

const CHANNEL = 'drawing_a';
const range = (count) => Array.from({ length: count }, (_, i) => i);
const refusal = (status, code, message = code, problem) =>
  Response.json({ type: 'error', code, message, problem }, { status });
const ofProxy = (status) => new Response('<html>', { status });

/**
 * A client with one subscription, 2 s after its start. `settings` are those of FakeHttp.
 *
 * @param {Partial<FakeHttp>} [settings]
 * @param {object | ((network: FakeHttp) => object)} [options] Of the client, and `start` for the subscription.
 */
async function open(settings, options) {
  const clock = new FakeClock();
  const network = Object.assign(new FakeHttp(clock), settings);
  const { WebSocket, fetch } = network;
  const { start, ...more } = (typeof options === 'function' ? await options(network) : options) ?? {};
  const client = new InkmeshClient({ urls: URLS, client: 'ann', WebSocket, fetch, clock, ...more });
  const subscription = client.subscribe(CHANNEL, { presence: true, ...start });
  const [got, events, lives] = [[], [], []];
  subscription.on('strokes', (strokes) => got.push(...strokes.map(({ data }) => data)));
  subscription.on('live', ({ complete }) => lives.push(complete));
  for (const name of ['reset', 'refused', 'deleted']) subscription.on(name, () => events.push(name));
  for (const name of ['violation', 'unauthorized', 'token_failed', 'error', 'offline'])
    client.on(name, () => events.push(name));
  await clock.advance(2_000);
  const way = () => `${client.state.phase} ${client.state.transport}`;
  const stored = () => network.log(CHANNEL).map(({ data }) => data);
  return { clock, network, client, subscription, got, events, lives, way, stored };
}

test('it falls back however handshakes fail, and returns without leaving the phase connected', async () => {
  for (const handshakes of ['refuse', 'hang', 'mute']) {
    const { clock, network, client, subscription, got, events, way } = await open({ handshakes });
    const { acked } = client.publish(CHANNEL, 'first');
    await clock.advance(3_000);
    assert.equal(way(), 'connected http', handshakes);
    assert.equal((await acked).copies, 2);
    assert.deepEqual([client.signal(CHANNEL, 1), subscription.present, subscription.total], [false, [], 0]);
    await clock.advance(300_000);
    assert.ok(network.attempts.length < 20 && network.requests.length < 50, 'it is quiet while nothing happens');

    const phases = new Set();
    client.on('state', ({ phase }) => phases.add(phase));
    network.handshakes = 'pass';
    for (let i = 0; way() !== 'connected websocket'; ++i) {
      assert.ok(i < 100);
      client.publish(CHANNEL, i);
      await clock.advance(1_000);
    }
    await clock.advance(1_000);
    assert.deepEqual(got, ['first', ...range(got.length - 1)]);
    assert.deepEqual([[...phases], events, network.readers.size], [['connected'], [], 0]);
    assert.deepEqual([client.signal(CHANNEL, 1), subscription.total], [true, 1]);
    client.close();
    await clock.advance(100);
    assert.equal(clock.timers, 0);
  }
});

test('dead and restarting nodes cause no fallback and delay no failover', async () => {
  const { clock, network, client, way } = await open({ handshakes: 'pass' });
  client.on('state', ({ transport }) => assert.equal(transport, 'websocket'));
  network.kill(client.state.url);
  await clock.advance(100);
  assert.equal(way(), 'connected websocket');
  for (const downMs of [0, 65, 130, 200, 1_000, 20_000]) {
    for (const url of URLS) network.kill(url);
    await clock.advance(downMs);
    network.set(URLS[1], 'up');
    await clock.advance(15_000);
    assert.equal(way(), 'connected websocket');
  }
});

test('a proxy that holds answers back or cuts them gets the requests that pass it', async () => {
  for (const [settings, kept, withinMs] of [
    [{ cutsAfterMs: 3_000 }, [false], 100],
    [{ holdsBack: true }, [true], 100],
    [{ holdsBack: true, cutsAfterMs: 5_000 }, [], 1_100],
  ]) {
    const { clock, network, got, events, lives, way } = await open(settings);
    await clock.advance(10_500);
    assert.deepEqual([...network.readers].map(({ isPoll }) => isPoll), kept); // prettier-ignore
    for (const i of range(5)) {
      network.append(CHANNEL, { data: i });
      await clock.advance(withinMs);
      assert.deepEqual(got, range(i + 1));
      await clock.advance(2_000);
    }
    assert.deepEqual([way(), events, lives], ['connected http', [], [true]]);
  }
});

test('a proxy that passes blocks delays the end of a busy stream only once, and a cache delays nothing', async () => {
  const { clock, network, got } = await open({ blockBytes: 4_096 });
  for (const i of range(50)) network.append(CHANNEL, { data: i }); // the stream looks healthy
  await clock.advance(3_000);
  assert.deepEqual(got, range(50));
  await clock.advance(20_000);
  network.append(CHANNEL, { data: 50 });
  await clock.advance(100);
  assert.deepEqual(got, range(51));
  const addresses = network.requests.map(({ address }) => address);
  assert.equal(new Set(addresses).size, addresses.length);
});

test('a shape that changes faster than the round trip leaves no backlog', async () => {
  const { clock, client, stored } = await open({ delayMs: () => 80 });
  let op;
  for (const i of range(300)) {
    const last = op;
    ({ op } = client.publish(CHANNEL, i));
    client.cancel(last);
    await clock.advance(16);
    assert.ok(client.state.waiting <= 4);
  }
  await clock.advance(400);
  assert.deepEqual([stored().filter(Number.isInteger).at(-1), client.state.waiting], [299, 0]);
});

test('a removal passes strokes that a full store refuses, and a deleted channel delays no other', async () => {
  const intercept = ({ body }) => (body?.data === undefined ? undefined : refusal(507, 'storage_full'));
  const { clock, network, client, stored } = await open({ intercept });
  for (const i of range(100)) client.publish(CHANNEL, i);
  client.publish(CHANNEL, undefined, { removes: { 'far~1': [[1, 1]] } });
  await clock.advance(1_000);
  assert.deepEqual(stored(), [undefined]);
  network.intercept = () => undefined;
  await clock.advance(3_000);
  assert.deepEqual(stored(), [undefined, ...range(100)]);

  client.publish(CHANNEL, 'late');
  client.publish('other', 1);
  network.broadcast(CHANNEL, { type: 'deleted', channel: CHANNEL });
  await settle();
  await clock.advance(100);
  assert.equal(network.log('other').length, 1);
});

test('a portal or a filter that answers everything loses nothing, and is no refusal', async () => {
  const gateway = () => Response.json({ code: 'unauthorized', message: 'log in' }, { status: 403 });
  for (const intercept of [gateway, ...[200, 302, 403, 407, 429, 502].map((status) => () => ofProxy(status))]) {
    const { clock, network, client, got, events } = await open({ intercept });
    for (const i of range(2)) {
      network.intercept = intercept;
      for (const reader of network.readers) reader.cut();
      const { acked } = client.publish(CHANNEL, i);
      await clock.advance(4_000);
      network.intercept = () => undefined;
      await clock.advance(10_000);
      await acked;
    }
    assert.deepEqual([got, events.filter((name) => name !== 'offline')], [[0, 1], []]); // prettier-ignore
  }
});

test('1,000 publishes are posted once each and in order, also if the node slows them down', async () => {
  let count = 0;
  const intercept = ({ body }) => (body && ++count % 300 === 0 ? refusal(429, 'rate_limited') : undefined);
  const { clock, network, client, stored } = await open({ delayMs: () => 100, intercept });
  client.unsubscribe(CHANNEL);
  for (const i of range(1_000)) client.publish(CHANNEL, i);
  await clock.advance(110_000);
  assert.deepEqual([stored(), client.state.waiting], [range(1_000), 0]);
  assert.equal(network.requests.filter(({ body }) => body).length, 1_003);
});

test("only a node's own refusal drops a publish", async () => {
  const { clock, network, client, stored } = await open();
  const kept = [ofProxy(403), ofProxy(502), ofProxy(200), Response.json({}), refusal(507, 'storage_full')];
  kept.push(refusal(403, 'forbidden', 'reworded', 'origin_refused'));
  kept.push(Response.json({ code: 'forbidden', message: 'blocked by policy' }, { status: 403 }));
  const dropped = [refusal(403, 'forbidden'), refusal(409, 'op_reused'), ofProxy(413)];
  const codes = [];
  client.on('refused', (_, { code }) => codes.push(code));
  for (const [i, answer] of [...kept, ...dropped].entries()) {
    const answers = [answer];
    network.intercept = ({ body }) => body && answers.pop();
    client.publish(CHANNEL, i);
    await clock.advance(1_000);
  }
  assert.deepEqual([stored(), codes], [range(kept.length), ['forbidden', 'op_reused', 'too_large']]);
});

test('start, completeness, signals, goaway, refusal and deletion reach the subscription', async () => {
  const prepare = (network) => {
    for (const i of range(100)) network.append(CHANNEL, { data: i });
    return { start: { last: 90 } };
  };
  const { clock, network, client, subscription, got, events, lives } = await open({ complete: false }, prepare);
  assert.deepEqual([got, lives], [range(100).slice(10), [false]]);
  network.complete = true;
  network.broadcast(CHANNEL, { type: 'live', channel: CHANNEL, complete: true });
  const signal = subscription.once('signal');
  network.broadcast(CHANNEL, { type: 'signal', channel: CHANNEL, client: 'bob', data: 7 });
  assert.deepEqual([(await signal).data, lives], [7, [false, true]]);

  const { node } = client.state;
  network.broadcast(CHANNEL, { type: 'goaway' });
  await clock.advance(300);
  assert.ok(client.state.node && client.state.node !== node);

  network.intercept = ({ path }) => (path.includes('secret') ? refusal(403, 'forbidden') : undefined);
  const secret = client.subscribe('secret');
  network.broadcast(CHANNEL, { type: 'deleted', channel: CHANNEL });
  await clock.advance(5_000);
  assert.deepEqual([secret.state, events, got.length, network.readers.size], ['refused', ['deleted'], 90, 0]);
});

test('polls learn that distant nodes have answered, and report it once', async () => {
  const { clock, lives } = await open({ holdsBack: true, complete: false, completeAfterMs: 200 });
  await clock.advance(3_000);
  assert.deepEqual(lives, [false, true]);
  await clock.advance(30_000);
  assert.deepEqual(lives, [false, true]);
});

test('a subscription whose requests keep failing is not called live', async () => {
  const { clock, network, subscription } = await open();
  network.intercept = ({ path }) => (path.endsWith('events') ? ofProxy(502) : undefined);
  for (const reader of network.readers) reader.cut();
  await clock.advance(10_000);
  assert.equal(subscription.state, 'waiting');
  network.intercept = () => undefined;
  await clock.advance(4_000);
  assert.equal(subscription.state, 'live');
});

test('a cursor that is too long for the proxy resumes exactly', async () => {
  for (const holdsBack of [false, true]) {
    const prepare = (network) => {
      for (const i of range(150)) network.append(CHANNEL, { origin: `node~${1e7 + i}`, data: i });
    };
    const { clock, network, got, events, subscription } = await open({ holdsBack, urlLengthMax: 4_100 }, prepare);
    await clock.advance(5_000);
    for (const count of holdsBack ? [1, 9, 1] : [1, 30, 1, 200]) {
      for (const reader of network.readers) reader.cut();
      for (const i of range(count)) network.append(CHANNEL, { data: got.length + i });
      await clock.advance(8_000);
    }
    assert.deepEqual([got, events, subscription.state], [range(holdsBack ? 161 : 382), [], 'live']);
  }
});

test('tokens are renewed and replaced; a revoked one is refused', async () => {
  let [issued, isRevoked] = [0, false];
  const check = () => (isRevoked ? 'revoked' : 100);
  const { clock, network, client, events, way } = await open({ check }, { token: () => `t${++issued}` });
  await clock.advance(100_000);
  assert.deepEqual([...network.readers].map(({ token }) => token), ['t2']); // prettier-ignore
  client.setToken(() => 'other');
  await clock.advance(2_000);
  assert.deepEqual([client.client, way(), events], ['ann-other', 'connected http', []]);
  isRevoked = true;
  network.broadcast(CHANNEL, { type: 'error', code: 'unauthorized', message: 'revoked' });
  await clock.advance(5_000);
  assert.deepEqual([way(), client.state.reason, events], ['refused http', 'revoked', ['unauthorized']]);
  const { length } = network.requests;
  await clock.advance(9 * 60_000);
  assert.equal(network.requests.length, length);

  const stripped = await open({ check: () => 'reworded [token_required]' }, { token: 'removed by a proxy' });
  assert.deepEqual(stripped.events, []);

  const expired = await open({ check: () => 'expired [token_expired]' }, { token: 'old' });
  assert.deepEqual([expired.client.state.reason, expired.events], ['expired', ['unauthorized']]);
  assert.equal(expired.client.state.problem, 'token_expired');
});

test("a proxy's 401 or 403 is reported once if the token is the proxy's, and the client returns by itself", async () => {
  for (const status of [401, 403]) {
    const { clock, network, client, events, way } = await open({ handshakes: 'pass', check: () => 10 });
    await clock.advance(70_000);
    Object.assign(network, { handshakes: 'refuse', intercept: () => ofProxy(status) });
    network.last.refuse('the token has expired');
    await clock.advance(200_000);
    assert.deepEqual([client.state.phase, events], ['refused', ['unauthorized']]);
    assert.equal(client.state.reason, `a proxy answers with status ${status}`);
    Object.assign(network, { handshakes: 'pass', intercept: () => undefined });
    client.hurry();
    await clock.advance(100);
    assert.equal(way(), 'connected websocket');
  }
  // This proxy passes nothing but handshakes, and its nodes are down.
  for (const token of [undefined, 'own']) {
    const { clock, network, events } = await open({ handshakes: 'pass', intercept: () => ofProxy(403) }, { token });
    network.handshakes = 'refuse';
    network.last.die(1006);
    await clock.advance(20_000);
    assert.deepEqual(events, ['offline']);
  }
});

test('HTTP goes around no wrapper of the WebSocket, and stays below the encryption', async () => {
  const subclass = ({ WebSocket }) => ({ WebSocket: class extends WebSocket {} });
  const wrapper = ({ WebSocket }) => ({
    WebSocket: class {
      static OPEN = 1;

      constructor(url) {
        return new WebSocket(url);
      }
    },
  });
  const layer = encrypted(await newKey({ crypto: webcrypto }), { crypto: webcrypto });
  for (const [options, transport] of [
    [subclass, 'websocket'],
    [async (network) => subclass(await layer(network)), 'websocket'],
    [wrapper, 'websocket'],
    [{ fallback: false }, 'websocket'],
    [(network) => ({ ...subclass(network), fallback: true }), 'http'],
  ])
    assert.equal((await open({}, options)).client.state.transport, transport);

  const forced = async (network) => ({ ...subclass(await layer(network)), fallback: true });
  for (const options of [layer, forced]) {
    const { clock, network, client, got, stored } = await open({}, options);
    client.publish(CHANNEL, 'secret');
    while (got.length === 0) await clock.advance(1); // encryption takes real time
    assert.deepEqual([got, Object.keys(stored()[0])], [['secret'], ['sealed']]);
    assert.doesNotMatch(JSON.stringify(network.requests), /secret/);
  }
});

test('the channels of all tabs keep three requests open, those that were looked at last', async (context) => {
  const members = new Set();
  class Channel {
    constructor() {
      members.add(this);
    }
    postMessage(data) {
      for (const other of members) if (other !== this) queueMicrotask(() => other.onmessage({ data }));
    }
    close() {
      members.delete(this);
    }
  }
  const { BroadcastChannel } = globalThis;
  Object.assign(globalThis, { location: {}, document: new EventTarget(), BroadcastChannel: Channel });
  context.after(() => Object.assign(globalThis, { location: undefined, document: undefined, BroadcastChannel }));
  const held = new Set();
  const turns = range(8).map((i) => new Turn(() => held.delete(i)));
  const take = async (...numbers) => {
    for (const i of numbers) if (turns[i].take()) held.add(i);
    await settle();
  };
  await take(...range(8)); // at the same moment
  for (const i of range(8)) await take(i);
  assert.equal(held.size, 3);
  const waiting = range(8).filter((i) => !held.has(i));
  for (const hidden of [true, false]) {
    globalThis.document.hidden = hidden;
    await take(waiting[0]);
    assert.deepEqual([held.has(waiting[0]), held.size], [!hidden, 3]);
  }
  turns[waiting[0]].close();
  held.delete(waiting[0]);
  await settle();
  for (const i of waiting.slice(1)) await take(i);
  assert.equal(held.size, 3);

  for (const turn of turns) turn.close();
  const { clock, network, client } = await open();
  const last = range(9).map((i) => client.subscribe(`more_${i}`));
  await clock.advance(3_000);
  for (const { channel } of last) network.append(channel, { data: 1 });
  await clock.advance(1_500);
  assert.deepEqual([network.readers.size, last.map(({ cursor }) => cursor['far~1'])], [3, last.map(() => 1)]);
  client.close();
  assert.equal(members.size, 0);
});

test('at random: each stroke arrives once and own ones keep their order, whatever proxies and nodes do', async () => {
  for (let seed = 1; seed <= Number(process.env.SEEDS ?? 12); ++seed) {
    let state = seed;
    const random = (count) => (state = (state * 48_271) % 2_147_483_647) % count;
    const pick = (...values) => values[random(values.length)];
    const { clock, network, client, subscription, got, events, stored, way } = await open({
      delayMs: () => random(80),
    });
    let [own, others] = [0, 0];
    const steps = [
      () => range(1 + random(5)).forEach(() => client.publish(CHANNEL, own++)),
      () => range(pick(1, 1, 50)).forEach(() => network.append(CHANNEL, { data: `other ${others++}` })),
      () => network.readers.forEach((reader) => reader.cut()),
      () => network.kill(pick(...URLS)),
      () => network.set(pick(...URLS), pick('up', 'up', 'up', 'hang')),
      () => Object.assign(network, { holdsBack: pick(true, false), cutsAfterMs: pick(Infinity, 300, 4_000) }),
      () => client.hurry(),
      () => {
        network.handshakes = pick('pass', 'refuse', 'hang', 'mute');
        if (network.handshakes !== 'pass') network.open.forEach((socket) => socket.die(1006));
      },
    ];
    for (let i = 0; i < 60; ++i) {
      pick(...steps, steps[0], steps[1], steps[4])();
      await clock.advance(pick(0, 20, 300, 3_000));
    }
    for (const url of URLS) network.set(url, 'up');
    await clock.advance(120_000);
    const about = `seed ${seed}`;
    assert.equal(way(), network.handshakes === 'pass' ? 'connected websocket' : 'connected http', about);
    assert.deepEqual([subscription.state, client.state.waiting, got], ['live', 0, stored()], about);
    assert.deepEqual(got.filter(Number.isInteger), range(own), about);
    assert.deepEqual(events.filter((name) => name !== 'offline'), [], about); // prettier-ignore
    client.close();
    await clock.advance(100);
    assert.deepEqual([clock.timers, network.readers.size, network.open.length], [0, 0, 0], about);
  }
});
