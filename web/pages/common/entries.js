// The boards, pads and texts that this browser has opened, in IndexedDB. Each person who signs in has databases of her own, so nobody
// is shown another's entries. The parameter `user` selects them: her prefix, or '' for people who are not signed in. Behind a
// proxy that adds the token, each of its users has her own databases for ''.
import { clear, createStore, del, delMany, get, getMany, promisifyRequest, set, setMany, values } from 'idb-keyval';
import { belongsTo } from './address.js';
import { proxyScope } from './proxy_user.js';
import { currentPerson } from './session.js';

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
 * @property {number} [titledAt] When the title was set. With `pinnedAt`, it decides between devices, see list_merge.js.
 * @property {number} [pinnedAt]
 * @property {number} [linkedAt] When a node last accepted the token. It puts somebody else's drawing into a person's list.
 * @property {number} [deletedAt] The entry is a tombstone, which is kept until the person's list has it too. Somebody else's drawing
 *     may only have been forgotten.
 * @property {Record<string, boolean>} [unsaved] For each copy of a text, by textDatabase(): it has edits that no node has confirmed.
 *
 * @typedef {Place & Facts & {addedAt: number}} Entry
 */

export const WORDS_LENGTH_MAX = 500;

/** @type {Map<string, Record<'entries' | 'thumbnails', import('idb-keyval').UseStore>>} */
const stores = new Map();

/** Thumbnails are apart from the entries, so that a list of thousands is read quickly. @param {string} user */
function storesOf(user) {
  if (!stores.has(user)) {
    /** @param {string} name @param {string} store @returns {import('idb-keyval').UseStore} */
    const open = (name, store) => {
      /** @type {import('idb-keyval').UseStore | undefined} */
      let opened;
      return async (mode, use) => {
        const scope = user || (await proxyScope());
        opened ??= createStore(scope ? `${name} ${scope}` : name, store);
        return opened(mode, use);
      };
    };
    stores.set(user, {
      entries: open('inkmesh-boards', 'entries'),
      thumbnails: open('inkmesh-thumbnails', 'thumbnails'),
    });
  }
  return stores.get(user);
}

export const currentUser = () => currentPerson()?.prefix ?? '';

/** @param {Place} place */
export const idOf = ({ kind, name }) => `${kind} ${name}`;

/** A board and the pad of the same name are one drawing. @param {Place} place @returns {Place[]} The board comes first. */
export function placesOfDrawing({ kind, name }) {
  /** @type {Place['kind'][]} */
  const kinds = kind === 'board' || kind === 'pad' ? ['board', 'pad'] : [kind];
  return kinds.map((one) => ({ kind: one, name }));
}

/** With tombstones. @param {string} user @returns {Promise<Entry[]>} */
export const allRecords = async (user) => values(storesOf(user).entries);

/** @returns {Promise<Entry[]>} Rejects if the browser keeps nothing. */
export const allEntries = async (user = currentUser()) => (await allRecords(user)).filter((entry) => !entry.deletedAt);

/** @param {Place} place @returns {Promise<Entry | undefined>} */
export const entryOf = async (place, user = currentUser()) => get(idOf(place), storesOf(user).entries);

/** @param {Place} place @param {string} user */
const isShown = (place, user) => entryOf(place, user).then((entry) => entry !== undefined && !entry.deletedAt);

/** The time of a change. It is after the change before, even if that came from a device whose clock is ahead. */
const stampAfter = (before = 0) => Math.max(Date.now(), before + 1);

/** @param {Entry} entry @param {string} title @returns {Entry} */
export const withTitle = (entry, title) =>
  title === (entry.title ?? '') ? entry : { ...entry, title, titledAt: stampAfter(entry.titledAt) };

/** @param {Entry} entry @param {boolean} isPinned @returns {Entry} */
export const withPin = (entry, isPinned) => ({ ...entry, isPinned, pinnedAt: stampAfter(entry.pinnedAt) });

/**
 * An entry whose link a node has just accepted. If it was forgotten, it is back.
 *
 * @param {Entry} entry
 * @param {Pick<Entry, 'token' | 'stay' | 'mayWrite'>} link
 * @returns {Entry}
 */
