import { pseudonymOf } from './pseudonym.js';

/**
 * Stores what a page leaves behind: unacknowledged publishes, and copies of drawings.
 *
 * @typedef {import('./outbox_entry.js').Entry} Entry
 * @typedef {object} Storage
 * @property {(client: string) => Promise<Entry[]>} load The unacknowledged publishes of a client.
 * @property {(client: string, entry: Entry) => Promise<void>} put Replaces an entry with the same op.
 * @property {(client: string, op: number) => Promise<void>} remove
 * @property {() => Promise<string[]>} clients The names of clients with unacknowledged publishes.
 * @property {(run: () => void) => void} [onLost] Calls `run` each time when the storage may have lost everything. Then the client
 *     stores its publishes again.
 *
 * @typedef {object} Copies
 * @property {(channel: string) => Promise<import('./editor.js').DrawingCopy | undefined>} copy What `keepCopy` has stored last, in
 *     any tab, parsed.
 * @property {(channel: string, text?: string) => Promise<void>} keepCopy Stores a DrawingCopy as JSON. Without it, the channel's
 *     copy is deleted.
 *
 * @typedef {Storage & Copies} BrowserStorage Entries and copies of all channels.
 */

const OUTBOX = 'outbox';
const COPIES = 'copies';
const OWNER_KEY = 'inkmesh.owner.';
const RESERVED_KEY = 'inkmesh.open';
const COPIES_MAX = 20; // drawings of all users, and one more for each further drawing that a page has had open at once
const READ_MS = 3_000; // some browsers never answer ...
const WRITE_MS = 10_000; // ... or stop to answer in the middle of a session

/** Keeps everything in IndexedDB, where it survives a restart of the browser. Each user has entries of their own. @implements {BrowserStorage} */
export class IndexedDbStorage {
  #writing;
  #user;
  #lost = [];
  /** @type {Map<string, IndexedDbStorage>} */
  #others = new Map();
  /** @type {IDBDatabase} */
  #db;
  #opening;

  /** @param {string} [user] */
  constructor(user = '') {
    this.#user = user;
  }

  /** See Owner. It must be known before the database answers. @type {string | undefined} */
  get lastOwner() {
    return recall(OWNER_KEY + pseudonymOf(this.#user));
  }

  set lastOwner(id) {
    remember(OWNER_KEY + pseudonymOf(this.#user), id);
  }

  /** A page has this many drawings open, and the next one will need all their copies. @param {number} copies */
  reserve(copies) {
    if (copies > reserved()) remember(RESERVED_KEY, `${copies}`);
  }

  onLost(run) {
    this.#lost.push(run);
  }

  load(client) {
    return this.#use(() => resultOf(this.#read(OUTBOX).getAll(under(this.#user, client))));
  }

  put(client, entry) {
    return this.#write(OUTBOX, (store) => store.put(entry, [this.#user, client, entry.op]));
  }

  remove(client, op) {
    return this.#write(OUTBOX, (store) => store.delete([this.#user, client, op]));
  }

  async clients() {
    const keys = await this.#use(() => resultOf(this.#read(OUTBOX).getAllKeys(under(this.#user))));
    return [...new Set(keys.map(([, client]) => client))];
  }

  /** @internal The storages of other users that have publishes. @returns {Promise<IndexedDbStorage[]>} */
  async _others() {
    const keys = await this.#use(() => resultOf(this.#read(OUTBOX).getAllKeys(under())));
    const users = new Set(keys.map(([user]) => user));
    users.delete(this.#user);
    for (const user of users) if (!this.#others.has(user)) this.#others.set(user, new IndexedDbStorage(user));
    return [...users].map((user) => this.#others.get(user));
  }

  async copy(channel) {
    const [kept, keys] = await this.#use(() => {
      const store = this.#read(COPIES);
      const requests = [store.get([this.#user, channel]), store.index('savedAt').getAllKeys()];
      return Promise.all(requests.map(resultOf));
    });
    const oldest = keys.slice(0, 1 - COPIES_MAX - reserved());
    await this.#write(COPIES, (copies) => oldest.map((old) => copies.delete(old)));
    return kept && JSON.parse(kept.text);
  }

  keepCopy(channel, text) {
    const key = [this.#user, channel];
    return this.#write(COPIES, (store) => (text ? store.put({ text, savedAt: Date.now() }, key) : store.delete(key)));
  }

  /** Opens the database: at its first use, and after a failure. */
  #open() {
    this.#db?.close();
    this.#opening ??= resultOf(this.#request()).finally(() => (this.#opening = undefined));
    return this.#opening;
  }

  #request() {
    const request = indexedDB.open('inkmesh', 3);
    request.onupgradeneeded = () => {
      const db = request.result;
      for (const old of db.objectStoreNames) db.deleteObjectStore(old);
      db.createObjectStore(OUTBOX); // [user, client, op] -> Entry
      db.createObjectStore(COPIES).createIndex('savedAt', 'savedAt'); // [user, channel] -> {text, savedAt}
    };
    // Also if the answer comes too late for resultOf().
    request.addEventListener('success', () => {
      const db = (this.#db = request.result);
      // The site's data was cleared, or a newer page needs the database.
      db.onclose = db.onversionchange = () => {
        db.close();
        for (const run of this.#lost) run();
      };
    });
    return request;
  }

  /** Browsers may close the database at any time. Then it is opened again, once for each use. */
  async #use(run) {
    try {
      return await run();
    } catch {
      await this.#open();
      return run();
    }
  }

  #read(name) {
    return this.#db.transaction(name).objectStore(name);
  }

  #write(name, change) {
    return this.#use(() => this.#change(name, change));
  }

  /** Changes of the same task share a transaction. */
  async #change(name, change) {
    if (this.#writing?.name !== name) {
      const transaction = this.#db.transaction(name, 'readwrite');
      const written = within(WRITE_MS, (resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () => reject(transaction.error);
      });
      this.#writing = { name, store: transaction.objectStore(name), written };
      queueMicrotask(() => {
        this.#writing = undefined;
        transaction.commit(); // otherwise the browser drops it when the page ends now
      });
    }
    change(this.#writing.store);
    return this.#writing.written;
  }
}

/** @param {string} key @returns {string | undefined} */
function recall(key) {
  try {
    return localStorage.getItem(key) || undefined;
  } catch {
    return undefined; // the browser forbids it, and all values have a default
  }
}

/** @param {string} key @param {string} [value] */
function remember(key, value) {
  try {
    if (value) localStorage.setItem(key, value);
    else localStorage.removeItem(key);
  } catch {
    // as above
  }
}

const reserved = () => Number(recall(RESERVED_KEY)) || 1;

/** All keys that begin with these parts. */
const under = (...key) => IDBKeyRange.bound(key, [...key, []]);

const resultOf = (request) =>
  within(READ_MS, (resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

function within(ms, begin) {
  return new Promise((resolve, reject) => {
    begin(resolve, reject);
    setTimeout(() => reject(new Error('timeout')), ms);
  });
}
