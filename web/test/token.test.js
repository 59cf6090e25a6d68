import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InkmeshError, sendLeftovers } from '../packages/client/inkmesh.js';
import { createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const CHANNEL = 'drawing_a';
const HOUR_S = 3_600;

/** A function `token` that counts its calls and returns `t1`, `t2` and so on. */
function issuer(prefix = 't') {
  const issue = async () => `${prefix}${++issue.calls}`;
  issue.calls = 0;
  return issue;
}

/** A client, and the events about its access. */
async function open(token, check = () => HOUR_S, options = {}) {
  const all = await createClient({ token, prepare: (network) => (network.check = check), ...options });
  const events = [];
  all.client.on('unauthorized', (error) => events.push(error.message));
  all.client.on('token_failed', (error) => events.push(`failed: ${error.message}`));
  all.client.on('error', ({ message }) => events.push(`error: ${message}`));
  await settle();
  return { ...all, events };
}

const tokens = (network, type = 'hello') =>
  network.attempts.flatMap((socket) => socket.of(type).map((sent) => sent.token));

test('a function is asked before the first connection, and not again while its token is valid', async () => {
  const issue = issuer();
  const { network, clock, client } = await open(issue);
  assert.equal(client.state.phase, 'connected');
  for (let i = 0; i < 3; ++i) {
    await clock.advance(60_000);
    network.last.die(1006);
    await clock.advance(200);
  }
  assert.deepEqual(tokens(network), ['t1', 't1', 't1', 't1']);
  assert.equal(issue.calls, 1);
  client.close();
  assert.equal(clock.timers, 0);
});

test('the token is renewed on the open connection, well before it expires', async () => {
  const issue = issuer();
  const { network, clock, client, events } = await open(issue);
  await clock.advance(0.7 * HOUR_S * 1_000);
  assert.equal(issue.calls, 1);
  await clock.advance(0.1 * HOUR_S * 1_000);
  assert.deepEqual(tokens(network, 'token'), ['t2']);
  await clock.advance(24 * HOUR_S * 1_000);
  assert.ok(issue.calls > 24 && issue.calls < 40, `${issue.calls} tokens a day`);
  assert.equal(network.attempts.length, 1);
  assert.deepEqual(events, []);
  client.close();
});

test('tokens of 5 s and of 10 years are not renewed in a busy loop', async () => {
  for (const [seconds, most] of [
    [5, 13],
    [0, 13],
    [10 * 365 * 24 * HOUR_S, 1],
  ]) {
    // prettier-ignore
    const issue = issuer();
    const { clock, client } = await open(issue, () => seconds);
    await clock.advance(60_000);
    assert.ok(issue.calls <= most, `${seconds} s: ${issue.calls} calls in a minute`);
    client.close();
  }
});

test('if the function fails, it is asked again after growing times, and the last token stays in use', async () => {
  const issue = issuer();
  let down = false;
  const token = async () => {
    const next = await issue();
    if (down) throw new Error('no back end');
    return next;
  };
  let seconds = HOUR_S;
  const { network, clock, client, events } = await open(token, () => seconds);
  down = true;
  await clock.advance(0.8 * HOUR_S * 1_000);
  await clock.advance(300_000);
  assert.ok(issue.calls > 6 && issue.calls < 20, `${issue.calls} calls in 5 min`);
  assert.equal(events[0], 'failed: no back end');
  seconds = 300;
  network.last.die(1006);
  await clock.advance(200);
  assert.equal(client.state.phase, 'connected');
  assert.deepEqual(tokens(network), ['t1', 't1']);
  down = false;
  await clock.advance(250_000);
  assert.equal(tokens(network, 'token').length, 1);
  client.close();
});

test('a function that fails or never answers delays the first connection; hurry asks again', async () => {
  let answer = () => Promise.reject(new Error('offline'));
  const { network, clock, client, events } = await open(() => answer());
  await clock.advance(60_000);
  assert.equal(network.attempts.length, 0);
  assert.ok(events.length > 5 && events.length < 13, `${events.length} calls in a minute`);
  assert.equal(events[0], 'failed: offline');
  answer = () => new Promise(() => {});
  await clock.advance(100_000);
  while (client.state.phase !== 'waiting') await clock.advance(100); // the call without an answer ends
  answer = async () => 'good';
  client.hurry();
  await settle();
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('a string that is refused is not tried again, until the application gives another one', async () => {
  const check = (token) => (token === 'good' ? HOUR_S : 'the token has expired');
  const { network, clock, client, events } = await open('bad', check);
  assert.deepEqual(events, []); // it was refused before the test could listen
  assert.equal(client.state.phase, 'refused');
  assert.equal(client.state.reason, 'the token has expired');
  const { acked } = client.publish(CHANNEL, 1);
  await assert.rejects(acked, new InkmeshError('unauthorized', 'the token has expired'));
  client.hurry();
  await clock.advance(9 * 60_000);
  assert.equal(network.attempts.length, 1);
  client.connect();
  await settle();
  assert.equal(network.attempts.length, 2);
  assert.deepEqual(events, ['unauthorized: the token has expired']);
  client.setToken('good');
  await settle();
  assert.equal(client.state.phase, 'connected');
  assert.equal(client.state.waiting, 1, 'the stroke was kept');
  assert.equal(network.last.of('publish').length, 1);
  client.close();
  assert.equal(clock.timers, 0);
});

test('a function is asked once more after a refusal, then the client stops', async () => {
  const issue = issuer();
  let valid = (token) => token === 't1';
  const { network, clock, client, events } = await open(issue, (token) => (valid(token) ? HOUR_S : 'revoked'));
  await clock.advance(10_000);
  valid = (token) => token === 't2';
  network.last.refuse('revoked');
  await clock.advance(2_100);
  assert.equal(client.state.phase, 'connected');
  assert.deepEqual(tokens(network), ['t1', 't2']);
  await clock.advance(10_000);
  valid = () => false;
  network.last.refuse('revoked');
  await clock.advance(9 * 60_000);
  assert.deepEqual(tokens(network), ['t1', 't2', 't3']);
  assert.deepEqual(events, ['unauthorized: revoked']);
  await clock.advance(3 * HOUR_S * 1_000);
  assert.ok(issue.calls < 25, `${issue.calls} tokens in 3 hours`);
  client.close();
});

test('a client returns after a revocation that covers all tokens of its second', async () => {
  let validFrom = 0;
  let now = () => 0;
  const issue = () => `${Math.floor(now() / 1_000)}`;
  const { network, clock, client, events } = await open(issue, (iat) =>
    Number(iat) >= validFrom ? HOUR_S : 'revoked',
  );
  now = () => clock.now();
  await clock.advance(11_000 - (clock.now() % 1_000));
  validFrom = clock.now() / 1_000 + 1;
  network.last.refuse('revoked');
  await clock.advance(2_100);
  assert.deepEqual([client.state.phase, tokens(network).length, events], ['connected', 2, []]);
  client.close();
});

test('a refusal counts also if a proxy loses the close code', async () => {
  const { network, client, events } = await open('t');
  network.last.take({ type: 'error', code: 'unauthorized', message: 'revoked' });
  await settle();
  network.last.die(1006);
  await settle();
  assert.deepEqual(
    [client.state.phase, client.state.reason, ...events],
    ['refused', 'revoked', 'unauthorized: revoked'],
  );
  client.close();
});

test('a token that is accepted and refused at once ends in the same way', async () => {
  const issue = issuer();
  const { network, clock, client, events } = await open(issue);
  for (let i = 0; i < 100; ++i) {
    network.open.forEach((socket) => socket.refuse('too old'));
    await clock.advance(100);
  }
  assert.equal(issue.calls, 2);
  assert.equal(client.state.phase, 'refused');
  assert.deepEqual(events, ['unauthorized: too old']);
  client.close();
});

test('without a token where one is required, the client stops and says so', async () => {
  const { network, clock, client } = await open(undefined, (token) => (token ? HOUR_S : 'a token is required'));
  await clock.advance(60_000);
  assert.equal(network.attempts.length, 1);
  assert.equal(client.state.reason, 'a token is required');
  client.close();
});

test("when a proxy's token ends, the client connects again, and stops only if that is refused too", async () => {
  let answer = 10;
  const { network, clock, client, events } = await open(undefined, () => answer);
  const { acked } = client.publish(CHANNEL, 1);
  let rejection;
  acked.catch((error) => (rejection = error.code));
  for (const [afterMs, reason, backMs] of [
    [70_000, 'the token has expired', 100],
    [70_000, 'the token has expired', 100],
    [5_000, 'revoked', 2_100],
  ]) {
    await clock.advance(afterMs);
    network.last.refuse(reason);
    await clock.advance(backMs);
    assert.deepEqual([client.state.phase, network.last.of('publish').length], ['connected', 1]);
  }
  assert.deepEqual([network.attempts.length, events, rejection], [4, [], undefined]);
  answer = 'a token is required';
  await clock.advance(70_000);
  network.last.refuse('the token has expired');
  await clock.advance(9 * 60_000);
  assert.deepEqual([network.attempts.length, rejection], [5, 'unauthorized']);
  assert.deepEqual(events, ['unauthorized: a token is required']);
  client.close();
});

test('a forbidden stroke is dropped, and later strokes are sent', async () => {
  const { network, client } = await open('t');
  const refused = [];
  client.on('refused', ({ op }, { code }) => refused.push(`${op} ${code}`));
  const first = client.publish('drawing_other', 1);
  const second = client.publish(CHANNEL, 2);
  await settle();
  const [one, two] = network.last.of('publish');
  network.last.take({ type: 'error', id: one.id, code: 'forbidden', message: 'may not write' });
  network.last.take({ type: 'ack', id: two.id, channel: CHANNEL, origin: 'ws1~1', seq: 1, ts: 1, copies: 1 });
  await assert.rejects(first.acked, { code: 'forbidden' });
  assert.equal((await second.acked).seq, 1);
  assert.equal(client.state.waiting, 0);
  assert.deepEqual(refused, ['1 forbidden']);
  client.close();
});

test('a new token with fewer rights ends a subscription, one with more opens it again', async () => {
  const { network, clock, client } = await open(issuer());
  const subscription = client.subscribe(CHANNEL);
  const refused = [];
  subscription.on('refused', ({ message }) => refused.push(message));
  client.setToken(issuer('fewer'));
  await settle();
  network.last.take({ type: 'error', code: 'forbidden', channel: CHANNEL, message: 'may not read' });
  await settle();
  assert.deepEqual([subscription.state, ...refused], ['refused', 'may not read']);
  await clock.advance(0.7 * HOUR_S * 1_000);
  assert.equal(network.last.of('subscribe').length, 1);
  await clock.advance(0.1 * HOUR_S * 1_000);
  assert.ok(network.last.of('subscribe').length > 1);
  client.close();
});

test('the name that the node makes longer is the name on strokes; the storage keeps the given one', async () => {
  const storage = new MemoryStorage();
  const prepare = (network) => (network.suffix = '0123456789ab');
  const { network, clock, client } = await open('t', undefined, { storage, prepare });
  assert.equal(client.client, 'ann0123456789ab');
  network.last.die(1006);
  await clock.advance(100);
  client.publish(CHANNEL, 1);
  await settle();
  assert.deepEqual(await storage.clients(), ['ann']);
  assert.equal(network.last.of('hello')[0].client, 'ann');
  client.close();
});

test('the status of a node is requested with the token', async () => {
  const asked = [];
  const fetch = async (url, { headers }) => {
    asked.push([url, headers.authorization]);
    return { ok: true, json: async () => ({ nodes: [] }) };
  };
  const { client } = await open(issuer(), undefined, { urls: [], discover: 'http://ws1:8081', fetch });
  assert.deepEqual(asked, [['http://ws1:8081/status', 'Bearer t1']]);
  client.close();
});

test('strokes of closed tabs wait while the token is refused', async () => {
  const storage = new MemoryStorage();
  await storage.put('tab1', { op: 1, channel: CHANNEL, data: 1 });
  const { network, clock, client } = await createClient({ prepare: (net) => (net.check = () => 'expired') });
  const connect = { urls: ['ws://ws1/ws'], WebSocket: network.WebSocket, clock, token: 'old' };
  await sendLeftovers({ storage, connect, locks: null });
  assert.deepEqual(await storage.clients(), ['tab1']);
  client.close();
});

test('a new text of the token is offered on the open connection; one for another person opens a new one', async () => {
  let refusals = 0; // only on the open connection
  const { network, client } = await open('t1', (token) => (token === 'other' && !refusals++ ? 'another user' : HOUR_S));
  client.setToken('t2');
  await settle();
  assert.deepEqual([network.attempts.length, tokens(network, 'token')], [1, ['t2']]);
  client.setToken('other');
  await settle();
  assert.equal(network.attempts.length, 2);
  assert.equal(network.last.of('hello')[0].token, 'other');
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('of two functions, the one that was set last gives the token, also if the other answers later', async () => {
  const { client, network, events } = await open(issuer());
  let answer;
  client.setToken(() => new Promise((resolve) => (answer = resolve)));
  await settle();
  client.setToken(async () => 'second');
  await settle();
  answer('first');
  await settle();
  assert.deepEqual(tokens(network, 'token'), ['second']);
  assert.deepEqual(events, []);
  client.close();
});
