/**
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {HistoryOptions} options
 * @returns {Promise<History>}
 */
export function readHistory(nodes: Nodes, channel: string, { last, before, ...options }: HistoryOptions): Promise<History>;
/**
 * @param {Nodes} nodes
 * @param {string} path
 * @param {{version?: string | null, partial?: boolean, retryMs: number}} options
 * @returns {Promise<Document>}
 */
export function readDocument(nodes: Nodes, path: string, { version, partial, retryMs }: {
    version?: string | null;
    partial?: boolean;
    retryMs: number;
}): Promise<Document>;
/**
 * @param {Nodes} nodes
 * @param {string} path
 * @param {{prefix: string, retryMs: number}} options
 * @returns {AsyncGenerator<Entry, void>}
 */
export function readList(nodes: Nodes, path: string, { prefix, retryMs }: {
    prefix: string;
    retryMs: number;
}): AsyncGenerator<Entry, void>;
export type Nodes = import("./nodes.js").Nodes;
export type Stroke = {
    origin: string;
    seq: number;
    ts: number;
    client: string;
    op: number;
    user?: string;
    data: any;
};
export type HistoryOptions = {
    cursor?: Record<string, number>;
    last?: number;
    before?: string;
    partial?: boolean;
    retryMs: number;
};
export type History = {
    /**
     * The log of the drawing, with removals and gaps. With `last`, only the newest visible strokes.
     */
    strokes: Record<string, any>[];
    /**
     * The strokes that people see, in painting order. Needs a history that was read without a cursor.
     */
    visible: () => Stroke[];
    cursor: Record<string, number>;
    version: string;
    complete: boolean;
    /**
     * With `last`: pass it as `before` to read the earlier strokes. Null: there are none.
     */
    before?: string | null;
};
export type Document = {
    /**
     * The whole document for `Y.applyUpdate()`. Null: it has the version that the caller named.
     */
    update: Uint8Array | null;
    version: string;
    complete: boolean;
};
export type Entry = {
    id: string;
    channel: string;
    /**
     * Only documents have it. Null: the name is too long, or not UTF-8.
     */
    room?: string | null;
    version: string;
    /**
     * Of the last stroke, in microseconds since 1970.
     */
    ts: number;
};
