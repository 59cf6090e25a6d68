// scripts/faults --kubernetes: makes the runs and prints their results.
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { Random } from '../random.mjs';
import { KubernetesRun } from './run.mjs';
import { MISTAKES, drawSteps } from './steps.mjs';

/** `verdictOf(run)` makes a run, and cleans up after a signal. Returns the exit code. */
export async function search({ seed: first, minutes = 0, lag, steps: given, mistakes, out }, verdictOf, print) {
  const play = async (name, seed, steps, mistake = {}) => {
    const folder = path.join(out, `kubernetes-${name}`);
    await rm(folder, { recursive: true, force: true });
    print(`${name}: deploy/kubernetes with names that lag by up to ${lag} s; ${steps.join(', ')}`);
    const verdict = await verdictOf(new KubernetesRun({ seed, steps, lagMs: lag * 1000, mistake, folder, print }));
    const { published, acks, deliveries, turns, violations } = verdict;
    print(`  ${published} strokes published, ${acks} acknowledgements, ${deliveries} deliveries`);
    print(`  pods that were stopped in turn: ${turns.linked} beside linked pods, ${turns.apart} beside others`);
    for (const text of violations) print(`  BROKEN  ${text}`);
    print(`  ${violations.length} promises broken: ${folder}/timeline.html`);
    return violations;
  };

  const failed = [];
  if (mistakes) {
    for (const name of mistakes) {
      const [violation = ''] = await play(name, first, given ?? ['restart'], MISTAKES[name]);
      if (!MISTAKES[name].finds.test(violation)) failed.push(name);
    }
    print(failed.length > 0 ? `NOT FOUND: ${failed.join(', ')}` : 'each mistake was found');
  } else {
    const untilMs = Date.now() + minutes * 60_000;
    let seed = first;
    do {
      if ((await play(`seed-${seed}`, seed, given ?? drawSteps(new Random(seed)))).length > 0) failed.push(seed);
      ++seed;
    } while (Date.now() < untilMs);
    print(failed.length > 0 ? `failed seeds: ${failed.join(', ')}` : `every promise held in ${seed - first} runs`);
  }
  return failed.length > 0 ? 1 : 0;
}
