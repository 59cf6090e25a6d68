// Images. Excalidraw gives each an id. Nodes store its bytes under their hash, and a stroke `{f: {id, hash}}` joins the two.
import { UnsentImages } from './unsent_images.js';

const RETRY_MS = 5_000; // after an image's first failure; doubled after each retry that fails
const RETRY_MS_MAX = 5 * 60_000; // some networks never let a large image through
const FULL_RETRY_MS_MAX = 10_000; // somebody may be making room, and watching for the result

/**
 * @typedef {object} ImageFile As Excalidraw has it.
 * @property {string} id
 * @property {string} dataURL
 * @property {string} mimeType
 * @property {number} created
 *
 * Refused ones are not sent again before the page is loaded again. `reason`: why.
 * `isKept`: the browser's database has it. `full`: why there was no room for it. `isShown`: an editor has shown it. `isDoubtful`: its
 * stroke may have waited for room. Meanwhile no stroke named its file, so "Make room" may have deleted the file.
 *
 * @typedef {import('./unsent_images.js').UnsentImage & {state: 'unsent' | 'published' | 'checking' | 'refused', reason?: string,
 *     isKept?: boolean, full?: {limit?: number}, isShown?: boolean, isDoubtful?: boolean, isLost?: boolean, isSent?: boolean}} OwnImage
 *
 * @typedef {import('./unsent_images.js').Seal} Seal
 */

/** Sends images that were inserted here, and fetches those of others. Unsent ones are kept in the browser. */
export class Images {
  #drawing;
  #onNews;
  /** The owner of `#own`. */
  #owner;
  /** When her images were last restored, the owner was a guess. */
  #wasGuess = false;
  /** Images without a stroke, by id. @type {Map<string, OwnImage>} */
  #own = new Map();
  /** The same for each person who has left since the page was loaded. @type {Map<string, Map<string, OwnImage>>} */
  #away = new Map();
  /** By the id of an element: the unsent image for which it was made. @type {Map<string, OwnImage>} */
  #madeFor = new Map();
  #unwatch;
  /** All images that the editor has had: it loses them when a file is opened, and when it is unmounted. @type {Map<string, ImageFile>} */
  #known = new Map();
  /** Why an image that the editor shows is refused. @type {string | undefined} */
  error;
  /** The length of the latest pause. */
  #retryMs = RETRY_MS;
  /** @type {Set<string>} Ids of images that have had to wait for a retry. */
  #delayed = new Set();
  /** @type {Set<string>} Ids of images that were requested since the last failure. */
  #requested = new Set();
  /** @type {UnsentImages | undefined} */
  #database;
  #isSending = false;
  /** An upload has found no room since the last pause. */
  #isRefused = false;
  #retry;
  #isClosed = false;

  /**
   * @param {import('inkmesh-client').Editor} drawing
   * @param {() => void} onNews Called when load() should be called again.
   * @param {Partial<Seal>} [layer]
   */
  constructor(drawing, onNews, layer) {
    this.#drawing = drawing;
    this.#onNews = onNews;
    this.#database = new UnsentImages(drawing.channel, layer, () => this.#keepAgain());
    this.#owner = this.#currentOwner;
    this.#unwatch = drawing.client.on('state', () => this.#followOwner());
    void this.#restore();
  }

