// A question of the start page.
import { element } from '../common/dom.js';

/**
 * @param {import('../common/texts.js').Texts} texts
 * @param {object} question
 * @param {string} question.action The heading, and the text of the button that confirms.
 * @param {string} [question.subject] Follows the heading.
 * @param {string} question.text
 * @param {string[]} question.warnings
 * @param {'primary' | 'danger'} question.tone
 * @returns {Promise<boolean>} Whether the person has confirmed.
 */
export function confirmAction(texts, { action, subject, text, warnings, tone }) {
  const form = element(
    'form',
    { method: 'dialog' },
    element('button', { className: 'control', autofocus: true }, texts.cancel),
    element('button', { className: `control ${tone}`, value: 'yes' }, action),
  );
  const dialog = element(
    'dialog',
    { className: 'panel', ariaLabel: action },
    element('h2', {}, action, ...(subject ? [': ', element('bdi', {}, subject)] : [])),
    element('p', {}, text),
    ...warnings.map((warning) => element('p', { className: 'warning', role: 'alert' }, warning)),
    form,
  );
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    });
  });
}
