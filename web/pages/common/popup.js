// A panel that a button opens and closes. It behaves like a popover, which the oldest supported browsers lack.
import { isComposing } from './keys.js';

export class Popup {
  #button;
  #panel;
  #opened;
  #closed;

  /**
   * @param {HTMLElement} button
   * @param {HTMLElement} panel Follows the button in the document, so that Tab leads into it.
   * @param {() => void} [opened] Runs within the click.
   * @param {() => void} [closed]
   */
  constructor(button, panel, opened, closed) {
    this.#button = button;
    this.#panel = panel;
    this.#opened = opened;
    this.#closed = closed;
    this.#show(false);
    button.addEventListener('click', () => (panel.hidden ? this.open() : this.close()));
    /** @param {Event} event */
    const closeFromOutside = (event) => {
      if (!panel.hidden && !event.composedPath().some((part) => part === panel || part === button)) this.close();
    };
    /** @param {KeyboardEvent} event */
    const closeByKey = (event) => {
      if (panel.hidden || event.key !== 'Escape' || isComposing(event)) return;
      event.stopPropagation();
      this.close();
    };
    // A key that presses another button causes only a click.
    for (const type of ['pointerdown', 'click']) addEventListener(type, closeFromOutside, true);
    addEventListener('keydown', closeByKey, true);
  }

  open() {
    this.#show(true);
    this.#opened?.();
  }

  close() {
    if (this.#panel.contains(document.activeElement)) this.#button.focus();
    this.#show(false);
    this.#closed?.();
  }

  /** @param {boolean} isOpen */
  #show(isOpen) {
    this.#panel.hidden = !isOpen;
    this.#button.setAttribute('aria-expanded', `${isOpen}`);
  }
}
