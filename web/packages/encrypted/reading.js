const LISTED_MAX = 10_000;

/**
 * What a page cannot read, and why.
 *
 * @typedef {object} Unread
 * @property {boolean} wrongKey Nothing on the board can be read: it has another key.
 * @property {boolean} otherKey Only this client's own strokes can be read: others draw with another key, and do not see them.
 * @property {number} sealed Strokes that were encrypted with another key.
 * @property {number} plain Strokes that are not encrypted, for example of a program that does not know that it must.
 */

/** Counts the strokes that cannot be read. */
export class Reading {
  wrongKey = false;
  /** All that was on the board when it was opened is here. */
  isOpen = false;
  #changed;
  #reported = 'false,false,0,0'; // the last report as a text
  #hasRead = false; // something that others have drawn
  #hasReadOwn = false;
  #hasReadEarlier = false; // own strokes from before this page, or from after the board was open
  /** The origin, the seq and the channel of each stroke: some arrive several times. */
  #sealed = new Set();
  #plain = new Set();
  /** Those that were counted and then removed. A later subscription gets them again, and may close before their removal. */
  #removed = new Set();

  /** @param {(unread: Unread) => void} changed */
  constructor(changed) {
    this.#changed = changed;
  }

  /** For restore(), because nodes do not send the strokes again that are in the browser's copy of the board. */
  kept(channel) {
    const end = ` ${channel}`;
    const of = (list) => [...list].flatMap((place) => (place.endsWith(end) ? [place.slice(0, -end.length)] : []));
    return { hasRead: this.#hasRead, sealed: of(this.#sealed), plain: of(this.#plain) };
  }

  restore(channel, { hasRead, sealed, plain }) {
    this.#hasRead ||= hasRead;
    for (const place of sealed) this.#sealed.add(`${place} ${channel}`);
    for (const place of plain) this.#plain.add(`${place} ${channel}`);
    this.#report();
  }

  /** A stroke was read that others have drawn. */
  succeeded() {
    this.#hasRead = true;
    this.#report();
  }

  /** @param {boolean} isNew This page has drawn it before the board was open. Others may have begun the board with another key. */
  readOwn(isNew) {
    this.#hasReadOwn = true;
    this.#hasReadEarlier ||= !isNew;
  }

  /**
   * A stroke cannot be read.
   *
   * @param {string} channel
   * @param {string} origin
   * @param {number} seq
   * @param {boolean} isSealed
   */
  failed(channel, origin, seq, isSealed) {
    const list = isSealed ? this.#sealed : this.#plain;
    const place = `${origin} ${seq} ${channel}`;
    if (list.size < LISTED_MAX && !this.#removed.has(place)) list.add(place);
    this.#report();
  }

  /** @param {string} channel @param {Record<string, [number, number][]>} removes Numbers of strokes, by origin. */
  removed(channel, removes) {
    for (const list of [this.#sealed, this.#plain]) {
      for (const place of list) {
        const [origin, seq, name] = place.split(' ');
        const isNamed = removes[origin]?.some(([first, last]) => first <= Number(seq) && Number(seq) <= last);
        if (name !== channel || !isNamed) continue;
        list.delete(place);
        if (this.#removed.size < LISTED_MAX) this.#removed.add(place);
      }
    }
    this.#report();
  }

  /** The copy in this browser has another key. That counts until a node has sent the board. */
  copyFailed() {
    this.wrongKey = true;
    this.#report();
  }

  /**
   * Called when the node has sent what it has of the board.
   *
   * @param {boolean} isComplete False if strokes may follow that other nodes have.
   */
  opened(isComplete) {
    if (this.isOpen) return;
    this.isOpen = isComplete;
    this.wrongKey = this.#sealed.size > 0 && !this.#hasReadEarlier;
    this.#report(true);
  }

  /** Tells what has changed. Before the node has sent the board, nobody knows whose key is right. */
  #report(isSent = this.isOpen) {
    const differs = isSent && this.#sealed.size > 0 && !this.#hasRead;
    if (isSent) this.wrongKey = differs && (this.wrongKey || !this.#hasReadOwn);
    const otherKey = differs && !this.wrongKey;
    const unread = { wrongKey: this.wrongKey, otherKey, sealed: this.#sealed.size, plain: this.#plain.size };
    const text = Object.values(unread).join();
    if (text === this.#reported) return;
    this.#reported = text;
    this.#changed(unread);
  }
}
