import { Alarm } from './clock.js';
import { InkmeshError, checkChannel, checkSize, isTemporary } from './errors.js';
import { REMOVES_BYTES_MAX } from './number_ranges.js';

const OUTSTANDING_MAX = 64;
const TRANSIT_MS_MAX = 16_000; // on the slowest line. More publishes would delay everything else there
export const DATA_BYTES_MAX = 64 * 1024;
const MORE_BYTES_MAX = 30_464; // what a publish may have besides the largest data. More does not fit into a frame of 96 KiB
const ACK_MS = 4_000; // without an acknowledgement for this long, send again
const ACK_MS_MAX = 30_000;
const RETRY_MS = 500;
export const SLOWEST = 4; // bytes per millisecond of a line that counts as healthy
const FORGET_MS = 1_000; // the storage forgets acknowledged publishes together
const KEEP_MS = 5_000; // after a failure of the storage, it gets what it lacks again
const LEAVE_AFTER_MS = 4_000; // without a successful publish, change the node; doubled each time
const LEAVE_AFTER_MS_MAX = 60_000;

/**
 * The publishes without an acknowledgement. Each gets an op, is stored, and is sent until a node acknowledges it.
 *
 * The first op is the time in microseconds. So an op never stands for two strokes, although pages with the same client name
 * follow each other. Should a clock be set back, nodes refuse a repeated op, and the Editor publishes with another one.
 *
 * @typedef {object} Entry
 * @property {number} op
 * @property {string} channel
 * @property {unknown} [data]
 * @property {import('./number_ranges.js').Removes} [removes] Has `data`, `removes` or both.
 * @property {boolean} [cancelled] The stroke is removed as soon as its number is known.
 * @property {string} [client] In the storage: the client's name, as nodes have made it.
 */
export class Outbox {
  /** The error code for which a node delayed a publish. Undefined after the next acknowledgement. @type {string | undefined} */
  trouble;
  /** How long the slowest line needs for the publishes that no node has answered. */
  transitMs = 0;
  #alarm;
  #inkmesh;
  /** The ops of publishes that the storage may forget. */
  #ended = [];
  /**
   * `sent`: how often.
   *
   * @type {Map<number, Entry & {bytes: number, sent: number, dueAt: number, limit?: number, resolve: Function, refuse: Function}>}
   */
  #entries = new Map();
  #forgetting;
  /**
   * By channel: the first publish for which there was no room. It alone is repeated, and the channel's other additions wait for it.
   *
   * @type {Map<string, Entry & {limit?: number}>}
   */
  #full = new Map();
  #leaving;
  #unauthorized; // the error, while nodes refuse the client's token
  #leaveAfterMs = LEAVE_AFTER_MS;
  #pausedUntil = 0;
  /** The ops of publishes that would be lost if the page ended now. */
  #unkept = new Set();
  #nextOp;
  #keepAgain;

