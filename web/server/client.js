import { createHmac, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { channelPath, documentPath, withQuery } from './names.js';
import { Nodes } from './nodes.js';
import { Reader } from './reader.js';
import { readDocument, readHistory, readList } from './reads.js';

/**
 * @typedef {object} Options
 * @property {string} [secret] The text of an HS256 `secret_file`. The client signs its own tokens with it, and those of `token()`.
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

/** @param {string} name @param {Date | number} value */
function timeOf(name, value) {
  const time = new Date(value);
  if (Number.isNaN(time.getTime())) throw new TypeError(`${name} must be a Date, or milliseconds since 1970`);
  return time.toISOString();
}

/** The calls of a back end. A call that fails at one node is repeated at the others, and at last rejects with a CallError. */
export class Client {
  #nodes;
  #secret;
  #keyId;
  #audience;
  #retryMs;

  /**
   * @param {string | string[]} nodes The client addresses of some nodes, or of a load balancer.
   * @param {Options} [options]
   */
  constructor(nodes, { secret, keyId, audience = 'inkmesh', token, timeoutMs = 20_000, retryMs = 30_000, ca } = {}) {
    this.#secret = secret?.trim();
    if (this.#secret !== undefined && Buffer.byteLength(this.#secret) < 32)
      throw new TypeError('the secret must have at least 32 bytes: pass the text of the file, not its name');
    this.#keyId = keyId;
    this.#audience = audience;
    this.#retryMs = retryMs;
    const ownToken = async () => {
      if (token !== undefined) return typeof token === 'function' ? token() : token.trim();
      return this.#secret && this.token({ sub: 'inkmesh:backend', channels: { '*': 'admin' }, ttlS: 600 });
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
   * @returns {string}
   */
  token({ ttlS = 3600, ...claims }) {
    if (!this.#secret) throw new TypeError('token() needs a client with a secret');
    if (!claims.channels && !claims.rooms)
      throw new TypeError("a token needs channels or rooms, as in token({ sub: 'u42', channels: { a: 'write' } })");
    const now = Math.floor(Date.now() / 1000);
    const signed = [
      { alg: 'HS256', typ: 'JWT', kid: this.#keyId },
      { aud: this.#audience, iat: now, exp: now + ttlS, ...claims },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    return `${signed}.${createHmac('sha256', this.#secret).update(signed).digest('base64url')}`;
  }

  /**
   * Adds a stroke, and returns its ack. All attempts have the same op, so the stroke is drawn once.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value. Undefined for a stroke that only removes others.
   * @param {{removes?: Record<string, number[][]>, client?: string, op?: number}} [options] Without `op` it is random. Pass your
   *   own to repeat a publish safely after an error or a crash.
   * @returns {Promise<{channel: string, origin: string, seq: number, ts: number, copies: number, duplicate?: true}
   *   | {channel: string, removed: true, origin?: undefined, seq?: undefined}>}
   */
  async publish(channel, data, { removes, client = 'backend', op } = {}) {
    const drawn = op ?? (Number(randomBytes(8).readBigUInt64BE() >> 11n) || 1);
    // The caller may change `data` between two attempts.
    const members = JSON.stringify({ client, op: drawn, data, removes }).slice(1);
    return this.#nodes.call(`${channelPath(channel)}/strokes`, {
      method: 'POST',
      retryMs: this.#retryMs,
      body: (isRepeat) => `{"retry":${isRepeat || op !== undefined},${members}`,
    });
  }

  /**
   * All strokes of a drawing, or those after a cursor.
   *
   * @param {string} channel
   * @param {{cursor?: Record<string, number>, partial?: boolean}} [options] `partial`: an incomplete read is no error.
   * @returns {Promise<import('./reads.js').History>}
   */
  history(channel, options) {
    return readHistory(this.#nodes, channel, { ...options, retryMs: this.#retryMs });
  }

  /**
   * A document of Yjs.
   *
   * @param {string} room
   * @param {{version?: string, partial?: boolean}} [options] `version`: that of the caller's copy. `partial`: as for `history()`.
   * @returns {Promise<import('./reads.js').Document>}
   */
  async document(room, options) {
    return readDocument(this.#nodes, documentPath(room), { ...options, retryMs: this.#retryMs });
  }

  /**
   * All drawings, by name.
   *
   * @param {string} [prefix]
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  channels(prefix = '') {
    return readList(this.#nodes, '/channels', { prefix, retryMs: this.#retryMs });
  }

  /**
   * All documents.
   *
   * @param {string} [prefix]
   * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
   */
  documents(prefix = '') {
    return readList(this.#nodes, '/documents', { prefix, retryMs: this.#retryMs });
  }

  /**
   * @param {{channel?: string, room?: string, user?: string}} [filter]
   * @returns {Promise<{connections: Connection[], total: number, complete: boolean}>} With up to 200 connections.
   */
  async connections(filter = {}) {
    if (Object.values(filter).includes('')) throw new TypeError('a filter of connections must not be empty');
    return this.#nodes.call(withQuery('/connections', filter), { retryMs: this.#retryMs });
  }

  /**
   * Ends the tokens of a user, or those with an id, that were issued before `before`. `until`: when the last of them expires.
   *
   * `iat` has whole seconds. So without `before` it is the next whole second, and the call returns when that has begun: all earlier
   * tokens are revoked, and new ones are valid.
   *
   * @param {{sub?: string, jti?: string, until: Date | number, before?: Date | number}} tokens A number is in
   *   milliseconds since 1970.
   * @returns {Promise<{sub?: string, jti?: string, before: string, until: string, copies: number}>}
   */
  async revoke({ sub, jti, until, before }) {
    if ((sub === undefined) === (jti === undefined)) throw new TypeError('revoke() needs either sub or jti');
    const nextSecond = (Math.floor(Date.now() / 1000) + 1) * 1000;
    const body = JSON.stringify({
      sub,
      jti,
      before: timeOf('before', before ?? nextSecond),
      until: timeOf('until', until),
    });
    const answer = await this.#nodes.call('/revocations', { method: 'POST', retryMs: this.#retryMs, body: () => body });
    while (!before && Date.now() < nextSecond) await sleep(nextSecond - Date.now());
    return answer;
  }

  /**
   * Deletes a drawing or a document permanently. Its name can never be used again.
   *
   * @param {string | {room: string}} name A channel, or a room.
   * @returns {Promise<void>}
   */
  async delete(name) {
    const path = typeof name === 'string' ? channelPath(name) : documentPath(name.room);
    await this.#nodes.call(path, { method: 'DELETE', retryMs: this.#retryMs });
  }

  /**
   * Keeps a store equal to the cluster. The process may be killed at any moment. Rejects if the nodes refuse the feed, for example
   * for a wrong token.
   *
   * @param {import('./rows.js').Store} store
   * @param {import('./reader.js').FollowOptions} [options]
   * @returns {Promise<void>}
   */
  follow(store, options = {}) {
    return new Reader(this.#nodes, store, options).run();
  }
}
