import { Alarm } from './clock.js';
import { Emitter } from './emitter.js';
import { checkSize } from './errors.js';

/** The key of the signals that carry presence. Applications do not get them. */
export const PRESENCE_KEY = 'inkmesh.presence';
/** How long a person stays listed without a connection, so that a failover or a new name does not look like leaving. */
export const LINGER_MS = 2_000;
const PAUSE_MS = 50; // the shortest time between two signals
const BYTES_PER_MS = 20; // large states are sent less often
const REPEAT_MS = 250; // after a change, or for a newcomer; doubled each time ...
const REPEAT_MS_MAX = 4_000; // ... up to this, or to PAUSE_MS for each client in a crowd
const REPEATS_MISSED_MAX = 4; // then a state expires
const HIDDEN_MS = 60_000; // browsers run the timers of hidden pages only this often
const TTL_MS_MAX = 600_000;
const STATES_MAX = 1_000; // nodes list only 200 clients, but a signal can overtake its client's entry
const NOTHING = Object.freeze({});

/**
 * @template [P=Record<string, any>] The type of the state.
 * @typedef {object} PresentPerson Another client that has the drawing open.
 * @property {string} client
 * @property {string} [name]
 * @property {string} [color]
 * @property {string} [user] The `sub` of its token.
 * @property {Readonly<Partial<P>>} presence Empty until it calls setPresence().
 */

/**
 * The JSON in the `data` of a signal. That is a string, because boards and pads take any object for a pointer.
 *
 * @typedef {object} Announcement
 * @property {Record<string, any>} state
 * @property {number} at When it was sent, in milliseconds by the sender's clock. Signals can overtake each other in a failover.
 * @property {number} since When the sender last began to get signals. If that changes, it needs the states of the others.
 * @property {number} ttl The milliseconds for which it is valid.
 */

/**
 * This client's state in one channel, and the other clients with theirs.
 *
 * Nodes list the clients. States travel as signals, which may be lost and which readers cannot send. So nobody asks for a state: each
 * client repeats its whole state, and a state that is not repeated expires. A client that never had a state sends nothing.
 */
export class Presence {
  /** @type {readonly Readonly<PresentPerson>[]} */
  people = Object.freeze([]);
  /** @type {Readonly<Record<string, any>>} */
  own = NOTHING;
  #channel;
  #inkmesh;
  #clock;
  #editors = 0;
  #events = new Emitter();
  /** By client, in the order of arrival. `until` is finite after it has left. @type {Map<string, {entry: Person, until: number}>} */
  #listed = new Map();
  /** By client. @type {Map<string, Announcement & {until: number}>} */
  #states = new Map();
  /** The number of clients, also of those that nodes do not list. */
  #total = 0;
  #since = 0;
  #pausedUntil = 0;
  #repeatMs = REPEAT_MS;
  #sending;
  #expiry;

  /** @typedef {import('./subscription.js').Person} Person */

