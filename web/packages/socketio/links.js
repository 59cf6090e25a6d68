import { TICK_MS, isId } from './connection.js';
import { LineJoiner, LineQueue } from './lines.js';
import { Pacer } from './pacer.js';

const WINDOW_MAX = 128 << 10; // characters without an acknowledgement. Events wait behind no more than these
const SEGMENT_LENGTH = 128; // counted for the fields beside the text
const RETRANSMIT_MS = 3 * TICK_MS; // an acknowledgement may be delayed for one tick
const IDLE_MS = 600_000; // then a link is forgotten

/**
 * The `data` of a signal. Without `text` it is only an acknowledgement.
 *
 * @typedef {object} Segment
 * @property {string} from
 * @property {string} to
 * @property {number} ack The number of the segment that the sender expects next.
 * @property {number} [n]
 * @property {number} [base] The sender's first unacknowledged segment. Earlier ones will not come.
 * @property {boolean} [urgent] The sender's window is nearly used up, so the acknowledgement should not be delayed.
 * @property {boolean} [continues]
 * @property {string} [text]
 */

/** The state for one other process. */
class Link {
  /** @type {string | undefined} Its client name. */
  address;
  queue = new LineQueue();
  /** @type {import('./lines.js').Piece[]} From number `base` on. */
  unacknowledged = [];
  sent = 0; // of these, since the last loss
  inFlight = 0; // their length
  window = WINDOW_MAX;
  stalledMs = 0;
  idleMs = 0;
  expected = 0;
  owesAck = false;
  joiner = new LineJoiner();

  /** @param {string} id @param {number} base */
  constructor(id, base) {
    this.id = id;
    this.base = base;
  }

  /** Sends everything again, beginning with one segment. */
  rewind() {
    this.sent = this.inFlight = this.stalledMs = 0;
    this.window = 1;
  }

  /** @param {number} ack */
  acknowledge(ack) {
    for (; this.base < ack && this.unacknowledged.length > 0; ++this.base) {
      const length = this.unacknowledged.shift().text.length + SEGMENT_LENGTH;
      this.sent = Math.max(0, this.sent - 1);
      this.inFlight = Math.max(0, this.inFlight - length);
      this.window = Math.min(this.window + length, WINDOW_MAX);
      this.stalledMs = 0;
    }
  }
}

/**
 * Lines for single processes, which no node stores. They travel as addressed signals. Those may be lost, so each link numbers and repeats
 * them (go-back-N): lines arrive once and in order, until the sender drops the link.
 */
export class Links {
  /** @type {Map<string, Link>} */
  #links = new Map();
  /** @type {Set<Link>} Those that may have something to send. They take turns. */
  #due = new Set();
  #highest = 0; // of all segments. A link that replaces a forgotten one begins beyond it
  #pacer = new Pacer(() => this.#pump());
  #connection;
  #channel;
  #received;

