const PAUSES_MS = [50, 100, 200, 400, 400, 400];

/**
 * Loads a file of PDF.js. Behind a load balancer, a node of another release may be asked. As in common/later_part.js, each retry has
 * another address.
 *
 * @template T
 * @param {string} address
 * @param {(address: string) => Promise<T>} load
 * @returns {Promise<T>} Rejects with the code `partMissing`.
 */
export async function loadPart(address, load) {
  for (let tries = 0; ; ++tries) {
    try {
      return await load(tries === 0 ? address : `${address}?retry=${Date.now()}`);
    } catch (cause) {
      if (tries === PAUSES_MS.length) throw Object.assign(new Error(address, { cause }), { code: 'partMissing' });
      await new Promise((resolve) => setTimeout(resolve, PAUSES_MS[tries]));
    }
  }
}
