// "Pens down" in the header: the owner's switch, and the notice that tells guests why they cannot draw.
import { element, icon, setText } from '../common/dom.js';

export class PensSwitch {
  button;
  notice = element('p', { id: 'pens-notice', role: 'status' });
  #texts;
  #isDown = false;
  /** She has just put the pens down, and has not turned to something else yet. */
  #isExplaining = false;

  /** @param {import('../common/texts.js').Texts} texts @param {(isDown: boolean) => void} change */
  constructor(texts, change) {
    this.#texts = texts;
    const onclick = () => {
      this.#isExplaining = !this.#isDown;
      change(!this.#isDown);
    };
    this.button = element(
      'button',
      { id: 'pens-switch', type: 'button', className: 'control labelled', hidden: true, onclick },
      icon('pensDown'),
      element('span', {}, texts.pensDown),
    );
    /** @param {Event} event */
    const dismiss = (event) => {
      if (!this.#isExplaining || event.composedPath().includes(this.button)) return;
      this.#isExplaining = false;
      setText(this.notice, '');
    };
    for (const type of ['pointerdown', 'keydown']) addEventListener(type, dismiss, true);
  }

  /** @param {{isDown: boolean, maySwitch: boolean, isWatching: boolean}} state */
  show({ isDown, maySwitch, isWatching }) {
    const { pensDown, pensOwner, pensWatch } = this.#texts;
    this.#isDown = isDown;
    this.button.hidden = !maySwitch;
    this.button.title = isDown ? pensOwner : '';
    this.button.setAttribute('aria-pressed', `${isDown}`);
    const explanation = isDown && this.#isExplaining ? pensOwner : '';
    setText(this.notice, isWatching ? `${pensDown}: ${pensWatch}` : explanation);
  }
}
