/**
 * @typedef {object} Listener
 * @property {(id: string) => void} [ask] Sends the request to a server. Is called once for each, also for one that appears meanwhile.
 * @property {(result: string, data: any) => number | void} answer Gets one answer of each server, and the acknowledgements of their
 *     clients. For a server's answer, it returns how many of these follow.
 * @property {(missing: number) => void} end Gets the number of servers that can be reached, but whose listener or clients have not
 *     acknowledged in time.
 * @property {boolean} [skipsAbsent] It does not wait for servers that may be changing their node.
 *
 * @typedef {object} Request
 * @property {Listener} listener
 * @property {NodeJS.Timeout[]} timers
 * @property {boolean} isLate Its time is nearly over.
 * @property {Set<string>} asked
 * @property {Set<string>} answered
 * @property {Map<string, number>} owed By server: the acknowledgements that it is waiting for.
 */

/** The last moment to stop waiting, so that a call returns within its limit. @param {number} limitMs */
export const cutoffOf = (limitMs) => Math.floor(limitMs - Math.min(limitMs / 10, 100));

/**
 * The requests of this server that wait for answers. A request ends when every server of a current list has answered, or shortly before
 * its time limit without the servers that cannot be reached. So a failure of a server or a node never makes it fail.
 */
export class Requests {
  /** How many have used up their time. */
  timeouts = 0;
  /** @type {Map<number, Request>} By number. */
  #open = new Map();
  #servers;
  #host;

  /**
   * @param {import('./servers.js').Servers} servers
   * @param {object} host
   * @param {() => boolean} host.isCurrent Whether the list of servers can be trusted.
   * @param {() => void} host.isolated A request has ended without such a list.
   * @param {(error: unknown) => void} host.failed Gets what a listener throws at its end.
   */
  constructor(servers, host) {
    this.#servers = servers;
    this.#host = host;
  }

  get size() {
    return this.#open.size;
  }

  /**
   * @param {number} number A new one.
   * @param {number} deadline By performance.now().
   * @param {Listener} listener It ends later than this call.
   */
  open(number, deadline, listener) {
    const limitMs = Math.max(0, deadline - performance.now());
    const hurry = () => {
      ++this.timeouts;
      request.isLate = true;
      request.timers.push(setTimeout(() => this.#end(number), Math.ceil(limitMs) - cutoffOf(limitMs)).unref());
      this.check([number]);
    };
    const timers = [setTimeout(hurry, cutoffOf(limitMs)).unref()];
    /** @type {Request} */
    const request = { listener, timers, isLate: false, asked: new Set(), answered: new Set(), owed: new Map() };
    this.#open.set(number, request);
    if (this.#awaited(request).length === 0) queueMicrotask(() => this.check([number]));
  }

  /** A server has got a request, and its listener has not answered at once. @param {string} from @param {number} number */
  received(from, number) {
    const request = this.#open.get(number);
    if (request && !request.answered.has(from)) request.owed.set(from, 1);
  }

  /** @param {string} from @param {Pick<import('./codec.js').Message, 'request' | 'result' | 'data'>} answer */
  answered(from, { request: number, result, data }) {
    const request = this.#open.get(number);
    // A server answers once, and its clients after it.
    if (!request || request.answered.has(from) !== (result === 'client')) return;
    request.answered.add(from);
    this.#servers.answered(from);
    const clients = request.listener.answer(result, data) || 0;
    request.owed.set(from, result === 'client' ? request.owed.get(from) - 1 : clients);
    this.check([number]);
  }

  /** The list of servers may have changed. @param {number[]} [numbers] */
  check(numbers = [...this.#open.keys()]) {
    for (const number of numbers) {
      const request = this.#open.get(number);
      if (request && this.#awaited(request).length === 0 && (request.isLate || this.#host.isCurrent()))
        this.#end(number);
    }
  }

  /** @param {Request} request @returns {string[]} The servers whose answer is incomplete. */
  #incomplete({ answered, owed }) {
    return this.#servers.ids.filter((id) => !answered.has(id) || owed.get(id) > 0);
  }

  /** Also asks the servers that are new. @param {Request} request @returns {string[]} */
  #awaited(request) {
    const { listener, isLate, asked, answered, owed } = request;
    const isListed = (/** @type {string} */ id) => this.#servers.get(id).absentMs === undefined;
    const ids = this.#incomplete(request);
    if (isLate) return ids.filter((id) => owed.has(id) && isListed(id) && this.#host.isCurrent());
    for (const id of ids) {
      if (!asked.has(id) && !answered.has(id)) listener.ask?.(id);
      asked.add(id);
    }
    return listener.skipsAbsent ? ids.filter(isListed) : ids;
  }

  /** @param {number} number */
  #end(number) {
    const request = this.#open.get(number);
    const missing = this.#awaited(request);
    this.#open.delete(number);
    request.timers.forEach(clearTimeout);
    for (const id of this.#incomplete(request)) if (!missing.includes(id)) this.#servers.leftOut(id);
    if (!this.#host.isCurrent()) this.#host.isolated();
    try {
      request.listener.end(missing.length);
    } catch (error) {
      this.#host.failed(error);
    }
  }
}
