import assert from 'node:assert/strict';
import { createHash, webcrypto as crypto } from 'node:crypto';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Editor, InkmeshClient, open } from '../packages/client/inkmesh.js';
import { encrypted, newKey } from '../packages/encrypted/index.js';
import { readKey } from '../packages/encrypted/key.js';
import { Sealer } from '../packages/encrypted/sealer.js';
import { Strokes } from '../packages/encrypted/strokes.js';
import { URLS, createClient } from './support/client_fixture.mjs';
import { FakeCluster } from './support/fake_cluster.mjs';
import { FakeClock } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';

const SECRET = 'the plan is secret';
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');

let cluster;
before(async () => (cluster = await new FakeCluster().start([0, 0])));
after(() => cluster.stop());

/** Opens an encrypted drawing. `unread`: the last report about strokes that cannot be read. */
async function person(channel, key, options = {}) {
  const opened = { unread: undefined };
  const layer = encrypted(key, { crypto, unread: (unread) => (opened.unread = unread) });
  const discover = `http://${cluster.nodes[0].address}`;
  opened.drawing = await open(channel, { discover, WebSocket, layer, presence: true, ...options });
  return opened;
}

const dataOf = (drawing) => [...drawing.strokes, ...drawing.waiting].map(({ data }) => data);

async function until(what, isTrue) {
  for (let i = 0; i < 500; ++i) {
    if (isTrue()) return;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`waited for: ${what}`);
}

test('a key that lost or changed a letter on its way is refused, with the reason', async () => {
  const key = await newKey({ crypto });
  assert.match(key, /^[\w-]{48}$/);
  assert.notEqual(await newKey({ crypto }), key);
  await encrypted(key, { crypto }).ready;
  const changed = key.replace(/[a-z]/, (letter) => letter.toUpperCase());
  for (const bad of ['', key.slice(0, -1), key.slice(0, 20), `${key}.`, changed, '%%%', `${key}AAAA`]) {
    await assert.rejects(encrypted(bad, { crypto }).ready, { code: 'bad_key' }, bad);
  }
  await assert.rejects(encrypted(key, { crypto: {} }).ready, { code: 'no_crypto', message: /HTTPS/ });
});

test('people with the key draw together, undo and see names and signals; nodes can read none of it', async () => {
  const key = await newKey({ crypto });
  const ann = await person('drawing_all', key, { name: 'Ann Secretname', color: '#c92a2a' });
  const bob = await person('drawing_all', key, { name: 'Bob '.repeat(20) });
  const texts = [];
  const { append } = cluster;
  cluster.append = function (name, stroke) {
    texts.push(JSON.stringify(stroke));
    return append.call(this, name, stroke);
  };
  ann.drawing.draw({ text: SECRET, image: null }, [1, 2, 3]);
  await until('bob has both', () => bob.drawing.strokes.length === 2);
  assert.deepEqual(dataOf(bob.drawing), [{ text: SECRET, image: null }, [1, 2, 3]]);
  bob.drawing.erase([bob.drawing.strokes[0]]);
  await until('ann sees it', () => ann.drawing.strokes.length === 1);
  bob.drawing.undo();
  await until('ann has it again', () => ann.drawing.strokes.length === 2);
  const signal = bob.drawing.subscription.once('signal');
  await until('both are there', () => ann.drawing.subscription.present.length === 2);
  ann.drawing.client.signal('drawing_all', { pointer: [1, 2] });
  assert.deepEqual((await signal).data, { pointer: [1, 2] });
  const names = ann.drawing.subscription.present.map(({ name }) => name).sort();
  assert.deepEqual(names, ['Ann Secretname', 'Bob '.repeat(11)], 'nodes take names of 100 bytes');
  const looks = JSON.stringify(cluster.present('drawing_all'));
  assert.ok(texts.length >= 4);
  for (const text of [...texts, looks]) assert.doesNotMatch(text, /secret|plan|Ann|Bob |pointer/);
  cluster.append = append;
  for (const { drawing } of [ann, bob]) drawing.client.close();
});