  /** The number of images that others do not have yet. */
  get waiting() {
    return [...this.#own.values()].filter(({ state }) => state !== 'refused').length;
  }

  /** Set while an image waits for room. @returns {{limit?: number} | undefined} */
  get full() {
    return [...this.#own.values()].find(({ full }) => full)?.full;
  }

  /** The ids of images that a reload would lose. */
  get unkept() {
    return [...this.#own].filter(([, { state, isKept }]) => state === 'unsent' && !isKept).map(([id]) => id);
  }

  /** The person to whom new images belong. @returns {string | undefined} */
  get #currentOwner() {
    return /** @type {any} */ (this.#drawing.client)._owner?.id;
  }

  get #isGuess() {
    return Boolean(/** @type {any} */ (this.#drawing.client)._owner?.isGuess);
  }

  /** The images of the last person wait for her return. Those of nobody in particular become the next person's. */
  #followOwner() {
    const [last, owner] = [this.#owner, this.#currentOwner];
    if (this.#isClosed) return;
    if (owner === last && this.#wasGuess && !this.#isGuess) void this.#restore();
    if (owner === last) return;
    this.#owner = owner;
    if (last === undefined) for (const image of this.#own.values()) this.#adopt(image);
    else {
      this.#away.set(last, this.#own);
      this.#own = new Map();
      this.error = undefined;
    }
    for (const [id, image] of this.#away.get(owner) ?? []) this.#own.set(id, image);
    this.#away.delete(owner);
    void this.#restore();
  }

  /** Images from before a reload. */
  async #restore() {
    const owner = this.#owner;
    // An editor never forgets an image, so it gets none of a person who may have left.
    const isGuess = (this.#wasGuess = this.#isGuess);
    try {
      const images = (await this.#database?.load((one) => one === undefined || (one === owner && !isGuess))) ?? [];
      if (owner !== this.#owner) return;
      for (const kept of images) {
        const { id } = kept.file;
        if (!this.#own.has(id)) this.#own.set(id, { ...kept, state: 'unsent', isKept: true, isDoubtful: true });
        if (kept.owner !== owner) this.#adopt(this.#own.get(id));
      }
    } catch {
      this.#database = undefined; // private windows have none: unsent images last as long as the page
    }
    this.#onNews();
  }

  /** @param {OwnImage} image Has a record without an owner. */
  #adopt(image) {
    image.owner = this.#owner;
    this.#write(image, (database) => database.remove({ file: image.file }));
  }

  /**
   * Takes the images that were inserted here.
   *
   * @param {readonly object[]} elements Those that the editor shows. It may have further images, of a board that was open before.
   * @param {Record<string, ImageFile>} files
   * @param {Map<string, string>} stored The hashes of stored images, by id.
   * @param {(element: any) => boolean} [isCurrent] Whether an element is still on the board.
   */
  keep(elements, files, stored, isCurrent = () => true) {
    this.#followOwner();
    let isNews = false;
    for (const element of elements) {
      const { fileId: id, isDeleted } = element;
      if (!id || isDeleted) continue;
      if (!Object.hasOwn(files, id)) {
        isNews ||= this.#known.has(id);
        continue;
      }
      this.#known.set(id, files[id]);
      const made = this.#madeFor.get(element.id);
      // The editor still has the images of the last person, and nodes may have their shapes.
      if (stored.has(id) || (made?.file.id === id && made.owner !== this.#owner)) continue;
      if (!this.#own.has(id) && isCurrent(element)) {
        this.#own.set(id, { file: files[id], owner: this.#owner, state: 'unsent' });
        this.#write(this.#own.get(id));
        isNews = true;
      }
      if (this.#own.has(id)) this.#madeFor.set(element.id, this.#own.get(id));
    }
    if (isNews) this.#onNews();
  }

  /** @param {OwnImage} image @param {(database: UnsentImages) => Promise<void>} [afterwards] */
  #write(image, afterwards) {
    image.isKept = false;
    this.#inDatabase(async (database) => {
      await database.put(image, () => !image.isSent);
      image.isKept = true;
      await afterwards?.(database);
    });
  }

  #keepAgain() {
    if (this.#isClosed) return;
    for (const images of [this.#own, ...this.#away.values()]) for (const image of images.values()) this.#write(image);
  }

  /**
   * Sends what is unsent, and gives the editor the images that it shows and does not have.
   *
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
   * @param {Map<string, string>} stored The hashes of stored images, by id.
   */
  load(api, stored) {
    this.#followOwner();
    const elements = /** @type {readonly any[]} */ (api.getSceneElements());
    const shown = new Set(elements.map(({ fileId }) => fileId));
    for (const [id, image] of this.#own) {
      this.#known.set(id, image.file);
      image.isShown ||= shown.has(id);
      if (stored.has(id) && !image.isLost) {
        if (image.isDoubtful) void this.#check(id, stored.get(id));
        else this.#forget(image);
      } else if (image.full && image.isShown && !shown.has(id)) this.#forget(image); // erased, so it needs no room
    }
    void this.#send();
    this.error = elements.map(({ fileId }) => this.#own.get(fileId)?.reason).find(Boolean);
    const present = api.getFiles();
    const missing = new Set(elements.map(({ fileId }) => fileId).filter((id) => id && !present[id]));
    const known = [...missing].filter((id) => this.#known.has(id));
    if (known.length > 0) api.addFiles(/** @type {any} */ (known.map((id) => this.#known.get(id))));
    for (const id of missing) if (!this.#known.has(id) && stored.has(id)) void this.#fetch(id, stored.get(id));
  }

  /** The drawing's publishes wait for room. */
  delayed() {
    for (const image of this.#own.values()) image.isDoubtful ||= image.state === 'published';
  }

  /** @param {OwnImage} image */
  #forget(image) {
    image.isSent = true;
    (this.#away.get(image.owner) ?? this.#own).delete(image.file.id);
    for (const [element, made] of this.#madeFor) if (made === image) this.#madeFor.delete(element);
    this.#inDatabase((database) => database.remove(image));
  }

  /** Sends an own image again if the nodes have its stroke, but not its file. */
  async #check(id, hash) {
    const image = this.#own.get(id);
    if (image.state === 'checking') return;
    image.state = 'checking';
    const { client, channel } = this.#drawing;
    const error = await client.download(channel, hash).then(
      () => undefined,
      (reason) => reason,
    );
    if (error) Object.assign(image, { state: 'unsent', isLost: true });
    else this.#forget(image);
    this.#onNews();
  }

  async #fetch(id, hash) {
    if (this.#requested.has(id)) return;
    this.#requested.add(id);
    try {
      const blob = await this.#drawing.client.download(this.#drawing.channel, hash);
      this.#known.set(id, { id, dataURL: await dataUrlOf(blob), mimeType: blob.type, created: Date.now() });
      this.#onNews();
    } catch (error) {
      console.warn(`inkmesh: image ${id} cannot be loaded:`, error);
      this.#tryLater(id);
    }
  }

  async #send() {
    if (this.#isSending) return;
    this.#isSending = true;
    const { client, channel } = this.#drawing;
    const unsent = [...this.#own.values()].filter(({ state }) => state === 'unsent');
    const isOwn = (/** @type {OwnImage} */ image) => [undefined, this.#currentOwner].includes(image.owner);
    // The smallest first: when one finds no room, the larger ones need not be sent.
    for (const image of unsent.sort((a, b) => a.file.dataURL.length - b.file.dataURL.length)) {
      if (!isOwn(image)) break;
      if (this.#isRefused) {
        image.full ??= this.full;
        continue;
      }
      try {
        const hash = await client.upload(channel, blobOf(image.file.dataURL));
        if (!isOwn(image)) break;
        Object.assign(image, { state: 'published', full: undefined, isLost: false, isDoubtful: false });
        client.publish(channel, { f: { id: image.file.id, hash } });
      } catch (error) {
        console.warn('inkmesh: an image cannot be sent:', error);
        if (error.trouble === 'storage_full') {
          image.full = { limit: error.limit };
          this.#isRefused = true;
          this.#onNews();
        }
        if (error.code === 'unavailable' || !isOwn(image)) continue;
        image.full = undefined;
        image.state = 'refused';
        image.reason = `An image cannot be stored: ${error.message}`;
        this.#onNews();
      }
    }
    this.#isSending = false;
    for (const [id, { state }] of this.#own) if (state === 'unsent') this.#tryLater(id);
  }

  /**
   * After a while, calls load() again, and repeats the writes to the database that have failed.
   *
   * @param {string} id The image that waits. A new one restarts the backoff, so it never inherits the long pause of another.
   */
  #tryLater(id) {
    const most = this.#isRefused ? FULL_RETRY_MS_MAX : RETRY_MS_MAX;
    const pauseMs = this.#delayed.has(id) ? Math.min(2 * this.#retryMs, most) : RETRY_MS;
    this.#delayed.add(id);
    if (this.#isClosed || (this.#retry && this.#retryMs <= pauseMs)) return;
    this.#retryMs = pauseMs;
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      this.#isRefused = false;
      this.#requested.clear();
      for (const id of this.unkept) this.#write(this.#own.get(id));
      this.#onNews();
    }, pauseMs);
  }

  /** @param {(database: UnsentImages) => Promise<void>} change */
  #inDatabase(change) {
    if (this.#database) change(this.#database).catch((error) => console.warn('inkmesh: images are not kept:', error));
  }

  close() {
    this.#isClosed = true;
    this.#unwatch();
    clearTimeout(this.#retry);
  }
}

function dataUrlOf(blob) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result);
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(blob);
  });
}

/** The content of a `data:` address. A page's Content-Security-Policy may forbid to fetch it. */
export function blobOf(dataURL) {
  const [, type, base64, content] = /^data:([^,]*?)(;base64)?,(.*)$/s.exec(dataURL) ?? [];
  if (content === undefined) throw new Error('this is no data: address');
  const text = decodeURIComponent(content.replace(/%(?![\da-f]{2})/gi, '%25')); // as in an SVG with `width="100%"`
  const bytes = base64
    ? Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
    : new TextEncoder().encode(text);
  return new Blob([bytes], { type });
}
