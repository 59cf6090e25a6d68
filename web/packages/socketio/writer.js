import { InkmeshError, isTemporary } from '../client/errors.js';
import { TICK_MS } from './connection.js';
import { LineQueue, QUEUE_MAX } from './lines.js';
import { Pacer } from './pacer.js';

const WINDOW_PARTS = 256; // without an acknowledgement
const WINDOW_LENGTH = 1 << 20; // their characters
/** No part is sent while an earlier one has waited this long for its acknowledgement. */
export const WINDOW_MS = 4_000;
const ACK_MS = 2_000; // without any acknowledgement, the node may be cut off from its peers. Doubled whenever all nodes were tried
const ACK_MS_MAX = 16_000;
const RETRY_MS = 500;
const REFUSED_MS = 5_000; // a new token may allow the publish

/**
 * The `data` of a stroke: the next piece of a process's text, which has one message in each line.
 *
 * @typedef {object} Part
 * @property {string} from The id of the process.
 * @property {number} n 1, 2, 3 and so on.
 * @property {[origin: string, seq: number, ts: number]} [after] The stroke with the last acknowledged part.
 * @property {number} [pending] The number of parts between that one and this one.
 * @property {number} line The number of lines that end before this part.
 * @property {boolean} [continues] The text begins within a line.
 * @property {string} text
 * @property {number} [retention] The sender's, in milliseconds. A posted event has none.
 *
 * @typedef {import('./lines.js').Piece & {line: number, sentAt?: number, ack?: {origin?: string, seq?: number, ts?: number}}} Unacknowledged
 */

/**
 * Publishes the durable messages of this process, with a sliding window. After a refusal or a failover it starts again at the first
 * unacknowledged part, with new ops: the next node then has the parts in order, and readers drop second copies by their number.
 */
export class Writer {
  #connection;
  #settings;
  #stored;
  #queue = new LineQueue();
  #pacer = new Pacer(() => this.#pump());
  /** @type {Unacknowledged[]} */
  #window = [];
  #windowLength = 0;
  #acknowledged = 0; // parts
  /** @type {Part['after']} */
  #after;
  /** `sent`: parts of the window. Until `isProven` by an acknowledgement, that is only one. */
  #attempt = { sent: 0, isProven: false };
  #op = 0; // the client's own ops are timestamps
  #stalledMs = 0;
  #failovers = 0; // since the last acknowledgement
  #isScheduled = false;
  #isFull = false;
  #isRefused = false;
  /** @type {Map<() => void, number>} The lines for which each waits, in ascending order. */
  #waiters = new Map();

  /**
   * @param {import('./connection.js').Connection} connection
   * @param {import('./settings.js').Settings} settings
   * @param {(ts: number) => void} stored Gets the timestamp of each acknowledged stroke.
   */
  constructor(connection, settings, stored) {
    this.#connection = connection;
    this.#settings = settings;
    this.#stored = stored;
    connection.on('tick', () => this.#tick());
    connection.on('changed', () => {
      this.#stalledMs = 0;
      this.#startAgain();
    });
  }

  /** The number of lines so far. */
  get written() {
    return this.#queue.added;
  }

  get isIdle() {
    return this.#storedLines === this.written;
  }

  /** @param {string} line @returns {boolean} False if it is dropped, because too much waits. */
  write(line) {
    if (!this.#queue.add(line)) {
      const isNews = !this.#isFull || line.length >= QUEUE_MAX;
      this.#isFull = true;
      if (isNews) this.#settings.report('64 MiB would wait for the nodes: other servers miss events');
      return false;
    }
    if (this.#isScheduled || this.#pacer.isWaiting) return true;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#pump();
    });
    return true;
  }

  /**
   * @param {() => void} done Is called when the nodes have stored all lines so far.
   * @returns {() => void} Cancels the call.
   */
  whenStored(done) {
    if (this.isIdle) done();
    else this.#waiters.set(done, this.written);
    return () => this.#waiters.delete(done);
  }

