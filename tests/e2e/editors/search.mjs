// Runs many seeds at the same time on one cluster, and describes the failures.
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { artifactFolder } from '../support/cluster.mjs';
import { limiter } from '../support/limiter.mjs';
import { Run } from './run.mjs';
import { shrink } from './shrink.mjs';
import { killsNodes, stepsOf } from './steps.mjs';

/**
 * While shrinking, a rule that has not come true after such a time counts as broken. If the result does not fail with the full patience,
 * the machine was only slow, and the next time is tried.
 */
const SHRINK_PATIENCES_MS = [3_000, 15_000];
/** For one failure and one patience. */
const SHRINK_MS_MAX = 120_000;
/** Timing decides about many failures, so a list of steps runs several times. */
const SHRINK_TRIES = 3;
const CONFIRM_TRIES = 6;
const CONFIRM_LISTS = 5;

export class Search {
  passed = 0;
  /** @type {{ seed: number | string, run: Run }[]} */
  failed = [];
  counts = {};

  /**
   * @param {import('./nodes.mjs').Nodes} nodes
   * @param {{ atOnce?: number, failuresMax?: number, patienceMs?: number, ignore?: string[] }} options
   */
  constructor(nodes, { atOnce = 30, failuresMax = 3, ...runOptions } = {}) {
    this.nodes = nodes;
    this.failuresMax = failuresMax;
    this.runOptions = runOptions;
    this.limited = limiter(atOnce);
  }

  /** @param {number[]} seeds */
  async runSeeds(seeds) {
    for (const kills of [false, true]) {
      await Promise.all(seeds.filter((seed) => killsNodes(seed) === kills).map((seed) => this.runSteps(seed, () => stepsOf(seed))));
    }
  }

  /** @param {() => object[]} makeSteps */
  runSteps(seed, makeSteps) {
    return this.limited(async () => {
      if (this.failed.length >= this.failuresMax) return;
      const run = await new Run(this.nodes, makeSteps(), this.runOptions).play();
      for (const [what, count] of Object.entries(run.counts)) this.counts[what] = (this.counts[what] ?? 0) + count;
      if (run.failure) {
        this.failed.push({ seed, run });
        // A long search may be interrupted before its final report.
        console.log((await report(seed, run)).split('\n')[0]);
      } else {
        ++this.passed;
      }
    });
  }

  /** A run of these steps that breaks the same rule as `original`, if one of the tries does. */
  async #reproduce(original, steps, tries, options) {
    const play = () => new Run(this.nodes, steps, { ...this.runOptions, kills: original.hasKills, ...options }).play();
    const runs = await Promise.all(Array.from({ length: tries }, () => this.limited(play)));
    return runs.find((run) => run.failure?.rule === original.failure.rule);
  }

  /** The run with the shortest steps that break the same rule. */
  async shrunk(run) {
    for (const patienceMs of SHRINK_PATIENCES_MS) {
      const endMs = Date.now() + SHRINK_MS_MAX;
      const failing = [];
      const fails = async (steps) => Boolean(await this.#reproduce(run, steps, SHRINK_TRIES, { patienceMs })) && failing.push(steps) > 0;
      const shortest = await shrink(run.steps.slice(0, run.failure.step + 1), fails, () => Date.now() < endMs);
      // The shortest list may fail too rarely to do so again.
      const lists = new Set([shortest, ...failing.sort((a, b) => a.length - b.length)].slice(0, CONFIRM_LISTS));
      const confirmed = (await Promise.all([...lists].map((steps) => this.#reproduce(run, steps, CONFIRM_TRIES, {})))).find(Boolean);
      if (confirmed) return confirmed;
    }
    return run;
  }
}

/** Writes the steps and the trace of a failed run to files, and returns a text for the terminal. */
export async function report(seed, run) {
  const file = path.join(await artifactFolder('editors'), String(seed));
  const steps = run.steps.map((step) => `${JSON.stringify(step)}\n`).join('');
  const trace = run.trace.map(({ ms, text, times }) => `${String(ms).padStart(6)} ${text}${times > 1 ? ` (${times} times)` : ''}\n`);
  await writeFile(`${file}.steps`, steps);
  await writeFile(`${file}.trace`, trace.join(''));
  return `Seed ${seed} breaks the rule "${run.failure.rule}": ${run.failure.text}\n${steps}`
    + `Its messages: ${file}.trace\nRepeat it: scripts/editors --replay ${file}.steps\n`;
}
