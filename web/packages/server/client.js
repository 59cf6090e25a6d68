import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { jsonOf, optionsOf, refuseSurplus } from './arguments.js';
import * as calls from './calls.js';
import { channelOfRoom, channelPath, documentPath, withQuery } from './names.js';
import { CallError, Nodes } from './nodes.js';
import { Reader } from './reader.js';
import { readDocument, readHistory, readList } from './reads.js';
import { bearerOf, keyOfSecret, signToken } from './tokens.js';

/**
 * @typedef {object} Options
 * @property {string | Uint8Array} [secret] The content of an HS256 `secret_file`. The client signs its own tokens with it, and those of `token()`.
 * @property {string} [keyId] The `id` of that key.
 * @property {string} [audience] `auth.audience` of the cluster.
 * @property {string | (() => string | Promise<string>)} [token] In place of `secret`: a token with `admin` on `*`, or a function
 *   that returns a valid one.
 * @property {number} [timeoutMs] How long a node may be silent: 20,000.
 * @property {number} [retryMs] No further round of attempts begins after this time: 30,000.
 * @property {string} [ca] For https: the PEM of a certificate authority of your own.
 */

/** @typedef {Record<string, 'read' | 'write' | 'admin'>} Rights */
/** @typedef {{node: string, client: string, user?: string, open: {channel: string, room?: string | null}[], open_count: number}} Connection */

/** The calls of a back end. A call that fails at one node is repeated at the others, and at last rejects with a CallError. */
export class Client {
  #nodes;
  #signer;
  #retryMs;

  /**
   * @param {string | string[]} nodes The client addresses of some nodes, or of a load balancer.
   * @param {Options} [options]
   */
  constructor(nodes, options) {
    const settings = optionsOf(calls.CLIENT, options);
    const { secret, keyId, audience = 'inkmesh', token, timeoutMs = 20_000, retryMs = 30_000, ca } = settings;
    if (secret !== undefined) this.#signer = { key: keyOfSecret(secret), keyId, audience };
    this.#retryMs = retryMs;
    const ownToken = async () => {
      if (token !== undefined) return bearerOf(typeof token === 'function' ? await token() : token);
      return this.#signer && this.token({ sub: 'inkmesh:backend', channels: { '*': 'admin' }, ttlS: 600 });
    };
    this.#nodes = new Nodes([nodes].flat(), { token: ownToken, timeoutMs, ca });
  }

  /** Closes the connections. A later call opens another one. */
  close() {
    this.#nodes.close();
  }

  /**
   * Signs a token for a user or a link. `ttlS`: how long it is valid, by default an hour.
   *
   * @param {{sub?: string, channels?: Rights, rooms?: Rights, ttlS?: number, name?: string, color?: string, jti?: string}} claims
   * @param {...unknown} surplus
   * @returns {string}
   */
  token(claims, ...surplus) {
    if (!this.#signer) throw new TypeError('token() needs a client with a secret');
    refuseSurplus('token()', surplus);
    return signToken(claims, this.#signer);
  }

  /**
   * Adds a stroke, and returns its ack. All attempts have the same op, so the stroke is drawn once.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value. Undefined for a stroke that only removes others.
   * @param {{removes?: Record<string, number[][]>, replace?: boolean, client?: string, op?: number, retry?: boolean}} [options] Without
   *   `op` it is random. To repeat a publish safely after an error or a crash, pass your own, and `retry: true` with the repetition.
   *   With `data` and `removes`, the stroke is a new version of the removed shape, unless `replace` is false.
   * @returns {Promise<{channel: string, origin: string, seq: number, ts: number, copies: number, duplicate?: true}
   *   | {channel: string, removed: true, origin?: undefined, seq?: undefined}>}
   */
  async publish(channel, data, options) {
    const {
      removes,
      replace = true,
      client = 'backend',
      op,
      retry,
    } = optionsOf(calls.PUBLISH, options, calls.RECEIVED);
    if (retry && op === undefined) throw new TypeError('retry needs the op of the first attempt');
    const drawn = op ?? (Number(randomBytes(8).readBigUInt64BE() >> 11n) || 1);
    const isVersion = replace && data !== undefined && removes !== undefined;
    // The caller may change `data` between two attempts.
    const members = jsonOf({ client, op: drawn, data, removes, replace: isVersion || undefined }).slice(1);
    const post = (/** @type {(isRepeat: boolean) => boolean} */ retryOf) =>
      this.#nodes.call(`${channelPath(channel)}/strokes`, {
        method: 'POST',
        retryMs: this.#retryMs,
        body: (isRepeat) => `{"retry":${retryOf(isRepeat)},${members}`,
      });
    let isRetry = retry;
    // With `retry` the node asks its peers for the op, so even an undeclared repetition is drawn once.
    const ack = await post((isRepeat) => (isRetry ||= isRepeat) || op !== undefined);
    if (!ack.removed || isRetry || op === undefined) return ack;
    // A version of a permanently removed shape is `removed` too. Without `retry`, the node tells the two apart.
    if (data !== undefined && removes !== undefined) return post(() => false);
    const remedy = 'Use a new op or client, or pass retry: true with a repetition';
    throw new CallError('op_reused', `op ${op} of this client was used for a stroke that was removed. ${remedy}`, 409);
  }

