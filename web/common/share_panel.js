// The part of the header that gives people the link to the page, as text and as a QR code.
import { element, icon } from './dom.js';
import { isLocal } from './link_words.js';
import { Popup } from './popup.js';

export class SharePanel {
  button;
  panel;
  popup;
  #texts;
  #field;
  #copied = element('p', { role: 'status' });
  #code = element('div', { id: 'qr' });
  #caption = element('span');

  /**
   * @param {import('./texts.js').Texts} texts
   * @param {object} options
   * @param {() => string} options.link
   * @param {() => string} options.explain Returns what the link allows.
   * @param {string} [options.name] If the name is enough to join from the start page.
   * @param {string} options.kind What to choose there, in words.
   */
  constructor(texts, { link, explain, name, kind }) {
    const ariaLabel = texts.shareButton;
    this.#texts = texts;
    this.#field = element('textarea', { readOnly: true, rows: 1, dir: 'ltr', ariaLabel: texts.link });
    const explanation = element('p');
    const local = element('p', { className: 'warning' }, texts.shareLocal);
    const copy = element(
      'button',
      { type: 'button', className: 'control primary', onclick: () => this.#copy() },
      texts.copy,
    );
    this.panel = element('section', { id: 'sharing', className: 'panel', ariaLabel }, explanation, local, this.#field);
    if (name)
      this.panel.append(
        element('p', { className: 'by-name' }, `${texts.openByName} (${kind}): `, element('bdi', {}, name)),
      );
    this.panel.append(element('div', { className: 'copy' }, copy, this.#copied), this.#code);
    this.button = element('button', { id: 'share', type: 'button', className: 'control primary', ariaLabel });
    this.button.append(icon('share'), element('span', {}, ariaLabel));
    this.popup = new Popup(this.button, this.panel, () => {
      this.#field.value = link();
      explanation.textContent = explain();
      local.hidden = !isLocal(this.#field.value);
      this.#layOut(false);
      void this.#copy(); // Safari lets a page copy only within the click
      void this.#showCode();
    });
  }

  async #copy() {
    this.#copied.textContent = '';
    this.#field.focus();
    this.#field.select();
    // Without HTTPS there is only the older way. If that fails too, the link is selected for Ctrl+C.
    const copying = navigator.clipboard?.writeText(this.#field.value) ?? Promise.reject(new Error('no clipboard'));
    const isCopied = await copying.then(
      () => true,
      () => document.execCommand('copy'),
    );
    if (!isCopied) return;
    this.#copied.textContent = this.#texts.linkCopied;
    this.#field.setSelectionRange(0, 0);
  }

  async #showCode() {
    try {
      const { qrCodeOf } = await import('./qr_code.js');
      const code = qrCodeOf(this.#field.value);
      const onclick = () => this.#layOut(!this.panel.classList.contains('large'));
      this.#code.replaceChildren(
        code ? element('button', { type: 'button', onclick }, code, this.#caption) : this.#texts.qrTooLong,
      );
    } catch (error) {
      console.warn('inkmesh: no QR code:', error);
      this.#code.replaceChildren(this.#texts.partMissing);
    }
  }

  /** @param {boolean} isLarge The code fills the window, for a projector. */
  #layOut(isLarge) {
    this.panel.classList.toggle('large', isLarge);
    this.#caption.textContent = isLarge ? this.#texts.close : this.#texts.qrEnlarge;
    const { style } = this.#field;
    style.height = 'auto';
    style.height = `${this.#field.scrollHeight}px`;
  }
}
