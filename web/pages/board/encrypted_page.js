// The key of the page's board. `/encrypted` is the page of encrypted boards, and their key stands behind the `#` of its address, which
// browsers do not send: `/encrypted?board=abc123#key=…`.
import { entryOf } from '../common/entries.js';
import { newName, pageAddress, readAddress, showAddress } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { prefixOfNewBoard } from '../common/credential.js';
import { encrypted, newKey } from '../../packages/encrypted/index.js';

const PAGE = 'encrypted';
const KEY_LENGTH = 48;
const LIST_MS = 5_000; // some browsers never answer

/**
 * @typedef {object} Encryption
 * @property {import('../../packages/encrypted/index.js').EncryptedLayer} [layer] Undefined if there is a problem.
 * @property {'no_crypto' | 'bad_key'} [problem] Why the board cannot be shown.
 * @property {boolean} [isNew] This visit has made the key.
 * @property {boolean} isCopy The board is new, and gets what the page shows that opened this one.
 */

/** @type {import('../../packages/encrypted/reading.js').Unread} */
let unread = { wrongKey: false, otherKey: false, sealed: 0, plain: 0 };
const listeners = new Set();

/** What cannot be read on this board, for useSyncExternalStore(). */
export const reading = {
  /** @param {() => void} listener */
  subscribe(listener) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
  get: () => unread,
};

function report(next) {
  unread = next;
  for (const listener of listeners) listener();
}

/**
 * The address of a page that begins an encrypted board. The page chooses the board's name and key itself, so each visit begins another one.
 *
 * @param {string} home The address of the node's pages.
 * @param {string} [token]
 * @param {boolean} [isCopy] With what the page shows that opens this address.
 */
export function newBoardAddress(home, token, isCopy = false) {
  const url = new URL(PAGE + location.search, home);
  url.searchParams.delete('board');
  url.searchParams.delete('element');
  url.hash = [`new=${isCopy ? 'copy' : 'empty'}`, token && `token=${token}`].filter(Boolean).join('&');
  return url.href;
}

/** @returns {Promise<Encryption | undefined>} Undefined for a board without encryption. */
async function readEncryption() {
  if (!location.pathname.endsWith(`/${PAGE}`)) return undefined;
  const secrets = new URLSearchParams(location.hash.slice(1));
  const isCopy = secrets.get('new') === 'copy';
  try {
    const isNew = secrets.has('new');
    if (isNew) await nameBoard(secrets);
    else await completeFromList(secrets).catch((error) => console.warn('inkmesh: the list cannot be read:', error));
    const layer = encrypted(secrets.get('key') ?? '', { unread: report });
    await layer.ready;
    return { layer, isNew, isCopy };
  } catch (error) {
    return { problem: error.code, isCopy };
  }
}

/** Completes a link that has lost its end or gained a full stop, if the start page's list has the key. @param {URLSearchParams} secrets */
async function completeFromList(secrets) {
  const given = secrets.get('key') ?? '';
  if (given.length === KEY_LENGTH) return;
  const listed = entryOf({ kind: 'encrypted', name: readAddress(location.search, true).board });
  const entry = await atMost(LIST_MS, listed);
  if (!entry?.key?.startsWith(given.slice(0, KEY_LENGTH))) return;
  secrets.set('key', entry.key);
  if (entry.token && !secrets.has('token')) secrets.set('token', entry.token);
  showAddress(Object.assign(pageAddress(), { hash: secrets.toString() }));
}

/** Gives a new board its name and its key, in the page's address. */
async function nameBoard(secrets) {
  secrets.set('key', await newKey());
  secrets.delete('new');
  const url = pageAddress();
  url.searchParams.set('board', prefixOfNewBoard() + newName());
  url.hash = secrets.toString();
  showAddress(url);
}

export const encryption = await readEncryption();
