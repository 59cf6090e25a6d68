import assert from 'node:assert/strict';
import { test } from 'node:test';
import { URLS, createClient } from './support/client_fixture.mjs';

const json = (status, body) => new Response(JSON.stringify(body), { status });

/** A client whose HTTP requests `answer` answers. Returns also the requests. */
async function open(answer, options) {
  const requests = [];
  const fetch = async (url, request) => {
    requests.push({ url, ...request });
    return answer(url, request);
  };
  return { ...(await createClient({ fetch, ...options })), requests };
}

test('a file is stored at the node of the connection, with its type and the token', async () => {
  const { client, requests } = await open(() => json(201, { file: 'ab12' }), { token: 't' });
  const image = new Blob(['pixels'], { type: 'image/png' });
  assert.equal(await client.upload('drawing_a', image), 'ab12');
  const [{ url, method, headers, body }] = requests;
  assert.equal(url, `${client.state.url.replace('ws:', 'http:').replace(/ws$/, '')}channels/drawing_a/files`);
  assert.deepEqual([method, body], ['POST', image]);
  assert.deepEqual(headers, { authorization: 'Bearer t' }); // fetch() adds the type of the body
  client.close();
});

test('a file is read from another node when one is dead or busy', async () => {
  const answers = [
    () => Promise.reject(new TypeError('Failed to fetch')),
    () => json(503, { code: 'unavailable', message: 'starting' }),
    () => new Response('pixels', { headers: { 'content-type': 'image/png' } }),
  ];
  const { client, requests } = await open(() => answers.shift()());
  const blob = await client.download('drawing_a', 'ab12');
  assert.deepEqual([blob.type, await blob.text()], ['image/png', 'pixels']);
  assert.equal(new Set(requests.map(({ url }) => new URL(url).host)).size, 3);
  client.close();
});

test('an upload without room names the cause, and tries other nodes only if a store is full', async () => {
  for (const [limit, nodes] of [
    [65_536, 1],
    [undefined, URLS.length],
  ]) {
    const { client, requests } = await open(() => json(507, { code: 'storage_full', message: 'full', limit }));
    const error = await client.upload('drawing_a', new Blob(['photo'])).catch((reason) => reason);
    assert.deepEqual([error.code, error.trouble, error.limit], ['unavailable', 'storage_full', limit]);
    assert.equal(requests.length, nodes);
    client.close();
  }
});

test('while a file is sent, answers of the node may take 6 s', async () => {
  let stored;
  const { client, clock, network } = await open(() => new Promise((resolve) => (stored = resolve)));
  const socket = network.last;
  socket.answers = false;
  const upload = client.upload('drawing_a', new Blob(['photo']));
  await clock.advance(6_000);
  assert.equal(socket.of('ping').length, 1);
  assert.equal(client.state.phase, 'connected');
  socket.take({ type: 'pong' });
  await clock.advance(0);
  stored(json(201, { file: 'ab12' }));
  await upload;
  await clock.advance(6_000);
  assert.notEqual(network.last, socket);
  client.close();
});

test('a program may give a number as the name of a channel', async () => {
  const { client, requests } = await open(() => json(200, { strokes: [], more: false, complete: true }));
  await client.history(/** @type {any} */ (42)).next();
  assert.match(requests[0].url, /\/channels\/42\/strokes/);
  client.close();
});

test('a refusal is not repeated; without any answer the error is unavailable', async () => {
  const refusing = await open(() => json(413, { code: 'too_large', message: '11 MB of 10' }));
  await assert.rejects(refusing.client.upload('drawing_a', new Blob(['x'])), { code: 'too_large' });
  assert.equal(refusing.requests.length, 1);
  refusing.client.close();
  const { client, requests } = await open(() => Promise.reject(new TypeError('Failed to fetch')));
  await assert.rejects(client.download('drawing_a', 'ab12'), { code: 'unavailable' });
  assert.equal(requests.length, URLS.length);
  client.close();
});

test('a load balancer that takes no such files is not asked again; its other errors are temporary', async () => {
  const page = (status) => new Response('<html>', { status });
  const limited = await open(() => page(413), { stay: true });
  await assert.rejects(limited.client.upload('drawing_a', new Blob(['x'])), { code: 'too_large' });
  assert.equal(limited.requests.length, 1);
  limited.client.close();
  const answers = [page(502), page(504), json(201, { file: 'ab12' })];
  const { client } = await open(() => answers.shift());
  assert.equal(await client.upload('drawing_a', new Blob(['x'])), 'ab12');
  client.close();
});

test('a channel is deleted over HTTP', async () => {
  const { client, requests } = await open(() => json(200, { channel: 'drawing_a', deleted: true }));
  await client.deleteChannel('drawing_a');
  assert.match(requests[0].url, /^http:\/\/ws\d\/channels\/drawing_a$/);
  assert.equal(requests[0].method, 'DELETE');
  client.close();
});

test('an answer that is not read leaves no timer, which would keep a process alive', async () => {
  let body;
  const { client, clock } = await open(() => new Response(new ReadableStream({ start: (stream) => (body = stream) })));
  await client.deleteChannel('drawing_a');
  client.close();
  body.enqueue(new TextEncoder().encode('{}'));
  body.close();
  await clock.advance(0);
  assert.equal(clock.timers, 0);
});

