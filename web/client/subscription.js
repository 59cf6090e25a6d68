import { Alarm } from './clock.js';
import { Emitter } from './emitter.js';
import { isTemporary } from './errors.js';

const REQUEST_BYTES = 1_000; // more than a request takes besides its cursor
const REPEAT_MS = 1_000; // before the drawing is requested again

/**
 * @typedef {{client: string, node: string, user?: string, name?: string, color?: string}} Person
 * @typedef {object} SubscriptionEvents
 * @property {[strokes: import('./drawing.js').Stroke[]]} strokes
 * @property {[]} reset
 * @property {[]} state
 * @property {[people: Person[], change: {joined: Person[], left: Person[]}]} presence
 * @property {[news: {complete: boolean}]} live
 * @property {[signal: {client: string, user?: string, data: any, key?: string}]} signal
 * @property {[error: {code: string, message: string}]} refused
 * @property {[]} deleted
 * @property {[]} closed
 */

/**
 * @extends {Emitter<SubscriptionEvents>}
 *
 * An open channel. It survives changes of the connection, because it keeps the cursor. It also checks the protocol's
 * promise: of each origin, number n + 1 follows n, as a stroke or within a gap. If a node breaks it, the stroke is not
 * emitted, and the channel is requested again from the cursor.
 *
 * Events:
 *   - `strokes`(stroke[]): strokes arrived, each once. Those without `data` are removals and gaps.
 *   - `reset`(): discard all strokes of the channel; the whole drawing follows.
 *   - `live`({complete}): all stored strokes have arrived. `complete` is false if some may be missing; they follow.
 *   - `presence`(clients, {joined, left}): clients opened or closed the channel, or changed their name.
 *   - `signal`({client, user, data, key}): another client sent a signal.
 *   - `state`(): `state` or `complete` changed.
 *   - `refused`({code, message}): the node refused to open the channel, or a new token does not allow it any more.
 *   - `deleted`(): the channel was deleted for ever.
 */
export class Subscription extends Emitter {
  /**
   * 'waiting' (for a connection or an answer), 'replaying' (stored strokes arrive), 'live', 'refused', 'deleted' or
   * 'closed'.
   */
  state = 'waiting';
  /** True if no acknowledged stroke is missing. */
  complete = false;
  /** How many clients have the channel open. */
  total = 0;
  #wantsPresence;
  #inkmesh;
  #fromBeginning = false; // request all strokes again, not only those after the cursor
  /** @type {Map<string, {client: string, node: string, user?: string, name?: string, color?: string}>} */
  #present = new Map();
  #begin;
  #repeat;
  #requests = 0;

  /**
   * @param {string} channel
   * @param {{cursor?: Record<string, number>, since?: number, last?: number, live?: boolean}} options As for
   *     client.subscribe().
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   */
  constructor(channel, { cursor, since, last, live }, inkmesh) {
    super();
    this.channel = channel;
    this.#inkmesh = inkmesh;
    this.#begin = { since, last, live };
    /** @internal For code that runs with each stroke: `cursor` is a copy, which can have thousands of origins. */
    this._cursor = cursor && { ...cursor };
    this.#repeat = new Alarm(inkmesh._clock, () => (this.state === 'waiting' ? this.ask() : this.#askPresence()));
  }

  /** The strokes received so far: the highest seq of each origin. @returns {Record<string, number>} */
  get cursor() {
    return { ...this._cursor };
  }

