// Connection state recovery at any server.
//
// An offset (offsets.js) leaves out senders that have been idle for the retention. The log is shorter than that, so it has no event of theirs.
import { decode } from './codec.js';
import { Checkpoints, NO_OFFSET, offsetOf } from './offsets.js';
import { CLOCK_ERROR_MS } from './settings.js';

const LOG_BYTES_MAX = 64 << 20;
const ENTRY_BYTES = 200; // of memory beside the line
const CHECKPOINT_SENDERS = 8; // fewer are not worth a checkpoint
const REGULAR_RETURNS = 3; // a sender that has returned from this many checkpoints ...
const REGULAR_IDLE_MS = 2_000; // ... goes into the next one only after this idle time
const SWEEP_MS = 5_000;

/**
 * @typedef {import('./offsets.js').Position} Position
 *
 * @typedef {{offset: string, hasRooms: boolean}} Claim What a returning client has presented, and whether its session has rooms.
 *
 * @typedef {object} Host The server of the log.
 * @property {string} id
 * @property {import('./values.js').Parser} [parser]
 * @property {(message: import('./codec.js').Message) => boolean} send To all servers. False: it was dropped.
 *
 * @typedef {object} StoredSession
 * @property {string} pid
 * @property {number} at When the client was disconnected. Of several with one `pid`, the latest counts.
 * @property {{sid: string, rooms: string[], data: unknown}} [state] Missing once the session is in use again.
 * @property {[sender: string, count: number][]} [seen] The latest events that its server had, with those of `checkpoint`.
 * @property {import('./offsets.js').CheckpointName} [checkpoint]
 * @property {number} [logMs] The length of its server's log.
 *
 * @typedef {object} Entry An event, or with `pid` a session.
 * @property {number} at
 * @property {string} line
 * @property {string} nsp
 * @property {string} [from]
 * @property {number} [count]
 * @property {string[]} [rooms]
 * @property {string[]} [except]
 * @property {string} [pid]
 * @property {number} [logMs]
 * @property {Claim} [claim]
 *
 * @typedef {object} Sender
 * @property {number} count Of its latest event.
 * @property {number} at When that was sent.
 * @property {number} dropped The log has its events after this one.
 * @property {number} droppedAt When that was sent. 0 if this server never had it.
 * @property {number} checkpoints How many of this server have its count.
 */

/** The recent events and sessions of all servers. */
export class RecoveryLog {
  /** @type {Entry[]} In the order of their arrival. Those before `#first` are dropped. */
  #entries = [];
  #first = 0;
  #bytes = 0;
  /** @type {Map<string, Sender>} */
  #senders = new Map();
  /** @type {Map<string, Entry>} By pid. */
  #sessions = new Map();
  /** @type {Map<string, number>} The counts that no checkpoint of this server has. */
  #listed = new Map();
  checkpoints = new Checkpoints();
  #checkpointAt = 0;
  #isOverfull = false;
  #sweptAt = 0;
  #lostAt = 0;
  #host;
  #settings;
  #logMs;
  #now;
  /** True once the events from before this server's start have arrived. */
  isComplete = false;

  /**
   * @param {Pick<import('./settings.js').Settings, 'retentionMs' | 'disconnectionMs' | 'report'>} settings
   * @param {Host} host
   * @param {() => number} [now]
   */
  constructor(settings, host, now = Date.now) {
    this.#host = host;
    this.#settings = settings;
    this.#logMs = settings.retentionMs - CLOCK_ERROR_MS;
    this.#now = now;
  }