export function withLink({ deletedAt = 0, ...entry }, link) {
  const linkedAt = stampAfter(Math.max(entry.linkedAt ?? 0, deletedAt));
  return { ...entry, ...link, addedAt: entry.addedAt || linkedAt, linkedAt };
}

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
export async function changeEntries(places, change, user = currentUser()) {
  await storesOf(user).entries('readwrite', (store) => {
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
export const changeEntry = (place, change, user = currentUser()) => changeEntries([place], change, user);

/** The keys of a thumbnail's layers: the whole picture, and its photos, which the dark theme must not invert. @param {Place} place */
const layersOf = (place) => [idOf(place), `photos ${idOf(place)}`];

/** The key of the preview that sketches.js has made. @param {Place} place */
const sketchKeyOf = (place) => `sketch ${idOf(place)}`;

/** @param {Place} place @param {string} user */
const removePreviews = (place, user) => delMany([...layersOf(place), sketchKeyOf(place)], storesOf(user).thumbnails);

/** @param {Place} place */
export async function removeEntry(place, user = currentUser()) {
  await Promise.all([del(idOf(place), storesOf(user).entries), removePreviews(place, user)]);
}

/** @param {Place[]} places @param {number} deletedAt @param {string} user */
async function leaveTombstones(places, deletedAt, user) {
  await changeEntries(places, (_, one) => ({ ...one, addedAt: 0, deletedAt }), user);
  await Promise.all(places.map((one) => removePreviews(one, user)));
}

/** Removes the entries of a drawing. If its link may be in a person's list, she keeps a tombstone for her other devices. @param {Place} place */
export async function forgetEntries(place, user = currentUser()) {
  const places = placesOfDrawing(place);
  const entries = await getMany(places.map(idOf), storesOf(user).entries);
  const listedAt = Math.max(...entries.map((entry) => entry?.linkedAt ?? entry?.deletedAt ?? 0));
  if (user && listedAt && !belongsTo(place, user)) await leaveTombstones(places, stampAfter(listedAt), user);
  else await Promise.all(places.map((one) => removeEntry(one, user)));
}

/** Removes the entries of a deleted drawing. Its owner keeps a tombstone for her other devices. @param {Place} place */
export const noteDeleted = (place, user = currentUser()) =>
  belongsTo(place, user) ? leaveTombstones(placesOfDrawing(place), Date.now(), user) : forgetEntries(place, user);

/** @param {string} user */
export const removeAllEntries = (user) => Promise.all(Object.values(storesOf(user)).map((store) => clear(store)));

/** @param {Place} place @returns {Promise<string[]>} Its layers as `data:` URLs. None for an empty drawing. */
export const thumbnailOf = async (place, user = currentUser()) =>
  (await getMany(layersOf(place), storesOf(user).thumbnails)).filter(Boolean);

/**
 * Does nothing if the entry was forgotten meanwhile.
 *
 * @param {Place} place
 * @param {string[]} layers As thumbnailOf() returns them.
 */
export async function keepThumbnail(place, layers, user = currentUser()) {
  if (!(await isShown(place, user))) return;
  const pairs = [...layersOf(place), sketchKeyOf(place)].map(
    (key, i) => /** @type {[string, string]} */ ([key, layers[i] ?? '']),
  );
  await setMany(pairs, storesOf(user).thumbnails);
}

/** @typedef {{src?: string, words?: string, changedAt?: number, madeAt: number}} Sketch `changedAt`: of the entry, at that time. */

/** @param {Place} place @param {string} user @returns {Promise<Sketch | undefined>} */
export const sketchOf = async (place, user) => (await get(sketchKeyOf(place), storesOf(user).thumbnails)) || undefined;

/** The next keepThumbnail() removes it. @param {Place} place @param {Sketch} sketch @param {string} user */
export async function keepSketch(place, sketch, user) {
  if (await isShown(place, user)) await set(sketchKeyOf(place), sketch, storesOf(user).thumbnails);
}

/**
 * The name of the database with the local copy of a text. Each user of tokens has their own, and so has each link.
 *
 * @param {string} room
 * @param {string} [user] Or the identity of a link. Without it, the result is how all such names of the room begin.
 */
export const textDatabase = (room, user = '') => `inkmesh-text ${JSON.stringify(room)} ${user}`;
