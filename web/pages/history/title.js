// The title in the history of a board or pad.
import { cleanTitle, isTitle } from '../common/title.js';

/** Empty if there is none. @param {readonly {data?: any}[]} strokes In painting order. */
export const titleIn = (strokes) => cleanTitle(strokes.findLast(isTitle)?.data.title);

/**
 * Whether a change sets or erases the title.
 *
 * @param {import('../../packages/history/timeline.js').Change} change
 * @returns {'renamed' | undefined}
 */
export const titleKind = ({ drawn, removed }) =>
  (drawn && isTitle(drawn)) || removed.some(isTitle) ? 'renamed' : undefined;
