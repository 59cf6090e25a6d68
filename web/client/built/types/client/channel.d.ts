/**
 * @typedef {import('./subscription.js').Subscription} Subscription
 * @typedef {Record<string, number>} Cursor
 */
/**
 * The one subscription that a connection can have to a channel, shared by all Subscriptions of the application.
 *
 * Each reader has a cursor, and takes the strokes after it. The channel accepts a node's answer only if that starts at or before all
 * of these cursors. Otherwise it sends another request: the start of a reader that has no position yet, or else the lowest cursor.
 * So a late reader gets its strokes from the node, and none are kept here.
 *
 * It also checks the protocol's promise: of each origin, number n + 1 follows n, as a stroke or within a gap. If a node breaks it, the
 * stroke is not passed on, and the channel is requested again.
 */
export class Channel {
    /** @param {string} name @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
    constructor(name: string, inkmesh: import("./inkmesh_client.js").InkmeshClient);
    /** As in Subscription, but of the last request. */
    state: string;
    complete: boolean;
    /** @type {Cursor} */
    _cursor: Cursor;
    /** By node and client. Each change makes a new map. @type {Map<string, import('./subscription.js').Person>} */
    _people: Map<string, import("./subscription.js").Person>;
    total: number;
    /** The number of subscriptions that are not closed. Those without a listener are only counted, because programs discard them. */
    _users: number;
    /** The subscriptions that read or have a listener, the oldest first. @type {Set<Subscription>} */
    _members: Set<Subscription>;
    /** The subscriptions that must get strokes. */
    get _readers(): import("./subscription.js").Subscription[];
    /** From now on, the subscriptions emit `presence`. */
    _watchPresence(): void;
    /** Sends the request that the readers need next, unless it is on its way. */
    _ask(): void;
    _askSoon(): void;
    /** A new token may allow more than the last one. */
    _askRefused(): void;
    /** @param {boolean} isConnected */
    _connectionChanged(isConnected: boolean): void;
    /** @param {Subscription} member @param {boolean} wasBehind The others may be waiting behind its strokes. */
    _leave(member: Subscription, wasBehind: boolean): void;
    /** Closes all subscriptions. */
    _close(): void;
    /** Takes a message about this channel, also the answer to a request for presence. */
    _receive(message: any): void;
    #private;
}
export type Subscription = import("./subscription.js").Subscription;
export type Cursor = Record<string, number>;
