// One ordinal of the StatefulSet on its server, with what the kubelet does: it starts, probes and stops the container.
import { existsSync } from 'node:fs';
import path from 'node:path';
import { sleep } from '../../e2e/support/process.mjs';
import { Host } from '../host.mjs';

/** The number of a port that a probe or a Service names. */
export const portOf = (spec, port) => spec.containers[0].ports.find(({ name }) => name === port)?.containerPort ?? port;

export class Pod extends Host {
  /** absent, running or terminating. */
  phase = 'absent';
  /** Whether the startup probe has passed. */
  listens = false;
  /** Since when the readiness probe passes. Undefined: it does not. */
  readySinceMs;

  constructor(world, id) {
    super(world.lab, id, world);
    this.world = world;
    this.dataFolder = path.join(this.disk, id);
  }

  get isInService() {
    return this.phase === 'running' && this.readySinceMs !== undefined;
  }

  /** Creates the pod at a new address. */
  async create(spec, revision, address) {
    this.addresses[1] = address;
    await this.changeAddress();
    this.launch = await this.world.containers.prepare(this.id, this.id, spec);
    const startsWithResync = !existsSync(this.dataFolder);
    const child = this.launch({ logFile: this.logFile });
    Object.assign(child, { startedAt: this.checker.tick(), startsWithResync, lostAt: this.lostAt });
    Object.assign(this, { spec, revision, child, phase: 'running', listens: false });
    this.#note('started', { start: ++this.starts, address });
    void child.exited.then((exit) => {
      this.#note('ended', exit);
      if (this.#runs(child)) this.checker.violation(`${this.id} ended by itself: ${child.stderr.slice(-400)}`);
    });
    void this.#runProbes(child, spec.containers[0]);
  }

  /** SIGTERM, and SIGKILL after the grace period. Endpoints and budgets stop counting the pod at once. */
  async terminate(signal = 'SIGTERM') {
    this.phase = 'terminating';
    this.readySinceMs = undefined;
    const { code } = await this.child.stop(signal, (this.spec.terminationGracePeriodSeconds ?? 30) * 1000);
    if (signal === 'SIGTERM' && code !== 0 && this.listens && !this.world.stopping)
      this.checker.violation(`${this.id} did not exit with 0 in its grace period: ${this.child.stderr.slice(-400)}`);
  }

  #note(state, fields) {
    this.journal.note('node', { node: this.id, state, ...fields });
  }
  #runs(child) {
    return this.child === child && this.phase === 'running' && !this.world.stopping;
  }

  async #runProbes(child, { startupProbe, livenessProbe, readinessProbe }) {
    const restartAfter = (what) => (passes) => {
      if (!passes) this.checker.violation(`the kubelet would restart ${this.id}, because its ${what} probe fails`);
    };
    const startup = await this.#results(child, startupProbe).next();
    if (startup.done) return;
    restartAfter('startup')(startup.value);
    this.listens = true;
    const follow = async (probe, take) => {
      for await (const passes of this.#results(child, probe)) take(passes);
    };
    await Promise.all([
      follow(livenessProbe, restartAfter('liveness')),
      follow(readinessProbe, (passes) => {
        if (passes === this.isInService) return;
        this.readySinceMs = passes ? Date.now() : undefined;
        this.#note(passes ? 'ready' : 'started');
      }),
    ]);
  }

  /** Yields each result of a probe that has reached its threshold. The defaults are those of Kubernetes. */
  async *#results(child, probe) {
    const { httpGet, initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1 } = probe;
    const { successThreshold = 1, failureThreshold = 3 } = probe;
    const url = `http://${this.address}:${portOf(this.spec, httpGet.port)}${httpGet.path}`;
    await sleep(initialDelaySeconds * 1000);
    for (let last, inARow = 0; this.#runs(child); await sleep(periodSeconds * 1000)) {
      const { status } = await this.access.call(url, { token: null, timeoutMs: timeoutSeconds * 1000 });
      const passes = status >= 200 && status < 400;
      inARow = passes === last ? inARow + 1 : 1;
      last = passes;
      if (this.#runs(child) && inARow >= (passes ? successThreshold : failureThreshold)) yield passes;
    }
  }
}
