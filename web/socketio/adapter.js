import { Adapter } from 'socket.io-adapter';
import { positionOf } from './recovery.js';

const EVENT = 2; // the type of a packet in socket.io-parser

/**
 * @typedef {import('socket.io-adapter').BroadcastOptions} BroadcastOptions
 * @typedef {import('./codec.js').Message} Message
 */

/** The adapter of one namespace. Its own sockets are served at once, whatever the state of the cluster. */
export class InkmeshAdapter extends Adapter {
  #member;
  /** @type {Map<string, import('./recovery.js').Position>} By id: recovered sockets that are not connected yet. */
  #returning = new Map();

  /** @param {import('socket.io').Namespace} namespace @param {import('./member.js').Member} member */
  constructor(namespace, member) {
    super(namespace);
    this.#member = member;
    member.attach(namespace.name, this);
  }

  close() {
    return this.#member.detach(this.nsp.name, this);
  }

  serverCount() {
    return this.#member.serverCount();
  }

  /** @param {any} packet @param {BroadcastOptions} options */
  broadcast(packet, options) {
    // With recovery, socket.emit() comes here. If it wants an acknowledgement, it has an id, and only this server has its callback.
    if (packet.id !== undefined) return super.broadcast(packet, options);
    if (!options.flags?.local) {
      const event = this.#event(packet, options);
      if (options.flags?.volatile) this.#member.send(event);
      else this.#member.sendCounted(event);
    }
    this.#deliver(packet.data, options);
  }

  /**
   * @param {any} packet
   * @param {BroadcastOptions} options
   * @param {(clients: number) => void} counted
   * @param {(...values: any[]) => void} acknowledged
   */
  broadcastWithAck(packet, options, counted, acknowledged) {
    if (options.flags?.local) {
      // Socket.IO waits for a count from each server.
      void this.serverCount().then((servers) => {
        for (let i = 1; i < servers; ++i) counted(0);
      });
    } else {
      const answer = (/** @type {string} */ result, /** @type {any} */ data) =>
        result === 'client' ? acknowledged(data) : counted(result === 'done' ? data : 0);
      this.#member.request(this.#event(packet, options), { answer }, options.flags?.timeout);
    }
    super.broadcastWithAck(packet, options, counted, acknowledged);
  }

  /** @param {BroadcastOptions} options @param {string[]} rooms */
  addSockets(options, rooms) {
    if (!options.flags?.local) this.#member.send(this.#message('join', options, rooms));
    super.addSockets(options, rooms);
  }

  /** @param {BroadcastOptions} options @param {string[]} rooms */
  delSockets(options, rooms) {
    if (!options.flags?.local) this.#member.send(this.#message('leave', options, rooms));
    super.delSockets(options, rooms);
  }

  /** @param {BroadcastOptions} options @param {boolean} close */
  disconnectSockets(options, close) {
    if (!options.flags?.local) this.#member.send(this.#message('disconnect', options, close));
    super.disconnectSockets(options, close);
  }

  /** @param {BroadcastOptions} options */
  async fetchSockets(options) {
    const own = super.fetchSockets(options);
    if (options.flags?.local) return own;
    const others = await new Promise((resolve, reject) => {
      this.#member.collect(this.#message('fetch', options), (error, lists) => (error ? reject(error) : resolve(lists)));
    });
    return [await own, ...others].flat();
  }

  /** @param {any[]} values The last one may be a callback. */
  serverSideEmit(values) {
    const { name: nsp } = this.nsp;
    if (typeof values.at(-1) !== 'function') this.#member.send({ type: 'emit', nsp, data: values });
    else this.#member.collect({ type: 'emit', nsp, data: values.slice(0, -1) }, values.at(-1));
  }

  /**
   * Carries out the message of another process.
   *
   * @param {Message} message
   * @param {(result: Message['result'], data?: unknown) => void} answer
   * @returns {boolean} False if this release does not know the type.
   */
  receive({ type, rooms, except, flags, data, request }, answer) {
    const options = { rooms: new Set(rooms), except: new Set(except), flags };
    const done = (/** @type {unknown} */ value) => answer('done', value);
    if (type === 'event' && request) {
      super.broadcastWithAck({ type: EVENT, data }, options, done, (value) => answer('client', value));
    } else if (type === 'event') this.#deliver(data, options);
    else if (type === 'join') super.addSockets(options, data);
    else if (type === 'leave') super.delSockets(options, data);
    else if (type === 'disconnect') super.disconnectSockets(options, data);
    else if (type === 'emit') this.nsp._onServerSideEmit(request ? [...data, done] : data);
    else if (type === 'fetch') void super.fetchSockets(options).then((sockets) => done(sockets.map(detailsOf)));
    else return false;
    return true;
  }

  /** @param {{sid: string, pid: string, rooms: string[], data: unknown}} session */
  persistSession({ pid, ...state }) {
    this.#member.sendSession(this.nsp.name, { pid, at: Date.now(), state, seen: this.#member.log.seen });
  }

  /** @param {string} pid @param {string} offset */
  async restoreSession(pid, offset) {
    const { name: nsp } = this.nsp;
    const { log } = this.#member;
    const position = positionOf(offset);
    if (!position || !log.covers(position) || !(await this.#member.awaitSession(nsp, pid, position))) return null;
    const session = log.session(nsp, pid);
    if (!session || !log.covers(position)) return null;
    // Otherwise the client could return to these rooms once more, after it has left them.
    this.#member.sendSession(nsp, { pid, at: session.at + 1 });
    this.#returning.set(session.state.sid, position);
    return { ...session.state, pid, missedPackets: [] };
  }

  /**
   * Socket.IO calls this, among other times, at the moment when a socket begins to get broadcasts. So a recovered socket gets its missed
   * events here: also those that came while middlewares ran, and none if a middleware refuses it.
   *
   * @param {string} id
   * @param {Set<string>} rooms
   */
  addAll(id, rooms) {
    const position = this.#returning.get(id);
    const socket = position && this.nsp.sockets.get(id);
    if (socket) {
      this.#returning.delete(id);
      for (const data of this.#member.log.advance(position, this.nsp.name, [...socket.rooms])) {
        socket.packet({ type: EVENT, data });
      }
    }
    return super.addAll(id, rooms);
  }

  /** @param {string} id */
  delAll(id) {
    this.#returning.delete(id);
    super.delAll(id);
  }

  /** @param {any[]} data @param {BroadcastOptions} options */
  #deliver(data, options) {
    const { rooms } = options;
    if (rooms.size > 0 && ![...rooms].some((room) => this.rooms.has(room))) return;
    const { log } = this.#member;
    // Clients take the last argument for their offset if it is a string. So every event gets one, also if it is never repeated.
    super.broadcast({ type: EVENT, data: log ? [...data, log.offset] : data }, options);
  }

  /** @param {any} packet @param {BroadcastOptions} options @returns {Message} */
  #event(packet, options) {
    const { volatile, compress } = options.flags ?? {};
    const flags = volatile === undefined && compress === undefined ? undefined : { volatile, compress };
    return { ...this.#message('event', options, packet.data), flags };
  }

  /** @param {Message['type']} type @param {BroadcastOptions} options @param {unknown} [data] @returns {Message} */
  #message(type, { rooms, except }, data) {
    const listOf = (/** @type {Set<string>} */ set) => (set?.size ? [...set] : undefined);
    return { type, nsp: this.nsp.name, rooms: listOf(rooms), except: listOf(except), data };
  }
}

/** What Socket.IO makes a RemoteSocket of. @param {any} socket */
function detailsOf({ id, handshake, rooms, data }) {
  // express-session adds its store to the handshake.
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data };
}
