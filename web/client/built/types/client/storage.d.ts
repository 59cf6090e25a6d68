/** Keeps everything in IndexedDB, where it survives a restart of the browser. Each user has entries of their own. @implements {BrowserStorage} */
export class IndexedDbStorage implements BrowserStorage {
    /** @param {string} [user] */
    constructor(user?: string);
    onLost(run: any): void;
    load(client: any): Promise<any>;
    put(client: any, entry: any): Promise<any>;
    remove(client: any, op: any): Promise<any>;
    clients(): Promise<any[]>;
    copy(channel: any): Promise<any>;
    keepCopy(channel: any, text: any): Promise<any>;
    #private;
}
/**
 * Stores what a page leaves behind: unacknowledged publishes, and copies of drawings.
 */
export type Entry = import("./outbox.js").Entry;
/**
 * Stores what a page leaves behind: unacknowledged publishes, and copies of drawings.
 */
export type Storage = {
    /**
     * The unacknowledged publishes of a client.
     */
    load: (client: string) => Promise<Entry[]>;
    /**
     * Replaces an entry with the same op.
     */
    put: (client: string, entry: Entry) => Promise<void>;
    remove: (client: string, op: number) => Promise<void>;
    /**
     * The names of clients with unacknowledged publishes.
     */
    clients: () => Promise<string[]>;
    /**
     * Calls `run` each time when the storage may have lost everything. Then the client
     * stores its publishes again.
     */
    onLost?: (run: () => void) => void;
};
/**
 * Stores what a page leaves behind: unacknowledged publishes, and copies of drawings.
 */
export type Copies = {
    /**
     * What `keepCopy` has stored last, in
     * any tab, parsed.
     */
    copy: (channel: string) => Promise<import("./editor.js").DrawingCopy | undefined>;
    /**
     * Stores a DrawingCopy as JSON. Without it, the channel's
     * copy is deleted.
     */
    keepCopy: (channel: string, text?: string) => Promise<void>;
};
/**
 * Entries and copies of all channels.
 */
export type BrowserStorage = Storage & Copies;
