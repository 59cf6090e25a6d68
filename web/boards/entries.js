// The boards, pads and texts that this browser has opened. They are kept in IndexedDB, and never sent anywhere.
import { createStore, del, delMany, get, getMany, promisifyRequest, setMany, values } from 'idb-keyval';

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
 * @property {Record<string, boolean>} [unsaved] For each copy of a text, by textDatabase(): it has edits that no node has confirmed.
 *
 * @typedef {Place & Facts & {addedAt: number}} Entry
 */

export const WORDS_LENGTH_MAX = 500;

const ENTRIES = createStore('inkmesh-boards', 'entries');
/** Apart from the entries, so that a list of thousands is read quickly. */
const THUMBNAILS = createStore('inkmesh-thumbnails', 'thumbnails');

/** @param {Place} place */
export const idOf = ({ kind, name }) => `${kind} ${name}`;

/** @returns {Promise<Entry[]>} Rejects if the browser keeps nothing. */
export const allEntries = async () => values(ENTRIES);

/** @param {Place} place @returns {Promise<Entry | undefined>} */
export const entryOf = async (place) => get(idOf(place), ENTRIES);

/** Asks the browser not to clear the site's storage by itself. It may refuse, and without HTTPS there is no way to ask. */
export function askForLastingStorage() {
  navigator.storage?.persist?.().catch((error) => console.warn('inkmesh: no lasting storage:', error));
}

/**
 * Changes entries in one transaction, because other tabs change them, too.
 *
 * @template {Place} Given
 * @param {Given[]} places All different.
 * @param {(entry: Entry | undefined, place: Given) => Entry | undefined} change Returns undefined to leave an entry as it is.
 * @returns {Promise<void>}
 */
export async function changeEntries(places, change) {
  await ENTRIES('readwrite', (store) => {
    const changes = places.map(async (place) => {
      const next = change(await promisifyRequest(store.get(idOf(place))), place);
      try {
        if (next) store.put(next, idOf(place));
      } catch (error) {
        store.transaction.abort(); // all or nothing
        throw error;
      }
    });
    return Promise.all([...changes, promisifyRequest(store.transaction)]);
  });
}

/** @param {Place} place @param {(entry: Entry | undefined) => Entry | undefined} change */
export const changeEntry = (place, change) => changeEntries([place], change);

/** The keys of a thumbnail's layers: the whole picture, and its photos, which the dark theme must not invert. @param {Place} place */
const layersOf = (place) => [idOf(place), `photos ${idOf(place)}`];

/** @param {Place} place */
export async function removeEntry(place) {
  await Promise.all([del(idOf(place), ENTRIES), delMany(layersOf(place), THUMBNAILS)]);
}

/** @param {Place} place @returns {Promise<string[]>} Its layers as `data:` URLs. None for an empty drawing. */
export const thumbnailOf = async (place) => (await getMany(layersOf(place), THUMBNAILS)).filter(Boolean);

/**
 * Does nothing if the entry was forgotten meanwhile.
 *
 * @param {Place} place
 * @param {string[]} layers As thumbnailOf() returns them.
 */
export async function keepThumbnail(place, layers) {
  if (await entryOf(place))
    await setMany(
      layersOf(place).map((key, i) => [key, layers[i] ?? '']),
      THUMBNAILS,
    );
}

/**
 * The name of the database with the local copy of a text. Each user of tokens has their own.
 *
 * @param {string} room
 * @param {string} [user] Without it, the result is how all such names of the room begin.
 */
export const textDatabase = (room, user = '') => `inkmesh-text ${JSON.stringify(room)} ${user}`;
