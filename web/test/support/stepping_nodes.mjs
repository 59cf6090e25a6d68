import { InkmeshClient } from '../../packages/client/inkmesh.js';
import { NumberRanges } from '../../packages/client/number_ranges.js';
import { URLS } from './client_fixture.mjs';
import { FakeClock } from './fake_clock.mjs';
import { FakeNetwork } from './fake_socket.mjs';

const ROUNDS_MAX = 200;

/**
 * Simulated nodes with one channel, which work in small random steps. So requests, replays and answers interleave in all the ways that
 * the protocol allows. As at real nodes, a `subscribe` replaces the connection's last one, which may then never be answered.
 */
export class SteppingNodes {
  clock = new FakeClock();
  network = new FakeNetwork();
  log = [];
  isDeleted = false;
  isForbidden = false;
  /** The part of the subscribe requests that get `unavailable`. */
  busyShare = 0;
  #random;
  #sessions = new Map();
  #removed = new NumberRanges();
  #names = 0;

  /** @param {import('../../../tests/faults/random.mjs').Random} random */
  constructor(random) {
    this.#random = random;
  }

  connect(options) {
    const { clock, network } = this;
    const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
    const client = `c${++this.#names}`;
    return new InkmeshClient({ urls: URLS, client, WebSocket: network.WebSocket, clock, fetch, ...options });
  }

  /** The messages of a type that a client has sent. */
  sent({ client }, type) {
    return this.#socketsOf(client).flatMap((socket) => socket.of(type));
  }

  failOver({ client }) {
    for (const socket of this.#socketsOf(client)) socket.die(1006);
  }

  /** Does a part of what there is to do. */
  async pass() {
    for (let steps = this.#random.whole(0, 6); steps > 0; --steps) this.#step();
    if (this.#random.next() < 0.2) await this.clock.advance(100);
  }

  /** Works until nothing is left to do, and the condition holds. */
  async until(what, isTrue = () => true) {
    for (let round = 0; round < ROUNDS_MAX; ++round) {
      await this.clock.advance(round && 250);
      while (this.#step());
      if (isTrue()) return;
    }
    throw new Error(`waited in vain: ${what}`);
  }

  #socketsOf(client) {
    return this.network.attempts.filter((socket) => socket.of('hello')[0]?.client === client);
  }

  get #open() {
    return this.network.open.filter(({ sent }) => sent.length).map((socket) => this.#sessionOf(socket));
  }

  #sessionOf(socket) {
    if (!this.#sessions.has(socket))
      this.#sessions.set(socket, { socket, client: socket.sent[0].client, read: 0, answers: [] });
    return this.#sessions.get(socket);
  }

  /** @returns {boolean} False if no connection had anything to do. */
  #step() {
    let hasWorked = false;
    for (const session of this.#open) {
      const tasks = [() => this.#read(session), () => this.#serve(session), () => this.#deliver(session)];
      hasWorked = this.#random.shuffled(tasks).some((task) => task()) || hasWorked;
    }
    return hasWorked;
  }

  #deliver({ socket, answers }) {
    const data = answers.shift();
    if (data && socket.readyState === 1) socket.onmessage?.({ data: JSON.stringify(data) });
    return data;
  }

  #read(session) {
    const request = session.socket.sent[session.read];
    if (!request) return false;
    ++session.read;
    const { type, id, channel } = request;
    const refusal = this.#refusalOf(request);
    if (refusal) session.answers.push({ type: 'error', id, code: refusal, message: refusal });
    else if (type === 'subscribe') session.reader = { request };
    else if (type === 'unsubscribe') session.reader = session.present = undefined;
    else if (type === 'presence' && session.reader) session.present = { id };
    else if (type === 'publish') session.answers.push({ type: 'ack', id, channel, ...this.#store(session, request) });
    else if (type === 'signal') {
      for (const other of this.#open) if (other !== session && other.reader) other.answers.push(request);
    }
    return true;
  }

  #refusalOf({ type, last }) {
    if (this.isDeleted && (type === 'subscribe' || type === 'publish')) return 'deleted';
    if (type !== 'subscribe') return undefined;
    if (last < 0) return 'bad_message';
    if (this.isForbidden) return 'forbidden';
    return this.#random.next() < this.busyShare ? 'unavailable' : undefined;
  }

  #store({ socket, client }, { op, data, removes }) {
    const origin = `${socket.nodeId}~1`;
    let stroke = this.log.find((one) => one.client === client && one.op === op);
    if (!stroke) {
      const seq = this.log.filter((one) => one.origin === origin).length + 1;
      this.log.push((stroke = { origin, seq, ts: this.log.length + 1, client, op, data, removes }));
      this.#removed.add(structuredClone(removes ?? {}));
    }
    return { origin: stroke.origin, seq: stroke.seq };
  }

  #serve(session) {
    const { reader, present, answers } = session;
    if (!reader) return false;
    const { id, channel } = reader.request;
    const send = (type, fields) => answers.push({ type, channel, ...fields });
    if (this.isDeleted || this.isForbidden) {
      session.reader = undefined;
      return this.isDeleted ? send('deleted') : send('error', { code: 'forbidden' });
    }
    if (!reader.cursor) {
      const { mode, cursor } = this.#startOf(reader.request);
      reader.cursor = { ...cursor };
      return send('subscribed', { id, mode, cursor });
    }
    const clients = this.#open
      .filter((one) => one.reader)
      .map(({ client, socket }) => ({ client, node: socket.nodeId }));
    if (present && present.told !== JSON.stringify(clients)) {
      session.present = { told: JSON.stringify(clients) };
      return send('presence', { id: present.id, clients });
    }
    const strokes = this.#next(reader.cursor);
    if (strokes.length) return send('strokes', { strokes });
    if (reader.complete) return false;
    reader.complete = reader.complete === false || this.#random.next() < 0.7;
    return send('live', { complete: reader.complete });
  }

  #startOf({ cursor, since, last, live }) {
    if (cursor) return { mode: 'delta', cursor };
    const skipped = this.log.filter(({ ts }) => live || ts < since || ts <= this.log.length - last);
    const mode = live ? 'live' : since ? 'since' : last === undefined ? 'full' : 'last';
    return { mode, cursor: Object.fromEntries(skipped.map(({ origin, seq }) => [origin, seq])) };
  }

  /** Some strokes of one origin. Erased ones may be part of a gap, which can begin before the cursor. */
  #next(cursor) {
    const due = this.log.filter(({ origin, seq }) => seq > (cursor[origin] ?? 0));
    const { origin } = this.#random.pick(due) ?? {};
    const strokes = due.filter((stroke) => stroke.origin === origin).slice(0, this.#random.whole(1, 3));
    if (origin) cursor[origin] = strokes.at(-1).seq;
    return strokes.map(({ seq, ...stroke }) => {
      if (!this.#removed.has({ origin, seq }) || this.#random.next() < 0.5) return { seq, ...stroke };
      let first = seq;
      while (this.#removed.has({ origin, seq: first - 1 })) --first;
      return { origin, first, seq, removes: stroke.removes };
    });
  }
}
