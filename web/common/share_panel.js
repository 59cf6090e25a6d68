// The part of the header that gives people links to the page, as text and as QR codes.
//
// It may be on a projector. So of the two links that an owner can make, it shows no token, copies nothing unasked, and shows a QR code
// only on request, alone and with its name.
import { element, icon, setText } from './dom.js';
import { copyField, linkField } from './link_field.js';
import { isLocal } from './link_words.js';
import { MadeLink } from './made_link.js';
import { Popup } from './popup.js';

/** @typedef {import('./link_source.js').LinkSource} LinkSource */

export class SharePanel {
  button;
  panel;
  popup;
  #texts;
  #source;
  /** The link that this person has, for those who cannot make links. */
  #single = element('div', { className: 'single' });
  #field;
  #explanation = element('p');
  #copied = element('p', { role: 'status', className: 'done' });
  #code = element('div', { id: 'qr' });
  #made;
  #notes = element('div', { className: 'notes' });
  #large = element('div', { id: 'projected', hidden: true });
  /** Whether the open panel shows the two links. @type {boolean | undefined} */
  #isMaking;

  /**
   * @param {import('./texts.js').Texts} texts
   * @param {LinkSource} source
   * @param {object} options
   * @param {string} [options.name] If the name may be enough to join from the start page.
   * @param {string} options.kind What to choose there, in words.
   */
  constructor(texts, source, { name, kind }) {
    const ariaLabel = texts.shareButton;
    this.#texts = texts;
    this.#source = source;
    this.#field = linkField(texts.link);
    const copy = element('button', { type: 'button', className: 'control primary', onclick: () => this.#copy() });
    copy.append(icon('copy'), texts.copy);
    this.#single.append(this.#explanation, this.#field);
    if (name)
      this.#single.append(
        element('p', { className: 'by-name' }, `${texts.openByName} (${kind}): `, element('bdi', {}, name)),
      );
    this.#single.append(element('div', { className: 'buttons' }, copy, this.#copied), this.#code);
    const actions = {
      enlarge: (/** @type {MadeLink} */ link) => this.#enlarge(link.href, link),
      copying: () => this.#made.forEach((link) => link.href && link.say('')),
    };
    this.#made = /** @type {const} */ (['write', 'read']).map((right) => new MadeLink(texts, right, source, actions));
    this.panel = element('section', { id: 'sharing', className: 'panel', ariaLabel });
    this.button = element('button', { id: 'share', type: 'button', className: 'control primary', ariaLabel });
    this.button.append(icon('share'), element('span', {}, ariaLabel));
    this.popup = new Popup(this.button, this.panel, () => {
      this.#isMaking = undefined;
      this.#layOut(false);
      this.refresh();
      if (!this.#isMaking) void this.#copy();
      void source.learn(); // the settings may have changed since the page opened
    });
    // The page's node may be gone when she needs it. Without the part, Share says so.
    if (source.makesLinks) import('./qr_code.js').catch(() => {});
  }

  /** Shows what the source knows by now. */
  refresh() {
    if (this.panel.hidden) return;
    const source = this.#source;
    const isMaking = source.makesLinks;
    if (isMaking !== this.#isMaking) {
      this.#isMaking = isMaking;
      const links = isMaking ? this.#made.map((link) => link.element) : [this.#single];
      this.panel.replaceChildren(this.#notes, ...links, this.#large);
      this.#field.value = source.linkWith(source.passedOn);
      if (isMaking) for (const link of this.#made) void link.load();
      else void this.#showCode();
    }
    for (const link of isMaking ? this.#made : []) link.show();
    setText(this.#explanation, source.explainPassedOn());
    this.#single.classList.toggle('closed', source.isClosed);
    const local = isLocal(this.#field.value) ? [{ text: this.#texts.shareLocal, isWarning: true }] : [];
    const notes = [...source.notes(), ...local];
    this.#notes.hidden = notes.length === 0;
    this.#notes.replaceChildren(
      ...notes.map(({ text, isWarning }) => element('p', { className: isWarning ? 'warning' : '' }, text)),
    );
  }

  async #copy() {
    this.#copied.textContent = '';
    const isCopied = await copyField(this.#field);
    this.#copied.textContent = isCopied ? this.#texts.linkCopied : this.#texts.copyByHand;
  }

  /** @param {string} link @returns {Promise<SVGElement | string>} The QR code, or why there is none. */
  async #codeOf(link) {
    try {
      const { qrCodeOf } = await import('./qr_code.js');
      return qrCodeOf(link) ?? this.#texts.qrTooLong;
    } catch (error) {
      console.warn('inkmesh: no QR code:', error);
      return this.#texts.partMissing;
    }
  }

  async #showCode() {
    const link = this.#field.value;
    const code = await this.#codeOf(link);
    const onclick = () => this.#enlarge(link);
    this.#code.replaceChildren(
      typeof code === 'string' ? code : element('button', { type: 'button', onclick }, code, this.#texts.qrEnlarge),
    );
  }

  /**
   * Fills the window with one code, for a projector.
   *
   * @param {string} link
   * @param {MadeLink} [made] Names the code.
   */
  async #enlarge(link, made) {
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    const code = await this.#codeOf(link);
    const onclick = () => {
      this.#layOut(false);
      before?.focus();
    };
    const close = element('button', { type: 'button', className: 'control outlined', onclick }, this.#texts.close);
    // People can type a link without a token or key.
    const isTypable = !made && !new URL(link).hash;
    this.#large.className = made?.right ?? '';
    this.#large.replaceChildren(
      made ? element('h2', {}, icon(made.iconName), made.label) : '',
      isTypable ? element('p', { dir: 'ltr' }, link) : '',
      (isTypable && !this.#source.isClosed && this.#single.querySelector('.by-name')?.cloneNode(true)) || '',
      element('div', { className: 'code' }, code),
      close,
    );
    this.#layOut(true);
    close.focus();
  }

  /** @param {boolean} isLarge */
  #layOut(isLarge) {
    this.panel.classList.toggle('large', isLarge);
    this.#large.hidden = !isLarge;
    if (!isLarge) this.#large.replaceChildren();
  }
}
