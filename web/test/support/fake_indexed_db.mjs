/** What the library uses of IndexedDB, sessionStorage and Web Locks, for tests in Node. Install it before open() is called. */
export class FakeBrowser {
  /** By name of the store: JSON of the key -> value. @type {Record<string, Map<string, any>>} */
  stores = { outbox: new Map(), copies: new Map() };
  /** How many were begun. */
  transactions = 0;
  #databases = new Set();
  #held = new Map();

  install() {
    const globals = this.globalsOf({ session: new Map(), answer: setImmediate, commit: setImmediate });
    for (const name in globals) Object.defineProperty(globalThis, name, { value: globals[name], configurable: true });
    return this;
  }

  /**
   * The globals of one of several pages.
   *
   * @param {object} page
   * @param {Map<string, string>} page.session Its tab's sessionStorage.
   * @param {(done: () => void) => void} page.answer Schedules the answer to a read.
   * @param {(done: () => void) => void} page.commit Schedules the end of a transaction that has just begun.
   */
  globalsOf(page) {
    return {
      indexedDB: { open: () => answer(page, this.#connect(page)) },
      IDBKeyRange: { bound: (first, last) => ({ first, last }) },
      navigator: { locks: { request: (name, _, run) => this.#lock(page, name, run) } },
      sessionStorage: webStorageOf(page.session),
    };
  }

  /** A page has ended. @param {object} page As for globalsOf(). */
  releaseLocks(page) {
    for (const [name, holder] of this.#held) if (holder === page) this.#held.delete(name);
  }

  /** The person clears the site's data. */
  clear() {
    for (const store of Object.values(this.stores)) store.clear();
    for (const database of [...this.#databases]) {
      database.close();
      database.onclose();
    }
  }

  async #lock(page, name, run) {
    if (this.#held.has(name)) return run(null);
    this.#held.set(name, page);
    await run({ name });
    return this.#held.delete(name);
  }

  #connect(page) {
    const database = {
      close: () => this.#databases.delete(database),
      transaction: (name, mode) => {
        if (!this.#databases.has(database)) throw new DOMException('closed', 'InvalidStateError');
        ++this.transactions;
        const transaction = { objectStore: () => storeOf(page, this.stores[name]), commit() {}, oncomplete() {} };
        if (mode === 'readwrite') page.commit(() => transaction.oncomplete());
        return transaction;
      },
    };
    this.#databases.add(database);
    return database;
  }
}

/** sessionStorage or localStorage. @param {Map<string, string>} items */
export const webStorageOf = (items) => ({
  getItem: (key) => items.get(key) ?? null,
  setItem: (key, value) => items.set(key, value),
  removeItem: (key) => items.delete(key),
});

function storeOf(page, entries) {
  const inside = ({ first }) =>
    [...entries]
      .map(([key, value]) => [JSON.parse(key), value])
      .filter(([key]) => first.every((part, i) => part === key[i]));
  return {
    put: (value, key) => entries.set(JSON.stringify(key), structuredClone(value)),
    delete: (key) => entries.delete(JSON.stringify(key)),
    get: (key) => answer(page, entries.get(JSON.stringify(key))),
    getAll: (range) =>
      answer(
        page,
        inside(range).map(([, value]) => value),
      ),
    getAllKeys: (range) =>
      answer(
        page,
        inside(range).map(([key]) => key),
      ),
    index: () => ({
      getAllKeys: () =>
        answer(
          page,
          [...entries.keys()].map((key) => JSON.parse(key)),
        ),
    }),
  };
}

function answer(page, result) {
  const request = new EventTarget();
  page.answer(() => {
    request.dispatchEvent(new Event('success'));
    request.onsuccess();
  });
  return Object.assign(request, { result });
}
