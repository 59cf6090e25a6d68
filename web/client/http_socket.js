import { HttpCall, isPermanent } from './http_call.js';
import { Feed } from './http_feed.js';
import { httpUrl } from './node_list.js';
import { SLOWEST } from './outbox.js';

export const CLOSE_UNAUTHORIZED = 4401;
/** Not of the protocol: something else than a node has answered with 401 or 403. */
export const CLOSE_PROXY_REFUSES = 4403;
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
  const has = (/** @type {string} */ name) => WebSocket && Object.hasOwn(WebSocket, name);
  if (has('overHttp')) {
    return WebSocket.overHttp((/** @type {any} */ inner, /** @type {typeof globalThis.fetch} */ fetch) =>
      socketOverHttp(inner, { ...network, fetch }, isPlain),
    );
  }
  // Implementations, such as the package `ws`, define the constants themselves.
  if (!(isPlain || WebSocket === globalThis.WebSocket || has('OPEN'))) return undefined;
  return class extends HttpSocket {
    /** @param {string} url */
    constructor(url) {
      super(url, network);
    }
  };
}

/**
 * Speaks the client protocol like a WebSocket, but with HTTP requests. It drops signals, and lists nobody in presence.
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
  /** @type {((event: {code: number, reason: string}) => void) | null} */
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
  /**
   * By op, in the order of sending. The first one is on its way. `ids` has those of all requests for it, because the outbox repeats a
   * publish that waits here for long.
   *
   * @type {Map<number, {message: Record<string, any>, ids: number[]}>}
   */
  #publishes = new Map();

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
    else if (type === 'publish') this.#publish(message);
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
    const isProxy = (status === 401 || status === 403) && body.type !== 'error';
    const other = body.code === 'unauthorized' ? CLOSE_UNAUTHORIZED : CLOSE_LOST;
    const reason = isProxy ? `a proxy answers with status ${status}` : body.message;
    this.onclose?.({ code: isProxy ? CLOSE_PROXY_REFUSES : other, reason });
  }

  /** @param {string} path @param {{token?: string, body?: string}} request @param {number} ms */
  async #request(path, request, ms) {
    const call = new HttpCall(this.#link.network, ms);
    this.#calls.add(call);
    const outcome = await call.run(this.#link.urlOf(path), request);
    this.#calls.delete(call);
    return outcome;
  }

  /** @param {string | undefined} token */
  #greet(token) {
    return this.#request(`welcome?client=${this.#name}`, { token }, WELCOME_MS);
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
  #publish(message) {
    const waiting = this.#publishes.get(message.op);
    if (waiting) waiting.ids.push(message.id);
    else if (this.#publishes.set(message.op, { message, ids: [message.id] }).size === 1) void this.#post();
  }

  /** Posts the first publish, and then the next. Requests at the same time could overtake each other. */
  async #post() {
    const [first] = this.#publishes.values();
    const { channel, op, retry, data, removes } = first.message;
    const body = JSON.stringify({ client: this.#name, op, retry, data, removes });
    const { token } = this.#link;
    const outcome = await this.#request(`channels/${channel}/strokes`, { token, body }, ACK_MS + body.length / SLOWEST);
    const { status, body: json } = outcome;
    let [answer, answered] = [json, [first]];
    if (status < 300 && json.channel === channel) answer = { ...json, type: 'ack' };
    else if (status === 413) answer = { type: 'error', code: 'too_large', message: json.message ?? 'for a proxy' };
    else if (!isPermanent(outcome)) {
      if (this.readyState === 1) await this.#check();
      const code = json.code === 'rate_limited' || json.code === 'storage_full' ? json.code : 'unavailable';
      answer = { ...json, type: 'error', code };
      // All are sent again in their order. A full store still takes removals, so they may pass.
      if (code !== 'storage_full') answered = [...this.#publishes.values()];
    }
    for (const { message } of answered) this.#publishes.delete(message.op);
    if (this.#publishes.size > 0 && this.readyState === 1) void this.#post();
    for (const id of answered.flatMap(({ ids }) => ids)) this.#deliver({ ...answer, id });
  }
}
