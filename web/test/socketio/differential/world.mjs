// The application, and the world in which one Socket.IO server with its built-in adapter plays all servers and emitters.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Server } from 'socket.io';
import * as allowed from './allowed.mjs';
import { Client } from './client.mjs';
import { PARSERS } from './values.mjs';

/** What can be compared of a Socket or a RemoteSocket. */
export function detailsOf({ id, handshake, rooms, data }) {
  return { index: handshake.auth.index, rooms: [...rooms].map((room) => (room === id ? 'own' : room)).sort(), data };
}

export class World {
  /** Those that run: {name, options, io, parent, url}. */
  servers = [];
  /** The servers and emitters that were used in this step. */
  senders = new Set();

  constructor(run) {
    this.run = run;
    this.script = run.script;
    this.clients = this.script.clients.map((_, index) => new Client(this, index));
  }

  get sockets() {
    return this.clients.filter(({ isConnected }) => isConnected).map(({ socket }) => detailsOf(socket));
  }

  server(number) {
    return this.use(this.servers[number % this.servers.length]);
  }

  use(sender) {
    this.senders.add(sender);
    return sender;
  }

  clientsOf(server) {
    return this.clients.filter((client) => client.server === server && client.isConnected);
  }

  record(receiver, tag, value) {
    if (allowed.mayBeDropped(tag) || allowed.isOvertaken(tag, this.run.step)) return;
    this.run.ledger.add(this, allowed.sequenceOf(receiver, tag), { ...tag, value });
  }

  drained() {
    return this.run.until('clients get what their servers sent', () => this.clients.every((c) => c.isDrained));
  }

  async listen({ maxDisconnectionDuration }, adapter) {
    const { recovery, parser } = this.script;
    const http = createServer().listen(0, '127.0.0.1');
    const io = new Server(http, {
      adapter,
      serveClient: false,
      pingInterval: 3_600_000, // a volatile event right after a ping would be dropped
      connectionStateRecovery: recovery && { ...recovery, maxDisconnectionDuration },
      ...PARSERS[parser],
    });
    io.engine.on('connection', (conn) => {
      conn.messagesSent = 0;
      conn.on('packetCreate', ({ type }) => type === 'message' && ++conn.messagesSent);
    });
    const parent = io.of(/^\/team-/);
    for (const namespace of [io.of('/'), io.of('/admin'), parent]) {
      namespace.use(({ handshake }, next) =>
        setTimeout(next, 1, handshake.auth.token === 'valid' ? undefined : new Error('expired')),
      );
      namespace.on('connection', (socket) => this.#welcome(socket));
    }
    await once(http, 'listening');
    return { io, parent, url: `http://127.0.0.1:${http.address().port}` };
  }

  #welcome(socket) {
    const { index } = socket.handshake.auth;
    this.clients[index].socket = socket;
    if (this.isReference) allowed.useUpSession(socket);
    if (socket.recovered) return;
    socket.join(this.script.clients[index].rooms);
    // A client can recover only after its first event.
    socket.emit('event', null, this.run.tag('its socket'));
  }
}

export class OneServer extends World {
  isReference = true;
  #only;

  async start(name, options) {
    this.#only ??= await this.listen(options);
    this.servers.push({ name, options, ...this.#only });
  }

  async close(server) {
    await Promise.all(this.clientsOf(server).map((client) => client.drop()));
  }

  kill(server) {
    for (const { socket } of this.clientsOf(server)) allowed.loseSession(socket);
  }

  get emitter() {
    return { name: 'the emitter', io: this.#only.io };
  }

  withEmitter(name, release, use) {
    use({ name, io: this.#only.io });
  }

  local(server, selection) {
    return selection.except(allowed.outOfLocalReach(this.clients, server).flatMap(({ socket }) => socket?.id ?? []));
  }

  tellServers(sender, value, tag) {
    for (const server of this.servers) if (server !== sender) this.record(server.name, tag, value);
  }

  askServers(sender, value) {
    return this.servers.filter((server) => server !== sender).map(({ name }) => ({ index: name, value }));
  }

  async end() {
    for (const client of this.clients) client.close();
    await this.#only?.io.close();
  }
}
