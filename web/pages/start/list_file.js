// The list as a file. It has names but no addresses, so a loaded entry can only lead to this page's own node.
import { personIn } from '../common/session.js';
import { TITLE_LENGTH_MAX, cleanTitle } from '../common/title.js';
import { hasExpired, readClaims } from '../common/token.js';
import { readKey } from '../../packages/encrypted/key.js';
import { WORDS_LENGTH_MAX, idOf } from '../common/entries.js';
import { NAME_LENGTH_MAX, isPlace } from '../list/links.js';

/** @typedef {import('../common/entries.js').Entry} Entry */

const TYPE = 'inkmesh-list';
const VERSION = 1;
export const FILE_BYTES_MAX = 32 * 2 ** 20;
export const ENTRIES_MAX = 20_000;
const TOKEN_LENGTH_MAX = 16_384;
/** In characters of the file, where an escaped one takes six. */
const STRING_LENGTH_MAX = 2 * TOKEN_LENGTH_MAX;
const VALUES_MAX = 32 * ENTRIES_MAX;
const TIME_MAX = 8.64e15; // of a Date

/** @param {unknown} value */
const isText = (value) => typeof value === 'string';
/** @param {unknown} value */
const isFlag = (value) => typeof value === 'boolean';
/** @param {unknown} value */
const isTime = (value) => typeof value === 'number' && value >= 0 && value <= TIME_MAX;
/** @param {any} value */
const isToken = (value) =>
  isText(value) &&
  value.length <= TOKEN_LENGTH_MAX &&
  /^[\w=-]+\.[\w=-]+\.[\w=-]+$/.test(value) &&
  typeof (readClaims(value).exp ?? 0) === 'number';

/** The optional fields of an entry. No other field is written or read. @type {[string, (value: any) => boolean][]} */
const FIELDS = [
  ['title', isText],
  ['key', (value) => isText(value) && /^[\w-]{48}$/.test(value)],
  ['token', isToken],
  ['mayWrite', isFlag],
  ['stay', isFlag],
  ['isPinned', isFlag],
  ['addedAt', isTime],
  ['changedAt', isTime],
  ['words', isText],
];

/** An entry that release 0.4.0 has stored can have a personal token. @param {Entry} given @returns {Entry} */
function validPartOf(given) {
  const entry = personIn(given.token) ? { ...given, token: undefined } : given;
  const fields = FIELDS.filter(([field, isValid]) => isValid(entry[field])).map(([field]) => [field, entry[field]]);
  return { kind: entry.kind, name: entry.name, ...Object.fromEntries(fields) };
}

/**
 * Leaves out what a mistyped link has put into the list, because readList() would refuse the whole file for it.
 *
 * @param {Entry[]} entries
 */
export function writeList(entries) {
  const list = { type: TYPE, version: VERSION, entries: entries.filter(isPlace).map(validPartOf) };
  return new Blob([JSON.stringify(list, null, 2), '\n'], { type: 'application/json' });
}

/** Editors on Windows also save UTF-16. JSON starts with an ASCII character, so a zero byte reveals it. @param {Uint8Array} bytes */
function decode(bytes) {
  let encoding = 'utf-8';
  if (bytes[0] === 0xff || bytes[1] === 0) encoding = 'utf-16le';
  if (bytes[0] === 0xfe || bytes[0] === 0) encoding = 'utf-16be';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new Error('it is not text in UTF-8 or UTF-16', { cause });
  }
}

/** Parsing millions of values, or cleaning one huge string, would take seconds and a gigabyte. @param {string} text */
function checkSizes(text) {
  let values = 0;
  for (let i = 0; i < text.length; ++i) {
    if (text[i] === '"') {
      const end = i + STRING_LENGTH_MAX;
      for (++i; i < text.length && text[i] !== '"'; i += text[i] === '\\' ? 2 : 1)
        if (i > end) throw new Error(`it has a text of more than ${STRING_LENGTH_MAX} characters`);
    } else if ((text[i] === ',' || text[i] === '[' || text[i] === '{') && ++values > VALUES_MAX) {
      throw new Error(`it has more than ${VALUES_MAX} values`);
    }
  }
}

