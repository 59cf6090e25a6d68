const BURST_MS = 500; // a sender that was idle may use the rate of this time at once
const SHARE = 0.95; // of the node's rate. The rest is for removals, and for messages that arrive closer together than they were sent

/** Keeps a sender below a node's rate limit. What has to wait meanwhile is sent in larger pieces. */
export class Pacer {
  #dueAt = -Infinity;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  #resume;

  /** @param {() => void} resume Is called when a sender that had to wait may continue. */
  constructor(resume) {
    this.#resume = resume;
  }

  get isWaiting() {
    return this.#timer !== undefined;
  }

  /** @param {number} perSecond The node allows this many messages like the one that was just sent. */
  sent(perSecond) {
    const now = performance.now();
    this.#dueAt = Math.max(this.#dueAt, now - BURST_MS) + 1_000 / (SHARE * perSecond);
    if (this.#dueAt >= now + 1) this.wait(Math.floor(this.#dueAt - now));
  }

  /** @param {number} ms */
  wait(ms) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#resume();
    }, ms).unref();
  }
}
