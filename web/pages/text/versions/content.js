// What a version of a text has: its title and its ProseMirror document.
import { cleanTitle } from '../../common/title.js';
import { commonEnds } from './text_delta.js';

/** @typedef {{title: string, doc: import('@tiptap/pm/model').Node}} Content */

/** @param {Content} content */
export const writeContent = ({ title, doc }) => JSON.stringify({ title, doc });

/**
 * @param {string | undefined} json Any writer may have stored it.
 * @param {import('@tiptap/pm/model').Schema} schema
 * @returns {Content}
 * @throws {Error} If the editor could not have written it.
 */
export function readContent(json, schema) {
  const stored = JSON.parse(json);
  const doc = schema.topNodeType.create(null, schema.nodeFromJSON(stored.doc).content);
  doc.check();
  return { title: cleanTitle(stored.title), doc };
}

/**
 * What one transaction has changed. Changes in several places count as one, from the first to the last.
 *
 * @param {Content} before
 * @param {Content} after
 * @returns {(import('./text_versions.js').Edits & {shift: number}) | undefined} `shift`: the number of top-level blocks that it
 *     has added. Undefined if nothing has changed.
 */
export function editBetween({ title: oldTitle, doc: old }, { title, doc }) {
  const renamed = title !== oldTitle || undefined;
  const start = old.content.findDiffStart(doc.content);
  if (start === null) return renamed && { added: 0, deleted: 0, first: -1, last: -1, renamed, shift: 0 };
  const ends = old.content.findDiffEnd(doc.content);
  const overlap = Math.max(start - Math.min(ends.a, ends.b), 0);
  const end = ends.b + overlap;
  const [gone, come] = [old.textBetween(start, ends.a + overlap), doc.textBetween(start, end)];
  const { prefix, suffix } = commonEnds(gone, come); // formatting changes no characters
  return {
    added: come.length - prefix - suffix,
    deleted: gone.length - prefix - suffix,
    first: doc.resolve(start).index(0),
    last: doc.resolve(Math.max(start, end - 1)).index(0),
    renamed,
    shift: doc.childCount - old.childCount,
  };
}
