/**
 * @typedef {import('./outbox.js').Entry} Publish
 * @typedef {object} ClientEvents
 * @property {[state: InkmeshClient['state']]} state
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
 *   - `copy_failed`(Error): the browser cannot keep the copy of the drawing that open() has opened.
 *   - `hidden`(): the page is hidden and may end now, or the client is closed.
 *   - `violation`(object): a node broke a promise of the protocol.
 */
export class InkmeshClient extends Emitter<ClientEvents> {
    /**
     * @param {object} options
     * @param {string} [options.discover] The HTTP address of a node, "http://127.0.0.1:8081". The client connects to it first
     *     and asks it for the other nodes. Either `urls` or `discover` is required.
     * @param {string[]} [options.urls] WebSocket addresses of nodes: "ws://127.0.0.1:8081/ws".
     * @param {boolean} [options.stay] Use only the first address. For clusters behind a load balancer.
     * @param {string} [options.client] This client's name, 1 to 52 of A-Z a-z 0-9 _ . : -. Two clients must never use a name
     *     at the same time. A random name by default.
     * @param {string} [options.name] The name of the person, for presence. With tokens, the token's name counts.
     * @param {string} [options.color] The person's colour, `#rrggbb`.
     * @param {string | (() => string | undefined | Promise<string | undefined>)} [options.token] A function is called before a
     *     token is needed, and again before it expires.
     * @param {new (url: string, protocols?: string[]) => any} [options.WebSocket]
     * @param {typeof globalThis.fetch} [options.fetch]
     * @param {boolean} [options.fallback] Whether to use HTTP while WebSockets are blocked. By default it is on, unless `WebSocket` is a
     *     subclass or a wrapper, which HTTP would bypass.
     * @param {import('./storage.js').Storage} [options.storage] Keeps waiting publishes over a reload of the page.
     * @param {number} [options.dataBytesMax] The largest `data` as JSON, for a layer that makes it larger.
     * @param {import('./clock.js').Clock} [options.clock]
     */
    constructor({ urls, discover, stay, client, name, color, token, WebSocket, fetch, fallback, storage, dataBytesMax, clock, }: {
        discover?: string;
        urls?: string[];
        stay?: boolean;
        client?: string;
        name?: string;
        color?: string;
        token?: string | (() => string | undefined | Promise<string | undefined>);
        WebSocket?: new (url: string, protocols?: string[]) => any;
        fetch?: typeof globalThis.fetch;
        fallback?: boolean;
        storage?: import("./storage.js").Storage;
        dataBytesMax?: number;
        clock?: import("./clock.js").Clock;
    });
    /** This client's name on strokes, signals and presence. With access control, a node makes it longer. */
    client: string;
    /** The most bytes of `data` as JSON. */
    dataBytesMax: number;
    /** @internal The given name of the client. */
    _name: string;
    /** @internal */
    _clock: import("./clock.js").Clock;
    /** @internal */
    _fetch: typeof fetch;
    /** @internal */
    _storage: import("./storage.js").Storage;
    /** @internal */
    _WebSocket: new (url: string, protocols?: string[]) => any;
    /** @internal */
    _nodes: NodeList;
    /** @internal */
    _connection: Connection;
    /** @internal */
    _fallback: Fallback;
    /** @internal */
    _token: TokenSource;
    /** @internal */
    _outbox: Outbox;
    /** Resolves when the waiting publishes of an earlier page with this client name are loaded. @type {Promise<void>} */
    ready: Promise<void>;
    /**
     * `waiting`: the number of publishes without an acknowledgement, with those of a closed tab that open() sends. `unkept`: how many of them are not in the storage either, so that
     * they would be lost if the page ended now. `trouble`: the error code for which a node delayed a
     * publish; undefined after the next acknowledgement. `reason`: why there has been no connection for some seconds, or, in the phase
     * `refused`, why access was refused. `transport`: `http` while WebSockets are blocked. Then signals cannot be sent, and presence is empty.
     * `full`: the channels whose additions wait for room. `limit` is the drawing's size limit in bytes. Without it, the node's store is full.
     *
     * @returns {{phase: import('./connection.js').Phase, node?: string, url?: string, failures: number, waiting: number,
     *     unkept: number, trouble?: string, full: {channel: string, limit?: number}[], reason?: string, transport: 'websocket' | 'http'}}
     */
    get state(): {
        phase: import("./connection.js").Phase;
        node?: string;
        url?: string;
        failures: number;
        waiting: number;
        unkept: number;
        trouble?: string;
        full: {
            channel: string;
            limit?: number;
        }[];
        reason?: string;
        transport: "websocket" | "http";
    };
    /** Publishes without an acknowledgement, in the order in which they are sent. */
    get waiting(): import("./outbox.js").Entry[];
    /** The known nodes. @returns {readonly import('./node_list.js').NodeEntry[]} */
    get nodes(): readonly import("./node_list.js").NodeEntry[];
    /**
     * Opens a channel. Each call returns a new subscription with its own start, which its close() ends. Without `cursor`, `since`, `last` and
     * `live`, all strokes arrive.
     *
     * @param {string} channel
     * @param {object} [options]
     * @param {Record<string, number>} [options.cursor] The strokes that are here already. Only those after them arrive.
     * @param {number} [options.since] Only strokes from this timestamp on, in microseconds since 1970.
     * @param {number} [options.last] Start at the newest strokes: this many, from 0 to 10,000. More may arrive, and a node of 0.4.0 sends all.
     * @param {boolean} [options.live] Only new strokes.
     * @param {boolean} [options.presence] Emit `presence` events, in all subscriptions of the channel.
     * @returns {Subscription}
     * @throws {InkmeshError} `bad_channel`
     */
    subscribe(channel: string, options?: {
        cursor?: Record<string, number>;
        since?: number;
        last?: number;
        live?: boolean;
        presence?: boolean;
    }): Subscription;
    /**
     * Closes all subscriptions of a channel, also those of Editors. To close only one, call its close().
     *
     * @param {string} channel
     */
    unsubscribe(channel: string): void;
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
     * @returns {{op: number, acked: Promise<{channel: string, op: number, origin?: string, seq?: number, ts?: number,
     *     copies?: number, duplicate?: boolean, removed?: boolean}>}}
     * @throws {InkmeshError} `too_large`, `bad_message`, `bad_channel`
     */
    publish(channel: string, data: unknown, { removes }?: {
        removes?: import("./number_ranges.js").Removes;
    }): {
        op: number;
        acked: Promise<{
            channel: string;
            op: number;
            origin?: string;
            seq?: number;
            ts?: number;
            copies?: number;
            duplicate?: boolean;
            removed?: boolean;
        }>;
    };
    /**
     * Takes back a publish that has no acknowledgement yet. If a node may have stored it, its stroke is removed as soon as its
     * number is known, also after a reload of the page.
     *
     * @param {number} op
     * @returns {boolean} False if the publish is not waiting any more. Then remove its stroke by its number.
     */
    cancel(op: number): boolean;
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
    signal(channel: string, data: unknown, key?: string): boolean;
    /**
     * Changes the name and the colour that others see in presence. Nodes learn them from a new connection.
     *
     * @param {{name?: string, color?: string}} look
     */
    rename({ name, color }: {
        name?: string;
        color?: string;
    }): void;
    /**
     * Connects now, without waiting for the next attempt. In a browser, the client does this by itself when the network or the
     * page is back.
     */
    hurry(): void;
    /**
     * Uses another token, for example after a login. The connection stays open, unless the token is that of another person.
     *
     * @param {string | (() => string | undefined | Promise<string | undefined>)} [token]
     */
    setToken(token?: string | (() => string | undefined | Promise<string | undefined>)): void;
    /** Connects again, after close() or after nodes have refused the token. */
    connect(): void;
    /** Ends the connection. Waiting publishes stay in the storage. */
    close(): void;
    /**
     * Deletes a channel with all its strokes, for everybody and for ever. Its name cannot be used again.
     *
     * @param {string} channel
     * @returns {Promise<void>}
     */
    deleteChannel(channel: string): Promise<void>;
    /**
     * Stores a file, such as an image, with the drawing.
     *
     * @param {string} channel
     * @param {Blob} blob
     * @returns {Promise<string>} Its SHA-256 in hex, for download().
     */
    upload(channel: string, blob: Blob): Promise<string>;
    /**
     * @param {string} channel
     * @param {string} hash From upload().
     * @returns {Promise<Blob>}
     */
    download(channel: string, hash: string): Promise<Blob>;
    /**
     * Reads the stored strokes of a channel, page by page, without opening it.
     *
     * @param {string} channel
     * @param {Record<string, number> | {removed?: boolean, cursor?: Record<string, number>, last?: number}} [after] A cursor: only strokes
     *     after it. With `removed`, removed strokes and their removals, too, for as long as nodes keep them. `last` is as for subscribe().
     * @returns {AsyncGenerator<import('./drawing.js').Stroke[], any>} Pages of up to 1,000 strokes, in the form of the event
     *     `strokes`. At the end it returns `{complete}`, which is false if strokes may be missing.
     */
    history(channel: string, after?: Record<string, number> | {
        removed?: boolean;
        cursor?: Record<string, number>;
        last?: number;
    }): AsyncGenerator<import("./drawing.js").Stroke[], any>;
    /**
     * Reads a channel backwards, as a chat does: its newest strokes, or with `before` those before an earlier result.
     *
     * @param {string} channel
     * @param {{last: number, before?: string | null}} options `last`: the number of strokes, from 0 to 10,000.
     * @returns {Promise<{strokes: import('./drawing.js').DrawnStroke[], before: string | null, complete: boolean,
     *     cursor?: Record<string, number>}>} The visible strokes in painting order. `before` is null if there are no earlier ones.
     *     Only the newest page has a `cursor`, for subscribe().
     */
    page(channel: string, { last, before }: {
        last: number;
        before?: string | null;
    }): Promise<{
        strokes: import("./drawing.js").DrawnStroke[];
        before: string | null;
        complete: boolean;
        cursor?: Record<string, number>;
    }>;
    /** @internal Another part of `state` than the phase changed. */
    _changed(): void;
    /** @internal Large messages or files are on their way. */
    get _isLoading(): boolean;
    /** @internal The message for a new connection. Rejects if there is no token, after the application has been told. */
    _hello(): Promise<{
        token: string;
        name: string;
        color: string;
        type: string;
        client: string;
    }>;
    /** @internal The phase of the connection changed, or it continues on another socket. */
    _phaseChanged(): void;
    /** @internal A new token may allow more than the last one. */
    _askRefused(): void;
    /**
     * @internal
     * @param {object} message
     * @param {(answer: any) => void} [answered] Gets the answer, which may be an error, unless the connection is lost before.
     * @returns {boolean} False if there is no connection.
     */
    _request(message: object, answered?: (answer: any) => void): boolean;
    /** @internal A message that does not concern the connection. */
    _received(message: any): void;
    #private;
}
export type Publish = import("./outbox.js").Entry;
export type ClientEvents = {
    state: [state: InkmeshClient["state"]];
    offline: [isOffline: boolean, reason?: string];
    ack: [publish: Publish, ack: {
        origin?: string;
        seq?: number;
        ts?: number;
        copies?: number;
        removed?: boolean;
    }];
    refused: [publish: Publish, error: InkmeshError];
    unauthorized: [error: InkmeshError];
    token_failed: [error: Error];
    error: [error: {
        code: string;
        message: string;
    }];
    storage_failed: [error: Error];
    copy_failed: [error: Error];
    nodes: [nodes: InkmeshClient["nodes"]];
    hidden: [];
    violation: [violation: object];
};
import { Emitter } from './emitter.js';
import { NodeList } from './node_list.js';
import { Connection } from './connection.js';
import { Fallback } from './fallback.js';
import { TokenSource } from './token.js';
import { Outbox } from './outbox.js';
import { Subscription } from './subscription.js';
import { InkmeshError } from './errors.js';
