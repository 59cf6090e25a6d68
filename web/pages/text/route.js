// An application has one address for all nodes, with a load balancer or a host name that has several addresses. This page also works
// without: it finds the other nodes, and sends the provider to the next one when a node does not answer.
import { NodeList, httpUrl, webSocketUrl } from '../../packages/client/node_list.js';

const OPEN_MS = 3_000; // time limit for a handshake; doubled each time that it is exceeded
const OPEN_MS_MAX = 15_000;

export class Route {
  /** Is called with each node's answer to whether the cluster has `auth`. @type {(hasAuth: boolean) => void} */
  learnedAuth = () => {};
  #list;
  #current;
  #stays;
  #isConnected = false;
  #openMs = OPEN_MS;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #limit;

  /**
   * @param {string} page The address of the page.
   * @param {boolean} [stays] There is a load balancer at this address.
   */
  constructor(page, stays = false) {
    this.#list = new NodeList([webSocketUrl(new URL('.', page).href)], Math.random, !stays);
    this.#current = this.#list.entries[0];
    this.#stays = stays;
  }

  /** Where Yjs clients connect. */
  get url() {
    return this.#current.url.replace(/\/ws$/, '/yjs');
  }

  /** The id of the node, if known. @returns {string | undefined} */
  get node() {
    return this.#current.id;
  }

  /** The address of the connected node, as the client library names it. Undefined without a connection. */
  get socket() {
    return this.#isConnected ? this.#current.url : undefined;
  }

  /** @param {import('@hocuspocus/provider').HocuspocusProvider} provider */
  follow(provider) {
    const socket = provider.configuration.websocketProvider;
    if (!this.#stays) {
      this.#limitAttempt(socket);
      provider.on('status', () => socket.status === 'connecting' && this.#limitAttempt(socket));
    }
    provider.on('open', () => {
      this.#isConnected = true;
      this.#openMs = OPEN_MS;
      void this.#learn();
    });
    provider.on('close', () => {
      this.#isConnected = false;
      if (this.#stays) return;
      this.#list.failed(this.#current, Date.now());
      void this.#list.search(fetch);
      this.#current = this.#list.ranked[0];
      socket.setConfiguration({ url: this.url });
    });
  }

  /**
   * Ends the attempt if it takes too long and there is another node. A dead server often gives no error, and browsers wait for minutes.
   *
   * @param {import('@hocuspocus/provider').HocuspocusProviderWebsocket} socket
   */
  #limitAttempt(socket) {
    clearTimeout(this.#limit);
    this.#limit = setTimeout(async () => {
      const attempt = socket.webSocket;
      await this.#list.search(fetch);
      if (attempt?.readyState !== WebSocket.CONNECTING) return;
      if (this.#list.entries.length === 1) return this.#limitAttempt(socket);
      this.#openMs = Math.min(2 * this.#openMs, OPEN_MS_MAX);
      attempt.close();
    }, this.#openMs);
  }

  /** Asks the node for the others. */
  async #learn() {
    const { url } = this.#current;
    try {
      const answer = await fetch(httpUrl(url, 'status'), { signal: AbortSignal.timeout(5_000) });
      const { node, nodes, version, token_keys: tokenKeys, cluster_id: id } = await answer.json();
      // With `auth`, only administrators get more than the nodes, and their answer names the keys.
      this.learnedAuth(version === undefined || tokenKeys !== undefined);
      if (!this.#stays) this.#list.learn(nodes, httpUrl(url, ''), id);
      this.#current = this.#list.entries.find((entry) => entry.url === url) ?? this.#current;
      this.#current.id ??= node;
    } catch (error) {
      console.warn('inkmesh: the other nodes are unknown:', error); // the next connection asks again
    }
  }
}
