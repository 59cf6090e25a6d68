// The addresses to which the start page leads.
import { channelOf, homeAddress, newName } from '../common/address.js';
import { hasExpired, mayWrite, mayWriteRoom, readClaims } from '../common/token.js';

const PAGES = { board: '', encrypted: 'encrypted', pad: 'pad', text: 'text' };

/** @param {import('./entries.js').Place} place */
export function linkTo({ kind, name, token, key, stay }) {
  const query = new URLSearchParams({ [kind === 'text' ? 'room' : 'board']: name, ...(stay && { stay: '1' }) });
  const secrets = new URLSearchParams({ ...(key && { key }), ...(token && { token }) }).toString();
  return `${homeAddress()}${PAGES[kind]}?${query}${secrets && `#${secrets}`}`;
}

/**
 * The address of something new, with the first token that allows writing there, or with none.
 *
 * @param {import('./entries.js').Place['kind']} kind
 * @param {string[]} tokens
 * @param {boolean} stay
 */
export function linkToNew(kind, tokens, stay) {
  const name = newName();
  const allows = (/** @type {ReturnType<typeof readClaims>} */ claims) =>
    kind === 'text' ? mayWriteRoom(claims, name) : mayWrite(claims, channelOf(name, kind === 'encrypted'));
  const token = tokens.find((one) => allows(readClaims(one)) && !hasExpired(one));
  if (kind !== 'encrypted') return linkTo({ kind, name, token, stay });
  // That page chooses its name and key itself.
  return `${homeAddress()}encrypted${stay ? '?stay=1' : ''}#new=empty${token ? `&token=${token}` : ''}`;
}
