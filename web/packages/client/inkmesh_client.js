import { Channel } from './channel.js';
import { Alarm, systemClock } from './clock.js';
import { Connection } from './connection.js';
import { Copies } from './copies.js';
import { Emitter } from './emitter.js';
import { FROZEN, InkmeshError, checkChannel, checkName, checkSize, isTemporary, troubleOf } from './errors.js';
import { failOver } from './failover.js';
import { Fallback } from './fallback.js';
import { socketOverHttp } from './http_socket.js';
import { randomClient } from './identity.js';
import { NodeList, httpUrl, webSocketUrl } from './node_list.js';
import { CLIENT_OPTIONS, EDITOR_OPTIONS, checkOptions } from './options.js';
import { DATA_BYTES_MAX, Outbox, SLOWEST } from './outbox.js';
import { Owner } from './owner.js';
import { Subscription } from './subscription.js';
import { TokenSource } from './token.js';
import { watchPage } from './wake.js';

const DOUBT_MS = 3_000; // after this time without a connection, the client looks for the reason ...
const OFFLINE_MS = 2_000; // ... and tells it after this. A shorter time without a connection is no news for people
const LEARN_MS = 300_000; // how long the list of nodes is used
const LEARN_AGAIN_MS = 5_000; // ... if no node has answered
const NO_ANSWER = 'no answer: check address, proxies, `origins`, connect-src';
const HTTP_MS = 30_000; // time limit for an answer, and for each next part of it

/**
 * @typedef {{phase: import('./connection.js').Phase, node?: string, url?: string, failures: number, waiting: number, unkept: number,
 *     trouble?: import('./errors.js').Trouble, full: {channel: string, limit?: number}[], reason?: string, problem?: string,
 *     transport: 'websocket' | 'http'}} ClientState
 * @typedef {import('./outbox_entry.js').Entry} Publish
 * @typedef {object} ClientEvents
 * @property {[state: ClientState]} state
 * @property {[isOffline: boolean, reason?: string]} offline
 * @property {[publish: Publish, ack: {origin?: string, seq?: number, ts?: number, copies?: number, removed?: boolean}]} ack
 * @property {[publish: Publish, error: InkmeshError]} refused
 * @property {[error: InkmeshError]} unauthorized
 * @property {[error: Error]} token_failed
 * @property {[error: {code: string, message: string}]} error
 * @property {[error: Error]} storage_failed
 * @property {[error: Error]} copy_failed
 * @property {[nodes: InkmeshClient['nodes']]} nodes
 * @property {[]} hidden
 * @property {[violation: object]} violation
 */

/**
 * @extends {Emitter<ClientEvents>}
 *
 * Events:
 *   - `state`(state): the connection or the number of waiting publishes changed.
 *   - `offline`(isOffline, reason): there has been no connection for 5 s: show a notice. Then, with false: there is one again.
 *   - `ack`({op, channel, data, removes, cancelled}, ack): a publish is acknowledged.
 *   - `refused`({op, channel, data, removes, cancelled}, InkmeshError): a publish was refused and will not be repeated.
 *   - `unauthorized`(InkmeshError): nodes refuse the client's token, or want one. The client waits for setToken() or connect().
 *   - `token_failed`(Error): the function `token` failed, or a node refused the new token of the open connection. The function
 *     is called again later.
 *   - `error`({code, message}): a node reported an error that belongs to no request.
 *   - `storage_failed`(Error): the storage failed. Waiting publishes are lost when this page is closed.
 *   - `copy_failed`(Error): the browser cannot keep the copy of a drawing that open() has opened.
 *   - `hidden`(): the page is hidden and may end now, or the client is closed.
 *   - `violation`(object): a node broke a promise of the protocol.
 */
