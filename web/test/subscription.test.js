import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient, stroke } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';

const CHANNEL = 'drawing_a';
const A = 'ws1~aaaaaaaa';
const B = 'ws2~bbbbbbbb';
const LABEL = '1a2b3c4d~identity';

/** A client that has requested the channel, and the node's side of the connection. */
async function open(options = {}, subscribeOptions) {
  const all = await createClient(options);
  const subscription = all.client.subscribe(CHANNEL, subscribeOptions);
  const got = [];
  const events = [];
  subscription.on('strokes', (strokes) => got.push(...strokes.map(({ origin, seq }) => `${origin} ${seq}`)));
  subscription.on('reset', () => events.push('reset'));
  subscription.on('live', ({ complete }) => events.push(complete ? 'live' : 'live, incomplete'));
  subscription.on('refused', ({ code }) => events.push(code));
  subscription.on('deleted', () => events.push('deleted'));
  const node = {
    get socket() {
      return all.network.last;
    },
    get requests() {
      return all.network.last.of('subscribe');
    },
    async send(...messages) {
      for (const message of messages) all.network.last.take({ channel: CHANNEL, ...message });
      await settle();
    },
    subscribed(mode = 'full', cursor = {}) {
      return this.send({ type: 'subscribed', id: this.requests[this.requests.length - 1].id, mode, cursor });
    },
    strokes(...list) {
      return this.send({ type: 'strokes', strokes: list });
    },
    async reconnect() {
      all.network.last.die(1006);
      await all.clock.advance(100);
    },
  };
  return { ...all, subscription, node, got, events };
}

test('a new subscription requests the whole drawing, then is live', async () => {
  const { node, subscription, got, events } = await open();
  assert.equal(node.requests[0].cursor, undefined);
  await node.subscribed();
  assert.equal(subscription.state, 'replaying');
  await node.strokes(stroke(A, 1), stroke(A, 2), stroke(B, 1));
  await node.send({ type: 'live', cursor: { [A]: 2, [B]: 1 }, complete: true });
  await node.send({ type: 'stroke', ...stroke(A, 3) });
  assert.deepEqual(got, [`${A} 1`, `${A} 2`, `${B} 1`, `${A} 3`]);
  assert.deepEqual(subscription.cursor, { [A]: 3, [B]: 1 });
  assert.equal(subscription.state, 'live');
  assert.equal(subscription.complete, true);
  assert.deepEqual(events, ['live']);
});

test('after a lost connection, it continues at its cursor and emits each stroke once', async () => {
  const { node, got, violations } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1), stroke(A, 2));
  await node.reconnect();
  assert.deepEqual(node.requests[0].cursor, { [A]: 2 });
  await node.subscribed('delta', { [A]: 2 });
  await node.strokes(stroke(A, 3), stroke(B, 1));
  assert.deepEqual(got, [`${A} 1`, `${A} 2`, `${A} 3`, `${B} 1`]);
  assert.deepEqual(violations, []);
});

test('after a connection that was lost before the first answer, the request is the same', async () => {
  const { node } = await open({}, { since: 77 });
  assert.equal(node.requests[0].since, 77);
  await node.reconnect();
  assert.equal(node.requests[0].since, 77);
  assert.equal(node.requests[0].cursor, undefined);
});

test('since and live begin at the cursor of the answer, and continue from it after a lost connection', async () => {
  const { node, got, violations } = await open({}, { live: true });
  assert.equal(node.requests[0].live, true);
  await node.subscribed('live', { [A]: 40 });
  await node.send({ type: 'live', cursor: { [A]: 40 }, complete: true });
  await node.send({ type: 'stroke', ...stroke(A, 41) });
  await node.reconnect();
  assert.deepEqual(node.requests[0].cursor, { [A]: 41 });
  assert.equal(node.requests[0].live, undefined);
  assert.deepEqual(got, [`${A} 41`]);
  assert.deepEqual(violations, []);
});

test('last is asked for until a node answers; then the cursor counts', async () => {
  for (const [last, mode, cursor, seq] of [
    [1, 'last', { [A]: 40 }, 41],
    [0, 'last', { [A]: 41 }, 42],
  ]) {
    const { node, got, violations } = await open({}, { last });
    await node.reconnect();
    assert.equal(node.requests[0].last, last);
    await node.subscribed(mode, cursor);
    await node.strokes(stroke(A, seq));
    await node.reconnect();
    assert.deepEqual([node.requests[0].cursor, node.requests[0].last], [{ [A]: seq }, undefined]);
    assert.deepEqual([got, violations], [[`${A} ${seq}`], []]);
  }
});