test('another key is noticed when the board opens, and a program that does not encrypt is told apart', async () => {
  const [key, other] = [await newKey({ crypto }), await newKey({ crypto })];
  const ann = await person('drawing_keys', key);
  ann.drawing.draw({ text: SECRET });
  await until('it is stored', () => ann.drawing.client.state.waiting === 0);
  const eve = await person('drawing_keys', other);
  await until('eve is told', () => eve.unread?.wrongKey);
  assert.deepEqual([eve.unread, dataOf(eve.drawing)], [{ wrongKey: true, otherKey: false, sealed: 1, plain: 0 }, []]);
  eve.drawing.draw({ text: 'of eve' });
  cluster.append('drawing_keys', { origin: 'ws9~x', client: 'old', op: 1, data: { text: 'readable' } });
  await until('ann is told of both', () => ann.unread?.sealed === 1 && ann.unread.plain === 1);
  assert.deepEqual([ann.unread.wrongKey, dataOf(ann.drawing)], [false, [{ text: SECRET }]]);
  const bob = await person('drawing_keys', key);
  await until('bob has the stroke', () => bob.drawing.strokes.length === 1 && bob.unread?.plain === 1);
  assert.equal(bob.unread.wrongKey, false);
  for (const { drawing } of [ann, bob, eve]) drawing.client.close();
});

test('two people with different keys on an empty board: both are told, also after a reload, until they have one key', async () => {
  const [key, other] = [await newKey({ crypto }), await newKey({ crypto })];
  const ann = await person('drawing_first', key, { client: 'ann' });
  const eve = await person('drawing_first', other, { client: 'eve' });
  for (const { drawing } of [ann, eve]) await until('live', () => drawing.subscription.state === 'live');
  ann.drawing.draw({ text: SECRET });
  await until('eve is told', () => eve.unread);
  assert.deepEqual(eve.unread, { wrongKey: true, otherKey: false, sealed: 1, plain: 0 });
  await until('it is stored', () => ann.drawing.waiting.length === 0);
  assert.equal(ann.unread, undefined);
  eve.drawing.draw({ text: 'of eve' });
  await until('ann is told', () => ann.unread);
  assert.deepEqual(
    ann.unread,
    { wrongKey: false, otherKey: true, sealed: 1, plain: 0 },
    'she goes on with what she has',
  );
  ann.drawing.client.close();

  const again = await person('drawing_first', key, { client: 'ann' });
  await until('she is told again', () => again.unread?.otherKey);
  const bob = await person('drawing_first', key);
  bob.drawing.draw('of bob');
  await until('she sees bob', () => again.unread.otherKey === false);
  assert.deepEqual([again.unread.sealed, eve.unread.wrongKey], [1, true]);
  for (const { drawing } of [again, bob, eve]) drawing.client.close();
});

test('Editors share an encrypted client, and each unreadable stroke counts until it is removed from its own channel', async () => {
  const plain = (channel, op, more) => cluster.append(channel, { origin: 'bot~1', client: 'bot', op, ...more });
  const ann = await person('drawing_shared', await newKey({ crypto }));
  const { client } = ann.drawing;
  ann.drawing.draw(SECRET);
  for (const channel of ['drawing_shared', 'drawing_beside']) plain(channel, 1, { data: 'plain' });
  await until('it is stored', () => ann.drawing.strokes.length === 1);
  const [second, beside] = ['drawing_shared', 'drawing_beside'].map((channel) => new Editor(client, channel));
  await Promise.all([second, beside].map(({ subscription }) => subscription.once('live')));
  assert.deepEqual([dataOf(second), ann.unread.plain], [[SECRET], 2]);
  plain('drawing_shared', 2, { removes: { 'bot~1': [[1, 1]] } });
  await until('the removal', () => second.subscription.cursor['bot~1'] === 2);
  const report = ann.unread;
  assert.equal(report.plain, 1);
  ann.drawing.close();
  const third = new Editor(client, 'drawing_shared');
  await third.subscription.once('live');
  assert.equal(ann.unread, report, 'the replay does not count the removed stroke again');
  second.draw('more');
  await until('it has arrived', () => third.strokes.length === 2);
  assert.doesNotMatch(JSON.stringify(cluster.channel('drawing_shared').strokes), /secret|more/);
  client.close();
});

