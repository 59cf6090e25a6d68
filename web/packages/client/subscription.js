import { Emitter } from './emitter.js';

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
 * @property {[frozen: boolean]} frozen
 * @property {[]} deleted
 * @property {[]} closed
 */

/**
 * @extends {Emitter<SubscriptionEvents>}
 *
 * One use of a channel. It survives changes of the connection, because it keeps its cursor.
 *
 * If the channel is open already, the subscription starts to read with its first listener for `strokes`, `live` or `state`. Until then
 * it costs no request, and shows the state, the cursor and the resets of the oldest one that reads.
 *
 * Events:
 *   - `strokes`(stroke[]): strokes arrived, each once. Those without `data` are removals and gaps.
 *   - `reset`(): discard all strokes of the channel. It starts again, as it would without a cursor.
 *   - `live`({complete}): all stored strokes have arrived. `complete` is false if some may be missing; they follow.
 *   - `presence`(clients, {joined, left}): clients opened or closed the channel, or changed their name.
 *   - `signal`({client, user, data, key}): another client sent a signal.
 *   - `state`(): `state` changed.
 *   - `refused`({code, message}): the node refused to open the channel, or a new token does not allow it any more.
 *   - `frozen`(frozen): the drawing was frozen or unfrozen. For one that is frozen already, it comes before the first strokes.
 *   - `deleted`(): the channel was deleted for ever.
 *   - `closed`(): close() or client.unsubscribe() was called.
 */
export class Subscription extends Emitter {
  #shared;
  /** Undefined while it neither reads nor has ended. @type {string | undefined} */
  #state;
  #complete = false;
  #hasStarted = false;
  #frozen = false; // as in the last event
  #isAccepted = false; // a node has answered its start
  #fromBeginning = false; // request all strokes again, not only those after the cursor
  /** The list of the last `presence` event. @type {Map<string, Person> | undefined} */
  #people;

  /**
   * @internal
   * @param {string} channel
   * @param {{cursor?: Record<string, number>, since?: number, last?: number, live?: boolean, presence?: boolean}} options As for
   *     client.subscribe().
   * @param {import('./channel.js').Channel} shared
   */
  constructor(channel, { cursor, since, last, live, presence }, shared) {
    super();
    this.channel = channel;
    this.#shared = shared;
    /** @internal Where to start without a cursor. */
    this._begin = { since, last, live };
    /** @internal For code that runs with each stroke: `cursor` is a copy, which can have thousands of origins. */
    this._cursor = cursor && { ...cursor };
    shared._want();
    if (!shared._users++) this._listened('strokes');
    if (presence) {
      this.#people = new Map();
      shared._watchPresence();
    }
  }

  /**
   * `waiting`: for a connection or an answer. `replaying`: stored strokes arrive.
   *
   * @returns {'waiting' | 'replaying' | 'live' | 'refused' | 'deleted' | 'closed'}
   */
  get state() {
    return this.#state ?? this.#shown.state;
  }

  /** True if no acknowledged stroke is missing. @returns {boolean} */
  get complete() {
    return this.#hasStarted ? this.#complete : this.#shown.complete;
  }

  /** True while only callers with `admin` can change the drawing, as far as a node has told. @returns {boolean} */
  get frozen() {
    return this.#shared.frozen;
  }

