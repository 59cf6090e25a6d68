/**
 * @typedef {object} Listener
 * @property {(id: string) => void} [ask] Sends the request to a server. Is called once for each, also for one that appears meanwhile.
 * @property {(result: string, data: any) => void} answer Gets one answer of each server, and the acknowledgements of their clients.
 * @property {(missing: number | undefined) => void} end Gets 0 when all servers have answered. After the time limit it gets the
 *     number of the others, or undefined if they are unknown.
 * @property {() => boolean} [awaitsClients] While this is true, the request stays open although all servers have answered.
 *
 * @typedef {{listener: Listener, timer: NodeJS.Timeout, asked: Set<string>, answered: Set<string>}} Request
 */

/** The requests of this server that wait for answers. One succeeds only when every server of a current list has answered. */
export class Requests {
  /** How many have reached their time limit. */
  timeouts = 0;
  /** @type {Map<number, Request>} By number. */
  #open = new Map();
  #list;
  #failed;

  /**
   * @param {() => {ids: string[], isCurrent: boolean}} list Returns the other servers.
   * @param {(error: unknown) => void} failed Gets what a listener throws at its end.
   */
  constructor(list, failed) {
    this.#list = list;
    this.#failed = failed;
  }

  get size() {
    return this.#open.size;
  }

  /** @param {number} number A new one. @param {number} timeoutMs @param {Listener} listener It ends later than this call. */
  open(number, timeoutMs, listener) {
    const timer = setTimeout(() => this.#end(number, this.#ask(request, this.#list().ids) || undefined), timeoutMs);
    /** @type {Request} */
    const request = { listener, timer: timer.unref(), asked: new Set(), answered: new Set() };
    this.#open.set(number, request);
    if (this.#ask(request, this.#list().ids) === 0) queueMicrotask(() => this.check([number]));
  }

  /** @param {string} from @param {Pick<import('./codec.js').Message, 'request' | 'result' | 'data'>} answer */
  answered(from, { request: number, result, data }) {
    const request = this.#open.get(number);
    // A server answers once, and its clients after it.
    if (!request || request.answered.has(from) !== (result === 'client')) return;
    request.answered.add(from);
    request.listener.answer(result, data);
    this.check([number]);
  }

  /** The list of servers may have changed. @param {number[]} [numbers] */
  check(numbers = [...this.#open.keys()]) {
    const { ids, isCurrent } = this.#list();
    for (const number of numbers) {
      const request = this.#open.get(number);
      if (request && this.#ask(request, ids) === 0 && isCurrent && !request.listener.awaitsClients?.())
        this.#end(number, 0);
    }
  }

  /** @param {Request} request @param {string[]} ids @returns {number} How many of them have not answered. */
  #ask({ listener, asked, answered }, ids) {
    const silent = ids.filter((id) => !answered.has(id));
    for (const id of silent) {
      if (!asked.has(id)) listener.ask?.(id);
      asked.add(id);
    }
    return silent.length;
  }

  /** @param {number} number @param {number | undefined} missing */
  #end(number, missing) {
    const { timer, listener } = this.#open.get(number);
    this.#open.delete(number);
    clearTimeout(timer);
    if (missing !== 0) ++this.timeouts;
    try {
      listener.end(missing);
    } catch (error) {
      this.#failed(error);
    }
  }
}
