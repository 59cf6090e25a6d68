// The HTTP requests of a client: files are encrypted, and the history is read.
import { KeyError } from './key.js';

const PATH = /\/channels\/[^/]+\/(strokes|files)(?:\/([0-9a-f]{64}))?$/;
const ABOUT_NODES = /\/(status|readyz)$/;
const FREEZES = /\/channels\/[^/]+\/(un)?freeze$/;
const TYPE_END = 10; // a line break: in a file as it is encrypted, its type stands before its bytes

/**
 * @param {typeof globalThis.fetch} fetch
 * @param {import('./strokes.js').Strokes} strokes
 * @param {import('./sealer.js').Sealer} sealer
 * @param {Crypto} crypto
 * @returns {typeof globalThis.fetch}
 */
export function encryptedFetch(fetch, strokes, sealer, crypto) {
  /**
   * By the hash of a file: its IV. A file that is sent again gets the same bytes, so nodes store it once.
   *
   * @type {Map<string, Uint8Array>}
   */
  const ivs = new Map();

  /** The SHA-256 in hex. Nodes name a file by that of its encrypted bytes. */
  async function hashOf(bytes) {
    const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));
    return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('');
  }

  async function sealFile(body, type) {
    const content = new Uint8Array(await new Response(body).arrayBuffer());
    const head = new TextEncoder().encode(`${type}\n`);
    const file = new Uint8Array(head.length + content.length);
    file.set(head);
    file.set(content, head.length);
    const hash = await hashOf(file);
    if (!ivs.has(hash)) ivs.set(hash, sealer.newIv());
    return sealer.seal('file', file, ivs.get(hash));
  }

  /** @param {URL | RequestInfo} address @param {RequestInit} options */
  async function upload(address, { body, ...options }) {
    const sealed = await sealFile(body, /** @type {Blob} */ (body).type);
    const answer = await fetch(address, { ...options, body: new Blob([/** @type {BlobPart} */ (sealed)]) });
    if (!answer.ok) return answer;
    // The application puts this name into a stroke, where it counts as authentic.
    const name = await hashOf(sealed);
    if ((await answer.clone().json()).file !== name) throw new Error('the node has given the file a wrong name');
    strokes.addFile(name);
    return answer;
  }

  /** All files of a board have the same key, so only the name tells whether this is the right one. */
  async function download(address, name, options) {
    const answer = await fetch(address, options);
    const blob = async () => {
      const sealed = new Uint8Array(await answer.arrayBuffer());
      const file = await sealer.open('file', sealed);
      if (!file) throw new KeyError('bad_key', 'the file was encrypted with another key, or not at all');
      if ((await hashOf(sealed)) !== name) throw new Error('the node has sent another file');
      const end = file.indexOf(TYPE_END);
      const type = new TextDecoder().decode(file.subarray(0, end));
      return new Blob([/** @type {BlobPart} */ (file.subarray(end + 1))], { type });
    };
    // The client has the answer before its bytes: it gives up a node that sends none.
    return answer.ok ? Object.assign(answer, { blob }) : answer;
  }

  async function history(address, options) {
    const answer = await fetch(address, options);
    const json = async () => {
      const page = JSON.parse(await answer.text());
      const read = await strokes.readAll(page.strokes);
      // What cannot be read still takes room. The property is hidden, because anybody may have written it.
      for (const [i, { data }] of page.strokes.entries())
        if (data !== undefined && !('data' in read[i])) Object.defineProperty(read[i], '_unread', { value: data });
      return { ...page, strokes: read };
    };
    return answer.ok ? Object.assign(answer, { json }) : answer;
  }

  return async (address, options = {}) => {
    const { pathname } = new URL(String(address));
    const [, kind, file] = PATH.exec(pathname) ?? [];
    const isRead = (options.method ?? 'GET') === 'GET';
    if (kind === 'files' && isRead && file) return download(address, file, options);
    if (kind === 'files' && !isRead) return upload(address, options);
    if (kind === 'strokes' && isRead) return history(address, options);
    if (options.method === 'DELETE' || FREEZES.test(pathname) || (isRead && ABOUT_NODES.test(pathname)))
      return fetch(address, options);
    // Nodes tell clients their addresses. No address may lead around the encryption.
    throw new Error(`this request cannot be encrypted: ${address}`);
  };
}
