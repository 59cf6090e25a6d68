import { RESERVED_EVENTS, decode, encode, namespaceNamed } from './codec.js';
import { Exchange } from './exchange.js';
import { Inbox } from './inbox.js';
import { settingsOf } from './settings.js';

/** @typedef {Record<string, (...values: any[]) => void>} AnyEvents */

/**
 * Some sockets of a namespace, at all servers. Its methods are those of a Socket.IO server.
 *
 * @template {Record<string, any>} [Events=AnyEvents] The events for clients, as in the types of Socket.IO.
 * @template {Record<string, any>} [ServerEvents=AnyEvents] Those for servers.
 */
export class Selection {
  #send;
  #fields;

  /**
   * @param {(message: object) => void} send
   * @param {{nsp: string, rooms?: string[], except?: string[], flags?: object}} fields
   */
  constructor(send, fields) {
    this.#send = send;
    this.#fields = fields;
  }

  /** @param {string | string[]} rooms @returns {Selection<Events, ServerEvents>} */
  to(rooms) {
    const all = [this.#fields.rooms ?? [], rooms].flat();
    return this.#with({ rooms: all.length > 0 ? all : undefined });
  }

  /** @param {string | string[]} rooms @returns {Selection<Events, ServerEvents>} */
  in(rooms) {
    return this.to(rooms);
  }

  /** @param {string | string[]} rooms @returns {Selection<Events, ServerEvents>} */
  except(rooms) {
    return this.#with({ except: [this.#fields.except ?? [], rooms].flat() });
  }

  /** @param {boolean} compress @returns {Selection<Events, ServerEvents>} */
  compress(compress) {
    return this.#with({ flags: { ...this.#fields.flags, compress } });
  }

  /** @returns {Selection<Events, ServerEvents>} */
  get volatile() {
    return this.#with({ flags: { ...this.#fields.flags, volatile: true } });
  }

  /**
   * @template {keyof Events & string} Name
   * @param {Name} event
   * @param {Parameters<Events[Name]>} values
   * @returns {true}
   */
  emit(event, ...values) {
    this.#send({ ...this.#fields, type: 'event', data: checked(event, values) });
    return true;
  }

  /**
   * @template {keyof ServerEvents & string} Name
   * @param {Name} event
   * @param {Parameters<ServerEvents[Name]>} values
   * @returns {true}
   */
  serverSideEmit(event, ...values) {
    this.#send({ nsp: this.#fields.nsp, type: 'emit', data: checked(event, values) });
    return true;
  }

  /** @param {string | string[]} rooms */
  socketsJoin(rooms) {
    this.#send({ ...this.#fields, type: 'join', data: [rooms].flat() });
  }

  /** @param {string | string[]} rooms */
  socketsLeave(rooms) {
    this.#send({ ...this.#fields, type: 'leave', data: [rooms].flat() });
  }

  /** @param {boolean} [close] Also closes their connections. */
  disconnectSockets(close = false) {
    this.#send({ ...this.#fields, type: 'disconnect', data: close });
  }

  /** @param {object} fields @returns {Selection<Events, ServerEvents>} */
  #with(fields) {
    return new Selection(this.#send, { ...this.#fields, ...fields });
  }
}

/**
 * Sends events from a process that is no Socket.IO server, such as a worker. It receives nothing.
 *
 * @template {Record<string, any>} [Events=AnyEvents] The events for clients, as in the types of Socket.IO.
 * @template {Record<string, any>} [ServerEvents=AnyEvents] Those for servers.
 * @extends {Selection<Events, ServerEvents>}
 */
export class Emitter extends Selection {
  #exchange;
  #count = 0;
  #isClosed = false;
  #wasConnected = false;

  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super((message) => this.#write(message), { nsp: '/' });
    const settings = settingsOf(options);
    // Servers only tell an emitter which rooms to mute.
    const inbox = new Inbox({ linesOf: () => Infinity }, (from, line) => {
      try {
        this.#exchange.muted.take(from, decode(line));
      } catch (error) {
        settings.report('a message of a server could not be handled', error);
      }
    });
    this.#exchange = new Exchange(settings, 'emitter', {
      direct: (from, numbered) => inbox.add(from, numbered),
      changed: (appeared) => appeared.length > 0 && this.#exchange.writer.written > 0 && this.#exchange.probe(),
    });
    const { connection } = this.#exchange;
    connection.once('changed', () => (this.#wasConnected = true));
    /** Resolves at the first connection. Earlier events wait for it. @type {Promise<void>} */
    this.ready = new Promise((resolve) => connection.once('changed', resolve));
  }

  /** @returns {import('./index.js').State} */
  get state() {
    if (this.#isClosed) return 'closed';
    if (!this.#wasConnected) return 'connecting';
    return this.#exchange.connection.limits ? 'connected' : 'reconnecting';
  }

  /** @param {string} namespace @returns {Selection<Events, ServerEvents>} */
  of(namespace) {
    return new Selection((message) => this.#write(message), { nsp: namespaceNamed(namespace) });
  }

  /** @returns {Promise<void>} Resolves when the nodes have stored all events so far. Rejects after `requestsTimeout`. */
  flush() {
    return this.#exchange.flush();
  }

  /** @returns {Promise<void>} Like flush(), and then ends the connection. */
  async close() {
    try {
      await this.flush();
      this.#isClosed = true;
      await this.flush(); // what was emitted meanwhile
    } finally {
      this.#isClosed = true;
      await this.#exchange.expiry.stop();
      this.#exchange.close();
    }
  }

  /** @param {any} message */
  #write(message) {
    if (this.#isClosed) throw new Error('inkmesh-socketio: the emitter is closed');
    const exchange = this.#exchange;
    const isEvent = message.type === 'event';
    if (isEvent && message.flags?.volatile) {
      if (!exchange.presence) exchange.subscribe({ live: true });
      return exchange.sendVolatile(message, encode(message, true));
    }
    if (message.type === 'join') exchange.muted.reset();
    const count = isEvent ? this.#count + 1 : undefined;
    if (!exchange.writer.write(encode({ ...message, count }, isEvent))) {
      throw new Error('inkmesh-socketio: 64 MiB would wait for the nodes');
    }
    this.#count = count ?? this.#count;
  }
}

/** @param {string} event @param {any[]} values */
function checked(event, values) {
  if (RESERVED_EVENTS.has(event)) throw new Error(`"${event}" is a reserved event name`);
  if (typeof values.at(-1) === 'function') throw new TypeError('inkmesh-socketio: an emitter gets no acknowledgements');
  return [event, ...values];
}
