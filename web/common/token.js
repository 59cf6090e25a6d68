// The token behind the `#` of the page's address: `/?board=abc123#token=…`. Browsers do not send that part, so it is in no
// server's log.

import { hasRight, readClaims } from '../excalidraw/rights.js';

export { readClaims };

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

/** The rights that a token with these claims gives on more than one drawing. */
export function wideRights({ channels, rooms }) {
  const patterns = Object.entries({ ...channels }).concat(Object.entries({ ...rooms }));
  return patterns.filter(([pattern]) => patterns.length > 1 || pattern.endsWith('*')).map(([, right]) => right);
}

/** Whether a link for others must leave out a token with these claims: it names a user, or is an administrator's. */
export const isPersonal = (claims) => Boolean(claims.sub) || wideRights(claims).includes('admin');

/** False without a token. @param {string | undefined} token */
export const hasExpired = (token) => readClaims(token).exp * 1_000 < Date.now();
