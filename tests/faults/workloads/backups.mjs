// A timer that runs `inkmesh backup` during the faults and procedures (docs/operating/backups.md). Some runs are killed.
import { cp, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { inkmesh } from '../../e2e/support/cluster.mjs';
import { Child, run } from '../../e2e/support/process.mjs';
import { eventually } from '../operator.mjs';
import { Workload, everywhere } from './workload.mjs';

const OUTCOMES = { 0: 'complete', 1: 'failed', 5: 'incomplete', SIGKILL: 'killed' };
/** No fault explains these failures. */
const WRONG_ANSWER = /does not fit the question|leads to two clusters/;
const KILLED_SHARE = 0.3;

export class Backups extends Workload {
  /** outcome -> the number of runs */
  outcomes = {};
  /** The generation to restore: {folder, began, beganMs, isDuringFault}. It is a copy, because later runs would add what it lacks. */
  kept;
  #child;

  constructor(world, random) {
    super(world, random);
    this.folder = path.join(world.lab.folder, 'cluster_backup');
  }

  start() {
    const { random } = this;
    this.world.clients.push({ cut() {}, end: () => this.#kill() });
    void this.every(2_000, () => this.#backUp(random.next() < KILLED_SHARE ? random.spread(20, 500) : undefined));
  }

  #kill() {
    this.#child?.process.kill('SIGKILL');
  }

  /** Returns whether the run was complete. */
  async #backUp(killAfterMs) {
    const { world, checker, folder } = this;
    const { journal } = world;
    const url = world.settings.tokens ? this.random.pick(world.entries).http : this.random.pick(world.members).admin;
    const isDuringFault = journal.faults.some(({ kind, toMs }) => kind !== 'operator' && toMs === undefined);
    const generation = { folder: `${folder}.kept`, began: checker.tick(), beganMs: journal.nowMs, isDuringFault };
    // With shorter retries, more runs end while a fault lasts.
    this.#child = new Child(inkmesh, ['backup', url, folder], {
      env: { ...world.access.environment(), INKMESH_TEST_TIMER_SCALE: '5' },
    });
    const timer = killAfterMs && setTimeout(() => this.#kill(), killAfterMs);
    const { code, signal } = await this.#child.exited;
    clearTimeout(timer);
    if (world.stopping) return false;
    const output = this.#child.stderr.slice(-1_000);
    const outcome = OUTCOMES[code ?? signal];
    journal.note('backup', { url, began_ms: generation.beganMs, code, signal, output });
    if (!outcome || WRONG_ANSWER.test(output))
      checker.violation(`inkmesh backup ended with ${code ?? signal}: ${output}`);
    else this.outcomes[outcome] = (this.outcomes[outcome] ?? 0) + 1;
    if (code === 0) await this.#accept(generation);
    else if (this.kept) await this.#checkFolder();
    return code === 0;
  }

  async #accept(generation) {
    const { checker, folder } = this;
    const file = `${folder}.jsonl`;
    for (const channel of checker.channels) {
      await rm(file, { force: true });
      const { code, stderr } = await run(inkmesh, ['export', folder, channel, '--output', file]);
      // 3: the backup has nothing of this channel.
      if (code !== 0 && code !== 3) checker.violation(`${channel} cannot be exported from the backup: ${stderr}`);
      const lines = code === 0 ? (await readFile(file, 'utf8')).trim().split('\n').slice(1) : [];
      checker.backedUp(
        'a complete backup',
        channel,
        lines.map((line) => JSON.parse(line)),
        generation.began,
      );
    }
    if (this.kept?.isDuringFault && !generation.isDuringFault) return;
    await cp(path.join(folder, 'data.mdb'), path.join(generation.folder, 'data.mdb'));
    this.kept = generation;
  }

  async #checkFolder() {
    const { code, stderr } = await run(inkmesh, ['backup', '--check', this.folder]);
    if (code !== 0) this.checker.violation(`the backup was complete, but its check now exits with ${code}: ${stderr}`);
  }

  async finish() {
    this.#kill();
    await super.finish();
    await eventually('a backup without faults is complete', () => this.#backUp());
    await this.#checkFolder();
  }

  async auditRestored(hosts) {
    for (const channel of this.checker.channels) {
      await everywhere(hosts, `${channel} is restored`, async (host) => {
        const { strokes, complete } = await this.world.readHistory(host, channel);
        if (complete) this.checker.backedUp(`the restored ${host.id}`, channel, strokes, this.kept.began);
        return complete;
      });
    }
  }
}
