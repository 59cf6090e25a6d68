/**
 * @typedef {object} Listener
 * @property {(result: string, data: any) => void} answer Gets one answer of each server, and the acknowledgements of their clients. The
 *     result for a server that is gone is `absent`.
 * @property {(missing: number | undefined) => void} [end] Gets 0 when all servers have answered. After the time limit it gets the
 *     number of the others, or undefined if they are unknown. Without this function, answers are taken until the time limit.
 *
 * @typedef {object} Request
 * @property {Listener} listener
 * @property {NodeJS.Timeout} timer
 * @property {Promise<void>} listed Resolves when `asked` and `silent` are set.
 * @property {Set<string>} [asked]
 * @property {Set<string>} [silent]
 */

/** The requests of this server that wait for answers. Each ends after its time limit. */
export class Requests {
  /** @type {Map<number, Request>} */
  #open = new Map();
  #last = 0;

  /**
   * @param {Promise<Set<string>>} servers Those that have to answer.
   * @param {number} timeoutMs
   * @param {Listener} listener
   * @returns {number} The number of the request.
   */
  open(servers, timeoutMs, listener) {
    const number = ++this.#last;
    /** @type {Request} */
    const request = {
      listener,
      timer: setTimeout(() => this.#end(number), timeoutMs).unref(),
      listed: servers.then((ids) => {
        request.asked = ids;
        request.silent = new Set(ids);
        if (ids.size === 0) this.#end(number);
      }),
    };
    this.#open.set(number, request);
    return number;
  }

  /**
   * @param {string} from
   * @param {Pick<import('./codec.js').Message, 'request' | 'result' | 'data'>} answer
   * @returns {Promise<void>} Rejects if the listener throws.
   */
  async answered(from, { request: number, result, data }) {
    await this.#open.get(number)?.listed;
    const request = this.#open.get(number);
    if (!request || !(result === 'client' ? request.asked.has(from) : request.silent.delete(from))) return;
    request.listener.answer(result, data);
    if (request.silent.size === 0 && request.listener.end) this.#end(number);
  }

  /** @param {string} id A server that is gone. */
  async left(id) {
    await Promise.all([...this.#open.keys()].map((request) => this.answered(id, { request, result: 'absent' })));
  }

  /** @param {number} number */
  #end(number) {
    const request = this.#open.get(number);
    if (!request) return;
    this.#open.delete(number);
    clearTimeout(request.timer);
    request.listener.end?.(request.silent?.size);
  }
}
