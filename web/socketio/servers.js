const RETURN_MS = 3_000; // a server whose node has failed needs less to connect to another one

/** The other Socket.IO servers, from the channel's presence. */
export class Servers {
  /** @type {Map<string, NodeJS.Timeout | undefined>} By id. A server that presence does not list any more has a timer. */
  #known = new Map();
  /** @type {Set<string>} Servers that have closed, while presence may still list them. */
  #closed = new Set();
  #left;
  #becomeKnown;
  /** @type {Promise<void>} */
  #first = new Promise((resolve) => (this.#becomeKnown = resolve));

  /** @param {(id: string) => void} left Is called when a server is gone. */
  constructor(left) {
    this.#left = left;
  }

  /** @returns {Promise<Set<string>>} Their ids. Waits for the first list. */
  async list() {
    await this.#first;
    return new Set(this.#known.keys());
  }

  /** @param {Set<string>} present */
  update(present) {
    for (const id of this.#closed) if (!present.has(id)) this.#closed.delete(id);
    for (const id of present) {
      clearTimeout(this.#known.get(id));
      if (!this.#closed.has(id)) this.#known.set(id, undefined);
    }
    for (const [id, timer] of this.#known) {
      if (present.has(id) || timer) continue;
      const leaving = setTimeout(() => this.#remove(id), RETURN_MS);
      this.#known.set(id, leaving);
    }
    this.#becomeKnown();
  }

  /** @param {string} id A server that has announced its end. */
  closed(id) {
    if (!this.#known.has(id)) return;
    this.#closed.add(id);
    this.#remove(id);
  }

  stop() {
    for (const id of this.#known.keys()) this.#remove(id);
    this.#becomeKnown();
  }

  /** @param {string} id */
  #remove(id) {
    clearTimeout(this.#known.get(id));
    this.#known.delete(id);
    this.#left(id);
  }
}
