// The simulated time of one session. Its pages, lines and disks share one queue of events.
import { setImmediate as nextTurn } from 'node:timers/promises';

/** After this much real time, other sessions get a turn. Nodes close a connection whose handshake stands still. */
const TURN_MS = 100;

/** Resolves when all promise callbacks have run, without a turn of the event loop. */
export const microtasks = () => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));

export class Clock {
  /** Milliseconds since the start of the session. */
  now = 0;
  /** The next event last. Events of the same time keep their order. @type {{at: number, run?: () => unknown}[]} */
  #events = [];
  #turnAt = 0;

  /** Returns the event, for cancel(). If `run` returns a promise, time stands still until it resolves. */
  after(ms, run) {
    const event = { at: this.now + Math.max(0, Math.ceil(ms)), run };
    let [low, high] = [0, this.#events.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#events[middle].at > event.at) low = middle + 1;
      else high = middle;
    }
    this.#events.splice(low, 0, event);
    return event;
  }

  cancel(event) {
    if (event) event.run = undefined;
  }

  /**
   * Runs the events of the next `ms`.
   * @param {number} ms
   * @param {() => Promise<void> | undefined} endInstant Called before time moves, and again after it has returned a promise.
   */
  async advance(ms, endInstant) {
    const end = this.now + ms;
    await microtasks();
    for (;;) {
      while (this.#events.length > 0 && !this.#events.at(-1).run) this.#events.pop();
      const next = this.#events.at(-1);
      if (next?.at !== this.now) {
        const busy = endInstant();
        if (busy !== undefined) {
          await busy;
          continue;
        }
        if (!next || next.at > end) break;
      }
      this.now = this.#events.pop().at;
      await next.run();
      await microtasks();
      if (performance.now() < this.#turnAt + TURN_MS) continue;
      await nextTurn();
      this.#turnAt = performance.now();
    }
    this.now = end;
  }
}
