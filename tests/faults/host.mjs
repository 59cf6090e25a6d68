// One node of the cluster: an `inkmesh node` process with its own network namespace and disk. fault_shim.c can change its clock
// and its flushes.
import { closeSync, existsSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Node } from '../e2e/support/cluster.mjs';
import { Child, PATIENCE_MS, until } from '../e2e/support/process.mjs';
import { sh } from './lab.mjs';
import { PORTS } from './setup.mjs';

const STARTED = /node started/;
const RELOADED = /read again/g;
const ANSWER_MS = 5_000;
const SHIM_BYTES = 64;
const SHIM = { clockNs: 0, flushMode: 8, flushDelayMs: 12, flushes: 16, flushesAffected: 24, clockReads: 32 };
const FLUSH_MODES = { good: 0, failing: 1, slow: 2, hanging: 3 };
const BALLAST = ['ballast', 'ballast2'];

// FS_IOC_SHUTDOWN without a log flush drops all data that was not synced, as a power cut does. A file that is written right
// before shows that.
const POWER_CUT = `import fcntl, os, struct, sys
disk = os.open(sys.argv[1], os.O_RDONLY)
open(sys.argv[2], "w").write("unsynced")
fcntl.ioctl(disk, 0x8004587d, struct.pack("I", 2))`;

/** Fills the last blocks, which are too scattered for fallocate. */
const fillUp = (file) => sh('dd', ['if=/dev/zero', `of=${file}`, 'bs=64k', 'status=none']).catch(() => {});

/** Compiles the preloaded library. */
export async function buildShim(folder) {
  const library = path.join(folder, 'fault_shim.so');
  await sh('cc', ['-shared', '-fPIC', '-O2', '-Wall', '-Wextra', '-Werror', '-o', library,
    fileURLToPath(new URL('fault_shim.c', import.meta.url))]);
  return library;
}

/** Writes the mode of flushes to the open control file of the preloaded library. */
export function setFlushes(control, mode, delayMs = 0) {
  const bytes = Buffer.alloc(8);
  bytes.writeInt32LE(FLUSH_MODES[mode], 0);
  bytes.writeInt32LE(delayMs, 4);
  writeSync(control, bytes, 0, 8, SHIM.flushMode);
}

/** Writes how far the clock is ahead to that file. */
export function setClock(control, ms) {
  writeSync(control, BigInt64Array.of(BigInt(Math.round(ms)) * 1_000_000n), 0, 8, SHIM.clockNs);
}

/** Preloads the library into the next processes of an end-to-end test's cluster. Returns their open control file. */
export async function preloadShim(cluster) {
  const file = path.join(cluster.folder, 'control');
  Object.assign(cluster.env, { LD_PRELOAD: await buildShim(cluster.folder), INKMESH_FAULT_CONTROL: file });
  return openControl(file);
}

function openControl(file) {
  const control = openSync(file, 'w+');
  writeSync(control, Buffer.alloc(SHIM_BYTES), 0, SHIM_BYTES, 0);
  return control;
}

export class Host extends Node {
  constructor(lab, id, { shim, journal, checker, access, settings, program }) {
    super(lab, id, PORTS.client);
    const place = lab.places.get(id);
    Object.assign(this, { lab, journal, checker, access, shim, program, setup: settings, addresses: place.addresses, disk: place.disk });
    this.#setUrls();
    this.enabled = false; // as for systemd: the operator wants it to run
    this.wentBack = false; // its store was set back in this round
    this.lostAt = 0; // until a restore: the tick at which it lost its disk together with `ack` - 1 or more others
    this.dataFolder = path.join(place.disk, 'store');
    this.unsyncedFile = path.join(place.disk, 'never_synced');
    this.configFile = path.join(lab.folder, `${id}.yaml`);
    this.controlFile = path.join(lab.folder, `${id}.control`);
    this.control = openControl(this.controlFile);
    this.starts = 0;
  }

