// The time line that people see: who has changed the drawing, step by step.
import { isMadeUp, isVisible } from './look.js';

const SAME_STEP_US = 1_000_000; // changes of one person that follow each other so quickly are one step
const STEP_US_MAX = 10_000_000;
const BOUT_PAUSE_US = 30_000_000;
const NAME_LENGTH_MAX = 100;
/** After such a pause, another sitting begins. */
export const PAUSE_US = 20 * 60_000_000;

/**
 * @typedef {import('../../packages/history/timeline.js').Change} Change
 *
 * @typedef {'drawn' | 'changed' | 'removed' | 'renamed'} Kind
 *
 * @typedef {object} Person
 * @property {string} key The same for all changes of this person.
 * @property {string} [name] Undefined for people without a name.
 * @property {string} client The latest name of their client.
 * @property {string} [user]
 * @property {number} steps
 *
 * Changes that one person has made within seconds.
 *
 * @typedef {object} Step
 * @property {number} ts Of the last change, in microseconds since 1970.
 * @property {Person} person
 * @property {Record<Exclude<Kind, 'renamed'>, number>} counts
 * @property {boolean} [isRenamed] It has changed the title.
 * @property {Change[]} changes
 */

/**
 * @param {Change} change
 * @returns {Kind | undefined}
 */
function kindOfChange({ drawn, removed }) {
  if (drawn) return removed.length > 0 ? 'changed' : 'drawn';
  return removed.length > 0 ? 'removed' : undefined;
}

/**
 * Joins changes into steps. The drawing changes in no other moments than those of the steps. A step never shows something new and deletes it
 * again: its last look is that of the step before.
 *
 * @param {readonly Change[]} changes
 * @param {(change: Change) => Kind | undefined} [kindOf] Undefined for a change that people do not see.
 * @param {Map<string, string>} [known] Names of people by writerOf(), for changes without a name.
 * @returns {{steps: Step[], people: Person[]}} The most active people first.
 */
export function readSteps(changes, kindOf = kindOfChange, known = new Map()) {
  const personOf = peopleOf(changes, known);
  const steps = [];
  let last;
  let began;
  for (const change of changes) {
    const kind = kindOf(change);
    if (!kind) continue;
    const { ts } = change;
    const person = personOf(change);
    const isPause = !last || ts - last.ts > SAME_STEP_US || ts - began > STEP_US_MAX;
    const isDeletion = kind === 'removed' && last?.counts.drawn + last?.counts.changed > 0;
    if (isPause || isDeletion || last.person !== person) {
      last = { ts, person, counts: { drawn: 0, changed: 0, removed: 0 }, changes: [] };
      began = ts;
      steps.push(last);
      ++person.steps;
    }
    last.ts = ts;
    last.changes.push(change);
    if (kind === 'renamed') last.isRenamed = true;
    else last.counts[kind] += change.drawn ? 1 : change.removed.length;
  }
  const people = [...new Set(steps.map(({ person }) => person))];
  return { steps, people: people.sort((a, b) => b.steps - a.steps) };
}

/**
 * Where a person's bouts of changes begin. A bout ends with a pause of his, however much the others do meanwhile. It also ends where he
 * turns to deleting after others have worked, because he may do that without a pause.
 *
 * @param {Step[]} steps
 * @param {string} key The person's.
 * @returns {number[]} The positions of their first steps, oldest first.
 */
export function boutsOf(steps, key) {
  const starts = [];
  let last = -Infinity;
  let turn = -1; // his first step since somebody else's. It may prepare the deletion, as unlocking does
  let hasDeleted = false;
  for (const [i, { ts, person, counts, changes }] of steps.entries()) {
    if (person.key !== key) continue;
    if (steps[i - 1]?.person.key !== key) turn = i;
    if (changes[0].ts - last >= BOUT_PAUSE_US) {
      starts.push(i);
      hasDeleted = false;
    }
    if (!hasDeleted && counts.removed > counts.drawn + counts.changed) {
      if (turn > starts.at(-1)) starts.push(turn);
      hasDeleted = true;
    }
    last = ts;
  }
  return starts;
}

/**
 * Whether the author of a step has changed anything before it, also under another name.
 *
 * @param {Step[]} steps
 * @param {number} position
 */
export function hasBegunBefore(steps, position) {
  const { key } = steps[position].person;
  const writersOf = (/** @type {Step} */ { changes }) => changes.map(writerOf);
  const his = new Set(steps.filter(({ person }) => person.key === key).flatMap(writersOf));
  return steps.slice(0, position).some((step) => writersOf(step).some((writer) => his.has(writer)));
}

/** With the user, because a guest can give his client the name of anybody's. @param {{client: string, user?: string}} change */
export const writerOf = ({ client, user }) => (user === undefined ? client : `${client} ${user}`);

/**
 * Removals have no name: the other changes of their client have it. A made-up name also yields to the one that its guest has chosen since.
 *
 * @param {readonly Change[]} changes
 * @param {Map<string, string>} known
 * @returns {(change: Change) => Person}
 */
export function peopleOf(changes, known) {
  const names = new Map();
  /** By writer and made-up name. */
  const chosen = new Map();
  const named = changes.map((change) => [writerOf(change), authorOf(change.drawn)]).filter(([, name]) => name);
  for (const [writer, name] of [...named, ...known]) {
    const last = names.get(writer);
    if (isMadeUp(last) && name && !isMadeUp(name)) chosen.set(`${writer} ${last}`, name);
    if (name) names.set(writer, name);
  }
  const people = new Map();
  return ({ client, user, drawn }) => {
    const writer = writerOf({ client, user });
    const written = authorOf(drawn) ?? names.get(writer);
    const name = chosen.get(`${writer} ${written}`) ?? written;
    const key = user !== undefined ? `user ${user}` : `name ${name}`;
    const person = people.get(key) ?? { key, name: undefined, client, user, steps: 0 };
    people.set(key, person);
    return Object.assign(person, { client, name: name ?? person.name ?? user });
  };
}

/** The name in the data of a stroke. Anybody can write anything there. */
function authorOf(stroke) {
  const name = stroke?.data?.by;
  const short = typeof name === 'string' ? name.trim().slice(0, NAME_LENGTH_MAX) : '';
  return isVisible(short) ? short : undefined;
}