  /**
   * The clients that have the channel open, at all nodes: [{client, node, user, name, color}]. The last three may be missing. Of
   * more than 200 clients, 200.
   */
  get present() {
    return [...this.#present.values()];
  }

  /** Requests all strokes again. The event `reset` says when they follow. */
  restart() {
    this.#fromBeginning = true;
    this.#askSoon();
  }

  // ---- called by the InkmeshClient ----------------------------------------------------------------------------------

  /** From now on, emits `presence`. */
  watchPresence() {
    this.#wantsPresence = true;
    if (this.#isOpen) this.#askPresence();
  }

  /** Sends the subscribe request, from the cursor on. */
  ask() {
    if (this.#isOver) return;
    const { cursor } = this;
    const isUsable =
      this._cursor &&
      !this.#fromBeginning &&
      JSON.stringify(cursor).length + REQUEST_BYTES < this.#inkmesh._connection.welcome?.limits.message_bytes;
    const request = ++this.#requests;
    this.#setState('waiting');
    this.#inkmesh._request(
      { type: 'subscribe', channel: this.channel, ...(isUsable ? { cursor } : this.#begin) },
      (answer) => request === this.#requests && this.receive(answer),
    );
  }

  connectionChanged(isConnected) {
    this.#repeat.clear();
    if (isConnected) this.ask();
    else if (!this.#isOver) this.#setState('waiting');
  }

  close() {
    if (!this.#isOver) this.#inkmesh._request({ type: 'unsubscribe', channel: this.channel });
    this.#end('closed');
  }

  /** Takes a message about this channel, also the answers to its requests. */
  receive(message) {
    const { type, complete } = message;
    if (this.#isOver) return;
    if (type === 'subscribed') this.#subscribed(message);
    else if (type === 'error') this.#failed(message);
    else if (type === 'deleted') this.#end(type, message);
    else if (type === 'presence') this.#presence(message);
    else if (type === 'signal') this.emit(type, message);
    else if (!this.#isOpen) return;
    else if (type === 'stroke') this.#strokes([message]);
    else if (type === 'strokes') this.#strokes(message.strokes);
    else if (type === 'live') {
      this.complete = complete;
      this.#setState(type);
      this.emit(type, message);
    }
  }

  /** Otherwise strokes belong to an earlier request. */
  get #isOpen() {
    return this.state === 'replaying' || this.state === 'live';
  }

  /** True if the channel is not open any more, and a new connection changes nothing. */
  get #isOver() {
    return this.state === 'closed' || this.state === 'deleted';
  }

  /** @param {'closed' | 'refused' | 'deleted'} state Also the name of the event. */
  #end(state, reason) {
    this.#repeat.clear();
    this.#setState(state);
    this.emit(state, reason);
  }

  #failed(error) {
    if (isTemporary(error.code)) this.#repeat.set(error.retry_ms ?? REPEAT_MS);
    else this.#end(error.code === 'deleted' ? 'deleted' : 'refused', error);
  }

  #subscribed({ mode, cursor }) {
    if (mode !== 'delta') {
      // The node does not continue after our cursor, so the earlier strokes are discarded.
      const before = this.cursor;
      this._cursor = cursor;
      this.#fromBeginning = false;
      if (Object.keys(before).length) this.emit('reset');
    }
    this.complete = false;
    this.#setState('replaying');
    this.#askPresence();
  }

  #strokes(strokes) {
    const fresh = strokes.filter(({ origin, seq, first = seq }) => {
      const due = (this._cursor[origin] ?? 0) + 1;
      const isDue = first <= due && due <= seq;
      if (isDue) this._cursor[origin] = seq;
      else
        this.#inkmesh.emit('violation', { what: seq < due ? 'repeated stroke' : 'missing stroke', origin, seq, due });
      if (first > due) this.#askSoon();
      return isDue;
    });
    if (fresh.length) this.emit('strokes', fresh);
  }

  #askSoon() {
    if (this.#isOver) return;
    this.#setState('waiting');
    this.#repeat.setAtMost(REPEAT_MS);
  }

  // ---- presence -----------------------------------------------------------------------------------------------------

  #askPresence() {
    if (!this.#wantsPresence) return;
    this.#inkmesh._request({ type: 'presence', channel: this.channel }, (answer) => this.receive(answer));
  }

  /** Takes the whole list, `clients`, or its changes. */
  #presence({ clients, joined = clients, left = [], total }) {
    const before = this.#present;
    const now = new Map(clients ? [] : before);
    const keyOf = ({ node, client }) => `${node} ${client}`;
    for (const entry of left) now.delete(keyOf(entry));
    for (const entry of joined) now.set(keyOf(entry), entry);
    this.#present = now;
    this.total = total ?? now.size;
    const onlyIn = (a, b) => [...a.values()].filter((entry) => !b.has(keyOf(entry)));
    this.emit('presence', this.present, { joined: onlyIn(now, before), left: onlyIn(before, now) });
  }

  #setState(state) {
    if (this.state === state) return;
    this.state = state;
    this.emit('state');
  }
}
