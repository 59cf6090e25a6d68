// Keys as texts, for the address of a page: the 256 bits of the key, and 32 bits of its hash. So a key that was cut off or changed on its
// way is noticed before anything is drawn with it.
import { base64Of, bytesOf } from './base64.js';

const KEY_BYTES = 32;
const CHECK_BYTES = 4;

/** Why there is no key. `code`: `no_crypto` (the page did not come over HTTPS) or `bad_key` (missing, cut off or changed). */
export class KeyError extends Error {
  /**
   * @param {'no_crypto' | 'bad_key'} code
   * @param {string} message
   */
  constructor(code, message) {
    super(message);
    this.name = 'KeyError';
    this.code = code;
  }
}

/** @param {Crypto} [crypto] @returns {Crypto} */
function checked(crypto) {
  if (crypto?.subtle) return crypto;
  throw new KeyError(
    'no_crypto',
    'browsers encrypt only on pages that came over HTTPS, or from localhost. In Node 18, give the option `crypto`',
  );
}

async function checkOf(key, { subtle }) {
  return new Uint8Array(await subtle.digest('SHA-256', key)).subarray(0, CHECK_BYTES);
}

/**
 * A new random key. Who has it can read and draw.
 *
 * @param {{crypto?: Crypto}} [options] `crypto`: in Node 18, `webcrypto` of `node:crypto`.
 * @returns {Promise<string>} 48 of A-Z a-z 0-9 _ -
 */
export async function newKey({ crypto = globalThis.crypto } = {}) {
  const key = checked(crypto).getRandomValues(new Uint8Array(KEY_BYTES));
  const text = base64Of(new Uint8Array([...key, ...(await checkOf(key, crypto))]));
  return text.replaceAll('+', '-').replaceAll('/', '_');
}

/**
 * @param {string} text Of newKey().
 * @param {Crypto} [crypto]
 * @returns {Promise<CryptoKey>} Rejects with a KeyError.
 */
export async function readKey(text, crypto) {
  const { subtle } = checked(crypto);
  const bytes = bytesOf(text.replaceAll('-', '+').replaceAll('_', '/'));
  const key = /** @type {BufferSource} */ (bytes?.subarray(0, KEY_BYTES));
  const isWhole = bytes?.length === KEY_BYTES + CHECK_BYTES;
  if (!isWhole || base64Of(await checkOf(key, crypto)) !== base64Of(bytes.subarray(KEY_BYTES))) {
    throw new KeyError('bad_key', 'the key is not complete: a part of it was lost or changed');
  }
  return subtle.importKey('raw', key, 'AES-GCM', false, ['encrypt', 'decrypt']);
}
