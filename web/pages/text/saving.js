// Whether the edits of a text are safe, by the board's rule: saved means on enough nodes, and what is not saved survives a reload.
import { promisifyRequest } from 'idb-keyval';
import { IndexeddbPersistence, fetchUpdates } from 'y-indexeddb';
import { applyUpdate } from 'yjs';
import { parseReason } from '../../packages/client/errors.js';
import { atMost } from '../common/at_most.js';
import { watchFull } from './full.js';

const OPEN_MS = 3_000; // a busy browser answers late, and some never do
const OFFLINE_MS = 5_000; // a shorter time without a connection is no news
/** The key of a flag in the copy. Unlike the start page's entry, it is shared by all tabs that use the copy. */
export const UNSAVED = 'unsaved';
/** The key of a flag: the copy has edits of one identity only. Copies of release 1.0.0 lack it. */
export const OWNER = 'owned';
/** Under `[UNSAVED, client]` is the Yjs client and clock at which a page's unsaved edits begin. */
const clockKeys = () => IDBKeyRange.bound([UNSAVED], [UNSAVED, []]);

/** @param {unknown} error */
const warnUnwritten = (error) => console.warn('inkmesh: the copy of the text cannot be written:', error);

/** A copy that stops, and emits `lost`, when its database misses an update. y-indexeddb alone would go on, and throw at each edit. */
class Copy extends IndexeddbPersistence {
  /** As fetchUnsaved() has last read them. @type {[client: number, clock: number][]} */
  unsavedClocks = [];
  #hasClock = false;
  #isLost = false;
  #pendingWrites = 0;