/** A client with this layer, in a simulated network. */
async function connected(layer, storage) {
  const network = new FakeNetwork();
  const outside = await layer({ WebSocket: network.WebSocket, fetch: async () => new Response('{}'), storage });
  const clock = new FakeClock();
  const client = new InkmeshClient({ urls: URLS, client: 'ann', clock, ...outside });
  await client.ready;
  await until('connected', () => client.state.phase === 'connected');
  return { network, client, clock };
}

test('a repeated publish has the same bytes, also after a reload, and entries of other boards pass unchanged', async () => {
  const storage = new MemoryStorage();
  const layer = encrypted(await newKey({ crypto }), { crypto });
  await storage.put('ann', { op: 1, channel: 'drawing_open', data: { text: 'not encrypted' } });
  const first = await connected(layer, storage);
  const { op } = first.client.publish('drawing_x', { text: SECRET }, { removes: { 'ws1~a': [[1, 1]] } });
  assert.equal(first.client.state.waiting, 2, 'it counts from the first moment');
  await until('both are sent', () => first.network.last.of('publish').length === 2);
  const kept = await storage.load('ann');
  assert.deepEqual(kept.map(({ channel }) => channel), ['drawing_open', 'drawing_x']); // prettier-ignore
  assert.doesNotMatch(JSON.stringify(kept[1]), /secret/);
  const [open1, sent1] = first.network.last.of('publish');
  first.client.close();

  const second = await connected(layer, storage);
  assert.deepEqual(second.client.waiting.map(({ data }) => data), [{ text: 'not encrypted' }, { text: SECRET }]); // prettier-ignore
  await until('both are sent again', () => second.network.last.of('publish').length === 2);
  const [open2, sent2] = second.network.last.of('publish');
  assert.deepEqual([open1.data, open2.data], [{ text: 'not encrypted' }, { text: 'not encrypted' }]);
  assert.equal(JSON.stringify(sent2.data), JSON.stringify(sent1.data));
  assert.deepEqual([sent2.op, sent2.retry, sent2.removes], [op, true, sent1.removes]);
  second.network.last.take({ type: 'ack', id: sent2.id, channel: 'drawing_x', origin: 'ws1~a', seq: 2, ts: 5 });
  await until('it is acknowledged', () => second.client.state.waiting === 1);
  second.client.close();
  await until('the storage has forgotten it', async () => (await storage.load('ann')).length === 1);

  const plain = await createClient({ storage });
  assert.deepEqual(plain.network.last.of('publish')[0].data, { text: 'not encrypted' });
  plain.client.close();
});

test('messages keep their order, although some are encrypted and others are not', async () => {
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const { client, network } = await connected(layer, new MemoryStorage());
  const subscription = client.subscribe('drawing_x');
  client.signal('drawing_x', 1);
  client.publish('drawing_x', 'a'.repeat(40_000));
  client.publish('drawing_z', undefined, { removes: { 'ws1~a': [[1, 1]] } });
  client.publish('drawing_x', 'b');
  client.subscribe('drawing_z');
  const socket = network.last;
  await until('all are sent', () => socket.of('subscribe').length === 2);
  const kinds = ['hello', 'subscribe', 'signal', 'publish', 'publish', 'publish', 'subscribe'];
  assert.deepEqual(socket.sent.map(({ type }) => type), kinds); // prettier-ignore

  const [, , large, , small] = socket.sent.slice(1).map(({ data }) => data);
  const stroke = (seq, data) => ({ origin: 'ws1~a', seq, ts: seq, client: 'bob', op: seq, data });
  const seen = [];
  subscription.on('strokes', (strokes) => seen.push(...strokes.map(({ seq, data }) => [seq, data?.length])));
  subscription.on('live', () => seen.push('live'));
  const id = socket.of('subscribe')[0].id;
  socket.take({ type: 'subscribed', id, channel: 'drawing_x', mode: 'full', cursor: {} });
  socket.take({ type: 'strokes', channel: 'drawing_x', strokes: [stroke(1, large), stroke(2, small)] });
  socket.take({ type: 'stroke', channel: 'drawing_x', ...stroke(3, small) });
  socket.take({ type: 'stroke', channel: 'drawing_x', origin: 'ws1~a', first: 4, seq: 5 });
  socket.take({ type: 'live', channel: 'drawing_x', cursor: { 'ws1~a': 5 }, complete: true });
  await until('all have arrived', () => seen.length === 5);
  assert.deepEqual(seen, [[1, 40_000], [2, 1], [3, 1], [5, undefined], 'live']); // prettier-ignore
  client.close();
});