  /** @param {string} channel @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
  constructor(channel, inkmesh) {
    this.#channel = channel;
    this.#inkmesh = inkmesh;
    this.#clock = inkmesh._clock;
    this.#sending = new Alarm(this.#clock, () => this.#send());
    this.#expiry = new Alarm(this.#clock, () => this.#show());
  }

  /**
   * For an Editor. The state ends with the last one, although other subscriptions may keep the client listed.
   *
   * @param {(people: readonly Readonly<PresentPerson>[]) => void} listener
   * @returns {() => void} Ends this use.
   */
  use(listener) {
    const off = this.#events.on('people', listener);
    ++this.#editors;
    return () => void (off() && !--this.#editors && this.reset());
  }

  /** @param {Record<string, any>} fields As for editor.setPresence(). */
  set(fields) {
    if (!isRecord(fields)) throw new TypeError('presence must be an object');
    const text = JSON.stringify({ ...this.own, ...fields });
    checkSize('presence', text, this.#inkmesh.dataBytesMax / 4); // it is repeated, and shares a node's queue of 64 KiB with the others
    if (text === JSON.stringify(this.own)) return;
    this.own = parseFrozen(text);
    this.#announce();
  }

  /** Empties this client's state. */
  reset() {
    if (this.own === NOTHING) return;
    this.own = Object.freeze({});
    this.#pausedUntil = 0; // the channel may be closed next
    this.#announce();
  }

  /** The subscription gets signals from now on, and may have missed some. */
  resume() {
    this.#since = this.#clock.now();
    this.#announce();
  }

  /** @param {Person[]} entries The nodes' list, with a client's newest entry last. @param {number} total */
  list(entries, total) {
    const soon = this.#clock.now() + LINGER_MS;
    const newest = new Map(entries.map((entry) => [entry.client, entry]));
    newest.delete(this.#inkmesh.client);
    let hasNewcomer = total > this.#total;
    this.#total = total;
    for (const [client, listed] of this.#listed) if (!newest.has(client)) listed.until = Math.min(listed.until, soon);
    for (const [client, entry] of newest) {
      const before = this.#listed.get(client);
      const isBack = before && (before.until < Infinity || before.entry.node !== entry.node);
      const known = this.#states.get(client);
      // A reloaded page has the same name, but may have no state.
      if (isBack && known) known.until = Math.min(known.until, soon);
      if (isBack || !before) hasNewcomer = true;
      this.#listed.set(client, { entry, until: Infinity });
    }
    if (hasNewcomer) this.#announce();
    this.#show();
  }

  /** Nothing is known of the others any more. */
  forget() {
    this.#total = 0;
    this.#listed.clear();
    this.#states.clear();
    this.#sending.clear();
    this.#show();
  }

  /** @param {{client: string, data: unknown}} signal With PRESENCE_KEY. */
  hear({ client, data }) {
    const heard = readAnnouncement(data);
    const known = this.#states.get(client);
    if (!heard || heard.at < known?.at) return;
    if (!known && !this.#listed.has(client) && this.#states.size >= STATES_MAX) return;
    const state = JSON.stringify(heard.state) === JSON.stringify(known?.state ?? NOTHING) ? known?.state : heard.state;
    this.#states.set(client, { ...heard, state, until: this.#clock.now() + Math.min(heard.ttl, TTL_MS_MAX) });
    if (known?.since !== heard.since) this.#announce();
    this.#show();
  }

  /** Sends the state as soon as the rate allows, and starts its repeats again. */
  #announce() {
    if (this.own === NOTHING) return;
    this.#repeatMs = REPEAT_MS;
    const waitMs = this.#pausedUntil - this.#clock.now();
    if (waitMs > 0) this.#sending.setAtMost(waitMs);
    else this.#send();
  }

  #send() {
    const at = this.#clock.now();
    const repeatMsMax = Math.max(REPEAT_MS_MAX, PAUSE_MS * this.#total);
    const ttl = REPEATS_MISSED_MAX * repeatMsMax + (globalThis.document?.hidden ? HIDDEN_MS : 0);
    const data = JSON.stringify({ state: this.own, at, since: this.#since, ttl });
    if (this.#total < 2 || !this.#inkmesh.signal(this.#channel, data, PRESENCE_KEY)) return;
    // Half of the connection's rate is left to the application.
    const ratePauseMs = 2_000 / this.#inkmesh._connection.welcome.limits.signal_per_s || 0;
    const pauseMs = Math.max(PAUSE_MS, ratePauseMs, data.length / BYTES_PER_MS, this.#total);
    this.#pausedUntil = at + pauseMs;
    this.#sending.set(Math.max(pauseMs, this.#repeatMs));
    this.#repeatMs = Math.min(2 * this.#repeatMs, repeatMsMax);
  }

  /** Drops what has expired, and makes a new snapshot if something has changed. Unchanged people stay the same objects. */
  #show() {
    const now = this.#clock.now();
    let next = Infinity;
    for (const [client, { until }] of this.#listed) if (until <= now) this.#states.delete(client);
    for (const expiring of [this.#listed, this.#states]) {
      for (const [client, { until }] of expiring) {
        if (until <= now) expiring.delete(client);
        else next = Math.min(next, until);
      }
    }
    if (next < Infinity) this.#expiry.set(next - now);
    else this.#expiry.clear();
    const shown = new Map(this.people.map((person) => [person.client, person]));
    const people = [...this.#listed].map(([client, { entry }]) => {
      const { node: _, ...who } = entry;
      const person = { ...who, presence: this.#states.get(client)?.state ?? NOTHING };
      const before = shown.get(client);
      const isSame = before && Object.keys({ ...before, ...person }).every((name) => before[name] === person[name]);
      return isSame ? before : Object.freeze(person);
    });
    if (people.length === shown.size && people.every((person, i) => person === this.people[i])) return;
    this.people = Object.freeze(people);
    this.#events.emit('people', this.people);
  }
}

/** @param {unknown} value */
const isRecord = (value) => Object(value) === value && !Array.isArray(value) && typeof value !== 'function';

/** @param {string} text */
const parseFrozen = (text) => JSON.parse(text, (_, value) => Object.freeze(value));

/** @param {unknown} data Of any writer. @returns {Announcement | undefined} */
function readAnnouncement(data) {
  try {
    const { state, at, since, ttl } = parseFrozen(/** @type {string} */ (data));
    return isRecord(state) && [at, since, ttl].every(Number.isFinite) ? { state, at, since, ttl } : undefined;
  } catch {
    return undefined; // another program uses the key, or it is encrypted
  }
}
