// An app that follows a channel with a stock EventSource or a library in its place (docs/reference/protocol.md). That reconnects by itself
// with the last id. It gives up after an HTTP error, and the app then opens a new one with the last id as its cursor.
import { EventEmitter } from 'node:events';
import { sameCursor } from '../e2e/support/checker.mjs';
import { entriesOf } from '../e2e/support/events.mjs';

const CLOSED = 2;
const REOPEN_MS = 500;
/** An EventSource never leaves its address. Without a balancer, the app tries the next node after so many errors without an event. */
const ERRORS_MAX = 3;
/** A balancer without an answer, or a node that takes no clients now. */
const TRANSIENT = [502, 503, 504];
const TYPES_WITH_ID = ['subscribed', 'stroke', 'strokes', 'live'];

/** Events: `message`(message), and `answered` after each `live` and each error. */
export class Reader extends EventEmitter {
  /** All strokes, removals and gaps so far. */
  strokes = [];
  /** The cursor that follows from `subscribed` and those strokes. */
  position = {};
  /** How often it was resumed by its EventSource, was reopened with a cursor, and got a stroke. */
  counts = { resumed: 0, reopened: 0, strokes: 0 };
  wanted = true;
  /** The number of `subscribed` events. */
  connections = 0;
  /** Why the node has ended it permanently: `deleted` or `revoked`. */
  ending;
  /** The `ending` that somebody has asked for. */
  mayEndAs;

  #source;
  #lastId;
  #attempts = 0;
  #errors = 0;
  #timer;
  /** What was true when the current source was opened: {signer}, and `hasId` once it has an id to send. */
  #opened;
  /** A tick before the latest request. */
  #askedAt;

  /**
   * @param {object} options
   * @param {import('./workloads/readers.mjs').Readers} options.readers
   * @param {string} options.name
   * @param {string} options.kind Such as `npm_poll`.
   * @param {string} options.channel
   * @param {(url: string) => any} options.open Makes an EventSource.
   * @param {boolean} options.polls With `once=1`.
   * @param {number} options.start The index of its balancer, or of its first node.
   * @param {object} [options.claims] Those of a token that will be revoked.
   */
  constructor({ readers, ...options }) {
    super();
    Object.assign(this, options, { readers, world: readers.world, at: options.start });
    this.#open();
  }

  /** For the checker: the acknowledged strokes that a complete answer must have. */
  ackedAtRequest(channel) {
    return this.world.checker.ackedSoFar(channel, this.#askedAt);
  }

  /** Leaves a node that clients are no longer directed to. */
  redirect() {
    if (this.wanted && !this.world.readerUrls.includes(this.url)) this.#reopen();
  }

  end() {
    this.wanted = false;
    clearTimeout(this.#timer);
    this.#source.close();
  }

  #open() {
    const { access, checker, readerUrls } = this.world;
    // With only `read`, removed strokes would come as gaps, and could not be compared with the acknowledged ones.
    const token = access.token('write', this.claims);
    const query = new URLSearchParams({
      ...(token && { token }),
      ...(this.#lastId && { cursor: this.#lastId }),
      ...(this.polls && { once: '1' }),
      // Nodes ignore it. It identifies the request in Chromium.
      x_attempt: `${this.name}.${++this.#attempts}`,
    });
    this.url = readerUrls[this.at % readerUrls.length];
    this.#opened = { signer: access.signer };
    this.#askedAt = checker.tick();
    this.#errors = 0;
    const source = this.open(`${this.url}/channels/${this.channel}/events?${query}`);
    // npm's EventSource still dispatches the rest of a chunk after close().
    source.onmessage = (event) => this.wanted && this.#received(event);
    source.onerror = (event) => this.wanted && this.#failed(event);
    this.#source = source;
  }

  #reopen() {
    this.#source.close();
    if (!this.world.balancer) ++this.at;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#open(), REOPEN_MS);
  }

  #received({ data, lastEventId }) {
    if (!data) {
      this.#violation('it has dispatched a message without data');
      return;
    }
    const message = JSON.parse(data);
    const { type } = message;
    this.#errors = 0;
    if (type === 'subscribed') {
      ++this.connections;
      if (this.#lastId) ++this.counts[this.#opened.hasId ? 'resumed' : 'reopened'];
      const startsOver = this.#lastId && message.mode === 'full';
      if (startsOver && !Object.keys(this.position).some((origin) => this.world.checker.mayBeLost(origin))) {
        this.#violation('it must start over, although its cursor fits');
      }
      if (startsOver) this.strokes.length = 0;
      if (startsOver || !this.#lastId) this.position = { ...message.cursor };
    }
    for (const entry of entriesOf(message)) {
      this.strokes.push(entry);
      this.position[entry.origin] = entry.seq;
      ++this.counts.strokes;
    }
    if (TYPES_WITH_ID.includes(type)) this.#takeId(lastEventId, type);
    else this.#note({ event: message });
    this.emit('message', message);
    if (type === 'live') this.emit('answered');
    else if (type === 'deleted') this.#refused('deleted', type);
    else if (type === 'error') this.#refused(message.code, message.message);
  }

  #takeId(id, type) {
    this.#lastId = id;
    this.#opened.hasId = true;
    if (id && sameCursor(JSON.parse(id), this.position)) return;
    this.#violation(`a ${type} event has the id ${id}, but it has seen ${JSON.stringify(this.position)} (promise 2)`);
  }

  /** Also the normal end of a long poll. `code`: the status of an HTTP error. */
  #failed({ code, after = this.world.checker.tick() }) {
    const hasGivenUp = this.#source.readyState === CLOSED;
    this.#askedAt = after;
    this.emit('answered');
    if (hasGivenUp || !this.polls) this.#note({ state: hasGivenUp ? 'gave up' : 'reconnects', status: code });
    if (code !== undefined && !TRANSIENT.includes(code))
      this.#refused({ 401: 'unauthorized', 410: 'deleted' }[code], `status ${code}`);
    if (this.wanted && (hasGivenUp || (!this.world.balancer && ++this.#errors >= ERRORS_MAX))) this.#reopen();
  }

  #refused(code, text) {
    const hadOldKey = code === 'unauthorized' && this.#opened.signer !== this.world.access.signer;
    if (code === 'unavailable' || hadOldKey) return;
    if (code === 'deleted') this.#endAs('deleted', text);
    else if (code === 'unauthorized') this.#endAs('revoked', text);
    else this.#violation(`refused: ${text}`);
  }

  #endAs(ending, text) {
    this.ending = ending;
    if (ending !== this.mayEndAs) this.#violation(`ended as ${ending}, although nobody has asked for that: ${text}`);
    this.end();
    this.emit('answered');
  }

  #note(fields) {
    this.world.journal.note('reader', { client: this.name, at: this.url, ...fields });
  }

  #violation(text) {
    this.world.checker.violation(`${this.name} on ${this.channel} via ${this.url}: ${text}`);
  }
}
