// The steps of which the manual's procedures consist: what systemctl does, and the commands of inkmesh.
import { inkmesh } from '../e2e/support/cluster.mjs';
import { Child, sleep, until } from '../e2e/support/process.mjs';

/** It only ends a procedure that has failed. */
const WAIT_S = 120;
const WAIT_DURING_FAULTS_S = 20;
const NO_SPACE_FOR_REWRITE_OR_INDEX = /could not remove the bytes.*[Nn]o space|needs more memory\. Free space/;

/** The cluster has not reached a state that the manual promises, so the run cannot continue. */
export class Stuck extends Error {}

/** until(), for something that the cluster must do once the faults have stopped. */
export async function eventually(what, probe) {
  try {
    return await until(what, probe, WAIT_S * 1000, 200);
  } catch (error) {
    throw new Stuck(error.message);
  }
}

export class Operator {
  /** Whether the faults of the round have stopped. */
  isCalm = true;
  /** Resolves when they have. */
  calm = Promise.resolve();
  /** The longest pause between two steps. */
  pauseMs = 0;

  /** `injector`: see injector.mjs. */
  constructor(world, random, injector) {
    Object.assign(this, { world, random, injector });
  }

  /** Faults go on until the promise `over` settles. */
  expectFaults(over) {
    const calm = Promise.all([this.calm, over]).finally(() => {
      if (this.calm === calm) this.isCalm = true;
    });
    calm.catch(() => {}); // the round awaits it later
    Object.assign(this, { calm, isCalm: false });
  }

  /** Begins faults that are aimed at the operator's current step, and returns while they last. */
  async strike(faults) {
    for (const fault of faults) this.expectFaults((await this.injector.begin(fault)).over);
  }

  /** The manual's URL: the balancer, or any node. */
  get url() {
    return (this.world.balancer ?? this.random.pick(this.world.members)).http;
  }

  /** Records a step, after a pause in which faults can begin and end. */
  async step(text) {
    const pauseMs = this.random.between(0, this.pauseMs);
    if (!this.isCalm) await sleep(pauseMs);
    this.world.journal.note('operator', { step: text });
  }

  /** Runs `action` once no fault holds the machine. */
  async at(host, text, action) {
    await this.step(`${host.id}: ${text}`);
    const release = await this.world.claim([`host ${host.id}`]);
    try {
      await action();
    } finally {
      release();
    }
  }

  /** systemctl start */
  start(host, options = []) {
    return this.at(host, ['start', ...options].join(' '), () => this.#start(host, options));
  }
  async #start(host, options) {
    host.enabled = true;
    this.world.restart(host.id, options);
    await host.started();
  }

  /** systemctl stop */
  stop(host) {
    return this.at(host, 'stop', () => this.#stop(host));
  }
  async #stop(host) {
    host.enabled = false;
    await this.world.stopGracefully(host);
  }

  /** systemctl restart, right after `prepare`. */
  restart(host, prepare) {
    return this.at(host, 'restart', async () => {
      await prepare?.();
      await this.#stop(host);
      await this.#start(host);
    });
  }

  /** The machine dies, with the strokes that only it has. */
  powerOff(host) {
    return this.at(host, 'power off', async () => {
      host.enabled = false;
      this.world.checker.mayLoseUnacknowledged(host.id);
      await host.kill();
    });
  }

  /** Puts the current cluster file on a server, and reloads its node if that runs. */
  async reload(host) {
    await this.world.configure(host);
    await host.reloaded();
  }

  /** The same on all these servers, each at its own time. */
  async distribute(hosts = this.world.members) {
    const reload = async (host) => {
      await this.step(`${host.id}: new cluster file, reload`);
      await this.reload(host);
    };
    await Promise.all(hosts.map(reload));
  }

  /** Starts inkmesh with an administrator's token, or without any on the machine `server`. `result` of the child resolves at its end. */
  launch(args, server) {
    const { access, journal, lab } = this.world;
    const env = { ...access.environment(), TMPDIR: lab.folder, ...(server && { INKMESH_TOKEN: undefined }) };
    const enter = server ? ['nsenter', `--net=/run/netns/${lab.places.get(server.id).netns}`, '--'] : [];
    const [program, ...rest] = [...enter, inkmesh, ...args];
    const child = new Child(program, rest, { env });
    const beganMs = journal.nowMs;
    const timer = setTimeout(() => child.process.kill('SIGKILL'), 2 * WAIT_S * 1000);
    child.result = child.exited.then(({ code, signal }) => {
      clearTimeout(timer);
      const output = `${child.stdout.slice(0, 2000)}${child.stderr.slice(-500)}`;
      journal.note('operator', { command: args.join(' '), began_ms: beganMs, code, signal, output });
      return { code, signal, stdout: child.stdout, output };
    });
    return child;
  }

  inkmesh(args) {
    return this.launch(args).result;
  }

  /** Repeats a command that does not wait by itself, until it succeeds. `command()` returns the arguments. */
  async repeat(command) {
    const succeeds = async () => {
      const { code, output } = await this.inkmesh(command());
      if (code !== 0) await sleep(1_000);
      if (code !== 0 && this.isCalm) throw new Error(output);
      return code === 0;
    };
    while (!this.isCalm) if (await succeeds().catch(() => false)) return;
    await eventually(`inkmesh ${command().join(' ')} succeeds`, succeeds);
  }

  /** The manual's remedy for two problems that outlast a full disk (monitoring.md). Returns whether a node needed it. */
  async #restartAfterFullDisk() {
    let isNeeded = false;
    for (const host of this.world.hosts.filter(({ enabled, child }) => enabled && child.hadFullDisk)) {
      const { text } = await this.world.access.call(`${host.admin}/status`);
      if (!NO_SPACE_FOR_REWRITE_OR_INDEX.test(text)) continue;
      isNeeded = true;
      await this.restart(host);
    }
    return isNeeded;
  }

  /**
   * inkmesh status URL --wait. It may fail during faults, but the first call after them must pass. `jq` stands for the manual's `jq -e`: it
   * gets the output of --json, and decides in place of the exit code.
   */
  async status({ jq } = {}) {
    for (;;) {
      const { isCalm } = this;
      if (isCalm) await this.#restartAfterFullDisk();
      const args = ['status', this.url, '--wait', String(isCalm ? WAIT_S : WAIT_DURING_FAULTS_S), ...(jq ? ['--json'] : [])];
      const { code, stdout, output } = await this.inkmesh(args);
      if (jq ? stdout !== '' && jq(JSON.parse(stdout)) : code === 0) return;
      if (isCalm && !(await this.#restartAfterFullDisk()))
        throw new Stuck(`inkmesh ${args.join(' ')} failed without any fault (exit code ${code}): ${output}`);
      await sleep(500);
    }
  }
}
