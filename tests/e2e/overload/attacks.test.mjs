// Invalid and hostile frames, requests and handshakes. Each one gets an error or a close, and the node keeps working.
// tests/server has more broken frames, and the deadlines of handshakes and pings.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import { Raw, frame, opcode } from '../support/attack.mjs';
import { Canary } from '../support/canary.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { EventStream } from '../support/events.mjs';
import { PATIENCE_MS, sleep, until } from '../support/process.mjs';
import { eventsRequest } from '../support/stream_floods.mjs';

const IDLE_MS = 5_000;
const CONNECTIONS = { connections: 20, connections_per_address: 12 };

let cluster;
/** A node that disconnects silent clients soon, and takes few. */
let impatient;
let port;
let canary;
let pid;

before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  impatient = await Cluster.start({ nodes: 1, settings: { limits: { idle_ms: IDLE_MS, ...CONNECTIONS } } });
  ({ port, pid } = cluster.nodes[0]);
  canary = await Canary.start(cluster.nodes[0], cluster.nodes[1]);
});
after(async () => {
  try {
    await canary?.stop();
  } finally {
    await Promise.all([cluster?.stop(), impatient?.stop()]);
  }
});
afterEach(() => {
  cluster.assertAllRunning();
  assert.equal(cluster.nodes[0].pid, pid);
});

/** Sends frames on a new connection and returns the code of the close frame that follows. */
async function closeCodeAfter(...frames) {
  const raw = await Raw.webSocket(port);
  await raw.write(Buffer.concat(frames));
  const code = await raw.closeCode();
  await raw.closedByPeer();
  return code;
}

/** The HTTP status that answers raw bytes, or `closed`. */
async function answerTo(bytes) {
  const raw = await Raw.connect(port);
  await raw.write(bytes);
  try {
    return (await raw.httpHead()).status;
  } catch (error) {
    if (raw.isClosed) return 'closed';
    throw error;
  } finally {
    raw.destroy();
  }
}

const ping = '{"type":"ping"}';
const get = (path, headers = '') => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;

describe('invalid frames close the connection with 1002', () => {
  const cases = {
    'a reserved bit (RSV3)': [frame(opcode.text, ping, { rsv: 1 })],
    'an unknown control opcode': [frame(11, '')],
    'a close with code 0': [frame(opcode.close, Buffer.from([0, 0]))],
  };
  for (const [name, frames] of Object.entries(cases)) {
    it(name, async () => assert.equal(await closeCodeAfter(...frames), 1002));
  }
});

describe('text that is not UTF-8 closes the connection with 1007', () => {
  const bad = {
    'a lone continuation byte': [0x22, 0x80, 0x22],
    'an overlong slash': [0x22, 0xc0, 0xaf, 0x22],
    'a surrogate': [0x22, 0xed, 0xa0, 0x80, 0x22],
    'past U+10FFFF': [0x22, 0xf4, 0x90, 0x80, 0x80, 0x22],
    'cut short': [0x22, 0xe7, 0x94],
  };
  for (const [name, bytes] of Object.entries(bad)) {
    it(name, async () => assert.equal(await closeCodeAfter(frame(opcode.text, Buffer.from(bytes))), 1007));
    it(`${name}, within a publish's data`, async () => {
      const text = Buffer.concat([Buffer.from('{"type":"publish","id":1,"channel":"c","op":1,"data":'), Buffer.from(bytes),
        Buffer.from('}')]);
      assert.equal(await closeCodeAfter(frame(opcode.text, text)), 1007);
    });
  }
});

