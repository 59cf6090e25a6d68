// Floods a node. Some kinds are abuse, others are crowds of clients that keep to all limits:
//   node flooder.mjs KIND PORT SECONDS COUNT
// Each kind has a fixed amount of work for its COUNT connections. When that is done and SECONDS have passed, the program prints one
// line of JSON on its connections and ends. With 0 seconds it prints the line and goes on flooding until it is killed.
// Event streams take part in some kinds: see stream_floods.mjs.
// It is a separate process so that it does not slow down the normal clients.
import { randomBytes } from 'node:crypto';
import { Raw, frame, opcode } from './attack.mjs';
import { HEADERS, handshakeHeaders, usable } from './flood_link.mjs';
import { sleep } from './process.mjs';
import { resetSocket } from './reset.mjs';
import { streamFloods } from './stream_floods.mjs';
import { yjsFloods } from './yjs_floods.mjs';

const [kind, ...numbers] = process.argv.slice(2);
const [port, seconds, count] = numbers.map(Number);

/** Another address than that of normal clients, so that limits for this address do not affect them. */
const from = '127.0.0.2';
/** A write that takes so long shows that the node does not read the connection. */
const BLOCKED_MS = 200;
/** The node cuts handshakes that take too long, as those of this process may on a busy machine. */
const ATTEMPTS = 5;
const AT_ONCE = 50;

const tally = { opened: 0, refused: 0, closed: 0, written: 0 };
const streams = { opened: 0, refused: 0, closed: 0 };

async function connect(open, counts = tally) {
  for (let attempt = 0; attempt < ATTEMPTS; ++attempt) {
    try {
      const raw = await open();
      raw.keep = false;
      raw.bytes = Buffer.alloc(0);
      ++counts.opened;
      raw.ended.then(() => ++counts.closed);
      return raw;
    } catch {
      ++counts.refused;
    }
  }
  return undefined;
}
const webSocket = (path = '/ws', counts) => connect(() => Raw.webSocket(port, { from, path, headers: handshakeHeaders(path) }), counts);
const tcp = () => connect(() => Raw.connect(port, { from }));

/** Opens `wanted` connections with `open(number)`, some at a time. */
async function openAll(open = () => webSocket(), wanted = count) {
  const opened = [];
  for (let at = 0; at < wanted; at += AT_ONCE) {
    opened.push(...await Promise.all(Array.from({ length: Math.min(AT_ONCE, wanted - at) }, (_, i) => open(at + i))));
  }
  return opened.filter(Boolean);
}

/** Calls `step(0)`, `step(1)` and so on until one returns false. Resolves then or after `rounds` steps, while the steps go on. */
function repeat(rounds, step) {
  return new Promise((resolve, reject) => {
    (async () => {
      for (let round = 0; await step(round) !== false; ++round) if (round + 1 === rounds) resolve();
    })().then(resolve, reject);
  });
}

/**
 * Writes `next(number, round)` to each connection again and again. Resolves when each one has taken `rounds` of them, is closed, or
 * is not read any more. The writing goes on.
 */
function pour(all, next, { rounds = 10, pauseMs = 0 } = {}) {
  return Promise.all(all.map((raw, number) => new Promise((resolve, reject) => {
    const blocked = setTimeout(resolve, BLOCKED_MS + pauseMs);
    repeat(rounds, async (round) => {
      const bytes = next(number, round);
      if (!await raw.write(bytes)) return false;
      blocked.refresh();
      tally.written += bytes.length;
      await sleep(pauseMs);
      return true;
    }).then(resolve, reject);
  })));
}

/** Writes `bytes(number)` to each connection. Resolves when the node has read them, or has closed the connection. */
function tell(all, bytes) {
  const mark = 'read up to here';
  return Promise.all(all.map((raw, number) => new Promise((resolve) => {
    let tail = Buffer.alloc(0);
    const look = (received) => {
      const last = Buffer.concat([tail, received]);
      tail = last.subarray(-mark.length);
      if (!last.includes(mark)) return;
      raw.socket.off('data', look);
      resolve();
    };
    raw.socket.on('data', look);
    raw.ended.then(resolve);
    raw.write(Buffer.concat([bytes(number), frame(opcode.ping, mark)]));
  })));
}

/** Asks for something large on each connection, and stops reading when the answer has begun to arrive. */
function askAndStopReading(all, question) {
  return Promise.all(all.map((raw) => new Promise((resolve) => {
    raw.onBytes = () => {
      if (raw.total < 2_000) return;
      raw.stopReading();
      resolve();
    };
    raw.ended.then(resolve);
    raw.write(question);
  })));
}

/** Opens connections that read nothing, and writes `begin` to each. */
async function openDeaf(open, begin = '') {
  const all = await openAll(open);
  for (const raw of all) {
    raw.stopReading();
    await raw.write(begin);
  }
  return all;
}

/** Writes `begin` once, then `bytes` again and again, without reading. */
const pourSame = async (open, bytes, begin) => pour(await openDeaf(open, begin), () => bytes);

