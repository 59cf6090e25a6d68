// People who edit documents of Yjs with the clients from npm, each at one of the cluster's nodes.
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { WebsocketProvider } from 'y-websocket';
import { WebsocketProvider as WebsocketProvider2 } from 'y-websocket2';
import { PATIENCE_MS, until, whileOpen } from './process.mjs';

export { Y }; // for tests outside this folder's package

/** Unmodified, and without the channel between tabs: everything goes through the nodes. */
const options = { disableBc: true, WebSocketPolyfill: /** @type {any} */ (WebSocket) };

/**
 * The address for Yjs clients at a node. The first one follows the last one.
 * @param {{ nodes: { http: string }[] }} cluster
 * @param {number} node
 */
export const yjsAddress = ({ nodes }, node) => `${nodes[node % nodes.length].http.replace('http', 'ws')}/yjs`;

/** A person with a document, connected with y-websocket. After a lost connection the next node is tried, as behind a load balancer. */
export class Person {
  /**
   * @param {{ nodes: { http: string }[] }} cluster
   * @param {number} node the index of the first node
   * @param {string} room
   * @param {{ name?: string, old?: boolean, roams?: boolean, params?: Record<string, string>, doc?: Y.Doc }} [settings] `old`: release 2.1.
   *   `roams`: whether other nodes are tried
   */
  constructor(cluster, node, room, { name = '', old = false, roams = true, params = {}, doc = new Y.Doc() } = {}) {
    this.doc = doc;
    this.text = this.doc.getText('text');
    const Provider = old ? WebsocketProvider2 : WebsocketProvider;
    this.provider = new Provider(yjsAddress(cluster, node), room, this.doc, { ...options, params });
    if (name !== '') this.provider.awareness.setLocalStateField('user', { name });
    this.provider.on('connection-close', () => {
      if (roams) this.provider.serverUrl = yjsAddress(cluster, ++node);
    });
    this.unregister = whileOpen(() => this.leave());
  }

  async synced(timeoutMs = PATIENCE_MS) {
    await until('synced', () => this.provider.synced, timeoutMs);
    return this;
  }

  /** @param {string} text */
  write(text) {
    this.text.insert(this.text.length, text);
  }

  /** The names of the other people whose cursors this one sees. */
  others() {
    const { awareness } = this.provider;
    return [...awareness.getStates()]
      .filter(([client, state]) => client !== awareness.clientID && state.user)
      .map(([, state]) => state.user.name)
      .sort();
  }

  /** Resolves with the code after which this person's client has stopped for good. @returns {Promise<number>} */
  stopped() {
    return new Promise((resolve) => {
      // Release 2.1 has no such event.
      const provider = /** @type {WebsocketProvider} */ (this.provider);
      provider.on('closed', ({ code }) => resolve(code));
    });
  }

  /** Closes the page. */
  leave() {
    this.unregister?.();
    this.provider.destroy();
    this.doc.destroy();
  }

  /** The network fails: nobody learns from this person that it is gone. */
  lose() {
    const socket = /** @type {any} */ (this.provider.ws);
    this.provider.shouldConnect = false;
    socket?.terminate();
  }
}

/** Someone with the client of Hocuspocus, which knows when an edit is saved. */
export class HocuspocusPerson {
  /**
   * @param {{ nodes: { http: string }[] }} cluster
   * @param {number} node
   * @param {string} room
   * @param {{ release?: any, socket?: HocuspocusProviderWebsocket }} [settings] `release`: the exports of an earlier one
   */
  constructor(cluster, node, room, { release = { HocuspocusProvider, HocuspocusProviderWebsocket }, socket } = {}) {
    this.doc = new Y.Doc();
    this.text = this.doc.getText('text');
    const url = yjsAddress(cluster, node);
    /** @type {HocuspocusProviderWebsocket} */
    this.socket = socket ?? new release.HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket, delay: 200, minDelay: 100 });
    /** @type {HocuspocusProvider} */
    this.provider = new release.HocuspocusProvider({ websocketProvider: this.socket, name: room, document: this.doc });
    this.provider.attach?.();
    this.unregister = whileOpen(() => this.leave());
  }

  async synced(timeoutMs = PATIENCE_MS) {
    await until('synced', () => this.provider.isSynced, timeoutMs);
    return this;
  }

  /** @param {string} text */
  write(text) {
    this.text.insert(this.text.length, text);
  }

  /** @param {number} [timeoutMs] */
  async saved(timeoutMs) {
    await until('saved', () => this.provider.unsyncedChanges === 0, timeoutMs);
  }

  leave() {
    this.unregister();
    this.provider.destroy();
    this.socket.destroy();
  }
}

/**
 * Waits until all have the same text, and returns it.
 * @param {{ text: Y.Text }[]} people
 * @param {(text: string) => boolean} [expected]
 */
export async function sameText(people, expected = () => true, timeoutMs = PATIENCE_MS) {
  await until('the documents are equal', () => {
    const texts = people.map((person) => person.text.toString());
    return texts.every((text) => text === texts[0]) && expected(texts[0]);
  }, timeoutMs);
  return people[0].text.toString();
}
