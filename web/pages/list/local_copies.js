// What the editors keep of a drawing in this browser: its copy, and changes and images that no node has confirmed.
// client/storage.js, excalidraw/unsent_images.js and opened_file.js describe the records.
import { promisifyRequest } from 'idb-keyval';
import { boardOf, channelOf } from '../common/address.js';
import { recall, remember } from '../common/memory.js';
import { lastView, setLastView } from '../common/views.js';
import { allRecords, removeAllEntries, textDatabase } from '../common/entries.js';

/** @typedef {import('../common/entries.js').Entry} Entry */

/** @type {{database: string, store: string, isUnsaved: boolean, channel: (key: any, value: any) => string}[]} */
const STORES = [
  { database: 'inkmesh', store: 'outbox', isUnsaved: true, channel: (_, publish) => publish.channel },
  { database: 'inkmesh', store: 'copies', isUnsaved: false, channel: ([, channel]) => channel },
  { database: 'inkmesh-images', store: 'unsent', isUnsaved: true, channel: ([channel]) => channel },
  { database: 'inkmesh-opened', store: 'files', isUnsaved: true, channel: (channel) => channel },
];

/** @param {string} name @returns {Promise<IDBDatabase | undefined>} Undefined if the database does not exist. */
export function openExisting(name) {
  const request = indexedDB.open(name);
  request.onupgradeneeded = () => request.transaction.abort(); // it would be created without its stores
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = (event) => {
      event.preventDefault();
      if (request.error.name === 'AbortError') resolve(undefined);
      else reject(request.error);
    };
  });
}

/** The names of the copies of texts. Firefox 115 cannot list databases, so the entries name them, too. @param {Pick<Entry, 'name' | 'unsaved'>[]} texts */
export async function textDatabases(texts) {
  if (texts.length === 0) return [];
  const listed = ((await indexedDB.databases?.()) ?? []).map((database) => database.name);
  return texts.flatMap(({ name, unsaved }) => {
    const all = new Set([textDatabase(name), ...Object.keys(unsaved ?? {}), ...listed]);
    return [...all].filter((database) => database.startsWith(textDatabase(name)));
  });
}

/** @param {Entry} entry Of a board or pad. */
const channelOfEntry = ({ kind, name }) => channelOf(name, kind === 'encrypted');

/**
 * @param {typeof STORES} stores
 * @param {(channel: string, cursor: IDBCursorWithValue) => void} visit Is called for each record.
 */
async function forRecords(stores, visit) {
  for (const { database, store, channel } of stores) {
    const connection = await openExisting(database);
    if (!connection) continue;
    try {
      const transaction = connection.transaction(store, 'readwrite');
      const request = transaction.objectStore(store).openCursor();
      request.onsuccess = () => {
        const cursor = request.result;
        if (cursor) visit(channel(cursor.key, cursor.value), cursor);
        cursor?.continue();
      };
      await promisifyRequest(transaction);
    } finally {
      connection.close();
    }
  }
}

/** @returns {Promise<(entry: Entry) => boolean>} Tells whether removeCopies() would lose changes. */
export async function findUnsaved() {
  const channels = new Set();
  const stores = STORES.filter(({ isUnsaved }) => isUnsaved);
  await forRecords(stores, (channel) => channels.add(channel));
  return (entry) =>
    entry.kind === 'text' ? Object.values(entry.unsaved ?? {}).includes(true) : channels.has(channelOfEntry(entry));
}

/**
 * Removes the copies of all users of this browser, with their unsaved changes.
 *
 * @param {Entry[]} entries
 * @param {string} [owner] A person's prefix. The copies of her boards and pads are removed even if they have no entry.
 */
export async function removeCopies(entries, owner) {
  for (const entry of entries) if (lastView(entry)) setLastView(entry, undefined);
  const names = await textDatabases(entries.filter(({ kind }) => kind === 'text'));
  await Promise.all(names.map((name) => promisifyRequest(indexedDB.deleteDatabase(name))));
  const drawings = entries.filter(({ kind }) => kind !== 'text');
  const channels = new Set(drawings.map(channelOfEntry));
  const isWanted = (/** @type {string} */ channel) =>
    channels.has(channel) || (owner && boardOf(channel)?.name.startsWith(owner));
  await forRecords(STORES, (channel, cursor) => isWanted(channel) && cursor.delete());
  // A `view` record that release 0.3.0 has left in localStorage names the last board.
  const { tools, place } = recall('view');
  if (drawings.some(({ name }) => name === place?.board)) remember('view', { tools });
}

/** Removes all that this browser keeps for a person who has signed out. @param {string} user */
export async function removeAllOf(user) {
  const entries = await allRecords(user);
  await Promise.all([removeCopies(entries, user), removeAllEntries(user)]);
}
