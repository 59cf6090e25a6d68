// The message in the header while changes wait for room. It opens by itself, and leaves the focus with the editor.
import { element, icon, iconButton, setText } from '../common/dom.js';

export class FullPanel {
  button;
  panel;
  #texts;
  #why = element('h2');
  #advice = element('p');
  #room;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {object} actions
   * @param {() => void} actions.download Saves the unsaved work as a file.
   * @param {() => Promise<boolean>} actions.makeRoom Opens that dialog, and returns whether something was removed.
   */
  constructor(texts, { download, makeRoom }) {
    this.#texts = texts;
    const toggle = () => this.#open(this.panel.hidden);
    const close = () => {
      this.#open(false);
      this.button.focus();
    };
    this.button = iconButton('warning', texts.notSaved, { id: 'show-full', hidden: true, onclick: toggle });
    const onclick = async () => (await makeRoom()) && this.#open(false);
    this.#room = element('button', { className: 'control primary', onclick }, texts.makeRoom);
    const save = element('button', { className: 'control outlined', onclick: download }, icon('save'), texts.download);
    this.panel = element(
      'section',
      { id: 'full', className: 'panel', hidden: true, onkeydown: ({ key }) => key === 'Escape' && close() },
      iconButton('close', texts.close, { onclick: close }),
      element('div', { role: 'alert' }, this.#why, this.#advice),
      element('div', { className: 'buttons' }, this.#room, save),
    );
  }

  /** @param {ReturnType<typeof import('../common/full_words.js').fullInWords> | undefined} words Undefined if nothing waits for room. */
  show(words) {
    if (this.button.hidden !== !words) {
      this.button.hidden = !words;
      this.#open(Boolean(words));
    }
    if (!words) return;
    setText(this.#why, words.why);
    setText(this.#advice, `${this.#texts.fullWaiting} ${words.advice}`);
    this.#room.hidden = !words.mayMakeRoom;
  }

  /** @param {boolean} isOpen */
  #open(isOpen) {
    this.panel.hidden = !isOpen;
    this.button.setAttribute('aria-expanded', String(isOpen));
  }
}
