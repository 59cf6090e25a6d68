// The header of board, pad and text: the way to the start page, the title, whether changes are saved, the people, and sharing.
import { element, icon, setText } from '../common/dom.js';
import { KEYBOARD_EVENTS, isComposing } from '../common/keys.js';
import { direction, language } from '../common/texts.js';
import { TITLE_LENGTH_MAX } from '../common/title.js';

/** As in header.css. */
const TITLE_FONT = '600 16px system-ui, sans-serif';
const TITLE_PADDING_PX = 18;

export class Header {
  element = element('header', { className: 'page-header', lang: language, dir: direction });
  home;
  /** For a page's own buttons. */
  actions = element('div', { className: 'actions' });
  #heading = element('h1', { className: 'unseen' });
  #input;
  #mark = element('output', { className: 'mark' });
  #detail = element('span', { className: 'detail' });
  #people;
  #share;
  #title = '';
  #isEdited = false;
  #ruler = Object.assign(element('canvas').getContext('2d'), { font: TITLE_FONT });

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {object} options
   * @param {string} options.home The address of the start page.
   * @param {string} options.placeholder Stands for a missing title.
   * @param {import('../common/entries.js').Place['kind']} options.kind
   * @param {import('./people_panel.js').PeoplePanel} options.people
   * @param {import('./share_panel.js').SharePanel} options.share
   * @param {(title: string) => void} options.rename
   * @param {() => void} options.done The person has finished with the title, and wants to go on in the editor.
   */
  constructor(texts, { home, placeholder, kind, people, share, rename, done }) {
    this.#people = people;
    this.#share = share;
    this.home = element(
      'a',
      { className: 'control home', href: home },
      icon('boards'),
      element('span', {}, texts.boards),
    );
    const input = element('input', { id: 'title', type: 'text', dir: 'auto', ariaLabel: texts.title, placeholder });
    this.#input = Object.assign(input, { maxLength: TITLE_LENGTH_MAX, readOnly: true, autocomplete: 'off' });
    const finish = () => {
      const { value } = input;
      const isChanged = this.#isEdited && value !== this.#title && !input.readOnly;
      this.#isEdited = false;
      if (isChanged) rename(value);
      input.value = this.#title;
      this.#fitTitle();
    };
    input.addEventListener('input', () => {
      this.#isEdited = true;
      this.#fitTitle();
    });
    input.addEventListener('blur', finish);
    document.addEventListener('visibilitychange', () => document.hidden && finish());
    input.addEventListener('keydown', (event) => {
      if (isComposing(event) || !['Enter', 'Escape'].includes(event.key)) return;
      event.preventDefault();
      if (event.key === 'Escape') this.#isEdited = false;
      input.blur();
      done();
    });
    /** @param {KeyboardEvent} event At a button, the editor's shortcuts go on working. */
    const keep = (event) => {
      const isField = /** @type {Element} */ (event.target).closest('input, .panel');
      if (isField || ['Enter', ' ', 'Tab'].includes(event.key)) event.stopPropagation();
    };
    for (const type of KEYBOARD_EVENTS) this.element.addEventListener(type, keep);

    const state = element('p', { className: 'state', tabIndex: -1 }, this.#mark, this.#detail);
    const about = { className: 'kind', title: kind === 'encrypted' ? texts.encryptedDetail : texts[kind] };
    state.prepend(element('span', about, icon(kind), element('span', {}, texts[kind])));
    const name = element('div', { className: 'name' }, this.#heading, element('label', {}, input, icon('pad')), state);
    this.element.append(
      this.home,
      name,
      this.actions,
      people.question,
      people.button,
      people.panel,
      share.button,
      share.panel,
    );
    this.showTitle('');
  }

  /** @param {string} title Cleaned. It does not replace what the person is typing. */
  showTitle(title) {
    this.#title = title;
    if (!this.#isEdited && this.#input.value !== title) this.#input.value = title;
    const shown = title || this.#input.placeholder;
    this.#fitTitle();
    setText(this.#heading, shown);
    document.title = `${shown} · inkmesh`;
  }

  /** Makes the field as wide as its text, so that the pencil stands beside that. Only some browsers have `field-sizing`. */
  #fitTitle() {
    const { value, placeholder, style } = this.#input;
    style.width = `${Math.ceil(this.#ruler.measureText(value || placeholder).width) + TITLE_PADDING_PX}px`;
  }

  /**
   * @param {ReturnType<typeof import('../common/mark.js').describe>} mark
   * @param {{isShut: boolean, isLive: boolean, readOnly: boolean}} options `isShut`: the link does not open the drawing.
   */
  showState({ tone, text, detail = '', advice = detail }, { isShut, isLive, readOnly }) {
    this.#mark.dataset.tone = tone;
    this.#mark.setAttribute('aria-live', tone === 'bad' ? 'polite' : 'off');
    this.#mark.title = this.#detail.title = detail;
    setText(this.#mark, text);
    setText(this.#detail, advice);
    this.#input.readOnly = isShut || readOnly;
    this.#share.button.hidden = isShut;
    if (isShut) this.#share.popup.close();
    this.#people.button.hidden = !isLive;
    this.element.classList.toggle('live', isLive);
  }
}
