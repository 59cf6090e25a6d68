// Socket.IO servers with the adapter, and their clients.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { until } from '../../../tests/e2e/support/process.mjs';
import * as current from '../../packages/socketio/index.js';

let applications = 0;

/** Several servers on one channel. */
export class Application {
  channel = `socket.io.${++applications}`;
  /** What the adapters have reported. */
  errors = [];
  servers = [];
  #clients = [];

  /** `adapter`, `server`: options of all adapters and servers. */
  constructor({ adapter, server } = {}) {
    this.options = { channel: this.channel, requestsTimeout: 60_000, ...adapter };
    this.options.onError = (error) => this.errors.push(error.message);
    this.serverOptions = server;
  }

  /** Starts a server at a node. It has `url`. */
  async serve(node, options, { createAdapter } = current) {
    const http = createServer().listen(0, '127.0.0.1');
    const io = new Server(http, { serveClient: false, ...this.serverOptions });
    io.adapter(createAdapter({ discover: node.http, ...this.options, ...options }));
    this.servers.push(io);
    await once(http, 'listening');
    return Object.assign(io, { url: `http://127.0.0.1:${http.address().port}` });
  }

  /** Starts a server at each node, and waits until all know each other. */
  async serveAll(nodes) {
    const servers = await Promise.all(nodes.map((node) => this.serve(node)));
    await this.acquainted(servers);
    return servers;
  }

  async acquainted(servers) {
    for (const io of servers) {
      await until(
        'the servers know each other',
        async () => (await io.of('/').adapter.serverCount()) === servers.length,
      );
    }
  }

  /** Connects a client. `got` has the first argument of each event `event`. */
  async connect(io, namespace = '/', auth = undefined) {
    const client = connect(io.url + namespace, {
      transports: ['websocket'],
      forceNew: true,
      reconnection: false,
      auth,
    });
    this.#clients.push(client);
    client.got = [];
    client.on('event', (value) => client.got.push(value));
    await until('the client is connected', () => client.connected);
    return client;
  }

  async stop() {
    for (const client of this.#clients) client.disconnect();
    await Promise.all(this.servers.map((io) => io.close()));
  }
}

/** Waits until each client has got this value. */
export async function arrived(clients, value) {
  await until(`${value} has arrived`, () => clients.every(({ got }) => got.includes(value)));
}