/** Browsers' own messages are for programmers, and may quote a key. @param {string} text */
function parse(text) {
  checkSizes(text);
  try {
    return JSON.parse(text.trim());
  } catch (cause) {
    throw new Error('it is cut off, or is not JSON', { cause });
  }
}

/** @param {any} given @param {Crypto} crypto @returns {Promise<Entry>} */
async function readEntry(given, crypto) {
  // As the address of a board does. The name of a room is taken as it is.
  const isBoardName = isText(given?.name) && given.kind !== 'text' && given.name.length <= NAME_LENGTH_MAX;
  const name = isBoardName ? given.name.normalize('NFC') : given?.name;
  if (!isPlace({ kind: given?.kind, name })) throw new Error('"kind" or "name" is not valid');
  const wrong = FIELDS.find(([field, isValid]) => field in given && !isValid(given[field]));
  if (wrong) throw new Error(`"${wrong[0]}" is not valid`);
  const entry = validPartOf({ addedAt: Date.now(), ...given, name });
  if (entry.key && entry.kind !== 'encrypted') throw new Error('only an encrypted board has a key');
  // Without HTTPS, the browser can neither verify a key nor use it.
  if (entry.key && crypto.subtle) await readKey(entry.key, crypto);
  entry.title &&= cleanTitle(entry.title.trim().slice(0, 2 * TITLE_LENGTH_MAX));
  entry.words &&= entry.words.slice(0, WORDS_LENGTH_MAX);
  return entry;
}

/**
 * @param {Blob} file
 * @param {Crypto} [crypto]
 * @returns {Promise<Entry[]>} One for each place. Rejects with the reason unless the whole file is valid.
 */
export async function readList(file, crypto = globalThis.crypto) {
  if (file.size > FILE_BYTES_MAX) throw new Error(`it has more than ${FILE_BYTES_MAX / 2 ** 20} MiB`);
  const list = parse(decode(new Uint8Array(await file.arrayBuffer())));
  if (list?.type !== TYPE || !Array.isArray(list.entries)) throw new Error('it was not made by "Save list"');
  if (list.version !== VERSION) throw new Error(`this release reads only version ${VERSION}`);
  if (list.entries.length > ENTRIES_MAX) throw new Error(`it has more than ${ENTRIES_MAX} entries`);
  /** @type {Map<string, Entry>} */
  const entries = new Map();
  for (const [i, given] of list.entries.entries()) {
    try {
      const entry = await readEntry(given, crypto);
      const earlier = entries.get(idOf(entry));
      if (hasOtherKey(earlier, entry)) throw new Error('an earlier entry has another key for the same board');
      entries.set(idOf(entry), merged(earlier, entry));
    } catch (cause) {
      throw new Error(`entry ${i + 1}: ${cause.message}`, { cause });
    }
  }
  return [...entries.values()];
}

/** @param {Entry | undefined} kept @param {Entry} loaded */
export const hasOtherKey = (kept, loaded) => Boolean(kept?.key && loaded.key && kept.key !== loaded.key);

/**
 * A loaded entry only fills gaps. It never replaces a key, and replaces a token only if that has expired, was refused, or allows less.
 * Unlike in visit.js, no node has just accepted the loaded token, so a later `exp` in it is no reason to give up one that works.
 *
 * @param {Entry | undefined} kept
 * @param {Entry} loaded
 * @returns {Entry}
 */
export function merged(kept, loaded) {
  if (!kept) return loaded;
  if (hasOtherKey(kept, loaded)) return kept;
  const worthOf = (/** @type {Entry} */ { token, mayWrite }) =>
    token && !hasExpired(token) ? [undefined, false, true].indexOf(mayWrite) : -1;
  const { token, mayWrite } = worthOf(loaded) > worthOf(kept) ? loaded : kept;
  return { ...loaded, ...kept, key: kept.key ?? loaded.key, token, mayWrite };
}
