import { isTemporary } from './errors.js';
import { HttpCall, isPermanent } from './http_call.js';
import { Feed } from './http_feed.js';
import { httpUrl } from './node_list.js';
import { SLOWEST } from './outbox.js';

export const CLOSE_UNAUTHORIZED = 4401;
/** Not of the protocol: something else than a node has answered with 401, or with 403. */
export const CLOSE_PROXY_UNAUTHORIZED = 4491;
export const CLOSE_PROXY_FORBIDDEN = 4493;
const CLOSE_LOST = 1006;
const WELCOME_MS = 30_000; // the connection has shorter limits of its own
const ACK_MS = 12_000; // nodes answer within 10 s

/**
 * The class that does over HTTP what a class of WebSockets does. A wrapper or subclass may change messages, for example encrypt them,
 * so HTTP must not go around it. It has an equivalent only if it makes one, in its static function `overHttp`.
 *
 * @param {any} WebSocket
 * @param {import('./http_call.js').Network} network
 * @param {boolean} [isPlain] The class is known to leave messages as they are.
 * @returns {any} Undefined if there is none.
 */
export function socketOverHttp(WebSocket, network, isPlain) {
  if (WebSocket?.overHttp) {
    if (!isPlain && !Object.hasOwn(WebSocket, 'overHttp')) return undefined;
    return WebSocket.overHttp((/** @type {any} */ inner, /** @type {typeof globalThis.fetch} */ fetch) =>
      socketOverHttp(inner, { ...network, fetch }, isPlain),
    );
  }
  // The package `ws`. Its subclasses only inherit the constants, and wrappers copy only what browsers have.
  const isWs = WebSocket?.prototype?.pong && Object.hasOwn(WebSocket, 'OPEN');
  if (!(isPlain || isWs || WebSocket === globalThis.WebSocket)) return undefined;
  return class extends HttpSocket {
    /** @param {string} url */
    constructor(url) {
      super(url, network);
    }
  };
}

/**
 * Speaks the client protocol like a WebSocket, but with HTTP requests. It drops signals, and lists nobody in presence. Publishes can
 * overtake each other, so the outbox sends one at a time.
 *
 * `GET /welcome` answers `hello`, `ping` and `token`. It also decides whether the failure of another request ends the connection.
 */
class HttpSocket {
  readyState = 1;
  bufferedAmount = 0;
  /** @type {((event: object) => void) | null} */
  onopen = null;
  /** @type {((event: {data: string}) => void) | null} */
  onmessage = null;
  /** @type {((event: {code: number, reason: string, problem?: string}) => void) | null} */
  onclose = null;
  /** @type {import('./http_feed.js').Link} */
  #link;
  /** The client's name in `hello`, and as nodes make it. */
  #name = '';
  #fullName = '';
  /** @type {Map<string, Feed>} By channel. */
  #feeds = new Map();
  /** @type {Set<HttpCall>} */
  #calls = new Set();
  /** @type {Promise<Record<string, any> | undefined> | undefined} */
  #checking;

