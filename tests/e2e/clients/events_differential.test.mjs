// A WebSocket and each kind of HTTP reader get the same start, are cut at random bytes, and resume at random nodes, while people write
// at all nodes. They must receive the same strokes. INKMESH_SEED chooses the first seed, and INKMESH_SEEDS how many run.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { withoutZeros } from '../support/checker.mjs';
import { Random } from '../../faults/random.mjs';
import { Cluster } from '../support/cluster.mjs';
import { startCutter } from '../support/cutter.mjs';
import { EventStream, entriesOf } from '../support/events.mjs';
import { rawData } from '../support/json_raw.mjs';
import { sleep, until } from '../support/process.mjs';

const FIRST_SEED = Number(process.env.INKMESH_SEED ?? 1);
const SEEDS = Number(process.env.INKMESH_SEEDS ?? 1);
const ROUNDS = 2;
const STROKES_PER_WRITER = 12;

/** The values of `data`, as JSON text. */
const AWKWARD = [
  'null', '""', '"Größe 墨 😀 \u2028 \u0085 \ufeff"', '[1,\n2,\r\n3,\r4]', '{\n\n"data"\n:\n"x"\n\n,\r\n\r\n"id":\n{}\n\n}',
  '"\\n\\ndata: {\\"type\\":\\"deleted\\"}\\n\\nid: {}\\nretry: 1\\nevent: x\\n\\n"', '"\\r\\n0\\r\\n\\r\\n"', '[\n0\r\n\r\n]', '": \\u0000"',
];

/** The ways to read over HTTP. */
const TRANSPORTS = {
  stream: {},
  'stream in HTTP/1.0': { version: '1.0' },
  'poll with keep-alive': { polls: true, keepsAlive: true },
  'poll without keep-alive': { polls: true, headers: { Connection: 'close' } },
  'poll in HTTP/1.0': { polls: true, version: '1.0' },
};

let cluster;
before(async () => {
  cluster = await Cluster.start({ settings: { auth: 'none' } });
});
after(() => cluster.stop());

const keyOf = ({ origin, seq }) => `${origin} ${seq}`;

const asOneLine = (json) => json?.replace(/[\r\n]/g, ' ').replace(/[\u0085\u2028\u2029]/g, (raw) => `\\u${raw.charCodeAt(0).toString(16).padStart(4, '0')}`);
/** Without the keys that the node adds to a permanent removal. */
const asSent = (removes) => removes && Object.fromEntries(Object.entries(removes).filter(([name]) => !/~(finished|resolved|original)$/.test(name)));
/** From within the head of a response to several batches. */
const cutSize = (random) => Math.ceil(random.next() < 0.5 ? random.spread(20, 4_000) : random.spread(4_000, 400_000));

/** What the writers of a channel have done. */
class Drawing {
  /** By key: {origin, seq, ts, client, op, json, removes}. */
  strokes = new Map();
  /** The keys of strokes that were removed permanently. A reader gets such a stroke or a gap, depending on when it reads. */
  expunged = new Set();
  cursor = {};
  #ops = 0;

  constructor(channel) {
    this.channel = channel;
  }

  async write(node, random) {
    const kind = random.next();
    const stroke = { client: node.id, op: ++this.#ops };
    if (kind < 0.2 && this.strokes.size > 0) stroke.removes = this.#removalOf(random.pick([...this.strokes.values()]), kind < 0.1);
    const large = () => `[\n"${'墨x'.repeat(random.whole(500, 16_000))}"\n]`;
    const json = stroke.removes && random.next() < 0.5 ? undefined : (kind > 0.93 ? large() : random.pick(AWKWARD));
    const ack = await until(`${node.id} acknowledges`, async () => {
      const body = `{${json ? `"data":${json},` : ''}"retry":true,${JSON.stringify(stroke).slice(1)}`;
      const answer = await fetch(`${node.http}/channels/${this.channel}/strokes`, { method: 'POST', body, headers: { connection: 'close' } });
      return answer.ok ? answer.json() : assert.fail(await answer.text());
    });
    this.strokes.set(keyOf(ack), { origin: ack.origin, seq: ack.seq, ts: ack.ts, ...stroke, json });
    this.cursor[ack.origin] = ack.seq;
  }

  #removalOf(stroke, isPermanent) {
    const ranges = [[stroke.seq, stroke.seq]];
    if (!isPermanent) return { [stroke.origin]: ranges };
    this.expunged.add(keyOf(stroke));
    return { [stroke.origin]: ranges, [`${stroke.origin.split('~')[1]}~expunged`]: ranges };
  }

  /** One start of each kind, as the fields of `subscribe`. */
  starts(random) {
    const cursor = Object.fromEntries(Object.entries(this.cursor).filter(() => random.next() < 0.8).map(([origin, seq]) => [origin, random.whole(0, seq)]));
    const since = random.pick([...this.strokes.values()]).ts + random.whole(0, 1);
    return [{}, { cursor }, { since }, { last: random.whole(0, this.strokes.size) }, { live: true }];
  }

