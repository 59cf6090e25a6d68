// Python's httpx-sse, controlled from the harness. httpx_sources.py is the other end.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

export class HttpxSources {
  /** url -> the source, until it is closed */
  #sources = new Map();
  #checker;
  #child;
  #ended;

  /**
   * Starts the program. If it fails later, the unhandled rejection ends the run.
   * @param {string} python An interpreter that has httpx-sse.
   */
  constructor(python, { checker }) {
    this.#checker = checker;
    // In its own process group, so that after Ctrl-C it ends only when the harness closes its input.
    const options = { stdio: ['pipe', 'pipe', 'inherit'], detached: true };
    this.#child = spawn(python, ['-B', fileURLToPath(new URL('httpx_sources.py', import.meta.url))], options);
    this.#ended = once(this.#child, 'close').then(([code, signal]) => {
      if (code !== 0) throw new Error(`httpx_sources.py ended with ${signal ?? code}`);
    });
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const { url, readyState, ...event } = JSON.parse(line);
      const source = this.#sources.get(url);
      if (!source) return;
      source.readyState = readyState;
      source[`on${event.type}`]({ ...event, after: source.openedAt });
    });
  }

  /** Like Chromium.open(). The program reconnects without waiting for the harness, so `after` is the tick at which the source was opened. */
  open(url) {
    const close = () => this.#sources.delete(url) && this.#send({ close: url });
    this.#sources.set(url, { close, openedAt: this.#checker.tick() });
    this.#send({ open: url });
    return this.#sources.get(url);
  }

  #send(command) {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
  }

  async stop() {
    this.#sources.clear();
    this.#child.stdin.end();
    await Promise.allSettled([this.#ended]);
  }
}