  /** The offset of a client that has all events so far. */
  get offset() {
    if (!this.isComplete) return NO_OFFSET;
    const offset = offsetOf(this.#position());
    const wasOverfull = this.#isOverfull;
    this.#isOverfull = offset === NO_OFFSET || this.#lacksCheckpoints;
    if (this.#isOverfull && !wasOverfull)
      this.#settings.report('too many processes send at once, so clients cannot recover');
    return offset;
  }

  /**
   * The next record of a session. It is later than the last one, whatever the clocks say.
   *
   * @param {string} pid
   * @param {StoredSession['state']} state
   * @returns {StoredSession}
   */
  nextSession(pid, state) {
    const least = (this.#sessions.get(pid)?.at ?? 0) + 1;
    if (!state) return { pid, at: least };
    const { at, counts, checkpoint } = this.#position();
    // A server that takes over the session must have the events of the senders that were active lately.
    const seen = [...counts].filter(([from]) => this.#senders.get(from).at >= at - CLOCK_ERROR_MS);
    return { pid, at: Math.max(at, least), state, seen, checkpoint, logMs: this.#logMs };
  }

  /**
   * @param {string} from
   * @param {import('./codec.js').Message} message An event with a count.
   * @param {string} line The message, encoded. Unlike its objects, the application cannot change it later.
   * @param {number} at
   */
  addEvent(from, { nsp, rooms, except, count }, line, at) {
    const sender = this.#senders.get(from) ?? { dropped: count - 1, droppedAt: 0, checkpoints: 0 };
    this.#listed.set(from, count);
    this.#senders.set(from, Object.assign(sender, { count, at }));
    this.#add({ at, line, nsp, from, count, rooms, except });
  }

  /** @param {import('./codec.js').Message} message With a StoredSession. @param {string} line */
  addSession({ nsp, data: { pid, at, logMs = this.#sessions.get(pid)?.logMs } }, line) {
    if (!Number.isFinite(at) || typeof pid !== 'string') throw new TypeError('the session is malformed');
    if (at < this.#sessions.get(pid)?.at) return;
    const entry = { at, line, nsp, pid, logMs, claim: this.claimOf(pid) };
    this.#sessions.set(pid, entry);
    this.#add(entry);
  }

  /** Keeps a claim while middlewares run. @param {string} pid @param {Claim} claim */
  claim(pid, claim) {
    if (this.#sessions.has(pid)) this.#sessions.get(pid).claim = claim;
  }

  /** @param {string} pid */
  claimOf(pid) {
    return this.#sessions.get(pid)?.claim;
  }

  /** This server lacks some events, so earlier offsets are of no use here. @param {number} [before] */
  lost(before = this.#now()) {
    this.#lostAt = Math.max(this.#lostAt, before);
  }

  /**
   * @param {string} nsp
   * @param {string} pid
   * @returns {StoredSession | undefined} The session, if it can be recovered.
   */
  session(nsp, pid) {
    const entry = this.#sessions.get(pid);
    if (entry?.nsp !== nsp || entry.at + this.#settings.disconnectionMs < this.#now()) return undefined;
    const { data } = decode(entry.line);
    return data.state && data;
  }

  /**
   * Whether this server has every event that the client or its former server had. Otherwise the client would get some twice.
   *
   * @param {Position} position
   * @param {StoredSession} session
   */
  hasReached(position, { at, seen, checkpoint }) {
    const countOf = (/** @type {string} */ from) => this.#senders.get(from)?.count;
    // A checkpoint that is older than the log may be older than this server's subscription.
    const isKnown = ([server, time] = ['', 0]) =>
      time <= Math.max(this.checkpoints.latest(server), this.#now() - this.#logMs);
    const recent = this.checkpoints.countsOf(checkpoint).filter(([, , sentAt]) => sentAt >= at - CLOCK_ERROR_MS);
    return (
      isKnown(checkpoint) &&
      isKnown(position.checkpoint) &&
      [...seen, ...recent].every(([from, count]) => countOf(from) >= count) &&
      ![...this.#countsAt(position)].some(([from, count]) => countOf(from) < count)
    );
  }

  /** Whether a position is worth waiting for its session. @param {Position} position */
  isRecent({ at }) {
    return at > this.#lostAt && at >= this.#now() - this.#logMs;
  }

  /** Whether the log has all events after a position. @param {Position} position @param {string} [pid] */
  covers(position, pid) {
    if (!this.isRecent(position) || (position.checkpoint && this.#lacksCheckpoints)) return false;
    const counts = this.#countsAt(position, pid);
    return [...this.#senders].every(([from, { dropped, droppedAt }]) =>
      counts.has(from) ? counts.get(from) >= dropped : droppedAt <= position.at - this.#logMsOf(pid),
    );
  }

  /**
   * Moves a position to the end of the log.
   *
   * @param {Position} position
   * @param {string} nsp
   * @param {string[]} rooms Those of the client.
   * @param {string} [pid]
   * @returns {any[][]} The arguments of the client's events on the way, each with its offset.
   */
  advance(position, nsp, rooms, pid) {
    const counts = this.#countsAt(position, pid);
    const isNew = (/** @type {Entry} */ { from, count }) => count > (counts.get(from) ?? 0);
    let missing = 0;
    for (const [from, { count, dropped }] of this.#senders) {
      missing += Math.max(0, count - Math.max(dropped, counts.get(from) ?? 0));
    }
    let begin = this.#entries.length;
    while (missing > 0 && begin > this.#first) if (isNew(this.#entries[--begin])) --missing;

    const own = new Set(rooms);
    const isOwn = (/** @type {string} */ room) => own.has(room);
    const events = [];
    for (const entry of this.#entries.slice(begin)) {
      if (!isNew(entry)) continue;
      position.counts.set(entry.from, entry.count);
      if (entry.nsp !== nsp || entry.except?.some(isOwn) || (entry.rooms && !entry.rooms.some(isOwn))) continue;
      events.push([...decode(entry.line, this.#host.parser).data, offsetOf(position)]);
    }
    events.at(-1)?.splice(-1, 1, this.offset);
    return events;
  }

  /** Drops what is too old. */
  tick() {
    const now = this.#now();
    while (this.#entries[this.#first]?.at < now - this.#logMs) this.#dropFirst();
    if (Math.abs(now - this.#sweptAt) < SWEEP_MS) return;
    this.#sweptAt = now;
    this.checkpoints.dropBefore(now - 2 * this.#settings.retentionMs);
    for (const [from, { at, count, dropped }] of this.#senders) {
      if (dropped !== count || at >= now - this.#settings.retentionMs) continue;
      this.#senders.delete(from);
      this.#listed.delete(from);
    }
  }

  get #lacksCheckpoints() {
    return this.checkpoints.overflowAt > this.#now() - this.#settings.retentionMs;
  }

  /** @returns {Position} The end of the log. */
  #position() {
    const at = this.#now();
    if (this.#listed.size >= CHECKPOINT_SENDERS) this.#makeCheckpoint(at);
    const isWhole = this.#listed.size === this.#senders.size;
    return { at, counts: this.#listed, checkpoint: isWhole ? undefined : [this.#host.id, this.#checkpointAt] };
  }

  /** @param {number} now */
  #makeCheckpoint(now) {
    /** @type {import('./offsets.js').Checkpoint} */
    const data = { at: Math.max(now, this.#checkpointAt + 1), counts: [] };
    for (const [from, count] of this.#listed) {
      const { at, checkpoints } = this.#senders.get(from);
      if (checkpoints < REGULAR_RETURNS || at < now - REGULAR_IDLE_MS) data.counts.push([from, count, at]);
    }
    if (data.counts.length < CHECKPOINT_SENDERS || !this.#host.send({ type: 'checkpoint', data })) return;
    this.#checkpointAt = data.at;
    this.checkpoints.add(this.#host.id, data);
    for (const [from] of data.counts) {
      this.#listed.delete(from);
      ++this.#senders.get(from).checkpoints;
    }
  }

  /** The shorter of this log and that of the session's server. @param {string} [pid] */
  #logMsOf(pid) {
    return Math.min(this.#logMs, this.#sessions.get(pid)?.logMs ?? Infinity);
  }

  /** @param {Position} position @param {string} [pid] @returns {Map<string, number>} The client's counts of all senders. */
  #countsAt({ at, counts: listed, checkpoint }, pid) {
    const counts = new Map();
    // A server with a shorter retention has left out senders whose events are still in this log.
    const logMs = this.#logMsOf(pid);
    for (const entry of logMs < this.#logMs ? this.#entries : []) {
      if (entry?.from && entry.at < at - logMs) counts.set(entry.from, entry.count);
    }
    for (const [from, count] of [...this.checkpoints.countsOf(checkpoint), ...listed]) counts.set(from, count);
    return counts;
  }

  /** @param {Entry} entry */
  #add(entry) {
    this.#entries.push(entry);
    this.#bytes += entry.line.length + ENTRY_BYTES;
    while (this.#bytes > LOG_BYTES_MAX) this.#dropFirst();
  }

  #dropFirst() {
    const entry = this.#entries[this.#first];
    this.#entries[this.#first++] = undefined;
    if (2 * this.#first > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#first);
      this.#first = 0;
    }
    this.#bytes -= entry.line.length + ENTRY_BYTES;
    if (this.#sessions.get(entry.pid) === entry) this.#sessions.delete(entry.pid);
    const sender = this.#senders.get(entry.from);
    if (sender) Object.assign(sender, { dropped: entry.count, droppedAt: entry.at });
  }
}
