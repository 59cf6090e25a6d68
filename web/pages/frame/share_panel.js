// The part of the header that gives people links to the page, as text and as QR codes.
//
// It may be on a projector. So of the two links that an owner can make, it shows no token, copies nothing unasked, and shows the codes
// of one link only on request, with its name.
import { element, icon, setText } from '../common/dom.js';
import { copyField, linkField } from './link_field.js';
import { isLocal } from './link_words.js';
import { MadeLink } from './made_link.js';
import { Popup } from '../common/popup.js';
import { Projector, loadQrCode } from './projector.js';

const CHECK_MS = 2_000; // another device may reset a link that is shown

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
  #projector;
  /** Whether the open panel shows the two links. @type {boolean | undefined} */
  #isMaking;
  /** Settles when the open panel has its links, or has copied its only one. @type {Promise<unknown> | undefined} */
  #ready;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {LinkSource} source
   * @param {object} options
   * @param {string} [options.name] If the name may be enough to join from the start page.
   * @param {string} options.kind What to choose there, in words.
   */
  constructor(texts, source, { name, kind }) {
    const ariaLabel = texts.shareButton;
    this.#texts = texts;
    this.#source = source;
    this.#projector = new Projector(texts, source);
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
      enlarge: (/** @type {MadeLink} */ link) => this.#projector.open(link.href, { made: link }),
      copying: () => this.#made.forEach((link) => link.href && link.say('')),
      ended: (/** @type {MadeLink} */ link) => this.#projector.shows(link) && this.#projector.close(),
    };
    this.#made = /** @type {const} */ (['write', 'read']).map((right) => new MadeLink(texts, right, source, actions));
    this.panel = element('section', { id: 'sharing', className: 'panel', ariaLabel });
    this.button = element('button', { id: 'share', type: 'button', className: 'control primary', ariaLabel });
    this.button.append(icon('share'), element('span', {}, ariaLabel));
    const opened = () => {
      this.#isMaking = undefined;
      this.#projector.close();
      this.refresh();
      if (!this.#isMaking) this.#ready = this.#copy();
      void source.learn(); // the settings may have changed since the page opened
    };
    this.popup = new Popup(this.button, this.panel, opened, () => this.#projector.close());
    setInterval(() => this.#isMaking && !this.panel.hidden && this.#made.forEach((link) => link.check()), CHECK_MS);
  }

  /** Opens the panel, and copies its link, or the one for editing. @returns {Promise<boolean>} Whether it is copied. */
  async copy() {
    this.popup.open();
    const isCopied = await this.#ready;
    return this.#isMaking ? this.#made[0].copy() : isCopied === true;
  }

  /** Shows what the source knows by now. */
  refresh() {
    if (this.panel.hidden) return;
    const source = this.#source;
    const isMaking = source.makesLinks;
    if (isMaking !== this.#isMaking) {
      this.#isMaking = isMaking;
      const links = isMaking ? this.#made.map((link) => link.element) : [this.#single];
      this.panel.replaceChildren(...links, this.#notes, this.#projector.element);
      this.#field.value = source.linkWith(source.passedOn);
      if (isMaking) this.#ready = Promise.all(this.#made.map((link) => link.load()));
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
    return isCopied;
  }

  async #showCode() {
    const link = this.#field.value;
    const code = await loadQrCode(link, this.#texts);
    const byName = () => (this.#source.isClosed ? undefined : this.#single.querySelector('.by-name')?.cloneNode(true));
    const onclick = () => this.#projector.open(link, { byName: byName() });
    this.#code.replaceChildren(
      typeof code === 'string' ? code : element('button', { type: 'button', onclick }, code, this.#texts.qrEnlarge),
    );
  }
}
