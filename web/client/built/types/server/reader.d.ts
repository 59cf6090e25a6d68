export class Reader {
    /**
     * @param {import('./nodes.js').Nodes} nodes
     * @param {import('./rows.js').Store} store
     * @param {FollowOptions} [options]
     */
    constructor(nodes: import("./nodes.js").Nodes, store: import("./rows.js").Store, options?: FollowOptions);
    run(): Promise<void>;
    #private;
}
export type Row = import("./rows.js").Row;
export type FollowOptions = {
    /**
     * Only channels and rooms that begin so.
     */
    prefix?: string;
    /**
     * False: only does the work that `addChanges()` has stored, for example in a receiver of webhooks.
     */
    feed?: boolean;
    /**
     * A new store skips what has changed before the call. A store with a cursor continues from there.
     */
    fromNow?: boolean;
    /**
     * Returns when the store has all that was acknowledged before the call, and no work is left.
     */
    untilIdle?: boolean;
    /**
     * The pause while there is nothing to do: 1,000.
     */
    everyMs?: number;
    /**
     * Makes the call return.
     */
    signal?: AbortSignal;
    /**
     * Returns the room for a
     * `channelOfRoom()` whose name is too long for the feed.
     */
    roomOf?: (channel: string) => string | undefined | Promise<string | undefined>;
    /**
     * Is told of each failure that will be tried again, and of each unknown
     * room. By default they go to the console.
     */
    onError?: (error: Error, row?: Row) => void;
};
