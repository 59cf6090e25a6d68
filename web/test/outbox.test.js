import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InkmeshError } from '../packages/client/inkmesh.js';
import { createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const CHANNEL = 'drawing_a';

async function publishing(options) {
  const all = await createClient(options);
  await all.client.ready;
  const node = {
    get published() {
      return all.network.last.of('publish');
    },
    async ack(message, more = {}) {
      const { id, channel } = message;
      all.network.last.take({ type: 'ack', id, channel, origin: 'ws1~aaaaaaaa', seq: 1, ts: 1, copies: 2, ...more });
      await settle();
    },
    async error(message, code, retryMs, limit) {
      all.network.last.take({ type: 'error', id: message.id, code, message: 'no', retry_ms: retryMs, limit });
      await settle();
    },
    async reconnect() {
      all.network.last.die(1006);
      await all.clock.advance(100);
    },
  };
  return { ...all, node };
}

test('ops count from 1, and an ack removes the publish from the outbox', async () => {
  const { client, node } = await publishing();
  const first = client.publish(CHANNEL, { a: 1 });
  const second = client.publish(CHANNEL, 'text');
  assert.deepEqual([first.op, second.op], [1, 2]);
  assert.equal(client.state.waiting, 2);
  assert.deepEqual(
    node.published.map(({ op, data, retry }) => [op, data, retry]),
    [
      [1, { a: 1 }, undefined],
      [2, 'text', undefined],
    ],
  );
  await node.ack(node.published[0], { seq: 7 });
  const ack = await first.acked;
  assert.equal(ack.seq, 7);
  assert.equal(ack.op, 1);
  assert.equal(client.state.waiting, 1);
});

test('after a reconnect, unacknowledged publishes are sent again in order, as retries', async () => {
  const { client, node } = await publishing();
  for (let i = 1; i <= 3; ++i) client.publish(CHANNEL, i);
  await node.ack(node.published[1]);
  await node.reconnect();
  assert.deepEqual(
    node.published.map(({ op, data, retry }) => [op, data, retry]),
    [
      [1, 1, true],
      [3, 3, true],
    ],
  );
});

test('a publish without a connection is sent later, not as a retry', async () => {
  const { client, network, clock, node } = await publishing();
  network.attempts.forEach(({ url }) => network.kill(url));
  for (const url of client.nodes.map((entry) => entry.url)) network.kill(url);
  await clock.advance(5_000);
  const { acked } = client.publish(CHANNEL, 'offline');
  assert.equal(client.state.waiting, 1);
  for (const { url } of client.nodes) network.set(url, 'up');
  await clock.advance(10_000);
  assert.deepEqual(node.published.map(({ data, retry }) => [data, retry]).slice(0, 1), [['offline', undefined]]);
  await node.ack(node.published[0]);
  await acked;
});

test('without an ack, a publish is repeated as a retry, with growing intervals', async () => {
  const { client, clock, node } = await publishing();
  const { acked } = client.publish(CHANNEL, 1);
  await clock.advance(3_900);
  assert.equal(node.published.length, 1);
  await clock.advance(200);
  assert.equal(node.published.length, 2);
  assert.equal(node.published[1].retry, true);
  await clock.advance(60_000);
  const count = node.published.length;
  assert.ok(count >= 4 && count <= 7, `${count} times in a minute`);
  await node.ack(node.published[0]);
  assert.equal((await acked).op, 1, 'the ack of any repetition counts');
  await clock.advance(60_000);
  assert.equal(node.published.length, count);
});

test('at most 64 publishes are outstanding', async () => {
  const { client, node } = await publishing();
  for (let i = 0; i < 200; ++i) client.publish(CHANNEL, i);
  assert.equal(node.published.length, 64);
  await node.ack(node.published[0]);
  assert.equal(node.published.length, 65);
  assert.equal(node.published[64].data, 64);
});

test('at most 512 KiB are outstanding', async () => {
  const { client, node } = await publishing();
  for (let i = 0; i < 20; ++i) client.publish(CHANNEL, 'x'.repeat(60_000));
  assert.ok(node.published.length < 12, `${node.published.length} outstanding`);
});

for (const code of ['rate_limited', 'unavailable']) {
  test(`${code}: all publishes wait for retry_ms, then are sent`, async () => {
    const { client, clock, node } = await publishing();
    client.publish(CHANNEL, 1);
    await node.error(node.published[0], code, 1_000);
    assert.equal(client.state.trouble, code);
    client.publish(CHANNEL, 2);
    await clock.advance(990);
    assert.equal(node.published.length, 1);
    await clock.advance(300);
    assert.deepEqual(
      node.published.slice(1).map(({ op, retry }) => [op, retry]),
      [
        [1, code === 'unavailable' || undefined], // only then it may have been stored
        [2, undefined],
      ],
    );
    await node.ack(node.published[1]);
    assert.equal(client.state.trouble, undefined);
  });
}

for (const [what, limit] of [
  ['store', undefined],
  ['drawing', 65_536],
]) {
  test(`in a full ${what}, additions wait in their order for the first one, and removals pass them`, async () => {
    const { client, clock, node } = await publishing();
    const sent = (from) => node.published.slice(from).map(({ op }) => op);
    client.publish(CHANNEL, 1);
    await node.error(node.published[0], 'storage_full', 1_000, limit);
    assert.deepEqual([client.state.trouble, client.state.full], ['storage_full', [{ channel: CHANNEL, limit }]]);
    for (let i = 0; i < 100; ++i) client.publish(CHANNEL, 'more than may be outstanding');
    const { op: removal } = client.publish(CHANNEL, undefined, { removes: { 'ws1~aaaaaaaa': [[1, 1]] } });
    await clock.advance(990);
    assert.deepEqual(sent(1), limit ? [removal] : []);
    await clock.advance(300);
    assert.deepEqual(sent(1).sort(), [1, removal]);
    await node.ack(node.published.findLast(({ op }) => op === 1));
    assert.deepEqual([client.state.full, sent(3).slice(0, 3)], [[], [2, 3, 4]]);
  });
}

test('in a frozen drawing all publishes wait for the first one, and no other channel or node is involved', async () => {
  const { client, clock, node, network } = await publishing();
  const refuse = () => {
    const { id } = node.published.at(-1);
    return network.last.take({ type: 'error', id, code: 'rate_limited', problem: 'drawing_frozen', retry_ms: 1_000 });
  };
  client.publish(CHANNEL, 1);
  await refuse();
  client.publish(CHANNEL, undefined, { removes: { 'ws1~aaaaaaaa': [[1, 1]] } });
  client.publish(CHANNEL, 3);
  for (let i = 0; i < 10; ++i) {
    await clock.advance(1_000);
    await refuse();
  }
  assert.deepEqual([client.state.trouble, client.state.full, network.attempts.length], ['drawing_frozen', [], 1]);
  assert.deepEqual(new Set(node.published.map(({ op }) => op)), new Set([1]));
  client.publish('drawing_b', 4);
  await node.ack(node.published.at(-1));
  await clock.advance(1_000);
  await node.ack(node.published.at(-1));
  assert.deepEqual(
    node.published.slice(-4).map(({ op }) => op),
    [4, 1, 2, 3],
  );
});

test('a full drawing delays no other channel, changes no node, and drops a cancelled addition', async () => {
  const { client, clock, node, network } = await publishing();
  const { op } = client.publish(CHANNEL, 1);
  for (let i = 0; i < 10; ++i) {
    await clock.advance(1_000);
    await node.error(node.published.at(-1), 'storage_full', 1_000, 65_536);
  }
  assert.equal(network.attempts.length, 1);
  client.publish('drawing_b', 1);
  assert.equal(node.published.at(-1).channel, 'drawing_b');
  client.cancel(op);
  assert.deepEqual([client.state.waiting, client.state.full], [1, []]);
});

test('a node that accepts nothing is exchanged for another, with growing intervals', async () => {
  const { client, clock, node, network } = await publishing();
  client.publish(CHANNEL, 1);
  const moves = [];
  client.on('state', ({ phase, node: at }) => {
    if (phase === 'connected' && moves[moves.length - 1]?.at !== at) moves.push({ at, ms: clock.now() });
  });
  let answered = 0;
  const full = async () => {
    const { published } = node;
    const last = published[published.length - 1];
    if (last && last.id !== answered) await node.error(last, 'storage_full', 500);
    answered = last?.id;
    await clock.advance(100);
  };
  while (clock.now() < 60_000) await full();
  const [first, second, third] = moves.map(({ ms }) => ms).slice(1);
  assert.ok(first >= 4_000 && first < 6_000, `${first}`);
  assert.ok(second - first >= 8_000 && third - second >= 16_000, `${[first, second, third]}`);
  assert.ok(network.attempts.length <= 5);
  while (node.published[node.published.length - 1].id === answered) await clock.advance(100);
  await node.ack(node.published[node.published.length - 1]);
  assert.equal(client.state.waiting, 0);
});

test('while all nodes refuse publishes for an hour, the client still changes the node every minute', async () => {
  const { client, clock, node, network } = await publishing();
  client.publish(CHANNEL, 1);
  const refuseUntil = async (ms) => {
    while (clock.now() < ms) {
      const last = node.published.at(-1);
      if (last) await node.error(last, 'unavailable', 5_000);
      await clock.advance(5_000);
    }
    return network.attempts.length;
  };
  const before = await refuseUntil(3_600_000);
  const changes = (await refuseUntil(4_200_000)) - before;
  assert.ok(changes >= 8 && changes <= 10, `${changes} in 10 minutes`);
  client.close();
});

for (const code of ['op_reused', 'too_large', 'bad_message', 'forbidden', 'bad_channel']) {
  test(`${code}: the promise rejects, the event refused is emitted, and the publish is not repeated`, async () => {
    const { client, clock, node, network } = await publishing();
    const refused = [];
    client.on('refused', (entry, error) => refused.push([entry.op, entry.data, error.code]));
    const { acked } = client.publish(CHANNEL, 'x');
    const rejected = assert.rejects(acked, (error) => error instanceof InkmeshError && error.code === code);
    await node.error(node.published[0], code);
    await rejected;
    assert.deepEqual(refused, [[1, 'x', code]]);
    await node.reconnect();
    await clock.advance(60_000);
    assert.equal(network.last.of('publish').length, 0);
    assert.equal(client.state.waiting, 0);
  });
}

test('data that is larger than 64 KiB or not JSON is refused at once', async () => {
  const { client, node } = await publishing();
  assert.throws(() => client.publish(CHANNEL, 'é'.repeat(33_000)), { code: 'too_large' });
  assert.throws(() => client.publish(CHANNEL, undefined), { code: 'bad_message' });
  client.publish(CHANNEL, 'x'.repeat(65_534));
  assert.equal(node.published.length, 1);
  assert.equal(node.published[0].op, 1, 'a refused publish uses no op');
});

test('a new page with the same client name sends the old publishes and never reuses an op', async () => {
  const storage = new MemoryStorage();
  const before = await publishing({ storage });
  for (let i = 1; i <= 3; ++i) before.client.publish(CHANNEL, `old ${i}`);
  await before.node.ack(before.node.published[0]);
  before.client.close();
  const after = await publishing({ storage });
  assert.deepEqual(
    after.client.waiting.map(({ op, data }) => [op, data]),
    [
      [2, 'old 2'],
      [3, 'old 3'],
    ],
  );
  assert.deepEqual(
    after.node.published.map(({ op, data, retry }) => [op, data, retry]),
    [
      [2, 'old 2', true],
      [3, 'old 3', true],
    ],
  );
  const { op } = after.client.publish(CHANNEL, 'new');
  assert.ok(op > 3);
  for (const message of after.node.published) await after.node.ack(message);
  await after.clock.advance(1_000);
  assert.deepEqual(await storage.clients(), []);
});

test('the storage forgets acknowledged publishes together, and at once when the page may end', async () => {
  const storage = new MemoryStorage();
  const { client, node, clock } = await publishing({ storage });
  const kept = async () => (await storage.load('ann')).map(({ data }) => data);
  for (const data of ['a', 'b', 'c', 'd', 'e']) client.publish(CHANNEL, data);
  const [a, b, c, d] = node.published;
  for (const message of [a, b]) await node.ack(message);
  assert.equal((await kept()).length, 5);
  await clock.advance(1_000);
  assert.deepEqual(await kept(), ['c', 'd', 'e']);
  for (const message of [c, d]) await node.ack(message);
  client.close();
  assert.deepEqual(await kept(), ['e']);
  assert.equal(clock.timers, 0);
});

test('an acknowledged publish is not sent again when the browser has closed the storage', async () => {
  const storage = new MemoryStorage();
  let lost;
  storage.onLost = (run) => (lost = run);
  const { client, node, clock } = await publishing({ storage });
  client.publish(CHANNEL, 1);
  await node.ack(node.published[0]);
  lost();
  await clock.advance(10);
  assert.deepEqual([client.state.waiting, node.published.length], [0, 1]);
  client.close();
});

test('after a refusal for the rate, the client waits until the node takes many publishes again', async () => {
  const { client, node, clock } = await publishing();
  client.publish(CHANNEL, 1);
  await node.error(node.published[0], 'rate_limited', 50);
  await clock.advance(490);
  assert.equal(node.published.length, 1);
  await clock.advance(20);
  assert.equal(node.published.length, 2);
});

test('all strokes are sent when the storage dies in the middle of a session', async () => {
  const storage = new MemoryStorage();
  const { client, node } = await publishing({ storage });
  const failures = [];
  client.on('storage_failed', (error) => failures.push(error.message));
  for (const call of ['put', 'remove']) storage[call] = () => Promise.reject(new Error('connection lost'));
  for (let i = 0; i < 2_500; ++i) {
    client.publish(CHANNEL, i);
    await node.ack(node.published.at(-1));
  }
  assert.equal(client.state.waiting, 0);
  assert.ok(failures.length > 0);
  client.close();
});

test('a storage that cannot be read is reported, and publishes are still sent', async () => {
  const storage = new MemoryStorage();
  storage.load = () => Promise.reject(new Error('damaged'));
  const failures = [];
  const { client, network } = await createClient({ storage });
  client.on('storage_failed', (error) => failures.push(error.message));
  await client.ready;
  client.publish(CHANNEL, 1);
  assert.equal(network.last.of('publish').length, 1);
});

test('the data of a repeated publish is what it was, also if the application has changed its object', async () => {
  const { client, node } = await publishing();
  const line = { points: [1] };
  client.publish(CHANNEL, line);
  line.points.push(2);
  await node.reconnect();
  assert.deepEqual(node.published[0].data, { points: [1] });
});

test('a failing storage is reported, and publishes are still sent', async () => {
  const storage = new MemoryStorage();
  storage.put = () => Promise.reject(new Error('quota'));
  const failures = [];
  const { client, node } = await publishing({ storage });
  client.on('storage_failed', (error) => failures.push(error.message));
  client.publish(CHANNEL, 1);
  await settle();
  assert.deepEqual(failures, ['quota']);
  assert.equal(node.published.length, 1);
});

test('errors that belong to no request are emitted', async () => {
  const { client, network } = await publishing();
  const errors = [];
  client.on('error', ({ code }) => errors.push(code));
  network.last.take({ type: 'error', code: 'rate_limited', message: 'signals' });
  await settle();
  assert.deepEqual(errors, ['rate_limited']);
});

// ---- removals -----------------------------------------------------------------------------------------------------------

const REMOVES = { 'ws1~aaaaaaaa': [[43, 43], [50, 61]] }; // prettier-ignore

/** The texts of all publishes on the current connection, without what differs when they are repeated. */
const publishTexts = ({ last }) =>
  last.texts
    .filter((text) => text.includes('"type":"publish"'))
    .map((text) => text.replace(/"id":\d+/, '').replace('"retry":true,', ''));

test('a publish can remove strokes, with data or without, and every repetition has the same text', async () => {
  const storage = new MemoryStorage();
  const before = await publishing({ storage });
  before.client.publish(CHANNEL, undefined, { removes: REMOVES });
  before.client.publish(CHANNEL, { moved: 'é' }, { removes: REMOVES });
  assert.deepEqual(
    before.node.published.map(({ op, data, removes }) => [op, data, removes]),
    [
      [1, undefined, REMOVES],
      [2, { moved: 'é' }, REMOVES],
    ],
  );
  assert.ok(!('data' in before.node.published[0]));
  const texts = publishTexts(before.network);
  assert.equal(texts.length, 2);
  before.client.close();
  const after = await publishing({ storage });
  assert.deepEqual(
    after.client.waiting.map(({ op, data, removes }) => [op, data, removes]),
    [
      [1, undefined, REMOVES],
      [2, { moved: 'é' }, REMOVES],
    ],
  );
  assert.deepEqual(publishTexts(after.network), texts);
  await after.node.ack(after.node.published[0]);
  assert.equal(after.client.state.waiting, 1);
});

test('removes that are too long are refused at once', async () => {
  const { client, node } = await publishing();
  const long = (count) => ({ removes: { a: Array.from({ length: count }, (_, i) => [1_000 + 2 * i, 1_000 + 2 * i]) } });
  assert.throws(() => client.publish(CHANNEL, undefined, long(5_000)), { code: 'too_large' });
  assert.throws(() => client.publish(CHANNEL, 'x'.repeat(60_000), long(3_500)), { code: 'too_large' });
  client.publish(CHANNEL, 'x'.repeat(40_000), long(3_500));
  assert.deepEqual(
    node.published.map(({ op }) => op),
    [1],
  );
});

test('an ack that says removed settles the publish, and the application learns it', async () => {
  const { client, node } = await publishing();
  const acks = [];
  client.on('ack', ({ op }, { removed, seq }) => acks.push([op, removed, seq]));
  const { acked } = client.publish(CHANNEL, 1);
  await node.ack(node.published[0], { removed: true, origin: undefined, seq: undefined });
  assert.equal((await acked).removed, true);
  assert.deepEqual(acks, [[1, true, undefined]]);
  assert.equal(client.state.waiting, 0);
});

test('a cancelled publish that was never sent is dropped, also from the storage', async () => {
  const storage = new MemoryStorage();
  const { client, network, clock, node } = await publishing({ storage });
  for (const { url } of client.nodes) network.kill(url);
  await clock.advance(100);
  const { op, acked } = client.publish(CHANNEL, 'mistake');
  client.publish(CHANNEL, 'fine');
  assert.equal(client.cancel(op), true);
  assert.equal((await acked).removed, true);
  assert.equal(client.cancel(op), false);
  for (const { url } of client.nodes) network.set(url, 'up');
  await clock.advance(10_000);
  assert.deepEqual([...new Set(node.published.map(({ data }) => data))], ['fine']);
  assert.deepEqual(
    (await storage.load('ann')).map(({ data }) => data),
    ['fine'],
  );
});

test('a cancelled publish that may be stored is removed when its number is known, also after a reload', async () => {
  const storage = new MemoryStorage();
  const before = await publishing({ storage });
  const { op } = before.client.publish(CHANNEL, 'mistake');
  assert.equal(before.client.cancel(op), true);
  before.client.close();
  const { client, node } = await publishing({ storage });
  assert.deepEqual(
    client.waiting.map(({ data, cancelled }) => [data, cancelled]),
    [['mistake', true]],
  );
  await node.ack(node.published[0], { origin: 'ws2~bbbbbbbb', seq: 9 });
  const removal = node.published[1];
  assert.deepEqual(removal.removes, { 'ws2~bbbbbbbb': [[9, 9]] });
  assert.ok(removal.op > op && !('data' in removal));
  await node.ack(removal);
  assert.equal(client.state.waiting, 0);
  assert.equal(node.published.length, 2);
});

test('a cancelled publish that somebody else removed needs no removal', async () => {
  const { client, node } = await publishing();
  client.cancel(client.publish(CHANNEL, 'mistake').op);
  await node.ack(node.published[0], { removed: true, origin: undefined, seq: undefined });
  assert.equal(node.published.length, 1);
  assert.equal(client.state.waiting, 0);
});

// ---- deleting a channel -------------------------------------------------------------------------------------------------

test('all publishes to a deleted channel are refused at once', async () => {
  for (const news of ['error', 'deleted']) {
    const { client, network, node } = await publishing();
    const refused = [];
    client.on('refused', ({ op }, { code }) => refused.push([op, code]));
    for (let i = 1; i <= 3; ++i) client.publish(CHANNEL, i);
    const { acked } = client.publish('drawing_b', 'other');
    if (news === 'error') await node.error(node.published[0], 'deleted');
    else network.last.take({ type: 'deleted', channel: CHANNEL });
    await settle();
    assert.deepEqual(refused, [[1, 'deleted'], [2, 'deleted'], [3, 'deleted']]); // prettier-ignore
    await node.ack(node.published[3]);
    assert.equal((await acked).op, 4);
  }
});

test('the error of a publish to a deleted channel says what was deleted', async () => {
  const { client, network } = await publishing();
  const { acked } = client.publish(CHANNEL, 1);
  network.last.take({ type: 'deleted', channel: CHANNEL });
  await assert.rejects(acked, new InkmeshError('deleted', `${CHANNEL} was deleted`));
  client.close();
});

// ---- what a page that ends would lose -------------------------------------------------------------------------------------

test('the state says how many publishes are neither acknowledged nor in the storage', async () => {
  const without = await publishing();
  without.client.publish(CHANNEL, 1);
  assert.equal(without.client.state.unkept, 1);
  await without.node.ack(without.node.published[0]);
  assert.equal(without.client.state.unkept, 0);
  const { client } = await publishing({ storage: new MemoryStorage() });
  client.publish(CHANNEL, 1);
  await settle();
  assert.deepEqual([client.state.waiting, client.state.unkept], [1, 0]);
});

test('a storage that fails for a while gets what it lacks', async () => {
  const storage = new MemoryStorage();
  const { put } = storage;
  storage.put = () => Promise.reject(new Error('quota'));
  const { client, clock } = await publishing({ storage });
  client.publish(CHANNEL, 1);
  client.publish(CHANNEL, 2);
  await clock.advance(60_000);
  assert.equal(client.state.unkept, 2);
  storage.put = put;
  await clock.advance(10_000);
  assert.equal(client.state.unkept, 0);
  assert.equal((await storage.load('ann')).length, 2);
  client.close();
  assert.equal(clock.timers, 0);
});

test('a storage that was emptied gets all waiting publishes again', async () => {
  const storage = new MemoryStorage();
  let lost;
  storage.onLost = (run) => (lost = run);
  const { client, clock } = await publishing({ storage });
  const { op } = client.publish(CHANNEL, 1);
  await settle();
  await storage.remove('ann', op);
  lost();
  await clock.advance(0);
  assert.equal((await storage.load('ann')).length, 1);
  client.close();
});

test('publishes of an earlier page are sent when a slow storage answers at last', async () => {
  const storage = new MemoryStorage();
  await storage.put('ann', { op: 3, channel: CHANNEL, data: 'old' });
  const { load } = storage;
  storage.load = () => Promise.reject(new Error('no answer'));
  const { client, clock, node } = await publishing({ storage });
  storage.load = load;
  await clock.advance(10_000);
  assert.deepEqual([...new Set(node.published.map(({ data }) => data))], ['old']);
  client.close();
});

test('after close(), a storage that fails is left alone', async () => {
  const fail = () => Promise.reject(new Error('quota'));
  const { client, clock } = await createClient({ storage: { load: fail, put: fail, remove: fail, clients: fail } });
  let failures = 0;
  client.on('storage_failed', () => ++failures);
  client.publish(CHANNEL, 1);
  client.close();
  await clock.advance(60_000);
  assert.deepEqual([clock.timers, failures], [0, 1]);
});