  /** The keys of the strokes that these entries replace with gaps. Compaction may do that at any time to removals and removed strokes. */
  compacted(entries) {
    const written = [...this.strokes.values()];
    const keys = new Set();
    for (const { origin, seq: last, first = last, ts } of entries) {
      for (let seq = first; seq < last || (seq === last && ts === undefined); ++seq) {
        const key = keyOf({ origin, seq });
        const isRemoved = written.some(({ removes }) => removes?.[origin]?.[0][0] === seq);
        assert.ok(isRemoved || this.strokes.get(key).json === undefined, `${key} came as a gap`);
        keys.add(key);
      }
    }
    return keys;
  }

  /** The strokes that every reader must get in the same form, in one order. */
  comparable(strokes, compacted) {
    return strokes.filter((stroke) => !this.expunged.has(keyOf(stroke)) && !compacted.has(keyOf(stroke)))
      .map(({ origin, seq, ts, client, op, removes, json }) => ({ origin, seq, ts, client, op, removes: asSent(removes), json: asOneLine(json) }))
      .sort((a, b) => a.origin.localeCompare(b.origin) || a.seq - b.seq);
  }
}

/** Resumes until stop(), and checks each message against the cursor that it derives from the strokes. */
class Reader {
  /** Undefined until the first `subscribed`. */
  cursor;
  first;
  strokes = [];
  cuts = 0;
  isStopped = false;
  disconnect = () => {};

  constructor(name, channel, start, random) {
    Object.assign(this, { name: `${name} from ${JSON.stringify(start)}`, channel, start, random });
  }

  run() {
    this.ended = (async () => {
      while (!this.isStopped) if (!await this.connect()) await sleep(10);
    })().catch((error) => {
      this.error = new Error(`${this.name}: ${error.message}`, { cause: error });
    });
    return this;
  }

  stop() {
    this.isStopped = true;
    this.disconnect();
    return this.ended;
  }

  take(message, text) {
    if (message.type === 'error') assert.equal(message.code, 'unavailable', text);
    if (message.type === 'subscribed') {
      if (this.cursor) assert.deepEqual(withoutZeros(message.cursor), this.cursor, 'a resume starts at the cursor');
      this.cursor = withoutZeros(message.cursor);
      this.first ??= { ...this.cursor };
    }
    const entries = entriesOf(message);
    const data = entries.length > 0 ? rawData(text) : [];
    for (const [i, entry] of entries.entries()) {
      const next = (this.cursor[entry.origin] ?? 0) + 1;
      assert.ok((entry.first ?? entry.seq) <= next && next <= entry.seq, `${keyOf(entry)} came in place of seq ${next}`);
      this.cursor[entry.origin] = entry.seq;
      this.strokes.push({ ...entry, json: data[i] });
    }
    if (message.type === 'live') assert.deepEqual(withoutZeros(message.cursor), this.cursor, 'the cursor of live');
  }
}

class SocketReader extends Reader {
  /** True if the node has answered. */
  async connect() {
    const socket = new WebSocket(`ws://127.0.0.1:${this.random.pick(this.cutters).port}/ws`, { perMessageDeflate: false });
    const start = this.cursor ? { cursor: this.cursor } : this.start;
    this.disconnect = () => socket.terminate();
    socket.on('open', () => socket.send(JSON.stringify({ type: 'subscribe', id: 1, channel: this.channel, ...start })));
    socket.on('error', () => socket.terminate()); // a cut within the handshake
    let count = 0;
    await new Promise((resolve, reject) => {
      socket.on('close', resolve).on('message', (bytes) => {
        try {
          const message = JSON.parse(bytes);
          this.take(message, String(bytes));
          ++count;
          if (message.type === 'error') socket.terminate();
        } catch (error) {
          reject(error);
        }
      });
    }).finally(this.disconnect);
    return count > 0;
  }
}

class HttpReader extends Reader {
  #lastId;
  #kept;

