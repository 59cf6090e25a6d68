// One run with deploy/kubernetes: the usual clients and checks, while the steps act on the StatefulSet.
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { Issuer } from '../../e2e/support/tokens.mjs';
import { Access } from '../access.mjs';
import { FaultChecker } from '../clients.mjs';
import { Journal } from '../journal.mjs';
import { Lab } from '../lab.mjs';
import { Stuck, eventually } from '../operator.mjs';
import { Random } from '../random.mjs';
import { Run } from '../run.mjs';
import { Documents } from '../workloads/documents.mjs';
import { Feed } from '../workloads/feed.mjs';
import { Notes } from '../workloads/notes.mjs';
import { Removals } from '../workloads/removals.mjs';
import { Revocations } from '../workloads/revocations.mjs';
import { RELEASED_TAG } from './containers.mjs';
import { Manifests } from './manifests.mjs';
import { JOBS, StatefulSet } from './stateful_set.mjs';
import { STEPS } from './steps.mjs';

/** The manual's command, but its wait only ends a run that has failed. */
const STATUS = ['status', 'http://127.0.0.1:9090', '--wait', '120'];

export class KubernetesRun extends Run {
  /** `pod server` -> the random numbers for its lags, which therefore do not depend on the order of events. */
  #lags = new Map();

  /** `steps`: names in STEPS. `mistake`: an entry of MISTAKES, or {}. */
  constructor({ steps, lagMs, mistake, ...options }) {
    super({ ...options, rounds: [] });
    Object.assign(this, { steps, lagMs, mistake, random: new Random(this.seed ^ 0x6b8) });
    this.namesLag = this.random.next() < 0.5; // at the first start
  }

  #lagOf(pod, server) {
    if (!this.namesLag) return 0;
    const key = `${pod} ${server}`;
    const pair = this.ids.indexOf(pod) * 100 + this.ids.indexOf(server);
    if (!this.#lags.has(key)) this.#lags.set(key, new Random(this.seed * 10_000 + pair));
    const random = this.#lags.get(key);
    return random.pick([0, this.lagMs, random.between(0, this.lagMs)]);
  }

  setImageTag(tag) {
    return this.manifests.edit('inkmesh.yaml', /^( *image: .*):.*$/m, `$1:${tag}`);
  }

  async startCluster() {
    await mkdir(this.folder, { recursive: true });
    this.lab = await Lab.create([JOBS]);
    this.journal = new Journal(path.join(this.folder, 'history.jsonl'));
    this.journal.note('run', { seed: this.seed, steps: this.steps, lag_ms: this.lagMs, began: new Date() });
    const manifests = await Manifests.copyTo(this.lab.folder);
    this.manifests = manifests;
    if (this.mistake.without) await manifests.edit('inkmesh.yaml', this.mistake.without, '');
    if (this.steps.includes('upgrade')) await this.setImageTag(RELEASED_TAG);
    await manifests.edit('cluster.template', /https:\/\/draw\.example\.org/, `http://${this.lab.outside}:8081`);
    await manifests.configure();
    await manifests.applyFile('inkmesh.yaml');

    const { metadata, spec } = manifests.statefulSet;
    const added = this.steps.filter((step) => step.startsWith('add')).length;
    this.ids = Array.from({ length: spec.replicas + added }, (_, ordinal) => `${metadata.name}-${ordinal}`);
    for (const [i, id] of this.ids.entries()) await this.lab.place(id, i + 1);
    const { replicas, ack, auth } = manifests.clusterFile;
    this.settings = { nodes: spec.replicas, replicas, ack, tokens: true };
    this.checker = new FaultChecker({ ack, journal: this.journal });
    const secret = (await manifests.read('keys/token.secret')).trim();
    const access = Object.assign(new Access(), { signer: Object.assign(new Issuer(), { id: auth.keys[0].id, secret }) });
    const { lab, ids, journal, checker, settings, seed } = this;
    const lagOf = (pod, server) => this.#lagOf(pod, server);
    this.world = new StatefulSet({ lab, ids, journal, checker, settings, access, manifests, seed, lagOf });
    await this.world.listen();
    this.world.startController();
    await this.rolledOut();
    await this.status();
    this.namesLag = true;
  }

  async runFaults() {
    const { world, journal } = this;
    const random = new Random(this.seed ^ 0x10ad);
    const notes = new Notes(world, random);
    const others = [Removals, Documents, Revocations].map((Kind) => new Kind(world, random));
    this.workloads = [notes, new Feed(world, random, notes.notes), ...others];
    for (const workload of this.workloads) workload.start();
    void this.readHistories();
    for (const step of this.steps) {
      const bar = { kind: 'operator', about: step, fromMs: journal.nowMs };
      journal.faults.push(bar);
      journal.note('operator', { step });
      this.print(`  ${this.clock()}  ${step}`);
      await STEPS[step](this);
      bar.toMs = journal.nowMs;
      this.procedures.push(step);
    }
    await this.status();
    await Promise.all(this.workloads.map((workload) => workload.finish()));
    await this.audit();
  }

  verdict() {
    return { ...super.verdict(), turns: this.world?.turns };
  }

  // ---- for the steps ----------------------------------------------------------------------------------------------

  /** Like eventually(), but the first broken promise ends the run. */
  async until(what, probe) {
    const isBroken = () => this.checker.violations.length > 0;
    await eventually(what, () => isBroken() || probe());
    if (isBroken()) throw new Stuck(`the run ends while it waits until ${what}`);
  }

  /** kubectl rollout status. Each pod that becomes ready renews the time limit. */
  async rolledOut() {
    const { world } = this;
    const latest = () => Math.max(...world.hosts.map(({ readySinceMs = 0 }) => readySinceMs));
    const describe = async (pod) =>
      `${pod.id} is ${pod.phase}${pod.running ? `: ${(await this.world.access.call(`${pod.admin}/readyz`, { timeoutMs: 1_000 })).text}` : ''}`;
    while (!world.isRolledOut) {
      const before = latest();
      await this.until('the rollout ends', async () => {
        if (world.isRolledOut || latest() > before) return true;
        throw new Error((await Promise.all(world.hosts.map(describe))).join(', '));
      });
    }
  }

  /** kubectl exec inkmesh-0 -- inkmesh status */
  async status() {
    const child = this.world.hosts[0].launch({ args: STATUS });
    await child.exited;
    this.#requireSuccess(`inkmesh ${STATUS.join(' ')}`, child);
  }

  async job(spec, says) {
    this.#requireSuccess(`the Job ${spec.template.spec.containers[0].name}`, await this.world.runJob(spec), says);
  }

  #requireSuccess(what, { exit: { code }, stdout, stderr }, says = /^/) {
    const output = `${stdout.slice(0, 2000)}${stderr.slice(-500)}`;
    this.journal.note('operator', { command: what, code, output });
    if (code !== 0 || !says.test(output)) throw new Stuck(`${what} failed (exit code ${code}): ${output}`);
  }
}
