import { play } from './stage.mjs';

const LOST_AFTER_MS = 10_000;

/** Removes the fault and steps while the script fails in the same way. Each round tries its candidates side by side. */
export async function shrink(script, failure) {
  let best = { script, failure };
  /** Keeps the last candidate that fails, and returns which ones do. */
  async function attempt(candidates) {
    const failures = await play(candidates, { lostAfterMs: LOST_AFTER_MS });
    const fails = failures.map((found) => found?.kind === failure.kind);
    const last = fails.lastIndexOf(true);
    if (last >= 0) best = { script: candidates[last], failure: failures[last] };
    return fails;
  }

  const prefix = { ...script, steps: script.steps.slice(0, failure.step + 1) };
  const [failsWithoutFault] = await attempt([{ ...prefix, fault: undefined }]);
  if (!failsWithoutFault) await attempt([prefix]);
  while (best.script.steps.length > 0) {
    const base = best.script;
    const without = (steps) => ({ ...base, steps: base.steps.filter((step) => !steps.includes(step)) });
    const fails = await attempt(base.steps.map((step) => without([step])));
    const needless = base.steps.filter((_, i) => fails[i]);
    if (needless.length === 0) break;
    await attempt(needless.map((_, i) => without(needless.slice(-i - 1))));
  }
  return best;
}

/** A failure, with the command that repeats and shrinks it. */
export function describe({ seed, adapter, fault, steps }, { step, message }, oracle = 'server') {
  return `seed ${seed}: ${message}
  at step ${step}: ${JSON.stringify(steps[step])}
  fault: ${JSON.stringify(fault)}
  node web/test/socketio/differential/main.mjs --oracle ${oracle} --seed ${seed} --adapter ${adapter}`;
}