  #setUrls() {
    [this.address] = this.addresses;
    this.http = `${this.setup.tls ? 'https' : 'http'}://${this.address}:${this.port}`;
    this.ws = `${this.http.replace('http', 'ws')}/ws`;
    this.admin = `http://${this.address}:${PORTS.admin}`;
  }
  async changeAddress() {
    await this.lab.changeAddress(this.id);
    this.#setUrls();
  }
  async replaceDisk() {
    await this.lab.unmount(this.id);
    await this.lab.format(this.id);
    await this.lab.mount(this.id);
  }
  /** Also ends the node, and the `commands` that run on this machine. The disk stays unmounted. */
  async cutPower(commands = []) {
    await sh('python3', ['-c', POWER_CUT, this.disk, this.unsyncedFile]);
    await Promise.all([this.kill(), ...commands.map((command) => command.stop('SIGKILL'))]);
    await this.lab.unmount(this.id);
  }
  async fillDisk() {
    // Twice, because the file system frees reserved blocks only when it is nearly full.
    for (const file of BALLAST.map((name) => path.join(this.disk, name))) {
      const { bavail, bsize } = await statfs(this.disk);
      if (bavail > 0) await sh('fallocate', ['-l', String(bavail * bsize), file]).catch(() => fillUp(file));
    }
  }
  async freeDisk() {
    for (const name of BALLAST) await rm(path.join(this.disk, name), { force: true });
    await sh('sync', ['-f', this.disk]); // or a power cut would bring the ballast back
  }

  start(options = []) {
    if (this.running) throw new Error(`${this.id} is running`);
    const start = ++this.starts;
    this.startedAtMs = Date.now();
    this.paused = false;
    const threads = this.setup.threads ? ['--threads', String(this.setup.threads)] : [];
    const startsWithResync = start === 1 || options.includes('--restored') || !existsSync(this.dataFolder);
    this.child = new Child('nsenter', [`--net=/run/netns/${this.lab.places.get(this.id).netns}`, '--', this.program, 'node',
      '--config', this.configFile, '--node', this.id, ...threads, ...options], {
      logFile: this.logFile,
      cwd: this.lab.folder,
      env: { LD_PRELOAD: this.shim, INKMESH_FAULT_CONTROL: this.controlFile },
    });
    this.journal.note('node', { node: this.id, state: 'started', start, pid: this.child.pid });
    Object.assign(this.child, { startedAt: this.checker.tick(), startsWithResync, lostAt: this.lostAt });
    this.child.exited.then(({ code, signal }) => {
      this.journal.note('node', { node: this.id, state: 'ended', start, code, signal });
      if (code !== 0 && this.setup.durability === 'async') this.checker.mayLoseUnacknowledged(this.id);
    });
  }

  /** Waits until the process has opened its store and handles signals, or has ended. The log tells that even without a network. */
  started(child = this.child) {
    return until(`${this.id} has started`, () => !child.running || STARTED.test(child.stderr), 2 * PATIENCE_MS);
  }
  /** Sends SIGHUP, and waits for its effect. A node that is down reads the file at its next start. */
  async reloaded() {
    const { child } = this;
    if (!this.running) return;
    await this.started(child);
    const reloads = () => child.stderr.match(RELOADED)?.length ?? 0;
    const before = reloads();
    child.process.kill('SIGHUP');
    await until(`${this.id} has reloaded`, () => !child.running || reloads() > before, 2 * PATIENCE_MS);
  }

  /** See Access.call(). */
  call(route, options) {
    return this.access.call(this.http + route, options);
  }
  async #json(url) {
    const { status, text } = await this.access.call(url);
    if (status !== 200) throw new Error(`${url}: ${status} ${text}`);
    return JSON.parse(text);
  }
  status() {
    return this.#json(`${this.admin}/status`);
  }
  page(channel, query = '') {
    return this.#json(`${this.http}/channels/${channel}/strokes${query}`);
  }
  async isReady() {
    return (await this.access.call(`${this.admin}/readyz`, { timeoutMs: ANSWER_MS })).status === 200;
  }

  /** Waits for the first start. The error says what the node waits for, because a run's folder may be gone when somebody reads it. */
  async firstReady() {
    try {
      await Promise.race([
        until(`${this.id} is ready`, () => this.isReady()),
        this.child.exited.then(({ code }) => Promise.reject(new Error(`${this.id} has ended with ${code} before it was ready`))),
      ]);
    } catch (error) {
      const status = await this.status().then(({ reasons, peers }) => JSON.stringify({ reasons, peers }), ({ message }) => message);
      throw new Error(`${error.message}\n${status}\n${this.child.stderr.slice(-2_000)}`, { cause: error });
    }
  }

  pause() {
    this.paused = true;
    super.pause();
  }
  /** The process may be ending or restarting after a failed flush. */
  pauseWhenRunning() {
    return until(`${this.id} runs`, () => {
      if (this.running) this.pause();
      return this.running;
    });
  }
  resume() {
    this.paused = false;
    if (this.running) super.resume();
  }
  async kill() {
    if (this.running) await super.kill();
  }
  async removeData() {
    // A running node may create a file meanwhile.
    await rm(this.dataFolder, { recursive: true, force: true, maxRetries: 3 });
  }

  // ---- the shim ---------------------------------------------------------------------------------------------------

  stepClock(ms) {
    setClock(this.control, ms);
  }
  flush(mode, delayMs = 0) {
    setFlushes(this.control, mode, delayMs);
  }
  /** The shim's counters: all flushes, failed or slowed flushes, and shifted clock reads. */
  counters() {
    const bytes = Buffer.alloc(SHIM_BYTES);
    readSync(this.control, bytes, 0, SHIM_BYTES, 0);
    return Object.fromEntries(['flushes', 'flushesAffected', 'clockReads']
      .map((name) => [name, Number(bytes.readBigInt64LE(SHIM[name]))]));
  }

  /** The number of matches in the node's log. */
  logged(pattern) {
    try {
      return (readFileSync(this.logFile, 'utf8').match(pattern) ?? []).length;
    } catch {
      return 0;
    }
  }

  dispose() {
    closeSync(this.control);
  }
}
