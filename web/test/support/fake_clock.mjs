/** A clock that a test moves. random() is constant. @implements {import('../../packages/client/clock.js').Clock} */
export class FakeClock {
  #now = 0;
  #timers = new Map();
  #next = 1;

  constructor(random = 0.5) {
    this.now = () => this.#now;
    this.random = () => random;
    this.setTimeout = (run, ms) => {
      this.#timers.set(this.#next, { run, due: this.#now + Math.max(ms, 0) });
      return this.#next++;
    };
    this.clearTimeout = (timer) => this.#timers.delete(timer);
  }

  get timers() {
    return this.#timers.size;
  }

  /** Moves the clock by `ms` and runs all timers that are due, in order, including those that they set. */
  async advance(ms) {
    const end = this.#now + ms;
    await settle();
    for (;;) {
      const due = [...this.#timers].filter(([, timer]) => timer.due <= end).sort(([, a], [, b]) => a.due - b.due)[0];
      if (!due) break;
      const [id, { run, due: at }] = due;
      this.#timers.delete(id);
      this.#now = Math.max(this.#now, at);
      run();
      await settle();
    }
    this.#now = end;
  }

  /** Moves the clock without running timers, as when a machine sleeps. */
  sleep(ms) {
    this.#now += ms;
  }
}

/** Runs everything that does not wait for a timer. */
export async function settle() {
  for (let i = 0; i < 3; ++i) await new Promise((resolve) => setImmediate(resolve));
}
