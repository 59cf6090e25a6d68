/** Begins steps in the order in which they were added, although encrypting takes longer for some than for others. */
export class InOrder {
  /** @type {Promise<unknown> | undefined} Resolves when the last step begins. */
  #last;

  /**
   * Runs a step at once if its value is here and no earlier step waits.
   *
   * @template T, R
   * @param {T | Promise<T>} value
   * @param {(value: T) => R} step
   * @returns {R | Promise<R>} Rejects if the value does. Later steps run all the same.
   */
  add(value, step) {
    if (!this.#last && !(value instanceof Promise)) return step(value);
    const turn = Promise.allSettled([value, this.#last]);
    this.#last = turn;
    return turn.then(([ready]) => {
      if (this.#last === turn) this.#last = undefined;
      if (ready.status === 'rejected') throw ready.reason;
      return step(ready.value);
    });
  }
}