test('a history starts at the last strokes, and its further pages follow the cursor', async () => {
  const asked = [];
  const fetch = async (url) => {
    asked.push(decodeURIComponent(new URL(url).search));
    return Response.json({ strokes: [], cursor: { [A]: 7 }, more: asked.length === 1, complete: true });
  };
  const { client } = await createClient({ fetch });
  for (const start of [{ last: 2_000 }, { last: 0 }, { last: 5, cursor: { [A]: 3 } }, { [A]: 4 }, undefined])
    for await (const strokes of client.history('drawing_a', start)) assert.deepEqual(strokes, []);
  const after = (seq) => `?cursor={"${A}":${seq}}`;
  assert.deepEqual(asked, ['?last=2000', after(7), '?last=0', after(3), after(4), '?cursor={}']);
});

test('a repeated stroke is reported and not emitted', async () => {
  const { node, got, violations } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1), stroke(A, 1), stroke(A, 2));
  await node.send({ type: 'stroke', ...stroke(A, 1) });
  assert.deepEqual(got, [`${A} 1`, `${A} 2`]);
  assert.deepEqual(
    violations.map(({ what, origin, seq, due }) => [what, origin, seq, due]),
    [
      ['repeated stroke', A, 1, 2],
      ['repeated stroke', A, 1, 3],
    ],
  );
  assert.equal(node.requests.length, 1, 'no new request is needed');
});

test('after a gap, it emits nothing of that origin and requests the channel again from its cursor', async () => {
  const { node, clock, got, violations } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1), stroke(A, 3), stroke(B, 1));
  assert.deepEqual(got, [`${A} 1`, `${B} 1`]);
  assert.equal(violations.length, 1);
  await clock.advance(1_000);
  assert.equal(node.requests.length, 2);
  assert.deepEqual(node.requests[1].cursor, { [A]: 1, [B]: 1 });
  await node.send({ type: 'stroke', ...stroke(A, 4) });
  assert.equal(violations.length, 1, 'strokes of the earlier request are ignored');
  await node.subscribed('delta', { [A]: 1, [B]: 1 });
  await node.strokes(stroke(A, 2), stroke(A, 3), stroke(A, 4));
  assert.deepEqual(got.slice(2), [`${A} 2`, `${A} 3`, `${A} 4`]);
});

test('a node that breaks its promise repeatedly gets one request a second', async () => {
  const { node, clock } = await open();
  await node.subscribed();
  for (let i = 0; i < 100; ++i) {
    await node.strokes(stroke(A, 5));
    await node.subscribed('delta', {});
    await clock.advance(100);
  }
  assert.ok(node.requests.length <= 13, `${node.requests.length} requests in 10 s`);
  assert.ok(node.requests.length >= 9);
});

test('live twice: incomplete, then complete after the missing strokes', async () => {
  const { node, subscription, events, violations } = await open();
  await node.subscribed();
  await node.send({ type: 'live', cursor: {}, complete: false });
  assert.equal(subscription.complete, false);
  await node.strokes(stroke(B, 1));
  await node.send({ type: 'live', cursor: { [B]: 1 }, complete: true });
  assert.equal(subscription.complete, true);
  assert.deepEqual(events, ['live, incomplete', 'live']);
  assert.deepEqual(violations, []);
});

test('if a node answers a cursor with the whole drawing, reset is emitted first', async () => {
  const { node, events, violations } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1));
  await node.reconnect();
  await node.subscribed('full', {});
  await node.strokes(stroke(A, 1));
  assert.deepEqual(events, ['reset']);
  assert.deepEqual(violations, []);
});

test('a saved cursor gets the label of the channel, and keeps it', async () => {
  const { node, subscription, events } = await open({}, { cursor: { [A]: 1 } });
  await node.subscribed('delta', { [A]: 1, [LABEL]: 0 });
  await node.strokes(stroke(A, 2));
  await node.reconnect();
  assert.deepEqual(node.requests[0].cursor, { [A]: 2, [LABEL]: 0 });
  assert.deepEqual([subscription.cursor, events], [node.requests[0].cursor, []]);
});

test('after a cursor that does not fit, each subscription starts again in its own way', async () => {
  const { client, node, got, events, violations } = await open();
  await node.subscribed('full', { [LABEL]: 0 });
  const news = [];
  const newcomer = client.subscribe(CHANNEL, { live: true });
  newcomer.on('strokes', (strokes) => news.push(...strokes.map(({ origin }) => origin)));
  newcomer.on('reset', () => news.push('reset'));
  await node.subscribed('live', { [LABEL]: 0 });
  await node.strokes(stroke(A, 1), stroke(A, 2));
  await node.reconnect();
  await node.subscribed('full', { [LABEL]: 0 });
  assert.equal(node.requests.at(-1).live, true);
  await node.subscribed('live', { [A]: 1, [LABEL]: 0 });
  assert.deepEqual(node.requests.at(-1).cursor, { [LABEL]: 0 });
  await node.subscribed('delta', { [LABEL]: 0 });
  await node.strokes(stroke(A, 1), stroke(B, 1));
  assert.deepEqual([events, got.slice(2), violations], [['reset'], [`${A} 1`, `${B} 1`], []]);
  assert.deepEqual(news, [A, A, 'reset', B]);
});

