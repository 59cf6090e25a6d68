import { decode, encode } from './codec.js';
import { connect, idOf } from './connection.js';
import { Expiry } from './expiry.js';
import { Reader, isPart } from './reader.js';
import { RecoveryLog } from './recovery.js';
import { Requests } from './requests.js';
import { Servers } from './servers.js';
import { Writer } from './writer.js';

const TICK_MS = 1_000;
const INCOMPLETE_TICKS = 3; // then requests go to the servers of those nodes that answer
const POLL_MS = 25; // while a recovery waits for events
const RECENT_MS = 10_000; // the sender of a request from this time before the start may count on this server

/** @typedef {import('./codec.js').Message} Message */

/** One Socket.IO server among those of a channel. All its namespaces share one connection to the cluster. */
export class Member {
  isClosed = false;
  /** @type {RecoveryLog | undefined} With connection state recovery. */
  log;
  #id;
  #client;
  #settings;
  #subscription;
  #writer;
  #reader;
  #expiry;
  #requests = new Requests();
  #servers = new Servers((id) => this.#requests.left(id).catch((error) => this.#failed(error)));
  /** @type {Map<string, import('./adapter.js').InkmeshAdapter>} By namespace. */
  #adapters = new Map();
  #count = 0;
  #startedAt = Date.now();
  #isComplete = false; // the strokes from before the start have arrived
  #hasForeignStrokes = false;
  #timer;
  /** @type {Promise<unknown>} */
  #lastSync = Promise.resolve();
  /** @type {Promise<unknown> | undefined} It has not begun yet. */
  #nextSync;

