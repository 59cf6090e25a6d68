// The dialog that erases a text's history permanently: to make room, or because it has a password.
import { confirmAction, withProgress, withRetries } from '../../common/dialog.js';
import { Remover } from '../../removal/remover.js';

/**
 * Asks, and then removes all strokes of the channel, because any of them may be what fills it. A writer's page then records today's text.
 *
 * @param {import('../../common/texts.js').Texts} texts
 * @param {Omit<ConstructorParameters<typeof Remover>[0], 'unsaved'>} drawing
 * @returns {Promise<boolean>} Whether the history was erased.
 */
export async function eraseHistory(texts, drawing) {
  const heading = texts.eraseHistory;
  const text = `${texts.eraseHistoryQuestion} ${texts.copiesStay}`;
  if (!(await confirmAction(texts, { action: texts.removeForGood, heading, text, warnings: [], tone: 'danger' })))
    return false;
  const erase = async (/** @type {{signal: AbortSignal}} */ { signal }) => {
    const remover = new Remover({ ...drawing, unsaved: () => [] });
    await remover.read(signal);
    const removes = remover.timeline.removesForGood(() => true);
    await remover.removeStrokes(removes, signal);
    return true;
  };
  return Boolean(await withRetries(texts, heading, () => withProgress(texts, heading, erase)));
}
