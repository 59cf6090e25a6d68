// The browser's database of images that no node has yet.
import { createStore, del, entries, set } from 'idb-keyval';

/**
 * @typedef {import('./images.js').ImageFile} ImageFile
 *
 * How images are kept, if not as they are. `open` rejects what others have sealed.
 *
 * @typedef {{seal: (file: ImageFile) => Promise<unknown>, open: (kept: unknown) => Promise<ImageFile>}} Seal
 *
 * @typedef {{file: ImageFile, owner?: string}} UnsentImage `owner`: as for a client's waiting publishes. Without one, it is the next person's.
 */

/** @type {Seal} */
const PLAIN = { seal: async (file) => file, open: async (kept) => /** @type {ImageFile} */ (kept) };

/** The images of one channel. A record's key is `[channel, id, owner]`, or `[channel, id]` without an owner. */
export class UnsentImages {
  #channel;
  #layer;
  /** @type {import('idb-keyval').UseStore} */
  #store;

  /**
   * @param {string} channel
   * @param {Partial<Seal>} [layer]
   * @param {() => void} [onLost] Called when the database may have lost everything, as when the site's data is cleared.
   */
  constructor(channel, layer, onLost = () => {}) {
    this.#channel = channel;
    this.#layer = layer?.seal ? /** @type {Seal} */ (layer) : PLAIN;
    const useStore = createStore('inkmesh-images', 'unsent');
    // idb-keyval opens the database again after the browser has closed it, but tells nobody.
    this.#store = (mode, use) =>
      useStore(mode, (store) => {
        store.transaction.db.addEventListener('close', onLost); // adding it again has no effect
        return use(store);
      });
  }

  /** @param {(owner: string | undefined) => boolean} isWanted @returns {Promise<UnsentImage[]>} */
  async load(isWanted) {
    const images = [];
    for (const [key, kept] of await entries(this.#store)) {
      const [channel, , owner] = /** @type {string[]} */ (key);
      if (channel !== this.#channel || !isWanted(owner)) continue;
      const file = await this.#layer.open(kept).catch(() => undefined); // sealed with another key
      if (file) images.push({ file, owner });
    }
    return images;
  }

  /** @param {UnsentImage} image @param {() => boolean} isUnsent Is asked after sealing, which takes a while. */
  async put(image, isUnsent) {
    const kept = await this.#layer.seal(image.file);
    const put = () => set(this.#keyOf(image), kept, this.#store);
    if (isUnsent()) await put().catch(put); // while the browser clears the site's data, it also closes new connections
  }

  /** @param {UnsentImage} image */
  remove(image) {
    return del(this.#keyOf(image), this.#store);
  }

  /** @param {UnsentImage} image */
  #keyOf({ file, owner }) {
    return [this.#channel, file.id, ...(owner === undefined ? [] : [owner])];
  }
}
