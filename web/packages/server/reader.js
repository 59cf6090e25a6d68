// One call of follow(). Each request gets one round of attempts, so that a failure delays the other work only briefly.
import { setTimeout as sleep } from 'node:timers/promises';
import { optionsOf, refuse } from './arguments.js';
import { FOLLOW } from './calls.js';
import { documentPath, documentPathOfChannel, withQuery } from './names.js';
import { CallError, isRefusal } from './nodes.js';
import { historyOf, readDocument, readList, readPages } from './reads.js';
import { addPage, isDocument, keyOf, namesOf, stateOf } from './rows.js';

/** @typedef {import('./rows.js').Row} Row */

/**
 * @typedef {object} FollowOptions
 * @property {string} [prefix] Only channels and rooms that begin so.
 * @property {boolean} [feed] False: only does the work that `addChanges()` has stored, for example in a receiver of webhooks.
 * @property {boolean} [fromNow] A new store skips what has changed before the call. A store with a cursor continues from there.
 * @property {boolean} [untilIdle] Returns when the store has all that was acknowledged before the call, and no work is left.
 * @property {number} [everyMs] The pause while there is nothing to do: 1,000.
 * @property {AbortSignal} [signal] Makes the call return.
 * @property {(channel: string) => string | undefined | Promise<string | undefined>} [roomOf] Returns the room for a
 *   `channelOfRoom()` whose name is too long for the feed.
 * @property {(error: Error, row?: Row) => void} [onError] Is told of each failure that will be tried again, and of each unknown
 *   room. By default they go to the console.
 */

/** Of a drawing or document without strokes. */
const EMPTY_VERSION = '0'.repeat(16);
const ROWS_AT_ONCE = 200;
/** Then the feed has its turn. */
const WORK_SLICE_MS = 2_000;
const PAUSE_MAX_MS = 300_000;

/** @param {Error} error @param {Row} [row] */
function logFailure(error, row) {
  const task = row ? `copy ${row.channel}` : 'read the feed or the lists';
  console.warn('inkmesh: could not %s:', task, error instanceof CallError ? error.message : error);
}

export class Reader {
  #nodes;
  #store;
  /** @type {FollowOptions} */
  #options;
  /** Where the pass over the work goes on. */
  #after = '';
  /** @type {Map<string, {pauseMs: number, retryAt: number}>} The rows that failed or waited in this pass. */
  #failed = new Map();
  /** @type {Map<string, {pauseMs: number, retryAt: number}>} The same for the pass before. */
  #failedBefore = new Map();