  /** The strokes received so far: the highest seq of each origin, and the channel's label. @returns {Record<string, number>} */
  get cursor() {
    return { ...this.#shown._cursor };
  }

  /**
   * The clients that have the channel open, at all nodes: [{client, node, user, name, color}]. The last three may be missing. Of
   * more than 200 clients, 200.
   */
  get present() {
    return [...this.#shared._people.values()];
  }

  /** How many clients have the channel open. */
  get total() {
    return this.#shared.total;
  }

  /** Requests all strokes again. The event `reset` says when they follow. */
  restart() {
    if (this.#isOver) return;
    if (this.#hasStarted) {
      this.#fromBeginning = true;
      this.#shared._askSoon();
      this.#setState('waiting');
    } else this.#shared._readers[0]?.restart();
  }

  /** Ends this subscription. The channel stays open while the client has others. */
  close() {
    if (this.state === 'closed') return;
    const wasBehind = this._isReading && this.#state !== 'live';
    this.#state = 'closed';
    this.#shared._leave(this, wasBehind);
    this.emit('state');
    this.emit('closed');
  }

  /** From now on, emits `presence`. */
  watchPresence() {
    this.#shared._watchPresence();
  }

  /** Repeats the request for a channel that was refused. */
  ask() {
    this.#shared._want();
    this.#shared._askRefused();
  }

  /** Takes the answer to a request for presence that the caller has sent. */
  receive(message) {
    this.#shared._receive(message);
  }

  /** @internal For the Editor. */
  get _presence() {
    return this.#shared._presence;
  }

  // ---- for the Channel ----------------------------------------------------------------------------------------------

  /** @internal */
  get _isReading() {
    return this.#hasStarted && !this.#hasEnded;
  }

  /** @internal Whether `_cursor` is the position after which it needs strokes. */
  get _isPlaced() {
    return this.#isAccepted && !this.#fromBeginning;
  }

  /** @internal The cursor to request, if any. */
  get _resumeAt() {
    return !this.#fromBeginning && this._cursor;
  }

  /** @internal @param {string} name */
  _listened(name) {
    const shared = this.#shared;
    if (this.#hasStarted || this.#isOver || shared.state === 'closed') return;
    // Only a request can tell a newcomer why the channel is not open.
    const starts = /^(strokes|live|state)$/.test(name) || /refused|deleted/.test(shared.state);
    this.#people ??= shared._people;
    shared._members.add(this);
    if (!starts) return;
    this.#hasStarted = true;
    this.#state = 'waiting';
    shared._ask();
  }

  /** @internal Its cursor does not fit the channel. */
  _startOver() {
    this.#fromBeginning = true;
    this._wait();
  }

  /** @internal A node has answered its start. @param {Record<string, number>} start @param {boolean} isDelta That is its own cursor. */
  _place(start, isDelta) {
    this.#isAccepted = true;
    if (this.#hasEnded) return;
    const before = this.cursor;
    this._cursor = { ...start };
    if (isDelta) return;
    this.#fromBeginning = false;
    const told = [...this.#shared._members].filter((member) => member.#shown === this);
    if (Object.values(before).some(Boolean)) for (const member of told) member._tell('reset');
    this._wait();
  }

  /** @internal The strokes after its cursor follow. If it is live, it does not notice that others catch up. */
  _replay() {
    if (this.#state !== 'waiting' || !this._isPlaced) return;
    this.#complete = false;
    this.#setState('replaying');
  }

  /** @internal @param {import('./drawing.js').Stroke[]} strokes Without holes, from its cursor or earlier. @param {boolean} mustCopy */
  _take(strokes, mustCopy) {
    if (this.#state !== 'replaying' && this.#state !== 'live') return;
    const fresh = strokes.filter(
      ({ origin, seq }) => seq > (this._cursor[origin] ?? 0) && (this._cursor[origin] = seq),
    );
    if (fresh.length) this.emit('strokes', mustCopy ? JSON.parse(JSON.stringify(fresh)) : fresh);
  }

  /** @internal @param {Record<string, any>} live */
  _caughtUp(live) {
    if (this.#state !== 'replaying' && !(this.#state === 'live' && live.complete && !this.#complete)) return;
    this.#complete = live.complete;
    this.#setState('live');
    this._tell('live', live);
  }

  /** @internal @param {Map<string, Person>} people */
  _showPeople(people) {
    const before = this.#people;
    this.#people = people;
    const onlyIn = (a, b) => [...a].flatMap(([key, person]) => (b.has(key) ? [] : [person]));
    this._tell('presence', this.present, { joined: onlyIn(people, before), left: onlyIn(before, people) });
  }

  /** @internal */
  _showFrozen() {
    if (this.#frozen !== this.frozen) this._tell('frozen', (this.#frozen = this.frozen));
  }

  /** @internal @param {string} name @param {...any} values */
  _tell(name, ...values) {
    if (!this.#hasEnded) this.emit(name, ...values);
  }

  /** @internal It waits for the next answer. @param {boolean} [isNewChance] Also if it was refused. */
  _wait(isNewChance) {
    if (!(isNewChance ? this.#isOver : this.#hasEnded)) this.#setState(this.#hasStarted ? 'waiting' : undefined);
  }

  /** @internal @param {'closed' | 'refused' | 'deleted'} state Also the name of the event. */
  _end(state, reason) {
    if (this.#state === state || (this.#isOver && state !== 'closed')) return;
    this.#setState(state);
    if (this.#state === state) this.emit(state, reason);
  }

  // -------------------------------------------------------------------------------------------------------------------

  /** Whose position it shows. @returns {Subscription | import('./channel.js').Channel} */
  get #shown() {
    return this.#hasStarted ? this : (this.#shared._readers[0] ?? this.#shared);
  }

  /** True if the channel is not open any more, and a new connection changes nothing. */
  get #isOver() {
    return this.#state === 'closed' || this.#state === 'deleted';
  }

  get #hasEnded() {
    return this.#isOver || this.#state === 'refused';
  }

  #setState(state) {
    if (this.#state === state) return;
    this.#state = state;
    this.emit('state');
  }
}
