// The steps of a text's time line: the versions that nodes list, and those that pages of 1.0.0 have recorded.
import { compareStrokes } from '../../../packages/client/drawing.js';
import { peopleOf } from '../../common/steps.js';
import { Versions } from './recorded.js';

/**
 * @typedef {object} Listed A version, as nodes list it.
 * @property {number} ts
 * @property {number} [first_ts]
 * @property {string} [client] Missing for a state that is nobody's change.
 * @property {string} [user]
 * @property {string} [name]
 * @property {number} [added] Yjs items: characters, and some more.
 * @property {number} [deleted]
 * @property {() => string | undefined} [recorded] Returns the JSON of a recorded version, if that is valid.
 *
 * @typedef {{since?: number, versions: Listed[], strokes: import('./recorded.js').Stroke[]}} History
 * @typedef {import('../../common/steps.js').Step & {version: Listed}} TextStep
 */

/** @param {History['strokes']} strokes @returns {Listed[]} */
function recordedIn(strokes) {
  const versions = new Versions([...strokes].sort(compareStrokes));
  /** Each has the next versions that claim the same content, such as keyframes. @type {import('./recorded.js').Version[][]} */
  const runs = [];
  for (const version of versions.list) {
    if (!version.edits && version.hash === runs.at(-1)?.[0].hash) runs.at(-1).push(version);
    else runs.push([version]);
  }
  return runs.map((run) => {
    const [{ edits, stroke }] = run;
    const { ts, client, user, data } = stroke;
    // A forged version may claim the hash of a real one that follows, so each is tried.
    const recorded = () =>
      run.reduce((found, one) => found ?? versions.read(one), /** @type {string | undefined} */ (undefined));
    // The page that has found a change is not its author.
    return { ts, recorded, ...(edits && { client, user, name: data.by, ...edits }) };
  });
}

/**
 * @param {History} history
 * @returns {{steps: TextStep[], people: import('../../common/steps.js').Person[]}} As for readSteps().
 */
export function readTextSteps({ since, versions, strokes }) {
  const all = [...recordedIn(strokes), ...(since === undefined ? [] : [{ ts: since }]), ...versions];
  all.sort((a, b) => a.ts - b.ts);
  // The last step stands for today, which only nodes know.
  if (/** @type {Listed} */ (all.at(-1))?.recorded) all.push({ ts: all.at(-1).ts + 1 });
  /** @type {any[]} */
  const changes = all.map((/** @type {Listed} */ { ts, first_ts: firstTs, client = '', user, name }) => {
    return { ts: firstTs ?? ts, client, user, drawn: { data: { by: name } }, removed: [] };
  });
  const personOf = peopleOf(changes, new Map());
  const steps = all.map((/** @type {Listed} */ version, i) => {
    const { ts, added = 0, deleted = 0 } = version;
    const person = personOf(changes[i]);
    ++person.steps;
    const counts = { drawn: added, changed: added + deleted > 0 ? 0 : 1, removed: deleted };
    return { ts, person, counts, changes: [changes[i]], version };
  });
  const people = [...new Set(steps.filter(({ version }) => version.client).map(({ person }) => person))];
  return { steps, people: people.sort((a, b) => b.steps - a.steps) };
}
