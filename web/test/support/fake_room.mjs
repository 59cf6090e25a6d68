// A simulated cluster in which strokes reach the nodes in any order, connections break, and retries make second copies.
import { FakeClock, settle } from './fake_clock.mjs';
import { FakeNetwork } from './fake_socket.mjs';

export const CHANNEL = 'drawing_a';

/** @returns {() => number} Random numbers from 0 to 1, the same for the same seed. */
export function seeded(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

export class FakeRoom {
  clock = new FakeClock();
  network = new FakeNetwork();
  urls = [0, 1, 2].map((i) => `ws://ws${i}/ws`);
  #nodes = this.urls.map((_, i) => ({ origin: `ws${i}~aaaaaaaa`, log: [], known: new Map(), lastTs: 0 }));

  /** @param {() => number} random */
  constructor(random) {
    this.random = random;
    const room = this;
    const { WebSocket } = this.network;
    this.WebSocket = class extends WebSocket {
      send(text) {
        super.send(text);
        room.#receive(this, JSON.parse(text));
      }
    };
  }

  get strokes() {
    return this.#nodes.flatMap(({ log }) => log);
  }

  /** Brings one stroke to a node that does not have it. Returns false if all nodes have all strokes. */
  spread() {
    const steps = this.#nodes.flatMap((to) =>
      this.#nodes
        .filter((from) => from !== to && this.#seen(to, from.origin) < from.log.length)
        .map((from) => [to, from]),
    );
    if (steps.length === 0) return false;
    const [to, from] = steps[Math.floor(this.random() * steps.length)];
    this.#take(to, from.log[this.#seen(to, from.origin)]);
    return true;
  }

  async finish() {
    for (let i = 0; i < 20; ++i) {
      while (this.spread());
      await settle();
      await this.clock.advance(1_000);
    }
  }

  #seen(node, origin) {
    return node.known.get(origin)?.length ?? 0;
  }

  #take(node, stroke) {
    if (!node.known.has(stroke.origin)) node.known.set(stroke.origin, []);
    node.known.get(stroke.origin).push(stroke);
    node.lastTs = Math.max(node.lastTs, stroke.ts);
    for (const socket of this.network.open) {
      if (socket.subscribed && this.#nodeOf(socket) === node)
        socket.take({ type: 'stroke', channel: CHANNEL, ...stroke });
    }
  }

  #nodeOf({ url }) {
    return this.#nodes[this.urls.indexOf(url)];
  }

  #receive(socket, { type, id, client, cursor = {}, op, data, removes }) {
    const node = this.#nodeOf(socket);
    if (type === 'hello') socket.client = this.network.nameOf(client);
    if (type === 'subscribe') {
      const strokes = [...node.known.values()].flat().filter(({ origin, seq }) => seq > (cursor[origin] ?? 0));
      socket.subscribed = true;
      const mode = Object.keys(cursor).length ? 'delta' : 'full';
      socket.take({ type: 'subscribed', id, channel: CHANNEL, mode, cursor });
      socket.take({ type: 'strokes', channel: CHANNEL, strokes });
      socket.take({ type: 'live', channel: CHANNEL, cursor: {}, complete: true });
    }
    if (type !== 'publish') return;
    let stored = [...node.known.values()].flat().find((stroke) => stroke.client === socket.client && stroke.op === op);
    if (!stored) {
      const { origin, log, lastTs } = node;
      stored = {
        origin,
        seq: log.length + 1,
        ts: lastTs + 1 + Math.floor(3 * this.random()),
        client: socket.client,
        op,
        data,
        removes,
      };
      stored = JSON.parse(JSON.stringify(stored));
      log.push(stored);
      this.#take(node, stored);
    }
    const { origin, seq, ts } = stored;
    socket.take({ type: 'ack', id, channel: CHANNEL, origin, seq, ts, copies: 2 });
  }
}