test('a cursor that does not fit into a message of this node is left out, also with long node ids', async () => {
  for (const [kib, id, epochs, fits] of [
    [96, 'ws1', 5_000, true],
    [96, 'ws1', 6_000, false],
    [96, 'n'.repeat(32), 2_200, false],
    [512, 'n'.repeat(32), 11_000, true],
    [512, 'n'.repeat(32), 11_500, false],
  ]) {
    const { node, events } = await open({ prepare: ({ limits }) => (limits.message_bytes = kib * 1024) });
    await node.subscribed();
    await node.strokes(...Array.from({ length: epochs }, (_, i) => stroke(`${id}~${String(i).padStart(8, '0')}`, 1)));
    await node.reconnect();
    const [request] = node.requests;
    assert.equal(request.cursor !== undefined, fits, `${epochs} epochs of ${id}`);
    assert.ok(JSON.stringify(request).length <= kib * 1024);
    await node.subscribed(fits ? 'delta' : 'full', request.cursor ?? {});
    assert.deepEqual(events, fits ? [] : ['reset']);
  }
});

test('answers to an earlier request are ignored', async () => {
  const { node, subscription } = await open();
  const first = node.requests[0].id;
  await node.send({ type: 'error', id: first, code: 'unavailable', retry_ms: 10 });
  await node.send({ type: 'subscribed', id: first, mode: 'full', cursor: {} });
  assert.equal(subscription.state, 'waiting');
});

test('after unavailable, the request is repeated after retry_ms; after too_many_channels it is not', async () => {
  const { node, clock, subscription, events } = await open();
  await node.send({ type: 'error', id: node.requests[0].id, code: 'unavailable', message: 'busy', retry_ms: 300 });
  await clock.advance(290);
  assert.equal(node.requests.length, 1);
  await clock.advance(20);
  assert.equal(node.requests.length, 2);
  await node.send({ type: 'error', id: node.requests[1].id, code: 'too_many_channels', message: 'no' });
  await clock.advance(60_000);
  assert.equal(node.requests.length, 2);
  assert.deepEqual(events, ['too_many_channels']);
  assert.equal(subscription.state, 'refused');
});

test('the presence is requested again after rate_limited', async () => {
  const { node, clock } = await open({}, { presence: true });
  await node.subscribed();
  const asked = node.socket.of('presence');
  await node.send({ type: 'error', id: asked[0].id, code: 'rate_limited', message: 'too many', retry_ms: 1_000 });
  await clock.advance(990);
  assert.equal(node.socket.of('presence').length, 1);
  await clock.advance(20);
  assert.equal(node.socket.of('presence').length, 2);
});

test('presence: the list, then the clients that joined and left', async () => {
  const { node, subscription } = await open({}, { presence: true });
  const changes = [];
  subscription.on('presence', (present, { joined, left }) =>
    changes.push(
      [present, joined, left].map((list) => list.map(({ client, node: where }) => `${client}@${where}`).join()),
    ),
  );
  await node.subscribed();
  const [request] = node.socket.of('presence');
  const at = (client, where) => ({ client, node: where });
  await node.send({ type: 'presence', id: request.id, clients: [at('ann', 'ws1'), at('bob', 'ws2')] });
  await node.send({ type: 'presence', joined: [at('bob', 'ws3')], left: [at('bob', 'ws2')] });
  assert.equal(subscription.total, 2);
  await node.send({ type: 'presence', joined: [], left: [], total: 9000 });
  assert.equal(subscription.total, 9000);
  changes.pop();
  await node.send({ type: 'presence', joined: [{ ...at('ann', 'ws1'), name: 'Ann' }], left: [] });
  assert.equal(subscription.present[0].name, 'Ann', 'a new name');
  assert.deepEqual(changes, [
    ['ann@ws1,bob@ws2', 'ann@ws1,bob@ws2', ''],
    ['ann@ws1,bob@ws3', 'bob@ws3', 'bob@ws2'],
    ['ann@ws1,bob@ws3', '', ''],
  ]);
});

test('after unsubscribe, no strokes are emitted', async () => {
  const { node, client, got } = await open();
  await node.subscribed();
  client.unsubscribe(CHANNEL);
  await node.strokes(stroke(A, 1));
  assert.equal(node.socket.of('unsubscribe')[0].channel, CHANNEL);
  assert.deepEqual(got, []);
});

// ---- removals -----------------------------------------------------------------------------------------------------------