test('files are encrypted with their type; a repeated one has the same bytes; strokes show nodes only names of files', async () => {
  const files = new Map();
  const answers = async (address, { method = 'GET', body } = {}) => {
    if (method === 'GET') return new Response(files.get(address));
    const bytes = new Uint8Array(await body.arrayBuffer());
    assert.equal(body.type, '');
    files.set(`http://ws1/channels/drawing_x/files/${sha256(bytes)}`, bytes);
    return new Response(JSON.stringify({ file: sha256(bytes) }), { status: 201 });
  };
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const kept = new MemoryStorage();
  const { fetch, storage } = await layer({ WebSocket: class {}, fetch: answers, storage: kept });
  const image = new Blob([SECRET], { type: 'image/png' });
  const send = () => fetch('http://ws1/channels/drawing_x/files', { method: 'POST', body: image });
  const { file: hash } = await (await send()).json();
  const [[address, bytes]] = files;
  assert.equal(hash, sha256(bytes));
  assert.doesNotMatch(Buffer.from(bytes).toString('latin1'), /secret|png/);
  await send();
  assert.deepEqual(files.get(address), bytes);
  const blob = await (await fetch(address, {})).blob();
  assert.deepEqual([await blob.text(), blob.type], [SECRET, 'image/png']);
  const likeFile = 'a'.repeat(64); // a password, for example
  await storage.put('ann', { op: 1, channel: 'drawing_x', data: { f: { hash }, text: likeFile } });
  const [{ data }] = await kept.load('ann');
  assert.deepEqual([Object.keys(data), data.files], [['sealed', 'files'], [hash]]);
  files.set(address, new TextEncoder().encode('not encrypted at all, by a broken program'));
  await assert.rejects((await fetch(address, {})).blob(), { code: 'bad_key' });
});

test('a node cannot swap files: the client takes the right one from the next node, or none', async () => {
  const files = new Map();
  const liars = new Set();
  let wrongName;
  const answers = async (address, { method = 'GET', body } = {}) => {
    const { host, pathname } = new URL(address);
    const told = (name) => (liars.has(host) ? wrongName : name);
    if (method === 'GET') return new Response(files.get(told(pathname.split('/').pop())));
    const bytes = new Uint8Array(await body.arrayBuffer());
    files.set(sha256(bytes), bytes);
    return new Response(JSON.stringify({ file: told(sha256(bytes)) }), { status: 201 });
  };
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const { fetch } = await layer({ WebSocket: class {}, fetch: answers });
  const { client } = await createClient({ fetch });
  const hosts = client._nodes.ranked.map(({ url }) => new URL(url).host);
  const upload = (text) => client.upload('drawing_x', new Blob([text], { type: 'image/png' }));
  const [yes, no] = [await upload('yes'), await upload('no')];
  wrongName = no;
  liars.add(hosts[0]);
  assert.equal(await (await client.download('drawing_x', yes)).text(), 'yes');
  assert.equal(await upload('yes'), yes);
  for (const host of hosts) liars.add(host);
  await assert.rejects(client.download('drawing_x', yes), { code: 'unavailable' });
  for (wrongName of [no, 'plain.png', undefined]) await assert.rejects(upload('yes'), { code: 'unavailable' });
  client.close();
});

