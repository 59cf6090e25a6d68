// What Share says about a link.
import { isPersonal, wideRights } from './token.js';

/** Whether a link leads every device to itself. @param {string} link */
export const isLocal = (link) =>
  /^((.+\.)?localhost\.?|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(new URL(link).hostname);

/**
 * What others can do with the link.
 *
 * @param {ReturnType<typeof import('./token.js').readClaims>} claims Of the page's token.
 * @param {boolean | undefined} mayWrite Undefined until a node has accepted the link.
 * @param {import('./texts.js').Texts} texts
 * @param {string} language
 */
export function rightsInWords(claims, mayWrite, texts, language) {
  if (isPersonal(claims)) return texts.sharePersonal;
  const known = mayWrite ? texts.shareEdit : texts.shareView;
  const end = new Date(claims.exp * 1_000);
  const sentences = [
    mayWrite === undefined ? texts.share : known,
    Object.values({ ...claims.channels, ...claims.rooms }).includes('admin') && texts.shareDelete,
    wideRights(claims).length > 0 && texts.shareWide,
    end.getTime() &&
      texts.shareUntil.replace('{n}', end.toLocaleString(language, { dateStyle: 'medium', timeStyle: 'short' })),
  ];
  return sentences.filter(Boolean).join(' ');
}
