import { HttpCall, isPermanent } from './http_call.js';
import { Turn } from './http_turn.js';

/** The queries for the ways to read events, the best one first: a stream, a long poll and a short poll. */
const QUERIES = [{}, { once: 1 }, { once: 1, wait: 0 }];
const STREAM = 0;
const SHORT_POLL = 2;

const HELD_MS = 2_500; // a stream that is silent so long at its start, or within an event, is being held back
const SILENCE_MS = 12_000; // nodes send something every 4 s
const WORSE_WAY_MS = 10 * 60_000; // then a stream is tried again
const POLL_MS = 1_000; // between requests that bring nothing
const NEXT_MS = 50; // between all others
const FAILURES_MAX = 3; // in a row
const CURSOR_LENGTH_MAX = 2_000; // in a URL, for the strictest proxies
/** Starts that stand in for a cursor that a proxy refuses. Each reaches further back. The last is not cut after 1 MiB, as a poll is. */
const RECENT = [
  { last: 0 },
  { last: 10 },
  { last: 100 },
  { last: 1_000 },
  { last: 10_000 },
  {},
  { once: undefined, wait: undefined },
];

/**
 * What the feeds of one connection share.
 *
 * @typedef {object} Link
 * @property {import('./http_call.js').Network} network
 * @property {(path: string) => string} urlOf
 * @property {string} [token]
 * @property {(message: object) => void} deliver
 * @property {() => Promise<unknown>} check Asks whether the node still takes this client, and ends the connection if not.
 * @property {() => void} fail Ends the connection.
 * @property {{way: number, until: number}} [worse] The proxy lets no better way through.
 * @property {Promise<Reading>} [polls] Short polls take turns, so that many channels need one connection.
 *
 * @typedef {import('./http_call.js').Outcome & {isLive?: boolean, hasNews?: boolean, isBehind?: boolean}} Reading `isBehind`: the answer
 *     starts after strokes that the feed lacks.
 */

/**
 * One subscription over `GET /channels/{channel}/events`. Each request continues at the cursor of the last one, and the client sees them
 * as one answer to its `subscribe`.
 *
 * Short polls pass every proxy, so they load the stored strokes and follow each failure. In between, the feed keeps a request open: a
 * stream, or a long poll if streams are held back.
 */
export class Feed {
  #link;
  #channel;
  #start;
  /** Of the request `subscribe`, until it is answered. @type {number | undefined} */
  #id;
  /** @type {Record<string, number> | undefined} */
  #cursor;
  /** What the client was told last. @type {boolean | undefined} */
  #complete;
  /** An index of RECENT, once a request with a long cursor has failed. @type {number | undefined} */
  #recent;
  /** @type {HttpCall | undefined} */
  #call;
  #isFrozen = false;
  #isHeld = false;
  #isInterrupted = false;
  #isClosed = false;
  #turn = new Turn(() => this.interrupt());
  /** @type {unknown} */
  #pause;

  /** @param {Link} link @param {Record<string, any>} request The message `subscribe`. */
  constructor(link, { id, channel, cursor, since, last, live }) {
    this.#link = link;
    this.#channel = channel;
    this.#id = id;
    this.#cursor = cursor;
    // HTTP refuses a `since` before 1973 as a wrong unit. Over a WebSocket it selects all strokes.
    this.#start = { since: since && (since > 1e14 ? since : 0), last, live: live ? 1 : undefined };
    void this.#follow();
  }