  /**
   * All strokes of a drawing, or those after a cursor.
   *
   * @param {string} channel
   * @param {{cursor?: Record<string, number>, last?: number, before?: string | null, partial?: boolean}} [options] `last`: only this
   *   number of the newest visible strokes, in painting order. A cursor overrides it. `before`, with `last`: scrolls back from the
   *   `before` of an earlier result. The result's `cursor` and `version` are empty. `partial`: an incomplete read is no error.
   * @returns {Promise<import('./reads.js').History>}
   */
  async history(channel, options) {
    const given = optionsOf(calls.HISTORY, options);
    return readHistory(this.#nodes, channel, { ...given, retryMs: this.#retryMs });
  }

  /**
   * A document of Yjs.
   *
   * @param {string} room
   * @param {{version?: string, partial?: boolean}} [options] `version`: that of the caller's copy. `partial`: as for `history()`.
   * @returns {Promise<import('./reads.js').Document>}
   */
  async document(room, options) {
    const given = optionsOf(calls.DOCUMENT, options);
    return readDocument(this.#nodes, documentPath(room), { ...given, retryMs: this.#retryMs });
  }

  /**
   * All drawings, by name.
   *
   * @param {string} [prefix]
   * @param {...unknown} surplus
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  channels(prefix = '', ...surplus) {
    refuseSurplus('channels()', surplus);
    return readList(this.#nodes, '/channels', { prefix, retryMs: this.#retryMs });
  }

  /**
   * All documents.
   *
   * @param {string} [prefix]
   * @param {...unknown} surplus
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  documents(prefix = '', ...surplus) {
    refuseSurplus('documents()', surplus);
    return readList(this.#nodes, '/documents', { prefix, retryMs: this.#retryMs });
  }

  /**
   * @param {{channel?: string, room?: string, user?: string}} [filter]
   * @returns {Promise<{connections: Connection[], total: number, complete: boolean}>} With up to 200 connections.
   */
  async connections(filter) {
    const given = optionsOf(calls.CONNECTIONS, filter);
    return this.#nodes.call(withQuery('/connections', given), { retryMs: this.#retryMs });
  }

  /**
   * Ends the tokens of a user, or those with an id, that were issued before `before`. A revocation never ends.
   *
   * `iat` has whole seconds. So without `before` it is the next whole second, and the call returns when that has begun: all earlier
   * tokens are revoked, and new ones are valid.
   *
   * @param {{sub?: string, jti?: string, before?: Date | number, until?: Date | number}} tokens A number is in
   *   milliseconds since 1970. `until` has no effect.
   * @param {...unknown} surplus
   * @returns {Promise<{sub?: string, jti?: string, before: string, until: string, copies: number}>}
   */
  async revoke(tokens, ...surplus) {
    refuseSurplus('revoke()', surplus);
    const { sub, jti, until, before } = optionsOf(calls.REVOKE, tokens);
    if ((sub === undefined) === (jti === undefined)) throw new TypeError('revoke() needs either sub or jti');
    const nextSecond = (Math.floor(Date.now() / 1000) + 1) * 1000;
    const body = JSON.stringify({ sub, jti, before: new Date(before ?? nextSecond), until });
    const answer = await this.#nodes.call('/revocations', { method: 'POST', retryMs: this.#retryMs, body: () => body });
    while (!before && Date.now() < nextSecond) await sleep(nextSecond - Date.now());
    return answer;
  }

  /**
   * Deletes a drawing or a document permanently. Its name can never be used again.
   *
   * @param {string | {room: string}} name A channel, or a room.
   * @param {...unknown} surplus
   * @returns {Promise<void>}
   */
  async delete(name, ...surplus) {
    refuseSurplus('delete()', surplus);
    const path = typeof name === 'string' ? channelPath(name) : documentPath(optionsOf(calls.DELETE, name).room);
    await this.#nodes.call(path, { method: 'DELETE', retryMs: this.#retryMs });
  }

  /**
   * Freezes a drawing or a document: until unfreeze(), only callers with `admin` on it change it.
   *
   * @param {string | {room: string}} name A channel, or a room.
   * @returns {Promise<void>}
   */
  async freeze(name) {
    await this.#post(name, 'freeze');
  }

  /** @param {string | {room: string}} name @returns {Promise<void>} */
  async unfreeze(name) {
    await this.#post(name, 'unfreeze');
  }

  /** @param {string | {room: string}} name @param {string} action */
  #post(name, action) {
    const channel = typeof name === 'string' ? name : name?.room && channelOfRoom(name.room);
    return this.#nodes.call(`${channelPath(channel)}/${action}`, { method: 'POST', retryMs: this.#retryMs });
  }

  /**
   * Keeps a store equal to the cluster. The process may be killed at any moment. Rejects if the nodes refuse the feed, for example
   * for a wrong token.
   *
   * @param {import('./rows.js').Store} store
   * @param {import('./reader.js').FollowOptions} [options]
   * @returns {Promise<void>}
   */
  async follow(store, options) {
    return new Reader(this.#nodes, store, options).run();
  }
}
