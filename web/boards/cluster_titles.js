// The titles for an administrator's list, which has only names. It asks for one drawing at a time, and reads a bounded part of each.
import { Drawing } from '../client/drawing.js';
import { ownerOf } from '../common/session.js';
import { cleanTitle } from '../common/title.js';
import { isTitle } from './copy_plan.js';
import { idOf, placesOfDrawing } from './entries.js';
import { pathOf } from './links.js';
import { mergeList } from './list_merge.js';
import { readHistory, readList } from './list_sync.js';

/** Of 1,000 strokes or 512 KiB each. In a longer drawing, a later title may be missed. */
const PAGES_MAX = 4;
const TEXT_BYTES_MAX = 2 * 2 ** 20;
const OWNERS_MAX = 200;

/** @typedef {import('./entries.js').Place} Place */

export class ClusterTitles {
  #token;
  /** By owner, then by idOf(). @type {Map<string, Map<string, string>>} */
  #lists = new Map();
  /** @type {Promise<unknown>} */
  #reading = Promise.resolve();

  /** @param {string} token */
  constructor(token) {
    this.#token = token;
  }

  /**
   * @param {Place} place Not encrypted.
   * @param {() => boolean} isWanted Is asked when its turn has come.
   * @returns {Promise<string>} Empty if there is none.
   */
  titleOf(place, isWanted) {
    const read = async () => (isWanted() ? (await this.#listed(place)) || this.#stored(place) : '');
    return (this.#reading = this.#reading.then(read, read));
  }

  /** @param {Place} place */
  async #listed(place) {
    const owner = ownerOf(place.name);
    if (!owner) return undefined;
    if (!this.#lists.has(owner)) {
      if (this.#lists.size >= OWNERS_MAX) this.#lists.clear();
      const listed = mergeList(await readList(owner, this.#token), [], owner);
      this.#lists.set(owner, new Map(listed.map(({ merged }) => [idOf(merged), merged.title])));
    }
    return placesOfDrawing(place)
      .map((one) => this.#lists.get(owner).get(idOf(one)))
      .find(Boolean);
  }

  /** @param {Place} place */
  async #stored(place) {
    const token = this.#token;
    if (place.kind === 'text') return (await import('./edit_text.js')).readTitle({ ...place, token }, TEXT_BYTES_MAX);
    const drawing = new Drawing();
    drawing.add((await readHistory(pathOf(place), token, PAGES_MAX)).strokes);
    return cleanTitle(drawing.strokes.findLast(isTitle)?.data.title);
  }
}
