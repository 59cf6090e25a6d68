/**
 * Waits for a promise, but at most `ms` milliseconds. The promise's work continues after that.
 *
 * @template T
 * @param {number} ms
 * @param {T | Promise<T>} promise
 * @param {T} [fallback] The result if the time runs out.
 * @returns {Promise<T | undefined>}
 */
export const atMost = (ms, promise, fallback) =>
  Promise.race([promise, new Promise((resolve) => setTimeout(resolve, ms, fallback))]);
