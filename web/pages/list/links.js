// The addresses to which the start page leads.
import { channelOf, homeAddress } from '../common/address.js';
import { hasExpired, readClaims } from '../common/token.js';
import { hasRight } from '../../packages/client/claims.js';

const PAGES = { board: '', encrypted: 'encrypted', pad: 'pad', text: 'text' };
const ROOM_BYTES_MAX = 1_000;
const LINK_LENGTH_MAX = 4_096; // of a token
/** No valid name is longer. It is checked first, because normalizing a name takes quadratic time. */
export const NAME_LENGTH_MAX = ROOM_BYTES_MAX;

/** Whether a page has an address with exactly this name. @param {{kind: unknown, name: unknown}} place */
export function isPlace({ kind, name }) {
  if (typeof kind !== 'string' || !Object.hasOwn(PAGES, kind)) return false;
  if (
    typeof name !== 'string' ||
    !name ||
    name.length > NAME_LENGTH_MAX ||
    name !== name.trim() ||
    /\p{Cs}/u.test(name)
  )
    return false;
  if (kind === 'text') return new TextEncoder().encode(name).length <= ROOM_BYTES_MAX;
  try {
    return Boolean(channelOf(name, kind === 'encrypted'));
  } catch {
    return false; // the name is too long
  }
}

/** How routes name a drawing. @param {import('../common/entries.js').Place} place @returns {{room: string} | {channel: string}} */
export const drawingOf = ({ kind, name }) =>
  kind === 'text' ? { room: name } : { channel: channelOf(name, kind === 'encrypted') };

/** The path of a drawing's routes. @param {import('../common/entries.js').Place} place */
export const pathOf = ({ kind, name }) =>
  kind === 'text' ? `documents/${encodeURIComponent(name)}` : `channels/${channelOf(name, kind === 'encrypted')}`;

/**
 * The first token that has not expired, and gives one of the rights at a place.
 *
 * @param {import('../common/entries.js').Place} place
 * @param {string[]} tokens
 * @param {string[]} [rights]
 */
export function tokenFor({ kind, name }, tokens, rights = ['write', 'admin']) {
  const channel = kind === 'text' ? `yjs:${name}` : channelOf(name, kind === 'encrypted');
  return tokens.find((token) => {
    const { channels, rooms } = readClaims(token);
    const allows =
      hasRight(channels ?? {}, channel, rights) || (kind === 'text' && hasRight(rooms ?? {}, name, rights));
    return allows && !hasExpired(token);
  });
}

/** Whether a token is like those of Share: it names no user, and no drawings by the beginning of their names. @param {unknown} token */
export function isSharedLink(token) {
  if (typeof token !== 'string' || token.length > LINK_LENGTH_MAX || !/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token))
    return false;
  const { sub, channels, rooms } = readClaims(token);
  const patterns = Object.keys({ ...channels, ...rooms });
  return !sub && patterns.length > 0 && !patterns.some((pattern) => pattern.endsWith('*'));
}

/** @param {import('../common/entries.js').Place} place */
export function linkTo({ kind, name, token, key, stay }) {
  const query = new URLSearchParams({ [kind === 'text' ? 'room' : 'board']: name, ...(stay && { stay: '1' }) });
  const secrets = new URLSearchParams({ ...(key && { key }), ...(token && { token }) }).toString();
  return `${homeAddress()}${PAGES[kind]}?${query}${secrets && `#${secrets}`}`;
}

/** The address of something new. @param {import('../common/entries.js').Place} place */
export function linkToNew(place) {
  const { kind, token, stay } = place;
  if (kind !== 'encrypted') return linkTo(place);
  // That page chooses its name and key itself.
  return `${homeAddress()}encrypted${stay ? '?stay=1' : ''}#new=empty${token ? `&token=${token}` : ''}`;
}

/**
 * A replacement for an entry's expired token: one of the same user that opens the drawing, if possible for writing.
 *
 * @param {import('../common/entries.js').Place} entry
 * @param {string[]} tokens
 */
export function renewedToken(entry, tokens) {
  const { sub } = readClaims(entry.token);
  if (!sub || !hasExpired(entry.token)) return undefined;
  const hers = tokens.filter((token) => readClaims(token).sub === sub);
  return tokenFor(entry, hers) ?? tokenFor(entry, hers, ['read']);
}

/**
 * The address for a typed name, with the best token. The name of a board also finds an encrypted board of the list. People take titles
 * for names, so a listed title opens its entry instead of an empty board.
 *
 * @param {import('../common/entries.js').Place} place
 * @param {import('../common/entries.js').Entry[]} entries
 * @param {string[]} tokens
 */
export function linkToNamed(place, entries, tokens) {
  const listed = (/** @type {string} */ kind) =>
    entries.find((entry) => entry.kind === kind && entry.name === place.name);
  const found =
    listed(place.kind) ||
    (place.kind === 'board' && listed('encrypted')) ||
    entries.find((entry) => entry.title === place.name) ||
    place;
  const candidates = [found.token, ...tokens].filter(Boolean);
  return linkTo({ ...found, token: tokenFor(found, candidates) ?? tokenFor(found, candidates, ['read']) });
}
