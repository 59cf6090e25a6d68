import { encode } from './codec.js';
import { connect } from './connection.js';
import { Expiry } from './expiry.js';
import { settingsOf } from './settings.js';
import { Writer } from './writer.js';

const RESERVED = new Set(['connect', 'connect_error', 'disconnect', 'disconnecting', 'newListener', 'removeListener']);

/** Some sockets of a namespace, at all servers. Its methods are those of a Socket.IO server. */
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

  /** @param {string | string[]} rooms @returns {Selection} */
  to(rooms) {
    const all = [this.#fields.rooms ?? [], rooms].flat();
    return this.#with({ rooms: all.length > 0 ? all : undefined });
  }

  /** @param {string | string[]} rooms @returns {Selection} */
  in(rooms) {
    return this.to(rooms);
  }

  /** @param {string | string[]} rooms @returns {Selection} */
  except(rooms) {
    return this.#with({ except: [this.#fields.except ?? [], rooms].flat() });
  }

  /** @param {boolean} compress @returns {Selection} */
  compress(compress) {
    return this.#with({ flags: { ...this.#fields.flags, compress } });
  }

  /** @returns {Selection} */
  get volatile() {
    return this.#with({ flags: { ...this.#fields.flags, volatile: true } });
  }

  /** @param {string} event @param {...any} values @returns {true} */
  emit(event, ...values) {
    this.#send({ ...this.#fields, type: 'event', data: checked(event, values) });
    return true;
  }

  /** @param {string} event @param {...any} values @returns {true} */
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

  /** @param {object} fields */
  #with(fields) {
    return new Selection(this.#send, { ...this.#fields, ...fields });
  }
}

/** Sends events from a process that is no Socket.IO server, such as a worker. It receives nothing. */
export class Emitter extends Selection {
  #client;
  #writer;
  #expiry;
  #count = 0;

  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super((message) => this.#write(message), { nsp: '/' });
    const settings = settingsOf(options);
    const { id, client } = connect(settings);
    this.#client = client;
    this.#expiry = new Expiry(client, settings);
    this.#writer = new Writer(id, client, settings, (ts) => this.#expiry.note(ts));
  }

  /** @param {string} namespace @returns {Selection} */
  of(namespace) {
    return new Selection((message) => this.#write(message), { nsp: namespace.replace(/^\/?/, '/') });
  }

  /** @returns {Promise<void>} Resolves when the nodes have stored all events. Rejects after `requestsTimeout`. */
  flush() {
    return this.#writer.flush();
  }

  /** @returns {Promise<void>} Like flush(), and then ends the connection. */
  async close() {
    try {
      await this.flush();
    } finally {
      this.#writer.stop();
      await this.#expiry.stop();
      this.#client.close();
    }
  }

  /** @param {any} message */
  #write(message) {
    const count = message.type === 'event' && !message.flags?.volatile ? this.#count + 1 : undefined;
    if (!this.#writer.write(encode({ ...message, count }))) {
      throw new Error('inkmesh-socketio: the emitter is closed, or 64 MiB wait for the nodes');
    }
    this.#count = count ?? this.#count;
  }
}

/** @param {string} event @param {any[]} values */
function checked(event, values) {
  if (RESERVED.has(event)) throw new Error(`"${event}" is a reserved event name`);
  if (typeof values.at(-1) === 'function') throw new TypeError('inkmesh-socketio: an emitter gets no acknowledgements');
  return [event, ...values];
}
