// The boards, pads and texts that this browser has opened. They are kept in IndexedDB, and never sent anywhere.
import { createStore, del, get, promisifyRequest, set, values } from 'idb-keyval';

/**
 * @typedef {object} Place What a link to a page consists of.
 * @property {'board' | 'encrypted' | 'pad' | 'text'} kind
 * @property {string} name Of the board or room, as in the address.
 * @property {string} [token]
 * @property {string} [key] Of an encrypted board.
 * @property {boolean} [stay] As in the address: use no other node's address.
 *
 * @typedef {object} Facts
 * @property {string} [title]
 * @property {string} [words] The beginning of its texts, for the search.
 * @property {number} [changedAt] The last change that this browser has seen, in milliseconds since 1970.
 * @property {boolean} [mayWrite] With the token of the entry. Undefined unless a node accepted it at its last use.
 * @property {boolean} [isPinned]
 * @property {Record<string, boolean>} [unsaved] Of a text, by textDatabase(): the copy has edits that no node has confirmed.
 *
 * @typedef {Place & Facts & {addedAt: number}} Entry
 */

const ENTRIES = createStore('inkmesh-boards', 'entries');
/** Apart from the entries, so that a list of thousands is read quickly. */
const THUMBNAILS = createStore('inkmesh-thumbnails', 'thumbnails');

/** @param {Place} place */
export const idOf = ({ kind, name }) => `${kind} ${name}`;

/** @returns {Promise<Entry[]>} Rejects if the browser keeps nothing. */
export const allEntries = async () => values(ENTRIES);

/**
 * Changes an entry in one transaction, because other tabs do so, too.
 *
 * @param {Place} place
 * @param {(entry: Entry | undefined) => Entry | undefined} change Returns undefined to leave it as it is.
 * @returns {Promise<void>}
 */
export async function changeEntry(place, change) {
  await ENTRIES('readwrite', (store) => {
    const request = store.get(idOf(place));
    const changed = promisifyRequest(request).then((entry) => {
      const next = change(entry);
      if (next) store.put(next, idOf(place));
    });
    return Promise.all([changed, promisifyRequest(store.transaction)]);
  });
}

/** @param {Place} place */
export async function removeEntry(place) {
  await Promise.all([del(idOf(place), ENTRIES), del(idOf(place), THUMBNAILS)]);
}

/** @param {Place} place @returns {Promise<string | undefined>} A `data:` URL. */
export const thumbnailOf = async (place) => get(idOf(place), THUMBNAILS);

/**
 * Does nothing if the entry was forgotten meanwhile.
 *
 * @param {Place} place
 * @param {string | undefined} picture A `data:` URL. Undefined for an empty drawing.
 */
export async function keepThumbnail(place, picture) {
  if (picture && (await get(idOf(place), ENTRIES))) await set(idOf(place), picture, THUMBNAILS);
  else await del(idOf(place), THUMBNAILS);
}

/**
 * The name of the database with the local copy of a text. Each user of tokens has their own.
 *
 * @param {string} room
 * @param {string} [user] Without it, the result is how all such names of the room begin.
 */
export const textDatabase = (room, user = '') => `inkmesh-text ${JSON.stringify(room)} ${user}`;