describe('sizes', () => {
  it('a length above the limit closes with 1009 before the payload arrives', async () => {
    for (const length of [512 * 1024 + 1, 1 << 30, 2 ** 52]) {
      assert.equal(await closeCodeAfter(frame(opcode.text, '', { length })), 1009, `${length}`);
    }
  });

  it('a length with its highest bit set closes with 1002 or 1009', async () => {
    const bytes = Buffer.concat([Buffer.from([0x81, 0xff]), Buffer.alloc(8, 0xff), Buffer.alloc(4)]);
    assert.ok([1002, 1009].includes(await closeCodeAfter(bytes)));
  });

  it('accepts a fragmented message that is split within a character, with a ping in between', async () => {
    const raw = await Raw.webSocket(port);
    const text = Buffer.from('{"type":"hello","x_note":"画","client":"split"}');
    const at = text.indexOf(0xe7) + 1;
    await raw.write(frame(opcode.text, text.subarray(0, at), { fin: false }));
    await raw.write(frame(opcode.ping, 'between'));
    const pong = await raw.nextFrame();
    assert.deepEqual([pong.op, pong.payload.toString()], [opcode.pong, 'between']);
    await raw.write(frame(opcode.continuation, text.subarray(at, at + 1), { fin: false }));
    await raw.write(frame(opcode.continuation, text.subarray(at + 1)));
    assert.equal((await raw.nextMessage()).client, 'split');
    raw.destroy();
  });

  it('accepts a message that arrives byte by byte', async () => {
    const raw = await Raw.webSocket(port);
    for (const byte of frame(opcode.text, ping)) {
      await raw.write(Buffer.from([byte]));
      await sleep(1);
    }
    assert.equal((await raw.nextMessage()).type, 'pong');
    raw.destroy();
  });
});

describe('messages that are hard to parse get an error, and the connection stays open', () => {
  const publish = (data) => `{"type":"publish","id":1,"channel":"c","op":1,"data":${data}}`;
  const cases = {
    'brackets, 90,000 deep': '['.repeat(90_000),
    'objects, 20,000 deep': '{"a":'.repeat(18_000),
    'nested data that never closes': publish('['.repeat(60_000)),
    'deep, closed data': publish('['.repeat(30_000) + ']'.repeat(30_000)),
    'a number of 60,000 digits as op': `{"type":"publish","id":1,"channel":"c","op":${'9'.repeat(60_000)},"data":1}`,
    'a cursor that is an array of 20,000': `{"type":"subscribe","id":1,"channel":"c","cursor":[${'0,'.repeat(20_000)}0]}`,
    'a channel of 60,000 bytes': `{"type":"subscribe","id":1,"channel":"${'x'.repeat(60_000)}"}`,
    'an escaped NUL in a channel': '{"type":"subscribe","id":1,"channel":"a\\u0000b"}',
    'a lone escaped surrogate in a channel': '{"type":"subscribe","id":1,"channel":"\\ud800"}',
    'a type of 60,000 bytes': `{"type":"${'x'.repeat(60_000)}"}`,
    'the same key thousands of times': `{${'"type":"x",'.repeat(5_000)}"type":"x"}`,
  };
  for (const [name, text] of Object.entries(cases)) {
    it(name, async () => {
      const raw = await Raw.webSocket(port);
      await raw.send(text);
      const error = await raw.nextMessage();
      assert.equal(error.type, 'error');
      assert.ok(['bad_message', 'bad_channel', 'too_large'].includes(error.code), error.code);
      assert.ok(JSON.stringify(error).length < 2_000, 'an error does not repeat the request');
      await raw.send(ping);
      assert.equal((await raw.nextMessage()).type, 'pong');
      raw.destroy();
    });
  }
});

describe('compression', () => {
  it('of a small message that becomes a large one closes with 1009, or with 1002 if it was not negotiated', async () => {
    const { deflateRawSync } = await import('node:zlib');
    const bomb = deflateRawSync(Buffer.alloc(12 << 20));
    for (const [headers, code] of [[{ 'Sec-WebSocket-Extensions': 'permessage-deflate; client_max_window_bits' }, 1009], [{}, 1002]]) {
      const raw = await Raw.connect(port);
      const { status } = await raw.upgrade(headers);
      assert.equal(status, 101);
      await raw.write(frame(opcode.text, bomb, { rsv: 4 }));
      assert.equal(await raw.closeCode(), code);
    }
  });

  it('of an HTTP body is refused', async () => {
    const { gzipSync } = await import('node:zlib');
    const bomb = gzipSync(Buffer.alloc(12 << 20));
    const status = await answerTo(Buffer.concat([Buffer.from('POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\n' +
      `Content-Encoding: gzip\r\nContent-Length: ${bomb.length}\r\n\r\n`), bomb]));
    assert.ok([400, 413, 415].includes(status), `${status}`);
  });
});

