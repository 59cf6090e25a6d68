/**
 * Time and random numbers. Tests pass their own.
 *
 * @typedef {object} Clock
 * @property {() => number} now Milliseconds since 1970. Never decreases while the page is open.
 * @property {(run: () => void, ms: number) => any} setTimeout
 * @property {(timer: any) => void} clearTimeout
 * @property {() => number} random 0 or more, less than 1.
 */

/** @type {Clock} */
export const systemClock = {
  now: () => performance.timeOrigin + performance.now(),
  setTimeout: (run, ms) => setTimeout(run, ms),
  clearTimeout: (timer) => clearTimeout(timer),
  random: Math.random,
};

/** A timer that can be set again. */
export class Alarm {
  #run;
  #clock;
  #timer;
  /** When it runs. Infinity: never. */
  dueAt = Infinity;

  /**
   * @param {Clock} clock
   * @param {() => void} run
   */
  constructor(clock, run) {
    this.#clock = clock;
    this.#run = run;
  }

  /** Runs in `ms`. Replaces an earlier setting. */
  set(ms) {
    const dueAt = this.#clock.now() + ms;
    if (dueAt < this.dueAt) this.clear();
    this.dueAt = dueAt;
    // Browsers need long for a new timer, so one that comes too early looks again.
    this.#timer ??= this.#clock.setTimeout(() => {
      const restMs = this.dueAt - this.#clock.now();
      this.clear();
      if (restMs > 0) this.set(restMs);
      else this.#run();
    }, ms);
  }

  /** Runs in `ms`, unless it is already set to run earlier. */
  setAtMost(ms) {
    if (this.#clock.now() + ms < this.dueAt) this.set(ms);
  }

  clear() {
    this.#clock.clearTimeout(this.#timer);
    this.#timer = undefined;
    this.dueAt = Infinity;
  }
}
