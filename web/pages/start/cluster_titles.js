// The titles and owners for an administrator's list, which has only names. It asks for one drawing at a time, and reads a bounded part of each.
import { Drawing } from '../../packages/client/drawing.js';
import { ownerOf } from '../common/session.js';
import { cleanTitle } from '../common/title.js';
import { isTitle } from '../list/copy_plan.js';
import { idOf, placesOfDrawing } from '../common/entries.js';
import { pathOf } from '../list/links.js';
import { mergeList } from '../list/list_merge.js';
import { readHistory, readList } from '../list/list_sync.js';

/** Of 1,000 strokes or 512 KiB each. In a longer drawing, a later title may be missed. */
const PAGES_MAX = 4;
const TEXT_BYTES_MAX = 2 * 2 ** 20;
const OWNERS_MAX = 200;

/** @typedef {import('../common/entries.js').Place} Place */

export class ClusterTitles {
  #token;
  /** By prefix. `titles`: by idOf(). @type {Map<string, {owner?: string, titles: Map<string, string>}>} */
  #lists = new Map();
  /** @type {Promise<unknown>} */
  #reading = Promise.resolve();

  /** @param {string} token */
  constructor(token) {
    this.#token = token;
  }

  /**
   * @param {Place} place
   * @param {() => boolean} isWanted Is asked when its turn has come.
   * @returns {Promise<{kind: Place['kind'], title: string, owner?: string} | undefined>} `kind`: `pad` if the owner has opened the
   *     drawing only as a pad. `title`: empty if there is none, or it is encrypted.
   */
  describe(place, isWanted) {
    const read = async () => {
      if (!isWanted()) return undefined;
      const { owner, titles } = await this.#listOf(ownerOf(place.name));
      const listed = placesOfDrawing(place).filter((one) => titles.has(idOf(one)));
      const title = listed.map((one) => titles.get(idOf(one))).find(Boolean) ?? (await this.#stored(place));
      return { kind: (listed[0] ?? place).kind, title, owner };
    };
    return (this.#reading = this.#reading.then(read, read));
  }

  /** @param {string | undefined} prefix */
  async #listOf(prefix) {
    if (!prefix) return { owner: undefined, titles: new Map() };
    if (!this.#lists.has(prefix)) {
      if (this.#lists.size >= OWNERS_MAX) this.#lists.clear();
      const strokes = await readList(prefix, this.#token);
      const titles = new Map(mergeList(strokes, [], prefix).map(({ merged }) => [idOf(merged), merged.title]));
      this.#lists.set(prefix, { owner: strokes.find(({ user }) => user)?.user, titles });
    }
    return this.#lists.get(prefix);
  }

  /** @param {Place} place */
  async #stored(place) {
    const token = this.#token;
    if (place.kind === 'encrypted') return '';
    if (place.kind === 'text')
      return (await import('../list/edit_text.js')).readTitle({ ...place, token }, TEXT_BYTES_MAX);
    const drawing = new Drawing();
    drawing.add((await readHistory(pathOf(place), token, PAGES_MAX)).strokes);
    return cleanTitle(drawing.strokes.findLast(isTitle)?.data.title);
  }
}
