// All boards and texts of the cluster, page by page, for a token with the right admin on `*`. docs/apps/back_ends.md has the routes.
import { BOARD_PREFIX, boardOf, homeAddress } from '../common/address.js';
import { element, setText } from '../common/dom.js';
import { cardOf } from './cards.js';
import { idOf } from './entries.js';

const PAGE_ENTRIES = 48;

/** @typedef {{path: string, prefix: string, after?: string}} Position */

export class ClusterList {
  #list = element('ul', { className: 'cards' });
  #note = element('p', { className: 'note', role: 'status' });
  #more;
  #texts;
  #access;
  #own;
  /** The lists that have more. @type {Position[]} */
  #positions = [];
  #reading = new AbortController();

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {{token: string, stay: boolean}} access
   * @param {import('./own_list.js').OwnList} own It knows titles and keys, which the cluster's lists do not have.
   */
  constructor(place, texts, access, own) {
    this.#texts = texts;
    this.#access = access;
    this.#own = own;
    this.#more = element('button', { type: 'button', className: 'control more', hidden: true }, texts.more);
    this.#more.addEventListener('click', () => void this.#showPage());
    place.append(element('h2', {}, texts.allDrawings), this.#list, this.#note, this.#more);
    place.hidden = false;
  }

  /** @param {string} query The beginning of a name. */
  filter(query) {
    const prefix = query.trim();
    const boards = /^[\w.:-]{0,120}$/.test(prefix) ? [{ path: 'channels', prefix: BOARD_PREFIX + prefix }] : [];
    this.#positions = [...boards, { path: 'documents', prefix }];
    this.#list.replaceChildren();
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
    const headers = { authorization: `Bearer ${this.#access.token}` };
    const answer = await fetch(`${homeAddress()}${path}?${encoded}`, { headers, signal });
    const page = await answer.json();
    signal.throwIfAborted();
    if (!answer.ok) throw new Error(page.message);
    return page;
  }

  /** @param {{channel: string, room?: string | null, ts: number}[]} listed */
  #add(listed) {
    const known = new Map(this.#own.entries.map((entry) => [idOf(entry), entry]));
    for (const { channel, room, ts } of listed) {
      /** @type {Pick<import('./entries.js').Place, 'kind' | 'name'> | undefined} */
      const place = room === undefined ? boardOf(channel) : room && { kind: 'text', name: room };
      if (!place) continue; // no page has an address for it
      const entry = { ...known.get(idOf(place)), ...place, ...this.#access, addedAt: 0, changedAt: ts / 1_000 };
      this.#list.append(cardOf(entry, this.#texts));
    }
  }
}