  /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
  constructor(inkmesh) {
    const { _clock: clock } = inkmesh;
    this.#inkmesh = inkmesh;
    this.#alarm = new Alarm(clock, () => this.pump());
    this.#leaving = new Alarm(clock, () => {
      this.#leaveAfterMs = Math.min(2 * this.#leaveAfterMs, LEAVE_AFTER_MS_MAX);
      inkmesh._connection.leave();
    });
    this.#keepAgain = new Alarm(clock, () => {
      this.load();
      for (const op of this.#unkept) this.#store(this.#entries.get(op));
    });
    this.#forgetting = new Alarm(clock, () => this.#forget());
    inkmesh.on('hidden', () => this.#forget());
    inkmesh._storage?.onLost?.(() => {
      for (const op of this.#entries.keys()) this.#unkept.add(op);
      this.#keepAgain.set(0);
    });
    this.#nextOp = Math.floor(1_000 * clock.now()) + 1;
  }

  get size() {
    return this.#entries.size;
  }

  /** How many publishes would be lost if the page ended now. */
  get unkept() {
    return this.#unkept.size;
  }

  /** The publishes without an acknowledgement, in the order in which they are sent. @returns {Entry[]} */
  get waiting() {
    return [...this.#entries.values()];
  }

  /** The channels whose additions wait for room. @returns {{channel: string, limit?: number}[]} */
  get full() {
    return [...this.#full.values()].map(({ channel, limit }) => ({ channel, limit }));
  }

  /** Loads the publishes that an earlier page with this client name left. */
  async load() {
    try {
      for (const entry of (await this.#inkmesh._storage?.load(this.#inkmesh._name)) ?? []) {
        if (this.#entries.has(entry.op) || this.#ended.includes(entry.op)) continue;
        this.#keep(entry, 1); // it may have been sent
        if (entry.client && !this.#inkmesh.state.node) this.#inkmesh.client = entry.client;
      }
    } catch (error) {
      this.#failed(error);
    }
    this.#inkmesh._changed();
    this.pump();
  }

  /**
   * @param {string} channel
   * @param {unknown} data
   * @param {import('./number_ranges.js').Removes} [removes] With it, `data` may be undefined.
   * @returns {{op: number, acked: Promise<object>}}
   */
  add(channel, data, removes) {
    checkChannel(channel);
    checkSize('removes', removes, REMOVES_BYTES_MAX);
    // A copy: nodes compare the data of repeated publishes.
    const copy = JSON.parse(checkSize('a publish', { data, removes }, this.#inkmesh.dataBytesMax + MORE_BYTES_MAX));
    if (!('data' in copy || removes)) throw new InkmeshError('bad_message', 'no JSON');
    const entry = { op: this.#nextOp++, channel, ...copy };
    const acked = this.#keep(entry, 0);
    this.#store(entry);
    this.#inkmesh._changed();
    this.pump();
    return { op: entry.op, acked };
  }

  /**
   * Takes back a publish that has no acknowledgement. If it was never sent, it is dropped. Otherwise a node may have stored
   * it: then it is repeated until its number is known, and its stroke is removed.
   *
   * @param {number} op
   * @returns {boolean} False if no such publish waits.
   */
  cancel(op) {
    const entry = this.#entries.get(op);
    if (!entry) return false;
    entry.cancelled = true;
    this.#store(entry); // also before it is dropped: a page that ends now may keep it in the storage
    if (!entry.sent) {
      this.#remove(entry);
      entry.resolve({ channel: entry.channel, op, removed: true });
      if (entry.limit) this.pump(); // other additions may have waited for it
    }
    return true;
  }

  /** Whether the publish waits, and its stroke is not wanted any more. */
  isCancelled(op) {
    return this.#entries.get(op)?.cancelled;
  }

  /** The channel was deleted. Nodes refuse all publishes to it. */
  channelDeleted(channel, error) {
    for (const entry of this.waiting) if (entry.channel === channel) this.#refuse(entry, error);
    this.pump();
  }

  /** A new connection: everything is sent again. */
  connected() {
    this.#pausedUntil = 0;
    this.#unauthorized = undefined;
    for (const entry of this.#entries.values()) entry.dueAt = 0;
    this.pump();
  }

  /** @param {boolean} isClosed The client is closed. */
  disconnected(isClosed) {
    this.#alarm.clear();
    this.#leaving.clear();
    if (isClosed) this.#keepAgain.clear();
  }

  /** Nodes refuse the client's token. The publishes stay, but nobody should wait for them. Returns the error. */
  unauthorized(error) {
    this.#unauthorized = error;
    for (const { refuse } of this.#entries.values()) refuse(error);
    return error;
  }

  /** Sends the publishes that are due, as far as the limits of outstanding ones allow. */
  pump() {
    const now = this.#inkmesh._clock.now();
    this.transitMs = 0;
    if (now < this.#pausedUntil) return this.#alarm.set(this.#pausedUntil - now);
    let next = Infinity;
    let outstanding = 0;
    // HTTP requests overtake each other, so only one is on its way. The others stay unsent, and cancel() drops them at no cost.
    const most = this.#inkmesh._fallback.isOn ? 1 : OUTSTANDING_MAX;
    for (const entry of this.#entries.values()) {
      const refused = this.#full.get(entry.channel);
      if (refused !== entry) {
        if (refused && entry.data !== undefined) continue;
        if (++outstanding > most || this.transitMs > TRANSIT_MS_MAX) break;
        this.transitMs += entry.bytes / SLOWEST;
      }
      if (entry.dueAt <= now && !this.#send(entry, now)) return;
      next = Math.min(next, entry.dueAt);
    }
    if (next < Infinity) this.#alarm.set(next - now);
  }

  #send(entry, now) {
    const { op, channel, data, removes, sent } = entry;
    const publish = { type: 'publish', channel, op, retry: sent > 0 || undefined, data, removes };
    if (!this.#inkmesh._request(publish, (answer) => this.#answered(entry, answer))) return false;
    entry.dueAt = now + Math.min(ACK_MS * 1.5 ** sent, ACK_MS_MAX) + this.transitMs;
    ++entry.sent;
    return true;
  }

  #answered(entry, answer) {
    const { op, channel, cancelled } = entry;
    const { type, code, origin, seq, removed } = answer;
    if (this.#entries.get(op) !== entry) return; // a repetition was answered before
    if (type === 'ack') {
      this.trouble = undefined;
      this.#leaveAfterMs = LEAVE_AFTER_MS;
      this.#leaving.clear();
      // Added before the entry is removed: if the page ends in between, the entry is sent again.
      if (cancelled && !removed) this.add(channel, undefined, { [origin]: [[seq, seq]] });
      this.#remove(entry);
      entry.resolve({ ...answer, op });
      this.#inkmesh.emit('ack', entry, answer);
    } else if (isTemporary(code)) {
      this.#delay(entry, answer);
    } else {
      const error = new InkmeshError(code, answer.message);
      if (code === 'deleted') this.channelDeleted(channel, error);
      else this.#refuse(entry, error);
    }
    this.pump();
  }

  /**
   * All publishes wait for as long as the node asks. If that goes on, another node may accept them. A drawing's size limit is the same at
   * every node, and concerns no other channel.
   */
  #delay(entry, { code, limit, retry_ms: retryMs = 0 }) {
    entry.dueAt = this.#inkmesh._clock.now() + Math.max(retryMs, RETRY_MS);
    entry.limit = limit;
    this.trouble = code;
    if (code === 'storage_full' && !this.#full.has(entry.channel)) this.#full.set(entry.channel, entry);
    if (limit) {
      // This attempt has stored nothing, so a publish that is taken back needs no room to be removed.
      if (!--entry.sent && entry.cancelled) this.cancel(entry.op);
    } else {
      this.#pausedUntil = entry.dueAt;
      if (code !== 'rate_limited') this.#leaving.setAtMost(this.#leaveAfterMs);
    }
    this.#inkmesh._changed();
  }

  #keep(entry, sent) {
    const kept = { ...entry, bytes: JSON.stringify(entry).length, sent, dueAt: 0 };
    const acked = new Promise((resolve, refuse) => Object.assign(kept, { resolve, refuse }));
    acked.catch(() => {}); // also reported as `refused`, so callers may ignore the promise
    this.#entries.set(entry.op, kept);
    this.#nextOp = Math.max(this.#nextOp, entry.op + 1);
    if (this.#unauthorized) kept.refuse(this.#unauthorized);
    return acked;
  }

  async #store({ op, channel, data, removes, cancelled }) {
    this.#unkept.add(op);
    if (!this.#inkmesh._storage) return;
    try {
      const entry = { op, channel, data, removes, cancelled, client: this.#inkmesh.client };
      await this.#inkmesh._storage.put(this.#inkmesh._name, entry);
      if (this.#unkept.delete(op)) this.#inkmesh._changed();
    } catch (error) {
      this.#failed(error);
    }
  }

  #remove({ op, channel }) {
    if (this.#full.get(channel)?.op === op) this.#full.delete(channel);
    this.#entries.delete(op);
    this.#unkept.delete(op);
    this.#ended.push(op);
    this.#forgetting.setAtMost(FORGET_MS);
    this.#inkmesh._changed();
  }

  /** A publish that stays in the storage is sent again later, and nodes recognize it. */
  #forget() {
    this.#forgetting.clear();
    for (const op of this.#ended.splice(0))
      this.#inkmesh._storage?.remove(this.#inkmesh._name, op).catch((error) => this.#failed(error));
  }

  #failed(error) {
    if (this.#inkmesh._connection.phase !== 'stopped') this.#keepAgain.setAtMost(KEEP_MS);
    this.#inkmesh.emit('storage_failed', error);
  }

  #refuse(entry, error) {
    this.#remove(entry);
    entry.refuse(error);
    this.#inkmesh.emit('refused', entry, error);
  }
}
