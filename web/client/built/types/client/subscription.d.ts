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
 * One use of a channel. It survives changes of the connection, because it keeps its cursor.
 *
 * If the channel is open already, the subscription starts to read with its first listener for `strokes`, `live` or `state`. Until then
 * it costs no request, and shows the state, the cursor and the resets of the oldest one that reads.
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
 *   - `closed`(): close() or client.unsubscribe() was called.
 */
export class Subscription extends Emitter<SubscriptionEvents> {
    /**
     * @internal
     * @param {string} channel
     * @param {{cursor?: Record<string, number>, since?: number, last?: number, live?: boolean, presence?: boolean}} options As for
     *     client.subscribe().
     * @param {import('./channel.js').Channel} shared
     */
    constructor(channel: string, { cursor, since, last, live, presence }: {
        cursor?: Record<string, number>;
        since?: number;
        last?: number;
        live?: boolean;
        presence?: boolean;
    }, shared: import("./channel.js").Channel);
    channel: string;
    /** @internal Where to start without a cursor. */
    _begin: {
        since: number;
        last: number;
        live: boolean;
    };
    /** @internal For code that runs with each stroke: `cursor` is a copy, which can have thousands of origins. */
    _cursor: {
        [x: string]: number;
    };
    /**
     * 'waiting' (for a connection or an answer), 'replaying' (stored strokes arrive), 'live', 'refused', 'deleted' or
     * 'closed'.
     *
     * @returns {string}
     */
    get state(): string;
    /** True if no acknowledged stroke is missing. @returns {boolean} */
    get complete(): boolean;
    /** The strokes received so far: the highest seq of each origin. @returns {Record<string, number>} */
    get cursor(): Record<string, number>;
    /**
     * The clients that have the channel open, at all nodes: [{client, node, user, name, color}]. The last three may be missing. Of
     * more than 200 clients, 200.
     */
    get present(): Person[];
    /** How many clients have the channel open. */
    get total(): number;
    /** Requests all strokes again. The event `reset` says when they follow. */
    restart(): void;
    /** Ends this subscription. The channel stays open while the client has others. */
    close(): void;
    /** From now on, emits `presence`. */
    watchPresence(): void;
    /** Repeats the request for a channel that was refused. */
    ask(): void;
    /** Takes the answer to a request for presence that the caller has sent. */
    receive(message: any): void;
    /** @internal */
    get _isReading(): boolean;
    /** @internal Whether `_cursor` is the position after which it needs strokes. */
    get _isPlaced(): boolean;
    /** @internal The cursor to request, if any. */
    get _resumeAt(): {
        [x: string]: number;
    };
    /** @internal A node has answered its start. @param {Record<string, number> | false} start False: it continues after the cursor. */
    _place(start: Record<string, number> | false): void;
    /** @internal The strokes after its cursor follow. If it is live, it does not notice that others catch up. */
    _replay(): void;
    /** @internal @param {import('./drawing.js').Stroke[]} strokes Without holes, from its cursor or earlier. @param {boolean} mustCopy */
    _take(strokes: import("./drawing.js").Stroke[], mustCopy: boolean): void;
    /** @internal @param {Record<string, any>} live */
    _caughtUp(live: Record<string, any>): void;
    /** @internal @param {Map<string, Person>} people */
    _showPeople(people: Map<string, Person>): void;
    /** @internal @param {string} name @param {...any} values */
    _tell(name: string, ...values: any[]): void;
    /** @internal It waits for the next answer. @param {boolean} [isNewChance] Also if it was refused. */
    _wait(isNewChance?: boolean): void;
    /** @internal @param {'closed' | 'refused' | 'deleted'} state Also the name of the event. */
    _end(state: "closed" | "refused" | "deleted", reason: any): void;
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