describe('invalid HTTP requests are refused', () => {
  const refusedOr = (statuses) => (status) => assert.ok([...statuses, 'closed'].includes(status), `got ${status}`);
  const refused = refusedOr([400, 404, 405, 408, 411, 413, 414, 426, 431, 501, 505]);
  const cases = {
    'random bytes': Buffer.from(Array.from({ length: 4_000 }, (_, i) => (i * 7919 + 13) & 255)),
    'a TLS hello': Buffer.from('16030100c8010000c40303' + '5a'.repeat(190), 'hex'),
    'NULs': Buffer.alloc(20_000),
    'a request line of 100,000 bytes': `GET /${'x'.repeat(100_000)} HTTP/1.1\r\nHost: localhost\r\n\r\n`,
    'a header of 100,000 bytes': get('/healthz', `X: ${'y'.repeat(100_000)}\r\n`),
    'a Last-Event-ID of 600,000 bytes': eventsRequest('c', '', `{${'"a~1":1,'.repeat(75_000)}"a~1":1}`),
    'two long Last-Event-IDs': get('/channels/c/events', `Last-Event-ID: {${'"a~1":1,'.repeat(50_000)}"a~1":1}\r\n`.repeat(2)),
    'a Last-Event-ID of brackets, 90,000 deep': eventsRequest('c', '', '['.repeat(90_000)),
    'a long Last-Event-ID on another route': get('/healthz', `Last-Event-ID: ${'y'.repeat(600_000)}\r\n`),
    '20,000 headers': get('/healthz', 'X-A: b\r\n'.repeat(20_000)),
    'a body of 10 GB, announced': 'POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10737418240\r\n\r\n',
    'a length that is no number': 'POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\nContent-Length: many\r\n\r\n',
    'a negative length': 'POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n',
    'a length past 64 bits':
      'POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999999999999999\r\n\r\n{}',
    'an upgrade without a key': get('/ws', 'Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n'),
    'a GET of /ws without an upgrade': get('/ws'),
    'a path outside of the files': get('/../../../../etc/passwd'),
    'an escaped path outside of the files': get('/%2e%2e/%2e%2e/%2e%2e/etc/passwd'),
    'a NUL in a path': get('/%00'),
  };
  for (const [name, bytes] of Object.entries(cases)) {
    it(name, async () => refused(await answerTo(bytes)));
  }

  it('an endless body is refused', async () => {
    const raw = await Raw.connect(port);
    raw.keep = false;
    await raw.write('POST /channels/c/strokes HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n');
    const chunk = `10000\r\n${'x'.repeat(65_536)}\r\n`;
    let taken = 0;
    while (taken < 400 && await raw.write(chunk)) ++taken;
    assert.ok(taken < 400, `${taken * 64} KiB of a body were accepted`);
    await raw.closedByPeer();
  });
});

/** At the impatient node. */
const postStroke = (channel) => fetch(`${impatient.nodes[0].http}/channels/${channel}/strokes`,
  { method: 'POST', body: '{"client":"ann","op":1,"data":1}' });