test('a history is read page by page, also when a node dies in between', async () => {
  const page = (seq, more) => json(200, { strokes: [{ origin: 'a', seq }], cursor: { a: seq }, more, complete: true });
  const answers = [() => page(1, true), () => Promise.reject(new TypeError('Failed to fetch')), () => page(2, false)];
  const { client, requests } = await open(() => answers.shift()());
  const pages = [];
  for await (const strokes of client.history('drawing_a')) pages.push(strokes);
  assert.deepEqual(pages, [[{ origin: 'a', seq: 1 }], [{ origin: 'a', seq: 2 }]]);
  const cursors = requests.map(({ url }) => new URL(url).searchParams.get('cursor'));
  assert.deepEqual(cursors, ['{}', '{"a":1}', '{"a":1}']);
  client.close();
});

test('a history with removed strokes asks for them on each page, also after a cursor', async () => {
  const page = (seq, more) => json(200, { strokes: [{ origin: 'a', seq }], cursor: { a: seq }, more, complete: true });
  const answers = [() => page(6, true), () => page(7, false)];
  const { client, requests } = await open(() => answers.shift()());
  const seen = [];
  for await (const strokes of client.history('drawing_a', { removed: true, cursor: { a: 5 } })) seen.push(...strokes);
  assert.equal(seen.length, 2);
  const asked = requests.map(({ url }) => Object.fromEntries(new URL(url).searchParams));
  assert.deepEqual(
    asked,
    [5, 6].map((seq) => ({ cursor: `{"a":${seq}}`, removed: '1' })),
  );
  client.close();
});

test('page() fills its number from short pages, past nodes that are dead', async () => {
  const answers = [
    () => json(200, { strokes: [4], before: 'c', complete: true, cursor: { a: 4 } }),
    () => Promise.reject(new TypeError('Failed to fetch')),
    () => json(200, { strokes: [], before: 'b', complete: false }),
    () => json(200, { strokes: [2, 3], before: 'a', complete: true }),
    () => json(200, { strokes: [1], before: null, complete: true }),
  ];
  const { client, requests } = await open(() => answers.shift()());
  const newest = await client.page('chat', { last: 3 });
  assert.deepEqual(newest, { strokes: [2, 3, 4], before: 'a', complete: false, cursor: { a: 4 } });
  assert.deepEqual(await client.page('chat', { last: 3, before: 'a' }), { strokes: [1], before: null, complete: true });
  assert.deepEqual(
    [...new Set(requests.map(({ url }) => new URL(url).search))],
    ['?last=3&plain=1', '?last=2&before=c', '?last=2&before=b', '?last=3&before=a'],
  );
  client.close();
});

test('a call that asks for earlier strokes never returns the newest ones', async () => {
  const { client } = await open(() => json(200, { strokes: [4], cursor: { a: 4 }, more: false, complete: true }));
  await assert.rejects(
    client.history('chat', /** @type {any} */ ({ last: 1, before: 'a' })).next(),
    /unknown option before/,
  );
  client.close();
});

/** A node's answer that arrives at 8 kB a second, and no more after `bytes`. */
function slowAnswer(clock, signal, size, bytes = size) {
  let sent = 0;
  const body = new ReadableStream({
    start: (stream) => signal.addEventListener('abort', () => stream.error(signal.reason)),
    pull: async (stream) => {
      if (sent === size) return stream.close();
      await new Promise((resolve) => sent < bytes && clock.setTimeout(resolve, 1_000));
      sent += 8_000;
      return stream.enqueue(new Uint8Array(8_000));
    },
  });
  return new Response(body);
}

test('a file of 10 MB arrives over a slow line; an upload gets the time for its bytes', async () => {
  const { client, clock, requests } = await open((_, { signal, method }) => {
    if (method)
      return new Promise((resolve) => clock.setTimeout(() => resolve(signal.aborted || json(200, {})), 190_000));
    return slowAnswer(clock, signal, 10_000_000);
  });
  const download = client.download('drawing_a', 'ab12');
  await clock.advance(1_300_000);
  assert.equal((await download).size, 10_000_000);
  const upload = client.upload('drawing_a', new Blob(['x'.repeat(1_500_000)]));
  await clock.advance(200_000);
  await upload;
  assert.equal(requests.length, 2);
  client.close();
});

for (const bytes of [0, 80_000]) {
  test(`a node hangs after ${bytes} bytes of a file: another one is asked, and gets the connection`, async () => {
    const { client, clock, network, requests } = await open((_, { signal }) =>
      requests.length > 1 ? new Response('pixels') : slowAnswer(clock, signal, 10_000_000, bytes),
    );
    await clock.advance(2_000);
    const download = client.download('drawing_a', 'ab12');
    await clock.advance(bytes / 8 + 10);
    const { last } = network;
    last.answers = false;
    client.publish('drawing_a', 1);
    await clock.advance(3_000);
    assert.notEqual(network.last, last);
    await clock.advance(30_000);
    assert.equal(await (await download).text(), 'pixels');
    client.close();
  });
}

test('a node that does not answer in time is left for the next one', async () => {
  const late = () => Promise.reject(new DOMException('timeout', 'TimeoutError'));
  const answers = [late, () => json(200, {})];
  const { client, requests } = await open(() => answers.shift()());
  await client.deleteChannel('drawing_a');
  assert.equal(requests.length, 2);
  client.close();
});
