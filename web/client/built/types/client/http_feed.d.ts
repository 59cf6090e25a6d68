/**
 * What the feeds of one connection share.
 *
 * @typedef {object} Link
 * @property {import('./http_call.js').Network} network
 * @property {(path: string) => string} urlOf
 * @property {string} [token]
 * @property {(message: object) => void} deliver
 * @property {() => Promise<unknown>} check Asks whether the node still takes this client, and ends the connection if not.
 * @property {() => void} fail Ends the connection.
 * @property {{way: number, until: number}} [worse] The proxy lets no better way through.
 * @property {Promise<Reading>} [polls] Short polls take turns, so that many channels need one connection.
 *
 * @typedef {import('./http_call.js').Outcome & {isLive?: boolean, hasNews?: boolean, isBehind?: boolean}} Reading `isBehind`: the answer
 *     starts after strokes that the feed lacks.
 */
/**
 * One subscription over `GET /channels/{channel}/events`. Each request continues at the cursor of the last one, and the client sees them
 * as one answer to its `subscribe`.
 *
 * Short polls pass every proxy, so they load the stored strokes and follow each failure. In between, the feed keeps a request open: a
 * stream, or a long poll if streams are held back.
 */
export class Feed {
    /** @param {Link} link @param {Record<string, any>} request The message `subscribe`. */
    constructor(link: Link, { id, channel, cursor, since, last, live }: Record<string, any>);
    /** Replaces a request that is kept open, for example because there is a new token. */
    interrupt(): void;
    close(): void;
    #private;
}
/**
 * What the feeds of one connection share.
 */
export type Link = {
    network: import("./http_call.js").Network;
    urlOf: (path: string) => string;
    token?: string;
    deliver: (message: object) => void;
    /**
     * Asks whether the node still takes this client, and ends the connection if not.
     */
    check: () => Promise<unknown>;
    /**
     * Ends the connection.
     */
    fail: () => void;
    /**
     * The proxy lets no better way through.
     */
    worse?: {
        way: number;
        until: number;
    };
    /**
     * Short polls take turns, so that many channels need one connection.
     */
    polls?: Promise<Reading>;
};
/**
 * `isBehind`: the answer
 *    starts after strokes that the feed lacks.
 */
export type Reading = import("./http_call.js").Outcome & {
    isLive?: boolean;
    hasNews?: boolean;
    isBehind?: boolean;
};