  /**
   * @param {import('./nodes.js').Nodes} nodes
   * @param {import('./rows.js').Store} store
   * @param {FollowOptions} [options]
   */
  constructor(nodes, store, options) {
    if (typeof store?.transaction !== 'function') refuse('store.transaction', 'a function');
    this.#nodes = nodes;
    this.#store = store;
    this.#options = {
      prefix: '',
      feed: true,
      everyMs: 1_000,
      onError: logFailure,
      ...optionsOf(FOLLOW, options),
    };
  }

  async run() {
    const { feed, untilIdle, everyMs, signal, onError } = this.#options;
    while (!signal?.aborted) {
      let page = { more: false, complete: true };
      try {
        if (feed) page = await this.#takePage();
        if (!page.more) await this.#compare();
      } catch (error) {
        if (!(error instanceof CallError) || (isRefusal(error) && [400, 401, 403].includes(error.status))) throw error;
        page.complete = false;
        onError(error);
      }
      if ((await this.#work()) || page.more) continue;
      if (untilIdle && page.complete && (await this.#rowsWithWork('')).length === 0) return;
      await sleep(everyMs, undefined, { signal }).catch((error) => {
        if (!signal?.aborted) throw error;
      });
    }
  }

  /** @param {string} after */
  #rowsWithWork(after) {
    return this.#store.transaction(async (transaction) => transaction.rows(after, ROWS_AT_ONCE, true));
  }

  async #takePage() {
    const { prefix, fromNow } = this.#options;
    const state = await this.#store.transaction(stateOf);
    const stored = state.prefix === prefix ? state.cursor : null; // it has passed the entries of other prefixes
    const cursor = stored ?? (fromNow ? 'now' : null);
    const page = await this.#nodes.call(withQuery('/changes', { cursor, prefix }), { retryMs: 0 });
    await this.#store.transaction((transaction) => addPage(transaction, page, { cursor: page.cursor, prefix }));
    if (!page.complete) this.#nodes.next(); // this node may be cut off
    return page;
  }

  /**
   * After a reset the store may have strokes and deletions that the cluster has lost. So rows that differ from the lists are read
   * again, and deletions are forgotten: one that still holds makes the next read fail with 410.
   */
  async #compare() {
    const { prefix } = this.#options;
    const { resets, compared } = await this.#store.transaction(stateOf);
    if (compared === resets) return;
    /** @type {Map<string, import('./reads.js').Entry>} */
    const entries = new Map();
    for (const path of /^[\w.:-]*$/.test(prefix) ? ['/documents', '/channels'] : ['/documents']) {
      for await (const entry of readList(this.#nodes, path, { prefix, retryMs: 0 })) entries.set(keyOf(entry), entry);
    }
    let after = '';
    while (after !== undefined) {
      after = await this.#store.transaction(async (transaction) => {
        const rows = await transaction.rows(after, ROWS_AT_ONCE, false);
        for (const row of rows) {
          const entry = entries.get(row.key);
          const differs = row.version !== (entry?.version ?? null);
          if (!differs && !row.deleted) continue;
          const listed = row.listed + (differs ? 1 : 0);
          await transaction.put({ ...row, ...(entry && namesOf(entry)), listed, deleted: false });
        }
        if (rows.length === 0)
          await transaction.putState(JSON.stringify({ ...(await stateOf(transaction)), compared: resets }));
        return rows.at(-1)?.key;
      });
    }
  }

  /** Goes on with the pass over all rows with work. True: it was interrupted. */
  async #work() {
    const deadline = performance.now() + WORK_SLICE_MS;
    for (;;) {
      const rows = await this.#rowsWithWork(this.#after);
      if (rows.length === 0) break;
      for (const row of rows) {
        if (this.#options.signal?.aborted || performance.now() > deadline) return true;
        this.#after = row.key;
        await this.#try(row);
      }
    }
    [this.#after, this.#failedBefore, this.#failed] = ['', this.#failed, new Map()];
    return false;
  }

  /** @param {Row} row */
  async #try(row) {
    const task = `${row.key} ${row.deleted}`; // a deletion does not wait for the pause after a failed read
    const last = this.#failedBefore.get(task) ?? { pauseMs: 500, retryAt: 0 };
    if (performance.now() < last.retryAt) {
      this.#failed.set(task, last);
      return;
    }
    try {
      await this.#copy(row);
    } catch (error) {
      // Also of the application's save(): one drawing must not stop the others.
      const pauseMs = Math.min(2 * last.pauseMs, PAUSE_MAX_MS);
      this.#failed.set(task, { pauseMs, retryAt: performance.now() + pauseMs });
      this.#options.onError(error, row);
    }
  }

  /** @param {Row} before */
  async #copy(before) {
    let deleted = false;
    let content;
    try {
      if (!before.deleted) content = await this.#read(before);
    } catch (error) {
      if (error.code === 'unknown_room') this.#options.onError(error, before);
      else if (isRefusal(error) && error.status === 410) deleted = true;
      else throw error;
    }
    await this.#store.transaction(async (transaction) => {
      const row = { ...(await transaction.get(before.key)) };
      // Meanwhile another process may have read it, or forgotten its deletion.
      if (row.done !== before.done || (before.deleted && !row.deleted)) return;
      row.deleted ||= deleted;
      if (row.deleted || content?.version === EMPTY_VERSION) {
        if (row.version !== null) await transaction.remove(row);
        row.version = null;
      } else if (content && content.version !== row.version) {
        row.version = content.version;
        await transaction.save(row, content);
      }
      await transaction.put({ ...row, done: row.deleted ? row.listed : before.listed });
    });
  }

  /** @param {Row} row */
  async #read(row) {
    if (!isDocument(row)) return historyOf(readPages(this.#nodes, row.channel, { retryMs: 0 }));
    let path = documentPathOfChannel(row.channel);
    if (!path) {
      const room = await this.#options.roomOf?.(row.channel);
      const reason = "the room's name is too long for the feed, so it is left out: pass roomOf to follow()";
      if (!room) throw new CallError('unknown_room', reason);
      path = documentPath(room);
    }
    return readDocument(this.#nodes, path, { version: row.version, retryMs: 0 });
  }
}
