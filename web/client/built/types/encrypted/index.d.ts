/**
 * @typedef {object} Outside What a client exchanges strokes with.
 * @property {import('./socket.js').WebSocketClass} WebSocket
 * @property {typeof globalThis.fetch} fetch
 * @property {import('./storage.js').Storage} [storage]
 *
 * @typedef {{WebSocket: any, fetch: typeof globalThis.fetch, storage: import('./storage.js').Storage, dataBytesMax: number}} Encrypted The
 *     same, encrypted.
 *
 * @typedef {object} More
 * @property {string} key Two layers with the same key do the same.
 * @property {(listener: (unread: import('./reading.js').Unread) => void) => () => void} watch As the option `unread`, until the result is called.
 * @property {Promise<void>} ready Rejects with a KeyError if the key cannot be used. Then open() does so, too.
 * @property {(value: unknown) => Promise<Uint8Array>} seal Encrypts a JSON value that an application keeps in the browser.
 * @property {(sealed: Uint8Array) => Promise<any>} open Rejects with a KeyError if it was encrypted with another key.
 *
 * @typedef {((outside: Outside) => Promise<Encrypted>) & More} EncryptedLayer For the option `layer` of open().
 */
/**
 * Encrypts everything that a client sends to any channel, and reads what was encrypted with the same key. Other strokes are not shown.
 *
 * @param {string} key Of newKey().
 * @param {object} [options]
 * @param {(unread: import('./reading.js').Unread) => void} [options.unread] Called when the number of strokes that cannot be read changes.
 * @param {Crypto} [options.crypto] In Node 18, `webcrypto` of `node:crypto`.
 * @returns {EncryptedLayer}
 */
export function encrypted(key: string, { unread, crypto }?: {
    unread?: (unread: import("./reading.js").Unread) => void;
    crypto?: Crypto;
}): EncryptedLayer;
/**
 * What a client exchanges strokes with.
 */
export type Outside = {
    WebSocket: import("./socket.js").WebSocketClass;
    fetch: typeof globalThis.fetch;
    storage?: import("./storage.js").Storage;
};
/**
 * The
 *     same, encrypted.
 */
export type Encrypted = {
    WebSocket: any;
    fetch: typeof globalThis.fetch;
    storage: import("./storage.js").Storage;
    dataBytesMax: number;
};
export type More = {
    /**
     * Two layers with the same key do the same.
     */
    key: string;
    /**
     * As the option `unread`, until the result is called.
     */
    watch: (listener: (unread: import("./reading.js").Unread) => void) => () => void;
    /**
     * Rejects with a KeyError if the key cannot be used. Then open() does so, too.
     */
    ready: Promise<void>;
    /**
     * Encrypts a JSON value that an application keeps in the browser.
     */
    seal: (value: unknown) => Promise<Uint8Array>;
    /**
     * Rejects with a KeyError if it was encrypted with another key.
     */
    open: (sealed: Uint8Array) => Promise<any>;
};
/**
 * For the option `layer` of open().
 */
export type EncryptedLayer = ((outside: Outside) => Promise<Encrypted>) & More;
export { KeyError, newKey } from "./key.js";
