import { randomBytes } from 'node:crypto';
import { Adapter } from 'socket.io-adapter';
import { positionOf } from './offsets.js';
import { findSession, saveSession } from './sessions.js';
import { TIMER_MS_MAX } from './settings.js';
import { EVENT } from './values.js';

const SLOW_MS = 250;

/**
 * @typedef {import('socket.io-adapter').BroadcastOptions} BroadcastOptions
 * @typedef {import('./codec.js').Message} Message
 */

/** The adapter of one namespace. Its own sockets are served at once, whatever the state of the cluster. */
export class InkmeshAdapter extends Adapter {
  #member;
  /** Recovered sockets that have got their missed events. */
  #resumed = new WeakSet();
  #isCounting = false;

  /** @param {import('socket.io').Namespace} namespace @param {import('./member.js').Member} member */
  constructor(namespace, member) {
    super(namespace);
    this.#member = member;
    passFlagsToAllSockets(namespace);
    member.attach(namespace.name, this);
    if (namespace.name === '/' && member.shutdown.isClosed) member.reopen([]);
    this.on('create-room', (room) => member.roomCreated(namespace.name, room));
  }

  /** The name of this server in the reports of others. */
  get uid() {
    return this.#member.id;
  }

  close() {
    return this.#member.detach(this.nsp.name, this);
  }

  serverCount() {
    const isCounting = this.#isCounting;
    this.#isCounting = false;
    return isCounting ? Promise.resolve(1) : this.#member.serverCount();
  }

  /** @param {any} packet @param {BroadcastOptions} options */
  broadcast(packet, options) {
    // With recovery, socket.emit() comes here. If it wants an acknowledgement, it has an id, and only this server has its callback.
    if (packet.id !== undefined) return super.broadcast(packet, options);
    const event = this.#event(packet, options);
    if (!options.flags?.local) this.#member.sendEvent(event);
    if (this.hasAny(event.rooms)) this.#deliver(packet.data, options);
  }

  /**
   * @param {any} packet
   * @param {BroadcastOptions} options
   * @param {(clients: number) => void} counted
   * @param {(...values: any[]) => void} acknowledged
   */
  broadcastWithAck(packet, options, counted, acknowledged) {
    const isLocal = options.flags?.local;
    // Socket.IO has just started its timer. Without timeout(), that ends at once.
    const limitMs = Number(options.flags?.timeout) || 0;
    let [own, others] = [0, 0];
    /** @type {import('./member.js').Collector} */
    const listener = {
      answer(result, data) {
        if (result !== 'client') return result === 'done' ? data : 0;
        ++others;
        return acknowledged(data);
      },
      end: (missing) => missing?.length === 0 && counted(own + others),
    };
    if (!isLocal) this.#member.request(this.#event(packet, options), listener, limitMs);
    super.broadcastWithAck(packet, options, isLocal ? counted : (clients) => (own = clients), acknowledged);
    // Socket.IO calls serverCount() next, and waits for as many counts. Servers can come and go meanwhile, so it gets one sum.
    this.#isCounting = true;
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
    const others = await this.#member.read(this.#message('fetch', options));
    return [await own, ...others].flat();
  }

