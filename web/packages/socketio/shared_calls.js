const WAIT_MS_MAX = 500;

/** @template T @typedef {() => Promise<T>} Call */

/**
 * Lets equal requests that only read share their answers. While one is under way, further callers wait and share the next one. So nobody
 * gets an answer from before its call, and many calls cause no more traffic than the servers can answer.
 */
export class SharedCalls {
  /** @type {Map<string, Promise<unknown>>} The latest call with each key, until it ends. */
  #running = new Map();
  /** @type {Map<string, {result: Promise<any>, start: () => void}>} */
  #waiting = new Map();
  #limitMs;

  /** @param {number} limitMs The time limit of a call, of which a caller waits a tenth at most. */
  constructor(limitMs) {
    this.#limitMs = limitMs;
  }

  /** @template T @param {string} key @param {Call<T>} call @returns {Promise<T>} */
  run(key, call) {
    if (this.#waiting.has(key)) return this.#waiting.get(key).result;
    if (!this.#running.has(key)) return this.#start(key, call);
    let start;
    const result = new Promise((resolve) => {
      start = () => {
        clearTimeout(timer);
        this.#waiting.delete(key);
        resolve(this.#start(key, call));
      };
    });
    const timer = setTimeout(start, Math.min(WAIT_MS_MAX, this.#limitMs / 10));
    this.#waiting.set(key, { result, start });
    return result;
  }

  /** Starts the waiting calls now, because they must not see the caller's next change. */
  startAll() {
    for (const { start } of this.#waiting.values()) start();
  }

  /** @template T @param {string} key @param {Call<T>} call */
  #start(key, call) {
    const result = call().finally(() => {
      if (this.#running.get(key) !== result) return;
      this.#running.delete(key);
      this.#waiting.get(key)?.start();
    });
    this.#running.set(key, result);
    return result;
  }
}
