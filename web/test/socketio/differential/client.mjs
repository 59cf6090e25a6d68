import { io as connect } from 'socket.io-client';
import * as allowed from './allowed.mjs';
import { PARSERS } from './values.mjs';

/** A Socket.IO client in one world. It acknowledges an event with its value. */
export class Client {
  /** Its latest server, and its socket there. */
  server;
  socket;
  #own;
  #received = 0;

  constructor(world, index) {
    this.world = world;
    this.index = index;
    this.nsp = world.script.clients[index].nsp;
  }

  get isConnected() {
    return this.socket?.connected ?? false;
  }

  /** Nothing is on its way from its server. */
  get isDrained() {
    if (!this.isConnected) return !this.#own?.connected;
    return this.socket.conn.messagesSent === this.#received && this.socket.conn.transport.writable;
  }

  /** Returns how it went. */
  async connect(server, token) {
    const formerId = this.socket?.id;
    const own = (this.#own ??= this.#create(server));
    this.server = server;
    this.#received = 0;
    own.io.uri = server.url;
    own.auth = { index: this.index, token };
    let result;
    own.on('connect', () => (result = { recovered: Boolean(own.recovered), hasSameId: own.id === formerId }));
    own.on('connect_error', ({ message }) => (result = { refused: message }));
    own.connect().io.engine.on('data', () => ++this.#received);
    await this.world.run.until('a client connects', () => result);
    own.off('connect').off('connect_error');
    if (result.refused && this.world.isReference) allowed.forgetRefusedEvents(own);
    return result;
  }

  /** Breaks the connection. */
  async drop() {
    if (!this.isConnected) return;
    this.socket.conn.transport.socket.terminate();
    await this.world.run.until('a client is disconnected', () => !this.isConnected && this.isDrained);
  }

  close() {
    this.#own?.disconnect();
  }

  #create({ url }) {
    const options = {
      transports: ['websocket'],
      forceNew: true,
      reconnection: false,
      autoConnect: false,
      timeout: false,
    };
    const own = connect(url + this.nsp, { ...options, ...PARSERS[this.world.script.parser] });
    return own.on('event', (value, tag, acknowledge) => {
      this.world.record(`client ${this.index}`, tag, value);
      if (typeof acknowledge === 'function') acknowledge({ index: this.index, value });
    });
  }
}
