// All boards and texts of the cluster, page by page, for a token with the right admin on `*`. docs/apps/back_ends.md has the routes.
import { BOARD_PREFIX, boardOf } from '../common/address.js';
import { callNodes } from '../common/calls.js';
import { element, setText } from '../common/dom.js';
import { cardOf } from './cards.js';
import { ClusterTitles } from './cluster_titles.js';
import { idOf } from '../common/entries.js';

const PAGE_ENTRIES = 48;
const DESCRIBED_MAX = 10_000;

/** @typedef {import('../common/entries.js').Entry & {owner?: string}} Entry */
/** @typedef {{path: string, prefix: string, after?: string}} Position */

export class ClusterList {
  #list = element('ul', { className: 'cards' });
  #note = element('p', { className: 'note', role: 'status' });
  #more;
  #texts;
  #access;
  #own;
  #menu;
  #titles;
  /** What to do when a card comes into view. @type {WeakMap<Element, () => void>} */
  #whenSeen = new WeakMap();
  #watch = new IntersectionObserver((changes) => {
    for (const { target } of changes.filter(({ isIntersecting }) => isIntersecting)) {
      this.#watch.unobserve(target);
      this.#whenSeen.get(target)();
    }
  });
  /** The cards that have come into view, by the id in the cluster's list. The search finds their titles and owners. @type {Map<string, Entry>} */
  #described = new Map();
  /** The ids of those that the search has found. @type {Set<string>} */
  #found = new Set();
  /** The lists that have more. @type {Position[]} */
  #positions = [];
  #reading = new AbortController();

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {{token: string, stay: boolean}} access
   * @param {import('./own_list.js').OwnList} own It knows titles and keys, which the cluster's lists do not have.
   * @param {import('./card_menu.js').CardMenu} menu
   */
  constructor(place, texts, access, own, menu) {
    this.#menu = menu;
    this.#titles = new ClusterTitles(access.token);
    this.#texts = texts;
    this.#access = access;
    this.#own = own;
    this.#more = element('button', { type: 'button', className: 'control more', hidden: true }, texts.more);
    this.#more.addEventListener('click', () => void this.#showPage());
    place.append(element('h2', {}, texts.allDrawings), this.#list, this.#note, this.#more);
    place.hidden = false;
  }

  /** @param {string} query The beginning of a name, or a part of a title or owner that has been shown. */
  filter(query) {
    const prefix = query.trim();
    const boards = /^[\w.:-]{0,120}$/.test(prefix) ? [{ path: 'channels', prefix: BOARD_PREFIX + prefix }] : [];
    this.#positions = [...boards, { path: 'documents', prefix }];
    this.#watch.disconnect();
    this.#list.replaceChildren();
    const wanted = prefix.toLowerCase();
    const matches = (/** @type {Entry} */ { title, owner }) =>
      wanted && [title, owner].some((text) => text?.toLowerCase().includes(wanted));
    this.#found = new Set([...this.#described.keys()].filter((id) => matches(this.#described.get(id))));
    for (const id of this.#found) this.#addCard(id, this.#described.get(id));
    void this.#showPage();
  }

  async #showPage() {
    this.#reading.abort();
    const { signal } = (this.#reading = new AbortController());
    const wanted = this.#list.childElementCount + PAGE_ENTRIES;
    let isComplete = true;
    try {
      while (this.#positions.length > 0 && this.#list.childElementCount < wanted) {
        const page = await this.#read(this.#positions[0], signal);
        this.#add(page.entries);
        isComplete &&= page.complete;
        if (page.more) this.#positions[0].after = page.after;
        else this.#positions.shift();
      }
      const whole = this.#list.hasChildNodes() ? '' : this.#texts.nothingFound;
      setText(this.#note, isComplete ? whole : this.#texts.incomplete);
    } catch (error) {
      if (signal.aborted) return;
      setText(this.#note, `${this.#texts.cannotOpen}: ${error.message}`);
    }
    this.#more.hidden = this.#positions.length === 0;
  }

  /** @param {Position} position @param {AbortSignal} signal */
  async #read({ path, ...position }, signal) {
    const query = Object.entries({ ...position, limit: PAGE_ENTRIES }).filter(([, value]) => value);
    const encoded = query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
    const answer = await callNodes('GET', `${path}?${encoded}`, { token: this.#access.token, patienceMs: 0 });
    const page = await answer.json();
    signal.throwIfAborted();
    return page;
  }

  /** @param {{channel: string, room?: string | null, ts: number}[]} listed */
  #add(listed) {
    const known = new Map(this.#own.entries.map((entry) => [idOf(entry), entry]));
    for (const { channel, room, ts } of listed) {
      /** @type {Pick<import('../common/entries.js').Place, 'kind' | 'name'> | undefined} */
      const place = room === undefined ? boardOf(channel) : room && { kind: 'text', name: room };
      if (!place) continue; // no page has an address for it
      const entry = { ...known.get(idOf(place)), ...place, ...this.#access, addedAt: 0, changedAt: ts / 1_000 };
      if (!this.#found.has(idOf(place))) this.#addCard(idOf(place), entry);
    }
  }

  /** @param {string} id @param {Entry} listed */
  #addCard(id, listed) {
    const card = element('li', { className: 'card' });
    const show = (/** @type {typeof listed | undefined} */ entry) => {
      if (!entry) {
        this.#described.delete(id);
        return card.remove();
      }
      if (this.#described.has(id)) this.#described.set(id, entry);
      const focused = [...card.children].indexOf(document.activeElement);
      const openMenu = (/** @type {HTMLElement} */ button) => this.#menu.open(button, { entry, changed: show });
      card.replaceChildren(...cardOf({ ...entry, isPinned: false }, this.#texts, openMenu).children);
      return /** @type {HTMLElement | undefined} */ (card.children[focused])?.focus();
    };
    show(listed);
    this.#list.append(card);
    if (this.#found.has(id)) return;
    const describe = async () => {
      const facts = await this.#titles.describe(listed, () => card.isConnected);
      if (!facts) return;
      const entry = { ...listed, ...facts, title: facts.title || listed.title };
      if (this.#described.size < DESCRIBED_MAX) this.#described.set(id, entry);
      if (entry.owner || entry.title !== listed.title) show(entry);
    };
    this.#whenSeen.set(card, () => describe().catch((error) => console.warn('inkmesh: no title:', error)));
    this.#watch.observe(card);
  }
}