  /**
   * @param {import('./connection.js').Connection} connection
   * @param {string} channel
   * @param {(from: string, line: string) => void} received
   */
  constructor(connection, channel, received) {
    this.#connection = connection;
    this.#channel = channel;
    this.#received = received;
    connection.on('tick', () => this.#tick());
    // The previous node may have lost what was on its way.
    connection.on('changed', () => this.#links.forEach(({ id, address }) => this.resume(id, address)));
  }

  /**
   * @param {string} id
   * @param {string | undefined} address Its client name, if known. Otherwise the line waits for resume() or for a signal from it.
   * @param {string} line
   * @param {number} [deadline] By performance.now(). It is dropped if it still waits then.
   * @returns {boolean} False if it is dropped, because too much waits.
   */
  write(id, address, line, deadline) {
    const link = this.#linkOf(id, address);
    if (link.unacknowledged.length === 0 && link.queue.length === 0) link.idleMs = 0;
    this.#schedule(link);
    return link.queue.add(line, deadline);
  }

  /** The processes from which lines have come lately. */
  get senders() {
    return [...this.#links.values()]
      .filter(({ expected, idleMs }) => expected > 0 && idleMs < IDLE_MS / 10)
      .map(({ id }) => id);
  }

  /** @param {string} id @returns {number} The characters that wait for the first time to be sent. */
  backlog(id) {
    return this.#links.get(id)?.queue.length ?? 0;
  }

  /** A process can be reached again. @param {string} id @param {string} address */
  resume(id, address) {
    const link = this.#linkOf(id, address);
    if (link.sent > 0) link.rewind();
    this.#schedule(link);
  }

  /** Discards the lines for a process that is gone. Should it return, its own lines still arrive only once. @param {string} id */
  drop(id) {
    const link = this.#links.get(id);
    if (!link) return;
    Object.assign(link, { queue: new LineQueue(), unacknowledged: [], base: this.#highest + 2 });
    link.rewind();
  }

  /** @param {{client: string, data: Segment}} signal Of any client. */
  take({ client, data }) {
    if (data?.to !== this.#connection.id || !isId(data.from) || !Number.isSafeInteger(data.ack)) return;
    const { from, ack, n, base, urgent, continues, text } = data;
    const link = this.#linkOf(from, client);
    link.idleMs = 0;
    link.acknowledge(ack);
    if (urgent || this.#maySend(link)) this.#schedule(link);
    if (typeof text !== 'string' || !Number.isSafeInteger(n)) return;
    link.owesAck = true;
    if (n === base && n > link.expected) link.joiner.skipTo({ continues, text });
    else if (n !== link.expected) return;
    link.expected = n + 1;
    for (const line of link.joiner.add({ text })) if (line) this.#received(from, line);
  }

  /** @param {string} id @param {string | undefined} address */
  #linkOf(id, address) {
    if (!this.#links.has(id)) this.#links.set(id, new Link(id, this.#highest + 2));
    const link = this.#links.get(id);
    link.address = address ?? link.address;
    return link;
  }

  /** @param {Link} link */
  #schedule(link) {
    // Earlier than the writer, so that a line is on its way before the events that follow it.
    if (this.#due.size === 0) process.nextTick(() => this.#pump());
    this.#due.add(link);
  }

  /** @param {Link} link */
  #maySend(link) {
    return (link.sent < link.unacknowledged.length || link.queue.length > 0) && link.inFlight < link.window;
  }

  #pump() {
    for (const link of this.#due) {
      if (this.#pacer.isWaiting) return;
      this.#due.delete(link);
      if (!this.#connection.limits || !link.address || !(link.owesAck || this.#maySend(link))) continue;
      this.#send(link);
      this.#due.add(link);
    }
  }

  /** @param {Link} link */
  #send(link) {
    const { id: from, client, limits } = this.#connection;
    /** @type {Segment} */
    const data = { from, to: link.id, ack: link.expected };
    link.owesAck = false;
    if (this.#maySend(link)) {
      const piece = (link.unacknowledged[link.sent] ??= link.queue.take());
      link.inFlight += piece.text.length + SEGMENT_LENGTH;
      const urgent = 3 * link.inFlight >= link.window || undefined;
      Object.assign(data, piece, { n: link.base + link.sent++, base: link.base, urgent });
      this.#highest = Math.max(this.#highest, data.n);
    }
    client._connection.send({ type: 'signal', channel: this.#channel, to: link.address, data });
    // An addressed signal counts as a sixteenth for each 4 KiB.
    const sixteenths = data.text?.length > 600 ? Math.ceil(Buffer.byteLength(JSON.stringify(data)) / 4_096) : 1;
    this.#pacer.sent((16 * limits.signal_per_s) / sixteenths);
  }

  #tick() {
    for (const link of this.#links.values()) {
      if (link.sent > 0) link.stalledMs += TICK_MS;
      if (link.stalledMs >= Math.max(RETRANSMIT_MS, link.idleMs / 4)) link.rewind();
      link.queue.expire(performance.now());
      link.idleMs += TICK_MS;
      if (link.idleMs > IDLE_MS) this.#links.delete(link.id);
      else if (link.owesAck || this.#maySend(link)) this.#schedule(link);
    }
  }
}
