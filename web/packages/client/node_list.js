/**
 * The addresses of the nodes, and the choice of the next one to try. A browser remembers them for the next page.
 *
 * @typedef {object} NodeEntry
 * @property {string} url The WebSocket address.
 * @property {string} [id] The node's id, if known.
 * @property {boolean} [given] True if the caller gave the address. Others are forgotten when nodes do not report them any more.
 * @property {number} failedAt When it failed last, in the clock's milliseconds. -1 if it never failed. Plus SENT_AWAY_MS if it has
 *     sent this client away.
 * @property {number} order Of nodes with the same `failedAt`, the one with the lowest number is tried first.
 */

/** Until an attempt at another node fails, a node that has sent this client away comes after all that have failed. */
export const SENT_AWAY_MS = 1e13;

const SEARCH_MS = 10_000; // time limit for the answers of remembered addresses
const UNSPECIFIED = /^(0\.0\.0\.0|\[::\])/;
/** The address of a node, and what follows it in a copied address. */
const PAGE = /(\/\/.+?)(\/status|\/(pad|text|mesh|encrypted)[?#].*|\/*)([?#].*)?$/;

/** They identify a cluster that reports no id, as it does until all its nodes have met. */
const addressesOf = (nodes) => `${nodes.map(({ client }) => client)}`;

export class NodeList {
  #random;
  #key;
  #hasLearned = false;
  /** Remembered addresses at which another cluster has answered. */
  #foreign = new Set();
  /** @type {Promise<boolean> | undefined} */
  #search;

  /**
   * @param {string[]} urls At least one.
   * @param {() => number} [random]
   * @param {boolean} [remembers] The browser keeps the learned addresses under the first of `urls`, for search().
   */
  constructor(urls, random = Math.random, remembers = false) {
    if (!urls.length) throw new TypeError('no address');
    this.#random = random;
    this.#key = remembers && `inkmesh.nodes ${urls[0]}`;
    /** @type {NodeEntry[]} */
    this.entries = [...new Set(urls)].map((url) => ({ url, given: true, failedAt: -1, order: random() }));
  }

  /**
   * Takes over the `nodes` of a /status answer.
   *
   * @param {{id: string, client: string}[]} nodes `client` is "host:port", or a URL such as "https://draw.example.org/draw".
   * @param {string} asked The address that answered. It provides the scheme, and the host for nodes that report 0.0.0.0.
   * @param {string} [clusterId] The answer's `cluster_id`.
   */
  learn(nodes, asked, clusterId) {
    const { protocol, hostname } = new URL(asked);
    const ids = new Map();
    for (const { id, client } of nodes) {
      const url = webSocketUrl(`${client.replace(UNSPECIFIED, hostname)}/`, false, protocol);
      ids.set(url, ids.has(url) ? undefined : id); // nodes with the same address are behind a load balancer
    }
    const known = new Map(this.entries.map((entry) => [entry.url, entry]));
    for (const [url, id] of ids) {
      const { failedAt = -1 } = this.entries.find((entry) => id && entry.id === id) ?? {}; // at another address
      known.set(url, Object.assign(known.get(url) ?? { url, failedAt, order: 1 + this.#random() }, { id }));
    }
    this.entries = [...known.values()].filter(({ url, given }) => given || (ids.has(url) && !this.#foreign.has(url)));
    this.#hasLearned = true;
    try {
      const kept = { clusterId, addresses: addressesOf(nodes), urls: [...ids.keys()] };
      if (this.#key) window.localStorage.setItem(this.#key, JSON.stringify(kept));
    } catch {
      // This is no browser, or its storage is forbidden or full. The next page knows only the given addresses.
    }
  }

  /**
   * Call it when the known addresses fail. Unless a node has named the others already, it asks those that an earlier page has learned.
   * They may belong to another cluster by now, so they get no token, and only an answer from the same cluster is used.
   *
   * @param {typeof globalThis.fetch} fetch
   * @returns {Promise<boolean>} Whether it has found the cluster. Never rejects.
   */
  async search(fetch) {
    if (!this.#key || (this.#hasLearned && !this.#foreign.size)) return false;
    const askAll = async () => {
      const { clusterId, addresses, urls } = JSON.parse(window.localStorage.getItem(this.#key));
      const ask = async (url) => {
        const address = httpUrl(url, 'status');
        const { nodes, cluster_id: id } = await (
          await fetch(address, { signal: AbortSignal.timeout(SEARCH_MS) })
        ).json();
        if (clusterId && id !== undefined ? id !== clusterId : addressesOf(nodes) !== addresses) {
          this.#foreign.add(url);
          this.entries = this.entries.filter((entry) => entry.given || entry.url !== url);
          throw new Error('another cluster');
        }
        this.#foreign.delete(url);
        this.learn(nodes, address, id ?? clusterId);
        const found = this.entries.find((entry) => entry.url === url);
        if (found) found.order = -1; // before those that have not answered
        return true;
      };
      return Promise.any(urls.map(ask));
    };
    return (this.#search ??= askAll()
      .catch(() => false) // nothing is remembered, or no node answers
      .finally(() => (this.#search = undefined)));
  }

  /**
   * The addresses for an HTTP request: `ranked`, then those that search() adds.
   *
   * @param {typeof globalThis.fetch} fetch
   */
  async *inTurn(fetch) {
    const first = this.ranked;
    for (const entry of first) if (!this.#foreign.has(entry.url) || entry.given) yield entry;
    await this.search(fetch);
    yield* this.ranked.filter((entry) => !first.includes(entry));
  }

  /**
   * Records a failure of an address, and of all other addresses of the same node.
   *
   * @param {NodeEntry} entry
   * @param {number} time Now, plus SENT_AWAY_MS if the node has sent this client away.
   * @param {boolean} [isAttempt] The node could not be reached. Maybe no other is left than those that have sent this client away.
   */
  failed(entry, time, isAttempt) {
    for (const other of this.entries) {
      if (isAttempt && other.failedAt >= SENT_AWAY_MS) other.failedAt -= SENT_AWAY_MS;
      if (other === entry || (entry.id && other.id === entry.id)) other.failedAt = Math.max(other.failedAt, time);
    }
  }

  /**
   * The addresses in the order in which to try them: the oldest failure first, then the caller's own. The rest is random, so that
   * the clients of a dead node spread over the other nodes.
   */
  get ranked() {
    return [...this.entries].sort((a, b) => a.failedAt - b.failedAt || a.order - b.order);
  }
}

/**
 * The WebSocket address of a node.
 *
 * @param {string | URL} given The address of its pages, which may have a path of their own, behind a load balancer. Or that of its
 *     WebSocket, of `/status`, or of a page with a query or a fragment. Without these, `/pad` may be the load balancer's path.
 * @param {boolean} [keepsPath] The address is that of the WebSocket if it ends with `/ws`, or has `ws:` or `wss:` and any path.
 * @param {string} [protocol] Of an address without one, such as "127.0.0.1:8081".
 */
export function webSocketUrl(given, keepsPath, protocol = 'http:') {
  const address = `${given}`.trim().replace(/^(?!\w+:\/)/, `${protocol}//`);
  const { href } = new URL(address);
  const isSocket = (keepsPath ? /^ws.+\/\/.+\/|\/\/.+\/ws(\?.*)?$/i : /^ws.+\/\/.+\/ws(\?.*)?$/i).test(address);
  return (isSocket ? href : href.replace(PAGE, '$1/ws')).replace(/^http/, 'ws');
}

/** The HTTP address of a path at the node with a WebSocket address. If that is wrong, the node says that nothing is there. */
export const httpUrl = (url, path) => url.replace(/^ws(.*?)(\/ws)?(\?.*)?$/, `http$1/${path}`);
