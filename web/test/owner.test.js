// Waiting publishes belong to the person who made them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Editor, open, sendLeftovers } from '../packages/client/inkmesh.js';
import { claimName } from '../packages/client/identity.js';
import { IndexedDbStorage } from '../packages/client/storage.js';
import { URLS, createClient, stroke } from './support/client_fixture.mjs';
import { FakeBrowser } from './support/fake_indexed_db.mjs';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const CHANNEL = 'drawing_a';
const tokenOf = (claims) => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x`;
const [ANN, BOB] = ['änn', 'bob'].map((sub) => tokenOf({ sub }));

/** A browser. Its pages have no connection until goOnline(). */
function browser() {
  const storage = Object.assign(new MemoryStorage(), { lastOwner: undefined });
  const load = async (options) => {
    const prepare = (network) => URLS.forEach((url) => network.set(url, 'refuse'));
    const { client, network, clock } = await createClient({ storage, prepare, ...options });
    await client.ready;
    const editor = new Editor(client, CHANNEL);
    return {
      ...{ client, network, clock, editor },
      shown: () => editor.waiting.map(({ data }) => data),
      /** By the token of the connection, or else by the suffix that a proxy's token gives. */
      sent: () =>
        network.attempts.flatMap((socket) => socket.of('publish').map(({ data }) => [socket.sent[0].token, data])),
      async goOnline(suffix = '') {
        network.suffix = suffix;
        for (const url of URLS) network.set(url, 'up');
        await clock.advance(4_000);
      },
    };
  };
  return { storage, load };
}

const unique = (list) => [...new Set(list.map((one) => JSON.stringify(one)))].map((one) => JSON.parse(one));

for (const [kind, given] of Object.entries({ string: (token) => token, function: (token) => async () => token })) {
  test(`setToken() with the ${kind} of another user hides the last one's work and her undo, until she is back`, async () => {
    const page = await browser().load({ token: given(ANN) });
    page.editor.draw('of Ann');
    page.client.setToken(given(BOB));
    page.editor.draw('of Bob');
    await settle();
    assert.deepEqual([page.shown(), page.client.state.waiting], [['of Bob'], 1]);
    await page.goOnline();
    assert.deepEqual(unique(page.sent()), [[BOB, 'of Bob']]);
    page.client.setToken(given(ANN));
    await settle();
    assert.deepEqual([page.shown(), page.editor.canUndo], [['of Ann'], false]);
    assert.deepEqual(unique(page.sent()), [[BOB, 'of Bob'], [ANN, 'of Ann']]); // prettier-ignore
  });

  test(`a page with the ${kind} of another user leaves the last one's work in the storage`, async () => {
    const { load } = browser();
    const first = await load({ token: given(ANN) });
    first.editor.draw('of Ann');
    first.client.close();
    for (const [token, wanted] of [[BOB, []], [undefined, []], [ANN, ['of Ann']]]) {
      const page = await load({ token: token ? given(token) : async () => undefined });
      assert.deepEqual(page.shown(), wanted);
      await page.goOnline(token ? '' : 'anonymous');
      assert.deepEqual(unique(page.sent()), wanted.map((data) => [token, data]));
      page.client.close();
    } // prettier-ignore
  });
}

test('a function that gives another user at a renewal ends the connection of the last one', async () => {
  let token = ANN;
  const page = await browser().load({ token: () => token });
  page.network.check = () => 100;
  await page.goOnline();
  token = BOB;
  await page.clock.advance(90_000);
  page.editor.draw('of Bob');
  assert.deepEqual(page.sent(), [[BOB, 'of Bob']]);
});

test("what is drawn while no token can be fetched is the last person's", async () => {
  const { load } = browser();
  (await load({ token: ANN })).client.close();
  for (const endsSoon of [true, false]) {
    let token = () => Promise.reject(new Error('offline'));
    let page = await load({ token: () => token() });
    page.editor.draw('of Ann');
    if (!endsSoon) await page.clock.advance(6_000);
    token = () => BOB;
    if (endsSoon) {
      page.client.close();
      page = await load({ token });
    }
    await page.goOnline();
    await page.clock.advance(10_000);
    assert.deepEqual([page.client.state.phase, page.sent(), page.shown()], ['connected', [], []]);
    page.client.setToken(ANN);
    await settle();
    assert.deepEqual(unique(page.sent()), [[ANN, 'of Ann']]);
    page.client.close();
  }
});

