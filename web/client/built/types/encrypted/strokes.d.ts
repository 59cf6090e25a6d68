/** Nodes take 64 KiB of data, and encrypted data is a third larger. */
export const DATA_BYTES_MAX: 48000;
/**
 * Encrypts the data of strokes and signals of one client, and reads that of everybody.
 *
 * A publish that is repeated must have the same bytes, also after a reload of the page. So `published` keeps the encrypted data of each
 * publish until it is acknowledged.
 */
export class Strokes {
    /**
     * @param {import('./sealer.js').Sealer} sealer
     * @param {import('./reading.js').Reading} reading
     */
    constructor(sealer: import("./sealer.js").Sealer, reading: import("./reading.js").Reading);
    /** The name of this client on its strokes. @type {string | undefined} */
    client: string | undefined;
    /** The names of the files that the board's strokes have named, and of those that were stored here. @returns {string[]} */
    get files(): string[];
    /** @param {string} name Of a file that was stored with the board. */
    addFile(name: string): void;
    /**
     * @param {import('./sealer.js').Purpose} purpose
     * @param {unknown} data
     * @returns {Promise<import('./sealer.js').Sealed>}
     */
    seal(purpose: import("./sealer.js").Purpose, data: unknown): Promise<import("./sealer.js").Sealed>;
    /** The data of a publish as nodes get it, each time the same. */
    published(op: any, data: any): unknown;
    /** Takes a publish from before a reload. It may belong to a board without encryption. */
    restored({ op, data, ...entry }: {
        [x: string]: any;
        op: any;
        data: any;
    }): Promise<{
        op: any;
    } | {
        data: any;
        op: any;
    }>;
    /** A publish is not repeated any more. */
    ended(op: any): void;
    /**
     * @param {import('./sealer.js').Purpose} purpose
     * @param {unknown} data
     * @returns {Promise<{data: unknown} | undefined>} Undefined if it cannot be read.
     */
    open(purpose: import("./sealer.js").Purpose, data: unknown): Promise<{
        data: unknown;
    } | undefined>;
    /**
     * Strokes as the application sees them. Those that cannot be read have no data, as if they were removed.
     *
     * @param {any[]} strokes
     * @returns {Promise<any[]>}
     */
    readAll(strokes: any[]): Promise<any[]>;
    /** The same for the strokes of an open channel. It counts those that cannot be read. */
    receive(channel: any, strokes: any): Promise<any[]>;
    #private;
}