test('a gap continues the numbers, at its beginning, in its middle and at its end', async () => {
  const { node, subscription, got, violations } = await open();
  await node.subscribed();
  await node.strokes(
    stroke(A, 1),
    { ...stroke(A, 5), first: 2 },
    { origin: A, first: 4, seq: 8 },
    { origin: B, first: 1, seq: 80, removes: { [A]: [[1, 1]] } },
    { ...stroke(B, 81), first: 81 },
  );
  await node.send({ type: 'stroke', origin: A, first: 9, seq: 9 });
  assert.deepEqual(got, [`${A} 1`, `${A} 5`, `${A} 8`, `${B} 80`, `${B} 81`, `${A} 9`]);
  assert.deepEqual(subscription.cursor, { [A]: 9, [B]: 81 });
  assert.deepEqual(violations, []);
});

test('a gap that leaves out a number, or ends before the cursor, is reported', async () => {
  const { node, clock, got, violations } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1), stroke(A, 2), { origin: A, first: 1, seq: 2 }, { origin: A, first: 4, seq: 9 });
  assert.deepEqual(got, [`${A} 1`, `${A} 2`]);
  assert.deepEqual(
    violations.map(({ what }) => what),
    ['repeated stroke', 'missing stroke'],
  );
  await clock.advance(1_000);
  assert.deepEqual(node.requests[1].cursor, { [A]: 2 });
});

test('restart requests all strokes again, and reset says when they follow', async () => {
  const { node, clock, subscription, events, got } = await open();
  await node.subscribed();
  await node.strokes(stroke(A, 1));
  subscription.restart();
  subscription.restart();
  await clock.advance(1_000);
  assert.equal(node.requests.length, 2);
  assert.equal(node.requests[1].cursor, undefined);
  assert.deepEqual(events, []);
  await node.subscribed();
  await node.strokes(stroke(A, 1));
  assert.deepEqual(events, ['reset']);
  assert.deepEqual(got, [`${A} 1`, `${A} 1`]);
  await node.reconnect();
  assert.deepEqual(node.requests[0].cursor, { [A]: 1 });
});

test('a deleted channel stays closed', async () => {
  const told = await open();
  await told.node.subscribed();
  await told.node.send({ type: 'deleted' });
  const refused = await open();
  await refused.node.send({ type: 'error', id: refused.node.requests[0].id, code: 'deleted', message: 'gone' });
  for (const { node, subscription, client, events, got } of [told, refused]) {
    await node.strokes(stroke(A, 1));
    await node.reconnect();
    assert.deepEqual([node.requests.length, events, got], [0, ['deleted'], []]);
    assert.equal(subscription.state, 'deleted');
    client.unsubscribe(CHANNEL);
    assert.equal(node.socket.of('unsubscribe').length, 0);
  }
});

test('a name that nodes would refuse is refused at once', async () => {
  const { client } = await createClient();
  for (const channel of ['', 'a/b', 'é', 'x'.repeat(129)]) {
    assert.throws(() => client.subscribe(channel), { code: 'bad_channel' });
    assert.throws(() => client.publish(channel, 1), { code: 'bad_channel' });
    assert.throws(() => client.signal(channel, 1), { code: 'bad_channel' });
    await assert.rejects(client.deleteChannel(channel), { code: 'bad_channel' });
  }
  assert.throws(() => client.signal(CHANNEL, 'x'.repeat(70_000)), { code: 'too_large' });
  assert.throws(() => client.signal(CHANNEL, 1, 'a key'), { code: 'bad_message' });
  assert.equal(client.signal('x'.repeat(128), 'x'.repeat(65_534), 'pointer'), true);
  await assert.rejects(createClient({ client: 'x'.repeat(53) }), { code: 'bad_message' });
});

test('presence can be asked for later, also before the channel is open', async () => {
  const { client, node, subscription } = await open();
  const people = [];
  subscription.on('presence', (present) => people.push(present.map(({ client: name }) => name).join()));
  const asked = () => node.socket.of('presence');
  await node.subscribed();
  assert.equal(asked().length, 0);
  client.subscribe(CHANNEL, { presence: true });
  assert.equal(asked().length, 1);
  await node.send({ type: 'presence', id: asked()[0].id, clients: [{ client: 'bob', node: 'ws1' }], total: 1 });
  assert.deepEqual(people, ['bob']);
  const other = client.subscribe('drawing_b');
  client.subscribe('drawing_b', { presence: true });
  assert.equal(asked().length, 1);
  await node.send({ type: 'subscribed', channel: 'drawing_b', id: node.requests.at(-1).id, mode: 'full', cursor: {} });
  assert.equal(other.state, 'replaying');
  assert.deepEqual(
    asked().map(({ channel }) => channel),
    [CHANNEL, 'drawing_b'],
  );
});
