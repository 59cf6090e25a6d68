// Undoes what mail programs and chats do to links. A name may have any characters, so it changes only if the link's token names
// the repaired one, or if that has the form of a generated name.
import { hasRight, readClaims } from '../../packages/client/claims.js';
import { channelOf, isGenerated } from './address.js';

const ROOM_BYTES_MAX = 1_000;
const ENCODINGS_MAX = 3;
const SECRETS = ['key', 'token', 'sign-in'];
/** What a sentence puts after a link. */
const PUNCTUATION = /[\s.,;:!?)\]}>"'*\u00bb\u2019\u201c\u201d\u2026\u3002\uff09]{1,8}$/;
/** What line breaks leave in a link, also in a quoted mail. */
const BREAKS = /[\s+>\u00ad\u200b-\u200f]+/g;

/** Leaves invalid escapes as they are. @param {string} text */
const decodeOnce = (text) =>
  text.replace(/(%[\da-f]{2})+/gi, (escapes) => new URLSearchParams(`a=${escapes}`).get('a'));

/** @param {string} text @returns {string[]} The text, and what each further decoding makes of it. */
function decodings(text) {
  const all = [text];
  while (all.length <= ENCODINGS_MAX) all.push(decodeOnce(all.at(-1)));
  return all;
}

/** @param {string} text */
const withoutEntities = (text) => text.replace(/&(amp(;|%3B))+/gi, '&');

/** Of a key, or of a token with an HS256 signature. What follows after a space is the rest of the mail. @param {string} secret */
const isWhole = (secret) =>
  (/^[\w-]{48}$/.test(secret) && !secret.startsWith('eyJ')) ||
  /^eyJhbGciOiJIUzI1Ni[^.]*\.[^.]+\.[\w-]{43}$/.test(secret);

/** @param {string} name @param {string} value */
function cleanSecret(name, value) {
  let joined = '';
  for (const piece of value.split(BREAKS)) if (!isWhole(joined)) joined += piece;
  return (name === 'key' ? /^[\w-]+/ : /^eyJ[\w=-]*(\.[\w=-]+){0,2}/).exec(joined)?.[0] ?? value;
}

/** @param {string} text A fragment, however it was encoded. @returns {string[][]} Its parameters. */
function parametersIn(text) {
  const parts = withoutEntities(decodings(text).at(-1)).split(/[&#]/);
  return parts.filter(Boolean).map((part) => {
    const [given, ...rest] = part.split('=');
    const [name, value] = [given.replace(BREAKS, ''), rest.join('=')];
    return [name, SECRETS.includes(name) ? cleanSecret(name, value) : value];
  });
}

/**
 * Where the fragment begins in a query that has swallowed it.
 *
 * @param {string} search
 * @param {string} page
 * @returns {number | undefined}
 */
function fragmentIn(search, page) {
  const beginsWithSecret = (/** @type {RegExpMatchArray} */ { 0: mark, index }) => {
    const [name, value] = parametersIn(search.slice(index + mark.length, index + 200))[0] ?? [];
    return name === 'key' ? page === 'encrypted' : SECRETS.includes(name) && value.startsWith('eyJ');
  };
  return [...search.matchAll(/%(?:25){0,2}23(?!%(?:25){0,2}2[36]|&)/g)].find(beginsWithSecret)?.index;
}

/** @param {string} name @param {string} page @returns {string | undefined} Undefined if the name is too long. */
function channelAt(name, page) {
  if (page === 'text') return new TextEncoder().encode(name).length > ROOM_BYTES_MAX ? undefined : `yjs:${name}`;
  try {
    return channelOf(name.normalize('NFC'), page === 'encrypted');
  } catch {
    return undefined;
  }
}

/** @param {string} name @param {string} page @param {string | null} token */
function repairName(name, page, token) {
  const { channels, rooms } = readClaims(token);
  const isNamedByToken = (/** @type {string} */ one) => {
    const rights = ['read', 'write', 'admin'];
    const isRoom = page === 'text' && hasRight({ ...rooms }, one, rights);
    return isRoom || hasRight({ ...channels }, channelAt(one, page) ?? '', rights);
  };
  const candidates = decodings(name).flatMap((one) => [one, one.replace(PUNCTUATION, ''), one.replace(BREAKS, '')]);
  // Without its spaces, "3rd grade fraction" would pass for a generated name, but not for one with a person's prefix.
  const generated = candidates.find((one) => isGenerated(one) && (one.includes('-') || name.startsWith(one)));
  return candidates.find(isNamedByToken) ?? generated ?? name;
}

/** Whether one wrong, missing, added or swapped letter at most separates two words. @param {string} a @param {string} b */
function isNear(a, b) {
  if (a && a[0] === b[0]) return isNear(a.slice(1), b.slice(1));
  return [a, a.slice(1)].some((rest) => rest === b || rest === b.slice(1)) || a === b[1] + b[0] + b.slice(2);
}

/** Whether a parameter is meant to name the drawing, such as `room`, `bord` or `boardId`. @param {string} parameter */
function namesDrawing(parameter) {
  const word = parameter.toLowerCase().replace(/[-_]?(id|name)$/, '');
  return word !== 'zoom' && (isNear(word, 'board') || isNear(word, 'room'));
}

/**
 * @param {string} page The last part of the path.
 * @param {string} search With its `?`.
 * @param {string} hash With its `#`.
 * @param {boolean} [isNameExact] The link comes from one of the pages, and not through a mail.
 * @returns {string | undefined} The query and the fragment, unchanged if they are intact. Undefined if no drawing can have the name.
 */
export function repairLink(page, search, hash, isNameExact = false) {
  const at = hash.length > 1 ? undefined : fragmentIn(search, page);
  const secrets = new URLSearchParams(parametersIn(at === undefined ? hash : search.slice(at)));
  const start = search.slice(0, at);
  const decoded = decodings(start).find((one) => !/^\?(board|room|stay)%/.test(one)) ?? start;
  const query = new URLSearchParams(withoutEntities(decoded));
  if (/^1\W+$/.test(query.get('stay'))) query.set('stay', '1');

  const field = page === 'text' ? 'room' : 'board';
  // Without its name the page would open "demo", which everybody shares.
  const meant = [...query].find(([parameter, value]) => value.trim() && namesDrawing(parameter));
  if (meant && page !== 'boards' && !query.get(field)?.trim()) {
    query.delete(meant[0]);
    query.set(field, meant[1]);
  }
  const given = query.get(field)?.trim();
  if (given && page !== 'boards') {
    const name = isNameExact ? given : repairName(given, page, secrets.get('token'));
    if (!channelAt(name, page)) return undefined;
    if (name !== given) query.set(field, name);
  }
  const before = new URLSearchParams(hash.slice(1));
  const isHashIntact = SECRETS.every((name) => secrets.get(name) === before.get(name));
  const isSearchIntact = `${query}` === `${new URLSearchParams(search)}`;
  return (isSearchIntact ? search : `${query}` && `?${query}`) + (isHashIntact ? hash : `#${secrets}`);
}