  /** For allSockets(). @param {Set<string>} rooms @param {BroadcastOptions['flags']} [flags] */
  async sockets(rooms, flags) {
    if (flags?.local) return super.sockets(rooms);
    const [own, others] = await Promise.all([super.sockets(rooms), this.#fetchBriefly(rooms)]);
    return new Set([...own, ...others.map(({ id }) => id)]);
  }

  /** @returns {Promise<Set<string>>} The rooms of all servers, as the Redis adapter lists them. */
  async allRooms() {
    return new Set([...this.rooms.keys(), ...(await this.#fetchBriefly(new Set())).flatMap(({ rooms }) => rooms)]);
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
   * @param {(result: Message['result'], data?: unknown) => void} [answer] For a request.
   * @returns {boolean} False if this release does not know the type.
   */
  receive({ type, rooms, except, flags, data, request, timeoutMs }, answer) {
    const options = { rooms: new Set(rooms), except: new Set(except), flags: { compress: flags?.compress } };
    const done = (/** @type {unknown} */ value) => answer('done', value);
    if (type === 'event' && request) this.#askClients(data, options, answer, timeoutMs);
    else if (type === 'event' && flags?.volatile) this.#deliverVolatile(data, options);
    else if (type === 'event') this.#deliver(data, options);
    else if (type === 'join') super.addSockets(options, data);
    else if (type === 'leave') super.delSockets(options, data);
    else if (type === 'disconnect') super.disconnectSockets(options, data);
    else if (type === 'emit') this.nsp._onServerSideEmit(request ? [...data, done] : data);
    else if (type === 'fetch') done(this.#select(options).map(flags?.brief ? roomsOf : detailsOf));
    else return false;
    return true;
  }

  /** @param {{sid: string, pid: string, rooms: string[], data: unknown}} session */
  persistSession({ pid, ...state }) {
    saveSession(this.#member, this.nsp.name, pid, state);
  }

  /** The session stays until the socket is connected, because a middleware may refuse it. @param {string} pid @param {string} offset */
  async restoreSession(pid, offset) {
    const position = positionOf(offset);
    if (!position || !this.#member.log.isRecent(position)) return null;
    const session = await findSession(this.#member, this.nsp.name, pid, position);
    if (!session) return null;
    this.#member.log.claim(pid, { offset, hasRooms: session.state.rooms.length > 0 });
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
    const socket = this.nsp.sockets.get(id);
    if (socket && this.#member.shutdown.isClosed) this.#member.reopen(this.nsp.server._nsps.values());
    if (socket?.recovered && !this.#resumed.has(socket)) this.#resume(socket);
    return super.addAll(id, rooms);
  }

  /** Whether a message for these rooms can concern a socket here. @param {string[] | undefined} rooms */
  hasAny(rooms) {
    return !rooms || rooms.some((room) => this.rooms.has(room));
  }

  /** Whether each room is that of one socket here. @param {string[]} rooms */
  areOwnSockets(rooms) {
    return rooms.every((room) => this.nsp.sockets.has(room) && this.rooms.get(room)?.size === 1);
  }

  /** @param {Set<string>} rooms @returns {Promise<{id: string, rooms: string[]}[]>} The sockets of other servers. */
  async #fetchBriefly(rooms) {
    return (await this.#member.read({ ...this.#message('fetch', { rooms }), flags: { brief: true } })).flat();
  }

  /** @param {BroadcastOptions} options @returns {any[]} The sockets of this server. */
  #select(options) {
    const sockets = [];
    /** @type {any} */ (this).apply(options, (/** @type {any} */ socket) => sockets.push(socket));
    return sockets;
  }

  /** @param {any} socket A recovered one. */
  #resume(socket) {
    const { log, settings } = this.#member;
    const { pid } = socket;
    this.#resumed.add(socket);
    // Otherwise the client could return to these rooms once more, after it has left them.
    saveSession(this.#member, this.nsp.name, pid);
    try {
      const claim = log.claimOf(pid);
      const position = claim && positionOf(claim.offset);
      // The end of an earlier attempt of the same client deletes the rooms of their common id.
      if (!position || !log.covers(position, pid) || (claim.hasRooms && !this.sids.has(socket.id)))
        throw new Error('it was lost while the middlewares ran');
      for (const data of log.advance(position, this.nsp.name, [...socket.rooms], pid)) this.#replay(socket, data);
    } catch (error) {
      // The client learns from a new pid that it has not recovered.
      Object.assign(socket, { recovered: false, pid: randomBytes(15).toString('base64url') });
      settings.report('a session cannot be recovered', error);
    }
  }

  /** An emitter may have sent a value that the parser refuses. No other client has got it either. @param {any} socket @param {any[]} data */
  #replay(socket, data) {
    try {
      socket.packet({ type: EVENT, data });
    } catch (error) {
      this.#member.settings.report('an event cannot be replayed', error);
    }
  }

  /** Clients take the last argument for their offset if it is a string. So every event gets one, also if it is never repeated. @param {any[]} data */
  #packetOf(data) {
    const { log } = this.#member;
    return { type: EVENT, nsp: this.nsp.name, data: log ? [...data, log.offset] : data };
  }

  /** @param {any[]} data @param {BroadcastOptions} options */
  #deliver(data, options) {
    super.broadcast(this.#packetOf(data), options);
  }

  /**
   * Delivers an event of another server that wants acknowledgements. Socket.IO would keep the callback for a silent client until that
   * client disconnects, because its timer runs only at the server that asks.
   *
   * @param {any[]} data
   * @param {BroadcastOptions} options
   * @param {(result: Message['result'], data?: unknown) => void} answer
   * @param {number} timeoutMs How long the other server waits.
   */
  #askClients(data, options, answer, timeoutMs) {
    /** @type {{type: number, data: any[], id?: number}} */
    const packet = { type: EVENT, data };
    const socketIds = this.#select(options).map(({ id }) => id);
    let silent = socketIds.length;
    const acknowledged = (/** @type {unknown} */ value) => {
      if (--silent === 0) clearTimeout(timer);
      answer('client', value);
    };
    super.broadcastWithAck(packet, options, (clients) => answer('done', clients), acknowledged);
    const { id: callbackId } = packet;
    const forget = () => socketIds.forEach((id) => this.nsp.sockets.get(id)?.acks.delete(callbackId));
    const timer = silent > 0 ? setTimeout(forget, Math.min(Math.max(timeoutMs, 1), TIMER_MS_MAX)).unref() : undefined;
  }

  /** @param {any[]} data @param {BroadcastOptions} options */
  #deliverVolatile(data, options) {
    const packet = this.#packetOf(data);
    const frames = this.nsp.server.encoder.encode(packet);
    for (const socket of this.#select(options)) {
      if (isSlow(socket.conn)) continue;
      socket.notifyOutgoingListeners(packet);
      socket.client.writeToEngine(frames, { preEncoded: true, compress: options.flags.compress });
    }
  }

  /** @param {any} packet @param {BroadcastOptions} options @returns {Message} */
  #event(packet, options) {
    const { volatile, compress } = options.flags ?? {};
    const flags = volatile === undefined && compress === undefined ? undefined : { volatile, compress };
    return Object.assign(this.#message('event', options, packet.data), { flags });
  }

  /** @param {Message['type']} type @param {BroadcastOptions} options @param {unknown} [data] @returns {Message} */
  #message(type, { rooms, except }, data) {
    const listOf = (/** @type {Set<string>} */ set) => (set?.size ? [...set] : undefined);
    return { type, nsp: this.nsp.name, rooms: listOf(rooms), except: listOf(except), data };
  }
}

/** @type {WeakSet<object>} The prototypes that passFlagsToAllSockets() has changed: one for each copy of Socket.IO in the process. */
const extendedOperators = new WeakSet();

/**
 * allSockets() is the only call for which Socket.IO does not tell the adapter about `local`. Every selection, such as `io.in(room).local`
 * or `socket.local`, is a new operator, so this wraps the method of their prototype. Nothing changes for other adapters.
 *
 * @param {import('socket.io').Namespace} namespace
 */
function passFlagsToAllSockets(namespace) {
  const prototype = Object.getPrototypeOf(namespace.local);
  if (extendedOperators.has(prototype)) return;
  extendedOperators.add(prototype);
  const { allSockets } = prototype;
  prototype.allSockets = function () {
    return this.adapter instanceof InkmeshAdapter
      ? this.adapter.sockets(this.rooms, this.flags)
      : allSockets.call(this);
  };
}

const roomsOf = (/** @type {any} */ { id, rooms }) => ({ id, rooms: [...rooms] });

/** What Socket.IO makes a RemoteSocket of. @param {any} socket */
function detailsOf({ id, handshake, rooms, data }) {
  // express-session adds its store to the handshake.
  const copy = { ...handshake };
  delete copy.sessionStore;
  return { id, handshake: copy, rooms: [...rooms], data };
}

/** @type {WeakMap<unknown[], number>} Engine.IO replaces a connection's buffer whenever its transport takes the packets. */
const bufferedSince = new WeakMap();

/**
 * Socket.IO drops a volatile event while the previous write is under way. Events of another server arrive in batches although they were
 * sent apart, so they are dropped only for a client that has not taken its packets for some time.
 *
 * @param {{writeBuffer: unknown[]}} connection
 */
function isSlow({ writeBuffer }) {
  if (writeBuffer.length === 0) return false;
  if (!bufferedSince.has(writeBuffer)) bufferedSince.set(writeBuffer, performance.now());
  return performance.now() > bufferedSince.get(writeBuffer) + SLOW_MS;
}
