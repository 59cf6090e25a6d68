// The token behind the `#` of the page's address: `/?board=abc123#token=…`. Browsers do not send that part, so it is in no
// server's log.

import { hasRight, readClaims } from '../../packages/client/claims.js';

export { readClaims };

const CHANNEL_LENGTH_MAX = 128;

/** @returns {string | undefined} */
export function readToken(hash) {
  return new URLSearchParams(hash.slice(1)).get('token') || undefined;
}

/** Whether a token with these claims allows drawing in a channel. */
export function mayWrite(claims, channel) {
  return hasRight(claims.channels ?? {}, channel, ['write', 'admin']);
}

/** Whether a token with these claims allows deleting a channel. */
export function mayDelete(claims, channel) {
  return hasRight(claims.channels ?? {}, channel, ['admin']);
}

/** Whether a token with these claims allows listing all drawings. */
export const mayList = (claims) => claims.channels?.['*'] === 'admin';

/** Whether a channel has the history of a room. The channel of a very long name is a hash, which is not compared. */
function isChannelOf(room, channel) {
  const hex = (byte) => `:${byte.toString(16).padStart(2, '0')}`;
  const escaped = `yjs:${room.replace(/[^\w.-]+/g, (text) => [...new TextEncoder().encode(text)].map(hex).join(''))}`;
  return escaped.length > CHANNEL_LENGTH_MAX ? /^yjs:::\w+$/.test(channel) : channel === escaped;
}

/** The rights that a token with these claims gives on more than one drawing. */
export function wideRights({ channels, rooms }) {
  const patterns = Object.entries({ ...channels }).concat(Object.entries({ ...rooms }));
  const [[room], [channel]] = [rooms, channels].map((rights) => Object.keys({ ...rights }));
  const isOneText = patterns.length === 2 && room && channel && isChannelOf(room, channel);
  return patterns
    .filter(([pattern]) => (patterns.length > 1 && !isOneText) || pattern.endsWith('*'))
    .map(([, right]) => right);
}

/** Whether a link for others must leave out a token with these claims: it names a user, or is an administrator's. */
export const isPersonal = (claims) => Boolean(claims.sub) || wideRights(claims).includes('admin');

/** False without a token. @param {string | undefined} token */
export const hasExpired = (token) => readClaims(token).exp * 1_000 < Date.now();