test('a request that the layer does not know is refused, not sent without encryption', async () => {
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const { fetch } = await layer({ WebSocket: class {}, fetch: async () => new Response('plain') });
  for (const address of ['http://ws1/channels/drawing_x/files/plain.png', 'data:/,plain/ws']) {
    await assert.rejects(fetch(address), /cannot be encrypted/);
    await assert.rejects(fetch(address, { method: 'POST', body: new Blob([SECRET]) }), /cannot be encrypted/);
  }
  assert.ok((await fetch('http://ws1/channels/drawing_x', { method: 'DELETE' })).ok);
  for (const path of ['status', 'readyz']) assert.ok((await fetch(`http://ws1/${path}`)).ok, path);
});

test('the copy of the drawing in the browser is encrypted, and a page with another key neither reads nor replaces it', async () => {
  const copies = new Map();
  const kept = {
    copy: async (channel) => copies.has(channel) && JSON.parse(copies.get(channel)),
    keepCopy: async (channel, text) => void copies.set(channel, text),
  };
  const drawing = { cursor: { 'ws1~a': 1 }, strokes: [{ origin: 'ws1~a', seq: 1, data: SECRET }] };
  const key = await newKey({ crypto });
  const storageFor = async (text, unread) => {
    const layer = encrypted(text, { crypto, unread });
    return (await layer({ WebSocket: class {}, fetch: async () => {}, storage: kept })).storage;
  };
  await (await storageFor(key)).keepCopy('drawing_x', JSON.stringify(drawing));
  const text = copies.get('drawing_x');
  assert.doesNotMatch(text, /secret|ws1/);
  assert.deepEqual(await (await storageFor(key)).copy('drawing_x'), drawing);
  let unread;
  const other = await storageFor(await newKey({ crypto }), (report) => (unread = report));
  assert.equal(await other.copy('drawing_x'), undefined);
  assert.equal(unread.wrongKey, true);
  await other.keepCopy('drawing_x', JSON.stringify(drawing));
  assert.equal(copies.get('drawing_x'), text);
});

test('the copy remembers what could not be read, because nodes do not send it again; removals end that', async () => {
  const copies = new Map();
  const kept = Object.assign(new MemoryStorage(), {
    copy: async (channel) => copies.has(channel) && JSON.parse(copies.get(channel)),
    keepCopy: async (channel, text) => void copies.set(channel, text),
  });
  const key = await newKey({ crypto });
  let unread;
  const layer = encrypted(key, { crypto, unread: (report) => (unread = report) });
  let socket;
  class Socket {
    constructor() {
      socket = this;
    }
  }
  const outside = await layer({ WebSocket: Socket, fetch: async () => {}, storage: kept });
  assert.ok(new outside.WebSocket('ws://ws1/ws'));
  const take = (stroke) =>
    socket.onmessage({ data: JSON.stringify({ type: 'stroke', channel: 'drawing_x', origin: 'ws1~a', ...stroke }) });
  take({ seq: 1, data: 'plain' });
  take({ seq: 2, data: 'plain' });
  await until('both are counted', () => unread?.plain === 2);
  await outside.storage.keepCopy('drawing_x', '{"cursor":{},"strokes":[]}');
  unread = undefined;
  await (await layer({ WebSocket: class {}, fetch: async () => {}, storage: kept })).storage.copy('drawing_x');
  assert.deepEqual(unread, { wrongKey: false, otherKey: false, sealed: 0, plain: 2 });
  take({ seq: 3, removes: { 'ws1~a': [[1, 1]], 'ws2~b': [[2, 2]] } }); // prettier-ignore
  await until('one is gone', () => unread.plain === 1);
  take({ first: 1, seq: 4 });
  await until('both are gone', () => unread.plain === 0);
});

test('strokes that the browser has lost are kept again, with the same bytes', async () => {
  const kept = new MemoryStorage();
  let lost;
  kept.onLost = (run) => (lost = run);
  const { client, clock } = await connected(encrypted(await newKey({ crypto }), { crypto }), kept);
  const { op } = client.publish('drawing_x', SECRET);
  await until('it is kept', () => client.state.unkept === 0);
  const before = await kept.load('ann');
  await kept.remove('ann', op);
  lost();
  assert.equal(client.state.unkept, 1);
  await clock.advance(1);
  await until('it is kept again', () => client.state.unkept === 0);
  assert.deepEqual([before.length, await kept.load('ann')], [1, before]);
  client.close();
});

