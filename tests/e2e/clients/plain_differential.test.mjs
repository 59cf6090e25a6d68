// Plain streams and pages that are read backwards must show what the JavaScript library paints. People write, remove and replace at all
// nodes, retry across a partition, and a node is killed. Readers are cut between events, and resume at random nodes.
// INKMESH_SEED chooses the first seed, and INKMESH_SEEDS how many run.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Drawing, compareStrokes, shapeOf } from '../../../web/packages/client/drawing.js';
import { Random } from '../../faults/random.mjs';
import { Cluster } from '../support/cluster.mjs';
import { entriesOf } from '../support/events.mjs';
import { answerOf, follow, pageOf, readBack, request, textOf } from '../support/plain.mjs';
import { sleep, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { completeHistory } from '../support/waits.mjs';
import { Wire } from '../support/wire.mjs';

const FIRST_SEED = Number(process.env.INKMESH_SEED ?? 1);
const SEEDS = Number(process.env.INKMESH_SEEDS ?? 1);

let cluster;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
});
after(() => cluster.stop());

const fork = (random) => new Random(random.whole(0, 2 ** 31));
const withoutFlags = (strokes) => strokes.map(({ origin, seq, ts, client, op, data }) => ({ origin, seq, ts, client, op, data }));

/** The writers of a channel. No two of their strokes have the same data. */
class Chat {
  /** Strokes with data that the writers know. */
  known = [];
  /** The strokes that were stored twice, by their text: {origin, seq} of the copy at the node that was cut off, and `isHealed`. */
  retried = new Map();
  #count = 0;

  constructor(channel, random) {
    Object.assign(this, { channel, random });
  }