it('event streams and waiting polls count as connections', async () => {
  const { connections, connections_per_address: perAddress } = CONNECTIONS;
  const opened = [];
  let withPolls = true;
  const open = async (from) => {
    const raw = await Raw.connect(impatient.nodes[0].port, { from });
    opened.push(raw);
    await raw.write(eventsRequest('counted', `live=1&once=${withPolls ? opened.length % 2 : 0}`));
    return raw.httpHead().then(({ status }) => status, () => 'closed');
  };
  for (let i = 0; i < perAddress; ++i) assert.equal(await open('127.0.0.2'), 200);
  assert.equal(await open('127.0.0.2'), 'closed');
  await assert.rejects(Raw.webSocket(impatient.nodes[0].port, { from: '127.0.0.2' }));
  for (let i = perAddress; i < connections; ++i) assert.equal(await open('127.0.0.3'), 200);
  assert.equal(await open('127.0.0.4'), 503);
  await assert.rejects(Raw.webSocket(impatient.nodes[0].port, { from: '127.0.0.4' }), /503/);
  for (const raw of opened.splice(0)) raw.destroy();
  // An abandoned poll keeps its place until it has news.
  await until('a stroke is posted', async () => (await postStroke('counted')).ok);
  withPolls = false;
  await until('all places are free again, but that of the post', async () => {
    const statuses = await Promise.all(Array.from({ length: connections - 1 }, (_, i) => open(`127.0.0.${2 + (i % 2)}`)));
    for (const raw of opened.splice(0)) raw.destroy();
    return statuses.every((status) => status === 200);
  });
});

/** Whether the node's end of a connection is open. A client that does not read cannot tell. */
function isOpenAtNode({ localPort, remotePort }) {
  const address = (number) => `0100007F:${number.toString(16).toUpperCase().padStart(4, '0')}`;
  const established = '01';
  // In Node.js 18, readFile() of node:fs/promises returns only the first page of such a file.
  return readFileSync('/proc/net/tcp', 'utf8').includes(`${address(remotePort)} ${address(localPort)} ${established} `);
}

describe('slow and silent clients', { concurrency: true }, () => {
  it('a connection that sends a long Last-Event-ID too slowly is closed, although it keeps sending', async () => {
    const everyMs = 100;
    const raw = await Raw.connect(port);
    await raw.write(`GET /channels/c/events HTTP/1.1\r\nLast-Event-ID: {${'"a~1":1,'.repeat(2_500)}`);
    for (let sent = 0; sent < PATIENCE_MS / everyMs && await raw.write(' '); ++sent) await sleep(everyMs);
    assert.ok(raw.socket.destroyed);
  });

  it('a stream that takes nothing is closed after twice the idle time, but not a slow one or one without news', async () => {
    const [node] = impatient.nodes;
    const [strokes, data] = [80, 'x'.repeat(60_000)];
    const author = new Client({ urls: [node.ws] });
    await Promise.all(Array.from({ length: strokes }, () => author.publish('long', data)));
    await author.close();
    // The good streams are the older ones: they would be closed first.
    const quiet = await EventStream.open(`${node.http}/channels/quiet/events`);
    const slow = await EventStream.open(`${node.http}/channels/long/events`);
    const throttle = (bytes) => {
      slow.socket.pause();
      setTimeout(() => slow.socket.resume(), bytes.length / 100); // 100 kB a second
    };
    slow.socket.on('data', throttle);
    const begin = performance.now();
    const deaf = await Raw.connect(node.port, { paused: true });
    await deaf.write(eventsRequest('long'));
    await until('the node has the connection', () => isOpenAtNode(deaf.socket));
    await until('the node closes the stream', () => !isOpenAtNode(deaf.socket));
    assert.ok(performance.now() - begin > 1.9 * IDLE_MS);
    assert.ok(slow.entries.length < strokes, 'the slow stream was not behind');
    slow.socket.off('data', throttle);
    const received = await slow.strokes(strokes);
    assert.deepEqual(received.map(({ seq }) => seq), Array.from({ length: strokes }, (_, i) => i + 1));
    await postStroke('quiet');
    await quiet.strokes(1);
    for (const { socket } of [quiet, slow, deaf]) socket.destroy();
  });
});
