// Each identity has its own copy of a text, so no page can send the edits of another. This finds those of a person's other links.
import { promisifyRequest } from 'idb-keyval';
import * as Y from 'yjs';
import { textDatabase } from '../common/entries.js';
import { openExisting, textDatabases } from '../list/local_copies.js';
import { identityOf, isOtherLink } from '../common/identity.js';
import { OWNER, UNSAVED } from './saving.js';

/**
 * @typedef {object} StoredCopy
 * @property {string} database
 * @property {string} [identity] Undefined for the copy that all guests have shared in release 1.0.0.
 * @property {boolean} isUnsaved
 * @property {Uint8Array[]} updates
 * @property {[key: IDBValidKey, value: unknown][]} records The others.
 */

/** @param {string} room @param {string} identity */
export function databaseOf(room, identity) {
  const [, link, ...person] = identity.split(' ');
  return textDatabase(room, link ? identity : person.join(' '));
}

/** Tells other pages that this one uses the copy. Without Web Locks they delete it while it is saved, and the page warns as without storage. */
export const holdCopy = (/** @type {string} */ database) =>
  void navigator.locks?.request(database, { mode: 'shared' }, () => new Promise(() => {}));

/** @param {string} room @param {string} database @returns {Promise<StoredCopy | undefined>} */
async function read(room, database) {
  const db = await openExisting(database);
  if (!db) return undefined;
  try {
    const transaction = db.transaction(['updates', 'custom']);
    const [stored, custom] = ['updates', 'custom'].map((name) => transaction.objectStore(name));
    const requests = [stored.getAll(), custom.getAllKeys(), custom.getAll()];
    const [updates, keys, values] = await Promise.all(requests.map(promisifyRequest));
    const valueOf = (/** @type {string} */ key) => values[keys.indexOf(key)];
    const suffix = database.slice(textDatabase(room).length);
    const identity = suffix || (valueOf(OWNER) && identityOf({}));
    /** @type {StoredCopy['records']} */
    const records = keys.flatMap((key, i) => (key === OWNER || key === UNSAVED ? [] : [[key, values[i]]]));
    return { database, identity, isUnsaved: Boolean(valueOf(UNSAVED)), updates, records };
  } finally {
    db.close();
  }
}

export class OtherCopies {
  #room;
  #identity;
  #visit;
  #copy;

  /**
   * @param {string} room
   * @param {string} identity The page's.
   * @param {import('../list/visit.js').Visit} visit
   * @param {Awaited<ReturnType<typeof import('./saving.js').openCopy>>} copy The page's.
   */
  constructor(room, identity, visit, copy) {
    this.#room = room;
    this.#identity = identity;
    this.#visit = visit;
    this.#copy = copy;
  }

  /**
   * Takes over the copy that has no identity, if this page has come by a link or through a proxy that names its user.
   *
   * @param {boolean} hasProxyUser She also gets what was written before a node named her.
   * @returns {Promise<boolean>} Whether it was unsaved.
   */
  async adoptShared(hasProxyUser) {
    const isLink = databaseOf(this.#room, this.#identity).endsWith(this.#identity);
    const shared = (isLink || hasProxyUser) && this.#copy?.isKept && (await read(this.#room, textDatabase(this.#room)));
    if (!shared || (shared.identity && !hasProxyUser)) return false;
    if (shared.isUnsaved) this.#copy.flag(true);
    await this.add(shared, shared.isUnsaved ? this : this.#copy);
    return shared.isUnsaved;
  }

  /** Deletes the saved copies of the person's other links. @returns {Promise<StoredCopy[]>} Those with unsaved edits. */
  async tidy() {
    if (!this.#copy) return [];
    const [room, identity] = [this.#room, this.#identity];
    const names = await textDatabases([{ ...(await this.#visit.before), name: room }]);
    const isNear = (/** @type {string} */ name) =>
      name !== databaseOf(room, identity) &&
      isOtherLink(name.slice(textDatabase(room).length) || identityOf({}), identity);
    const copies = (await Promise.all(names.filter(isNear).map((name) => read(room, name)))).filter(Boolean);
    // A page that ends just after its last edit was saved has no time to clear the flag.
    const known = Y.snapshot(this.#copy.doc);
    for (const one of copies) one.isUnsaved &&= !Y.snapshotContainsUpdate(known, Y.mergeUpdates(one.updates));
    const { held = [] } = (await navigator.locks?.query()) ?? {};
    const isUnused = (/** @type {StoredCopy} */ one) =>
      !one.isUnsaved && !held.some(({ name }) => name === one.database);
    await Promise.all(copies.filter(isUnused).map((one) => this.discard(one)));
    return copies.filter(({ isUnsaved }) => isUnsaved);
  }

  /** Moves a copy into the page's own. @param {StoredCopy} stored @param {unknown} [origin] By default, its edits count as the page's. */
  async add({ database }, origin = this) {
    const stored = await read(this.#room, database); // its page may still be open
    if (!stored) return;
    await this.#copy.take(Y.mergeUpdates(stored.updates), stored.records, origin);
    await this.discard(stored);
  }

  /** @param {StoredCopy} stored */
  async discard({ database }) {
    await promisifyRequest(indexedDB.deleteDatabase(database));
    this.#visit.forgetCopy(database);
  }
}
