/**
 * As the state of a board, and `isIncomplete`: nodes that may have more do not answer.
 *
 * @typedef {Pick<import('../../packages/excalidraw/binding.js').BoardState, 'connection' | 'reason' | 'problem' | 'waiting' | 'overdue' |
 *     'copies' | 'full' | 'readOnly' | 'error'> & {isIncomplete?: boolean}} PageState
 */

/**
 * The mark in the header: whether changes are safe.
 *
 * @param {PageState} state
 * @param {typeof import('./languages/en.json')} texts
 * @param {Error} [error] Why the board cannot be opened.
 * @param {boolean} [isSlow] Changes have been waiting for some seconds.
 * @returns {{tone: 'good' | 'busy' | 'bad', text: string, detail?: string, advice?: string}} `advice`: the detail without its
 *     technical reason.
 */
export function describe(state, texts, error, isSlow) {
  const { connection, reason, waiting, overdue, copies, readOnly, error: refusal } = state;
  const withReason = (advice) => ({ advice, detail: reason ? `${advice} (${reason})` : advice });
  if (error) return { tone: 'bad', text: texts.cannotOpen, detail: error.message };
  if (connection === 'deleted') return { tone: 'bad', text: texts.deleted, detail: texts.deletedDetail };
  if (connection === 'refused') return { tone: 'bad', text: texts.noAccess, ...withReason(texts.noAccessDetail) };
  if (overdue > 0) return { tone: 'bad', text: texts.notSaved, detail: texts.keepOpen };
  if (connection === 'opening') return { tone: 'busy', text: texts.opening };
  if (connection === 'offline') {
    const text = waiting ? count(texts.offlineWaiting, waiting) : texts.offline;
    return { tone: 'bad', text, ...withReason(texts.goOn) };
  }
  if (refusal) return { tone: 'bad', text: texts.notSaved, detail: refusal };
  if (state.full) return { tone: 'bad', text: count(texts.waiting, waiting) };
  if (state.isIncomplete && waiting === 0) {
    const own = readOnly ? texts.viewOnly : texts.savedAll;
    return { tone: 'busy', text: `${own} · ${texts.incomplete}`, detail: texts.historyIncomplete };
  }
  if (readOnly) return { tone: 'good', text: texts.viewOnly };
  if (waiting > 0 && isSlow) return { tone: 'busy', text: count(texts.waiting, waiting), ...withReason(texts.goOn) };
  if (waiting > 0) return { tone: 'busy', text: texts.saving };
  return { tone: 'good', text: texts.savedAll, detail: copies ? count(texts.saved, copies) : '', advice: '' };
}

/** @param {string | string[]} text Some languages have one for the number 1 and one for the others. */
export function count(text, number) {
  const chosen = Array.isArray(text) ? text[number === 1 ? 0 : 1] : text;
  return chosen.replace('{n}', number);
}
