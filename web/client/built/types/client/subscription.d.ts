/**
 * @typedef {{client: string, node: string, user?: string, name?: string, color?: string}} Person
 * @typedef {object} SubscriptionEvents
 * @property {[strokes: import('./drawing.js').Stroke[]]} strokes
 * @property {[]} reset
 * @property {[]} state
 * @property {[people: Person[], change: {joined: Person[], left: Person[]}]} presence
 * @property {[news: {complete: boolean}]} live
 * @property {[signal: {client: string, user?: string, data: any, key?: string}]} signal
 * @property {[error: {code: string, message: string}]} refused
 * @property {[]} deleted
 * @property {[]} closed
 */
/**
 * @extends {Emitter<SubscriptionEvents>}
 *
 * An open channel. It survives changes of the connection, because it keeps the cursor. It also checks the protocol's
 * promise: of each origin, number n + 1 follows n, as a stroke or within a gap. If a node breaks it, the stroke is not
 * emitted, and the channel is requested again from the cursor.
 *
 * Events:
 *   - `strokes`(stroke[]): strokes arrived, each once. Those without `data` are removals and gaps.
 *   - `reset`(): discard all strokes of the channel; the whole drawing follows.
 *   - `live`({complete}): all stored strokes have arrived. `complete` is false if some may be missing; they follow.
 *   - `presence`(clients, {joined, left}): clients opened or closed the channel, or changed their name.
 *   - `signal`({client, user, data, key}): another client sent a signal.
 *   - `state`(): `state` or `complete` changed.
 *   - `refused`({code, message}): the node refused to open the channel, or a new token does not allow it any more.
 *   - `deleted`(): the channel was deleted for ever.
 */
export class Subscription extends Emitter<SubscriptionEvents> {
    /**
     * @param {string} channel
     * @param {{cursor?: Record<string, number>, since?: number, last?: number, live?: boolean}} options As for
     *     client.subscribe().
     * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
     */
    constructor(channel: string, { cursor, since, last, live }: {
        cursor?: Record<string, number>;
        since?: number;
        last?: number;
        live?: boolean;
    }, inkmesh: import("./inkmesh_client.js").InkmeshClient);
    /**
     * 'waiting' (for a connection or an answer), 'replaying' (stored strokes arrive), 'live', 'refused', 'deleted' or
     * 'closed'.
     */
    state: string;
    /** True if no acknowledged stroke is missing. */
    complete: boolean;
    /** How many clients have the channel open. */
    total: number;
    channel: string;
    /** @internal For code that runs with each stroke: `cursor` is a copy, which can have thousands of origins. */
    _cursor: {
        [x: string]: number;
    };
    /** The strokes received so far: the highest seq of each origin. @returns {Record<string, number>} */
    get cursor(): Record<string, number>;
    /**
     * The clients that have the channel open, at all nodes: [{client, node, user, name, color}]. The last three may be missing. Of
     * more than 200 clients, 200.
     */
    get present(): {
        client: string;
        node: string;
        user?: string;
        name?: string;
        color?: string;
    }[];
    /** Requests all strokes again. The event `reset` says when they follow. */
    restart(): void;
    /** From now on, emits `presence`. */
    watchPresence(): void;
    /** Sends the subscribe request, from the cursor on. */
    ask(): void;
    connectionChanged(isConnected: any): void;
    close(): void;
    /** Takes a message about this channel, also the answers to its requests. */
    receive(message: any): void;
    #private;
}
export type Person = {
    client: string;
    node: string;
    user?: string;
    name?: string;
    color?: string;
};
export type SubscriptionEvents = {
    strokes: [strokes: import("./drawing.js").Stroke[]];
    reset: [];
    state: [];
    presence: [people: Person[], change: {
        joined: Person[];
        left: Person[];
    }];
    live: [news: {
        complete: boolean;
    }];
    signal: [signal: {
        client: string;
        user?: string;
        data: any;
        key?: string;
    }];
    refused: [error: {
        code: string;
        message: string;
    }];
    deleted: [];
    closed: [];
};
import { Emitter } from './emitter.js';
