import { createHash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isBytes, jsonOf, optionsOf, refuse, refuseSurplus } from './arguments.js';
import * as calls from './calls.js';
import { channelOfRoom, channelPath, documentPath, part, withQuery } from './names.js';
import { CallError, Nodes, objectOf } from './nodes.js';
import { Reader } from './reader.js';
import { checkComplete, historyOf, readDocument, readList, readPages } from './reads.js';
import { Step, ignoreMissing, shapesOf } from './shapes.js';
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
/**
 * @typedef {{channel: string, op: number} & ({origin: string, seq: number, ts: number, copies: number, duplicate?: true, removed?: undefined}
 *   | {removed: true, origin?: undefined, seq?: undefined})} Ack
 */
/** @typedef {{removes?: Record<string, number[][]>, replace?: boolean, client?: string, op?: number, retry?: boolean}} PublishOptions */
/** @typedef {import('./reads.js').History} History */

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

  /** @param {string} target @param {Omit<import('./nodes.js').Call, 'retryMs'>} [call] */
  #call(target, call) {
    return this.#nodes.call(target, { retryMs: this.#retryMs, ...call });
  }

  /**
   * The shapes of a drawing by id, in the order of their creation.
   *
   * @template [T=any]
   * @param {string} channel
   * @param {{partial?: boolean}} [options] As for `history()`.
   * @returns {Promise<Map<string, T>>}
   */
  async shapes(channel, options) {
    const { shapes } = await this.#readShapes(channel, '', options);
    return new Map(shapes.map(({ id, fields }) => [id, fields]));
  }

  /** @template [T=any] @param {string} channel @param {string} id @param {{partial?: boolean}} [options] @returns {Promise<T | undefined>} */
  async shape(channel, id, options) {
    return this.#readShapes(channel, `/${part(id, 'an id')}`, options).then(({ fields }) => fields, ignoreMissing);
  }

  /** @param {string} channel @param {string} path @param {object} [options] */
  #readShapes(channel, path, options) {
    const { partial } = optionsOf(calls.SHAPES, options);
    return this.#call(`${channelPath(channel)}/shapes${path}`, {
      read: (answer) => checkComplete(shapesOf(answer), partial),
    });
  }

  /**
   * Creates a shape, or makes it have exactly these fields.
   *
   * @param {string} channel
   * @param {string} id
   * @param {object} fields
   * @param {...never} surplus
   */
  setShape(channel, id, fields, ...surplus) {
    return this.batch(channel, (step) => step.setShape(id, fields, ...surplus));
  }

  /**
   * Changes some fields. `undefined` removes one.
   *
   * @param {string} channel
   * @param {string} id
   * @param {object} fields
   * @param {...never} surplus
   * @returns {Promise<boolean>} False if there is no such shape.
   */
  async updateShape(channel, id, fields, ...surplus) {
    const stored = this.batch(channel, (step) => step.updateShape(id, fields, ...surplus));
    return (await stored.then(() => true, ignoreMissing)) ?? false;
  }

  /** @param {string} channel @param {string} id @param {...never} surplus */
  deleteShape(channel, id, ...surplus) {
    return this.batch(channel, (step) => step.deleteShape(id, ...surplus));
  }

  /**
   * Makes up to 10,000 changes as one step. If a shape to update is missing, it changes nothing and rejects with `not_found`.
   *
   * @template [T=any]
   * @param {string} channel
   * @param {(step: Step<T>) => unknown} change
   * @param {...never} surplus
   * @returns {Promise<void>}
   */
  async batch(channel, change, ...surplus) {
    refuseSurplus('batch()', surplus, 'a channel and a function');
    const step = new Step();
    await change(step);
    const body = `{"changes":[${step._changes}]}`;
    await this.#call(`${channelPath(channel)}/shapes`, { method: 'POST', body: () => body, read: shapesOf });
  }

  /**
   * Adds a stroke. Await the result, or its `acked` as in the browser. All attempts have the same op, so the stroke is drawn once.
   *
   * @param {string} channel
   * @param {unknown} data Any JSON value. Undefined for a stroke that only removes others.
   * @param {PublishOptions} [options] Without
   *   `op` it is random. To repeat a publish safely after an error or a crash, pass your own, and `retry: true` with the repetition.
   *   With `data` and `removes`, the stroke is a new version of the removed shape, unless `replace` is false.
   * @returns {Promise<Ack> & {op: number, acked: Promise<Ack>}}
   */
  publish(channel, data, options) {
    const op = options?.op ?? (Number(randomBytes(8).readBigUInt64BE() >> 11n) || 1);
    const acked = this.#publish(channel, data, op, options).then((ack) => ({ ...ack, op }));
    return Object.assign(acked, { op, acked });
  }

  /** @param {string} channel @param {unknown} data @param {number} drawn The op. @param {PublishOptions} [options] */
  async #publish(channel, data, drawn, options) {
    const {
      removes,
      replace = true,
      client = 'backend',
      op,
      retry,
    } = optionsOf(calls.PUBLISH, options, calls.RECEIVED);
    if (retry && op === undefined) throw new TypeError('retry needs the op of the first attempt');
    const isVersion = replace && data !== undefined && removes !== undefined;
    // The caller may change `data` between two attempts.
    const members = jsonOf({ client, op: drawn, data, removes, replace: isVersion || undefined }).slice(1);
    const post = (/** @type {(isRepeat: boolean) => boolean} */ retryOf) =>
      this.#call(`${channelPath(channel)}/strokes`, {
        method: 'POST',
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
   * Sends a signal to the channel's subscribers. Signals are never stored and may be lost.
   *
   * @param {string} channel
   * @param {unknown} data
   * @param {string} [key] While signals wait, the latest one with this key replaces the others.
   * @param {...never} surplus
   */
  async signal(channel, data, key, ...surplus) {
    refuseSurplus('signal()', surplus, 'a channel, data and a key');
    const body = jsonOf({ client: 'backend', data, key });
    await this.#call(`${channelPath(channel)}/signals`, { method: 'POST', body: () => body });
  }

  /**
   * Stores a file with the drawing.
   *
   * @param {string} channel
   * @param {Blob | Uint8Array} blob
   * @param {...never} surplus
   * @returns {Promise<string>} Its SHA-256.
   */
  async upload(channel, blob, ...surplus) {
    refuseSurplus('upload()', surplus, 'a channel and a file, which can be a Blob with a type');
    if (!isBytes(blob) && !blob?.arrayBuffer) refuse('a file', 'a Blob or a Buffer');
    const bytes = isBytes(blob) ? Buffer.from(blob) : Buffer.from(await blob.arrayBuffer());
    const headers = { 'content-type': (!isBytes(blob) && blob.type) || 'application/octet-stream' };
    return (await this.#call(`${channelPath(channel)}/files`, { method: 'POST', headers, body: () => bytes })).file;
  }

  /** @param {string} channel @param {string} hash From upload(). @returns {Promise<Blob>} */
  async download(channel, hash) {
    return this.#call(`${channelPath(channel)}/files/${part(hash, 'a hash')}`, {
      read(answer) {
        if (answer.status !== 200) objectOf(answer);
        if (createHash('sha256').update(answer.body).digest('hex') !== hash)
          throw new CallError('bad_answer', 'the bytes of the file have another hash');
        return new Blob([new Uint8Array(answer.body)], { type: String(answer.headers['content-type']) });
      },
    });
  }

  /**
   * All strokes of a drawing, or those after a cursor. `for await` reads them page by page as in the browser, and `await` reads all.
   *
   * @param {string} channel
   * @param {Partial<Omit<import('./reads.js').HistoryOptions, 'retryMs'>>} [options] `last`, `before`: as for `page()`. A cursor overrides
   *   `last`. `removed`: with the removed strokes that nodes still keep. `partial`: an incomplete read is no error.
   * @returns {import('./reads.js').Pages & Pick<Promise<History>, 'then' | 'catch' | 'finally'>}
   */
  history(channel, options) {
    const pages = this.#pages(channel, options);
    let whole;
    const read = () => (whole ??= historyOf(pages));
    return Object.assign(pages, {
      then: (resolved, rejected) => read().then(resolved, rejected),
      catch: (rejected) => read().catch(rejected),
      finally: (ended) => read().finally(ended),
    });
  }

  /**
   * The newest `last` visible strokes in painting order, or those before the `before` of an earlier result. Only the newest come with a
   * `cursor` and `version`.
   *
   * @param {string} channel
   * @param {{last: number, before?: string | null, partial?: boolean}} options
   * @returns {Promise<History>}
   */
  async page(channel, options) {
    if (optionsOf(calls.PAGE, options).last === undefined) refuse('last', 'a number of strokes');
    return this.history(channel, options);
  }

  /** @param {string} channel @param {object} [options] @returns {import('./reads.js').Pages} */
  async *#pages(channel, options) {
    return yield* readPages(this.#nodes, channel, { ...optionsOf(calls.HISTORY, options), retryMs: this.#retryMs });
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
    return this.#call(withQuery('/connections', given));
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
    const answer = await this.#call('/revocations', { method: 'POST', body: () => body });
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
  async deleteChannel(name, ...surplus) {
    refuseSurplus('deleteChannel()', surplus);
    const path = typeof name === 'string' ? channelPath(name) : documentPath(optionsOf(calls.ROOM, name).room);
    await this.#call(path, { method: 'DELETE' });
  }

  /**
   * Freezes a drawing or a document: until unfreeze(), only callers with `admin` on it change it.
   *
   * @param {string | {room: string}} name A channel, or a room.
   * @param {...never} surplus
   * @returns {Promise<void>}
   */
  async freeze(name, ...surplus) {
    refuseSurplus('freeze()', surplus);
    await this.#post(name, 'freeze');
  }

  /** @param {string | {room: string}} name @param {...never} surplus @returns {Promise<void>} */
  async unfreeze(name, ...surplus) {
    refuseSurplus('unfreeze()', surplus);
    await this.#post(name, 'unfreeze');
  }

  /** @param {string | {room: string}} name @param {string} action */
  #post(name, action) {
    const channel = typeof name === 'string' ? name : optionsOf(calls.ROOM, name).room && channelOfRoom(name.room);
    return this.#call(`${channelPath(channel)}/${action}`, { method: 'POST' });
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
