/**
 * @typedef {object} Listener
 * @property {(id: string) => void} [ask] Sends the request to a server. Is called once for each, also for one that appears meanwhile.
 * @property {(id: string) => void} [ping] Sends it an empty request with the negated number, which it answers after it has got this one.
 * @property {(result: string, data: any) => number | void} answer Gets one answer of each server, and the acknowledgements of their
 *     clients. For a server's answer, it returns how many of these follow.
 * @property {(missing: number | undefined) => void} end Gets the number of servers that make the request fail, so 0 for a success.
 *     Undefined if a strict request fails because the servers are unknown.
 * @property {boolean} [isStrict] It fails instead of leaving out a connected server.
 * @property {boolean} [skipsAbsent] It does not wait for servers that may be changing their node.
 *
 * @typedef {object} Request
 * @property {Listener} listener
 * @property {NodeJS.Timeout[]} timers
 * @property {boolean} isLate Its time is nearly over.
 * @property {string[]} counted Of a strict request: the servers that were connected at its start. It awaits them even if they vanish.
 * @property {Set<string>} asked
 * @property {Set<string>} answered
 * @property {Set<string>} pinged Those that have answered the ping.
 * @property {Set<string>} delayed Those that have got the request late, or could not answer for a while.
 * @property {Map<string, number>} owed By server: the acknowledgements of its clients that are still to come.
 */

const PING_MS = 1_000; // before the limit. A node that fails after the ping makes a server look silent
const COUNT_MS = 100; // after the start. By then, presence no longer lists a server that had died or closed before the request

/** When to stop waiting: before the timer of Socket.IO, also if the event loop is somewhat late. @param {number} limitMs */
export const cutoffOf = (limitMs) => Math.floor(limitMs - Math.min(limitMs / 5, 300));

/**
 * The requests of this server that wait for answers. A request ends when every server of a current list has answered, or shortly before
 * its time limit without the servers that cannot be reached.
 *
 * A server that can be reached, but whose listener or clients are silent, makes the request fail. A ping near the limit tells them apart.
 * A server that has lost some of the time to a failover is left out instead, because its acknowledgements might have come in time.
 *
 * A strict request follows the Redis adapter instead: it counts the connected servers, and fails at its limit unless all have answered.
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
    const ping = () => {
      for (const id of this.#incomplete(request)) listener.ping?.(id);
    };
    const count = () => (request.counted = this.#servers.listed);
    const fail = () => {
      ++this.timeouts;
      this.#end(number);
    };
    const after = (/** @type {number} */ ms, /** @type {() => void} */ run) => setTimeout(run, ms).unref();
    const timers = listener.isStrict
      ? [after(COUNT_MS, count), after(Math.ceil(limitMs), fail)]
      : [after(Math.max(limitMs / 2, limitMs - PING_MS), ping), after(cutoffOf(limitMs), hurry)];
    const [asked, answered, pinged, delayed] = [new Set(), new Set(), new Set(), new Set()];
    /** @type {Request} */
    const request = { listener, timers, isLate: false, counted: [], asked, answered, pinged, delayed, owed: new Map() };
    this.#open.set(number, request);
    if (this.#awaited(request).length === 0) queueMicrotask(() => this.check([number]));
  }

  /** @param {string} from @param {Pick<import('./codec.js').Message, 'request' | 'result' | 'data'>} answer */
  answered(from, { request: number, result, data }) {
    this.#open.get(-number)?.pinged.add(from);
    const request = this.#open.get(number);
    // A server answers once, and its clients after it.
    if (!request || request.answered.has(from) !== (result === 'client')) return;
    request.answered.add(from);
    this.#servers.answered(from);
    const clients = request.listener.answer(result, data) || 0;
    request.owed.set(from, result === 'client' ? request.owed.get(from) - 1 : clients);
    this.check([number]);
  }

  /** @param {string[]} ids Servers whose connection to this one has just begun or changed. */
  delayed(ids) {
    for (const id of ids) for (const { delayed } of this.#open.values()) delayed.add(id);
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
  #incomplete({ counted, answered, owed }) {
    return [...new Set([...this.#servers.ids, ...counted])].filter((id) => !answered.has(id) || owed.get(id) > 0);
  }

  /** Also asks the servers that are new. @param {Request} request @returns {string[]} */
  #awaited(request) {
    const { listener, isLate, counted, asked, answered, pinged, delayed } = request;
    const ids = this.#incomplete(request);
    if (isLate) return ids.filter((id) => pinged.has(id) && !delayed.has(id));
    for (const id of ids) {
      if (!asked.has(id) && !answered.has(id)) listener.ask?.(id);
      asked.add(id);
    }
    if (!listener.skipsAbsent) return ids;
    return ids.filter((id) => counted.includes(id) || this.#servers.get(id).absentMs === undefined);
  }

  /** @param {number} number */
  #end(number) {
    const request = this.#open.get(number);
    const missing = this.#awaited(request);
    this.#open.delete(number);
    request.timers.forEach(clearTimeout);
    for (const id of this.#incomplete(request)) if (!missing.includes(id)) this.#servers.leftOut(id);
    const { isStrict } = request.listener;
    const isCurrent = this.#host.isCurrent();
    if (!isCurrent && !isStrict) this.#host.isolated();
    try {
      request.listener.end(!isCurrent && isStrict ? undefined : missing.length);
    } catch (error) {
      this.#host.failed(error);
    }
  }
}