test('what the client accepts is not too large for nodes when it is encrypted', async () => {
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const { client, network } = await connected(layer, new MemoryStorage());
  const largest = 'é'.repeat((client.dataBytesMax - 2) / 2); // with its quotes
  assert.throws(() => client.publish('drawing_x', `${largest}a`), { code: 'too_large' });
  client.publish('drawing_x', largest);
  await until('it is sent', () => network.last.of('publish').length === 1);
  const bytes = JSON.stringify(network.last.of('publish')[0].data).length;
  assert.ok(bytes > 60_000 && bytes < 65_536, `${bytes} bytes`);
  client.close();
});

test('the largest data fits with any number of files, and a node cannot change which files it names', async () => {
  const sealer = new Sealer(await readKey(await newKey({ crypto }), crypto), crypto);
  for (const count of [21, 22, 30, 710]) {
    const [writer, reader] = [new Strokes(sealer), new Strokes(sealer)];
    const files = Array.from({ length: count }, (_, i) => sha256(String(i)));
    for (const name of files) writer.addFile(name);
    const data = { files, [files[0]]: `\x001\x00"${files[1]}`, secret: 'a'.repeat(64), filler: '' };
    data.filler = 'x'.repeat(48_000 - JSON.stringify(data).length);
    const sealed = await writer.seal('stroke', data);
    assert.ok(JSON.stringify(sealed).length <= 65_536, `${count} files`);
    assert.deepEqual([await reader.open('stroke', sealed), sealed.files, reader.files], [{ data }, files, files]);
    assert.equal('indexed' in sealed, count > 21, 'what fits is not indexed');
    if (!sealed.indexed) continue;
    for (const change of [
      { files: [...files].reverse() },
      { files: files.slice(1) },
      { files: null },
      { indexed: false },
    ])
      assert.equal(await reader.open('stroke', { ...sealed, ...change }), undefined);
    assert.equal(await reader.open('signal', sealed), undefined);
  }
});

test('without a storage, as in private windows, everything else works', async () => {
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const { client, network } = await connected(layer, undefined);
  client.publish('drawing_x', SECRET);
  await until('it is sent', () => network.last.of('publish').length === 1);
  assert.match(network.last.of('publish')[0].data.sealed, /^[\w+/=]+$/);
  assert.equal(client.state.unkept, 1, 'the page knows that it would lose the stroke');
  client.close();
});

/** An encrypted client without a storage, and its simulated network. */
async function simulated() {
  const network = new FakeNetwork();
  const clock = (network.clock = new FakeClock());
  const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
  const layer = encrypted(await newKey({ crypto }), { crypto });
  const outside = await layer({ WebSocket: network.WebSocket, fetch, storage: undefined });
  const client = new InkmeshClient({ urls: [URLS[0]], clock, ...outside });
  await until('connected', () => client.state.phase === 'connected');
  return { client, network };
}

test('what was published before close() is sent', async () => {
  const { client, network } = await simulated();
  client.publish('drawing_x', SECRET);
  client.close();
  await until('closed', () => network.last.readyState === 3);
  assert.equal(network.last.of('publish').length, 1);
});

test('a publish that would be too large when it is encrypted is refused at once; a smaller one fits into a frame', async () => {
  const { client, network } = await simulated();
  const removes = (count) => ({
    removes: { 'ws1~5k2m9x1q': Array.from({ length: count }, (_, i) => [1e5 + 2 * i, 1e5 + 2 * i]) },
  });
  assert.throws(() => client.publish('drawing_x', 'x'.repeat(47_900), removes(2_800)), { code: 'too_large' });
  client.publish('drawing_x', 'x'.repeat(47_900), removes(1_890));
  await until('sent', () => network.last.of('publish').length === 1);
  const [text] = network.last.texts.filter((sent) => sent.includes('"publish"'));
  assert.ok(text.length > 90_000 && text.length < 98_304, `${text.length} bytes`);
  client.close();
});