test('what is drawn before the first login is sent after it', async () => {
  const page = await browser().load({ token: async () => undefined });
  page.editor.draw('early');
  page.client.setToken(BOB);
  await page.goOnline();
  assert.deepEqual(unique(page.sent()), [[BOB, 'early']]);
});

test('where a proxy adds the token, the name that nodes give tells people apart', async () => {
  const { load } = browser();
  const first = await load();
  await first.goOnline('annsuffix');
  first.editor.draw('of Ann');
  first.client.close();
  const second = await load();
  second.editor.draw('of Bob');
  await second.goOnline('bobsuffix');
  assert.deepEqual([unique(second.sent()), second.shown()], [[[null, 'of Bob']], ['of Bob']]);
  second.client.close();
  const third = await load();
  await third.goOnline('annsuffix');
  assert.deepEqual(unique(third.sent()), [[null, 'of Ann']]);
});

test('a link that was reset is another link, but a renewed token without a user is the same visitor', async () => {
  const link = (iat) => tokenOf({ jti: 'edit', iat, inkmesh_by: 'maker' });
  for (const [before, after, wanted] of [
    [link(1), link(2), []],
    [link(1), link(1), ['drawn']],
    [tokenOf({ jti: 'a' }), tokenOf({ jti: 'b' }), ['drawn']],
  ]) {
    const { load } = browser();
    const first = await load({ token: before });
    await first.goOnline('nobody');
    first.editor.draw('drawn');
    first.client.close();
    const page = await load({ token: after });
    await page.goOnline('nobody');
    assert.deepEqual(unique(page.sent().map(([, data]) => data)), wanted);
  }
});

test('publishes of release 1.0.0 go out only under the name that they have', async () => {
  const { storage, load } = browser();
  await storage.put('ann', { op: 1, channel: CHANNEL, data: 'of Ann', client: 'annannsuffix' });
  for (const [token, suffix, wanted] of [[BOB, 'bobsuffix', []], [ANN, 'annsuffix', [[ANN, 'of Ann']]]]) {
    const page = await load({ token });
    await page.goOnline(suffix);
    assert.deepEqual(unique(page.sent()), wanted);
    page.client.close();
  } // prettier-ignore
});

for (const owner of [undefined, 'suffix guestsuffix1']) {
  test(`a guest's publishes ${owner ? 'with' : 'without'} an owner go out after nodes have begun to hash her name`, async () => {
    const { storage, load } = browser();
    await storage.put('ann', { op: 1, channel: CHANNEL, data: 'of a guest', client: 'annguestsuffix1', owner });
    await storage.put('ann', { op: 2, channel: CHANNEL, data: 'of Bob', client: 'annbobssuffix12' });
    const page = await load({});
    page.network.hash = '0123456789abcdef0123';
    await page.goOnline('guestsuffix1');
    assert.deepEqual(unique(page.sent().map(([, data]) => data)), ['of a guest']);
  });
}

test('a new tab sends what an open tab has parked for its person, and nothing else of that tab', async () => {
  const { storage, load } = browser();
  const release = await claimName('ann');
  const page = await load({ token: ANN });
  page.editor.draw('of Ann');
  page.client.setToken(BOB);
  page.editor.draw('of Bob');
  await settle();
  for (const [token, wanted] of [[BOB, []], [ANN, ['of Ann']]]) {
    const { network, clock, client } = await createClient({ client: 'other', token });
    const sending = sendLeftovers({ storage, page: client, connect: { urls: URLS, WebSocket: network.WebSocket, clock, token } });
    await settle();
    assert.deepEqual(network.attempts.flatMap((socket) => socket.of('publish').map(({ data }) => data)), wanted);
    client.close();
    await sending;
  } // prettier-ignore
  release();
});

for (const isRefused of [false, true]) {
  test(`the next person does not wait for a closed tab's work that ${isRefused ? 'was refused' : 'is being sent'}`, async () => {
    const { storage, load } = browser();
    const closed = await load({ token: ANN });
    closed.editor.draw('of Ann');
    closed.client.close();
    const { network, clock, client } = await createClient({ client: 'other', token: ANN });
    if (isRefused) network.check = (token) => (token === ANN ? 'expired' : undefined);
    const sending = sendLeftovers({ storage, page: client, connect: { urls: URLS, WebSocket: network.WebSocket, clock, token: ANN } });
    await clock.advance(100);
    assert.equal(client.state.waiting, 1);
    client.setToken(BOB);
    await sending;
    assert.equal(client.state.waiting, 0);
    assert.equal((await storage.load('ann')).length, 1);
  }); // prettier-ignore
}

