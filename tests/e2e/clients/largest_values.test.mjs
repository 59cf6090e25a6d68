// What a documented limit allows works together with the other features. Every test uses the longest token, user, client, channel and
// node names, offers compression, and reads at another node than the one that it wrote to. Random data keeps compression from helping.
import assert from 'node:assert/strict';
import { randomBytes, webcrypto as crypto } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import tls from 'node:tls';
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider';
import * as encoding from 'lib0/encoding';
import WebSocket from 'ws';
import { writeUpdate } from 'y-protocols/sync';
import { open } from '../../../web/packages/client/inkmesh.js';
import { encrypted, newKey } from '../../../web/packages/encrypted/index.js';
import { LANGUAGES, Library } from '../back_ends/libraries.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';
import { Person, Y, yjsAddress } from '../support/yjs_people.mjs';

/** The certificate and key from largest_values_tls.test.mjs. */
const TLS = JSON.parse(process.env.INKMESH_TEST_TLS ?? 'null');
const KiB = 1024;
const MiB = 1024 * KiB;
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;
// JSON doubles quotes, and a URL triples colons and the bytes of umlauts.
const USER = { sub: '"'.repeat(128), name: '"'.repeat(100), color: '"'.repeat(32) };
const FILE_TYPE = 'image/'.padEnd(100, 'x');
const channelOf = (name) => name.padEnd(128, ':');
const clientOf = (name) => name.padEnd(52, ':');
const roomOf = (name) => name.padEnd(10, '/') + 'ä'.repeat(495);
const noise = (length) => randomBytes(length).toString('base64').slice(0, length);
const nested = (levels, value) => (levels === 0 ? value : [nested(levels - 1, value)]);

/** The value that `make(filler)` returns, with exactly so many bytes of JSON. */
const sized = (bytes, make) => make(noise(bytes - Buffer.byteLength(JSON.stringify(make('')))));
const largestData = () => sized(64 * KiB, (filler) => nested(64, `墨${filler}`));

/** Separate ranges of strokes that nobody has drawn, with exactly so many bytes of JSON. */
function removesOf(bytes) {
  const origins = Array.from({ length: Math.floor((bytes - 20) / 30) }, (_, i) => [`${100_000_000 + i}-1~replaced`.slice(1), [[1, 1]]]);
  return sized(bytes, (filler) => Object.fromEntries(origins.map(([name, ranges], i) => [i < filler.length ? `1${name}` : name, ranges])));
}

let cluster, issuer, token;

function longestToken(claims) {
  for (let length = 5_000; ; ++length) {
    const signed = issuer.token({ '*': 'admin' }, { ...USER, ...claims, filler: 'x'.repeat(length) });
    if (signed.length >= 8_192) return signed;
  }
}

before(async () => {
  const prepare = async (created) => {
    issuer = await Issuer.create(created.folder);
    created.settings.auth = { keys: `[${issuer.yaml}]` };
    created.settings.documents = `[${Array.from({ length: 999 }, (_, i) => `{rooms: r${i}}, `).join('')}{rooms: "*", stateless: true}]`;
    token = created.adminToken = longestToken();
    if (!TLS) return;
    created.settings.tls = TLS;
    for (const node of created.nodes) Object.assign(node, { http: node.http.replace(':', 's:'), ws: node.ws.replace(':', 's:') });
  };
  cluster = await Cluster.start({ prefix: 'n'.repeat(31), prepare });
  assert.equal(token.length, 8_192);
});
after(() => cluster.stop());

async function connect(test, node, name, channel, ownToken = token) {
  const wire = await Wire.open(cluster.nodes[node].ws, { hello: clientOf(name), token: ownToken, perMessageDeflate: true });
  test.after(() => wire.terminate());
  assert.match(wire.socket.extensions, /deflate/);
  if (channel) {
    wire.send({ type: 'subscribe', id: 1, channel });
    await wire.next('live');
  }
  return wire;
}

async function request(node, target, status, body, headers) {
  const answer = await fetch(cluster.nodes[node].http + target,
    { method: body ? 'POST' : 'GET', body, duplex: 'half', headers: { authorization: `Bearer ${token}`, ...headers } });
  if (answer.status !== status) assert.fail(`${answer.status} ${await answer.text()}`);
  return answer;
}

