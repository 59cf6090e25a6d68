// The cards of one user's entries. It has only as many cards as the person has scrolled to, so its length costs nothing.
import { element, setText } from '../common/dom.js';
import { cardOf } from './cards.js';
import { idOf } from '../common/entries.js';
import { Search } from './search.js';
import { currentSketch } from './sketches.js';

const CARDS_AT_ONCE = 48;

/** @typedef {import('../common/entries.js').Entry} Entry */

export class OwnList {
  /** @type {Entry[]} */
  entries = [];
  #list = element('ul', { className: 'cards' });
  #note = element('p', { className: 'note', role: 'status' });
  #more;
  #texts;
  #menu;
  #user = '';
  #search = new Search([]);
  #query = '';
  /** The entries whose sketches are in the search, or on their way. @type {Entry[] | undefined} */
  #sketched;
  /** @type {Entry[]} */
  #found = [];
  #shown = '';
  #whenEmpty = '';
  /** @type {(entry: Entry) => boolean} */
  #isUnsaved;

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {import('./card_menu.js').CardMenu} menu
   */
  constructor(place, texts, menu) {
    this.#texts = texts;
    this.#menu = menu;
    const showMore = () => this.#addCards(CARDS_AT_ONCE);
    this.#more = element('button', { type: 'button', className: 'control more', hidden: true }, texts.more);
    this.#more.addEventListener('click', showMore);
    const watch = new IntersectionObserver(([{ isIntersecting }]) => isIntersecting && showMore(), {
      rootMargin: '600px',
    });
    watch.observe(this.#more);
    place.append(this.#note, this.#list, this.#more);
  }

  /**
   * @param {string} user
   * @param {Entry[]} entries
   * @param {(entry: Entry) => boolean} isUnsaved
   * @param {string} [whenEmpty] What it says without entries.
   */
  show(user, entries, isUnsaved, whenEmpty = '') {
    // A click that brings the window to the front must not lose its card.
    const shown = JSON.stringify([user, entries, entries.map(isUnsaved), entries.length === 0 && whenEmpty]);
    if (shown === this.#shown) return;
    [this.#shown, this.#user, this.entries, this.#isUnsaved, this.#whenEmpty] = [
      shown,
      user,
      entries,
      isUnsaved,
      whenEmpty,
    ];
    this.#search = new Search(entries);
    void this.#searchSketches();

    const focused = document.activeElement;
    const before = [...this.#list.children].findIndex((card) => card.contains(focused));
    const id = before >= 0 && idOf(this.#found[before]);
    this.#showFound(Math.max(this.#list.childElementCount, CARDS_AT_ONCE));
    if (!id) return;
    // The focus follows its card, or goes to the card that has taken its place.
    const { children, lastElementChild } = this.#list;
    const card = children[this.#found.findIndex((entry) => idOf(entry) === id)] ?? children[before] ?? lastElementChild;
    /** @type {HTMLElement} */ (
      card?.querySelector(focused.localName) ?? document.querySelector('#new a[href]')
    )?.focus();
  }

  /** @param {string} query */
  filter(query) {
    this.#query = query;
    this.#showFound(CARDS_AT_ONCE);
    void this.#searchSketches();
  }

  /** This device has no words of what it has never opened. The first search reads them from the nodes. */
  async #searchSketches() {
    const { entries } = this;
    if (!this.#query || !this.#user || this.#sketched === entries) return;
    this.#sketched = entries;
    const isWanted = () => entries === this.entries;
    for (const entry of entries.filter(({ kind, words }) => !words && (kind === 'board' || kind === 'text'))) {
      const sketch = await currentSketch(entry, this.#user, isWanted);
      if (!isWanted()) return;
      this.#search.addWords(entry, sketch?.words ?? '');
      if (this.#search.find(this.#query).length !== this.#found.length) this.#showFound(CARDS_AT_ONCE);
    }
  }

  /** @param {number} cards */
  #showFound(cards) {
    this.#found = this.#search.find(this.#query);
    this.#list.replaceChildren();
    this.#addCards(cards);
    const empty = this.entries.length > 0 ? this.#texts.nothingFound : this.#whenEmpty;
    setText(this.#note, this.#found.length > 0 ? '' : empty);
  }

  /** @param {number} count */
  #addCards(count) {
    const from = this.#list.childElementCount;
    this.#list.append(...this.#found.slice(from, from + count).map((entry) => this.#cardOf(entry)));
    this.#more.hidden = from + count >= this.#found.length;
  }

  /** @param {Entry} entry */
  #cardOf(entry) {
    const user = this.#user;
    const card = cardOf(entry, this.#texts, (button) => this.#menu.open(button, { entry, user }), user);
    if (this.#isUnsaved(entry))
      card.querySelector('time').replaceWith(element('span', { className: 'warning' }, this.#texts.notSaved));
    return card;
  }
}
