// One of the two links that Share makes for a drawing, "Can edit" or "Can view", with its buttons.
import { element, icon, isRepeated, setText } from '../common/dom.js';
import { copyField, linkField } from './link_field.js';
import { failureInWords } from './link_words.js';

export class MadeLink {
  element;
  right;
  label;
  /** @type {'pad' | 'view'} */
  iconName;
  #texts;
  #source;
  #field;
  #explanation = element('p', { className: 'about' });
  #status = element('p', { role: 'status' });
  #buttons;
  #retry;
  #question;
  /** @type {string | undefined} */
  #token;
  #requests = 0;
  #isChecking = false;
  #panel;
  /** Settles when the last reset has. @type {Promise<unknown>} */
  #resetting = Promise.resolve();

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {'read' | 'write'} right
   * @param {import('./share_panel.js').LinkSource} source
   * @param {object} panel
   * @param {(link: MadeLink) => void} panel.enlarge Shows its codes.
   * @param {() => void} panel.copying Is called before the link replaces another in the clipboard.
   * @param {(link: MadeLink) => unknown} panel.ended Is called when nodes no longer accept it.
   */
  constructor(texts, right, source, panel) {
    this.#panel = panel;
    this.#texts = texts;
    this.#source = source;
    this.right = right;
    this.label = right === 'write' ? texts.canEdit : texts.canView;
    this.iconName = right === 'write' ? 'pad' : 'view';
    this.#field = linkField(`${texts.link}: ${this.label}`);
    /** @param {string} style @param {(event: MouseEvent) => unknown} onclick @param {...(Node | string)} content */
    const button = (style, onclick, ...content) =>
      element('button', { type: 'button', className: `control ${style}`, onclick }, ...content);
    const ask = () => {
      this.say('');
      this.#ask(true);
      cancel.focus();
    };
    const answer = (/** @type {boolean} */ isSure) => {
      this.#ask(false);
      this.element.focus();
      if (isSure) this.#resetting = this.#request(true);
    };
    const cancel = button('outlined', () => answer(false), texts.cancel);
    this.#buttons = element(
      'fieldset',
      { className: 'buttons' },
      button('primary', () => this.copy(), icon('copy'), texts.copy),
      button('outlined', () => panel.enlarge(this), icon('qr'), texts.joinCode),
      button('reset', ask, texts.resetLink),
    );
    this.#retry = button('outlined', () => this.load(), texts.tryAgain);
    this.#question = element(
      'div',
      { className: 'question' },
      element('p', { role: 'alert' }, texts.resetQuestion),
      element(
        'div',
        { className: 'buttons' },
        cancel,
        button('danger', (event) => isRepeated(event) || answer(true), texts.resetLink),
      ),
    );
    this.element = element(
      'div',
      { className: `made-link ${right}`, role: 'group', ariaLabel: this.label, tabIndex: -1 },
      element('h2', {}, icon(this.iconName), this.label),
      ...[this.#explanation, this.#field, this.#buttons, this.#question, this.#status, this.#retry],
    );
  }

  /** Empty while there is no token. */
  get href() {
    return this.#token ? this.#source.linkWith(this.#token) : '';
  }

  /** Asks for the link before anybody clicks Copy, and each time, because another device may have reset it. */
  async load() {
    this.#ask(false);
    this.#token = undefined;
    this.#retry.hidden = true;
    this.show();
    await this.#resetting; // an earlier link would end with it
    await this.#request(false);
  }

  /** @returns {Promise<boolean>} Whether it is copied. */
  async copy() {
    if (!this.#token) return false; // the status says why
    const { copiedEdit, copiedView, copyByHand } = this.#texts;
    this.#panel.copying();
    const isCopied = await copyField(this.#field);
    this.say(!isCopied ? copyByHand : this.right === 'write' ? copiedEdit : copiedView);
    return isCopied;
  }

  /** Replaces the link if it was reset elsewhere, or has expired. */
  async check() {
    const token = this.#token;
    if (!token || this.#isChecking) return;
    this.#isChecking = true;
    const isEnded = await this.#source.hasEnded(token);
    this.#isChecking = false;
    if (!isEnded || token !== this.#token) return;
    this.#panel.ended(this);
    await this.load();
    if (this.#token) this.say(this.#texts.resetDone, true);
  }

  /** Shows the link and what it allows. */
  show() {
    this.#field.value = this.href;
    this.#buttons.disabled = !this.#token;
    setText(this.#explanation, this.#source.explainMade(this.right, this.#token));
  }

  /** @param {string} text */
  say(text, isBad = false) {
    this.#status.className = isBad ? 'warning' : 'done';
    setText(this.#status, text);
  }

  /** @param {boolean} isAsking */
  #ask(isAsking) {
    this.#question.hidden = !isAsking;
    this.#buttons.hidden = isAsking;
  }

  /** @param {boolean} reset */
  async #request(reset) {
    const [texts, request, before] = [this.#texts, ++this.#requests, this.#token];
    this.#token = undefined;
    this.say('');
    this.show();
    try {
      const token = await this.#source.make(this.right, reset);
      if (request !== this.#requests) return;
      this.#token = token;
      if (reset) this.say(texts.resetDone);
    } catch (error) {
      if (request !== this.#requests) return;
      if (error.code !== 'unavailable') this.#token = before; // without an answer, the reset may have happened
      this.say(`${failureInWords(error, texts)}${reset ? ` ${texts.resetFailed}` : ''}`, true);
    }
    this.#retry.hidden = this.#token !== undefined;
    this.show();
  }
}
