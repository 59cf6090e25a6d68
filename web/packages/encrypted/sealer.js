// Encryption of values with AES-GCM. Each message has a random IV of its own, and 128 bits that prove that somebody with the key made it.
import { base64Of, bytesOf } from './base64.js';

const IV_BYTES = 12;

/**
 * What a message is for. It is authenticated with the message, so a node cannot store a signal as a stroke. The channel is not part of
 * it: `inkmesh import` may bring a backup back under another name. Boards have keys of their own instead.
 *
 * @typedef {'stroke' | 'signal' | 'name' | 'file' | 'copy' | 'kept' | `${string} ${string}`} Purpose
 *
 * The data of a stroke or a signal, as nodes see it. `files`: the hashes of the files that the data names. `inkmesh export` looks
 * for them.
 *
 * @typedef {{sealed: string, files?: string[], indexed?: true}} Sealed
 */

/** @returns {value is Sealed} */
export const isSealed = (value) => typeof value?.sealed === 'string';

export class Sealer {
  #key;
  #crypto;

  /**
   * @param {CryptoKey} key
   * @param {Crypto} crypto
   */
  constructor(key, crypto) {
    this.#key = key;
    this.#crypto = crypto;
  }

  /** @returns {Uint8Array} For one message. */
  newIv() {
    return this.#crypto.getRandomValues(new Uint8Array(IV_BYTES));
  }

  /**
   * @param {Purpose} purpose
   * @param {Uint8Array} bytes
   * @param {Uint8Array} [iv] Never use one for two different messages.
   * @returns {Promise<Uint8Array>} 28 bytes more.
   */
  async seal(purpose, bytes, iv = this.newIv()) {
    const { subtle } = this.#crypto;
    const encrypted = await subtle.encrypt(parametersOf(purpose, iv), this.#key, /** @type {BufferSource} */ (bytes));
    const sealed = new Uint8Array(IV_BYTES + encrypted.byteLength);
    sealed.set(iv);
    sealed.set(new Uint8Array(encrypted), IV_BYTES);
    return sealed;
  }

  /**
   * @param {Purpose} purpose
   * @param {Uint8Array} sealed
   * @returns {Promise<Uint8Array | undefined>} Undefined if it was not made with this key and for this purpose, or was changed since.
   */
  async open(purpose, sealed) {
    const iv = sealed.subarray(0, IV_BYTES);
    const encrypted = /** @type {BufferSource} */ (sealed.subarray(IV_BYTES));
    try {
      return new Uint8Array(await this.#crypto.subtle.decrypt(parametersOf(purpose, iv), this.#key, encrypted));
    } catch {
      return undefined;
    }
  }

  /** @param {Purpose} purpose @param {string} text @returns {Promise<string>} Base64. */
  async sealText(purpose, text) {
    return base64Of(await this.seal(purpose, new TextEncoder().encode(text)));
  }

  /** @param {Purpose} purpose @param {string} sealed @returns {Promise<string | undefined>} */
  async openText(purpose, sealed) {
    const bytes = bytesOf(sealed);
    const opened = bytes && (await this.open(purpose, bytes));
    return opened && new TextDecoder().decode(opened);
  }
}

const parametersOf = (purpose, iv) => ({ name: 'AES-GCM', iv, additionalData: new TextEncoder().encode(purpose) });
