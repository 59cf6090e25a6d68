import { setTimeout as sleep } from 'node:timers/promises';
import { decode, encode } from './codec.js';
import { Exchange } from './exchange.js';
import { Inbox } from './inbox.js';
import { Intake, RECENT_MS } from './intake.js';
import { Joining } from './joining.js';
import { RecoveryLog } from './recovery.js';
import { GRACE_MS, Requests, cutoffOf } from './requests.js';
import { SharedCalls } from './shared_calls.js';
import { Shutdown } from './shutdown.js';

const NAMESPACES_MAX = 100; // in a greeting. A server with more names none, and so counts for all

/**
 * @typedef {import('./codec.js').Message} Message
 * @typedef {Pick<import('./requests.js').Listener, 'answer' | 'end'>} Collector
 */

/** One Socket.IO server among those of a channel. All its namespaces share one connection to the cluster. */
export class Member {
  /** @type {RecoveryLog | undefined} With connection state recovery. */
  log;
  #becomeReady;
  /** @type {Promise<void>} Resolves when this server and the others know each other. */
  ready = new Promise((resolve) => (this.#becomeReady = resolve));
  /** @type {Joining | undefined} Until then. */
  #joining;
  #parser;
  #exchange;
  #intake;
  #inbox;
  #requests;
  #reads;
  /** @type {string | undefined} The namespaces in the last greeting, as JSON. */
  #announced;
  /** @type {Map<string, import('./adapter.js').InkmeshAdapter>} By namespace. */
  #adapters = new Map();
  #count = 0;
  #lastRequest = 0;
  /** @type {number | undefined} Until the strokes from before this time have arrived. */
  #startedAt = Date.now();

  /** @param {import('./settings.js').Settings} settings @param {import('./values.js').Parser} [parser] Unless it is the default one. */
  constructor(settings, parser) {
    this.settings = settings;
    this.#parser = parser;
    const exchange = new Exchange(settings, 'server', {
      direct: (from, numbered) => this.#inbox.add(from, numbered),
      changed: (appeared) => this.#serversChanged(appeared),
    });
    this.#exchange = exchange;
    this.#intake = new Intake(exchange, settings, {
      line: (from, line, ts) => {
        this.#take(from, line, Math.floor(ts / 1_000));
        this.#inbox.release(from);
      },
      lost: (text, beforeMs) => {
        this.log?.lost(beforeMs);
        if (text && !this.shutdown.isClosed) settings.report(text);
      },
      complete: (isWhole) => {
        if (isWhole) this.#startedAt = undefined;
        if (this.log) this.log.isComplete = true;
      },
    });
    this.#joining = new Joining(exchange, settings.report);
    this.#inbox = new Inbox(this.#intake.reader, (from, line) => this.#take(from, line));
    exchange.connection.on('tick', () => this.#inbox.expire());
    this.#requests = new Requests(exchange.servers, {
      isCurrent: () => this.#isCurrent,
      isSettled: () => this.#isCurrent && exchange.presence.isSettled,
      failed: (error) => settings.report('the callback of a request has failed', error),
    });
    exchange.connection.on('changed', () => this.#requests.delayed(exchange.servers.ids));
    this.#reads = new SharedCalls(settings.timeoutMs);
    this.shutdown = new Shutdown(exchange, settings.report, {
      announce: () => exchange.writer.write(encode({ type: 'closed' })),
      requests: this.#requests,
    });
    if (settings.disconnectionMs === undefined) return;
    this.log = new RecoveryLog(settings, {
      id: exchange.connection.id,
      parser,
      send: (message) => this.write(encode(message)),
    });
    exchange.connection.on('tick', () => this.log.tick());
  }

  get id() {
    return this.#exchange.connection.id;
  }

  /** @returns {import('./index.js').State} */
  get state() {
    if (this.shutdown.isClosed) return 'closed';
    if (this.#joining) return 'connecting';
    return this.#isCurrent ? 'connected' : 'reconnecting';
  }

  get #isCurrent() {
    return this.#exchange.presence.isCurrent && !this.#joining;
  }

