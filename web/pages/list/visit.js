// Keeps the start page's entry for an open board, pad or text up to date.
import { belongsTo } from '../common/address.js';
import { hasExpired, readClaims } from '../common/token.js';
import {
  WORDS_LENGTH_MAX,
  askForLastingStorage,
  changeEntry,
  currentUser,
  keepThumbnail,
  noteDeleted,
  removeEntry,
  withLink,
  withTitle,
} from '../common/entries.js';
import { isRefused, syncList } from './list_sync.js';

/** The longest side of a thumbnail, in pixels. */
export const THUMBNAIL_PX = 400;
const PREVIEW_MS = 700; // after a change. A tab that is closed has no time for it
const PREVIEW_SHARE = 50; // painting takes time from the person who draws, so the next one is so many times later
const LISTED_MS = 5 * 60_000; // while she draws, her other devices learn the time of the last change this often

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 * @typedef {{canvas?: HTMLCanvasElement, photos?: HTMLCanvasElement, words?: string}} Preview `photos`: the parts of `canvas` that show photos.
 */

/**
 * Whether an entry's token is better than that of a link: it still works, and allows more or lasts longer.
 *
 * @param {Entry} entry
 * @param {string | undefined} token
 * @param {boolean} mayWrite With that token.
 */
function hasBetterToken(entry, token, mayWrite) {
  if (!entry.token || entry.token === token || entry.mayWrite === undefined || hasExpired(entry.token)) return false;
  if (!token) return true;
  const [kept, given] = [entry.token, token].map(readClaims);
  return entry.mayWrite === mayWrite ? kept.sub === given.sub && kept.exp > given.exp : entry.mayWrite;
}

/** Firefox with `resistFingerprinting` returns noise for the pixels of a canvas. Other browsers change only their lowest bits. */
function canReadCanvas() {
  const context = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  context.fillStyle = '#4080c0';
  context.fillRect(0, 0, 4, 4);
  return context.getImageData(0, 0, 4, 4).data.every((byte, i) => Math.abs(byte - [64, 128, 192, 255][i % 4]) <= 8);
}

export class Visit {
  /** The entry as it was before this visit. @type {Promise<Entry | undefined>} */
  before;
  /** Makes a preview of the content. The page sets it. @type {() => Preview | Promise<Preview>} */
  preview = () => ({});
  /** Whether the browser has refused to store the entry. It is known once `before` is. */
  isUnkept = false;
  #place;
  /** The page keeps writing to this person's entries if another tab signs in as somebody else. */
  #user = currentUser();
  /** What this visit has stored. @type {import('../common/entries.js').Facts} */
  #noted = {};
  #changedAt = 0;
  #listedChangedAt = 0;
  #previewMs = PREVIEW_MS;
  /** @type {boolean | undefined} */
  #isUnsaved;
  #isOver = false;
  #isShut = false; // what the page shows is not the drawing
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {Promise<unknown>} */
  #writing = Promise.resolve();

