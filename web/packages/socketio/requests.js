/**
 * @typedef {object} Listener
 * @property {(id: string) => void} ask Sends the request to a server. Is called once for each.
 * @property {(result: string, data: any) => number | void} answer Gets one answer of each server, and the acknowledgements of their
 *     clients. For a server's answer, it returns how many of these follow.
 * @property {(missing: string[] | undefined) => void} end Gets the servers that make the request fail, so none for a success.
 *     Undefined if it fails because the servers are unknown.
 * @property {string} [nsp] Its namespace.
 * @property {boolean} [isBroadcast] Socket.IO's own timer ends it, so it cannot outlast a failover.
 * @property {boolean} [skipsAbsent] It does not wait for servers that may be changing their node.
 *
 * @typedef {object} Request
 * @property {Listener} listener
 * @property {NodeJS.Timeout[]} timers
 * @property {Set<string>} asked
 * @property {boolean} hasAskedAll By a current list. Servers that start later do not count.
 * @property {string[]} connected At its start. It awaits them even if they vanish, unless a node fails.
 * @property {Map<string, number>} owed By server that has answered: the acknowledgements of its clients that are still to come.
 * @property {boolean} isLate Its time is nearly over.
 * @property {boolean} isDelayed A failover has used up some of its time.
 */

const COUNT_MS = 100; // after the start. By then, presence no longer lists a server that had died or closed before the request
/** How long a request can outlast its limit while servers fail over. */
export const GRACE_MS = 10_000;

/** When to stop waiting: before the timer of Socket.IO, also if the event loop is somewhat late. @param {number} limitMs */
export const cutoffOf = (limitMs) => Math.floor(limitMs - Math.min(limitMs / 5, 300));

/**
 * The requests of this server that wait for answers. The rule is that of the Redis adapter: a request counts the connected servers that
 * have its namespace, and fails at its limit unless all have answered. There, the limit begins only when Redis has counted the servers.
 * Likewise, it begins again here after a failover.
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
   * @param {() => boolean} host.isSettled Whether, in addition, no node has failed lately.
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
   * @param {number} limitMs
   * @param {Listener} listener It ends later than this call.
   */
  open(number, limitMs, listener) {
    /** @type {Request} */
    const request = {
      listener,
      timers: [],
      asked: new Set(),
      hasAskedAll: false,
      connected: [],
      owed: new Map(),
      isLate: false,
      isDelayed: false,
    };
    const after = (/** @type {number} */ ms, /** @type {() => void} */ run) => setTimeout(run, Math.ceil(ms)).unref();
    const hurry = () => {
      request.isLate = true;
      this.check([number]);
    };
    let graceMs = listener.isBroadcast ? 0 : GRACE_MS;
    const expire = () => {
      const extraMs = this.#isFailingOver(request) ? Math.min(limitMs, graceMs) : 0;
      graceMs -= extraMs;
      request.isDelayed = false;
      if (extraMs > 0) return void (request.timers[0] = after(extraMs, expire));
      ++this.timeouts;
      this.#end(number);
    };
    request.timers = [
      after(limitMs, expire),
      after(cutoffOf(limitMs), hurry),
      after(COUNT_MS, () => (request.connected = this.#servers.listed)),
    ];
    this.#open.set(number, request);
    this.#ask(request);
    if (this.#awaited(request).length === 0) queueMicrotask(() => this.check([number]));
  }

  /** @param {string} from @param {Pick<import('./codec.js').Message, 'request' | 'result' | 'data'>} answer */
  answered(from, { request: number, result, data }) {
    const request = this.#open.get(number);
    // A server answers once, and its clients after it.
    if (!request || request.owed.has(from) !== (result === 'client')) return;
    request.asked.add(from); // a stored event also reaches a server that has just started
    const clients = request.listener.answer(result, data) || 0;
    request.owed.set(from, result === 'client' ? request.owed.get(from) - 1 : clients);
    this.check([number]);
  }

  /** @param {string[]} ids Servers whose connection to this one has just begun or changed. */
  delayed(ids) {
    for (const request of this.#open.values())
      request.isDelayed ||= ids.some((id) => !request.hasAskedAll || this.#incomplete(request).includes(id));
  }

  /** The list of servers may have changed. @param {number[]} [numbers] */
  check(numbers = [...this.#open.keys()]) {
    for (const number of numbers) {
      const request = this.#open.get(number);
      if (!request) continue;
      // A server that vanishes with its node may have died before the request.
      if (!this.#host.isSettled()) request.connected = [];
      this.#ask(request);
      if (this.#missing(request)?.length === 0) this.#end(number);
    }
  }

  /** @param {Request} request */
  #ask(request) {
    if (request.hasAskedAll) return;
    request.hasAskedAll = this.#host.isCurrent();
    for (const id of this.#servers.ids) {
      if (!request.asked.has(id)) request.listener.ask(id);
      request.asked.add(id);
    }
  }

  /** @param {Request} request @returns {string[]} The servers whose answer is incomplete. */
  #incomplete({ asked, owed }) {
    return [...asked].filter((id) => !(owed.get(id) <= 0));
  }

  /** @param {Request} request @returns {string[]} Those of them that count. */
  #awaited(request) {
    const { listener, connected, owed } = request;
    // Until then, news may be on its way: that a server has got the namespace, or has reconnected.
    const isFinal = request.isLate && this.#host.isSettled();
    const { ids } = this.#servers;
    return this.#incomplete(request).filter((id) => {
      if (isFinal && !owed.has(id) && this.#servers.lacks(id, listener.nsp)) return false;
      if (connected.includes(id)) return true;
      if (!ids.includes(id)) return false;
      return !this.#servers.isAbsent(id) || !(listener.skipsAbsent || (isFinal && listener.isBroadcast));
    });
  }

  /** @param {Request} request @returns {string[] | undefined} See Listener.end. */
  #missing(request) {
    if (request.hasAskedAll && this.#incomplete(request).length === 0) return [];
    return request.hasAskedAll && this.#host.isCurrent() ? this.#awaited(request) : undefined;
  }

  /** @param {Request} request */
  #isFailingOver(request) {
    const mayReturn = (/** @type {string} */ id) => this.#servers.isAbsent(id) && !request.connected.includes(id);
    return request.isDelayed || (this.#missing(request)?.some(mayReturn) ?? true);
  }

  /** @param {number} number */
  #end(number) {
    const request = this.#open.get(number);
    const missing = this.#missing(request);
    this.#open.delete(number);
    request.timers.forEach(clearTimeout);
    if (missing?.length === 0) for (const id of this.#incomplete(request)) this.#servers.leftOut(id);
    try {
      request.listener.end(missing);
    } catch (error) {
      this.#host.failed(error);
    }
  }
}
