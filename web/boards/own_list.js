// The list of what this browser has opened. It has only as many cards as the person has scrolled to, so its length costs nothing.
import { element, iconButton, setText } from '../common/dom.js';
import { readToken } from '../common/token.js';
import { cardOf, headingOf } from './cards.js';
import { confirmAction } from './dialog.js';
import { allEntries, changeEntry, idOf, removeEntry } from './entries.js';
import { findUnsaved, removeCopies } from './local_copies.js';
import { Search } from './search.js';

const CARDS_AT_ONCE = 48;

/** @typedef {import('./entries.js').Entry} Entry */

export class OwnList {
  /** @type {Entry[]} */
  entries = [];
  #list = element('ul', { className: 'cards' });
  #note = element('p', { className: 'note', role: 'status' });
  #more;
  #texts;
  #search = new Search([]);
  #query = '';
  /** @type {Entry[]} */
  #found = [];
  #read = '';
  /** @type {(entry: Entry) => boolean} */
  #isUnsaved;

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   */
  constructor(place, texts) {
    this.#texts = texts;
    const showMore = () => this.#addCards(CARDS_AT_ONCE);
    this.#more = element('button', { type: 'button', className: 'control more', hidden: true }, texts.more);
    this.#more.addEventListener('click', showMore);
    const watch = new IntersectionObserver(([{ isIntersecting }]) => isIntersecting && showMore(), {
      rootMargin: '600px',
    });
    watch.observe(this.#more);
    place.append(this.#note, this.#list, this.#more);
  }

  /** Reads the entries again: other tabs change them. */
  async refresh() {
    try {
      [this.entries, this.#isUnsaved] = await Promise.all([allEntries(), findUnsaved()]);
    } catch (error) {
      console.warn('inkmesh: the list cannot be read:', error);
      setText(this.#note, this.#texts.noList);
      return;
    }
    // A click that brings the window to the front must not lose its card.
    const read = JSON.stringify([this.entries, this.entries.map(this.#isUnsaved)]);
    if (read === this.#read) return;
    this.#read = read;
    this.#search = new Search(this.entries);
    this.#show(Math.max(this.#list.childElementCount, CARDS_AT_ONCE));
  }

  /** @param {string} query */
  filter(query) {
    this.#query = query;
    this.#show(CARDS_AT_ONCE);
  }

  /** @param {number} cards */
  #show(cards) {
    this.#found = this.#search.find(this.#query);
    this.#list.replaceChildren();
    this.#addCards(cards);
    const empty = this.entries.length > 0 ? this.#texts.nothingFound : this.#texts.nothingYet;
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
    const texts = this.#texts;
    /** @param {'pin' | 'forget'} name @param {() => Promise<void>} action */
    const acting = (name, action) => ({
      ariaLabel: `${texts[name]}: ${headingOf(entry, texts)}`,
      onclick: () => action().catch((error) => setText(this.#note, `${texts[name]}: ${error.message}`)),
    });
    const ariaPressed = String(entry.isPinned === true);
    const pin = iconButton('pin', texts.pin, { ariaPressed, ...acting('pin', () => this.#pin(entry)) });
    const forget = {
      className: 'control',
      title: texts.forgetQuestion,
      ...acting('forget', () => this.#forget(entry)),
    };
    const card = cardOf(entry, texts, [pin, element('button', forget, texts.forget)]);
    if (this.#isUnsaved(entry))
      card.querySelector('time').replaceWith(element('span', { className: 'warning' }, texts.notSaved));
    return card;
  }

  /** @param {Entry} entry */
  async #pin(entry) {
    await changeEntry(entry, (now) => now && { ...now, isPinned: !entry.isPinned });
    await this.refresh();
    const place = this.#found.findIndex((one) => idOf(one) === idOf(entry));
    this.#list.children[place]?.querySelector('button').focus();
  }

  /** @param {Entry} entry */
  async #forget(entry) {
    await this.refresh();
    const place = this.#found.findIndex((one) => idOf(one) === idOf(entry));
    const now = this.entries.find((one) => idOf(one) === idOf(entry));
    if (!now || !(await this.#confirm(now, this.#isUnsaved(now)))) return;
    await removeCopies(now);
    await removeEntry(now);
    await this.refresh();
    // The way here has put the token into this page's address.
    const isLastUse = now.token && !this.entries.some(({ token }) => token === now.token);
    if (isLastUse && readToken(location.hash) === now.token) location.replace('#');
    const next = this.#list.children[place] ?? this.#list.lastElementChild;
    (next?.querySelector('a') ?? document.getElementById('search')).focus();
  }

  /** @param {Entry} entry @param {boolean} isUnsaved @returns {Promise<boolean>} */
  #confirm(entry, isUnsaved) {
    const texts = this.#texts;
    const warnings = [isUnsaved && texts.forgetUnsaved, entry.key && texts.forgetKey].filter(Boolean);
    const subject = headingOf(entry, texts);
    return confirmAction(texts, {
      action: texts.forget,
      subject,
      text: texts.forgetQuestion,
      warnings,
      tone: 'danger',
    });
  }
}
