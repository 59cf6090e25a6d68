// What a person loses when this browser forgets all her entries.
import { atMost } from '../common/at_most.js';
import { headingOf } from './cards.js';
import { allEntries } from './entries.js';
import { findUnsaved } from './local_copies.js';

const READ_MS = 10_000; // a frozen tab can lock the databases
const NAMED_MAX = 3; // boards in a warning

/**
 * @param {string} user
 * @param {import('../common/texts.js').Texts} texts
 * @returns {Promise<string[]>} Every warning if the entries cannot be read. Never rejects.
 */
export function warningsAbout(user, texts) {
  /** @param {string} warning @param {import('./entries.js').Entry[]} affected */
  const naming = (warning, affected) => {
    const titles = affected.slice(0, NAMED_MAX).map((entry) => `\u2068${headingOf(entry, texts)}\u2069`);
    return titles.length > 0 ? [`${warning} (${titles.join(', ')}${affected.length > NAMED_MAX ? ', …' : ''})`] : [];
  };
  const read = async () => {
    const [entries, isUnsaved] = await Promise.all([allEntries(user), findUnsaved()]);
    const withKeys = entries.filter(({ key }) => key);
    return [...naming(texts.forgetUnsaved, entries.filter(isUnsaved)), ...naming(texts.signOutKeys, withKeys)];
  };
  const all = [texts.forgetUnsaved, texts.signOutKeys];
  return atMost(READ_MS, read(), all).catch(() => all);
}
