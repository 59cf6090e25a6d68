// The person's own shapes, for all boards. Each tab stores only what it has added or deleted, and tells the others.
import { get, update } from 'idb-keyval';

const LIBRARY = 'excalidraw library';

/** @typedef {import('@excalidraw/excalidraw/types').LibraryItems} Items */

/** Files of different libraries can use one id for different shapes. @param {Items[0]} item */
const keyOf = ({ id, elements }) => `${id} ${elements[0]?.id}`;

/** @param {Items} items */
const keysOf = (items) => new Set(items.map(keyOf));

/** Undefined if the browser blocks the site's storage. Then tabs have no library in common. */
function openChannel() {
  try {
    return new BroadcastChannel(`inkmesh ${LIBRARY}`);
  } catch {
    return undefined;
  }
}

export class Library {
  /** What the editor had when it last agreed with the browser's storage. @type {Set<string>} */
  #known = new Set();
  #tabs = openChannel();

  /** @returns {Promise<Items>} For the editor's `initialData`. */
  load() {
    return this.#read([]);
  }

  /**
   * For the editor's `onLibraryChange`.
   *
   * @param {Items} items
   * @returns {Promise<boolean>} Whether the change is stored. Never rejects.
   */
  async save(items) {
    const [known, now] = [this.#known, keysOf(items)];
    const added = items.filter((item) => !known.has(keyOf(item)));
    const gone = new Set([...known].filter((key) => !now.has(key)));
    if (added.length === 0 && gone.size === 0) return true;
    this.#known = now;
    const replaced = new Set([...gone, ...keysOf(added)]);
    try {
      await update(LIBRARY, (/** @type {Items} */ kept = []) => [
        ...added,
        ...kept.filter((item) => !replaced.has(keyOf(item))),
      ]);
    } catch (error) {
      console.warn('inkmesh: the library is not kept:', error);
      this.#known = known; // the next change tries again
      return false;
    }
    this.#tabs?.postMessage('changed');
    return true;
  }

  /** Shows the changes of other tabs from now on. @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api */
  follow(api) {
    // The editor may not have reported its last change yet.
    const libraryItems = async (/** @type {Items} */ shown) => ((await this.save(shown)) ? this.#read(shown) : shown);
    if (this.#tabs) this.#tabs.onmessage = () => api.updateLibrary({ libraryItems });
  }

  /** @param {Items} shown Stays if the browser keeps nothing, as in some private windows. */
  async #read(shown) {
    const items = (await (async () => get(LIBRARY))().catch(() => shown)) ?? []; // blocked storage throws at once
    this.#known = keysOf(items);
    return items;
  }
}
