// What a person loses when this browser forgets all her entries.
import { atMost } from '../common/at_most.js';
import { headingOf } from './heading.js';
import { allEntries } from '../common/entries.js';
import { findUnsaved } from './local_copies.js';

const READ_MS = 10_000; // a frozen tab can lock the databases
const NAMED_MAX = 3; // boards in a warning

/** @typedef {import('../common/entries.js').Entry} Entry */
/** @typedef {import('../common/texts.js').Texts} Texts */

/** The first titles of some entries. @param {Entry[]} entries @param {Texts} texts */
export function titlesOf(entries, texts) {
  const titles = entries.slice(0, NAMED_MAX).map((entry) => `\u2068${headingOf(entry, texts)}\u2069`);
  return `${titles.join(', ')}${entries.length > NAMED_MAX ? ', …' : ''}`;
}

/** @param {Entry[]} entries @param {(entry: Entry) => boolean} isUnsaved @param {Texts} texts */
export function warningsFor(entries, isUnsaved, texts) {
  /** @param {string} warning @param {Entry[]} affected */
  const naming = (warning, affected) => (affected.length > 0 ? [`${warning} (${titlesOf(affected, texts)})`] : []);
  const withKeys = entries.filter(({ key }) => key);
  return [...naming(texts.forgetUnsaved, entries.filter(isUnsaved)), ...naming(texts.signOutKeys, withKeys)];
}

/**
 * @param {string} user
 * @param {Texts} texts
 * @returns {Promise<string[]>} Every warning if the entries cannot be read. Never rejects.
 */
export function warningsAbout(user, texts) {
  const read = async () => warningsFor(...(await Promise.all([allEntries(user), findUnsaved()])), texts);
  const all = [texts.forgetUnsaved, texts.signOutKeys];
  return atMost(READ_MS, read(), all).catch(() => all);
}