  /** @returns {Promise<void>} Resolves when the nodes have stored all lines so far. Rejects after the time limit for requests. */
  flush() {
    return new Promise((resolve, reject) => {
      const { timeoutMs } = this.#settings;
      const timer = setTimeout(() => {
        cancel();
        reject(new Error(`the nodes have not stored all events within ${timeoutMs} ms: ${this.#connection.trouble}`));
      }, timeoutMs);
      const cancel = this.whenStored(() => {
        clearTimeout(timer);
        resolve();
      });
    });
  }

  get #storedLines() {
    return this.#window[0]?.line ?? this.#queue.taken;
  }

  get #hasRoom() {
    const { sent, isProven } = this.#attempt;
    if (sent === 0) return true;
    if (!isProven || performance.now() > this.#window[0].sentAt + WINDOW_MS) return false;
    return sent < this.#window.length || (sent < WINDOW_PARTS && this.#windowLength < WINDOW_LENGTH);
  }

  #pump() {
    const { id: from, client, limits } = this.#connection;
    const { channel, retentionMs: retention } = this.#settings;
    const attempt = this.#attempt;
    const hasMore = () => attempt.sent < this.#window.length || this.#queue.length > 0;
    while (limits && !this.#pacer.isWaiting && hasMore() && this.#hasRoom) {
      const pending = attempt.sent++;
      const part = (this.#window[pending] ??= this.#nextPart());
      const { line, continues, text } = part;
      const n = this.#acknowledged + pending + 1;
      /** @type {Part} */
      const data = { from, n, after: this.#after, pending: pending || undefined, line, continues, text, retention };
      part.sentAt = performance.now();
      client._request({ type: 'publish', channel, op: ++this.#op, data }, (answer) => {
        if (attempt !== this.#attempt) return;
        if (answer.type === 'ack') this.#acknowledge(part, answer);
        else this.#refused(answer);
      });
      this.#pacer.sent(limits.publish_per_s);
    }
  }

  /** @returns {Unacknowledged} */
  #nextPart() {
    const line = this.#queue.taken;
    const { continues, text } = this.#queue.take();
    this.#windowLength += text.length;
    return { line, continues, text, sentAt: 0, ack: undefined };
  }

  /** @param {Unacknowledged} part @param {{origin?: string, seq?: number, ts?: number}} ack */
  #acknowledge(part, ack) {
    part.ack = ack;
    while (this.#window[0]?.ack) {
      const { ack: place, text } = this.#window.shift();
      this.#after = place.origin ? [place.origin, place.seq, place.ts] : undefined;
      this.#windowLength -= text.length;
      ++this.#acknowledged;
      --this.#attempt.sent;
    }
    this.#attempt.isProven = true;
    this.#stalledMs = this.#failovers = 0;
    this.#isRefused = false;
    this.#isFull &&= this.#queue.length > 0;
    if (ack.ts) this.#stored(ack.ts);
    for (const [done, lines] of this.#waiters) {
      if (lines > this.#storedLines) break;
      this.#waiters.delete(done);
      done();
    }
    this.#pump();
  }

  /** @param {{code: string, message: string, retry_ms?: number}} error */
  #refused({ code, message, retry_ms: retryMs = RETRY_MS }) {
    const wasRefused = this.#isRefused;
    this.#isRefused = !isTemporary(code);
    this.#pacer.wait(this.#isRefused ? REFUSED_MS : retryMs);
    this.#startAgain();
    // The pacer keeps the rate of `welcome`, so a reload of the node has lowered it. Only a new connection learns the new rate.
    if (code === 'rate_limited') this.#connection.failOver();
    const { channel, report } = this.#settings;
    if (this.#isRefused && !wasRefused)
      report(`the nodes refuse events for the channel ${channel}`, new InkmeshError(code, message));
  }

  #startAgain() {
    this.#attempt = { sent: 0, isProven: false };
    for (const part of this.#window) part.ack = undefined;
    this.#pump();
  }

  #tick() {
    if (!this.#connection.limits || this.#window.length === 0 || this.#isRefused) return;
    const rounds = this.#failovers / this.#connection.client.nodes.length;
    this.#stalledMs += TICK_MS;
    if (this.#stalledMs < Math.min(ACK_MS * 2 ** Math.floor(rounds), ACK_MS_MAX)) return;
    ++this.#failovers;
    this.#connection.failOver();
    if (rounds === 1)
      this.#settings.report('no node stores events, so they wait in this process. See `inkmesh status`');
  }
}
