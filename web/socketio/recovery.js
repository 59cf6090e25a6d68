// Connection state recovery at any server.
//
// The events of different senders have no common order, so a client's offset has a count for each sender: `mk3v1p2c.Xq3_f9Zk4z.b7Hd-20p1`
// is the time of the offset, then sender `Xq3_f9Zk` up to event 4z, and sender `b7Hd-20p` up to event 1. Numbers are in base 36. An
// offset leaves out senders that have been idle for the retention. The log is shorter than that, so it has no event of theirs.
import { decode } from './codec.js';
import { CLOCK_ERROR_MS } from './settings.js';

const LOG_BYTES_MAX = 64 << 20;
const ENTRY_BYTES = 200; // of memory beside the line
const SENDERS_MAX = 256; // in an offset
/** The offset with which no session can be recovered. */
const NO_OFFSET = '0';
const OFFSET = new RegExp(`^[0-9a-z]{1,10}(\\.[\\w-]{8}[0-9a-z]{1,10}){0,${SENDERS_MAX}}$`);

/**
 * @typedef {object} Position What a client has received.
 * @property {number} at When, in milliseconds since 1970.
 * @property {Map<string, number>} counts By sender.
 *
 * @typedef {object} StoredSession
 * @property {string} pid
 * @property {number} at When the client was disconnected. Of several with one `pid`, the latest counts.
 * @property {{sid: string, rooms: string[], data: unknown}} [state] Missing once the session is in use again.
 * @property {[sender: string, count: number][]} [seen] The latest events that its server had.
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
 *
 * @typedef {object} Sender
 * @property {number} count Of its latest event.
 * @property {number} at When that was sent.
 * @property {number} dropped The log has its events after this one.
 * @property {number} droppedAt When that was sent. 0 if this server never had it.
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
  #lostAt = 0;
  #settings;
  #logMs;
  #now;
  /** True once the events from before this server's start have arrived. */
  isComplete = false;

  /**
   * @param {Pick<import('./settings.js').Settings, 'retentionMs' | 'disconnectionMs'>} settings
   * @param {() => number} [now]
   */
  constructor(settings, now = Date.now) {
    this.#settings = settings;
    this.#logMs = settings.retentionMs - CLOCK_ERROR_MS;
    this.#now = now;
  }

  /** The offset of a client that has all events so far. */
  get offset() {
    return this.isComplete ? offsetOf(this.#now(), this.#senders.size, this.#counts(0)) : NO_OFFSET;
  }

  /** The counts of the senders that were active lately: a server that takes over a session must have these events. */
  get seen() {
    return this.#counts(this.#now() - CLOCK_ERROR_MS);
  }

  /**
   * @param {string} from
   * @param {import('./codec.js').Message} message An event with a count.
   * @param {string} line The message, encoded. Unlike its objects, the application cannot change it later.
   * @param {number} at
   */
  addEvent(from, { nsp, rooms, except, count }, line, at) {
    const sender = this.#senders.get(from) ?? { dropped: count - 1, droppedAt: 0 };
    this.#senders.set(from, Object.assign(sender, { count, at }));
    this.#add({ at, line, nsp, from, count, rooms, except });
  }

  /** @param {import('./codec.js').Message} message With a StoredSession. @param {string} line */
  addSession({ nsp, data: { pid, at } }, line) {
    if (!Number.isFinite(at) || typeof pid !== 'string') throw new TypeError('the session is malformed');
    if (at < this.#sessions.get(pid)?.at) return;
    const entry = { at, line, nsp, pid };
    this.#sessions.set(pid, entry);
    this.#add(entry);
  }

  /** This server lacks some events, so earlier offsets are of no use here. */
  lost() {
    this.#lostAt = this.#now();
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
  hasReached({ counts }, { seen }) {
    const countOf = (/** @type {string} */ from) => this.#senders.get(from)?.count;
    return (
      seen.every(([from, count]) => countOf(from) >= count) &&
      ![...counts].some(([from, count]) => countOf(from) < count)
    );
  }

  /** Whether the log has all events after a position. @param {Position} position */
  covers({ at, counts }) {
    if (at <= this.#lostAt || at < this.#now() - this.#logMs) return false;
    return [...this.#senders].every(([from, { dropped, droppedAt }]) =>
      counts.has(from) ? counts.get(from) >= dropped : droppedAt <= at - this.#logMs,
    );
  }

  /**
   * Moves a position to the end of the log.
   *
   * @param {Position} position
   * @param {string} nsp
   * @param {string[]} rooms Those of the client.
   * @returns {any[][]} The arguments of the client's events on the way, each with its offset.
   */
  advance(position, nsp, rooms) {
    const { counts } = position;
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
      counts.set(entry.from, entry.count);
      if (entry.nsp !== nsp || entry.except?.some(isOwn) || (entry.rooms && !entry.rooms.some(isOwn))) continue;
      events.push([...decode(entry.line).data, offsetOf(position.at, counts.size, counts)]);
    }
    return events;
  }

  /** Drops what is too old. */
  tick() {
    const now = this.#now();
    while (this.#entries[this.#first]?.at < now - this.#logMs) this.#dropFirst();
    for (const [from, { at, count, dropped }] of this.#senders) {
      if (dropped === count && at < now - this.#settings.retentionMs) this.#senders.delete(from);
    }
  }

  /** @param {number} since @returns {[string, number][]} */
  #counts(since) {
    return [...this.#senders].filter(([, { at }]) => at >= since).map(([from, { count }]) => [from, count]);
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

/** @param {number} at @param {number} senders @param {Iterable<[string, number]>} counts */
function offsetOf(at, senders, counts) {
  if (senders > SENDERS_MAX) return NO_OFFSET;
  let offset = at.toString(36);
  for (const [from, count] of counts) offset += `.${from}${count.toString(36)}`;
  return offset;
}

/**
 * @param {string} offset From a client, so it may be any text.
 * @returns {Position | undefined}
 */
export function positionOf(offset) {
  if (offset === NO_OFFSET || !OFFSET.test(offset)) return undefined;
  const [at, ...counts] = offset.split('.');
  return {
    at: parseInt(at, 36),
    counts: new Map(counts.map((text) => [text.slice(0, 8), parseInt(text.slice(8), 36)])),
  };
}
