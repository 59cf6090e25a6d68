export const DATA_BYTES_MAX: number;
export const SLOWEST: 4;
/**
 * The publishes without an acknowledgement. Each gets an op, is stored, and is sent until a node acknowledges it.
 *
 * The first op is the time in microseconds. So an op never stands for two strokes, although pages with the same client name
 * follow each other. Should a clock be set back, nodes refuse a repeated op, and the Editor publishes with another one.
 *
 * @typedef {object} Entry
 * @property {number} op
 * @property {string} channel
 * @property {unknown} [data]
 * @property {import('./number_ranges.js').Removes} [removes] Has `data`, `removes` or both.
 * @property {boolean} [cancelled] The stroke is removed as soon as its number is known.
 * @property {string} [client] In the storage: the client's name, as nodes have made it.
 */
export class Outbox {
    /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
    constructor(inkmesh: import("./inkmesh_client.js").InkmeshClient);
    /** The error code for which a node delayed a publish. Undefined after the next acknowledgement. @type {string | undefined} */
    trouble: string | undefined;
    /** How long the slowest line needs for the publishes that no node has answered. */
    transitMs: number;
    get size(): number;
    /** How many publishes would be lost if the page ended now. */
    get unkept(): number;
    /** The publishes without an acknowledgement, in the order in which they are sent. @returns {Entry[]} */
    get waiting(): Entry[];
    /** The channels whose additions wait for room. @returns {{channel: string, limit?: number}[]} */
    get full(): {
        channel: string;
        limit?: number;
    }[];
    /** Loads the publishes that an earlier page with this client name left. */
    load(): Promise<void>;
    /**
     * @param {string} channel
     * @param {unknown} data
     * @param {import('./number_ranges.js').Removes} [removes] With it, `data` may be undefined.
     * @returns {{op: number, acked: Promise<object>}}
     */
    add(channel: string, data: unknown, removes?: import("./number_ranges.js").Removes): {
        op: number;
        acked: Promise<object>;
    };
    /**
     * Takes back a publish that has no acknowledgement. If it was never sent, it is dropped. Otherwise a node may have stored
     * it: then it is repeated until its number is known, and its stroke is removed.
     *
     * @param {number} op
     * @returns {boolean} False if no such publish waits.
     */
    cancel(op: number): boolean;
    /** Whether the publish waits, and its stroke is not wanted any more. */
    isCancelled(op: any): boolean;
    /** The channel was deleted. Nodes refuse all publishes to it. */
    channelDeleted(channel: any, error: any): void;
    /** A new connection: everything is sent again. */
    connected(): void;
    /** @param {boolean} isClosed The client is closed. */
    disconnected(isClosed: boolean): void;
    /** Nodes refuse the client's token. The publishes stay, but nobody should wait for them. Returns the error. */
    unauthorized(error: any): any;
    /** Sends the publishes that are due, as far as the limits of outstanding ones allow. */
    pump(): void;
    #private;
}
/**
 * The publishes without an acknowledgement. Each gets an op, is stored, and is sent until a node acknowledges it.
 *
 * The first op is the time in microseconds. So an op never stands for two strokes, although pages with the same client name
 * follow each other. Should a clock be set back, nodes refuse a repeated op, and the Editor publishes with another one.
 */
export type Entry = {
    op: number;
    channel: string;
    data?: unknown;
    /**
     * Has `data`, `removes` or both.
     */
    removes?: import("./number_ranges.js").Removes;
    /**
     * The stroke is removed as soon as its number is known.
     */
    cancelled?: boolean;
    /**
     * In the storage: the client's name, as nodes have made it.
     */
    client?: string;
};