  /** @param {import('./settings.js').Settings} settings */
  constructor(settings) {
    const { channel, retentionMs, disconnectionMs, report } = settings;
    const { id, client } = connect(settings);
    this.#id = id;
    this.#client = client;
    this.#settings = settings;
    if (disconnectionMs !== undefined) this.log = new RecoveryLog(settings);
    this.#expiry = new Expiry(client, settings);
    this.#writer = new Writer(id, client, settings, (ts) => this.#expiry.note(ts));
    this.#reader = new Reader(retentionMs, {
      line: (from, line, ts) => this.#take(from, line, Math.floor(ts / 1_000)),
      lost: (from) => {
        this.log?.lost();
        report(`this server has missed events of the process ${from}: no node that it reaches has them`);
      },
    });

    const subscription = client.subscribe(channel, { since: 1_000 * (this.#startedAt - (this.log ? retentionMs : 0)) });
    this.#subscription = subscription;
    subscription.on('strokes', (strokes) => this.#read(strokes));
    subscription.on('live', ({ complete }) => {
      if (this.#isComplete || !complete) return;
      this.#isComplete = true;
      if (this.log) this.log.isComplete = true;
      // Only now the node has the answers of its peers, and knows their clients.
      subscription.watchPresence();
    });
    subscription.on('presence', (people) => {
      this.#servers.update(new Set(people.map((person) => idOf(person.client)).filter((one) => one && one !== id)));
    });
    subscription.on('refused', ({ message }) => report(`this server cannot read the channel ${channel}: ${message}`));
    subscription.on('deleted', () => report(`the channel ${channel} was deleted: choose another one`));
    let liveTicks = 0;
    this.#timer = setInterval(() => {
      this.log?.tick();
      if (subscription.state !== 'live') return;
      this.#reader.tick(TICK_MS, () => subscription._cursor);
      if (++liveTicks === INCOMPLETE_TICKS && !this.#isComplete) subscription.watchPresence();
    }, TICK_MS);
  }

  /** @param {string} nsp @param {import('./adapter.js').InkmeshAdapter} adapter */
  attach(nsp, adapter) {
    this.#adapters.set(nsp, adapter);
  }

  /**
   * After the last namespace, waits until the nodes have stored all messages, and ends the connection.
   *
   * @param {string} nsp
   * @param {import('./adapter.js').InkmeshAdapter} adapter
   */
  async detach(nsp, adapter) {
    if (this.#adapters.get(nsp) !== adapter) return;
    this.#adapters.delete(nsp);
    if (this.#adapters.size > 0) return;
    this.isClosed = true;
    this.send({ type: 'closed' });
    await this.#writer.flush().catch((error) => this.#settings.report('other servers may miss the last events', error));
    this.#writer.stop();
    await this.#expiry.stop();
    clearInterval(this.#timer);
    this.#client.close();
    this.#servers.stop();
  }

  /** @param {Message} message For all other servers. */
  send(message) {
    this.#writer.write(encode(message));
  }

  /** @param {Message} event For all other servers, and for recovery. */
  sendCounted(event) {
    const message = { ...event, count: this.#count + 1 };
    const line = encode(message);
    if (!this.#writer.write(line)) return this.log?.lost();
    ++this.#count;
    this.log?.addEvent(this.#id, message, line, Date.now());
  }

  /** @param {string} nsp @param {import('./recovery.js').StoredSession} session */
  sendSession(nsp, session) {
    /** @type {Message} */
    const message = { type: 'session', nsp, data: session };
    try {
      const line = encode(message);
      this.log.addSession(message, line);
      this.#writer.write(line);
    } catch (error) {
      this.#settings.report('a session cannot be recovered, because its socket.data is no JSON', error);
    }
  }

  /** @returns {Promise<number>} With this server. */
  async serverCount() {
    return (await this.#servers.list()).size + 1;
  }

  /**
   * @param {Message} message
   * @param {import('./requests.js').Listener} listener
   * @param {number} [timeoutMs]
   */
  request(message, listener, timeoutMs = this.#settings.timeoutMs) {
    this.send({ ...message, request: this.#requests.open(this.#servers.list(), timeoutMs, listener) });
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
      end: (missing) => {
        let reason = missing === undefined ? 'no inkmesh node answers' : `missing ${missing} responses`;
        if (this.#client.state.phase === 'refused') reason = 'the inkmesh nodes refuse the option `token`';
        done(missing === 0 ? error : new Error(`timeout reached: ${reason}`), answers);
      },
    });
  }

  /**
   * Waits for a session, and for the events that its client has had.
   *
   * @param {string} nsp
   * @param {string} pid
   * @param {import('./recovery.js').Position} position
   * @returns {Promise<boolean>} False if they do not come.
   */
  async awaitSession(nsp, pid, position) {
    const deadline = performance.now() + this.#settings.timeoutMs;
    if (!this.log.session(nsp, pid)) await this.#sync();
    for (;;) {
      const session = this.log.session(nsp, pid);
      if (this.#isComplete && (!session || this.log.hasReached(position, session))) return Boolean(session);
      if (this.isClosed || performance.now() > deadline) return false;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  /** Waits for all that the other servers have sent until now. Clients that return at the same time share a request. */
  #sync() {
    this.#nextSync ??= this.#lastSync = this.#lastSync.then(() => {
      this.#nextSync = undefined;
      return new Promise((resolve) => this.collect({ type: 'sync' }, resolve));
    });
    return this.#nextSync;
  }

  /** @param {import('../client/drawing.js').Stroke[]} strokes */
  #read(strokes) {
    const parts = [];
    let newest = 0;
    for (const { data, ts } of strokes) {
      if (isPart(data)) {
        newest = Math.max(newest, ts);
        if (data.from !== this.#id) parts.push({ ...data, ts });
      } else if (data !== undefined && !this.#hasForeignStrokes) {
        this.#hasForeignStrokes = true;
        this.#settings.report(
          `another program writes to ${this.#settings.channel}, whose strokes this adapter removes`,
        );
      }
    }
    // Only a gap has no timestamp. The reader alone would miss the loss of a sender's last events.
    if (this.#isComplete && strokes.some(({ ts }) => ts === undefined)) {
      this.log?.lost();
      this.#settings.report('this server was cut off for longer than `retention`, and may have missed events');
    }
    this.#reader.take(parts, () => this.#subscription._cursor, this.#expiry.now);
    if (newest > 0) this.#expiry.note(newest);
  }

  /** @param {string} from @param {string} line @param {number} at When it was stored, in milliseconds. */
  #take(from, line, at) {
    try {
      const message = decode(line);
      const { type, nsp, count, request, to } = message;
      if (type === 'event' && Number.isSafeInteger(count)) this.log?.addEvent(from, message, line, at);
      if (type === 'session') this.log?.addSession(message, line);
      else if (type === 'closed') this.#servers.closed(from);
      else if (type === 'answer') {
        if (to === this.#id) this.#requests.answered(from, message).catch((error) => this.#failed(error));
      } else {
        // What happened before the start is only for recovery.
        const ageMs = this.#isComplete ? 0 : this.#startedAt - at;
        const adapter = ageMs > 0 ? undefined : this.#adapters.get(nsp);
        const answer = (result, data) => this.#answer(from, request, result, data);
        if (!adapter?.receive(message, answer) && request && ageMs < RECENT_MS) answer('absent');
      }
    } catch (error) {
      this.#failed(error);
    }
  }

  /** @param {string} to @param {number} request @param {Message['result']} result @param {unknown} [data] */
  #answer(to, request, result, data) {
    try {
      this.send({ type: 'answer', to, request, result, data });
    } catch (error) {
      this.#settings.report('the answer to another server is no JSON', error);
      if (result === 'done') this.send({ type: 'answer', to, request, result: 'failed', data: error.message });
    }
  }

  /** @param {unknown} error */
  #failed(error) {
    this.#settings.report('a message of another process could not be handled', error);
  }
}