  /** @param {string} url The node's WebSocket address. @param {import('./http_call.js').Network} network */
  constructor(url, network) {
    this.#link = {
      network,
      urlOf: (path) => httpUrl(url, path),
      deliver: (message) => this.#deliver(message),
      check: () => this.#check(),
      fail: () => this.#fail(),
    };
    queueMicrotask(() => this.readyState === 1 && this.onopen?.({}));
  }

  /** @param {string} text */
  send(text) {
    if (this.readyState !== 1) return;
    const message = JSON.parse(text);
    const { type, id, channel } = message;
    if (type === 'hello') {
      this.#name = message.client;
      this.#link.token = message.token;
      void this.#check().then((welcome) => welcome && this.#deliver(welcome));
    } else if (type === 'ping') void this.#check().then(() => this.#deliver({ type: 'pong' }));
    else if (type === 'token') void this.#renew(message);
    else if (type === 'publish') void this.#publish(message);
    else if (type === 'presence') queueMicrotask(() => this.#deliver({ type, id, channel, clients: [], total: 0 }));
    else if (type === 'subscribe' || type === 'unsubscribe') {
      this.#feeds.get(channel)?.close();
      this.#feeds.delete(channel);
      if (type === 'subscribe') this.#feeds.set(channel, new Feed(this.#link, message));
    }
  }

  close() {
    this.readyState = 3;
    for (const feed of this.#feeds.values()) feed.close();
    for (const call of this.#calls) call.abort();
  }

  /** @param {object} message */
  #deliver(message) {
    if (this.readyState === 1) this.onmessage?.({ data: JSON.stringify(message) });
  }

  /** @param {import('./http_call.js').Outcome} [outcome] Of `GET /welcome`. */
  #fail({ status, body } = { body: {} }) {
    if (this.readyState !== 1) return;
    this.close();
    const byProxy = !body.type && { 401: CLOSE_PROXY_UNAUTHORIZED, 403: CLOSE_PROXY_FORBIDDEN }[status];
    if (byProxy) this.onclose?.({ code: byProxy, reason: `a proxy answers with status ${status}` });
    else
      this.onclose?.({
        code: body.code === 'unauthorized' ? CLOSE_UNAUTHORIZED : CLOSE_LOST,
        reason: body.message,
        problem: body.problem,
      });
  }

  /** @param {string} path @param {{token?: string, body?: string}} request @param {number} ms */
  async #request(path, request, ms) {
    const call = new HttpCall(this.#link.network, ms);
    this.#calls.add(call);
    const outcome = await call.run(this.#link.urlOf(path), request);
    this.#calls.delete(call);
    return outcome;
  }

  /** @param {string | undefined} token @returns {Promise<import('./http_call.js').Outcome>} */
  async #greet(token) {
    const outcome = await this.#request(`welcome?client=${this.#name}`, { token }, WELCOME_MS);
    const { client = this.#name, token_expires_in_s: seconds } = outcome.body;
    // Only access control makes names longer. So a proxy has removed the token, and this welcome is for an anonymous client.
    return token && client !== this.#name && seconds === undefined ? { body: {} } : outcome;
  }

  /** Resolves with the node's `welcome`, or ends the connection. Calls at the same time share one request. */
  #check() {
    return (this.#checking ??= this.#greet(this.#link.token).then((outcome) => {
      const { type, client } = outcome.body;
      this.#checking = undefined;
      // The name changes if a proxy adds the token of another person now.
      if (type === 'welcome' && client === (this.#fullName ||= client)) return outcome.body;
      this.#fail(outcome);
      return undefined;
    }));
  }

  /** @param {Record<string, any>} request */
  async #renew({ id, token }) {
    const { body } = await this.#greet(token);
    if (body.client === this.#fullName) {
      this.#link.token = token;
      for (const feed of this.#feeds.values()) feed.interrupt();
      this.#deliver({ type: 'token', id, token_expires_in_s: body.token_expires_in_s });
    } else if (body.type === 'welcome' || body.code === 'unauthorized') {
      this.#deliver({ type: 'error', id, code: 'unauthorized', message: body.message ?? 'it is for another user' });
    } else this.#fail();
  }

  /** @param {Record<string, any>} message */
  async #publish({ id, channel, op, retry, data, removes, replace }) {
    const body = JSON.stringify({ client: this.#name, op, retry, data, removes, replace });
    const { token } = this.#link;
    const outcome = await this.#request(`channels/${channel}/strokes`, { token, body }, ACK_MS + body.length / SLOWEST);
    const { status, body: json } = outcome;
    let answer = json;
    if (status < 300 && json.channel === channel) answer = { ...json, type: 'ack' };
    else if (status === 413) answer = { type: 'error', code: 'too_large', message: json.message ?? 'for a proxy' };
    else if (!isPermanent(outcome) && !isTemporary(json.code)) {
      if (this.readyState === 1) await this.#check();
      answer = { type: 'error', code: 'unavailable' };
    }
    this.#deliver({ ...answer, id });
  }
}
