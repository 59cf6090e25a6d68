const GREETINGS_MS = 3_000; // a server that hangs must not keep a new one from becoming ready
const JOIN_MS = 9_000; // nor must a node that fails again and again. Requests can wait for so long

/**
 * Decides when a starting server knows the others. Presence lacks the servers of a node that has failed, so either a running server must
 * name them, or they get as long to fail over as a running server would give them.
 */
export class Joining {
  /** @type {Set<string>} The servers that have greeted this one. */
  #greeters = new Set();
  /** One of them has named all others. */
  #isTold = false;
  /** @type {number | undefined} When presence was first current. */
  #since;
  #servers;
  #presence;
  #report;

  /**
   * @param {Pick<import('./exchange.js').Exchange, 'servers' | 'presence'>} exchange
   * @param {(text: string) => void} report
   */
  constructor({ servers, presence }, report) {
    this.#servers = servers;
    this.#presence = presence;
    this.#report = report;
  }

  /** @param {string} from @param {{servers?: import('./servers.js').Peer[], isPartial?: boolean}} greeting */
  greeted(from, { servers = [], isPartial }) {
    this.#greeters.add(from);
    this.#servers.learn(servers);
    this.#isTold ||= !isPartial;
  }

  /** @param {number} now In milliseconds. @returns {boolean} False while the server has to wait. */
  end(now) {
    const { isCurrent, isSettled, mayHideFailure, unreachable } = this.#presence;
    if (!isCurrent) return false;
    const ms = now - (this.#since ??= now);
    if (ms <= GREETINGS_MS && !this.#servers.listed.every((id) => this.#greeters.has(id))) return false;
    if (this.#isTold) return true;
    const isAwaiting = !isSettled || mayHideFailure;
    if (isAwaiting && ms <= JOIN_MS) return false;
    if (isAwaiting || unreachable.length > 0)
      this.#report(
        `this server has started without ${unreachable.join(', ') || 'a node'}. Requests leave out the servers that were connected there, if any, until they return`,
      );
    return true;
  }
}