const inChunks = (body) => new Blob([body]).stream();
const pathOf = (channel, rest) => `/channels/${encodeURIComponent(channel)}/${rest}`;
const contentOf = ({ op, user, data, removes }) => ({ op, user, data, removes });

describe('drawings', () => {
  it('a message of 512 KiB with 64 KiB of data in 64 levels, 48 KiB of removes, and the highest id and op', async (test) => {
    const channel = channelOf('socket');
    const [author, reader] = [await connect(test, 0, 'ann'), await connect(test, 1, 'bob', channel)];
    const stroke = { op: INTEGER_MAX, data: largestData(), removes: removesOf(48 * KiB) };
    assert.equal(JSON.stringify(stroke.removes).length, 48 * KiB);
    const message = sized(512 * KiB, (filler) => ({ type: 'publish', id: INTEGER_MAX, channel, retry: true, ...stroke, x_filler: filler }));
    assert.equal((await author.ask(message)).type, 'ack');
    const late = await connect(test, 2, 'ann', channel);
    for (const strokes of [await reader.strokes(channel, 1), await late.strokes(channel, 1), (await cluster.nodes[2].history(channel)).strokes])
      assert.deepEqual(strokes.map(contentOf), [{ ...stroke, user: USER.sub }]);
    assert.equal((await late.ask(message)).duplicate, true);
  });

  it('an HTTP publish of 96 KiB, whole and in chunks', async (test) => {
    const channel = channelOf('http');
    const reader = await connect(test, 1, 'bob', channel);
    for (const [i, send] of [String, inChunks].entries()) {
      const stroke = { client: clientOf('ann'), op: INTEGER_MAX - i, data: largestData(), removes: {} };
      stroke.removes = removesOf(96 * KiB - Buffer.byteLength(JSON.stringify(stroke)) + '{}'.length);
      await request(0, pathOf(channel, 'strokes'), 201, send(JSON.stringify(stroke)));
      assert.deepEqual((await reader.strokes(channel, 1)).map(contentOf), [contentOf({ ...stroke, user: USER.sub })]);
    }
  });

  it('a signal of 64 KiB with the longest key, to everybody and to one client', async (test) => {
    const channel = channelOf('signal');
    const [author, reader] = [await connect(test, 0, 'ann', channel), await connect(test, 1, 'bob', channel)];
    for (const to of [undefined, reader.welcome.client]) {
      const data = largestData();
      await until('a signal arrives', async () => {
        author.send({ type: 'signal', channel, key: 'k'.repeat(64), to, data }); // signals may be dropped
        return (await reader.drained()).some((message) => message.user === USER.sub && message.text.includes(JSON.stringify(data)));
      });
    }
  });

  it('200 people in presence and in the list of connections', async (test) => {
    const channel = channelOf('presence');
    const reader = await connect(test, 1, 'reader', channel);
    for (let i = 0; i < 199; ++i) await connect(test, 0, `c${i}`, channel); // a handshake has only 3 s
    const { clients } = await until('all are present', async () => {
      const answer = await reader.ask({ type: 'presence', id: 2, channel });
      return answer.total === 200 && answer;
    });
    assert.deepEqual(clients.map(({ user, name, color }) => ({ sub: user, name, color })), Array(200).fill(USER));
    await until('all are listed', async () => {
      const answer = await request(2, `/connections?${new URLSearchParams({ channel, user: USER.sub })}`, 200);
      return (await answer.json()).connections.length === 200;
    });
  });

  it('256 channels on one connection, and pages of 1,000 drawings and 1,000 strokes', async (test) => {
    const channels = Array.from({ length: 1_000 }, (_, i) => channelOf(`many${1_000 + i}`));
    const [author, reader] = [await connect(test, 0, 'ann'), await connect(test, 1, 'bob')];
    for (const channel of channels.slice(0, 256)) assert.equal((await reader.ask({ type: 'subscribe', id: 1, channel })).type, 'subscribed');
    const publishes = [...channels, ...Array(1_000).fill(channelOf('page'))].map((channel, id) => ({ type: 'publish', id, channel, op: id + 1, data: 0 }));
    while (publishes.length > 0) {
      const answers = await Promise.all(publishes.splice(0, 100).map((publish) => author.ask(publish)));
      assert.deepEqual(answers.filter(({ type }) => type !== 'ack'), []);
    }
    for (const channel of channels.slice(0, 256)) await reader.strokes(channel, 1);
    assert.equal((await cluster.nodes[2].history(channelOf('page'))).strokes.length, 1_000);
    for (const [route, field, position] of [['channels', 'entries', 'after'], ['changes', 'changes', 'cursor']]) {
      for (const [prefix, expected] of [['many', channels], [channels[7], [channels[7]]]]) {
        const query = new URLSearchParams({ prefix, limit: 1_000 });
        const listed = new Set();
        for (let page = { more: true }; page.more;) {
          page = await (await request(2, `/${route}?${query}`, 200)).json();
          for (const { channel } of page[field]) listed.add(channel);
          query.set(position, page.after ?? JSON.stringify(page.cursor));
        }
        assert.deepEqual([...listed].sort(), expected);
      }
    }
  });

  it('bursts of 2,000 publishes, 100 pings of each kind and 100 mistakes on one connection', async (test) => {
    const channel = channelOf('burst');
    const [author, reader] = [await connect(test, 0, 'ann'), await connect(test, 1, 'bob', channel)];
    for (let op = 1; op <= 2_000; ++op) author.send({ type: 'publish', id: op, channel, op, data: op });
    for (let i = 0; i < 100; ++i) {
      author.send({ type: 'ping' });
      author.socket.ping();
      author.send({ type: 'subscribe', id: 0, channel: `${channel}:` });
    }
    await until('all are answered', () => author.received.length === 2_200 || author.closeCode);
    const count = (kind) => author.received.filter(({ type, code = type }) => code === kind).length;
    assert.deepEqual([count('ack'), count('pong'), count('bad_channel'), author.closeCode], [2_000, 100, 100, undefined]);
    assert.equal((await reader.strokes(channel, 2_000)).at(-1).data, 2_000);
  });

  it('a cursor of 512 KiB in a subscribe, and in a URL beside 16,000 bytes of headers', async (test) => {
    const channel = channelOf('cursor');
    const wire = await connect(test, 1, 'ann');
    const { origin } = await wire.ask({ type: 'publish', id: 1, channel, op: 1, data: 1 });
    await wire.ask({ type: 'publish', id: 2, channel, op: 2, data: 2 });
    const cursorOf = (length) => ({ ...Object.fromEntries(Array.from({ length }, (_, i) => [`ws1~${10_000_000 + i}`, 100])), [origin]: 1 });
    const reader = await connect(test, 0, 'bob');
    reader.send(JSON.stringify({ type: 'subscribe', id: 3, channel, cursor: cursorOf(27_000) }).padEnd(512 * KiB));
    assert.deepEqual((await reader.strokes(channel, 1)).map(({ data }) => data), [2]);

    const query = `${new URLSearchParams({ cursor: JSON.stringify(cursorOf(18_000)) })}`.padEnd(512 * KiB, '+');
    const head = `GET ${pathOf(channel, 'strokes')}? HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nAuthorization: Bearer ${token}\r\nCookie: `;
    const socket = (TLS ? tls : net).connect(cluster.nodes[2].port, '127.0.0.1');
    await once(socket, 'connect');
    socket.write(`${head.padEnd(16_000 - 4, 'x').replace(' HTTP', `${query} HTTP`)}\r\n\r\n`);
    const [status, body] = (await textOf(socket)).split('\r\n\r\n');
    assert.match(status, /^HTTP\/1.1 200/, body);
    assert.deepEqual(JSON.parse(body).strokes.map(({ data }) => data), [2]);
  });

  it('a file of 10 MiB with a type of 100 characters, in chunks', async () => {
    const [files, bytes] = [pathOf(channelOf('file'), 'files'), randomBytes(10 * MiB)];
    const { file } = await (await request(0, files, 201, inChunks(bytes), { 'content-type': FILE_TYPE })).json();
    const answer = await request(1, `${files}/${file}`, 200);
    assert.equal(answer.headers.get('content-type'), FILE_TYPE);
    assert.ok(bytes.equals(Buffer.from(await answer.arrayBuffer())));
  });

  for (const language of LANGUAGES) {
    it(`the ${language} library publishes and reads the largest stroke, and revokes the longest user`, async (test) => {
      const [channel, data, sub] = [channelOf(language), largestData(), language.padEnd(128, '"')];
      const library = new Library(language, { nodes: cluster.nodes[0].http, token, secret: issuer.secret, store: path.join(cluster.folder, language) });
      test.after(() => library.kill());
      const signed = await library.call('token', [sub], { channels: { [channel]: 'read' }, name: USER.name, color: USER.color });
      const reader = await connect(test, 1, 'bob', channel, signed);
      await library.call('publish', [channel, data], { client: clientOf('ann'), op: INTEGER_MAX });
      assert.deepEqual((await reader.strokes(channel, 1))[0].data, data);
      assert.deepEqual((await library.call('history', [channel])).visible[0].data, data);
      await library.call('revoke', [], { sub, until: Date.now() / 1000 + 3600 });
      assert.equal((await reader.closed).code, 4401);
    });
  }
});

