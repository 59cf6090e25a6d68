// What a reader of the feed keeps in its store, and how entries become work.
import { isOn, optionsOf, refuse } from './arguments.js';
import { ADD_CHANGES } from './calls.js';

/** @typedef {import('./reads.js').Entry | {id: string, deleted: true}} Change */

/**
 * What a reader knows of one drawing or document.
 *
 * @typedef {object} Row
 * @property {string} key The feed's id, with `-doc` behind it for a document: a drawing can have the same id.
 * @property {string} channel Empty if only the deletion is known.
 * @property {string | null} room Of a document, if the feed has its name.
 * @property {string | null} version Of the last read. Null: the application has no copy.
 * @property {number} listed Counts the entries that were taken as work.
 * @property {number} done `listed` as it was before the last read. Work is left while it is lower.
 * @property {boolean} deleted Until the next reset.
 */

/**
 * @template T
 * @typedef {T | Promise<T>} Awaitable
 */

/**
 * @typedef {object} Transaction
 * @property {() => Awaitable<string | null | undefined>} getState The text of the last `putState()`.
 * @property {(state: string) => unknown} putState Keeps a text with the cursor.
 * @property {(key: string) => Awaitable<Row | null | undefined>} get
 * @property {(row: Row) => unknown} put Adds or replaces a row.
 * @property {(after: string, limit: number, onlyWork: boolean) => Awaitable<Row[]>} rows The first rows with a key above `after`,
 *   by key. `onlyWork`: those with `done < listed`.
 * @property {(row: Row, content: import('./reads.js').History | import('./reads.js').Document) => unknown} save Adds or replaces
 *   the application's copy.
 * @property {(row: Row) => unknown} remove Removes the application's copy.
 */

/**
 * The database of a reader.
 *
 * @typedef {object} Store
 * @property {<T>(body: (transaction: Transaction) => Promise<T>) => Promise<T>} transaction Commits and returns the result of
 *   `body`, or rolls back if that throws. It excludes other transactions of the store.
 */

/**
 * `resets` and `compared` are for the comparison with the lists what `listed` and `done` are for a row.
 *
 * @typedef {{cursor: object | null, prefix: string, resets: number, compared: number}} State
 */

const DOCUMENT_KEY = '-doc';

/** @param {Row} row */
export const isDocument = ({ key }) => key.endsWith(DOCUMENT_KEY);

/** @param {import('./reads.js').Entry} entry */
export const keyOf = (entry) => entry.id + ('room' in entry && entry.channel.startsWith('yjs:') ? DOCUMENT_KEY : '');

/** @param {import('./reads.js').Entry} entry */
export const namesOf = ({ channel, room = null }) => ({ channel, room });

/** Models of a webhook's body often fill absent fields with null or false. @param {any} entry @returns {entry is {deleted: true}} */
const isDeletion = (entry) => isOn(entry.deleted);

/** @param {any} entry */
const isChange = (entry) => (entry?.id ?? '') !== '' && (isDeletion(entry) || Boolean(entry.channel));

/** @param {string} key @returns {Row} */
const newRow = (key) => ({ key, channel: '', room: null, version: null, listed: 0, done: 0, deleted: false });

/** @param {Transaction} transaction @returns {Promise<State>} */
export async function stateOf(transaction) {
  return { cursor: null, prefix: '', resets: 0, compared: 0, ...JSON.parse((await transaction.getState()) ?? '{}') };
}

/**
 * @param {Transaction} transaction
 * @param {{changes: Iterable<Change>, reset?: boolean}} page
 * @param {Partial<State>} [position]
 */
export async function addPage(transaction, { changes, reset }, position) {
  for (const entry of changes) {
    if (isDeletion(entry)) {
      for (const key of [entry.id, entry.id + DOCUMENT_KEY]) {
        const row = (await transaction.get(key)) ?? newRow(key);
        if (!row.deleted) await transaction.put({ ...row, deleted: true, listed: row.channel ? row.listed + 1 : 0 });
      }
      continue;
    }
    const key = keyOf(entry);
    const row = { ...((await transaction.get(key)) ?? newRow(key)), ...namesOf(entry) };
    // While work is left, a read may be under way that will replace the row's version. So no entry is skipped then.
    if (!row.deleted && (row.done < row.listed || !entry.version || row.version !== entry.version))
      await transaction.put({ ...row, listed: row.listed + 1 });
  }
  const state = await stateOf(transaction);
  const changed = JSON.stringify({ ...state, ...position, resets: state.resets + (reset ? 1 : 0) });
  if (changed !== JSON.stringify(state)) await transaction.putState(changed);
}

/**
 * Stores entries, such as those of a webhook, as work for `follow()`.
 *
 * @param {Store} store
 * @param {Change[]} changes
 * @param {{reset?: boolean}} [options] `reset`: also has it compare all rows with the lists.
 * @returns {Promise<void>}
 */
export async function addChanges(store, changes, options) {
  const { reset } = optionsOf(ADD_CHANGES, options);
  const entries = changes?.[Symbol.iterator] && [...changes];
  if (!entries?.every(isChange)) refuse('changes', 'a list of entries, each with id, and with deleted or channel');
  await store.transaction((transaction) => addPage(transaction, { changes: entries, reset }));
}