  /** @param {string} nsp @param {import('./adapter.js').InkmeshAdapter} adapter */
  attach(nsp, adapter) {
    this.#adapters.set(nsp, adapter);
    queueMicrotask(() => this.#announceNamespaces());
  }

  /** Closes after the last namespace. @param {string} nsp @param {import('./adapter.js').InkmeshAdapter} adapter */
  async detach(nsp, adapter) {
    if (this.#adapters.get(nsp) !== adapter) return;
    this.#adapters.delete(nsp);
    queueMicrotask(() => this.#announceNamespaces());
    if (this.#adapters.size === 0) await this.shutdown.close();
  }

  /** The server runs again after it has closed. @param {Iterable<import('socket.io').Namespace>} namespaces */
  reopen(namespaces) {
    for (const { name, adapter } of namespaces) this.attach(name, /** @type {any} */ (adapter));
    this.shutdown.isClosed = false;
    if (this.#exchange.connection.isClosed) this.#startedAt = Date.now();
    this.#exchange.connection.open();
    this.#exchange.expiry.resume();
    this.#greet([]);
  }

  /** @returns {Promise<number>} With this server. */
  async serverCount() {
    if (this.state === 'connecting')
      await Promise.race([this.ready, sleep(cutoffOf(this.settings.timeoutMs), undefined, { ref: false })]);
    return this.#exchange.servers.ids.length + 1;
  }

  // ---- sending --------------------------------------------------------------------------------------------------------

  /** Stores a line for all other servers. @param {string} line @returns {boolean} False if it is dropped, which is reported. */
  write(line) {
    this.shutdown.stayConnected();
    return this.#exchange.writer.write(line);
  }

  /** @param {Message} command It may change the sockets of other servers. */
  send(command) {
    this.#reads.startAll();
    if (command.type === 'join') this.#exchange.muted.reset();
    this.write(encode(command));
  }

  /** @param {Message} event Without acknowledgements. */
  sendEvent(event) {
    this.shutdown.stayConnected();
    if (event.flags?.volatile) return this.#exchange.sendVolatile(event, encode(event, this.#parser));
    event.count = this.#count + 1;
    const line = encode(event, this.#parser);
    if (!this.write(line)) return this.log?.lost();
    ++this.#count;
    this.log?.addEvent(this.#exchange.connection.id, event, line, Date.now());
  }

  /**
   * An event with acknowledgements keeps its place among the other events, so it is stored unless it is volatile. No other request is.
   *
   * @param {Message} message
   * @param {Collector} collector
   * @param {number} [limitMs]
   */
  request(message, collector, limitMs = this.settings.timeoutMs) {
    const request = ++this.#lastRequest;
    const isEvent = message.type === 'event';
    const timeoutMs = Math.ceil(isEvent ? limitMs : limitMs + GRACE_MS);
    const deadline = performance.now() + timeoutMs;
    // Sockets of other servers are rarely in the room of a socket here.
    const skipsAbsent = message.rooms && this.#adapters.get(message.nsp)?.areOwnSockets(message.rooms);
    const line = encode({ ...message, request, timeoutMs }, isEvent ? this.#parser : undefined);
    const isStored = isEvent && !message.flags?.volatile;
    if (isStored) this.write(line);
    else this.shutdown.stayConnected();
    const exchange = this.#exchange;
    const [after, known] = [exchange.writer.written, exchange.servers.ids];
    const ask = (/** @type {string} */ id) => {
      if (!isStored) exchange.sendTo(id, line, after, deadline);
      // A server that starts later may never read the event. It answers this instead.
      else if (!known.includes(id)) this.write(encode({ type: 'sync', request }));
    };
    this.#requests.open(request, limitMs, { ...collector, ask, nsp: message.nsp, isBroadcast: isEvent, skipsAbsent });
  }

  /**
   * @param {Message} message
   * @param {(error: Error | null, answers: any[]) => void} done Gets the answers of the servers that have the namespace.
   */
  collect(message, done) {
    const answers = [];
    /** @type {Error | null} */
    let error = null;
    this.request(message, {
      answer(result, data) {
        if (result === 'done') answers.push(data);
        else if (result === 'failed') error = new Error(`another server cannot answer: ${data}`);
      },
      end: (missing) => done(missing?.length === 0 ? error : this.#timeoutError(missing), answers),
    });
  }

  /** Collects the answers to a request that changes nothing. @param {Message} message @returns {Promise<any[]>} */
  read(message) {
    const call = () =>
      new Promise((resolve, reject) =>
        this.collect(message, (error, answers) => (error ? reject(error) : resolve(answers))),
      );
    return this.#reads.run(encode(message), call);
  }

  /** @param {string[] | undefined} missing The servers, if they are known. */
  #timeoutError(missing) {
    if (missing) return new Error(`timeout reached: missing ${missing.length} responses, of ${missing.join(', ')}`);
    return new Error(`timeout reached: this server has no list of the others: ${this.#exchange.connection.trouble}`);
  }

  /** @param {string} nsp @param {string} room It has its first socket at this server. */
  roomCreated(nsp, room) {
    if (!this.#exchange.muted.unmute(nsp, room)) return;
    const line = encode({ type: 'unmute', nsp, rooms: [room] });
    for (const id of this.#exchange.links.senders) this.#exchange.sendTo(id, line, 0);
  }

  // ---- the other servers ----------------------------------------------------------------------------------------------

  /** @param {string[]} appeared */
  #serversChanged(appeared) {
    if (appeared.length > 0) this.#greet(appeared);
    this.#requests.delayed(appeared);
    if (this.#joining?.end(performance.now())) {
      this.#joining = undefined;
      this.#becomeReady();
    }
    this.#requests.check();
  }

  get #namespaces() {
    return this.#adapters.size <= NAMESPACES_MAX ? [...this.#adapters.keys()] : undefined;
  }

  /** So that this server does not make the requests of other namespaces fail if it hangs. */
  #announceNamespaces() {
    if (this.shutdown.isClosed || this.#exchange.servers.ids.length === 0) return;
    if (JSON.stringify(this.#namespaces) !== this.#announced) this.#greet([]);
  }

  /** @param {string[]} greeted */
  #greet(greeted) {
    const { told, ids } = this.#exchange.servers;
    const isPartial = this.#joining !== undefined || told.length < ids.length;
    const data = { greeted, servers: told, isPartial, namespaces: this.#namespaces };
    this.#announced = JSON.stringify(data.namespaces);
    this.#exchange.writer.write(encode(this.shutdown.isClosed ? { type: 'closed' } : { type: 'hello', data }));
  }

  /** @param {string} from @param {Message} message `hello` or `closed` */
  #takeGreeting(from, { type, data }) {
    const { servers, connection } = this.#exchange;
    servers.setClosed(from, type === 'closed');
    servers.setNamespaces(from, data?.namespaces);
    if (data?.greeted.includes(connection.id)) this.#joining?.greeted(from, data);
    this.#serversChanged([]);
  }

  // ---- receiving ------------------------------------------------------------------------------------------------------

  /** @param {string} from @param {string} line @param {number} [storedAt] In milliseconds. Undefined for the line of a link. */
  #take(from, line, storedAt) {
    try {
      const message = decode(line, this.#parser);
      const { type, to } = message;
      if (type === 'hello' || type === 'closed') this.#takeGreeting(from, message);
      else if (type === 'mute' || type === 'unmute') this.#exchange.muted.take(from, message);
      else if (type === 'session') this.log?.addSession(message, line);
      else if (type === 'checkpoint') this.log?.checkpoints.add(from, message.data);
      else if (type !== 'answer') this.#carryOut(from, message, line, storedAt);
      else if (to === this.#exchange.connection.id) this.#requests.answered(from, message);
    } catch (error) {
      this.settings.report('a message of another process could not be handled', error);
    }
  }

  /** @param {string} from @param {Message} message @param {string} line @param {number} [storedAt] */
  #carryOut(from, message, line, storedAt) {
    const { type, nsp, rooms, count, request } = message;
    const isStored = storedAt !== undefined;
    if (isStored && type === 'event' && Number.isSafeInteger(count)) this.log?.addEvent(from, message, line, storedAt);
    // What happened before the start is only for recovery.
    const ageMs = isStored && this.#startedAt ? this.#startedAt - storedAt : 0;
    const adapter = ageMs > 0 ? undefined : this.#adapters.get(nsp);
    if (request) {
      const deadline = performance.now() + message.timeoutMs;
      const send = (/** @type {string} */ text) => this.#exchange.sendTo(from, text, undefined, deadline);
      const answer = (result, data) => this.#answer({ type: 'answer', to: from, request, result, data }, type, send);
      if (!adapter?.receive(message, answer) && ageMs < RECENT_MS) answer('absent');
    } else if (adapter?.hasAny(rooms)) {
      adapter.receive(message);
    } else if (!isStored && this.#exchange.muted.mute(message)) {
      this.#exchange.sendTo(from, encode({ type: 'mute', nsp, rooms }), 0);
    }
  }

  /**
   * @param {Message} answer
   * @param {Message['type']} type Of the request.
   * @param {(line: string) => boolean} send
   */
  #answer(answer, type, send) {
    this.shutdown.stayConnected();
    try {
      const values = type === 'event' ? this.#parser : type === 'fetch';
      if (!send(encode(answer, values))) throw new RangeError('64 MiB of answers would wait');
    } catch (error) {
      if (answer.result === 'done') send(encode({ ...answer, result: 'failed', data: error.message }));
      this.settings.report('the answer to another server cannot be sent', error);
    }
  }
}
