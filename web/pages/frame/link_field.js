// A link on one line, and the way to the clipboard.
import { element } from '../common/dom.js';

/** @param {string} label */
export const linkField = (label) => element('input', { type: 'text', readOnly: true, dir: 'ltr', ariaLabel: label });

/**
 * Call it within the click, because Safari copies at no other time.
 *
 * @param {HTMLInputElement} field
 * @returns {Promise<boolean>} If false, the link is selected for Ctrl+C.
 */
export async function copyField(field) {
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  // Without HTTPS there is only this way.
  const copySelection = () => {
    field.setSelectionRange(0, field.value.length, 'backward');
    field.focus();
    const isCopied = document.execCommand('copy');
    if (isCopied) {
      field.setSelectionRange(0, 0);
      focused?.focus();
    }
    field.scrollLeft = 0; // the token is at the end
    return isCopied;
  };
  return navigator.clipboard?.writeText(field.value).then(() => true, copySelection) ?? copySelection();
}