  /** Replaces a request that is kept open, for example because there is a new token. */
  interrupt() {
    if (!this.#isHeld) return;
    this.#isInterrupted = true;
    this.#call.abort();
  }

  close() {
    this.#isClosed = true;
    this.#call?.abort();
    this.#turn.close();
    this.#link.network.clock.clearTimeout(this.#pause);
  }

  async #follow() {
    const link = this.#link;
    const { clock } = link.network;
    let [isLive, idle, failures] = [false, 0, 0];
    while (!this.#isClosed) {
      const began = clock.now();
      const best = link.worse?.until > began ? link.worse.way : STREAM;
      const way = isLive && best < SHORT_POLL && this.#turn.take() ? best : SHORT_POLL;
      const read = () => this.#read(way);
      if (way === SHORT_POLL) link.polls = link.polls?.then(read) ?? read();
      const reading = await (way === SHORT_POLL ? link.polls : read());
      if (this.#isClosed) return;
      isLive = reading.isLive;
      const wasLong = clock.now() - began >= POLL_MS;
      const hasFailed = !isLive && !reading.hasNews && !this.#isInterrupted;
      if (!hasFailed) failures = 0;
      if (way < SHORT_POLL) {
        const isHeldBack = reading.isSilent || (hasFailed && wasLong && !reading.isBehind);
        if (isHeldBack) link.worse = { way: way + 1, until: clock.now() + WORSE_WAY_MS };
      } else if (hasFailed && this.#reachBack(reading)) continue;
      else if (isPermanent(reading)) this.#end(reading.body);
      else if (hasFailed) {
        // The client must not believe that it is up to date.
        if (++failures >= FAILURES_MAX && this.#id === undefined) link.fail();
        else await link.check();
      }
      if (this.#isClosed) return;
      idle = reading.hasNews || (wasLong && way < SHORT_POLL) ? 0 : idle + 1;
      const ms = idle > 1 ? POLL_MS * Math.min(failures + 1, FAILURES_MAX) : NEXT_MS;
      await new Promise((resolve) => (this.#pause = clock.setTimeout(() => resolve(undefined), ms)));
    }
  }

  /**
   * After a failed poll: chooses an earlier start if the cursor is too long to be sent.
   *
   * @param {Reading} reading
   * @returns {boolean} Whether there is a new start to try.
   */
  #reachBack({ status }) {
    if (this.#recent === undefined) {
      if (encodeURIComponent(JSON.stringify(this.#cursor)).length <= CURSOR_LENGTH_MAX) return false;
      this.#recent = 0;
      return true;
    }
    if (status === 200) this.#recent = (this.#recent + 1) % RECENT.length;
    return status === 200 && this.#recent > 0;
  }

  /** @param {number} way @returns {Promise<Reading>} */
  async #read(way) {
    if (this.#isClosed) return { body: {} };
    const link = this.#link;
    const start = RECENT[this.#recent] ?? (this.#cursor ? { cursor: JSON.stringify(this.#cursor) } : this.#start);
    /** @type {Record<string, any>} */
    const fields = { ...QUERIES[way], ...start };
    // Distant nodes confirm a round trip later that nothing is missing. A poll reports that only when its wait ends.
    if (fields.once && this.#complete === false) fields.wait = 1;
    for (const name in fields) fields[name] ?? delete fields[name];
    const query = new URLSearchParams(fields);
    const call = (this.#call = new HttpCall(link.network, way === STREAM ? HELD_MS : SILENCE_MS));
    call.restMs = call.silenceMs;
    /** @type {Partial<Reading>} */
    const reading = {};
    this.#isHeld = way < SHORT_POLL;
    this.#isInterrupted = false;
    const url = link.urlOf(`channels/${this.#channel}/events?${query}`);
    const outcome = await call.run(url, { token: link.token }, (message) => {
      this.#take(message, reading);
      if (reading.isLive) call.silenceMs = SILENCE_MS;
      if (reading.isBehind || (reading.isLive && way === SHORT_POLL && !fields.once)) call.abort();
    });
    this.#isHeld = false;
    return { ...outcome, ...reading };
  }

  /** @param {Record<string, any>} message @param {Partial<Reading>} reading Is updated. */
  #take(message, reading) {
    const { type, cursor, complete } = message;
    if (type === 'subscribed') {
      const isRefused = message.mode === 'full' && this.#cursor && this.#recent === undefined;
      // A subscription cannot start over by itself. The next connection asks with the same cursor, and passes the answer on.
      if (isRefused && this.#id === undefined) return this.#link.fail();
      if (isRefused || message.mode === 'delta') this.#cursor = undefined;
      const own = this.#cursor;
      reading.isBehind = own && Object.keys(cursor).some((origin) => cursor[origin] > (own[origin] ?? 0));
      this.#cursor ??= cursor;
      // The state may have changed between two requests.
      if (this.#id === undefined) return this.#tellFrozen(message.frozen === true);
      this.#isFrozen = message.frozen === true;
      this.#link.deliver({ ...message, ...(own && { mode: 'delta', cursor: own }), id: this.#id });
      this.#id = undefined;
    } else if (type === 'stroke' || type === 'strokes') {
      const strokes = (message.strokes ?? [message]).filter((/** @type {any} */ { origin, seq }) => {
        const isNew = seq > (this.#cursor[origin] ?? 0); // a start of RECENT repeats some
        if (isNew) this.#cursor[origin] = seq;
        return isNew;
      });
      if (strokes.length === 0) return;
      reading.hasNews = true;
      this.#link.deliver(type === 'stroke' ? message : { ...message, strokes });
    } else if (type === 'live') {
      reading.isLive = true;
      this.#recent &&= 0;
      if (this.#complete || this.#complete === complete) return;
      this.#complete = complete;
      this.#link.deliver(message);
    } else if (type === 'frozen') this.#tellFrozen(message.frozen);
    else if (type === 'deleted') this.#end({ code: type });
    // After an error the response ends. If its cause lasts, the next request is refused.
    else if (type !== 'error') this.#link.deliver(message);
  }

  /** @param {boolean} frozen */
  #tellFrozen(frozen) {
    if (frozen !== this.#isFrozen) this.#link.deliver({ type: 'frozen', channel: this.#channel, frozen });
    this.#isFrozen = frozen;
  }

  /** @param {Record<string, any>} error */
  #end(error) {
    const channel = this.#channel;
    this.close();
    this.#link.deliver(
      error.code === 'deleted' ? { type: 'deleted', channel } : { ...error, type: 'error', id: this.#id, channel },
    );
  }
}
