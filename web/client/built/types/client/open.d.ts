/**
 * What a client exchanges strokes with. `storage` is undefined where the browser has none.
 *
 * @typedef {object} Outside
 * @property {typeof globalThis.WebSocket} WebSocket
 * @property {typeof globalThis.fetch} fetch
 * @property {import('./storage.js').BrowserStorage} [storage]
 *
 * All options of InkmeshClient and of Editor, and:
 *   - `user`: who uses the browser, if several people do. Each has their own waiting strokes and copies of drawings.
 *   - `layer`: returns the same three, changed. So strokes can have another form on their way and in the browser than in the
 *     application, for example an encrypted one. What the storage keeps is later sent without the layer, if the tab was closed.
 * Without `urls`, `discover` is the page's own address.
 *
 * @typedef {Partial<ConstructorParameters<typeof InkmeshClient>[0]> & ConstructorParameters<typeof Editor>[2] &
 *     {user?: string, layer?: (outside: Outside) => Outside | Promise<Outside>}} OpenOptions
 */
/**
 * Opens a drawing with what most applications want: waiting strokes survive a reload of the page, those of tabs that are
 * closed now are sent, too, and a drawing that was open before is here at once, also when no node answers.
 *
 * @template [T=any] The type of the strokes' `data`.
 * @param {string} channel
 * @param {OpenOptions} [options]
 * @returns {Promise<Editor<T>>} Its `client` is a new InkmeshClient, for further channels. Close that to end the connection.
 */
export function open<T = any>(channel: string, { user, layer, ...options }?: OpenOptions): Promise<Editor<T>>;
/**
 * What a client exchanges strokes with. `storage` is undefined where the browser has none.
 */
export type Outside = {
    WebSocket: typeof globalThis.WebSocket;
    fetch: typeof globalThis.fetch;
    /**
     * All options of InkmeshClient and of Editor, and:
     *   - `user`: who uses the browser, if several people do. Each has their own waiting strokes and copies of drawings.
     *   - `layer`: returns the same three, changed. So strokes can have another form on their way and in the browser than in the
     *     application, for example an encrypted one. What the storage keeps is later sent without the layer, if the tab was closed.
     * Without `urls`, `discover` is the page's own address.
     */
    storage?: import("./storage.js").BrowserStorage;
};
/**
 * What a client exchanges strokes with. `storage` is undefined where the browser has none.
 */
export type OpenOptions = Partial<ConstructorParameters<typeof InkmeshClient>[0]> & ConstructorParameters<typeof Editor>[2] & {
    user?: string;
    layer?: (outside: Outside) => Outside | Promise<Outside>;
};
import { Editor } from './editor.js';
import { InkmeshClient } from './inkmesh_client.js';
