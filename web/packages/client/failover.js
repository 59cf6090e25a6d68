// Failover of HTTP calls, for this library, the pages and the library for back ends. Each of them sends its requests in its own way.

/**
 * Makes an attempt at one node after the other.
 *
 * @template Node, Result
 * @param {(isRepeat: boolean) => Iterable<Node> | AsyncIterable<Node>} nodes Those of one round.
 * @param {(node: Node, isRepeat: boolean) => Promise<Result>} attempt
 * @param {(error: any) => unknown} isFinal Truthy if all other nodes would fail in the same way.
 * @param {() => Promise<boolean>} [pause] Waits for another round. False if there is none.
 * @returns {Promise<Result>} That of the first successful attempt. Rejects with the error of the last one.
 */
export async function failOver(nodes, attempt, isFinal, pause) {
  let failure;
  do {
    for await (const node of nodes(!!failure)) {
      try {
        return await attempt(node, !!failure);
      } catch (error) {
        if (isFinal(error)) throw error;
        failure = error;
      }
    }
  } while (await pause?.());
  throw failure;
}

/**
 * Pauses for failOver(), with exponential backoff.
 *
 * @param {number} retryMs No round begins after this time.
 * @param {number} pauseMsMax
 * @returns {() => Promise<boolean>}
 */
export function backOff(retryMs, pauseMsMax) {
  const deadline = performance.now() + retryMs;
  let pauseMs = 50;
  return async () => {
    pauseMs = Math.min(2 * pauseMs, pauseMsMax);
    if (performance.now() + pauseMs > deadline) return false;
    await new Promise((resolve) => setTimeout(resolve, pauseMs * (0.5 + Math.random() / 2)));
    return true;
  };
}
