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
    /**
     * @param {string | string[]} nodes The client addresses of some nodes, or of a load balancer.
     * @param {Options} [options]
     */
    constructor(nodes: string | string[], options?: Options);
    /** Closes the connections. A later call opens another one. */
    close(): void;
    /**
     * Signs a token for a user or a link. `ttlS`: how long it is valid, by default an hour.
     *
     * @param {{sub?: string, channels?: Rights, rooms?: Rights, ttlS?: number, name?: string, color?: string, jti?: string}} claims
     * @param {...unknown} surplus
     * @returns {string}
     */
    token(claims: {
        sub?: string;
        channels?: Rights;
        rooms?: Rights;
        ttlS?: number;
        name?: string;
        color?: string;
        jti?: string;
    }, ...surplus: unknown[]): string;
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
    publish(channel: string, data: unknown, options?: {
        removes?: Record<string, number[][]>;
        client?: string;
        op?: number;
    }): Promise<{
        channel: string;
        origin: string;
        seq: number;
        ts: number;
        copies: number;
        duplicate?: true;
    } | {
        channel: string;
        removed: true;
        origin?: undefined;
        seq?: undefined;
    }>;
    /**
     * All strokes of a drawing, or those after a cursor.
     *
     * @param {string} channel
     * @param {{cursor?: Record<string, number>, last?: number, before?: string | null, partial?: boolean}} [options] `last`: only this
     *   number of the newest visible strokes, in painting order. A cursor overrides it. `before`, with `last`: scrolls back from the
     *   `before` of an earlier result. The result's `cursor` and `version` are empty. `partial`: an incomplete read is no error.
     * @returns {Promise<import('./reads.js').History>}
     */
    history(channel: string, options?: {
        cursor?: Record<string, number>;
        last?: number;
        before?: string | null;
        partial?: boolean;
    }): Promise<import("./reads.js").History>;
    /**
     * A document of Yjs.
     *
     * @param {string} room
     * @param {{version?: string, partial?: boolean}} [options] `version`: that of the caller's copy. `partial`: as for `history()`.
     * @returns {Promise<import('./reads.js').Document>}
     */
    document(room: string, options?: {
        version?: string;
        partial?: boolean;
    }): Promise<import("./reads.js").Document>;
    /**
     * All drawings, by name.
     *
     * @param {string} [prefix]
     * @param {...unknown} surplus
     * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
     */
    channels(prefix?: string, ...surplus: unknown[]): AsyncGenerator<import("./reads.js").Entry, void>;
    /**
     * All documents.
     *
     * @param {string} [prefix]
     * @param {...unknown} surplus
     * @returns {AsyncGenerator<import('./reads.js').Entry, void>}
     */
    documents(prefix?: string, ...surplus: unknown[]): AsyncGenerator<import("./reads.js").Entry, void>;
    /**
     * @param {{channel?: string, room?: string, user?: string}} [filter]
     * @returns {Promise<{connections: Connection[], total: number, complete: boolean}>} With up to 200 connections.
     */
    connections(filter?: {
        channel?: string;
        room?: string;
        user?: string;
    }): Promise<{
        connections: Connection[];
        total: number;
        complete: boolean;
    }>;
    /**
     * Ends the tokens of a user, or those with an id, that were issued before `before`. `until`: when the last of them expires.
     *
     * `iat` has whole seconds. So without `before` it is the next whole second, and the call returns when that has begun: all earlier
     * tokens are revoked, and new ones are valid.
     *
     * @param {{sub?: string, jti?: string, until: Date | number, before?: Date | number}} tokens A number is in
     *   milliseconds since 1970.
     * @param {...unknown} surplus
     * @returns {Promise<{sub?: string, jti?: string, before: string, until: string, copies: number}>}
     */
    revoke(tokens: {
        sub?: string;
        jti?: string;
        until: Date | number;
        before?: Date | number;
    }, ...surplus: unknown[]): Promise<{
        sub?: string;
        jti?: string;
        before: string;
        until: string;
        copies: number;
    }>;
    /**
     * Deletes a drawing or a document permanently. Its name can never be used again.
     *
     * @param {string | {room: string}} name A channel, or a room.
     * @param {...unknown} surplus
     * @returns {Promise<void>}
     */
    delete(name: string | {
        room: string;
    }, ...surplus: unknown[]): Promise<void>;
    /**
     * Keeps a store equal to the cluster. The process may be killed at any moment. Rejects if the nodes refuse the feed, for example
     * for a wrong token.
     *
     * @param {import('./rows.js').Store} store
     * @param {import('./reader.js').FollowOptions} [options]
     * @returns {Promise<void>}
     */
    follow(store: import("./rows.js").Store, options?: import("./reader.js").FollowOptions): Promise<void>;
    #private;
}
export type Options = {
    /**
     * The content of an HS256 `secret_file`. The client signs its own tokens with it, and those of `token()`.
     */
    secret?: string | Uint8Array;
    /**
     * The `id` of that key.
     */
    keyId?: string;
    /**
     * `auth.audience` of the cluster.
     */
    audience?: string;
    /**
     * In place of `secret`: a token with `admin` on `*`, or a function
     * that returns a valid one.
     */
    token?: string | (() => string | Promise<string>);
    /**
     * How long a node may be silent: 20,000.
     */
    timeoutMs?: number;
    /**
     * No further round of attempts begins after this time: 30,000.
     */
    retryMs?: number;
    /**
     * For https: the PEM of a certificate authority of your own.
     */
    ca?: string;
};
export type Rights = Record<string, "read" | "write" | "admin">;
export type Connection = {
    node: string;
    client: string;
    user?: string;
    open: {
        channel: string;
        room?: string | null;
    }[];
    open_count: number;
};
