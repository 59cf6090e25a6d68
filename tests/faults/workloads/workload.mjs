// What all workloads share: loops that run during the faults, and writes that are retried until they are acknowledged.
import { sleep } from '../../e2e/support/process.mjs';
import { eventually } from '../operator.mjs';

const RETRY_MS = 500;
/** No answer, a balancer without an answer, or a node that cannot store now. */
const TRANSIENT = [0, 502, 503, 504, 507];

/** eventually() for `probe(host)` at each of these nodes. */
export const everywhere = (hosts, what, probe) =>
  Promise.all(hosts.map((host) => eventually(`${what} at ${host.id}`, () => probe(host))));

/** A GET, repeated until the node answers, whether or not it reaches its peers. */
export const answerOf = (host, route) =>
  eventually(`${host.id} answers ${route}`, async () => {
    const answer = await host.call(route);
    return !TRANSIENT.includes(answer.status) && answer;
  });

/** The same for all strokes of a channel. */
export const ownStrokes = async (host, channel) =>
  (await eventually(`${host.id} answers for ${channel}`, () => host.history(channel))).strokes;

/**
 * A subclass has start(). It may have audit(hosts), which checks all its data at these nodes while no fault is active, and
 * findSurvivors(host), which tells the checker the writes that a node has after other nodes have lost their disks.
 */
export class Workload {
  #loops = 0;
  #isWanted = true;

  constructor(world, random) {
    Object.assign(this, { world, random, checker: world.checker });
  }

  /** Repeats `action` with pauses of about `pauseMs`, until finish(). */
  async every(pauseMs, action) {
    ++this.#loops;
    while (this.#isWanted && !this.world.stopping) {
      await action();
      await sleep(pauseMs * this.random.between(0.5, 1.5));
    }
    --this.#loops;
  }

  /** Repeats `read(host)` at random nodes. There are two loops, because a node that hangs holds one up. */
  probe(pauseMs, read) {
    for (let i = 0; i < 2; ++i) void this.every(2 * pauseMs, () => read(this.random.pick(this.world.members)));
  }

  /**
   * Sends a request as a back end does, until it succeeds, and records that in `write`. `body(isRetry)` returns its body. `entries`: the nodes
   * to ask, in place of those that clients use.
   */
  async send(write, method, route, body, entries) {
    const { world, checker } = this;
    for (let isRetry = false; !world.stopping; isRetry = true) {
      const { signer } = world.access;
      const { status, text } = await world.access.call(this.random.pick(entries ?? world.entries).http + route, {
        method,
        body: body?.(isRetry),
      });
      world.journal.note('call', { method, route, status, text });
      if (status === 200 || status === 201) return checker.acknowledge(write);
      const hadOldKey = status === 401 && signer !== world.access.signer;
      if (!TRANSIENT.includes(status) && !hadOldKey) return checker.violation(`${method} ${route}: ${status} ${text}`);
      await sleep(RETRY_MS);
    }
    return undefined;
  }

  /** The audit of new nodes that were restored from a backup. No client is connected to them. */
  auditRestored(hosts) {
    return this.audit(hosts);
  }

  /** Ends the loops, and waits for their last writes. */
  async finish() {
    this.#isWanted = false;
    await eventually(`every write of ${this.constructor.name} is acknowledged`, () => this.#loops === 0);
  }
}
