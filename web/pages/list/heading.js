// What the pages call a board, pad or text.
import { isGenerated } from '../common/address.js';
import { cleanTitle } from '../common/title.js';

/** @param {import('../common/entries.js').Entry} entry @param {import('../common/texts.js').Texts} texts */
export function headingOf({ kind, name, title, key }, texts) {
  if (title || !isGenerated(name)) return title || cleanTitle(name);
  return kind === 'encrypted' && !key ? texts.encryptedBoard : texts.untitled;
}

/** Puts a name or title into a text. `$` in it has no meaning. @param {string} text @param {string} name */
export const withName = (text, name) => text.replace('{n}', () => name);
