// A long run without faults, in which each node's memory, descriptors and store must stop growing.
import { readdir } from 'node:fs/promises';
import { memoryMib, sleep } from '../e2e/support/process.mjs';
import { sh } from './lab.mjs';
import { eventually } from './operator.mjs';
import { nodeIds } from './plan.mjs';
import { Random } from './random.mjs';
import { Run } from './run.mjs';
import { SETUPS } from './setup.mjs';
import { judgeGauge, keptWorking } from './steady_rule.mjs';
import { LASTING, Turnover } from './workloads/turnover.mjs';

const SAMPLE_MS = 5_000;
const SAMPLES_PER_LINE = 12;
/** By default the history would grow for a week. */
const KEEP = [LASTING, `yjs:${LASTING}`].map((channels) => ({
  channels,
  history_days: 0,
}));

/**
 * @param {import('./host.mjs').Host} host
 * @returns {Promise<Record<import('./steady_rule.mjs').Gauge, number>>}
 */
async function gaugesOf(host) {
  const { pid } = host.child;
  return {
    memory_mib: await memoryMib(pid),
    descriptors: (await readdir(`/proc/${pid}/fd`)).length,
    threads: (await readdir(`/proc/${pid}/task`)).length,
    store_used_mib: (await host.status()).store.used_bytes / 2 ** 20,
    store_files_mib: parseInt(await sh('du', ['-sk', host.dataFolder]), 10) / 1024,
  };
}

/** @param {number} value */
const rounded = (value) => String(Number(value.toFixed(1)));

export class SteadyRun extends Run {
  /** {counts, nodes}: the work so far, and each node's gauges. */
  #samples = [];

  /** @param {{ seed: number, folder: string, lengthMs: number, print: (line: string) => void }} options */
  constructor(options) {
    const settings = { ...SETUPS.production, keep: KEEP, hasDefaultMap: true };
    super({ ...options, settings, rounds: [{ ids: nodeIds(settings.nodes) }] });
  }

  /** Starts no drawers, because their strokes stay. */
  prepare() {
    return this.startCluster();
  }

  async exercise() {
    process.setMaxListeners(0); // each y-websocket provider listens for `exit`
    const load = new Turnover(this.world, new Random(this.seed));
    load.start();
    const beganMs = Date.now();
    for (let n = 1; n * SAMPLE_MS <= this.lengthMs; ++n) {
      await sleep(Math.max(0, beganMs + n * SAMPLE_MS - Date.now()));
      const nodes = await eventually('all nodes are sampled', () => Promise.all(this.world.members.map(gaugesOf)));
      this.#samples.push({ counts: { ...load.counts }, nodes });
      this.journal.note('sample', this.#samples.at(-1));
      if (n % SAMPLES_PER_LINE === 0) this.#printProgress();
    }
    this.#judge();
    await load.finish();
    await this.operator.status();
  }

  #printProgress() {
    const { counts, nodes } = this.#samples.at(-1);
    const gauges = Object.keys(nodes[0]).map(
      (gauge) => `${gauge} ${nodes.map((node) => rounded(node[gauge])).join('/')}`,
    );
    this.print(
      `  ${this.clock()}  ${gauges.join(', ')}; ${counts.strokes} strokes, ${this.checker.violations.length} errors`,
    );
  }

  #judge() {
    const { counts, nodes } = this.#samples.at(-1);
    const row = (title, cells) => this.print(title.padEnd(22) + cells.map((cell) => cell.padStart(14)).join(''));
    row('median', ['middle third', 'last third', 'limit', 'peak']);
    for (const gauge of Object.keys(nodes[0])) {
      for (const [i, id] of this.ids.entries()) {
        const series = this.#samples.map((sample) => sample.nodes[i][gauge]);
        const { middle, last, limit, peak, isSteady } = judgeGauge(gauge, series);
        row(`${gauge} ${id}`, [middle, last, limit, peak].map(rounded));
        if (!isSteady) this.checker.violation(`${gauge} of ${id} grew from ${rounded(middle)} to ${rounded(last)}`);
      }
    }
    for (const [kind, count] of Object.entries(counts)) {
      this.print(`${count} ${kind}`);
      if (!keptWorking(this.#samples.map((sample) => sample.counts[kind])))
        this.checker.violation(`the last third had too few ${kind} to show a steady state`);
    }
  }
}
