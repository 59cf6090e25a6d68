// The dialog that erases a text's history permanently: to make room, or because it has a password.
import { confirmAction, withProgress, withRetries } from '../../common/dialog.js';
import { storeDeletions } from '../full.js';

/**
 * Asks, and erases once nodes have what this person has deleted, which would otherwise enter the new history.
 *
 * @param {import('../../common/texts.js').Texts} texts
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {import('./calls.js').HistoryCalls} calls
 * @returns {Promise<boolean>} Whether the history was erased.
 */
export async function eraseHistory(texts, provider, calls) {
  const heading = texts.eraseHistory;
  const text = `${texts.eraseHistoryQuestion} ${texts.copiesStay}`;
  if (!(await confirmAction(texts, { action: texts.removeForGood, heading, text, warnings: [], tone: 'danger' })))
    return false;
  const erase = async (/** @type {{signal: AbortSignal}} */ { signal }) => {
    await storeDeletions(provider, signal);
    await calls.erase();
    return true;
  };
  return Boolean(await withRetries(texts, heading, () => withProgress(texts, heading, erase)));
}
