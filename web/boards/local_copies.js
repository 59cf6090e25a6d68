// What the editors keep of a drawing in this browser: its copy, and changes and images that no node has confirmed.
// client/storage.js and excalidraw/images.js describe the records.
import { promisifyRequest } from 'idb-keyval';
import { channelOf } from '../common/address.js';
import { recall, remember } from '../common/memory.js';
import { textDatabase } from './entries.js';

/** @typedef {import('./entries.js').Entry} Entry */

/** @type {{database: string, store: string, isUnsaved: boolean, channel: (key: any, value: any) => string}[]} */
const STORES = [
  { database: 'inkmesh', store: 'outbox', isUnsaved: true, channel: (_, publish) => publish.channel },
  { database: 'inkmesh', store: 'copies', isUnsaved: false, channel: ([, channel]) => channel },
  { database: 'inkmesh-images', store: 'unsent', isUnsaved: true, channel: ([channel]) => channel },
];

const databaseNames = async () => (await indexedDB.databases()).map(({ name }) => name);

/**
 * Visits the records of a board or pad.
 *
 * @param {Entry} entry
 * @param {typeof STORES} stores
 * @param {(cursor: IDBCursorWithValue) => void} visit
 */
async function forRecords({ kind, name }, stores, visit) {
  const wanted = channelOf(name, kind === 'encrypted');
  const existing = await databaseNames(); // to open another one would create it without its stores
  for (const { database, store, channel } of stores.filter((one) => existing.includes(one.database))) {
    const connection = await promisifyRequest(indexedDB.open(database));
    try {
      const transaction = connection.transaction(store, 'readwrite');
      const request = transaction.objectStore(store).openCursor();
      request.onsuccess = () => {
        const cursor = request.result;
        if (cursor && channel(cursor.key, cursor.value) === wanted) visit(cursor);
        cursor?.continue();
      };
      await promisifyRequest(transaction);
    } finally {
      connection.close();
    }
  }
}

/**
 * Whether removeCopies() would lose changes.
 *
 * @param {Entry} entry
 */
export async function hasUnsaved(entry) {
  if (entry.kind === 'text') return entry.isUnsaved === true;
  let found = false;
  const stores = STORES.filter(({ isUnsaved }) => isUnsaved);
  await forRecords(entry, stores, () => (found = true));
  return found;
}

/**
 * Removes the copies of all users of this browser, with their unsaved changes.
 *
 * @param {Entry} entry
 */
export async function removeCopies(entry) {
  if (entry.kind === 'text') {
    const names = (await databaseNames()).filter((name) => name.startsWith(textDatabase(entry.name)));
    await Promise.all(names.map((name) => promisifyRequest(indexedDB.deleteDatabase(name))));
    return;
  }
  await forRecords(entry, STORES, (cursor) => cursor.delete());
  const { tools, place } = recall('view');
  if (place?.board === entry.name) remember('view', { tools });
}
