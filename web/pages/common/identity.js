// The identity under which a page's waiting work is made. Under any other identity, that work is neither sent nor dropped.
import { readClaims } from './token.js';

/** The end of a token's signature tells links apart, and opens nothing. A link keeps its `jti` after a reset. */
const SIGNATURE_LENGTH = 16;

/**
 * A user is the same with any of her tokens. Everybody else is somebody new with each link.
 *
 * @param {object} page
 * @param {string} [page.link] The token in the page's address.
 * @param {string} [page.owner] The id of the drawing's owner, if she is at this browser.
 * @param {string} [page.person] The id of who has signed in.
 */
export function identityOf({ link = '', owner, person = '' }) {
  const user = readClaims(link).sub ?? owner;
  return user === undefined
    ? `page ${link.slice(-SIGNATURE_LENGTH).replace(/\s/g, '')} ${link && person}`
    : `page  ${user}`;
}

/** @param {string | undefined} identity @returns {string | undefined} Empty for a guest. */
const personIn = (identity) => /^page \S* (.*)$/s.exec(identity ?? '')?.[1];

/** Whether `other` is the same person as `identity`, with another link. @param {string | undefined} other @param {string} identity */
export const isOtherLink = (other, identity) => other !== identity && personIn(other) === personIn(identity);
