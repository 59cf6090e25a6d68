import { Alarm } from './clock.js';
import { isTemporary } from './errors.js';
import { LINGER_MS, PRESENCE_KEY, Presence } from './presence.js';

const REQUEST_BYTES = 1_000; // more than a request takes besides its cursor
const REPEAT_MS = 1_000; // before the drawing is requested again

/**
 * @typedef {import('./subscription.js').Subscription} Subscription
 * @typedef {Record<string, number>} Cursor
 */

/**
 * The one subscription that a connection can have to a channel, shared by all Subscriptions of the application.
 *
 * Each reader has a cursor, and takes the strokes after it. The channel accepts a node's answer only if that starts at or before all
 * of these cursors. Otherwise it sends another request: the start of a reader that has no position yet, or else the lowest cursor.
 * So a late reader gets its strokes from the node, and none are kept here.
 *
 * It also checks the protocol's promise: of each origin, number n + 1 follows n, as a stroke or within a gap. If a node breaks it, the
 * stroke is not passed on, and the channel is requested again.
 */
export class Channel {
  /** As in Subscription, but of the last request. */
  state = 'waiting';
  complete = false;
  frozen = false;
  /** @type {Cursor} */
  _cursor = {};
  /** By node and client. Each change makes a new map. @type {Map<string, import('./subscription.js').Person>} */
  _people = new Map();
  total = 0;
  /** The number of subscriptions that are not closed. Those without a listener are only counted, because programs discard them. */
  _users = 0;
  /** The token's `_calls` when the application last asked for the channel. */
  _calls = 0;
  /** The subscriptions that read or have a listener, the oldest first. @type {Set<Subscription>} */
  _members = new Set();
  #name;
  #inkmesh;
  #wantsPresence = false;
  #repeat;
  /** Empties the list of people, unless a node sends a new one before. */
  #outdated;
  /** The start of the request that is not answered yet, as JSON. @type {string | undefined} */
  #asked;
  /** Changes whenever the last request becomes obsolete. */
  #requests = 0;

  /** @param {string} name @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
  constructor(name, inkmesh) {
    this.#name = name;
    this.#inkmesh = inkmesh;
    this._presence = new Presence(name, inkmesh);
    this.#outdated = new Alarm(inkmesh._clock, () => this.#forgetPeople());
    this.#repeat = new Alarm(inkmesh._clock, () =>
      [this, ...this._readers].some(({ state }) => state === 'waiting') ? this._ask() : this.#askPresence(),
    );
  }

  /** The subscriptions that must get strokes. */
  get _readers() {
    return [...this._members].filter((member) => member._isReading);
  }