test("a token for one drawing does not drop what waits for the person's other drawing", async () => {
  const { storage, load } = browser();
  const first = await load({ token: ANN });
  first.client.publish('drawing_other', 'elsewhere');
  first.editor.draw('here');
  first.client.close();
  const page = await load({ token: ANN });
  await page.goOnline();
  for (const { id } of page.network.last.of('publish'))
    page.network.last.take({ type: 'error', id, code: 'forbidden', message: 'no right' });
  await page.clock.advance(2_000);
  assert.equal(page.client.state.waiting, 0);
  assert.deepEqual((await storage.load('ann')).map(({ data }) => data), ['elsewhere']); // prettier-ignore
});

test('an Editor says that its channel or its token is refused', async () => {
  const page = await browser().load({ token: ANN });
  await page.goOnline();
  const refusals = [];
  page.editor.on('refused', ({ code, message }) => refusals.push([code, message]));
  const { id } = page.network.last.of('subscribe')[0];
  page.network.last.take({ type: 'error', id, code: 'forbidden', message: 'no right' });
  await settle();
  page.network.last.refuse('revoked');
  await settle();
  assert.deepEqual(refusals, [['forbidden', 'forbidden: no right'], ['unauthorized', 'unauthorized: revoked']]); // prettier-ignore
});

test('a stroke that has arrived while another user was there waits no longer after its acknowledgement', async () => {
  const page = await browser().load({ token: ANN });
  const [op] = page.editor.draw('of Ann');
  page.client.setToken(BOB);
  await page.goOnline('b');
  const number = { origin: 'ws1~aaaaaaaa', seq: 1 };
  const { id } = page.network.last.of('subscribe').at(-1);
  page.network.last.take({ type: 'subscribed', id, channel: CHANNEL, mode: 'full', cursor: {} });
  page.network.last.take({ type: 'stroke', channel: CHANNEL, ...number, ts: 1, client: 'anna', op, data: 'of Ann' });
  await settle();
  page.network.suffix = 'a';
  page.client.setToken(ANN);
  await settle();
  page.network.last.take({ type: 'ack', id: page.network.last.of('publish')[0].id, channel: CHANNEL, ...number });
  await settle();
  assert.deepEqual([page.shown(), page.editor.strokes.length], [[], 1]);
});

test("without a connection, the next user sees a shape where it was before the last one's move", async () => {
  const { client } = await browser().load({ token: ANN });
  const editor = new Editor(client, CHANNEL, { copy: { cursor: { 'ws1~a': 1 }, strokes: [stroke('ws1~a', 1)] } });
  editor.replace(editor.strokes[0], 'moved');
  assert.deepEqual(editor.strokes, []);
  client.setToken(BOB);
  await settle();
  assert.deepEqual([editor.strokes.map(({ data }) => data), editor.waiting], [[{ n: 1 }], []]);
});

test('the browser keeps no name of its last user', async (t) => {
  const kept = new Map();
  globalThis.localStorage = { getItem: (key) => kept.get(key), setItem: (key, value) => kept.set(key, value) };
  t.after(() => delete globalThis.localStorage);
  const storage = new MemoryStorage();
  const _memory = new IndexedDbStorage('carol@example.org');
  await createClient({ storage, _memory, token: tokenOf({ sub: 'carol@example.org' }) });
  assert.equal(kept.size, 1);
  assert.doesNotMatch([...kept].join(), /carol/);
});

test("where a proxy adds the token, a drawing's copy is shown only to the user who has read it", async () => {
  new FakeBrowser().install();
  const visit = async (suffix) => {
    const [network, clock] = [Object.assign(new FakeNetwork(), { suffix }), new FakeClock()];
    const editor = await open(CHANNEL, { urls: URLS, WebSocket: network.WebSocket, clock, fetch: assert.fail });
    await settle();
    return { editor, socket: network.last };
  };
  const { editor, socket } = await visit('annsuffix');
  const { id } = socket.of('subscribe')[0];
  socket.take({ type: 'subscribed', id, channel: CHANNEL, mode: 'full', cursor: {} });
  socket.take({ type: 'stroke', channel: CHANNEL, ...stroke('ws1~aaaaaaaa', 1) });
  await settle();
  editor.client.close();
  for (const [suffix, count] of [['annsuffix', 1], ['bobsuffix', 0]]) {
    await settle();
    const next = (await visit(suffix)).editor;
    next.client.close();
    assert.equal(next.strokes.length, count, suffix);
  } // prettier-ignore
});
