// An application has one address for all nodes, with a load balancer or a host name that has several addresses. This page also works
// without: it finds the other nodes, and sends the provider to the next one when a node does not answer.
import { NodeList, httpUrl, webSocketUrl } from '../client/node_list.js';

export class Route {
  /** Is called with each node's answer to whether the cluster has `auth`. @type {(hasAuth: boolean) => void} */
  learnedAuth = () => {};
  #list;
  #current;
  #stays;
  #isConnected = false;

  /**
   * @param {string} page The address of the page.
   * @param {boolean} [stays] There is a load balancer at this address.
   */
  constructor(page, stays = false) {
    this.#list = new NodeList([webSocketUrl(new URL('.', page).href)]);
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
    provider.on('open', () => {
      this.#isConnected = true;
      void this.#learn();
    });
    provider.on('close', () => {
      this.#isConnected = false;
      if (this.#stays) return;
      this.#list.failed(this.#current, Date.now());
      this.#current = this.#list.ranked[0];
      provider.configuration.websocketProvider.setConfiguration({ url: this.url });
    });
  }

  /** Asks the node for the others. */
  async #learn() {
    const { url } = this.#current;
    try {
      const answer = await fetch(httpUrl(url, 'status'), { signal: AbortSignal.timeout(5_000) });
      const { node, nodes, version, token_keys: tokenKeys } = await answer.json();
      // With `auth`, only administrators get more than the nodes, and their answer names the keys.
      this.learnedAuth(version === undefined || tokenKeys !== undefined);
      if (!this.#stays) this.#list.learn(nodes, httpUrl(url, ''));
      this.#current = this.#list.entries.find((entry) => entry.url === url) ?? this.#current;
      this.#current.id ??= node;
    } catch (error) {
      console.warn('inkmesh: the other nodes are unknown:', error); // the next connection asks again
    }
  }
}