  /** A publish that can be repeated, with a key or with an op. If `content` has `data`, it gets a new value. */
  #call(content = { data: null }) {
    const op = ++this.#count;
    const data = this.random.pick([`text ${op}`, `${op}\n\ndata: 墨\nid: {}\n`, { op, text: 'a\nb' }, op]);
    const body = { ...content, ...('data' in content && { data }) };
    return this.random.next() < 0.5 ? { body, headers: { 'idempotency-key': String(op) } } : { body: { ...body, client: 'ann', op, retry: true } };
  }

  async #send(node, call) {
    const { status, text, json } = await answerOf(node, `${this.channel}/strokes`, call);
    assert.ok(status < 300, text);
    if (!('data' in call.body) || json.removed) return undefined;
    const stroke = { ...call.body, ...json };
    this.known.push(stroke);
    return stroke;
  }

  /** Removes a stroke. Or replaces it, possibly at two nodes at once, so that one version is hidden. */
  async change(nodes, stroke) {
    const { random } = this;
    const kind = random.next();
    if (kind < 0.4 || !stroke.client) return this.#send(random.pick(nodes), this.#call({ removes: removesOf(stroke, { permanently: kind < 0.15 }) }));
    const removes = { ...removesOf(stroke), [shapeOf(stroke)]: [[1, 1]] };
    return Promise.all(random.shuffled(nodes).slice(0, kind < 0.7 ? 1 : 2).map((node) => this.#send(node, this.#call({ data: null, removes }))));
  }

  /** `changes`: the share of removals and replacements. */
  async write(nodes, count, changes) {
    const { random } = this;
    for (let n = 0; n < count; ++n) {
      if (random.next() < changes) await this.change(nodes, random.pick(this.known));
      else await Promise.all(random.shuffled(nodes).slice(0, random.whole(1, 2)).map((node) => this.#send(node, this.#call())));
    }
  }

  /** Stores strokes at a node that is cut off, and again at the others. */
  async retryAcrossPartition(alone, changes) {
    const { random, channel } = this;
    const others = cluster.others(alone);
    const wire = await Wire.open(alone.ws);
    await wire.ask({ type: 'subscribe', id: 1, channel });
    await wire.next('live');
    const links = cluster.between([alone]);
    for (const relay of links) relay.cut();
    for (let n = 0; n < 4; ++n) {
      const call = this.#call();
      const text = textOf(call.body);
      const giveUp = new AbortController();
      const first = request(alone, `${channel}/strokes`, { ...call, signal: giveUp.signal }).catch(() => {}); // it cannot be acknowledged
      const isCopy = (entry) => 'data' in entry && textOf(entry) === text;
      const { origin, seq } = entriesOf(await wire.next((message) => entriesOf(message).some(isCopy))).find(isCopy);
      this.retried.set(text, { origin, seq, isHealed: false });
      giveUp.abort();
      await first;
      await this.write(others, random.whole(0, 1), changes);
      const second = await this.#send(random.pick(others), call);
      assert.notEqual(second.origin, origin, 'the retry is stored again');
      if (random.next() < changes) await this.change(others, second);
    }
    wire.terminate();
    for (const relay of links) relay.heal();
  }

  /** What the library paints, once all nodes have the same strokes. */
  async painted() {
    await cluster.ready();
    const { strokes, cursor } = await until('all nodes have the same strokes', async () => {
      const [one, ...others] = await Promise.all(cluster.nodes.map((node) => completeHistory(node, this.channel)));
      for (const other of others) assert.deepEqual(other.cursor, one.cursor);
      for (const { origin, seq } of [...this.known, ...this.retried.values()]) assert.ok(one.cursor[origin] >= seq);
      return one;
    });
    for (const copy of this.retried.values()) copy.isHealed = true;
    const drawing = new Drawing();
    drawing.add(strokes);
    this.known = [...drawing.strokes, ...this.known.filter(() => this.random.next() < 0.2)]; // some are hidden or removed
    return { strokes: drawing.strokes, cursor };
  }
}

/** Appends what a plain stream brings. Each connection goes to a random node, and is cut after `eventsMax` events at most. */
class Reader {
  texts = [];
  id;
  /** The token of the first `subscribed`. */
  before;
  connections = 0;
  removals = 0;
  isStopped = false;
  #stream;

  /** `reloads`: it starts again after `removed`, as the manual says. */
  constructor(chat, random, { query = '', eventsMax, reloads = false }) {
    Object.assign(this, { chat, random, query, eventsMax, reloads, name: JSON.stringify({ query, eventsMax, reloads }) });
  }

  /** Returns true if it has reached a complete `live`, and `untilLive` is set. */
  async #connect(untilLive) {
    const { random } = this;
    const way = this.id && random.pick(['header', 'query']);
    const query = [this.query, way === 'query' && `lastEventId=${encodeURIComponent(this.id)}`, random.next() < 0.2 && 'once=1&wait=0'];
    const headers = way === 'header' ? { 'Last-Event-ID': this.id } : {};
    const shownBefore = this.texts.length;
    const stream = await follow(random.pick(cluster.nodes), this.chat.channel, query.filter(Boolean).join('&'), { headers });
    this.#stream = stream;
    if (this.isStopped) stream.close();
    let left = 1 + Math.floor(random.spread(1, this.eventsMax + 1)); // `subscribed` comes first
    if (this.id === undefined && random.next() < 0.2) left = 1;
    let isLive = false;
    await stream.each((event) => {
      if (left <= 0) return;
      if (event.name === 'subscribed' && this.id === undefined) this.before = event.message.before;
      this.id = event.id ?? this.id;
      if (!event.name) this.#show(event.text, shownBefore);
      if (event.id) --left;
      isLive = untilLive && event.name === 'live' && event.message.complete;
      this.removals += event.name === 'removed';
      const startsAgain = event.name === 'removed' && this.reloads;
      if (startsAgain) [this.texts, this.id] = [[], undefined];
      if (isLive || startsAgain) left = 0;
      if (left <= 0) stream.close();
    }).finally(() => stream.close());
    assert.ok([0, 200, 503].includes(stream.status), `${stream.status} ${stream.body}`);
    ++this.connections;
    if (stream.texts.length === 0) await sleep(10);
    return isLive;
  }

  #show(text, shownBefore) {
    if (!this.texts.includes(text)) return this.texts.push(text);
    // The exception in the manual: the reader got one copy before it changed sides, and its new node cannot reach that copy.
    const isExcused = this.chat.retried.get(text)?.isHealed === false && this.texts.indexOf(text) < shownBefore;
    return assert.ok(isExcused, `${this.name} got ${JSON.stringify(text)} twice, with the id ${this.id}`);
  }

  async readStored() {
    while (!await this.#connect(true)) assert.ok(this.connections < 2_000, `${this.name} makes no progress at ${this.id}`);
    return this;
  }

  run() {
    this.ended = (async () => {
      while (!this.isStopped) await this.#connect(false);
    })().catch((error) => (this.error = error));
    return this;
  }

  stop() {
    this.isStopped = true;
    this.#stream?.close();
    return this.ended;
  }
}

/** Readers that start while nobody writes get exactly the painted strokes, in order. */
async function checkStored(chat, random, { strokes, cursor }) {
  const { channel } = chat;
  const choose = () => [random.pick(cluster.nodes), Math.floor(random.spread(1, 30))];
  for (const eventsMax of [1, 1_000]) {
    const whole = await new Reader(chat, fork(random), { eventsMax }).readStored();
    assert.deepEqual(whole.texts, strokes.map(textOf), whole.name);

    const last = random.whole(1, strokes.length + 2);
    const newest = await new Reader(chat, fork(random), { query: `last=${last}`, eventsMax }).readStored();
    assert.deepEqual(newest.texts, strokes.slice(-last).map(textOf), newest.name);
    assert.deepEqual(withoutFlags(await readBack(channel, newest.before, choose)), withoutFlags(strokes.slice(0, -last)), `pages before ${newest.name}`);
  }
  const [node, last] = choose();
  const page = await pageOf(node, channel, `last=${last}&plain=1`);
  assert.deepEqual(withoutFlags([...await readBack(channel, page.before, choose), ...page.strokes]), withoutFlags(strokes), `pages from last=${last}`);
  assert.deepEqual(page.cursor, cursor);
  return page;
}

/** Readers that have followed all along have every painted stroke. Only a reader that was told of a removal may have others. */
async function checkFollowers(readers, { strokes }) {
  const painted = strokes.map(textOf);
  const check = ({ texts, name, reloads, removals, id }) => {
    assert.deepEqual(painted.filter((text) => !texts.includes(text) && (reloads || removals === 0)), [], `${name} at ${id} lacks strokes`);
    if (reloads || removals === 0) assert.deepEqual(texts.filter((text) => !painted.includes(text)), [], `${name} at ${id} has removed strokes`);
    // A hidden version appears when the later one is removed, which only a reload shows.
    assert.deepEqual(strokes.filter((stroke) => !stroke.removes && !texts.includes(textOf(stroke))), [], `${name} at ${id} lacks strokes`);
    return true;
  };
  await until('the readers have caught up', () => readers.some(({ error }) => error) || readers.every(check));
  assert.ifError(readers.find(({ error }) => error)?.error);
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; ++seed) {
  it(`plain streams and pages show what the library paints, seed ${seed}`, async (test) => {
    const random = new Random(seed);
    const chat = new Chat(`plain_${seed}`, fork(random));
    // The reader that reloads has long connections, because a resumed replay can bring an old removal, and so another reload.
    const followers = [{ eventsMax: 1 }, { eventsMax: 5 }, { eventsMax: 1_000 }, { eventsMax: 1_000, reloads: true }]
      .map((kind) => new Reader(chat, fork(random), kind).run());
    test.after(async () => {
      await Promise.all(followers.map((reader) => reader.stop()));
      for (const { relays } of cluster.links) for (const relay of relays) relay.heal();
    });

    let earlier;
    for (const [round, alone] of random.shuffled(cluster.nodes).entries()) {
      const changes = round === 0 ? 0 : 0.35; // duplicates are found in another way in a channel without removals
      await chat.write(cluster.nodes, 8, changes);
      await chat.retryAcrossPartition(alone, changes);
      await chat.write(cluster.nodes, 4, changes);
      if (round === 1) {
        await chat.painted();
        const killed = random.pick(cluster.nodes);
        await killed.kill();
        await chat.write(cluster.others(killed), 4, changes);
        killed.start();
      }
      const painted = await chat.painted();
      await checkFollowers(followers, painted);
      if (earlier) {
        const older = await readBack(chat.channel, earlier.before, () => [random.pick(cluster.nodes), random.whole(1, 9)]);
        const expected = painted.strokes.filter((stroke) => compareStrokes(stroke, earlier.strokes[0]) < 0);
        assert.deepEqual(withoutFlags(older), withoutFlags(earlier.before === null ? [] : expected), 'pages before the token of the previous round');
      }
      earlier = await checkStored(chat, random, painted);
    }
    for (const { name, removals } of followers) assert.ok(removals > 0, `${name} was told of no removal`);
    test.diagnostic(`${chat.retried.size} strokes stored twice, connections: ${followers.map(({ connections }) => connections)}`);
    cluster.assertAllRunning();
  });
}
