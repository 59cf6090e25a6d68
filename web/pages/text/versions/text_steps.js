// The steps of a text's time line. Each content is one, because a version that shared a step with a later one could not be chosen.
import { compareStrokes } from '../../../packages/client/drawing.js';
import { peopleOf } from '../../common/steps.js';

/**
 * @typedef {import('./text_versions.js').Version} Version
 * @typedef {import('../../common/steps.js').Step & {version: Version, repeats: Version[]}} TextStep `repeats`: the next versions that claim the
 *     same content, such as keyframes.
 */

/**
 * @param {import('./text_versions.js').Versions} versions It gets the strokes.
 * @param {readonly import('../../../packages/history/timeline.js').Change[]} changes
 * @returns {{steps: TextStep[], people: import('../../common/steps.js').Person[]}} As for readSteps(). The counts are characters.
 */
export function readTextSteps(versions, changes) {
  versions.set(changes.flatMap(({ drawn }) => drawn ?? []).sort(compareStrokes));
  const authored = versions.list.map(({ stroke, edits }) => {
    const { ts, client, user } = stroke;
    // The page that has found a change is not its author.
    return { ts, removed: [], ...(edits ? { client, user, drawn: stroke } : { client: '', drawn: undefined }) };
  });
  const personOf = peopleOf(authored, new Map());
  /** @type {TextStep[]} */
  const steps = [];
  for (const [i, version] of versions.list.entries()) {
    const last = steps.at(-1);
    if (last && !version.edits && version.hash === last.version.hash) {
      last.repeats.push(version);
      continue;
    }
    const { added = 0, deleted = 0 } = version.edits ?? {};
    const person = personOf(authored[i]);
    ++person.steps;
    const counts = { drawn: added, changed: added + deleted > 0 ? 0 : 1, removed: deleted };
    steps.push({ ts: version.stroke.ts, person, counts, changes: [authored[i]], version, repeats: [] });
  }
  // The text as a page first found it is nobody's change.
  const changed = steps.filter(({ version }, i) => i > 0 || version.edits);
  const people = [...new Set(changed.map(({ person }) => person))];
  return { steps, people: people.sort((a, b) => b.steps - a.steps) };
}

/**
 * A forged version may claim the hash of a real one that follows, so each is tried.
 *
 * @param {TextStep} step
 * @param {import('./text_versions.js').Versions} versions
 * @returns {string | undefined} Undefined if none is valid.
 */
export function contentOf({ version, repeats }, versions) {
  const valid = [version, ...repeats].findLast((one) => versions.read(one));
  return valid && versions.read(valid).content;
}
