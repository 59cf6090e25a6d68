// Pages of an app with each release of the Yjs clients from npm. All have one interface, and keep what the client has told the app.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { it } from 'node:test';
import * as provider4 from '@hocuspocus/provider';
import * as provider3 from 'hocuspocus-provider3';
import WebSocket from 'ws';
import { WebsocketProvider } from 'y-websocket';
import { WebsocketProvider as WebsocketProvider2 } from 'y-websocket2';
import * as Y from 'yjs';
import { until, whileOpen } from './process.mjs';
import { yjsAddress } from './yjs_people.mjs';

// Release 2 needs this when it is loaded, and Node.js 18 does not have it.
globalThis.crypto ??= /** @type {any} */ (webcrypto);
const provider2 = await import('hocuspocus-provider2');

// y-websocket adds a listener to the process for each page.
process.setMaxListeners(0);

/** @type {Record<string, any>} */
const RELEASES = {
  'provider-2.15': provider2,
  'provider-3.4': provider3,
  'provider-4.8': provider4,
  'y-websocket-2.1': WebsocketProvider2,
  'y-websocket-3.1': WebsocketProvider,
};
export const ALL_CLIENTS = Object.keys(RELEASES);
export const HOCUSPOCUS = ALL_CLIENTS.filter((client) => client.startsWith('provider'));
export const Y_WEBSOCKET = ALL_CLIENTS.filter((client) => client.startsWith('y-websocket'));
/** The latest release of each kind. */
export const LATEST = ['provider-4.8', 'y-websocket-3.1'];

/**
 * Declares a test for each of the clients.
 * @param {string[]} clients @param {string} title @param {(client: string) => Promise<unknown>} test
 */
export function itWith(clients, title, test) {
  for (const client of clients) it(`${title}: ${client}`, () => test(client));
}

/** @typedef {{ http: string }} Address of a node */
/**
 * @typedef {object} Settings
 * @property {string | (() => string | Promise<string>)} [token] a function only for Hocuspocus
 * @property {string} [name] that others see
 * @property {Y.Doc} [doc]
 * @property {object} [ws] options of the package ws. By default it offers no compression, which would only cost time
 * @property {any} [socket] of sharedSocket()
 * @property {Record<string, string>} [params] of the address
 */

/** @param {Address} node */
const urlOf = (node) => yjsAddress({ nodes: [node] }, 0);

/** The WebSocket of the package ws with these options. @param {object} [options] */
const webSocketWith = (options) =>
  class extends WebSocket {
    hasOpened = false;

    /** @param {string} url @param {string[]} [protocols] */
    constructor(url, protocols) {
      super(url, protocols, { perMessageDeflate: false, ...options });
      // A client removes its own listener before it closes a connection that is not open yet.
      this.on('error', () => {});
      this.once('open', () => (this.hasOpened = true));
    }
  };

/**
 * A connection for the providers of several pages.
 * @param {string} client @param {Address} node @param {object} [ws] see Settings @param {string} [query] of its address, with the `?`
 */
export function sharedSocket(client, node, ws, query = '') {
  const settings = { url: urlOf(node) + query, WebSocketPolyfill: webSocketWith(ws), delay: 200, minDelay: 100, maxDelay: 1_000 };
  const socket = new RELEASES[client].HocuspocusProviderWebsocket(settings);
  // destroy() does not cancel a reconnect that a close has scheduled. The socket would then retry forever, and keep the test running.
  const destroy = socket.destroy.bind(socket);
  socket.destroy = () => {
    socket.connect = async () => {};
    destroy();
  };
  whileOpen(() => socket.destroy());
  return socket;
}

class Page {
  /** @type {any} */
  provider;
  /** How established connections have ended. @type {{ code: number, reason: string }[]} */
  closes = [];
  /** The reasons of `authenticationFailed`, and of close codes from 4400 to 4499. @type {string[]} */
  refusals = [];
  /** The text at each moment at which the client called itself synced or saved. @type {string[]} */
  claims = [];

  /** @param {Y.Doc} doc */
  constructor(doc) {
    this.doc = doc;
    this.text = doc.getText('text');
    /** @type {Y.Map<any>} */
    this.values = doc.getMap('values');
    this.unregister = whileOpen(() => this.leave());
  }

  /** The present connection. @returns {any} */
  get webSocket() {
    return this.provider.ws ?? this.provider.configuration?.websocketProvider.webSocket;
  }

  /** @param {{ code: number, reason: string, target?: { hasOpened: boolean } } | null} event null: the client has closed the connection */
  noteClose(event) {
    // A busy process with many pages can miss the node's deadline for a handshake. The client then connects again.
    if (!event || event.target?.hasOpened === false) return;
    this.closes.push({ code: event.code, reason: event.reason });
    if (event.code >= 4400 && event.code < 4500) this.refusals.push(event.reason);
  }

  /** @param {string} text */
  write(text) {
    this.text.insert(this.text.length, text);
  }

  /** The names of the other people whom this page shows, with commas between them. */
  others() {
    const states = [...this.provider.awareness.getStates()].filter(([client, state]) => client !== this.doc.clientID && state.user);
    return states.map(([, state]) => state.user.name).sort().join();
  }

  async synced() {
    await until('synced', () => this.provider.synced);
    return this;
  }