export class InkmeshClient extends Emitter {
  #watch;
  #copies;
  #learnAt;
  #isOffline = false;
  /** @type {Map<string, Channel>} */
  #channels = new Map();
  #reason; // why there is no connection
  #offline;
  #look;
  /** @type {Map<number, (answer: any) => void>} By request id. */
  #answered = new Map();
  #uploads = 0; // the bytes of files that are on their way
  #nextId = 1;

  /**
   * @param {object} options
   * @param {string} [options.discover] The HTTP address of a node, "http://127.0.0.1:8081". The client connects to it first
   *     and asks it for the other nodes, which a browser remembers. Either `urls` or `discover` is required.
   * @param {string[]} [options.urls] WebSocket addresses of nodes: "ws://127.0.0.1:8081/ws".
   * @param {boolean} [options.stay] Use only the first address. For clusters behind a load balancer.
   * @param {string} [options.client] This client's name, 1 to 52 of A-Z a-z 0-9 _ . : -. Two clients must never use a name
   *     at the same time. A random name by default.
   * @param {string} [options.name] The name of the person, for presence. With tokens, the token's name counts.
   * @param {string} [options.color] The person's colour, `#rrggbb`.
   * @param {string | import('./token.js').TokenFunction} [options.token] A function is called before a token is needed, before it
   *     expires, and when it lacks a right.
   * @param {new (url: string, protocols?: string[]) => any} [options.WebSocket]
   * @param {typeof globalThis.fetch} [options.fetch]
   * @param {boolean} [options.fallback] Whether to use HTTP while WebSockets are blocked. By default it is on, unless `WebSocket` is a
   *     subclass or a wrapper, which HTTP would bypass.
   * @param {import('./storage.js').Storage} [options.storage] Keeps waiting publishes over a reload of the page.
   * @param {number} [options.dataBytesMax] The largest `data` as JSON, for a layer that makes it larger.
   * @param {import('./clock.js').Clock} [options.clock]
   */
  constructor({
    urls = [],
    discover,
    stay,
    client = randomClient(),
    name,
    color,
    token,
    WebSocket = globalThis.WebSocket,
    fetch = globalThis.fetch,
    fallback,
    storage,
    dataBytesMax = DATA_BYTES_MAX,
    clock = systemClock,
    ...internal
  }) {
    super();
    const { _owner, _memory = storage, _loaded, _user, _first, ...unknown } = /** @type {any} */ (internal);
    checkOptions({ ...unknown, stay, fallback }, CLIENT_OPTIONS); // the small script renames those with _
    /** This client's name on strokes, signals and presence. With access control, a node makes it longer. */
    this.client = checkName(client, 52);
    /** The most bytes of `data` as JSON. */
    this.dataBytesMax = dataBytesMax;
    this.#look = { name, color };
    this.#learnAt = discover && !stay ? 0 : Infinity;
    const given = [urls].flat().map((url) => webSocketUrl(url, true));
    if (discover) given.unshift(webSocketUrl(discover));
    // Members with _ are for the library's other modules.
    /** @internal The given name of the client. */
    this._name = client;
    /** @internal */
    this._clock = clock;
    /** @internal */
    this._fetch = fetch;
    /** @internal */
    this._storage = storage;
    /** @internal */
    this._WebSocket = WebSocket;
    /** @internal */
    this._nodes = new NodeList(stay ? given.slice(0, 1) : given, clock.random, !this.#learnAt);
    /** @internal */
    this._connection = new Connection(this);
    /** @internal */
    this._fallback = new Fallback(this, fallback !== false && socketOverHttp(WebSocket, { fetch, clock }, fallback));
    /** @internal */
    this._token = new TokenSource(token, this, _first);
    /** @internal Our pages know the person, and name her in the option `_owner`. */
    this._owner = new Owner(this, _owner, _memory);
    /** @internal */
    this._outbox = new Outbox(this);
    this.#copies = new Copies(this, _user, _memory);
    this.on('_switched', (isOther) => isOther && this.#all.forEach(({ _presence }) => _presence.reset()));
    this.#offline = new Alarm(clock, () => {
      if (this.#reason) this.#setOffline(true);
      else this.#findReason();
    });
    /** Resolves when the waiting publishes of an earlier page with this client name are loaded. @type {Promise<void>} */
    this.ready = this._outbox.load(_loaded);
    this.connect();
  }

  // ---- public methods -------------------------------------------------------------------------------------------------

  /**
   * `waiting`: the number of publishes without an acknowledgement, with those of a closed tab that open() sends. `unkept`: how many of them are not in the storage either, so that
   * they would be lost if the page ended now. `trouble`: the error code for which a node delayed a
   * publish, or `drawing_frozen`; undefined after the next acknowledgement. `reason`: why there has been no connection for some seconds, or, in the phase
   * `refused`, why access was refused. `transport`: `http` while WebSockets are blocked. Then signals cannot be sent, and presence is empty.
   * `full`: the channels whose additions wait for room. `limit` is the drawing's size limit in bytes. Without it, the node's store is full.
   *
   * @returns {ClientState}
   */
  get state() {
    const { phase, welcome, url, failures, reason, problem } = this._connection;
    const { size, unkept, trouble, full } = this._outbox;
    return {
      phase,
      node: welcome?.node,
      url,
      failures,
      waiting: size + (this._leftovers?.state.waiting ?? 0),
      unkept,
      trouble,
      full: full.concat(this._leftovers?.state.full ?? []),
      reason: phase === 'refused' ? reason : this.#reason,
      problem: phase === 'refused' ? problem : undefined,
      transport: this._fallback.isOn ? 'http' : 'websocket',
    };
  }

  /** Publishes without an acknowledgement, in the order in which they are sent. */
  get waiting() {
    return this._outbox.waiting;
  }

  /** The known nodes. @returns {readonly import('./node_list.js').NodeEntry[]} */
  get nodes() {
    return this._nodes.entries;
  }

  /**
   * Opens a drawing on this connection. If the client is from connect() or open(), the browser keeps a copy of the drawing, which is
   * here at once the next time, also when no node answers.
   *
   * @template [T=any] The type of the strokes' `data`.
   * @param {string} channel
   * @param {Omit<NonNullable<ConstructorParameters<typeof import('./editor.js').Editor>[2]>, 'copy'>} [options]
   * @returns {Promise<import('./editor.js').Editor<T>>} Its close() leaves the connection open.
   */
  async open(channel, options = {}) {
    checkOptions(options, EDITOR_OPTIONS);
    return this.#copies.open(checkChannel(channel), options);
  }

  /**
   * Opens a channel. Each call returns a new subscription with its own start, which its close() ends. Without `cursor`, `since`, `last` and
   * `live`, all strokes arrive.
   *
   * @param {string} channel
   * @param {object} [options]
   * @param {Record<string, number>} [options.cursor] The strokes that are here already. Only those after them arrive.
   * @param {number} [options.since] Only strokes from this timestamp on, in microseconds since 1970.
   * @param {number} [options.last] Start at the newest strokes: this many, from 0 to 10,000. More may arrive.
   * @param {boolean} [options.live] Only new strokes.
   * @param {boolean} [options.presence] Emit `presence` events, in all subscriptions of the channel.
   * @returns {Subscription}
   * @throws {InkmeshError} `bad_channel`
   */
  subscribe(channel, options = {}) {
    checkChannel(channel);
    checkOptions(options, 'cursor since last live presence');
    if (!this.#channels.has(channel)) this.#channels.set(channel, new Channel(channel, this));
    return new Subscription(channel, options, this.#channels.get(channel));
  }

  /**
   * Closes all subscriptions of a channel, also those of Editors. To close only one, call its close().
   *
   * @param {string} channel
   */
  unsubscribe(channel) {
    const shared = this.#channels.get(channel);
    this.#channels.delete(channel); // listeners may open it again
    shared?._close();
  }

  /**
   * Publishes a stroke, now or as soon as a node can be reached. `acked` resolves with the node's acknowledgement. It
   * rejects with an InkmeshError if the stroke is refused and will not be repeated. It also rejects, with `unauthorized`,
   * while nodes refuse the client's token: then the stroke is kept, and sent when they accept a token.
   *
   * An acknowledgement with `removed` has no number: the stroke was removed before this client learned that it was stored.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value, at most 64 KiB.
   * @param {object} [options]
   * @param {import('./number_ranges.js').Removes} [options.removes] The numbers of strokes that this one removes, at most
   *     48 KiB as JSON. With it, `data` may be undefined.
   * @param {boolean} [options.replace] With `data` and `removes`, the stroke is the next version of the shape that it removes. Pass false
   *     for the pieces into which a shape is cut.
   * @returns {{op: number, acked: Promise<{channel: string, op: number, origin?: string, seq?: number, ts?: number,
   *     copies?: number, duplicate?: boolean, removed?: boolean}>}}
   * @throws {InkmeshError} `too_large`, `bad_message`, `bad_channel`
   */
  publish(channel, data, options = {}) {
    checkOptions(options, 'removes replace');
    const { removes, replace } = options;
    const isVersion = (replace ?? true) && data !== undefined && removes && true;
    return this._outbox.add(channel, [{ data, removes, replace: isVersion || undefined }])[0];
  }

  /**
   * Takes back a publish that has no acknowledgement yet. If a node may have stored it, its stroke is removed as soon as its
   * number is known, also after a reload of the page.
   *
   * @param {number} op
   * @returns {boolean} False if the publish is not waiting any more. Then remove its stroke by its number.
   */
  cancel(op) {
    const wasWaiting = this._outbox.cancel(op);
    if (wasWaiting) this.emit('_cancelled', op);
    return wasWaiting;
  }

  /**
   * Sends a signal to the other subscribers of a channel. Signals are never stored and may be lost.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value, at most 64 KiB.
   * @param {string} [key] While signals wait, the latest one with this key replaces the others. For what is soon out of
   *     date, such as the position of a pointer. 1 to 64 of A-Z a-z 0-9 _ . : -
   * @returns {boolean} False if there is no connection, or only one over HTTP.
   * @throws {InkmeshError} `too_large`, `bad_message`, `bad_channel`
   */
  signal(channel, data, key) {
    checkChannel(channel);
    if (key !== undefined) checkName(key, 64);
    checkSize('data', data, this.dataBytesMax);
    return !this._fallback.isOn && this._connection.send({ type: 'signal', channel, key, data });
  }

  /**
   * Changes the name and the colour that others see in presence. Nodes learn them from a new connection.
   *
   * @param {{name?: string, color?: string}} look
   */
  rename(look) {
    checkOptions(look, 'name color');
    this.#look = { ...look };
    if (this._connection.phase !== 'stopped') this._connection.connect();
  }

  /**
   * Connects now, without waiting for the next attempt. In a browser, the client does this by itself when the network or the
   * page is back.
   */
  hurry() {
    this._connection.hurry();
  }

  /**
   * Uses another token, for example after a login. The connection stays open, unless the token is that of another person. Waiting
   * publishes of the last person stay in the storage until she is back.
   *
   * @param {string | import('./token.js').TokenFunction} [token]
   */
  setToken(token) {
    this._token.replace(token);
    this._fallback.restart();
    if (this._connection.phase === 'connected') this._token.renew(() => this._connection.connect());
    else this.connect();
    this.emit('_token');
  }

  /** Connects again, after close() or after nodes have refused the token. */
  connect() {
    this.#watch?.abort();
    this.#watch = watchPage(this);
    if (this._connection.phase !== 'connected') this._connection.connect();
  }

  /** Ends the connection. Waiting publishes stay in the storage. */
  close() {
    this.#watch.abort();
    this._connection.stop();
    this.emit('hidden');
  }

  // ---- over HTTP ------------------------------------------------------------------------------------------------------
  // These reject with an InkmeshError: `unavailable` if no node has answered (try again later), or the code with which a node
  // refused the request.

  /**
   * Deletes a channel with all its strokes, for everybody and for ever. Its name cannot be used again.
   *
   * @param {string} channel
   * @returns {Promise<void>}
   */
  async deleteChannel(channel) {
    await this.#call(channel, '', () => {}, { method: 'DELETE' });
  }

  /**
   * Freezes a drawing with its files and its Yjs document. Needs `admin` on it. The changes of callers without `admin` then wait in their
   * clients until unfreeze().
   *
   * @param {string} channel
   * @returns {Promise<void>}
   */
  async freeze(channel) {
    await this.#call(channel, '/freeze', json, { method: 'POST' });
  }

  /** @param {string} channel @returns {Promise<void>} */
  async unfreeze(channel) {
    await this.#call(channel, '/unfreeze', json, { method: 'POST' });
  }

  /**
   * Stores a file, such as an image, with the drawing.
   *
   * @param {string} channel
   * @param {Blob} blob
   * @returns {Promise<string>} Its SHA-256 in hex, for download().
   */
  async upload(channel, blob) {
    return (await this.#call(channel, '/files', json, { method: 'POST', body: blob })).file;
  }

  /**
   * @param {string} channel
   * @param {string} hash From upload().
   * @returns {Promise<Blob>}
   */
  async download(channel, hash) {
    return this.#call(channel, `/files/${hash}`, (answer) => answer.blob());
  }

  /**
   * Reads the stored strokes of a channel, page by page, without opening it.
   *
   * @param {string} channel
   * @param {Record<string, number> | {removed?: boolean, cursor?: Record<string, number>, last?: number}} [after] A cursor: only strokes
   *     after it. With `removed`, removed strokes and their removals, too, for as long as nodes keep them. `last` is as for subscribe().
   * @returns {AsyncGenerator<import('./drawing.js').Stroke[], any>} Pages of up to 1,000 strokes, in the form of the event
   *     `strokes`. At the end it returns `{complete}`, which is false if strokes may be missing.
   */
  async *history(channel, after = {}) {
    /** @type {Record<string, any>} */
    const options = Object.keys(after).some((name) => name.includes('~')) ? { cursor: after } : after;
    checkOptions(options, 'cursor last removed');
    const { removed, last } = options;
    let cursor = options.cursor ?? (last === undefined && {});
    for (;;) {
      const start = cursor ? { cursor: JSON.stringify(cursor) } : { last: `${last}` };
      const query = new URLSearchParams({ ...start, ...(removed && { removed: '1' }) });
      const page = await this.#call(channel, `/strokes?${query}`, json);
      yield page.strokes;
      if (!page.more) return { complete: page.complete };
      ({ cursor } = page);
    }
  }

  /**
   * Reads a channel backwards, as a chat does: its newest strokes, or with `before` those before an earlier result.
   *
   * @param {string} channel
   * @param {{last: number, before?: string | null}} options `last`: the number of strokes, from 0 to 10,000.
   * @returns {Promise<{strokes: import('./drawing.js').DrawnStroke[], before: string | null, complete: boolean,
   *     cursor?: Record<string, number>}>} The visible strokes in painting order. `before` is null if there are no earlier ones.
   *     Only the newest page has a `cursor`, for subscribe().
   */
  async page(channel, options) {
    checkOptions(options, 'last before');
    let { last, before } = options;
    const query = new URLSearchParams({ last: `${last}`, ...(before ? { before } : { plain: '1' }) });
    const page = await this.#call(channel, `/strokes?${query}`, json);
    last -= page.strokes.length;
    if (!(page.before && last > 0)) return page;
    const earlier = await this.page(channel, { last, before: page.before }); // nodes may send short pages
    const strokes = [...earlier.strokes, ...page.strokes];
    return { ...page, strokes, before: earlier.before, complete: page.complete && earlier.complete };
  }

  /**
   * As #http(), for a channel. If the token is refused or lacks a right, the request is repeated with a new one.
   *
   * @param {string} channel
   * @param {string} rest Of the path.
   * @param {(answer: Response) => any} read
   * @param {RequestInit & {body?: Blob}} [options]
   */
  async #call(channel, rest, read, options) {
    const path = `channels/${checkChannel(channel)}${rest}`;
    const { _calls: calls } = this._token;
    try {
      return await this.#http(path, read, options);
    } catch (error) {
      const token = /^(forbidden|unauthorized)$/.test(error.code) && (await this._token.another(channel, calls));
      if (!token) throw error;
      return this.#http(path, read, options, token);
    }
  }

  /**
   * Sends a request to the node of the connection, then to the others until one answers.
   *
   * @param {string} path
   * @param {(answer: Response) => any} read
   * @param {RequestInit & {body?: Blob}} [options]
   * @param {string} [token] By default, that of the connection.
   * @returns {Promise<any>} What `read` returns.
   */
  async #http(path, read, options, token) {
    const fetch = this._fetch;
    const bytes = options?.body?.size ?? 0; // a slow line gets the time for them
    token ??= await this._token.get();
    let reason = fetch ? NO_ANSWER : `${NO_ANSWER}, fetch`; // jsdom has none
    let cause;
    let refusal;
    const attempt = async ({ url }) => {
      const limit = new AbortController();
      const silence = new Alarm(this._clock, () => limit.abort());
      silence.set(HTTP_MS + bytes / SLOWEST);
      this.#uploads += bytes;
      try {
        const answer = await fetch(httpUrl(url, path), {
          ...options,
          headers: token && { authorization: `Bearer ${token}` },
          signal: limit.signal,
        });
        const write = () => {
          silence.set(HTTP_MS);
          this._connection.busy();
        };
        // Not everywhere. If it fails, read() does, too.
        if (globalThis.WritableStream && answer.body?.pipeTo)
          answer
            .clone()
            .body.pipeTo(new WritableStream({ write }))
            .finally(() => silence.clear()) // a body that read() ignores may end after this call
            .catch(() => {});
        if (answer.ok) return await read(answer);
        // A load balancer answers without JSON. Only its limit for files is lasting.
        const foreign = () => ({ code: answer.status === 413 && 'too_large', message: answer.status });
        const { code, problem, limit: size, reasons, message = reasons } = await answer.json().catch(foreign);
        reason = message;
        if (code && !isTemporary(code)) refusal = new InkmeshError(code, message);
        if (code) cause = { trouble: troubleOf({ code, problem }), limit: size };
        throw new Error(message);
      } finally {
        silence.clear();
        this.#uploads -= bytes;
      }
    };
    const isFinal = () => refusal || cause?.limit || cause?.trouble === FROZEN; // the other nodes would say the same
    return failOver(() => this._nodes.inTurn(fetch), attempt, isFinal).catch(() => {
      throw refusal ?? new InkmeshError('unavailable', reason, cause);
    });
  }

  async #learnNodes() {
    const now = this._clock.now();
    if (now < this.#learnAt) return;
    this.#learnAt = now + LEARN_MS;
    try {
      await this.#http('status', async (answer) => {
        const { nodes, cluster_id: id } = await answer.json();
        this._nodes.learn(nodes, answer.url, id);
      });
      this.emit('nodes', this.nodes);
    } catch {
      this.#learnAt = now + LEARN_AGAIN_MS; // no node answers: ask again when the connection changes
    }
  }

