// The cluster that all seeds share, and the real connections to it.
import { once } from 'node:events';
import http from 'node:http';
import WebSocket from 'ws';
import { Client } from '../../../web/packages/server/client.js';
import { Cluster } from '../support/cluster.mjs';
import { requireTokens } from '../support/tokens.mjs';

/** Longer than any search. */
const TOKEN_S = 7 * 86_400;

export class Nodes {
  static async start() {
    // The lines inject `rate_limited`, because a node's own limit depends on real time.
    const nodes = new Nodes(await Cluster.start({ prepare: requireTokens, settings: { limits: { publish_per_s: 1_000_000 } } }));
    nodes.#watcher = await nodes.socket(0);
    nodes.#watcher.on('message', (text) => {
      const message = JSON.parse(text);
      nodes.#watched.get(message.channel)?.(message);
    });
    nodes.#watcher.send(JSON.stringify({ type: 'hello', client: 'observer', token: nodes.token('observer') }));
    return nodes;
  }

  #agent = new http.Agent({ keepAlive: true, timeout: 2_000 });
  #tokens = new Map();
  #watcher;
  #watched = new Map();
  #channels = 0;

  constructor(cluster) {
    this.cluster = cluster;
    this.backEnds = cluster.nodes.map((node) => new Client(node.http, { token: this.token('backend') }));
  }

  token(sub) {
    if (!this.#tokens.has(sub)) this.#tokens.set(sub, this.cluster.issuer.token({ '*': 'admin' }, { sub, ttl: TOKEN_S }));
    return this.#tokens.get(sub);
  }

  /** Subscribes to a new channel. Names have one length, so that the sizes of messages depend only on the seed. */
  watchNewChannel(take) {
    const id = ++this.#channels;
    const channel = `drawing_${String(id).padStart(9, '0')}`;
    this.#watched.set(channel, take);
    this.#watcher.send(JSON.stringify({ type: 'subscribe', id, channel }));
    return channel;
  }

  unwatch(channel) {
    this.#watched.delete(channel);
    this.#watcher.send(JSON.stringify({ type: 'unsubscribe', id: 0, channel }));
  }

  async socket(index) {
    const socket = new WebSocket(this.cluster.nodes[index].ws, { perMessageDeflate: false });
    await once(socket, 'open');
    return socket;
  }

  /** @returns {Promise<http.IncomingMessage>} */
  async request(index, path, { method, headers, body } = {}) {
    const request = http.request({ host: '127.0.0.1', port: this.cluster.nodes[index].port, path, method, headers, agent: this.#agent });
    const [response] = await once(request.end(body), 'response');
    return response.setEncoding('utf8');
  }

  async stop() {
    this.#watcher.terminate();
    this.#agent.destroy();
    for (const backEnd of this.backEnds) backEnd.close();
    // A node that is asked to stop would first wait for its clients.
    await Promise.all(this.cluster.nodes.map((node) => node.kill()));
    await this.cluster.stop();
  }
}
