// Reads /status of all nodes.
import { NodeList, httpUrl, webSocketUrl } from '../../packages/client/node_list.js';

const ANSWER_MS = 1_500;
const KEPT_MS = 5_000; // rates are means over this time

/**
 * @typedef {object} Answer
 * @property {number} at When it came, in ms.
 * @property {object} status As docs/reference/protocol.md has it.
 */

/**
 * @typedef {object} WatchedNode
 * @property {string} id
 * @property {string} client Its address for clients, from the cluster file.
 * @property {Answer[]} answers Of the last seconds, the oldest first. Empty while it does not answer.
 * @property {boolean} isShared It has no address of its own: it is behind a load balancer.
 * @property {boolean} isNew The last answer came with the last poll().
 * @property {boolean} wasLate It did not answer the last question in time.
 */

export class Watch {
  #list;
  #page;
  #channel;
  #fetch;
  #now;
  /** @type {Map<string, WatchedNode>} In the order of the cluster file. */
  nodes = new Map();
  /** Some node answers only to administrators. */
  needsToken = false;
  /** @type {string | undefined} */
  token;

  /**
   * @param {string} page The address of a page that a node serves.
   * @param {{token?: string, channel?: string, stay?: boolean, fetch?: typeof fetch, now?: () => number}} [options] `channel`: nodes that do not
   *     tell the names of drawings tell of this one.
   */
  constructor(page, { token, channel, stay, fetch: ask = (...request) => fetch(...request), now = Date.now } = {}) {
    this.#page = page;
    this.token = token;
    this.#channel = channel;
    this.#fetch = ask;
    this.#now = now;
    this.#list = new NodeList([webSocketUrl(new URL('.', page))], Math.random, !stay);
  }

  /** Asks all nodes once. */
  async poll() {
    for (const node of this.nodes.values()) node.isNew = false;
    const asked = new Set();
    const questions = [];
    for (const entry of this.#list.entries) {
      if (entry.id !== undefined && asked.has(entry.id)) continue;
      asked.add(entry.id);
      questions.push(this.#ask(entry));
    }
    // A load balancer may pass every request to its least busy node, which then relays the status of the others.
    for (const { id, isShared } of this.nodes.values()) {
      if (isShared) questions.push(this.#ask(this.#list.entries[0], id));
    }
    await Promise.all(questions);
    if (!this.nodes.size && !this.needsToken) void this.#list.search(this.#fetch);
    const now = this.#now();
    for (const node of this.nodes.values()) {
      while (node.answers.length > 1 && node.answers[0].at < now - KEPT_MS) node.answers.shift();
      if (node.isShared && node.answers.length && node.answers.at(-1).at < now - KEPT_MS) node.answers = [];
    }
  }

  /** A failure to relay the status of the node `relayed` says nothing about the node at this address. */
  async #ask(entry, relayed) {
    const url = new URL(httpUrl(entry.url, 'status'));
    if (relayed) url.searchParams.set('node', relayed);
    if (this.#channel) url.searchParams.set('channel', this.#channel);
    const headers = this.token ? { Authorization: `Bearer ${this.token}` } : {};
    let answer;
    let status;
    try {
      answer = await this.#fetch(url, { headers, cache: 'no-store', signal: AbortSignal.timeout(ANSWER_MS) });
      status = await answer.json();
    } catch (error) {
      if (!relayed) this.#miss(entry, error.name === 'TimeoutError');
      return;
    }
    if (relayed && !answer.ok) return;
    this.needsToken = answer.status === 401 || (answer.ok && status.ready === undefined);
    if (answer.ok && !this.needsToken) this.#take(entry, status);
    else this.#miss(entry, false);
  }

  /** A node did not answer. A busy one may be late once. */
  #miss(entry, isLate) {
    const node = this.nodes.get(entry.id);
    if (!node) return;
    if (!isLate || node.wasLate) node.answers = [];
    node.wasLate = isLate;
  }

  #take(entry, status) {
    this.#list.learn(status.nodes, this.#page, status.cluster_id);
    const own = this.#list.entries.filter((other) => other.id !== undefined).map((other) => other.id);
    this.nodes = new Map(
      status.nodes.map(({ id, client }) => {
        const known = this.nodes.get(id) ?? { id, answers: [] };
        return [id, Object.assign(known, { client, isShared: !own.includes(id) && status.nodes.length > 1 })];
      }),
    );
    const node = this.nodes.get(status.node);
    if (!node) return; // it is not in the cluster file of the node that answered last
    if (!node.isShared) entry.id = node.id;
    if (node.isShared && node.isNew) return; // a second answer in one poll would hide the strokes since the last poll
    if (node.answers.length && node.answers.at(-1).status.epoch !== status.epoch) node.answers = [];
    node.answers.push({ at: this.#now(), status });
    node.isNew = true;
    node.wasLate = false;
  }
}
