// Asks what to do with unsaved changes that were made with another link. The owner may have restored the drawing since.
import { choose, withRetries } from '../common/dialog.js';
import { element, icon } from '../common/dom.js';

/**
 * @typedef {object} KeptWork
 * @property {() => Promise<void>} add
 * @property {() => Promise<void>} discard
 * @property {() => import('./gate.js').Rescued | undefined} rescue Returns the work as a file, if it makes one.
 */

/**
 * Closing the question keeps the work for the next visit.
 *
 * @param {import('../common/texts.js').Texts} texts
 * @param {KeptWork[]} works
 * @param {(rescued: import('./gate.js').Rescued) => void} save
 */
export async function askAboutKept(texts, works, save) {
  const files = works.flatMap((work) => work.rescue() ?? []);
  const onclick = () => files.forEach((file) => save(file));
  const download = element('button', { className: 'control outlined', onclick }, icon('save'), texts.download);
  const answer = await choose(
    texts,
    { heading: texts.keptHeading, text: texts.keptQuestion },
    [
      { value: 'discard', label: texts.discard, tone: 'outlined' },
      { value: 'add', label: texts.keptAdd, tone: 'primary' },
    ],
    files.length > 0 ? element('p', {}, download) : '',
  );
  if (!answer) return;
  for (const work of works) await withRetries(texts, texts.keptHeading, () => work[answer]());
}
