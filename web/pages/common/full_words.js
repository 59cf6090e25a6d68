// What the pages say when a drawing or the server is full.
import { parseReason } from '../../packages/client/errors.js';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** @typedef {{limit?: number}} Full `limit`: the drawing's size limit in bytes. Without it, the server is full. */

/** Such as "1.5 MiB", in the units of the cluster file. @param {number} bytes @param {string} [language] */
export function sizeInWords(bytes, language) {
  const unit = Math.max(
    UNITS.findLastIndex((_, power) => bytes >= 1024 ** power),
    0,
  );
  return `${(bytes / 1024 ** unit).toLocaleString(language, { maximumFractionDigits: 1 })}\u00a0${UNITS[unit]}`;
}

/**
 * Why changes wait, and what this person can do.
 *
 * @param {Full} full
 * @param {{mayMakeRoom: boolean, isText: boolean}} person `mayMakeRoom`: with that dialog.
 * @param {import('./texts.js').Texts} texts
 * @param {string} language
 * @returns {{why: string, advice: string, mayMakeRoom: boolean}}
 */
export function fullInWords({ limit }, { mayMakeRoom, isText }, texts, language) {
  if (limit === undefined) return { why: texts.fullServer, advice: texts.tellAdministrator, mayMakeRoom: false };
  const why = texts.fullDrawing.replace('{n}', sizeInWords(limit, language));
  const advice = [isText && texts.deletedTakesRoom, !mayMakeRoom && texts.tellOwner].filter(Boolean).join(' ');
  return { why, advice, mayMakeRoom };
}

/**
 * Reads the reason with which a node has closed a Yjs connection.
 *
 * @param {string} [reason]
 * @returns {Full | undefined} Undefined for other reasons.
 */
export function fullInReason(reason) {
  const { problem, limit } = parseReason(reason);
  if (problem === 'node_full') return {};
  return problem === 'drawing_full' ? { limit } : undefined;
}
