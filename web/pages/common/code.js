// Codes that people type in place of a link. Nodes do not store them: they pass the link from the page that shows a code to the pages
// that are waiting for it.
import { base64Of, bytesOf } from '../../packages/encrypted/base64.js';
import { personIn } from './session.js';

/** As in RFC 8628. Without vowels, no code spells a word. */
export const LETTERS = 'BCDFGHJKLMNPQRSTVWXZ';
const PLAIN_LENGTH = 9;
/** Of a code that encrypts its link. A node can test guesses offline, so it is longer. */
const SECRET_LENGTH = 12;
const ITERATIONS = 600_000;
const IV_BYTES = 12;

/**
 * @typedef {object} Envelope What nodes see of a code and its link.
 * @property {string} code
 * @property {(path: string) => Promise<string>} seal
 * @property {(link: string) => Promise<string>} open Rejects if the link was not sealed with this code.
 */

/** @param {boolean} isSecret Nodes must not learn the link. */
export function newCode(isSecret) {
  const length = isSecret ? SECRET_LENGTH : PLAIN_LENGTH;
  let code = '';
  while (code.length < length) {
    const [byte] = crypto.getRandomValues(new Uint8Array(1));
    // Larger bytes would favour the first letters.
    if (byte < 256 - (256 % LETTERS.length)) code += LETTERS[byte % LETTERS.length];
  }
  return code;
}

/** @param {string} code */
export const isSecret = (code) => code.length === SECRET_LENGTH;

/**
 * Always three groups. Somebody who left out the last of four would send nine letters of a secret code to a node.
 *
 * @param {string} code
 */
export const inGroups = (code) => code.match(isSecret(code) ? /.{4}/g : /.{3}/g).join('-');

/**
 * @param {string} typed
 * @returns {{code?: string, wrongLetter?: string, wrongLength?: number}} Exactly one of them.
 */
export function readCode(typed) {
  // Japanese keyboards type U+30FC for a dash.
  const code = typed
    .normalize('NFKC')
    .replace(/[\s\p{Pd}\p{Cf}\u2212\u30fc_.,]/gu, '')
    .toUpperCase();
  const wrongLetter = [...code].find((letter) => !LETTERS.includes(letter));
  if (wrongLetter) return { wrongLetter };
  return [PLAIN_LENGTH, SECRET_LENGTH].includes(code.length) ? { code } : { wrongLength: code.length };
}

/**
 * The part of an editor's address that follows the address of its node, with only the parameters that a shared link has.
 *
 * @param {unknown} path Such as `/pad?board=plan#token=…`. Anybody who knows a code can send anything.
 * @returns {string | undefined} Undefined if it leads anywhere else, or has a personal token.
 */
export function checkedPath(path) {
  const [, page, search, hash] = /^\/(|encrypted|pad|text)\?([^#]*)#?(.*)$/.exec(`${path}`) ?? [];
  /** @param {string | undefined} parameters @param {string[]} names */
  const only = (parameters, names) =>
    new URLSearchParams([...new URLSearchParams(parameters)].filter(([name]) => names.includes(name)));
  const [query, secrets] = [only(search, ['board', 'room', 'stay']), only(hash, ['key', 'token'])];
  if (!query.get(page === 'text' ? 'room' : 'board') || secrets.getAll('token').some(personIn)) return undefined;
  return `/${page}?${query}${`${secrets}` && `#${secrets}`}`;
}

/** @param {string} code @returns {Promise<Envelope>} A secret code needs HTTPS. */
export async function envelopeOf(code) {
  if (!isSecret(code)) return { code, seal: async (path) => path, open: async (link) => link };
  const { subtle } = crypto;
  const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text);
  const password = await subtle.importKey('raw', utf8(code), 'PBKDF2', false, ['deriveBits']);
  const slowly = { name: 'PBKDF2', hash: 'SHA-256', salt: utf8('inkmesh code 1'), iterations: ITERATIONS };
  // More than 256 bits of PBKDF2 would double the work of the page, but not that of somebody who guesses.
  const bits = await subtle.deriveBits(slowly, password, 256);
  const secret = await subtle.importKey('raw', bits, 'HKDF', false, ['deriveBits', 'deriveKey']);
  const forUse = (/** @type {string} */ use) => ({ name: 'HKDF', hash: 'SHA-256', salt: utf8(''), info: utf8(use) });
  const name = new Uint8Array(await subtle.deriveBits(forUse('code'), secret, 192));
  const cipher = { name: 'AES-GCM', length: 256 };
  const key = await subtle.deriveKey(forUse('link'), secret, cipher, false, ['encrypt', 'decrypt']);
  return {
    code: base64Of(name).replaceAll('+', '-').replaceAll('/', '_'),
    async seal(path) {
      const iv = crypto.getRandomValues(new Uint8Array(IV_BYTES));
      const sealed = new Uint8Array(await subtle.encrypt({ name: 'AES-GCM', iv }, key, utf8(path)));
      return base64Of(new Uint8Array([...iv, ...sealed]));
    },
    async open(link) {
      const bytes = new Uint8Array(bytesOf(link) ?? []);
      const iv = bytes.slice(0, IV_BYTES);
      return new TextDecoder().decode(await subtle.decrypt({ name: 'AES-GCM', iv }, key, bytes.slice(IV_BYTES)));
    },
  };
}