/** The same for abuse that the node must end: resolves only when it has closed all connections. */
async function pourUntilClosed(open, bytes, begin) {
  const all = await openDeaf(open, begin);
  await pour(all, () => bytes);
  await Promise.all(all.map((raw) => raw.ended));
}

const times = (number, make) => Buffer.concat(Array.from({ length: number }, (_, i) => make(i)));
const many = (one, number) => times(number, () => one);
const text = (message) => frame(opcode.text, JSON.stringify({ ...message, channel: message.channel && usable(message.channel) }), { zeroKey: true });
const subscribe = (channel, start = { live: true }) => text({ type: 'subscribe', id: 1, channel, ...start });
const unsubscribe = (channel) => text({ type: 'unsubscribe', id: 2, channel });
const publish = (channel, op, data, more) => text({ type: 'publish', id: 1, channel, op, data, ...more });
const presence = (channel) => text({ type: 'presence', id: 2, channel });
const longCursor = (length) => Object.fromEntries(Array.from({ length }, (_, i) => [`a~${String(i).padStart(8, '0')}`, 1]));
const client = () => webSocket();
const unique = `${process.pid}`;

/** Opens connections that have sent `begin(number)`. */
async function openViewers(begin) {
  const viewers = await openAll();
  await tell(viewers, begin);
  return viewers;
}

