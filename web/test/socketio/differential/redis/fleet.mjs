// The servers and clients of one application, on Redis or on inkmesh. Each server reaches the others through relays of its own, so cutting
// them is, for everybody else, the same as killing its process.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createAdapter as redisAdapter } from '@socket.io/redis-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { Relay } from '../../../../../tests/e2e/support/relay.mjs';
import { adapters } from '../../releases.mjs';

const portOf = (relay) => relay.server.address().port;

/** Clients and servers answer with their names, such as `2` for a server and `2.0` for its first client. */
const answering = (name) => (answerMs, answer) => {
  if (answerMs === 0) answer(name);
  else if (answerMs) setTimeout(answer, answerMs, name);
};

class Fleet {
  /** All that have started: {io, relays, errors, clients}. */
  servers = [];

  async start(options) {
    const server = { errors: [], clients: [] };
    const adapter = await this.adapterOf(server, options);
    const name = `${this.servers.push(server) - 1}`;
    server.http = createServer().listen(0, '127.0.0.1');
    server.io = new Server(server.http, { adapter, serveClient: false, pingInterval: 3_600_000 });
    server.io.on('ask', answering(name));
    server.io.on('connection', (socket) => socket.join(socket.handshake.auth.rooms));
    await once(server.http, 'listening');
  }

  async connect(index, roomsOfClients) {
    const server = this.servers[index];
    await server.ready();
    for (const [i, rooms] of roomsOfClients.entries()) {
      const name = `${index}.${i}`;
      const auth = { name, rooms: [...rooms, `only ${name}`] };
      const options = { transports: ['websocket'], forceNew: true, reconnection: false, timeout: false, auth };
      const client = Object.assign(connect(`http://127.0.0.1:${server.http.address().port}`, options), { got: [] });
      server.clients.push(client.on('ask', answering(name)).on('event', (step) => client.got.push(step)));
      await once(client, 'connect');
      client.firstId = client.id;
    }
  }

  /** `how`: `cut` for a process that dies, and `stall` for a machine that loses its power. */
  kill(index, how) {
    const { relays, clients } = this.servers[index];
    for (const relay of relays) relay[how]();
    for (const client of clients) client.disconnect();
  }

  nameOf(socketId) {
    return this.servers.flatMap(({ clients }) => clients).find(({ firstId }) => firstId === socketId)?.auth.name;
  }

  async end() {
    for (const index of this.servers.keys()) this.kill(index, 'heal');
    await Promise.all(this.servers.map((server) => server.close()));
    await Promise.all(this.servers.flatMap(({ relays }) => relays.map((relay) => relay.close())));
  }
}

export class OnRedis extends Fleet {
  isReference = true;

  constructor(port, key) {
    super();
    Object.assign(this, { port, key });
  }

  async adapterOf(server, { requestsTimeout }) {
    server.relays = [await Relay.listen(0, this.port)];
    const socket = { host: '127.0.0.1', port: portOf(server.relays[0]), connectTimeout: 60_000 };
    const clients = [createClient({ socket }), createClient({ socket })];
    await Promise.all(clients.map((client) => client.on('error', (error) => server.errors.push(error)).connect()));
    const settle = () => Promise.all(clients.map((client) => client.ping()));
    server.ready = settle;
    server.close = async () => {
      await settle();
      await server.io.close();
      await settle();
      for (const client of clients) client.destroy();
    };
    // A killed process would not see its commands fail.
    for (const command of ['publish', 'sendCommand']) {
      const send = clients[0][command].bind(clients[0]);
      clients[0][command] = (...values) => send(...values).catch((error) => never(server, error));
    }
    return redisAdapter(...clients, { key: this.key, requestsTimeout });
  }
}

function never(server, error) {
  server.errors.push(error);
  return new Promise(() => {});
}

export class OnInkmesh extends Fleet {
  constructor(cluster, channel) {
    super();
    Object.assign(this, { cluster, channel });
  }

  async adapterOf(server, { release, requestsTimeout }) {
    server.relays = await Promise.all(this.cluster.nodes.map(({ port }) => Relay.listen(0, port)));
    const urls = server.relays.map((relay) => `http://127.0.0.1:${portOf(relay)}`);
    const onError = ({ message }) => server.errors.push(message);
    const options = { urls, channel: this.channel, requestsTimeout, onError };
    const adapter = adapters[release].createAdapter(options);
    server.ready = () => adapter.ready;
    server.close = () => server.io.close();
    return adapter;
  }
}