  /** A resume names the cursor in the header, as an EventSource does, in `lastEventId`, as a polyfill does, or in `cursor`. Each must override the first start. */
  #request() {
    const { polls, version, headers } = this.transport;
    const way = this.#lastId && this.random.pick(['header', 'lastEventId', 'cursor']);
    const start = way === 'cursor' ? { cursor: this.#lastId, last: this.start.last } : { ...this.start, cursor: JSON.stringify(this.start.cursor) };
    const fields = { ...start, live: start.live && 1, once: polls && 1, wait: polls && this.random.pick([undefined, undefined, 1, 0]) };
    if (way === 'lastEventId') fields.lastEventId = this.#lastId;
    return {
      query: new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== undefined)),
      options: { version, headers: { ...headers, ...(way === 'header' && { 'Last-Event-ID': this.#lastId }) } },
    };
  }

  async connect() {
    const { node, socket } = this.#kept ?? { node: this.random.pick(cluster.nodes) };
    const { query, options } = this.#request();
    const stream = await EventStream.open(`${node.http}/channels/${this.channel}/events?${query}`, { ...options, socket, cutAfter: cutSize(this.random) });
    this.disconnect = () => stream.close();
    if (this.isStopped) stream.close();
    const how = await stream.each(({ message, text, id }) => {
      this.take(message, text);
      if (id) assert.deepEqual(withoutZeros(JSON.parse(id)), this.cursor, `the id of ${text.slice(0, 200)}`);
      this.#lastId = id ?? this.#lastId;
    });
    assert.ok([0, 200, 503].includes(stream.status), `${stream.status} ${stream.body}`);
    this.cuts += how === 'cut';
    this.reuses += Boolean(socket) && stream.status === 200;
    this.#kept = how === 'finished' && this.transport.keepsAlive && !this.isStopped ? { node, socket: stream.socket } : undefined;
    if (!this.#kept) stream.close();
    return stream.entries.length > 0;
  }
}

/** Fails at once if a reader has failed. */
async function untilAll(what, readers, probe) {
  await until(what, () => readers.some(({ error }) => error) || readers.every(probe) ||
    assert.fail(readers.filter((reader) => !probe(reader)).map(({ name, cursor }) => `${name} is at ${JSON.stringify(cursor)}`).join('\n')));
  assert.ifError(readers.find(({ error }) => error)?.error);
}

/** A writer at each node. `restarted`: this node restarts halfway, and so becomes a new origin. */
function write(drawing, random, restarted) {
  return Promise.all(cluster.nodes.map(async (node) => {
    const own = new Random(random.whole(0, 2 ** 31));
    for (let n = 0; n < STROKES_PER_WRITER; ++n) {
      if (node === restarted && n === STROKES_PER_WRITER / 2) {
        await (own.next() < 0.5 ? node.kill() : node.stop());
        node.start();
        await node.ready();
      }
      await drawing.write(node, own);
      await sleep(own.between(0, 20));
    }
  }));
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; ++seed) {
  it(`streams and polls deliver what a WebSocket delivers, seed ${seed}`, async (test) => {
    const random = new Random(seed);
    const forked = () => new Random(random.whole(0, 2 ** 31));
    const drawing = new Drawing(`differential_${seed}`);
    const cutters = await Promise.all(cluster.nodes.map(({ port }) => startCutter(port, cutSize.bind(null, forked()))));
    const readers = [];
    test.after(async () => {
      await Promise.all(readers.map((reader) => reader.stop()));
      for (const cutter of cutters) cutter.close();
    });

    await write(drawing, random);
    const transports = Object.keys(TRANSPORTS);
    const groups = [];
    for (let round = 0; round < ROUNDS; ++round) {
      // since, last and live mean the same to two readers only while all nodes have the same strokes.
      await until('all nodes have all strokes', async () => {
        for (const node of cluster.nodes) assert.deepEqual(withoutZeros((await node.history(drawing.channel)).cursor), drawing.cursor);
        return true;
      });
      for (const [i, start] of drawing.starts(random).entries()) {
        const names = ['stream', transports[1 + (seed + round + i) % (transports.length - 1)]];
        const group = [
          Object.assign(new SocketReader('WebSocket', drawing.channel, start, forked()), { cutters }),
          ...names.map((name) => Object.assign(new HttpReader(name, drawing.channel, start, forked()), { transport: TRANSPORTS[name], reuses: 0 })),
        ];
        groups.push(group);
        readers.push(...group.map((reader) => reader.run()));
      }
      await untilAll('all readers have started', readers, ({ cursor }) => cursor);
      await write(drawing, random, round === 0 ? random.pick(cluster.nodes) : undefined);
    }
    await untilAll('all readers have all strokes', readers, ({ cursor }) => Object.entries(drawing.cursor).every(([origin, seq]) => cursor[origin] === seq));

    for (const [webSocket, ...others] of groups) {
      const compacted = drawing.compacted([webSocket, ...others].flatMap(({ strokes }) => strokes));
      const received = drawing.comparable(webSocket.strokes, compacted);
      const published = [...drawing.strokes.values()].filter(({ origin, seq }) => seq > (webSocket.first[origin] ?? 0));
      assert.deepEqual(received, drawing.comparable(published, compacted), webSocket.name);
      for (const reader of others) assert.deepEqual(drawing.comparable(reader.strokes, compacted), received, reader.name);
    }
    const sum = (list, field) => list.reduce((total, one) => total + (one[field] ?? 0), 0);
    const counts = { 'cut WebSockets': sum(cutters, 'cuts'), 'cut responses': sum(readers, 'cuts'), 'polls on a kept connection': sum(readers, 'reuses') };
    for (const [what, count] of Object.entries(counts)) assert.ok(count > 0, `no ${what}`);
    test.diagnostic(`${drawing.strokes.size} strokes, ${readers.length} readers, ${JSON.stringify(counts)}`);
    cluster.assertAllRunning();
  });
}
