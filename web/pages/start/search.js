// Which entries the start page shows, and in which order.
import { isGenerated } from '../common/address.js';

/** @typedef {import('../common/entries.js').Entry} Entry */

/** Without case and accents. @param {string} text */
const fold = (text) => text.normalize('NFKD').replace(/\p{M}/gu, '').toUpperCase();

/** @param {Entry} entry In milliseconds since 1970. */
export const timeOf = ({ changedAt, addedAt }) => changedAt ?? addedAt;

/** "New" was tried and left. The entry stays, because its link may have been shared. @param {Entry} entry */
const isBlank = ({ name, title, words, changedAt }) => isGenerated(name) && !title && !words && !changedAt;

export class Search {
  #indexed;

  /** @param {Entry[]} entries */
  constructor(entries) {
    const rank = (/** @type {Entry} */ entry) => (entry.isPinned ? 2 : Number(!isBlank(entry)));
    const sorted = [...entries].sort((a, b) => rank(b) - rank(a) || timeOf(b) - timeOf(a));
    this.#indexed = sorted.map((entry) => {
      const { title = '', name, words = '' } = entry;
      const heading = fold(`${title} ${isGenerated(name) ? '' : name}`);
      return { entry, heading, all: `${heading} ${fold(words)}` };
    });
  }

  /** @param {Entry} entry @param {string} words Of its content. */
  addWords(entry, words) {
    this.#indexed.find((one) => one.entry === entry).all += ` ${fold(words)}`;
  }

  /**
   * The entries that have all words of the query: pinned ones first, blank ones last, otherwise by their last change. Those with
   * the words in their title or name come before those with the words in their content.
   *
   * @param {string} query
   * @returns {Entry[]}
   */
  find(query) {
    const words = fold(query).split(/\s+/);
    const hasAll = (/** @type {string} */ text) => words.every((word) => text.includes(word));
    const byHeading = this.#indexed.filter(({ heading }) => hasAll(heading));
    const byContent = this.#indexed.filter(({ heading, all }) => !hasAll(heading) && hasAll(all));
    return [...byHeading, ...byContent].map(({ entry }) => entry);
  }
}