describe('encrypted drawings', () => {
  async function person(test, node, channel, key) {
    const drawing = await open(channel, { urls: [cluster.nodes[node].ws], client: clientOf(`at${node}`), name: 'é'.repeat(22), token, WebSocket,
      layer: encrypted(key, { crypto }) });
    test.after(() => drawing.client.close());
    return drawing;
  }

  it('48,000 bytes that name 30 images, as a stroke with removes, as a signal, and through export and import', async (test) => {
    const [channel, copy, key] = [channelOf('sealed'), channelOf('copy'), await newKey({ crypto })];
    const [{ client }, reader] = [await person(test, 0, channel, key), await person(test, 1, channel, key)];
    const images = [];
    for (let i = 0; i < 30; ++i) images.push(await client.upload(channel, new Blob([`image ${i}`])));
    const data = sized(48_000, (filler) => ({ images, text: nested(63, `墨${filler}`) }));
    await client.publish(channel, data, { removes: removesOf(30_464 - '{"data":,"removes":}'.length) }).acked;
    assert.deepEqual((await until('the stroke arrives', () => reader.strokes[0])).data, data);
    assert.deepEqual((await reader.client.history(channel).next()).value[0].data, data);

    let signal;
    reader.subscription.on('signal', (received) => (signal = received));
    await until('a signal arrives', () => client.signal(channel, data, 'k'.repeat(64)) && signal);
    assert.deepEqual(signal.data, data);

    const file = path.join(cluster.folder, 'export');
    for (const command of [['export', cluster.nodes[1].http, channel, '--output', file], ['import', cluster.nodes[0].http, copy, file]]) {
      const { code, stderr } = await run(inkmesh, command, { env: { INKMESH_TOKEN: token } });
      assert.equal(code, 0, stderr);
    }
    const imported = await person(test, 2, copy, key);
    assert.deepEqual((await until('the copy arrives', () => imported.strokes[0])).data, data);
    assert.equal(await (await imported.client.download(copy, images[29])).text(), 'image 29');
  });

  it('a file that has 10 MiB when it is encrypted', async (test) => {
    const [channel, key, bytes] = [channelOf('image'), await newKey({ crypto }), randomBytes(10 * MiB - 29 - FILE_TYPE.length)];
    const [author, reader] = [await person(test, 0, channel, key), await person(test, 1, channel, key)];
    const blob = await reader.client.download(channel, await author.client.upload(channel, new Blob([bytes], { type: FILE_TYPE })));
    assert.equal(blob.type, FILE_TYPE);
    assert.ok(bytes.equals(Buffer.from(await blob.arrayBuffer())));
  });
});