  // ---- the connection -------------------------------------------------------------------------------------------------

  get #all() {
    return [...this.#channels.values()];
  }

  /** @internal Another part of `state` than the phase changed. */
  _changed() {
    this.emit('state', this.state);
  }

  /** @internal @param {string} channel */
  _channelOf(channel) {
    return this.#channels.get(channel);
  }

  /** @internal */
  get _channelNames() {
    return [...this.#channels.keys()];
  }

  /** @internal Large messages or files are on their way. */
  get _isLoading() {
    return this.#uploads > 0 || this.#all.some(({ state }) => state === 'replaying');
  }

  /** @internal The message for a new connection. Rejects if there is no token, after the application has been told. */
  async _hello() {
    const token = await this._token.offer();
    return { type: 'hello', client: this._name, ...this.#look, token };
  }

  /** @internal The phase of the connection changed, or it continues on another socket. */
  _phaseChanged() {
    const { phase, welcome, reason } = this._connection;
    const isConnected = phase === 'connected';
    const isTrying = phase === 'connecting' || phase === 'waiting';
    this.#answered.clear();
    this._outbox.disconnected(phase === 'stopped');
    if (isConnected) {
      this.client = welcome.client;
      this._token.accepted(welcome.token_expires_in_s);
      this._outbox.connected(this.state.node);
    } else this._token.stop();
    for (const channel of this.#all) channel._connectionChanged(phase);
    if (phase !== 'stopped') this.#learnNodes();
    if (phase === 'waiting')
      this._nodes.search(this._fetch).then((isFound) => isFound && this.emit('nodes', this.nodes));
    if (!isTrying) this.#setOffline(false);
    else if (!this.#isOffline) this.#offline.setAtMost(DOUBT_MS);
    this._changed();
    if (phase !== 'refused') return;
    this._owner.refused();
    this.emit('unauthorized', this._outbox.unauthorized(new InkmeshError('unauthorized', reason)));
  }

  /** Browsers do not tell why no WebSocket opens, so the client asks over HTTP. */
  async #findReason() {
    this.#offline.set(OFFLINE_MS);
    this.#reason = NO_ANSWER;
    const reason = await this.#http('readyz', () => NO_ANSWER).catch(({ message }) => message);
    if (!this.#reason) return; // there is a connection again
    this.#reason = reason;
    this._changed();
  }

  #setOffline(isOffline) {
    this.#offline.clear();
    if (!isOffline) this.#reason = undefined;
    if (this.#isOffline === isOffline) return;
    this.#isOffline = isOffline;
    if (isOffline) this._owner.settle();
    this.emit('offline', isOffline, this.state.reason);
  }

  /** @internal A new token may allow more than the last one. */
  _askRefused() {
    for (const channel of this.#all) channel._askRefused();
    this._outbox.pump();
  }

  /**
   * @internal
   * @param {object} message
   * @param {(answer: any, grant: import('./token.js').Grant) => void} [answered] Gets the answer, which may be an error, unless the
   *     connection is lost before. `grant`: the connection's token when the request was sent.
   * @returns {boolean} False if there is no connection.
   */
  _request(message, answered) {
    const id = this.#nextId++;
    const isSent = this._connection.send({ id, ...message }); // a node stops reading at data that is nested too deeply
    const { _grant: grant } = this._token;
    if (isSent && answered) this.#answered.set(id, (answer) => answered(answer, grant));
    return isSent;
  }

  /** @internal A message that does not concern the connection. */
  _received(message) {
    const { type, id, channel } = message;
    const answered = this.#answered.get(id);
    this.#answered.delete(id);
    if (answered) answered(message);
    else if (type === 'error' && !channel) this.emit(type, message);
    else if (!id) this.#channels.get(channel)?._receive(message);
    if (/^strokes?$/.test(type)) this._outbox.arrived(channel, message.strokes ?? [message]);
    if (type === 'deleted') this._outbox.channelDeleted(channel, new InkmeshError(type, `${channel} was deleted`));
  }
}

const json = (answer) => answer.json();