  /** @param {string} database @param {import('yjs').Doc} doc */
  constructor(database, doc) {
    super(database, doc);
    // A closed database throws before its `close` event. That would hide the update from later listeners, such as the provider.
    const store = this._storeUpdate;
    doc.off('update', store);
    this._storeUpdate = (update, origin) => {
      try {
        store(update, origin);
        if (origin !== this) this.#awaitWrites();
      } catch (error) {
        warnUnwritten(error);
        this.#lose();
      }
    };
    doc.on('update', this._storeUpdate);
    this.on('synced', () => this.#awaitWrites()); // edits from before the database opened are still being written
    // `close`: the site's data was cleared. `versionchange`: "Forget" deletes the database. `abort`: a write has failed.
    const watch = (/** @type {IDBDatabase} */ db) => {
      for (const type of ['close', 'versionchange', 'abort']) db.addEventListener(type, () => this.#lose());
    };
    this._db.then(watch, () => {}); // openCopy() reports the failure
  }

  /** Whether the edits survive a reload, once they are written. */
  get isKept() {
    return this.synced && !this.#isLost;
  }

  /** Whether a write has yet to commit. A reload would abort it. */
  get isWriting() {
    return this.#pendingWrites > 0;
  }

  /** @param {boolean} isUnsaved Whether it has edits that no node has confirmed. */
  flag(isUnsaved) {
    if (this.#isLost) return;
    this.set(UNSAVED, Number(isUnsaved)).catch(warnUnwritten);
    if (isUnsaved) return;
    this.#hasClock = false;
    this.del(/** @type {any} */ (clockKeys())).catch(warnUnwritten);
  }

  /** @param {number} clock This page's, before an edit. */
  noteEdit(clock) {
    this.flag(true);
    if (this.#isLost || this.#hasClock) return;
    this.#hasClock = true;
    this.set(OWNER, 1).catch(warnUnwritten);
    const { clientID } = this.doc;
    this.set(/** @type {any} */ ([UNSAVED, clientID]), /** @type {any} */ ([clientID, clock])).catch(warnUnwritten);
  }

  /** Loads what other pages have left unsaved, and emits `fetched`. */
  async fetchUnsaved() {
    if (!this.isKept) return;
    const fetch = async () => {
      const clocks = await promisifyRequest(this.db.transaction('custom').objectStore('custom').getAll(clockKeys()));
      if (clocks.length === 0) return;
      await fetchUpdates(this);
      this.unsavedClocks = clocks;
      this.emit('fetched', []);
    };
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: the copy of the text cannot be read:', error);
    await atMost(OPEN_MS, fetch().catch(warn));
  }

  /**
   * Takes over the content of another copy, and resolves when it is written. It first emits `taking`, with the clocks of its unsaved edits.
   *
   * @param {Uint8Array} update
   * @param {[key: IDBValidKey, value: unknown][]} records
   * @param {unknown} origin Of the Yjs transaction.
   */
  async take(update, records, origin) {
    this.emit('taking', [update, records.flatMap(([key, clock]) => (key[0] === UNSAVED ? [clock] : []))]);
    const transaction = this.db.transaction(['updates', 'custom'], 'readwrite');
    transaction.objectStore('updates').add(update);
    for (const [key, value] of records) transaction.objectStore('custom').put(value, key);
    const written = promisifyRequest(transaction);
    applyUpdate(this.doc, update, origin);
    await Promise.all([written, this.fetchUnsaved()]);
  }

  /** Deletes the copy unless it has unsaved edits, maybe of another tab. */
  async discardIfSaved() {
    if (!this.isKept || (await this.get(UNSAVED))) return;
    this.#lose();
    await this.clearData();
  }

  /** y-indexeddb does not expose its transactions, but a read is answered only after all earlier writes have ended. */
  #awaitWrites() {
    if (!this.db) return;
    const read = this.db.transaction('updates').objectStore('updates').getKey(0);
    this.#pendingWrites++;
    read.onsuccess = () => this.#pendingWrites--;
  }

  #lose() {
    this.#isLost = true;
    void this.destroy();
    this.emit('lost', []);
  }
}

/**
 * Loads the browser's copy of a text, and keeps it up to date.
 *
 * @param {string} database
 * @param {import('yjs').Doc} doc
 * @returns {Promise<Copy | undefined>} Undefined if the browser keeps nothing. After 3 s the copy is returned even if
 *     it is still loading: see its `synced`.
 */
export async function openCopy(database, doc) {
  try {
    if (!globalThis.indexedDB) return undefined; // blocked storage throws here; y-indexeddb would leave that unhandled
    const copy = new Copy(database, doc);
    const loaded = copy._db.then(() => copy.whenSynced);
    await atMost(OPEN_MS, loaded);
    return copy;
  } catch (error) {
    console.warn('inkmesh: this browser keeps no copy of the text:', error);
    return undefined;
  }
}

/**
 * Reports the state of a text now and after each change.
 *
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {object} local
 * @param {Copy | undefined} local.copy
 * @param {boolean} local.isUnsaved The copy has edits of an earlier visit that no node has confirmed.
 * @param {boolean} local.isGuest The person has come by a link, and the copy ends with that link.
 * @param {(isUnsaved: boolean) => void} local.noteUnsaved Keeps that for the next visit, and for the start page.
 * @param {(state: import('../common/mark.js').PageState) => void} report
 */
export function watchSaving(provider, { copy, isUnsaved, isGuest, noteUnsaved }, report) {
  /** @type {import('../common/mark.js').PageState} */
  const state = { connection: 'opening', waiting: isUnsaved ? 1 : 0, readOnly: false };
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let isAdmitted = false;
  const isSaved = () => provider.synced && provider.unsyncedChanges === 0;
  /** Tabs share the copy. What a closed one has left in it is loaded, and so sent, before the copy counts as saved. */
  const noteSaved = async () => {
    if (copy && !copy.synced) return;
    if (copy?.isKept) await fetchUpdates(copy);
    if (!isSaved()) return;
    noteUnsaved(false);
    copy?.flag(false);
  };
  /** @param {Partial<typeof state>} [change] */
  const update = (change) => {
    Object.assign(state, change);
    // The provider's counter begins again with each connection, so it only says when all is saved.
    if (isSaved()) state.waiting = 0;
    if (state.waiting > 0) noteUnsaved(true);
    else if (isSaved())
      noteSaved().catch((error) => console.warn('inkmesh: the copy of the text cannot be read:', error));
    report({
      ...state,
      overdue: !copy?.isKept && ['offline', 'refused'].includes(state.connection) ? state.waiting : 0,
    });
  };
  const isOver = () => state.error || state.connection === 'refused' || state.connection === 'deleted';
  const awaitConnection = () => {
    timer ??= setTimeout(() => isOver() || update({ connection: 'offline' }), OFFLINE_MS);
  };

  provider.document.on('update', (_, origin, { clientID }, { beforeState }) => {
    if (origin === provider || origin === copy) return;
    copy?.noteEdit(beforeState.get(clientID) ?? 0);
    update({ waiting: state.waiting + 1 });
  });
  provider.on('unsyncedChanges', () => update());
  provider.on('close', awaitConnection);
  watchFull(provider, (full, isRefused) => {
    if (!isRefused) return update({ full });
    // A node has answered, so the page is not offline.
    clearTimeout(timer);
    timer = undefined;
    awaitConnection();
    return update({ full, connection: 'live', waiting: Math.max(state.waiting, 1) });
  });
  provider.on('authenticated', ({ scope }) => {
    isAdmitted = true;
    update({ readOnly: scope === 'readonly' });
  });
  provider.on('synced', () => {
    clearTimeout(timer);
    timer = undefined;
    update({ connection: 'live', reason: undefined, problem: undefined });
  });
  // The protocol has one message for all refusals.
  provider.on('authenticationFailed', (denial) => {
    const { text: reason, problem } = parseReason(denial.reason);
    provider.disconnect();
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: the copy of the text stays:', error);
    if (problem === 'document_deleted') {
      copy?.clearData().catch(warn);
      update({ connection: 'deleted' });
    } else if (isAdmitted && !/^(token|right)_/.test(problem ?? ''))
      update({ connection: 'live', error: reason, readOnly: true });
    else {
      if (isGuest && state.waiting === 0) copy?.discardIfSaved().catch(warn);
      update({ connection: 'refused', reason, problem });
    }
  });
  void copy?.whenSynced.then(() => {
    update({ waiting: Math.max(state.waiting, isUnsaved ? 1 : 0) }); // a late copy brings its unsaved edits only now
  });
  copy?.on('lost', () => update());
  addEventListener('beforeunload', (event) => {
    if (state.waiting > 0 && (!copy?.isKept || copy.isWriting)) event.preventDefault();
  });
  awaitConnection();
  update();
}
