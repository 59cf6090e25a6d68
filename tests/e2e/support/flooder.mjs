// Floods a node for some seconds, then prints one line of JSON on its connections. Some kinds are abuse, others are crowds
// of clients that keep to all limits:
//   node flooder.mjs KIND PORT SECONDS COUNT
// It is a separate process so that it does not slow down the test that measures.
import { Raw, frame, opcode } from './attack.mjs';
import { sleep } from './process.mjs';
import { yjsFloods } from './yjs_floods.mjs';

const [kind, portText, secondsText, countText] = process.argv.slice(2);
const port = Number(portText);
const count = Number(countText);
const deadline = Date.now() + Number(secondsText) * 1000;
const timeLeft = () => Date.now() < deadline;

const tally = { opened: 0, refused: 0, closed: 0, written: 0 };

async function connect(open) {
  try {
    const raw = await open();
    raw.keep = false;
    raw.bytes = Buffer.alloc(0);
    ++tally.opened;
    raw.ended.then(() => ++tally.closed);
    return raw;
  } catch {
    ++tally.refused;
    return undefined;
  }
}
// By default another address than that of normal clients, so that limits for this address do not affect them.
const from = process.env.FLOOD_FROM ?? '127.0.0.2';
const webSocket = (path = '/ws') => connect(() => Raw.webSocket(port, { from, path }));

/** Writes the same bytes again and again without reading. Waits while the kernel's buffers are full. */
async function pour(raw, bytes) {
  if (!raw) return;
  raw.stopReading();
  while (timeLeft() && !raw.isClosed) {
    const written = await Promise.race([raw.write(bytes), sleep(Math.max(0, deadline - Date.now()))]);
    if (written !== true) break;
    tally.written += bytes.length;
  }
  // A paused socket does not notice that it was closed.
  raw.readOn();
  await Promise.race([raw.ended, sleep(500)]);
}

/** Opens `count` connections and writes `begin` once, then `bytes` again and again. */
async function pourAll(open, bytes, begin) {
  await Promise.all(Array.from({ length: count }, async () => {
    const raw = await open();
    if (begin) await raw?.write(begin);
    await pour(raw, bytes);
  }));
}

/** Opens many connections, some at a time. */
async function openAll(number, begin = () => '') {
  const opened = [];
  for (let at = 0; at < number && timeLeft(); at += 100) {
    opened.push(...await Promise.all(Array.from({ length: Math.min(100, number - at) }, async (_, i) => {
      const raw = await webSocket();
      await raw?.write(begin(at + i));
      return raw;
    })));
  }
  return opened.filter(Boolean);
}

const open = (channel, start = { live: true }) => text({ type: 'subscribe', id: 1, channel, ...start });
const unique = `${process.pid}`;

const many = (one, times) => Buffer.concat(Array.from({ length: times }, () => one));
const text = (message) => frame(opcode.text, JSON.stringify(message));
const tcp = () => connect(() => Raw.connect(port, { from }));