/** Each one resolves when its fixed amount of work is done. */
const floods = {
  /** Connections that never send a whole request, and are reopened when the node closes them. */
  half_open() {
    const begins = ['', 'GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websock', Buffer.from('160301', 'hex')];
    return repeat(Math.ceil(count / AT_ONCE) + 1, async () => {
      const wanted = Math.min(AT_ONCE, count - (tally.opened - tally.closed));
      await Promise.all(Array.from({ length: wanted }, async (_, i) => (await tcp())?.write(begins[i % begins.length])));
      await sleep(wanted > 0 ? 1 : 50);
    });
  },
  ping_frames: () => pourSame(client, many(frame(opcode.ping, 'x'.repeat(125)), 500)),
  pings: () => pourSame(client, many(text({ type: 'ping' }), 500)),
  bad_messages: () => pourUntilClosed(client, many(text({ type: 'nonsense' }), 500)),
  subscriptions: () => pourSame(client, many(Buffer.concat([subscribe('heavy', {}), unsubscribe('heavy')]), 200)),
  presence: () => pourSame(client, many(presence('heavy'), 500), subscribe('heavy', {})),
  signals: () => pourSame(client, many(text({ type: 'signal', channel: 'heavy', data: 'x'.repeat(1000) }), 50)),
  empty_fragments: () => pourUntilClosed(client, many(frame(opcode.continuation, '', { fin: false }), 5_000),
    frame(opcode.text, '', { fin: false })),
  small_fragments: () => pourUntilClosed(client, many(frame(opcode.continuation, 'x', { fin: false }), 5_000),
    frame(opcode.text, '"', { fin: false })),
  bodies: () => pourUntilClosed(tcp, Buffer.alloc(1 << 20, 'x'),
    `POST /channels/${usable('c')}/strokes HTTP/1.1\r\n${HEADERS}Content-Length: 30000000\r\n\r\n`),
  pipelined_history: () => pourSame(tcp, many(Buffer.from(`GET /channels/heavy/strokes HTTP/1.1\r\n${HEADERS}\r\n`), 200)),
  pipelined_page: () => pourSame(tcp, many(Buffer.from('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n'), 200)),
  /** Each answer closes its connection, so the next question comes on a new one. */
  status: () => Promise.all(Array.from({ length: count }, (_, i) => repeat(5, async () => {
    const raw = await tcp();
    await raw?.write(`GET /${i % 2 ? 'status' : 'metrics'} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
    await raw?.ended;
  }))),

  /** Publishes far above the rate limit and never reads. */
  async publishes() {
    let op = 0;
    await pour(await openDeaf(), () => times(200, () => publish('flooded', ++op, 'x'.repeat(200))), { rounds: 12 });
  },
  /** Subscribes to the largest channel and does not read it. */
  never_read: async () => askAndStopReading(await openAll(), subscribe('heavy', {})),

  /** 20 people move their pointers, and all others look on. */
  async pointers() {
    const authors = (await openViewers(() => subscribe('crowd'))).slice(0, 20);
    await pour(authors, (_, x) => text({ type: 'signal', channel: 'crowd', data: { t: 'at', x, y: x } }), { rounds: 5, pauseMs: 1000 / 60 });
  },
  /** Many have one drawing open, and six of them ask again and again for its presence. */
  async who_is_there() {
    const askers = (await openViewers(() => subscribe('crowd'))).slice(0, 6);
    const questions = many(presence('crowd'), 100);
    await repeat(1, () => tell(askers, () => questions).then(() => sleep(100)));
  },
  /** Each connection opens 256 new drawings, as after a mass reconnect. */
  many_drawings: () => openViewers((number) => times(256, (i) => subscribe(`many_${unique}_${number}_${i}`, {}))),
  /** Opens and closes new drawings without a pause. */
  open_and_close: async () => pour(await openAll(), (number, round) => times(50, (i) => {
    const channel = `brief_${unique}_${number}_${round}_${i}`;
    return Buffer.concat([subscribe(channel, {}), unsubscribe(channel)]);
  })),
  /** One stroke into each of many new drawings, at the allowed rate. */
  new_drawings: async () => pour(await openAll(),
    (number, round) => times(10, (i) => publish(`new_${unique}_${number}_${round}_${i}`, 1, 1)), { rounds: 3, pauseMs: 50 }),
  /** Repeats publishes that no node knows, each into a drawing of its own. */
  retries: async () => pour(await openAll(),
    (number, round) => times(10, (i) => publish(`retry_${unique}_${number}_${round}_${i}`, 1, 1, { retry: true })), { rounds: 3, pauseMs: 50 }),
  /** Subscribes with cursors of thousands of origins that do not exist: more than a connection may hold. */
  async long_cursors() {
    const cursor = JSON.stringify(longCursor(6_000));
    const all = await openAll();
    await repeat(12, async (round) => {
      await tell(all, (number) => frame(opcode.text,
        `{"type":"subscribe","id":1,"channel":"${usable(`cursors_${unique}_${number}_${round}`)}","cursor":${cursor}}`, { zeroKey: true }));
      await sleep(round < 12 ? 0 : 60);
      return round < 250;
    });
  },
  /** Subscribes to one drawing again and again, with a long cursor. */
  repeated_cursors: () => pourSame(client, subscribe('cursors', { cursor: longCursor(3_000) })),
  /** Many watch a drawing with a cursor that is ahead of the node, while one of them draws at the allowed rate. */
  async ahead() {
    const [author] = await openViewers(() => subscribe('ahead', { cursor: longCursor(1) }));
    await pour([author], (_, round) => times(10, (i) => publish('ahead', round * 10 + i + 1, 'x'.repeat(200))), { rounds: 2, pauseMs: 50 });
  },
  /** 20 people draw, and all others look on. */
  async watched() {
    const authors = (await openViewers(() => subscribe('watched'))).slice(0, 20);
    await pour(authors, (_, round) => publish('watched', round + 1, 'x'.repeat(200)), { rounds: 1, pauseMs: 200 });
  },
  /** Asks again and again who is present in a drawing of many clients with long names, and reads nothing. */
  async unread_presence() {
    const viewers = await openViewers((number) => Buffer.concat([text({ type: 'hello', client: `${number}`.padEnd(60, 'x') }), subscribe('present')]));
    for (const raw of viewers) raw.stopReading();
    const questions = many(presence('present'), 50);
    await pour(viewers, () => questions, { rounds: 2, pauseMs: 100 });
  },
  /** Sends all but the end of a long message. */
  async unfinished_messages() {
    const part = frame(opcode.text, 'x'.repeat(95_000)).subarray(0, 94_000);
    await Promise.all((await openAll()).map((raw) => raw.write(part)));
  },
  /** Publishes large strokes at the allowed rate. */
  async large_strokes() {
    const data = 'x'.repeat(60_000);
    await pour(await openAll(), (number, round) => publish(`large_${number}`, round + 1, data), { pauseMs: 5 });
  },
  /** Uploads one new file of 2 MB after the other. */
  async files() {
    const bytes = randomBytes(2_000_000);
    const head = Buffer.from(`POST /channels/${usable('photos')}/files HTTP/1.1\r\n${HEADERS}Content-Length: ${bytes.length + 8}\r\n\r\n`);
    await pour(await openAll(tcp), () => Buffer.concat([head, randomBytes(8), bytes]), { rounds: 2 });
  },
  /** Connects and disconnects, often during the handshake. */
  churn: () => Promise.all(Array.from({ length: count }, () => repeat(12, async (round) => {
    const raw = round % 2 ? await webSocket() : await tcp();
    if (round % 4 < 2) await raw?.write('GET /ws HTTP/1.1\r\n');
    if (raw) resetSocket(raw.socket);
  }))),

  ...yjsFloods({ open: (path) => openAll((number) => webSocket(path(number))), pour, tell, askAndStopReading }),
};

const withStreams = streamFloods({
  count, openAll, repeat, pour, tell, publish, longCursor,
  tcp: () => connect(() => Raw.connect(port, { from }), streams),
  client: () => webSocket('/ws', streams),
});

if (!floods[kind]) throw new Error(`no flood ${kind}; there are ${Object.keys(floods)}`);
setInterval(() => {}, 60_000); // connections that read nothing do not keep the process running
await Promise.all([floods[kind](), withStreams[kind]?.(), sleep(seconds * 1000)]);
console.log(JSON.stringify({ kind, ...tally, streams }));
if (seconds > 0) process.exit(0);
