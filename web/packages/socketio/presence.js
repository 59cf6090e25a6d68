import { TICK_MS } from './connection.js';

const POLL_MS = 1_000;
const INCOMPLETE_MS = 1_500; // distant nodes need less to answer
const SLOW_MS = 300; // before `live`, a node waits 400 ms for a silent peer that has the channel open
const SILENT_PEER_MS = 2_000; // then a node names that peer as unreachable
const FAILOVER_MS = 4_000; // after the nodes have noticed a failure, the servers of that node need less to reach another one

/**
 * Follows the channel's presence, and knows whether it can be trusted. A node that is cut off from its peers answers pings, but lists only
 * its own clients. So whenever nodes are missing, a stroke tests the node: the writer fails over unless that is acknowledged.
 */
export class Presence {
  /** The list comes from a node that reaches the cluster. */
  isCurrent = false;
  /** @type {string[]} The nodes whose clients are not listed. */
  unreachable = [];
  /** The subscription was slow, so a node may have begun to hang, which nobody has noticed yet. */
  mayHideFailure = false;
  /** Each new subscription and each new doubt starts a round. */
  #round = { ms: 0, isTrusted: false, isAsking: false, cancelProbe: () => {} };
  #rounds = 1;
  #client;
  #subscription;
  #listener;

  /**
   * @param {import('./connection.js').Connection} connection
   * @param {import('../client/subscription.js').Subscription} subscription
   * @param {object} listener
   * @param {(stored: () => void) => () => void} listener.probe Writes a stroke. The result cancels the call of `stored`.
   * @param {() => void} listener.changed
   */
  constructor(connection, subscription, listener) {
    this.#client = connection.client;
    this.#subscription = subscription;
    this.#listener = listener;
    subscription.on('state', () => subscription.state !== 'live' && this.#startRound());
    let connectedAt = performance.now();
    connection.on('changed', () => (connectedAt = performance.now()));
    subscription.on('live', ({ complete }) => {
      this.mayHideFailure = performance.now() > connectedAt + SLOW_MS;
      if (complete) this.#trust();
    });
    subscription.on('presence', (_, { left }) => {
      listener.changed();
      if (left.length > 0) this.#ask();
    });
    connection.on('tick', () => {
      if (subscription.state !== 'live') return;
      const ms = (this.#round.ms += TICK_MS);
      if (ms % POLL_MS === 0) this.#ask();
      if (ms === INCOMPLETE_MS && !this.#round.isTrusted) this.#probe();
    });
  }

  /** No node has failed lately, so a server that the list lacks is not about to return. */
  get isSettled() {
    return this.#rounds <= 1 || this.#round.ms >= FAILOVER_MS;
  }

  #startRound() {
    if (this.#round.isTrusted) ++this.#rounds;
    this.isCurrent = false;
    this.#round.cancelProbe();
    this.#round = { ms: 0, isTrusted: false, isAsking: false, cancelProbe: () => {} };
  }

  #probe() {
    this.#round.cancelProbe();
    this.#round.cancelProbe = this.#listener.probe(() => this.#trust());
  }

  #trust() {
    this.#round.isTrusted = true;
    this.#ask();
  }

  #ask() {
    const round = this.#round;
    if (!round.isTrusted || round.isAsking) return;
    round.isAsking = true;
    const askedMs = round.ms;
    this.#client._request({ type: 'presence', channel: this.#subscription.channel }, (answer) => {
      round.isAsking = false;
      if (round !== this.#round || answer.type !== 'presence') return; // the next poll asks again
      if (askedMs >= SILENT_PEER_MS) this.mayHideFailure = false;
      const before = this.unreachable;
      this.unreachable = answer.unreachable ?? [];
      if (this.unreachable.every((node) => before.includes(node))) this.isCurrent = true;
      else {
        this.#startRound();
        this.#probe();
      }
      this.#subscription.receive(answer);
    });
  }
}
