// Runs many seeds at the same time on one cluster, and shrinks and describes the failures.
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { shrink } from '../editors/shrink.mjs';
import { artifactFolder } from '../support/cluster.mjs';
import { limiter } from '../support/limiter.mjs';
import { Run } from './run.mjs';
import { OPTIONAL, stepsOf } from './steps.mjs';

const SHRINK_MS_MAX = 120_000;

export class Search {
  passed = 0;
  /** @type {{seed: number | string, steps: object[], failure: object}[]} */
  failed = [];
  counts = {};

  /** @param {import('./nodes.mjs').Nodes} nodes @param {(globals: object) => any} library */
  constructor(nodes, library, { atOnce = 20, failuresMax = 3, onFailure = () => {} } = {}) {
    Object.assign(this, { nodes, library, failuresMax, onFailure });
    this.limited = limiter(atOnce);
  }

  /** @param {number[]} seeds */
  async runSeeds(seeds) {
    await Promise.all(seeds.map((seed) => this.runSteps(seed, () => stepsOf(seed))));
  }

  /** @param {() => object[]} makeSteps */
  runSteps(seed, makeSteps) {
    return this.limited(async () => {
      if (this.failed.length >= this.failuresMax) return;
      const { steps, failure, counts } = await this.play(makeSteps());
      for (const [what, count] of Object.entries(counts)) this.counts[what] = (this.counts[what] ?? 0) + count;
      if (!failure) return void ++this.passed;
      this.failed.push({ seed, steps, failure });
      this.onFailure(`seed ${seed}, ${failure.rule}: ${failure.text}`);
    });
  }

  play(steps, trace) {
    return new Run(this.nodes, this.library, steps, trace).play();
  }

  /** The shortest steps that break the same rule. */
  async shrunk({ seed, steps, failure }) {
    const endMs = Date.now() + SHRINK_MS_MAX;
    const fails = (list) => this.limited(async () => Date.now() < endMs && (await this.play(list)).failure?.rule === failure.rule);
    return { seed, failure, steps: await shrink(steps.slice(0, failure.step + 1), fails, () => Date.now() < endMs, OPTIONAL) };
  }

  /** Plays failed steps again, writes them and their messages to files, and returns a text for the terminal. */
  async report({ seed, steps, failure }) {
    const trace = [];
    const { rule, text } = (await this.play(steps, trace)).failure ?? { ...failure, text: `${failure.text} (but not in a second run)` };
    const file = path.join(await artifactFolder('canvases'), String(seed));
    const lines = steps.map((step) => `${JSON.stringify(step)}\n`).join('');
    await writeFile(`${file}.steps`, lines);
    await writeFile(`${file}.trace`, `${trace.join('\n')}\n`);
    return `Seed ${seed} breaks the rule "${rule}": ${text}\n${lines}Its messages: ${file}.trace\nRepeat it: scripts/canvases --replay ${file}.steps\n`;
  }
}
