/**
 * Encrypted drawings: strokes, signals and files are encrypted in the browser, and nodes never have the key. docs/apps/encryption.md says what
 * nodes still see.
 *
 *     const key = await newKey(); // for everybody who may read the drawing. Never send it to a server
 *     const drawing = await open('drawing_abc123', { layer: encrypted(key) });
 */
import { encryptedFetch } from './http.js';
import { KeyError, readKey } from './key.js';
import { Reading } from './reading.js';
import { Sealer } from './sealer.js';
import { encryptedSocket } from './socket.js';
import { EncryptedStorage } from './storage.js';
import { DATA_BYTES_MAX, Strokes } from './strokes.js';

export { KeyError, newKey } from './key.js';

/** @typedef {import('./reading.js').Unread} Unread */
/** @typedef {import('./socket.js').WebSocketClass} WebSocketClass */
/** @typedef {import('./storage.js').Storage} Storage */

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
export function encrypted(key, { unread = () => {}, crypto = globalThis.crypto } = {}) {
  const sealing = readKey(key, crypto).then((read) => new Sealer(read, crypto));
  const ready = sealing.then(() => {});
  ready.catch(() => {}); // open() says it, if nobody waits for `ready`
  const listeners = new Set([unread]);
  const layer = async ({ WebSocket, fetch, storage }) => {
    const sealer = await sealing;
    const reading = new Reading((now) => listeners.forEach((listener) => listener(now)));
    const strokes = new Strokes(sealer, reading);
    return {
      WebSocket: encryptedSocket(WebSocket, strokes, sealer, reading, fetch),
      fetch: encryptedFetch(fetch, strokes, sealer, crypto),
      storage: new EncryptedStorage(storage, strokes, sealer, reading),
      dataBytesMax: DATA_BYTES_MAX,
    };
  };
  return Object.assign(layer, {
    key,
    watch: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    ready,
    seal: async (value) => (await sealing).seal('kept', new TextEncoder().encode(JSON.stringify(value))),
    open: async (sealed) => {
      const bytes = await (await sealing).open('kept', sealed);
      if (!bytes) throw new KeyError('bad_key', 'it was encrypted with another key');
      return JSON.parse(new TextDecoder().decode(bytes));
    },
  });
}