  /** From now on, the subscriptions emit `presence`. */
  _watchPresence() {
    this.#wantsPresence = true;
    if (this.#isOpen) this.#askPresence();
  }

  /** Sends the request that the readers need next, unless it is on its way. */
  _ask() {
    if (this.state === 'closed') return;
    if (this.#inkmesh._token.widenFor(this.#name, this._calls, ['read', 'write', 'admin'])) return this.#interrupt();
    const readers = this._readers;
    const unplaced = readers.filter((reader) => !reader._isPlaced);
    // New strokes count from the request on, so that start does not wait for others.
    const next = unplaced.find((reader) => this.#startOf(reader).live) ?? unplaced[0] ?? (!readers[1] && readers[0]);
    const cursor = !next && lowest(readers.map((reader) => reader._cursor));
    const start = next ? this.#startOf(next) : cursor ? { cursor: this.#fits(cursor) ? cursor : {} } : { live: true };
    const text = JSON.stringify(start);
    if (text === this.#asked) return;
    this.#asked = text;
    this.state = 'waiting';
    const request = ++this.#requests;
    this.#inkmesh._request({ type: 'subscribe', channel: this.#name, ...start }, (answer, grant) => {
      if (request !== this.#requests) return;
      this.#asked = undefined;
      const askers = this._readers.filter((reader) => JSON.stringify(this.#startOf(reader)) === text);
      if (answer.type === 'error') this.#failed(answer, askers, grant);
      else this.#subscribed(answer, start.cursor, askers);
    });
  }

  _askSoon() {
    this.#repeat.setAtMost(REPEAT_MS);
  }

  /** The application asks for the channel, for which it may have a new right. */
  _want() {
    this._calls = this.#inkmesh._token._calls;
  }

  /** A new token may allow more than the last one. */
  _askRefused() {
    const refused = [...this._members].filter(({ state }) => state === 'refused');
    for (const member of refused) member._wait(true);
    if (refused.length || /refused|waiting/.test(this.state)) this._ask();
  }

  /** @param {import('./connection.js').Phase} phase */
  _connectionChanged(phase) {
    if (this.state === 'closed' || this.state === 'deleted') return;
    this.#repeat.clear();
    this.#interrupt(true);
    if (phase === 'connected') this._ask();
    else if (phase === 'stopped') this.#forgetPeople();
    else if (this.total) this.#outdated.setAtMost(LINGER_MS);
  }

  /** @param {Subscription} member @param {boolean} wasBehind The others may be waiting behind its strokes. */
  _leave(member, wasBehind) {
    this._members.delete(member);
    if (!--this._users) this.#inkmesh.unsubscribe(this.#name);
    else if (wasBehind) this._ask();
  }

  /** Closes all subscriptions. */
  _close() {
    if (this.state !== 'deleted') this.#inkmesh._request({ type: 'unsubscribe', channel: this.#name });
    this.#end('closed');
  }

  /** Takes a message about this channel, also the answer to a request for presence. */
  _receive(message) {
    const { type } = message;
    if (this.state === 'closed' || this.state === 'deleted') return;
    if (type === 'error') this.#failed(message);
    else if (type === 'deleted') this.#end(type, message);
    else if (type === 'frozen') this.#setFrozen(message.frozen);
    else if (type === 'presence') this.#presence(message);
    else if (type === 'signal' && message.key === PRESENCE_KEY) this._presence.hear(message);
    else if (type === 'signal') for (const member of [...this._members]) member._tell(type, message);
    else if (!this.#isOpen) return;
    else if (type === 'stroke') this.#strokes([message]);
    else if (type === 'strokes') this.#strokes(message.strokes);
    else if (type === 'live') {
      this.state = type;
      this.complete = message.complete;
      this._presence.resume();
      for (const reader of this._readers) reader._caughtUp(message);
    }
  }

  /** Otherwise strokes belong to an earlier request. */
  get #isOpen() {
    return this.state === 'replaying' || this.state === 'live';
  }

  /** What a reader would request on a connection of its own. @param {Subscription} reader */
  #startOf({ _resumeAt: cursor, _begin: begin }) {
    return cursor && this.#fits(cursor) ? { cursor: { ...cursor } } : begin;
  }

  /** @param {Cursor} cursor */
  #fits(cursor) {
    return JSON.stringify(cursor).length + REQUEST_BYTES < this.#inkmesh._connection.welcome?.limits.message_bytes;
  }

  /** @param {string} state */
  #forgetRequest(state) {
    this.state = state;
    this.#asked = undefined;
    ++this.#requests;
  }

  /** No strokes arrive until the next request is answered. @param {boolean} [isNewChance] For refused subscriptions. */
  #interrupt(isNewChance) {
    this.#forgetRequest('waiting');
    for (const member of [...this._members]) member._wait(isNewChance);
  }

  /** @param {'closed' | 'refused' | 'deleted'} state */
  #end(state, reason) {
    this.#repeat.clear();
    this.#forgetRequest(state);
    for (const member of [...this._members]) member._end(state, reason);
    this.#forgetPeople();
  }

