// The part of the header that gives people the link to the page.
import { element, icon } from './dom.js';

export class SharePanel {
  button;
  panel;

  /**
   * @param {import('./texts.js').Texts} texts
   * @param {() => string} link
   * @param {string} explanation What the link allows.
   */
  constructor(texts, link, explanation) {
    const ariaLabel = texts.shareButton;
    const field = element('input', { type: 'text', readOnly: true, dir: 'ltr', ariaLabel: texts.link });
    const copied = element('p', { role: 'status' });
    const copy = async () => {
      field.value = link();
      copied.textContent = '';
      field.focus();
      field.select();
      // Without HTTPS there is only the older way. If that fails too, the link is selected for Ctrl+C.
      const copying = navigator.clipboard?.writeText(field.value) ?? Promise.reject(new Error('no clipboard'));
      const isCopied = await copying.then(
        () => true,
        () => document.execCommand('copy'),
      );
      if (isCopied) copied.textContent = texts.linkCopied;
    };
    const again = element('button', { type: 'button', className: 'control primary', onclick: copy }, texts.copy);
    const row = element('div', {}, field, again);
    this.panel = element('section', { id: 'sharing', className: 'panel', popover: 'auto', ariaLabel });
    this.panel.append(element('p', {}, explanation), row, copied);
    this.button = element('button', { id: 'share', type: 'button', className: 'control primary', ariaLabel });
    this.button.append(icon('share'), element('span', {}, ariaLabel));
    this.button.popoverTargetElement = this.panel;
    this.button.addEventListener('click', (event) => {
      event.preventDefault(); // Safari lets a page copy only within the click, and the panel would open after it
      if (this.panel.togglePopover()) void copy();
    });
  }
}