describe('documents in rooms with names of 1,000 bytes', () => {
  function join(test, node, room) {
    const person = new Person(cluster, node, encodeURIComponent(room), { params: { token }, roams: false });
    test.after(() => person.leave());
    return person.synced();
  }

  async function joinHocuspocus(test, node, name) {
    const websocketProvider = new HocuspocusProviderWebsocket({ url: yjsAddress(cluster, node), WebSocketPolyfill: WebSocket });
    const provider = new HocuspocusProvider({ websocketProvider, name, token });
    test.after(() => [provider, websocketProvider].forEach((part) => part.destroy()));
    provider.attach();
    await until('synced', () => provider.isSynced);
    return provider;
  }

  it('an update of 32 MiB, in chunks', async (test) => {
    const [room, bytes] = [roomOf('large'), randomBytes(32 * MiB)];
    const updateOf = (length) => {
      const document = Object.assign(new Y.Doc(), { clientID: 2 ** 32 - 1 });
      document.getMap('m').set('image', new Uint8Array(bytes.subarray(0, length)));
      return Y.encodeStateAsUpdate(document);
    };
    const length = 32 * MiB - (updateOf(4 * MiB).length - 4 * MiB);
    await request(0, `/documents/${encodeURIComponent(room)}`, 201, inChunks(updateOf(length)));
    const reader = await join(test, 1, room);
    assert.ok(bytes.subarray(0, length).equals(await until('the image arrives', () => reader.doc.getMap('m').get('image'))));
  });

  it('a value in 1,000 levels, and an awareness state of 60 KiB, from one kind of client to the other', async (test) => {
    const room = roomOf('deep');
    const [author, reader] = [await joinHocuspocus(test, 0, room), await join(test, 1, room)];
    const [value, state] = [nested(1_000, 1), sized(60 * KiB, (filler) => ({ filler }))];
    author.document.getMap('m').set('deep', value);
    author.awareness.setLocalState(state);
    assert.equal(JSON.stringify(await until('the value arrives', () => reader.doc.getMap('m').get('deep'))), JSON.stringify(value));
    await until('the state arrives', () => reader.provider.awareness.getStates().get(author.document.clientID)?.filler === state.filler);
  });

  it('1 MiB of awareness in a room, where people can still change their states', async (test) => {
    const room = roomOf('crowd');
    const { awareness } = (await join(test, 1, room)).provider;
    const people = await Promise.all(Array.from({ length: 18 }, () => joinHocuspocus(test, 0, room)));
    const isShown = (person) => awareness.getStates().get(person.document.clientID)?.filler === person.awareness.getLocalState().filler;
    const rest = MiB - 17 * 60 * KiB - '{}'.length; // the reader's own state is {}
    for (const person of [...people, people[1]]) {
      person.awareness.setLocalState(sized(person === people[0] ? rest : 60 * KiB, (filler) => ({ filler })));
      await until('the state arrives', () => isShown(person));
    }
    assert.ok(people.every(isShown));
  });

  it('a handshake of 16,000 bytes, with the token in its URL', async (test) => {
    const head = [`GET /yjs/${encodeURIComponent(roomOf('cookie'))}?token=${token} HTTP/1.1`, 'Host: localhost', 'Connection: Upgrade',
      'Upgrade: websocket', 'Sec-WebSocket-Version: 13', `Sec-WebSocket-Key: ${randomBytes(16).toString('base64')}`,
      'Sec-WebSocket-Extensions: permessage-deflate', 'Cookie: '].join('\r\n');
    for (const [bytes, expected] of [[16_000, /^HTTP\/1.1 101 .*permessage-deflate/s], [16_001, /^HTTP\/1.1 431 /]]) {
      const socket = (TLS ? tls : net).connect(cluster.nodes[0].port, '127.0.0.1');
      test.after(() => socket.destroy());
      socket.write(`${head.padEnd(bytes - 4, 'x')}\r\n\r\n`);
      assert.match(String(await once(socket, 'data')), expected);
    }
  });

  it('a frame of 64 messages', async (test) => {
    const room = roomOf('frame');
    const reader = await join(test, 1, room);
    const socket = new WebSocket(`${yjsAddress(cluster, 0)}/${encodeURIComponent(room)}?token=${token}`);
    test.after(() => socket.terminate());
    await once(socket, 'open');
    const [document, frame] = [new Y.Doc(), encoding.createEncoder()];
    document.on('update', (update) => {
      encoding.writeVarUint(frame, 0); // a sync message
      writeUpdate(frame, update);
    });
    for (let i = 0; i < 64; ++i) document.getText('text').insert(0, noise(KiB));
    socket.send(encoding.toUint8Array(frame));
    await until('all edits arrive', () => reader.text.toString() === document.getText('text').toString());
  });

  it('a stateless message of 32 KiB, allowed by the last of 1,000 rules', async (test) => {
    const [room, sent] = [roomOf('stateless'), '\x01'.repeat(32 * KiB)]; // six times as long in JSON
    const [author, reader] = [await joinHocuspocus(test, 0, room), await joinHocuspocus(test, 1, room)];
    let received;
    reader.on('stateless', ({ payload }) => (received = payload));
    await until('a message arrives', () => {
      author.sendStateless(sent); // it is delivered at most once
      return received === sent;
    });
  });
});