  /**
   * @param {Record<string, any>} error
   * @param {Subscription[]} [askers] The readers whose start was requested.
   * @param {import('./token.js').Grant} [grant] Under which the request was sent.
   */
  #failed(error, askers = [], grant) {
    const { code } = error;
    if (isTemporary(code)) {
      this.#repeat.set(error.retry_ms ?? REPEAT_MS);
      if (!this.#isOpen) this.#interrupt();
    } else if (code === 'forbidden' && this.#inkmesh._token.widen(this.#name, this._calls, grant)) {
      this.#interrupt();
    } else if (code === 'bad_message' && askers.length && askers.length < this._users) {
      // An invalid start is no concern of the others.
      for (const reader of askers) reader._end('refused', error);
      this._ask();
    } else this.#end(code === 'deleted' ? code : 'refused', error);
  }

  /** @param {Record<string, any>} answer @param {Cursor | undefined} asked @param {Subscription[]} askers */
  #subscribed({ mode, cursor, frozen = false }, asked, askers) {
    const request = this.#requests; // listeners may open and close subscriptions, and the client
    const isDelta = mode === 'delta';
    if (!isDelta && Object.values(asked ?? {}).some(Boolean)) {
      // The cursor does not fit. A reader that began with `since`, `last` or `live` needs another request.
      for (const reader of askers.length ? askers : this._readers) reader._startOver();
      askers = this._readers.filter((reader) => !reader._isPlaced && JSON.stringify(this.#startOf(reader)) === '{}');
    }
    const start = (this._cursor = { ...(isDelta && asked), ...cursor });
    this.#setFrozen(frozen);
    for (const reader of askers) reader._place(start, isDelta);
    if (request !== this.#requests) return;
    const isBehind = (reader) =>
      !reader._isPlaced || Object.keys(start).some((origin) => start[origin] > (reader._cursor[origin] ?? 0));
    if (this._readers.some(isBehind)) return this._ask();
    this.state = 'replaying';
    this.complete = false;
    this.#askPresence();
    for (const reader of this._readers) if (request === this.#requests) reader._replay();
  }

  /** @param {boolean} frozen */
  #setFrozen(frozen) {
    this.frozen = frozen;
    for (const member of [...this._members]) member._showFrozen();
  }

  #strokes(strokes) {
    let isMissing = false;
    const fresh = strokes.filter(({ origin, seq, first = seq }) => {
      const due = (this._cursor[origin] ?? 0) + 1;
      const isDue = first <= due && due <= seq;
      if (isDue) this._cursor[origin] = seq;
      else
        this.#inkmesh.emit('violation', { what: seq < due ? 'repeated stroke' : 'missing stroke', origin, seq, due });
      isMissing ||= first > due;
      return isDue;
    });
    // Applications change the strokes that they get. So only the last subscription gets the originals.
    const members = [...this._members];
    let left = members.length;
    for (const member of members) member._take(fresh, --left > 0);
    if (!isMissing || !this.#isOpen) return;
    this._askSoon();
    this.#interrupt();
  }

  // ---- presence -----------------------------------------------------------------------------------------------------

  #askPresence() {
    if (!this.#wantsPresence) return;
    this.#inkmesh._request({ type: 'presence', channel: this.#name }, (answer) => this._receive(answer));
  }

  /** Takes the whole list, `clients`, or its changes. */
  #presence({ clients, joined = clients, left = [], total }) {
    const people = (this._people = new Map(clients ? [] : this._people));
    const keyOf = ({ node, client }) => `${node} ${client}`;
    for (const entry of left) people.delete(keyOf(entry));
    for (const entry of joined) people.set(keyOf(entry), entry);
    this.total = total ?? people.size;
    if (clients) this.#outdated.clear();
    this._presence.list([...people.values()], this.total);
    for (const member of [...this._members]) member._showPeople(this._people);
  }

  #forgetPeople() {
    this.#outdated.clear();
    this._presence.forget();
    if (this.total) this.#presence({ clients: [], total: 0 });
  }
}

/** The highest position that is at or before all of the cursors, with their label. Undefined if there are none. @param {Cursor[]} cursors */
function lowest(cursors) {
  const entries = Object.keys(cursors[0] ?? {}).map((origin) => [
    origin,
    Math.min(...cursors.map((one) => one[origin] ?? 0)),
  ]);
  return cursors[0] && Object.fromEntries(entries.filter(([origin, seq]) => seq || cursors[0][origin] === 0));
}
