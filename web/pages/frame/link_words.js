// What the pages say about a link: what it allows, why it cannot be made, and why it does not work.
import { hasExpired, wideRights } from '../common/token.js';

/** @typedef {import('../common/texts.js').Texts} Texts */

const RANKS = { none: 0, read: 1, write: 2, admin: 3 };

/** Whether a link leads every device to itself. @param {string} link */
export const isLocal = (link) =>
  /^((.+\.)?localhost\.?|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(new URL(link).hostname);

/**
 * What others can do with a link. They can take its token out, so it allows at least what people without one may do.
 *
 * @param {object} link
 * @param {ReturnType<typeof import('../common/token.js').readClaims>} link.claims Of its token. Empty without one.
 * @param {keyof typeof RANKS | undefined} link.right Of that token. Undefined until a node has accepted the link.
 * @param {keyof typeof RANKS} link.anonymous The right of people without a token.
 * @param {Texts} texts
 * @param {string} language
 */
export function rightsInWords({ claims, right, anonymous }, texts, language) {
  const isNeeded = anonymous === 'none' || RANKS[right ?? 'none'] > RANKS[anonymous];
  const allowed = isNeeded ? right : anonymous;
  if (allowed === 'none') return texts.shareNothing;
  const end = new Date(claims.exp * 1_000);
  const isAdmin = [anonymous, ...Object.values({ ...claims.channels, ...claims.rooms })].includes('admin');
  const sentences = [
    allowed === undefined ? texts.share : texts[allowed === 'read' ? 'shareView' : 'shareEdit'],
    isAdmin && texts.shareDelete,
    wideRights(claims).length > 0 && texts.shareWide,
    isNeeded &&
      end.getTime() &&
      texts.shareUntil.replace('{n}', end.toLocaleString(language, { dateStyle: 'medium', timeStyle: 'short' })),
  ];
  return sentences.filter(Boolean).join(' ');
}

/**
 * Why POST /links has failed.
 *
 * @param {import('../common/calls.js').CallError} error
 * @param {Texts} texts
 */
export function failureInWords({ code, status, message }, texts) {
  if (code === 'unavailable') return texts.linkOffline;
  if (status === 429) return texts.resetTooOften;
  return texts.linkFailed.replace('{n}', () => message);
}

/**
 * Why nodes refuse a page.
 *
 * @param {{link?: string, owner?: unknown}} credential
 * @param {string} [problem] The code of the refusal.
 * @returns {import('./gate.js').Refusal['why']}
 */
export function whyRefused({ link, owner }, problem) {
  if (owner && !problem?.startsWith('right_')) return 'shutSignedOut';
  if (!link) return 'shutNoLink';
  if (problem === 'token_revoked' || problem === 'token_key_removed') return 'shutReset';
  return problem === 'token_expired' || hasExpired(link) ? 'shutExpired' : 'shutBadLink';
}