const floods = {
  /** Connections that never send a whole request, and are reopened when the node closes them. */
  async half_open() {
    const begins = ['', 'GET /ws HTTP/1.1\r\nHost: x\r\nUpgrade: websock', Buffer.from('160301', 'hex')];
    const open = new Set();
    while (timeLeft()) {
      const wanted = Math.min(200, count - open.size);
      await Promise.all(Array.from({ length: wanted }, async (_, i) => {
        const raw = await tcp();
        if (!raw) return;
        open.add(raw);
        raw.ended.then(() => open.delete(raw));
        raw.write(begins[i % begins.length]);
      }));
      tally.mostAtOnce = Math.max(tally.mostAtOnce ?? 0, open.size);
      await sleep(wanted > 0 ? 1 : 50);
    }
  },
  ping_frames: () => pourAll(webSocket, many(frame(opcode.ping, 'x'.repeat(125)), 500)),
  pings: () => pourAll(webSocket, many(text({ type: 'ping' }), 500)),
  bad_messages: () => pourAll(webSocket, many(text({ type: 'nonsense' }), 500)),
  subscriptions: () => pourAll(webSocket, many(Buffer.concat([text({ type: 'subscribe', id: 1, channel: 'heavy' }),
    text({ type: 'unsubscribe', id: 2, channel: 'heavy' })]), 200)),
  presence: () => pourAll(webSocket, many(text({ type: 'presence', id: 2, channel: 'heavy' }), 500),
    text({ type: 'subscribe', id: 1, channel: 'heavy' })),
  signals: () => pourAll(webSocket, many(text({ type: 'signal', channel: 'heavy', data: 'x'.repeat(1000) }), 50)),
  empty_fragments: () => pourAll(webSocket, many(frame(opcode.continuation, '', { fin: false }), 5_000),
    frame(opcode.text, '', { fin: false })),
  small_fragments: () => pourAll(webSocket, many(frame(opcode.continuation, 'x', { fin: false }), 5_000),
    frame(opcode.text, '"', { fin: false })),
  bodies: () => pourAll(tcp, 'x'.repeat(1 << 20),
    'POST /channels/c/strokes HTTP/1.1\r\nHost: x\r\nContent-Length: 30000000\r\n\r\n'),
  pipelined_history: () => pourAll(tcp,
    many(Buffer.from('GET /channels/heavy/strokes HTTP/1.1\r\nHost: x\r\n\r\n'), 200)),
  /** Each answer closes its connection, so the next question comes on a new one. */
  async status() {
    await Promise.all(Array.from({ length: count }, async (_, i) => {
      while (timeLeft()) {
        const raw = await tcp();
        await raw?.write(`GET /${i % 2 ? 'status' : 'metrics'} HTTP/1.1\r\nHost: x\r\n\r\n`);
        await raw?.ended;
      }
    }));
  },
  pipelined_page: () => pourAll(tcp, many(Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'), 200)),

  /** Publishes far above the rate limit and never reads. */
  async publishes() {
    let op = 0;
    await Promise.all(Array.from({ length: count }, async () => {
      const raw = await webSocket();
      raw?.stopReading();
      while (raw && timeLeft() && !raw.isClosed) {
        const batch = Buffer.concat(Array.from({ length: 200 }, () =>
          text({ type: 'publish', id: 1, channel: 'flooded', op: ++op, data: 'x'.repeat(200) })));
        const written = await Promise.race([raw.write(batch), sleep(Math.max(0, deadline - Date.now()))]);
        if (written !== true) break;
        tally.written += batch.length;
      }
    }));
  },

  /** Subscribes to the largest channel and never reads. */
  async never_read() {
    await Promise.all(Array.from({ length: count }, async () => {
      const raw = await webSocket();
      raw?.stopReading();
      await raw?.write(text({ type: 'subscribe', id: 1, channel: 'heavy' }));
    }));
    while (timeLeft()) await sleep(50);
  },

  /** 20 people move their pointers, and all others look on. */
  async pointers() {
    const viewers = await openAll(count, () => open('crowd'));
    const authors = viewers.slice(0, 20);
    for (let x = 0; timeLeft(); ++x) {
      for (const author of authors) author.write(text({ type: 'signal', channel: 'crowd', data: { t: 'at', x, y: x } }));
      tally.signals = (tally.signals ?? 0) + authors.length;
      await sleep(1000 / 60);
    }
    tally.received = viewers.reduce((sum, raw) => sum + raw.total, 0);
  },
  /** Many have one drawing open, and six of them ask again and again for its presence. */
  async who_is_there() {
    const viewers = await openAll(count, () => open('crowd'));
    const question = many(text({ type: 'presence', id: 2, channel: 'crowd' }), 100);
    await Promise.all(viewers.slice(0, 6).map(async (raw) => {
      for (let i = 0; i < 20 && timeLeft(); ++i) if (!await raw.write(question)) break;
    }));
    while (timeLeft()) await sleep(50);
  },
  /** Each connection opens 256 new drawings, as after a mass reconnect. */
  async many_drawings() {
    await openAll(count, (number) => Buffer.concat(Array.from({ length: 256 }, (_, i) =>
      open(`many_${unique}_${number}_${i}`, {}))));
    while (timeLeft()) await sleep(50);
  },
  /** Opens and closes new drawings without a pause. */
  async open_and_close() {
    await Promise.all((await openAll(count)).map(async (raw, number) => {
      for (let i = 0; timeLeft() && !raw.isClosed; ++i) {
        const written = await raw.write(Buffer.concat(Array.from({ length: 50 }, (_, j) => {
          const channel = `brief_${unique}_${number}_${i}_${j}`;
          return Buffer.concat([open(channel, {}), text({ type: 'unsubscribe', id: 2, channel })]);
        })));
        if (!written) break;
        tally.drawings = (tally.drawings ?? 0) + 50;
        await sleep(1);
      }
    }));
  },
  /** One stroke into each of many new drawings, at the allowed rate. */
  async new_drawings() {
    await Promise.all((await openAll(count)).map(async (raw, number) => {
      for (let i = 0; timeLeft() && !raw.isClosed; i += 10) {
        const written = await raw.write(Buffer.concat(Array.from({ length: 10 }, (_, j) =>
          text({ type: 'publish', id: 1, channel: `new_${unique}_${number}_${i + j}`, op: 1, data: 1 }))));
        if (!written) break;
        tally.drawings = (tally.drawings ?? 0) + 10;
        await sleep(50);
      }
    }));
  },
  /** Subscribes with cursors of thousands of origins that do not exist. */
  async long_cursors() {
    const cursor = Object.fromEntries(Array.from({ length: 6_000 }, (_, i) => [`a~${String(i).padStart(8, '0')}`, 1]));
    await Promise.all((await openAll(count)).map(async (raw, number) => {
      for (let i = 0; i < 250 && timeLeft() && !raw.isClosed; ++i) {
        if (!await raw.write(open(`cursors_${unique}_${number}_${i}`, { cursor }))) break;
        tally.cursors = (tally.cursors ?? 0) + 1;
      }
    }));
    while (timeLeft()) await sleep(50);
  },
  /** Repeats publishes that no node knows, each into a drawing of its own. */
  async retries() {
    await Promise.all((await openAll(count)).map(async (raw, number) => {
      for (let i = 0; timeLeft() && !raw.isClosed; i += 10) {
        const written = await raw.write(Buffer.concat(Array.from({ length: 10 }, (_, j) =>
          text({ type: 'publish', id: 1, channel: `retry_${unique}_${number}_${i + j}`, op: 1, data: 1, retry: true }))));
        if (!written) break;
        await sleep(50);
      }
    }));
  },
  /** Many watch a drawing with a cursor that is ahead of the node, while one of them draws at the allowed rate. */
  async ahead() {
    const viewers = await openAll(count, () => open('ahead', { cursor: { 'a~00000000': 1 } }));
    for (let op = 0; timeLeft(); op += 10) {
      viewers[0].write(Buffer.concat(Array.from({ length: 10 }, (_, i) =>
        text({ type: 'publish', id: 1, channel: 'ahead', op: op + i + 1, data: 'x'.repeat(200) }))));
      await sleep(50);
    }
  },
  /** 20 people draw, and all others look on. */
  async watched() {
    const viewers = await openAll(count, () => open('watched'));
    for (let op = 1; timeLeft(); ++op) {
      for (const author of viewers.slice(0, 20)) {
        author.write(text({ type: 'publish', id: 1, channel: 'watched', op, data: 'x'.repeat(200) }));
      }
      await sleep(200);
    }
    tally.received = viewers.reduce((sum, raw) => sum + raw.total, 0);
  },
  /** Asks again and again who is present in a drawing of many clients with long names, and reads nothing. */
  async unread_presence() {
    const viewers = await openAll(count, (number) => Buffer.concat([
      text({ type: 'hello', client: `${number}`.padEnd(60, 'x') }), open('present')]));
    for (const raw of viewers) raw.stopReading();
    const question = many(text({ type: 'presence', id: 2, channel: 'present' }), 50);
    await Promise.all(viewers.map(async (raw) => {
      while (timeLeft() && !raw.isClosed) {
        if (!await Promise.race([raw.write(question), sleep(Math.max(0, deadline - Date.now()))])) break;
        await sleep(100);
      }
    }));
  },
  /** Sends all but the end of a long message. */
  async unfinished_messages() {
    const begun = frame(opcode.text, 'x'.repeat(95_000));
    const part = begun.subarray(0, 94_000);
    await openAll(count, () => part);
    while (timeLeft()) await sleep(50);
  },
  /** Subscribes to one drawing again and again, with a long cursor. */
  async repeated_cursors() {
    const cursor = Object.fromEntries(Array.from({ length: 3_000 }, (_, i) => [`a~${String(i).padStart(8, '0')}`, 1]));
    await pourAll(webSocket, Buffer.from(open('cursors', { cursor })));
  },

  /** Publishes large strokes at the allowed rate. */
  async large_strokes() {
    const data = 'x'.repeat(60_000);
    let op = 0;
    await Promise.all((await openAll(count)).map(async (raw, number) => {
      while (timeLeft() && !raw.isClosed) {
        const written = await raw.write(text({ type: 'publish', id: 1, channel: `large_${number}`, op: ++op, data }));
        if (!written) break;
        tally.written += data.length;
        await sleep(5);
      }
    }));
  },

  /** Connects and disconnects, often during the handshake. */
  async churn() {
    await Promise.all(Array.from({ length: count }, async () => {
      for (let i = 0; timeLeft(); ++i) {
        const raw = i % 2 ? await webSocket() : await tcp();
        if (i % 4 < 2) await raw?.write('GET /ws HTTP/1.1\r\n');
        raw?.socket.resetAndDestroy();
      }
    }));
  },
};

Object.assign(floods, yjsFloods({ webSocket, pour, count, timeLeft, tally }));
if (!floods[kind]) throw new Error(`no flood ${kind}; there are ${Object.keys(floods)}`);
await floods[kind]();
console.log(JSON.stringify({ kind, ...tally }));
process.exit(0);