  /** Waits for exactly this text. @param {string} text */
  shows(text) {
    return until('the text', () => {
      if (this.text.toString() === text) return true;
      throw new Error(`"${this.text.toString().slice(0, 100)}" instead of "${text.slice(0, 100)}". Refusals: ${this.refusals.slice(-3)}`);
    });
  }

  /** Waits for a refusal, and takes it from the list. @param {RegExp} reason */
  async refused(reason) {
    await until(`a refusal with ${reason}`, () => this.refusals.length > 0);
    assert.match(this.refusals.splice(0)[0], reason);
  }

  /** Resolves when the node has read all that the page has sent, and the page has got all that the node sent before. */
  async roundTrip() {
    this.webSocket.ping();
    await once(this.webSocket, 'pong');
  }

  /** The network fails for a moment. */
  breakConnection() {
    this.webSocket.terminate();
  }

  leave() {
    this.unregister();
    this.provider.destroy();
    this.doc.destroy();
  }
}

class HocuspocusPage extends Page {
  /** The stateless messages that have come. @type {string[]} */
  stateless = [];

  /** @param {string} client @param {Address} node @param {string} room @param {Settings} settings */
  constructor(client, node, room, { token, doc = new Y.Doc(), ws, socket, params }) {
    super(doc);
    this.ownsSocket = socket === undefined;
    this.socket = socket ?? sharedSocket(client, node, ws, params && `?${new URLSearchParams(params)}`);
    // Without `broadcast: false`, providers of release 2 in one process would also talk directly to each other.
    const settings = { websocketProvider: this.socket, name: room, document: doc, token, broadcast: false };
    this.provider = new RELEASES[client].HocuspocusProvider(settings);
    const claim = () => this.claims.push(this.text.toString());
    this.provider.on('synced', (/** @type {any} */ { state }) => state && claim());
    this.provider.on('unsyncedChanges', () => this.provider.unsyncedChanges === 0 && claim());
    this.provider.on('authenticationFailed', (/** @type {any} */ { reason }) => this.refusals.push(reason));
    this.provider.on('close', (/** @type {any} */ { event }) => this.noteClose(event));
    this.provider.on('stateless', (/** @type {any} */ { payload }) => this.stateless.push(payload));
    this.provider.attach?.();
  }

  /** Waits until the client has the document and no unsynced changes. Release 2 counts below 0 after edits without a connection. */
  async saved() {
    await until('saved', () => {
      if (this.provider.synced && this.provider.unsyncedChanges <= 0) return true;
      throw new Error(`${this.provider.unsyncedChanges} unsynced changes. Refusals: ${this.refusals.slice(-3)}`);
    });
    return this;
  }

  /** Asks for the room again, on the same connection. @param {string} [token] a new one */
  async enterAgain(token) {
    if (token !== undefined) this.provider.configuration.token = token;
    await (this.provider.sendToken ? this.provider.sendToken() : this.provider.connect());
  }

  /** The next connection goes to this node. @param {Address} node */
  moveTo(node) {
    this.socket.configuration.url = urlOf(node);
  }

  leave() {
    super.leave();
    if (this.ownsSocket) this.socket.destroy();
  }
}

class WebsocketPage extends Page {
  /** How often the client has got "permission denied". */
  denials = 0;

  /** @param {string} client @param {Address} node @param {string} room @param {Settings} settings */
  constructor(client, node, room, { token, doc = new Y.Doc(), ws, params }) {
    super(doc);
    const settings = { disableBc: true, WebSocketPolyfill: webSocketWith(ws), params: { ...params, ...(token && { token }) }, maxBackoffTime: 500 };
    this.provider = new RELEASES[client](urlOf(node), room, doc, settings);
    this.provider.messageHandlers[2] = () => ++this.denials;
    this.provider.on('sync', (/** @type {boolean} */ state) => state && this.claims.push(this.text.toString()));
    this.provider.on('connection-close', (/** @type {any} */ event) => {
      this.noteClose(event);
      // Release 3.1 does this by itself, and docs/apps/yjs.md recommends it for 2.1.
      if (event?.code >= 4400 && event.code < 4500) this.provider.shouldConnect = false;
    });
  }

  /** This client does not tell what is saved. */
  saved() {
    return this.synced();
  }

  /** Asks for the room again, on a new connection. @param {string} [token] a new one */
  async enterAgain(token) {
    if (token !== undefined) this.provider.params = { token };
    if (this.provider.wsconnected) this.breakConnection();
    this.provider.connect();
  }

  /** The next connection goes to this node. @param {Address} node */
  moveTo(node) {
    this.provider.serverUrl = urlOf(node);
  }
}

/**
 * @param {string} client one of ALL_CLIENTS @param {Address} node @param {string} room @param {Settings} [settings]
 * @returns {any} a HocuspocusPage or a WebsocketPage
 */
export function openPage(client, node, room, settings = {}) {
  const page = new (HOCUSPOCUS.includes(client) ? HocuspocusPage : WebsocketPage)(client, node, room, settings);
  if (settings.name) page.provider.awareness.setLocalStateField('user', { name: settings.name });
  return page;
}

/** Closes the pages. @param {...Page} pages */
export function leave(...pages) {
  for (const page of pages) page.leave();
}
