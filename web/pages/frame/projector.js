// Share's view for a projector: the QR code of one link, and for those who make links the code that people can type.
import { element, icon } from '../common/dom.js';

/** @param {string} link @param {import('../common/texts.js').Texts} texts @returns {Promise<SVGElement | string>} The QR code, or why there is none. */
export async function loadQrCode(link, texts) {
  try {
    const { qrCodeOf } = await import('./qr_code.js');
    return qrCodeOf(link) ?? texts.qrTooLong;
  } catch (error) {
    console.warn('inkmesh: no QR code:', error);
    return texts.partMissing;
  }
}

export class Projector {
  element = element('div', { id: 'projected', hidden: true });
  #texts;
  #source;
  /** Counts the calls of close(), so that a view that is still loading does not open after one. */
  #closings = 0;
  #stopCode = () => {};
  /** @type {import('./made_link.js').MadeLink | undefined} */
  #made;

  /** @param {import('../common/texts.js').Texts} texts @param {import('./link_source.js').LinkSource} source */
  constructor(texts, source) {
    this.#texts = texts;
    this.#source = source;
    // The page's node may be gone when she needs them. Without the parts, Share says so.
    if (source.makesLinks) Promise.all([import('./qr_code.js'), import('./code_display.js')]).catch(() => {});
  }

  /**
   * @param {string} link
   * @param {object} about
   * @param {import('./made_link.js').MadeLink} [about.made] Names the link.
   * @param {Node} [about.byName] How to join without the link.
   */
  async open(link, { made, byName }) {
    this.close();
    this.#made = made;
    const closings = this.#closings;
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    const display = made && import('./code_display.js').catch((error) => console.warn('inkmesh: no code:', error));
    const [qrCode, codes] = await Promise.all([loadQrCode(link, this.#texts), display]);
    if (closings !== this.#closings) return;
    const typed = codes ? codes.showCode({ texts: this.#texts, link, ...this.#source.forCodes }) : undefined;
    if (typed) this.#stopCode = () => typed.stop();
    const onclick = () => {
      this.close();
      before?.focus();
    };
    const close = element('button', { type: 'button', className: 'control outlined', onclick }, this.#texts.close);
    // People can type a link without a token or key.
    const isTypable = !made && !new URL(link).hash;
    this.element.className = made?.right ?? '';
    this.element.replaceChildren(
      made ? element('h2', {}, icon(made.iconName), made.label) : '',
      isTypable ? element('p', { dir: 'ltr' }, link) : '',
      (isTypable && byName) || '',
      element('div', { className: 'codes' }, typed?.element ?? '', element('div', { className: 'code' }, qrCode)),
      close,
    );
    this.#layOut(true);
    close.focus();
  }

  /** @param {import('./made_link.js').MadeLink} made */
  shows(made) {
    return made === this.#made;
  }

  /** The typed code stops working. */
  close() {
    ++this.#closings;
    this.#stopCode();
    this.#stopCode = () => {};
    this.#layOut(false);
    this.element.replaceChildren();
  }

  /** @param {boolean} isLarge */
  #layOut(isLarge) {
    this.element.parentElement?.classList.toggle('large', isLarge);
    this.element.hidden = !isLarge;
  }
}
