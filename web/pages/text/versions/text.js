// The history of a text: an old version that can be read and copied, and the bar with the time line below it.
import { DOMSerializer } from '@tiptap/pm/model';
import { element } from '../../common/dom.js';
import { count } from '../../common/mark.js';
import { readContent } from './content.js';
import { HistoryPage } from '../../history/page.js';
import { contentOf, readTextSteps } from './text_steps.js';
import { Versions } from './text_versions.js';

/**
 * @typedef {import('./text_steps.js').TextStep} TextStep
 *
 * @typedef {object} Parts
 * @property {import('@tiptap/pm/model').Schema} schema
 * @property {(content: import('./content.js').Content) => void} restore
 * @property {() => Promise<boolean>} [erase] Opens that dialog, if this person may use it.
 */

export class TextHistory extends /** @type {any} */ (HistoryPage) {
  #parts;
  #versions;
  #sheet = element('div', { className: 'prose', dir: 'auto' });
  /** @type {{id?: string, content?: import('./content.js').Content}} */
  #shown = {};

  /** Opens the history over the page. @param {import('../../history/page.js').PageOptions} options @param {Parts} parts */
  constructor(options, parts) {
    const { texts } = options;
    const versions = new Versions();
    super(options, {
      today: /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('body > *')),
      hasParts: false,
      stepsOf: (changes) => readTextSteps(versions, changes),
      describe: (step) => describe(/** @type {TextStep} */ (step), texts),
    });
    this.#parts = parts;
    this.#versions = versions;
    const scroller = { className: 'history-text', tabIndex: 0, role: 'document', ariaLabel: texts.text };
    this.picture.append(element('div', scroller, this.#sheet));
    if (parts.erase) {
      const onclick = async () => (await parts.erase()) && this.close();
      this.panel.offer(texts.eraseHistory, onclick);
    }
    void this.read();
  }

  /** @param {number} _ts @param {TextStep | undefined} step */
  show(_ts, step) {
    if (step?.version.id === this.#shown.id) return;
    this.#shown = { id: step?.version.id };
    this.#sheet.replaceChildren();
    if (!step) return;
    const { schema } = this.#parts;
    try {
      const content = readContent(contentOf(step, this.#versions), schema);
      this.#sheet.append(DOMSerializer.fromSchema(schema).serializeFragment(content.doc.content));
      this.#shown.content = content;
    } catch (error) {
      console.warn('inkmesh: this version cannot be shown:', error);
      this.#sheet.append(element('p', { className: 'warning' }, this.options.texts.versionUnreadable));
    }
    this.panel.title = this.#shown.content?.title ?? '';
    if (this.#shown.content) this.#mark(step);
  }

  /** Marks the blocks in which the step's author has written. @param {TextStep} step */
  #mark({ person, version: { edits } }) {
    const blocks = edits?.first >= 0 ? [...this.#sheet.children].slice(edits.first, edits.last + 1) : [];
    this.#sheet.style.setProperty('--person', this.colorOf(person));
    for (const block of blocks) block.classList.add('changed');
    blocks[0]?.scrollIntoView({ block: 'nearest' });
  }

  restore() {
    const { content } = this.#shown;
    if (!content) return;
    this.close();
    this.#parts.restore(content);
  }
}

/** "12 characters added, 1 character deleted" @param {TextStep} step @param {import('../../common/texts.js').Texts} texts */
function describe({ counts: { drawn, removed }, version }, texts) {
  const parts = [
    drawn > 0 && count(texts.charactersAdded, drawn),
    removed > 0 && count(texts.charactersDeleted, removed),
    version.edits?.renamed && texts.titleChanged,
  ];
  return parts.filter(Boolean).join(', ');
}
