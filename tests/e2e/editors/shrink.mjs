// Makes a failing list of steps shorter and simpler.

const OPTIONAL = ['relayed', 'deflate', 'flushDelay', 'sessionAwareness', 'renews', 'lateMs', 'fresh', 'hidden', 'node', 'at', 'bytes', 'length'];

const without = (steps, from, count) => steps.filter((_, i) => i < from || i >= from + count);

/** Leaves out the steps of apps that do not start. */
const tidy = (steps) => steps.filter(({ app }) => !app || steps.some((step) => step.do === 'start' && step.app === app));

/** The candidates of one round each. Those that remove most come first. */
const ROUNDS = [
  (steps) => [...new Set(steps.map((step) => step.do))].map((kind) => steps.filter((step) => step.do !== kind)),
  (steps) => steps.flatMap((step, i) => (step.do === 'start' ? [without(steps, i, 1)] : [])),
  (steps) => steps.flatMap((_, i) => (i % 4 === 0 ? [without(steps, i, 4)] : [])),
  (steps) => steps.map((_, i) => without(steps, i, 1)),
  (steps, optional) => steps.flatMap((step, i) => simpler(step, optional).map((other) => steps.map((one, j) => (j === i ? other : one)))),
];

function simpler(step, optional) {
  const omit = (keys) => Object.fromEntries(Object.entries(step).filter(([key]) => !keys.includes(key)));
  const keys = optional.filter((key) => key in step);
  const variants = keys.map((key) => omit([key]));
  if (keys.length > 1) variants.push(omit(keys));
  for (const key of ['count', 'frames']) if (step[key] > 1) variants.push({ ...step, [key]: step[key] >> 1 });
  return variants;
}

/**
 * Returns the shortest list that it finds to fail. The candidates of a round run at the same time, because most of their time is waiting.
 * @param {object[]} steps
 * @param {(steps: object[]) => Promise<boolean>} fails
 * @param {() => boolean} mayGoOn
 * @param {string[]} optional The fields that a step can do without.
 */
export async function shrink(steps, fails, mayGoOn = () => true, optional = OPTIONAL) {
  const length = (list) => JSON.stringify(list).length;
  const key = (list) => JSON.stringify(list);
  const tried = new Set();
  let best = steps;
  for (let round = 0; round < ROUNDS.length && mayGoOn(); ++round) {
    const candidates = ROUNDS[round](best, optional).map(tidy).filter((list) => !tried.has(key(list)) && tried.add(key(list)));
    const results = await Promise.all(candidates.map(fails));
    const failing = candidates.filter((_, i) => results[i]).sort((a, b) => length(a) - length(b));
    if (failing.length === 0) continue;
    // Often several removals work together: try the two best, the three best, and so on.
    const joined = failing.slice(1, 12).map((_, i) => tidy(join(best, failing.slice(0, i + 2))));
    const joinedResults = await Promise.all(joined.map(fails));
    best = joined.findLast((_, i) => joinedResults[i]) ?? failing[0];
    round = Math.min(round, 3) - 1;
  }
  return best;
}

/** Applies the changes of all `variants` to `steps`. A variant lacks steps, or has the same length and a simpler step. */
function join(steps, variants) {
  return steps.flatMap((step, i) => {
    const changed = variants.find((variant) => !variant.includes(step));
    if (!changed) return [step];
    return changed.length === steps.length ? [changed[i]] : [];
  });
}
