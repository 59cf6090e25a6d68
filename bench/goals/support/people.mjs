// People who draw together at a steady rate, three in each drawing. Every delivery is checked and timed.
import { setTimeout as sleep } from 'node:timers/promises';
import { Checker } from '../../../tests/e2e/support/checker.mjs';
import { Client } from '../../../tests/e2e/support/client.mjs';

/** @typedef {import('../../../tests/e2e/support/cluster.mjs').Node} Node */

const PER_DRAWING = 3;

/** @param {number} person */
const drawingOf = (person) => `live_${Math.floor(person / PER_DRAWING)}`;

export class People {
  #checker = new Checker();
  /** @type {Client[]} */
  #clients = [];
  /** @type {{dueMs: number, tookMs: number}[]} */
  #deliveries = [];
  /** @type {Promise<unknown>} */
  #drawing = Promise.resolve();
  #stopping = false;

  /**
   * The people connect to `nodes` in turn, and each fails over to the next node.
   * @param {Node[]} nodes
   * @param {{drawings: number, strokesPerSecond: number}} load the rate is that of one person
   */
  static async start(nodes, { drawings, strokesPerSecond }) {
    const people = new People();
    const urls = nodes.map((node) => node.ws);
    for (let person = 0; person < drawings * PER_DRAWING; ++person) await people.#join(urls, person);
    people.#drawing = people.#draw(1000 / strokesPerSecond / people.#clients.length);
    // finish() reports a failure.
    people.#drawing.catch(() => {});
    return people;
  }

  /** @returns {string[]} the names of their drawings */
  get drawings() {
    return this.#checker.channels;
  }

  /** @param {string[]} urls @param {number} person */
  async #join(urls, person) {
    const client = new Client(
      /** @type {any} */ ({ urls, name: `person${person}`, start: person, watch: this.#checker, keepStrokes: false }),
    );
    this.#clients.push(client);
    client.on('stroke', ({ client: author, data: { dueMs } }) => {
      if (author !== client.name) this.#deliveries.push({ dueMs, tookMs: performance.now() - dueMs });
    });
    await client.subscribe(drawingOf(person));
  }

  /** The people take turns, and do not wait for acknowledgements. @param {number} everyMs */
  async #draw(everyMs) {
    const acks = [];
    for (let turn = 0, nextMs = performance.now(); !this.#stopping; ++turn, nextMs += everyMs) {
      await sleep(Math.max(0, nextMs - performance.now()));
      const person = turn % this.#clients.length;
      // A timer may fire early.
      const dueMs = Math.min(nextMs, performance.now());
      const ack = this.#clients[person].publish(drawingOf(person), { dueMs });
      // Promise.all() below reports a failure.
      ack.catch(() => {});
      acks.push(ack);
    }
    await Promise.all(acks);
  }

  /**
   * Stops drawing. Throws unless every stroke is acknowledged, has reached the three people once and in order, and is in the history at
   * each of `nodes`.
   * @param {Node[]} nodes
   */
  async finish(nodes) {
    this.#stopping = true;
    await this.#drawing;
    await this.#checker.finish(nodes);
  }

  /**
   * For the strokes that were due in this period, the ms until each reached each of the other people.
   * @param {number} fromMs by performance.now()
   * @param {number} toMs
   */
  latencies(fromMs, toMs) {
    return this.#deliveries.filter(({ dueMs }) => dueMs >= fromMs && dueMs < toMs).map(({ tookMs }) => tookMs);
  }

  async close() {
    this.#stopping = true;
    await Promise.all(this.#clients.map((client) => client.close()));
  }
}
