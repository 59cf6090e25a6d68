import { Alarm } from './clock.js';

const FORGET_MS = 1_000; // the storage forgets acknowledged publishes together
const KEEP_MS = 5_000; // after a failure of the storage, it gets what it lacks again
const DROP_MS = 350; // the longest wait for a storage that does not answer

/** @typedef {import('./outbox_entry.js').Entry} Entry */

/** Keeps a copy of the outbox in the client's storage, for the next page. */
export class OutboxKeeper {
  /** By op: the publishes that would be lost if the page ended now. @type {Map<number, Entry>} */
  unkept = new Map();
  /** How many publishes were dropped, and how many of those the storage has forgotten. */
  drops = { begun: 0, done: 0 };
  #inkmesh;
  /** The ops of publishes that the storage may forget. @type {number[]} */
  #ended = [];
  #forgetting;
  #again;
  #impatience;
  /** The last removal from the storage. @type {Promise<void> | undefined} */
  #removal;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {() => void} reload Is called some time after a failure, which may have been that of load().
   */
  constructor(inkmesh, reload) {
    this.#inkmesh = inkmesh;
    this.#forgetting = new Alarm(inkmesh._clock, () => this.forget());
    this.#again = new Alarm(inkmesh._clock, () => {
      reload();
      for (const entry of this.unkept.values()) void this.store(entry);
    });
    this.#impatience = new Alarm(inkmesh._clock, () => this.#dropped(this.drops.begun));
    inkmesh.on('hidden', () => this.forget());
  }

  /** What earlier pages with this client name have left. @returns {Promise<Entry[]>} */
  async load() {
    try {
      const entries = (await this.#inkmesh._storage?.load(this.#inkmesh._name)) ?? [];
      return entries.filter(({ op }) => !this.#ended.includes(op));
    } catch (error) {
      this.#failed(error);
      return [];
    }
  }

  /** @param {Entry} entry */
  async store(entry) {
    const { _storage: storage, _name: name } = this.#inkmesh;
    this.unkept.set(entry.op, entry);
    if (!storage) return;
    this.forget(); // otherwise the next page could find an acknowledged version beside the publish that replaces it
    try {
      await storage.put(name, entry);
      if (this.unkept.get(entry.op) !== entry) return;
      this.unkept.delete(entry.op);
      this.#inkmesh._changed();
    } catch (error) {
      this.#failed(error);
    }
  }

  /** The storage has lost everything. @param {Entry[]} entries */
  restore(entries) {
    for (const entry of entries) this.unkept.set(entry.op, entry);
    this.#again.set(0);
  }

  /** A publish that stays in the storage for a moment is sent again by the next page, and nodes recognize it. @param {number} op */
  end(op) {
    this.unkept.delete(op);
    this.#ended.push(op);
    this.#forgetting.setAtMost(FORGET_MS);
  }

  /** Removes the ended publishes from the storage now. */
  forget() {
    this.#forgetting.clear();
    for (const op of this.#ended.splice(0))
      this.#removal = this.#inkmesh._storage?.remove(this.#inkmesh._name, op).catch((error) => this.#failed(error));
  }

  /** A publish has ended that no node has. The next page would send it, so the storage forgets it at once. */
  drop() {
    this.forget();
    if (this.#removal === undefined) return;
    const count = ++this.drops.begun;
    this.#impatience.setAtMost(DROP_MS);
    void this.#removal.then(() => this.#dropped(count));
  }

  /** @param {number} count */
  #dropped(count) {
    if (count <= this.drops.done) return;
    this.drops.done = count;
    if (count < this.drops.begun) this.#impatience.set(DROP_MS);
    else this.#impatience.clear();
    this.#inkmesh._outbox.pump();
  }

  stop() {
    this.#again.clear();
  }

  /** @param {Error} error */
  #failed(error) {
    if (this.#inkmesh._connection.phase !== 'stopped') this.#again.setAtMost(KEEP_MS);
    this.#inkmesh.emit('storage_failed', error);
  }
}
