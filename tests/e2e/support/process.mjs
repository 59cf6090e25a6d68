// Child processes of the tests. Each one ends with its parent and writes its output to a file.
import { spawn } from 'node:child_process';
import dgram from 'node:dgram';
import { createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import net from 'node:net';

/** How long a test waits for an event before it fails. A busy machine needs far less. */
export const PATIENCE_MS = 60_000;
const SIGNAL_WAIT_MS = 30_000;

/** True in a build with a sanitizer, where limits for time and memory are higher. */
export const sanitized = Boolean(process.env.INKMESH_SANITIZE);
/** The factor for time limits. */
export const patience = sanitized ? 5 : 1;

const open = new Map(); // the function that ends a connection -> its port
/**
 * Registers a connection that endAllOpen() closes if a failed test leaves it open. Returns a function to unregister it.
 * `url`: where it leads, if tests with clusters of their own run concurrently.
 */
export function whileOpen(end, url) {
  open.set(end, url && Number(new URL(url).port));
  return () => open.delete(end);
}
/** `sparedPorts`: connections to these stay open. */
export function endAllOpen(sparedPorts = []) {
  for (const [end, port] of open) {
    if (sparedPorts.includes(port)) continue;
    end();
    open.delete(end);
  }
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Settles like `answer`, or rejects with `message` after `ms`. */
export function within(ms, answer, message = 'the probe never returned') {
  let timer;
  const late = new Promise((_, reject) => {
    if (ms < Infinity) timer = setTimeout(() => reject(new Error(message)), ms).unref();
  });
  return Promise.race([answer, late]).finally(() => clearTimeout(timer));
}

/**
 * Waits until `probe` returns a truthy value, and returns that. The timeout only ends a test that has failed, so it is never shorter
 * than PATIENCE_MS. A long wait probes less often, to leave the processor to other tests.
 */
export async function until(what, probe, wantedMs = PATIENCE_MS, everyMs = 25) {
  const timeoutMs = Math.max(wantedMs, PATIENCE_MS);
  const began = Date.now();
  const deadline = began + timeoutMs * patience;
  let last;
  for (;;) {
    try {
      const found = await within(3 * timeoutMs * patience, probe()); // a wait inside the probe fails first, and tells more
      if (found) return found;
      last = undefined;
    } catch (error) {
      last = error;
    }
    if (Date.now() > deadline) {
      throw new Error(`not within ${timeoutMs * patience} ms: ${what}${last ? ` (${last.message})` : ''}`);
    }
    await sleep(Math.max(everyMs, Math.min((Date.now() - began) / 10, 250)));
  }
}

/** Takes a TCP port of 127.0.0.1 for this process; false when it is in use. */
async function takePort(port) {
  const isFree = await new Promise((resolve) => {
    const server = net.createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
  if (!isFree) return false;
  // Tests run at the same time. The UDP port of the same number tells them that the TCP port is taken, also while no process
  // listens on it.
  return new Promise((resolve) => {
    const socket = dgram.createSocket('udp4');
    socket.unref();
    socket.once('error', () => resolve(false));
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => resolve(true));
  });
}

/**
 * A free port, outside the range that the kernel gives to clients, and above 10080, which browsers and fetch() refuse.
 * `offsets`: the ports at these distances are free as well.
 */
export async function freePort(offsets = [0]) {
  for (;;) {
    const port = 10_100 + Math.floor(Math.random() * 19_900);
    const taken = await Promise.all(offsets.map((offset) => takePort(port + offset)));
    if (taken.every(Boolean)) return port;
  }
}

export async function freePorts(count) {
  const ports = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}

/** The memory of a process in MiB, without mapped files such as the store. */
export async function memoryMib(pid) {
  const text = await readFile(`/proc/${pid}/status`, 'utf8');
  return Number(/^RssAnon:\s+(\d+) kB/m.exec(text)[1]) / 1024;
}

/** Samples the memory of a process until stop(), which returns the peak. */
export async function watchMemory(pid, everyMs = 50) {
  const begin = await memoryMib(pid);
  let peak = begin;
  let watching = true;
  const sampling = (async () => {
    while (watching) {
      peak = Math.max(peak, await memoryMib(pid).catch(() => 0));
      await sleep(everyMs);
    }
  })();
  return {
    async stop() {
      watching = false;
      await sampling;
      return { begin, peak, grown: peak - begin };
    },
  };
}

/** True while a process runs. */
export async function alive(pid) {
  try {
    return !/^State:\s+[ZX]/m.test(await readFile(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

export class Child {
  /** Starts `command`. Its stdout and stderr also go to `logFile`. */
  constructor(command, args, { logFile, cwd, env, dieWithParent = true } = {}) {
    const [file, argv] = dieWithParent
      ? ['setpriv', ['--pdeathsig', 'KILL', '--', command, ...args]]
      : [command, args];
    this.name = `${command.split('/').pop()} ${args.join(' ')}`;
    this.process = spawn(file, argv, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] });
    this.pid = this.process.pid;
    this.stdout = '';
    this.stderr = '';
    const log = logFile ? createWriteStream(logFile, { flags: 'a' }) : undefined;
    for (const stream of ['stdout', 'stderr']) {
      this.process[stream].on('data', (bytes) => {
        this[stream] = (this[stream] + bytes).slice(-4 << 20);
        log?.write(bytes);
      });
    }
    this.exited = new Promise((resolve, reject) => {
      this.process.once('error', reject);
      this.process.once('close', (code, signal) => {
        log?.end();
        this.exit = { code, signal };
        resolve(this.exit);
      });
    });
    this.exited.catch(() => {});
  }

  get running() {
    return this.exit === undefined;
  }

  /** Sends a signal and waits until the process ends. Sends SIGKILL after `waitMs`. */
  async stop(signal = 'SIGTERM', waitMs = SIGNAL_WAIT_MS * patience) {
    if (!this.running) return this.exit;
    this.process.kill(signal);
    const timer = setTimeout(() => this.process.kill('SIGKILL'), waitMs);
    const exit = await this.exited;
    clearTimeout(timer);
    return exit;
  }
}

/** Runs a program until it ends. */
export async function run(command, args, { timeoutMs = PATIENCE_MS, ...options } = {}) {
  const child = new Child(command, args, options);
  const timer = setTimeout(() => child.process.kill('SIGKILL'), timeoutMs * patience);
  const exit = await child.exited;
  clearTimeout(timer);
  return { ...exit, stdout: child.stdout, stderr: child.stderr };
}