  /**
   * Adds the entry at once, so that a board that is begun without a network is not lost with its tab.
   *
   * @param {import('../common/entries.js').Place} given
   */
  constructor(given) {
    // Her own boards open with the token of her session, so neither renewing it nor resetting a link breaks their cards.
    const place = belongsTo(given, this.#user) ? { ...given, token: undefined } : given;
    this.#place = place;
    /** @type {Entry | undefined} */
    let before;
    const add = (/** @type {Entry | undefined} */ entry) => {
      before = entry;
      if (!entry) return { ...place, addedAt: Date.now() };
      return place.key && !entry.key ? { ...entry, key: place.key } : entry; // an entry from her list has no key
    };
    let isKept = false;
    this.before = this.#write(() => changeEntry(place, add, this.#user).then(() => (isKept = true))).then(() => {
      this.isUnkept = !isKept;
      return before;
    });
    document.addEventListener('visibilitychange', () => document.hidden && void this.flush());
  }

  /**
   * A node has accepted the link, so its token replaces a worse one.
   *
   * @param {boolean} mayWrite
   */
  opened(mayWrite) {
    if (this.#noted.mayWrite === mayWrite && !this.#isShut) return;
    const isFirst = this.#noted.mayWrite === undefined;
    this.#noted.mayWrite = mayWrite;
    this.#isShut = false;
    this.#keepToken(mayWrite).catch((error) => console.warn("inkmesh: the entry's token is not checked:", error));
    if (!isFirst) return;
    const { title } = this.#noted;
    if (title !== undefined) this.#change((entry) => withTitle(entry, title));
    this.#list();
    this.changed(0);
    // Not at each visit, because Firefox asks the person.
    void this.before.then((entry) => entry ?? askForLastingStorage());
  }

  /** A token that seems better may have been reset since its last use, so a node is asked. @param {boolean} mayWrite */
  async #keepToken(mayWrite) {
    const { token, stay } = this.#place;
    /** @type {string | undefined} */
    let better;
    this.#change((entry) => {
      better = hasBetterToken(entry, token, mayWrite) ? entry.token : undefined;
      return withLink(entry, better ? {} : { token, stay, mayWrite });
    });
    await this.#writing;
    if (better && (await isRefused(this.#place, better, 'unauthorized'))) {
      this.#change((entry) => (entry.token === better ? withLink(entry, { token, stay, mayWrite }) : entry));
      this.#list();
    }
  }

  /** The link does not open the drawing. A link that never has leaves no entry, and does not spoil that of a better one. */
  refused() {
    if (this.#isShut) return;
    this.#isShut = true;
    const { token, key } = this.#place;
    void this.#write(async () => {
      let isSame = false;
      /** @param {Entry | undefined} entry */
      const shut = (entry) => {
        isSame = entry !== undefined && entry.token === token && entry.key === key;
        return isSame ? { ...entry, mayWrite: undefined, ...(token && { words: undefined }) } : undefined;
      };
      await changeEntry(this.#place, shut, this.#user);
      // The card of a link that was taken back shows no content either.
      if (isSame && token) await keepThumbnail(this.#place, [], this.#user);
    });
    if (this.#noted.mayWrite === undefined && this.#changedAt === 0) this.withdraw();
  }

  /** Removes the entry, or its key, if this visit has added it. */
  withdraw() {
    const place = this.#place;
    const withoutKey = (/** @type {Entry | undefined} */ entry) => entry && { ...entry, key: undefined };
    void this.#write(async () => {
      const before = await this.before;
      if (!before) await removeEntry(place, this.#user);
      else if (place.key && !before.key) await changeEntry(place, withoutKey, this.#user);
    });
  }

  /** The drawing was deleted for everybody. */
  deleted() {
    if (this.#isShut) return;
    this.#isShut = true;
    void this.#write(() => noteDeleted(this.#place, this.#user));
    this.#list();
  }

  /** @param {import('../common/entries.js').Facts} facts */
  note(facts) {
    if (this.#isShut || Object.entries(facts).every(([name, value]) => this.#noted[name] === value)) return;
    const { title, ...others } = facts;
    // The first title may come from an old local copy. It replaces a known title only once a node has answered.
    const mayBeOld = this.#noted.title === undefined && this.#noted.mayWrite === undefined;
    Object.assign(this.#noted, facts);
    this.#change((entry) => {
      const keepsTitle = title === undefined || (mayBeOld && entry.titledAt);
      return { ...(keepsTitle ? entry : withTitle(entry, title)), ...others };
    });
    if (this.#noted.mayWrite !== undefined) this.#list();
  }

  /** @param {string} database The copy of a text. @param {boolean} isUnsaved */
  noteUnsaved(database, isUnsaved) {
    if (this.#isUnsaved === isUnsaved) return;
    this.#isUnsaved = isUnsaved;
    this.#change((entry) => ({ ...entry, unsaved: { ...entry.unsaved, [database]: isUnsaved } }));
  }

  /** @param {string} database Another copy of the text, which was deleted. */
  forgetCopy(database) {
    this.#change((entry) => {
      const { [database]: _, ...unsaved } = entry.unsaved ?? {};
      return { ...entry, unsaved };
    });
  }

  /** @param {number} at When the content changed, in milliseconds since 1970. 0 if that is unknown. */
  changed(at) {
    this.#changedAt = Math.max(this.#changedAt, at);
    this.#timer ??= setTimeout(() => this.flush(), this.#previewMs);
  }

  /** Stores the time and the preview of the last change now. Never rejects. */
  flush() {
    const isDue = this.#timer !== undefined && !this.#isShut;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (!isDue) return this.#writing;
    const at = this.#changedAt;
    if (at > 0) this.#change((entry) => ({ ...entry, changedAt: Math.max(entry.changedAt ?? 0, at) }));
    // Every key opens an empty board. Only one that has read or written something replaces another.
    if (at > 0 && this.#noted.mayWrite !== undefined) this.#change((entry) => ({ ...entry, key: this.#place.key }));
    if (at > this.#listedChangedAt + LISTED_MS && this.#noted.mayWrite !== undefined) {
      this.#listedChangedAt = at;
      this.#list();
    }
    // Without a connection the page may be empty only because this browser has no copy.
    if (at === 0 && this.#noted.mayWrite === undefined) return this.#writing;
    return this.#write(async () => {
      const began = performance.now();
      const { canvas, photos, words = '' } = await this.preview();
      const readable = canvas && canReadCanvas() ? [canvas, photos] : [];
      const layers = readable.filter(Boolean).map((layer) => layer.toDataURL('image/webp', 0.7));
      this.#previewMs = Math.min(Math.max(PREVIEW_MS, PREVIEW_SHARE * (performance.now() - began)), 30_000);
      const line = words.replace(/\s+/g, ' ').trim().slice(0, WORDS_LENGTH_MAX);
      await changeEntry(this.#place, (entry) => entry && { ...entry, words: line }, this.#user);
      await keepThumbnail(this.#place, layers, this.#user);
    });
  }

  /** Stores nothing more. @returns {Promise<unknown>} Settles when the writes that have begun are finished. */
  end() {
    this.#isOver = true;
    return this.#writing;
  }

  /** An entry that was forgotten in another tab stays forgotten. @param {(entry: Entry) => Entry} change */
  #change(change) {
    void this.#write(() => changeEntry(this.#place, (entry) => entry && change(entry), this.#user));
  }

  /** Brings the list of the person who is signed in up to date with what was written so far. After a failure, her next page does that. */
  #list() {
    if (!this.#user || this.#isOver) return;
    this.#writing
      .then(() => syncList(this.#user))
      .catch((error) => console.warn('inkmesh: the list on the nodes is not updated:', error));
  }

  /** @param {() => Promise<unknown>} step Runs after the steps before it. */
  #write(step) {
    if (this.#isOver) return this.#writing;
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: the start page is not updated:', error);
    return (this.#writing = this.#writing.then(step).catch(warn));
  }
}
