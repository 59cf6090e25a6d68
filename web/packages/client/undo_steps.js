import { mergeFields } from './shapes.js';

const STEPS_MAX = 200;

/**
 * @typedef {import('./shapes.js').State} State
 * @typedef {{before?: State, after?: State}} Difference A state is missing while its shape does not exist.
 * @typedef {Map<string, Difference>} Step By the names of its shapes.
 */

/** @param {State} state @param {string} name */
const stampOf = ({ stamps }, name) => stamps.get(name) ?? 0;

/**
 * What a shape becomes when a change is reverted. Whatever somebody has changed since then stays as it is.
 *
 * @param {Difference} difference
 * @param {State | undefined} now
 * @returns {State | undefined} `now` if nothing is left to revert.
 */
function reverted({ before, after }, now) {
  if (!after || !now) return after ? undefined : (now ?? before);
  const isUntouched = (/** @type {string} */ name) => stampOf(now, name) === stampOf(after, name);
  const names = [...now.stamps.keys()];
  if (!before) return names.every(isUntouched) && now.created === after.created ? undefined : now;
  const own = names.filter((name) => isUntouched(name) && stampOf(before, name) !== stampOf(after, name));
  if (own.length === 0) return now;
  const { fields } = mergeFields([
    now,
    { fields: before.fields, stamps: new Map(own.map((name) => [name, Infinity])) },
  ]);
  const [stamps, stored] = [new Map(now.stamps), new Map(now.stored ?? now.stamps)];
  for (const name of own) {
    stamps.set(name, stampOf(before, name));
    stored.set(name, stored.get(name) + 1);
  }
  return { ...now, fields, stamps, stored };
}

/** The steps that an Editor can undo and redo. A field's stamp tells whether it still has the value that a step has given it. */
export class UndoSteps {
  /** The next one is the last. @type {Step[]} */
  undo = [];
  /** @type {Step[]} */
  redo = [];
  /**
   * An undo gives fields their old values, but new stamps. By shape: those stamps, and the old ones for which they stand.
   *
   * @type {Map<string, {actual: State['stamps'], meant: State['stamps']}>}
   */
  #aliases = new Map();

  /** Whether the next change joins the last step. */
  #isOpen = false;

  /** The next change begins a step. */
  end() {
    this.#isOpen = false;
  }

  /** @param {Step} step */
  add(step) {
    const joined = this.#isOpen ? this.undo.pop() : new Map();
    this.#isOpen = true;
    for (const [name, difference] of step) {
      const [before, after] = [difference.before, difference.after].map((state) => this.#resolve(name, state));
      joined.set(name, { before: joined.has(name) ? reverted(joined.get(name), before) : before, after });
    }
    if (this.undo.push(joined) > STEPS_MAX) this.undo.shift();
    this.redo = [];
  }

  /**
   * Reverts the last step of which something is left, and puts the opposite one into the other list.
   *
   * @param {Step[]} steps `undo` or `redo`.
   * @param {(name: string) => State | undefined} stateOf
   * @param {(wanted: Map<string, State | undefined>) => Step} apply
   * @returns {boolean} False if there was none.
   */
  revert(steps, stateOf, apply) {
    this.end();
    while (steps.length > 0) {
      const wanted = new Map();
      for (const [name, difference] of steps.pop()) {
        const now = this.#resolve(name, stateOf(name));
        const next = reverted(difference, now);
        if (next !== now) wanted.set(name, next);
      }
      const done = apply(wanted);
      const opposite = new Map();
      for (const [name, state] of wanted) {
        if (done.has(name)) opposite.set(name, { before: this.#resolve(name, done.get(name).before), after: state });
        if (state) this.#aliases.set(name, { actual: stateOf(name)?.stamps ?? state.stamps, meant: state.stamps });
      }
      if (opposite.size > 0) return (steps === this.undo ? this.redo : this.undo).push(opposite) > 0;
    }
    return false;
  }

  /** @param {(name: string, state: State) => boolean} isMeant Whether no step may bring back this state. */
  forget(isMeant) {
    for (const step of [...this.undo, ...this.redo])
      for (const [name, { before }] of step) if (before && isMeant(name, before)) step.delete(name);
  }

  /** @param {string} old @param {string} name */
  rename(old, name) {
    for (const step of old === name ? [] : [...this.undo, ...this.redo])
      if (step.has(old)) step.set(name, step.get(old)).delete(old);
  }

  /** @param {string} name @param {State | undefined} state @returns {State | undefined} With the stamps for which its own stand. */
  #resolve(name, state) {
    const alias = this.#aliases.get(name);
    if (!alias || !state) return state;
    const stamps = new Map(state.stamps);
    for (const [field, stamp] of alias.meant)
      if (stamps.get(field) === alias.actual.get(field)) stamps.set(field, stamp);
    return { ...state, stamps, stored: state.stamps };
  }
}
