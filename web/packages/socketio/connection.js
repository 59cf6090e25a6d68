import { randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import WebSocket from 'ws';
import { systemClock } from '../client/clock.js';
import { InkmeshClient } from '../client/inkmesh_client.js';

/** Time limits count ticks, so that a process whose event loop was blocked does not blame others. */
export const TICK_MS = 250;
const PING_MS = 750; // of silence
const SILENCE_MS = 2_000; // then the node counts as failed
const ABNORMAL_CLOSURE = 1006;
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/; // OpenSSL's codes
const NEW_TOKEN_MS = 5_000; // a page rests for minutes after refusals, but a server cannot

/**
 * A process's connection to the cluster, under a new name. The client library saves the batteries of phones; this class makes it fail over
 * as quickly as a server must.
 *
 * Events: `changed` when a connection to a node has begun or ended, and `tick` until close().
 */
export class Connection extends EventEmitter {
  /** Names this process in messages and offsets. */
  id = randomBytes(6).toString('base64url');
  /** @type {{publish_per_s: number, signal_per_s: number} | undefined} The node's, while connected. */
  limits;
  /** @type {WebSocket | undefined} */
  #socket;
  #silentMs = 0;
  #hasFailed = false; // the last attempt, for another reason than the token
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  /** @type {Set<AbortController>} */
  #fetches = new Set();
  /** @type {Map<string, Error & {code?: string}>} Why each address has failed, since the last connection. */
  #errors = new Map();

  /** @param {import('./settings.js').Settings} settings @param {'server' | 'emitter'} role */
  constructor({ connection, report }, role) {
    super();
    const watch = (/** @type {WebSocket} */ socket) => this.#watch(socket);
    this.#startTicks();
    this.client = new InkmeshClient({
      ...connection,
      client: role === 'server' ? `socketio:${this.id}.2` : `emitter:${this.id}`,
      // Only the ticks keep the process alive.
      clock: { ...systemClock, setTimeout: (run, ms) => setTimeout(run, ms).unref() },
      fallback: false, // servers talk through signals and presence
      fetch: (url, options) => this.fetch(url, options),
      WebSocket: class extends WebSocket {
        /** @param {string} url @param {string[]} [protocols] */
        constructor(url, protocols) {
          // Compression would cost more CPU time than it saves between servers. Masks protect proxies from the scripts of web pages.
          // With a mask of zeros `ws` does not call its optional module `bufferutil`, which bundlers replace with an empty one.
          super(url, protocols, { perMessageDeflate: false, generateMask: (mask) => void mask.fill(0) });
          watch(this);
        }
      },
    });
    this.client.on('state', () => {
      const limits = this.client._connection.welcome?.limits;
      if (limits === this.limits) return;
      this.limits = limits;
      this.#errors.clear();
      this.emit('changed');
    });
    this.client.on('offline', (isOffline) => isOffline && report(`events for other servers wait: ${this.trouble}`));
    reportRefusals(this.client, connection.token, report);
  }

  /** Why messages may not get through, and what to do. */
  get trouble() {
    const { phase, url, reason } = this.client.state;
    if (phase === 'refused') return 'the nodes refuse the option `token`';
    if (phase === 'connected') return `it is waiting for the node at ${url}. See \`inkmesh status\``;
    const errors = [...this.#errors.values()];
    const addresses = this.client.nodes.map((node) => {
      const error = this.#errors.get(node.url);
      return error ? `${node.url} (${error.message.trim() || error.code})` : node.url;
    });
    // Without an answer, the client's own advice is for browsers.
    let advice = reason && !reason.includes('no answer') ? reason : 'Check the address, and that the node runs';
    if (errors.some(({ code }) => UNTRUSTED.test(code)))
      advice = 'Set NODE_EXTRA_CA_CERTS to the file with the certificate of its authority';
    else if (addresses.length === 1) advice += '. With `urls`, a process can start while one node is down';
    return `no node answers at ${addresses.join(', ')}. ${advice}`;
  }

  get isClosed() {
    return this.#timer === undefined;
  }

  /** Connects again after close(). */
  open() {
    if (!this.isClosed) return;
    this.#startTicks();
    this.client.connect();
  }

  /** Leaves nothing that keeps the process alive, even if the node hangs. */
  close() {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.client.close();
    for (const request of this.#fetches) request.abort();
    const socket = this.#socket;
    setTimeout(() => socket?.terminate(), SILENCE_MS).unref();
  }

  /** Connects to another node, or again to the only address, which may be a load balancer's. */
  failOver() {
    this.#socket?.terminate();
  }

  /** A fetch() that ends with close(). @param {Parameters<typeof fetch>[0]} url @param {RequestInit} options */
  fetch(url, options) {
    const request = new AbortController();
    options.signal.addEventListener('abort', () => request.abort(options.signal.reason));
    if (this.isClosed) request.abort();
    this.#fetches.add(request);
    return fetch(url, { ...options, signal: request.signal }).finally(() => this.#fetches.delete(request));
  }

  /** @param {WebSocket} socket */
  #watch(socket) {
    this.#socket = socket;
    this.#hasFailed = false;
    const heard = () => (this.#silentMs = 0);
    socket.on('message', heard).on('pong', heard);
    socket.on('error', (error) => {
      this.#hasFailed = true;
      // The client removes its listener before it gives up a socket, which is an error for `ws`.
      if (socket.onclose) this.#errors.set(socket.url, error);
    });
    socket.on('close', (code) => (this.#hasFailed ||= code === ABNORMAL_CLOSURE));
  }

  #startTicks() {
    this.#timer = setInterval(() => {
      if (this.limits) {
        this.#silentMs += TICK_MS;
        if (this.#silentMs === PING_MS) this.#socket.ping();
        else if (this.#silentMs >= SILENCE_MS) this.failOver();
      } else if (this.#hasFailed) {
        this.#hasFailed = false;
        this.client.hurry();
      }
      this.emit('tick');
    }, TICK_MS);
  }
}

/** @param {InkmeshClient} client @param {unknown} token @param {import('./settings.js').Settings['report']} report */
function reportRefusals(client, token, report) {
  let refusedAt = -Infinity;
  client.on('unauthorized', (error) => {
    if (performance.now() > refusedAt + 2 * NEW_TOKEN_MS) report('the nodes refuse the option `token`', error);
    refusedAt = performance.now();
    if (typeof token !== 'function') return;
    setTimeout(() => client.state.phase === 'refused' && client.connect(), NEW_TOKEN_MS).unref();
  });
  client.on('token_failed', (error) => report('the function `token` gave no valid token', error));
  client.on('error', ({ code, message }) => report(`a node reports ${code}: ${message}`));
}

/**
 * @param {string} name A client's name in presence. With tokens, nodes make it longer.
 * @returns {string | undefined} Its id, if it is a server.
 */
export const serverNamed = (name) => /^socketio:([\w-]{8})/.exec(name)?.[1];

/** Whether a value has the form of a process's id. @param {unknown} value */
export const isId = (value) => typeof value === 'string' && /^[\w-]{8}$/.test(value);
