const MUTED_MS = 10_000;
const ENTRIES_MAX = 50_000;

/** Keys that expire. When there are too many, it takes no more. */
class ExpiringSet {
  /** @type {Map<string, number>} When each expires, in ascending order. */
  #ends = new Map();

  /** @param {number} ms */
  constructor(ms) {
    this.ms = ms;
  }

  /** @param {string} key @returns {boolean} False if there is no room. */
  add(key) {
    const now = performance.now();
    this.#ends.delete(key);
    for (const [old, end] of this.#ends) {
      if (end > now) break;
      this.#ends.delete(old);
    }
    if (this.#ends.size >= ENTRIES_MAX) return false;
    this.#ends.set(key, now + this.ms);
    return true;
  }

  /** @param {string} key */
  has(key) {
    return this.#ends.get(key) > performance.now();
  }

  /** @param {string} key */
  delete(key) {
    return this.#ends.delete(key);
  }

  clear() {
    this.#ends.clear();
  }
}

/** @param {unknown[]} names */
const keyOf = (...names) => JSON.stringify(names);

/**
 * Routes volatile events by flood and prune. A server that gets one for rooms which it does not have tells the sender to mute them, and
 * unmutes a room as soon as a socket joins it. So only rooms with volatile traffic cost anything.
 */
export class MutedRooms {
  #byOthers = new ExpiringSet(MUTED_MS);
  #byThis = new ExpiringSet(3 * MUTED_MS);

  /** @param {string} server @param {import('./codec.js').Message} event */
  wants(server, { nsp, rooms }) {
    return !rooms?.every((room) => this.#byOthers.has(keyOf(server, nsp, room)));
  }

  /** @param {string} server @param {import('./codec.js').Message} message `mute`, or `unmute` */
  take(server, { type, nsp, rooms }) {
    for (const room of rooms) {
      if (type === 'mute') this.#byOthers.add(keyOf(server, nsp, room));
      else this.#byOthers.delete(keyOf(server, nsp, room));
    }
  }

  /** This process makes sockets join rooms, and its next events must not wait for `unmute`. */
  reset() {
    this.#byOthers.clear();
  }

  /** @param {import('./codec.js').Message} event It had no receiver here. @returns {boolean} Whether to send `mute`. */
  mute({ nsp, rooms }) {
    return rooms?.every((room) => this.#byThis.add(keyOf(nsp, room))) ?? false;
  }

  /** @param {string} nsp @param {string} room It has its first socket here. @returns {boolean} Whether to send `unmute`. */
  unmute(nsp, room) {
    return this.#byThis.delete(keyOf(nsp, room));
  }
}
