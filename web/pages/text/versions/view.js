// The history of a text: an old version that can be read and copied, and the bar with the time line below it.
import { DOMSerializer } from '@tiptap/pm/model';
import { element } from '../../common/dom.js';
import { count } from '../../common/mark.js';
import { HistoryPage } from '../../history/page.js';
import { contentOfJson, contentOfUpdate, differenceOf } from './content.js';
import { readTextSteps } from './steps.js';

const NEWS_MS = 2_000; // after a change, until the versions are listed again
const CACHED_MAX = 8;

/**
 * @typedef {import('./steps.js').TextStep} TextStep
 * @typedef {import('./content.js').Content} Content
 *
 * @typedef {object} Parts
 * @property {import('@tiptap/pm/model').Schema} schema
 * @property {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @property {import('./calls.js').HistoryCalls} calls
 * @property {(content: Content) => void} restore
 * @property {() => Promise<boolean>} [erase] Opens that dialog, if this person may use it.
 */

export class TextHistory extends /** @type {any} */ (HistoryPage) {
  #parts;
  #sheet = element('div', { className: 'prose', dir: 'auto' });
  /** @type {ReturnType<typeof readTextSteps>} */
  #listed = { steps: [], people: [] };
  /** By time. @type {Map<number, Content>} */
  #cache = new Map();
  /** The step that the person has chosen. @type {TextStep | undefined} */
  #chosen;
  /** Its time once it is shown, and what it has changed. @type {{ts?: number, content?: Content, words?: string}} */
  #shown = {};
  #isLoading = false;
  #hasNews = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #news;

  /** Opens the history over the page. @param {Record<string, any>} options As for HistoryPage. @param {Parts} parts */
  constructor(options, parts) {
    const { texts } = options;
    super(options, {
      today: /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('body > *')),
      hasParts: false,
      stepsOf: () => this.#listed,
      describe: (/** @type {TextStep} */ { ts }) => (ts === this.#shown.ts && this.#shown.words) || '',
    });
    this.#parts = parts;
    const scroller = { className: 'history-text', tabIndex: 0, role: 'document', ariaLabel: texts.text };
    this.picture.append(element('div', scroller, this.#sheet));
    if (parts.erase) {
      this.panel.offer(texts.eraseHistory, parts.erase);
    }
    const { provider } = parts;
    const listSoon = () => this.#listSoon();
    for (const event of ['unsyncedChanges', 'synced']) provider.on(event, listSoon);
    provider.document.on('update', listSoon);
    this.ends.push(() => {
      for (const event of ['unsyncedChanges', 'synced']) provider.off(event, listSoon);
      provider.document.off('update', listSoon);
      clearTimeout(this.#news);
    });
    void this.load();
  }

  async fetch() {
    const history = await this.#parts.calls.list();
    this.#listed = readTextSteps(history);
    return { complete: history.complete };
  }

  /** One listing at a time. */
  #listSoon() {
    this.#hasNews = true;
    this.#news ??= setTimeout(async () => {
      this.#hasNews = false;
      await this.load();
      this.#news = undefined;
      if (this.#hasNews && !this.isClosed) this.#listSoon();
    }, NEWS_MS);
  }

  /** @param {number} _ts @param {TextStep | undefined} step */
  show(_ts, step) {
    this.#chosen = step;
    if (!this.#isLoading) void this.#showChosen();
  }

  /** Nodes read the whole history for each version, so one is asked for at a time, and the steps that the slider passes are skipped. */
  async #showChosen() {
    this.#isLoading = true;
    while (!this.isClosed && this.#chosen && this.#chosen.ts !== this.#shown.ts) {
      const step = this.#chosen;
      this.#sheet.setAttribute('aria-busy', 'true');
      const content = await this.#contentOf(step).catch((error) => this.#failed(error));
      this.#paint(step, content);
      if (content && step.ts === this.#chosen.ts)
        await this.#describe(step, content).catch((error) => this.#failed(error));
    }
    this.#sheet.removeAttribute('aria-busy');
    this.#isLoading = false;
  }

  /** @param {Error & {problem?: string}} error @returns {undefined} */
  #failed(error) {
    console.warn('inkmesh: this version cannot be shown:', error);
    if (error.problem === 'version_expired') this.#listSoon();
    return undefined;
  }

  /** @param {TextStep} step */
  async #contentOf({ ts, version }) {
    const { schema, calls } = this.#parts;
    if (version.recorded) return contentOfJson(version.recorded(), schema);
    if (this.#cache.has(ts)) return this.#cache.get(ts);
    const content = contentOfUpdate(await calls.at(ts), schema);
    this.#cache.set(ts, content);
    if (this.#cache.size > CACHED_MAX) this.#cache.delete(this.#cache.keys().next().value);
    return content;
  }

  /** @param {TextStep} step @param {Content | undefined} content */
  #paint({ ts }, content) {
    this.#shown = { ts, content };
    this.panel.title = content?.title ?? '';
    this.#sheet.replaceChildren(
      content
        ? DOMSerializer.fromSchema(this.#parts.schema).serializeFragment(content.doc.content)
        : element('p', { className: 'warning' }, this.options.texts.versionUnreadable),
    );
  }

  /** Says what the step's author has changed, and marks those blocks. @param {TextStep} step @param {Content} content */
  async #describe({ ts, version, person, counts }, content) {
    const { steps } = this.#listed;
    const last = steps.findLast((step) => step.ts < ts);
    if (!version.client) return;
    const empty = { title: '', doc: this.#parts.schema.topNodeType.create() };
    const { added, deleted, isRenamed, blocks } = differenceOf(last ? await this.#contentOf(last) : empty, content);
    // The difference also has what others were typing meanwhile, and the counts of nodes also have formats.
    const isAlone = !steps.some((step) => step.ts > ts && step.changes[0].ts <= ts && step.person.key !== person.key);
    const { texts } = this.options;
    const [more, fewer] = [Math.min(added, counts.drawn), Math.min(deleted, counts.removed)];
    const parts = [
      more > 0 && count(texts.charactersAdded, more),
      fewer > 0 && count(texts.charactersDeleted, fewer),
      isAlone && isRenamed && texts.titleChanged,
    ];
    this.#shown.words = parts.filter(Boolean).join(', ');
    this.panel.refresh();
    const changed = blocks.map((i) => this.#sheet.children[i]);
    this.#sheet.style.setProperty('--person', this.colorOf(person));
    if (isAlone) for (const block of changed) block.classList.add('changed');
    changed[0]?.scrollIntoView({ block: 'nearest' });
  }

  /** Nodes are asked again, because the version may have been erased since it was shown, or have got edits from a node that was away. */
  async restore() {
    const { ts } = this.#chosen;
    const shown = this.#shown.ts === ts ? this.#shown.content : undefined;
    const { complete } = await this.fetch();
    const step = this.#listed.steps.find((one) => one.ts === ts);
    this.#cache.clear();
    const content = step && (await this.#contentOf(step));
    if (this.isClosed) return;
    if (complete && content && (!shown || shown.doc.eq(content.doc))) {
      this.close();
      this.#parts.restore(content);
    } else {
      this.#shown = {}; // the person must see first what it is now
      await this.load();
    }
  }
}
