/** @param {Transaction} transaction @returns {Promise<State>} */
export function stateOf(transaction: Transaction): Promise<State>;
/**
 * @param {Transaction} transaction
 * @param {{changes: Iterable<Change>, reset?: boolean}} page
 * @param {Partial<State>} [position]
 */
export function addPage(transaction: Transaction, { changes, reset }: {
    changes: Iterable<Change>;
    reset?: boolean;
}, position?: Partial<State>): Promise<void>;
/**
 * Stores entries, such as those of a webhook, as work for `follow()`.
 *
 * @param {Store} store
 * @param {Change[]} changes
 * @param {{reset?: boolean}} [options] `reset`: also has it compare all rows with the lists.
 * @returns {Promise<void>}
 */
export function addChanges(store: Store, changes: Change[], options?: {
    reset?: boolean;
}): Promise<void>;
export function isDocument({ key }: Row): boolean;
export function keyOf(entry: import("./reads.js").Entry): string;
export function namesOf({ channel, room }: import("./reads.js").Entry): {
    channel: string;
    room: string;
};
export type Change = import("./reads.js").Entry | {
    id: string;
    deleted: true;
};
/**
 * What a reader knows of one drawing or document.
 */
export type Row = {
    /**
     * The feed's id, with `-doc` behind it for a document: a drawing can have the same id.
     */
    key: string;
    /**
     * Empty if only the deletion is known.
     */
    channel: string;
    /**
     * Of a document, if the feed has its name.
     */
    room: string | null;
    /**
     * Of the last read. Null: the application has no copy.
     */
    version: string | null;
    /**
     * Counts the entries that were taken as work.
     */
    listed: number;
    /**
     * `listed` as it was before the last read. Work is left while it is lower.
     */
    done: number;
    /**
     * Until the next reset.
     */
    deleted: boolean;
};
export type Awaitable<T> = T | Promise<T>;
export type Transaction = {
    /**
     * The text of the last `putState()`.
     */
    getState: () => Awaitable<string | null | undefined>;
    /**
     * Keeps a text with the cursor.
     */
    putState: (state: string) => unknown;
    get: (key: string) => Awaitable<Row | null | undefined>;
    /**
     * Adds or replaces a row.
     */
    put: (row: Row) => unknown;
    /**
     * The first rows with a key above `after`,
     * by key. `onlyWork`: those with `done < listed`.
     */
    rows: (after: string, limit: number, onlyWork: boolean) => Awaitable<Row[]>;
    /**
     * Adds or replaces
     * the application's copy.
     */
    save: (row: Row, content: import("./reads.js").History | import("./reads.js").Document) => unknown;
    /**
     * Removes the application's copy.
     */
    remove: (row: Row) => unknown;
};
/**
 * The database of a reader.
 */
export type Store = {
    /**
     * Commits and returns the result of
     * `body`, or rolls back if that throws. It excludes other transactions of the store.
     */
    transaction: <T>(body: (transaction: Transaction) => Promise<T>) => Promise<T>;
};
/**
 * `resets` and `compared` are for the comparison with the lists what `listed` and `done` are for a row.
 */
export type State = {
    cursor: object | null;
    prefix: string;
    resets: number;
    compared: number;
};
