// The JavaScript library in a network that blocks WebSockets, so that it publishes and subscribes over HTTP (docs/reference/javascript.md).
// It offers what the workload Removals uses of a RoamingClient.
import { InkmeshClient } from '../../web/packages/client/inkmesh.js';
import { WebSocket } from '../e2e/support/stock_clients.mjs';

export class BlockedClient {
  /** The ops that have no ack yet. */
  outbox = new Set();
  /** channel -> {strokes} */
  subscriptions = new Map();
  /** For each transport, the acks and strokes that arrived while it was in use. */
  counts = { http: { acks: 0, strokes: 0 }, websocket: { acks: 0, strokes: 0 } };
  #client;
  #checker;

  /**
   * @param {object} options
   * @param {import('./world.mjs').World} options.world
   * @param {string} options.name
   * @param {string} options.url That of a balancer.
   * @param {() => boolean} options.isBlocked Decides for each handshake.
   */
  constructor({ world, name, url, isBlocked }) {
    const { access, checker, journal } = world;
    class Blocked extends WebSocket {
      constructor(address, protocols) {
        super(isBlocked() ? `${address}/blocked` : address, protocols);
      }
    }
    const token = access.signer && (() => access.token('admin'));
    const client = new InkmeshClient({ urls: [url], stay: true, client: name, token, WebSocket: Blocked, fallback: true });
    this.name = name;
    this.#client = client;
    let before;
    client.on('state', () => {
      const { phase, transport, node, reason } = client.state;
      if (before !== `${phase} ${transport}`) journal.note('client', { client: name, state: phase, transport, node, reason });
      before = `${phase} ${transport}`;
    });
    client.on('unauthorized', ({ message }) => checker.violation(`${name}: ${message}`));
    world.clients.push({ cut: () => token && client.setToken(token), end: () => client.close() });
    this.#checker = checker;
    this.violation = (text) => checker.violation(`${name}: ${text}`);
  }

  follow(channels) {
    for (const channel of channels) {
      const strokes = [];
      this.subscriptions.set(channel, { strokes });
      const subscription = this.#client.subscribe(channel);
      subscription.on('strokes', (more) => {
        strokes.push(...more);
        this.counts[this.#client.state.transport].strokes += more.length;
      });
      subscription.on('reset', () => {
        if (!strokes.splice(0).some(({ origin }) => this.#checker.mayBeLost(origin))) this.violation(`${channel} starts over, although its cursor fits`);
      });
      subscription.on('refused', ({ message }) => this.violation(`${channel} is refused: ${message}`));
    }
  }

  async publish(channel, data, removes) {
    const { op, acked } = this.#client.publish(channel, data, { removes });
    this.outbox.add(op);
    const ack = await acked.finally(() => this.outbox.delete(op));
    ++this.counts[this.#client.state.transport].acks;
    return ack;
  }
}
