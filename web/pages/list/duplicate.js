// "Duplicate", in the menu of a card and in that of a board.
import { callNodes } from '../common/calls.js';
import { personalToken } from '../common/session.js';
import { headingOf, withName } from './heading.js';
import { askTitle, withProgress } from '../common/dialog.js';
import { changeEntry, currentUser, keepThumbnail, thumbnailOf, withTitle } from '../common/entries.js';
import { linkTo, pathOf } from './links.js';
import { findUnsaved } from './local_copies.js';
import { Rights } from './rights.js';

/** @typedef {import('../common/entries.js').Entry} Entry */

/** @param {{kind: string}} place */
export const editorOf = ({ kind }) => (kind === 'text' ? import('./edit_text.js') : import('./edit_drawing.js'));

/**
 * Asks for a title, copies the drawing as nodes have it, and adds the copy's card.
 *
 * @param {import('../common/texts.js').Texts} texts
 * @param {Rights} rights
 * @param {Entry} entry
 * @param {string} [source] Whose entries have its thumbnail.
 * @returns {Promise<Entry | undefined>} Undefined if the person has cancelled the question. An AbortError if she cancels later.
 */
export async function duplicateEntry(texts, rights, entry, source) {
  const user = currentUser();
  const warnings = (await findUnsaved())(entry) ? [texts.duplicateUnsaved] : [];
  const question = { action: texts.duplicate, text: texts.duplicateQuestion, warnings };
  const title = await askTitle(texts, question, withName(texts.copyOf, headingOf(entry, texts)));
  if (title === undefined) return undefined;
  const { kind, name, token, stay } = rights.newPlace(entry.kind);
  const now = Date.now();
  /** @type {Entry} */
  const copy = { kind, name, token, stay, mayWrite: true, words: entry.words, addedAt: now, changedAt: now };
  await withProgress(texts, texts.duplicate, async (progress) => {
    const from = { ...entry, token: await rights.tokenFor(entry, 'read') };
    const to = { ...copy, token: token ?? (await personalToken()) };
    try {
      copy.key = await (await editorOf(entry)).duplicate(from, to, title, progress);
      // Before the dialog closes and lets her leave the page: the entry has the only copy of the key.
      await changeEntry(copy, () => withTitle(copy, title), user);
    } catch (error) {
      // Without the right to delete it, the part stays on the nodes, in nobody's list.
      const deleted = callNodes('DELETE', pathOf(copy), { token: await rights.tokenFor(copy, 'admin') });
      deleted.catch((failure) => console.warn('inkmesh: a partial copy stays:', failure));
      throw error;
    }
  });
  await keepThumbnail(copy, await thumbnailOf(entry, source), user);
  return copy;
}

/**
 * For an editor, which offers it to those who may create a drawing.
 *
 * @param {import('../common/texts.js').Texts} texts
 * @param {import('../common/entries.js').Place & {title?: string}} place With the token of the page's link, if it has one.
 * @returns {Promise<string | undefined>} The address of the copy. Otherwise as duplicateEntry().
 */
export async function duplicateDrawing(texts, place) {
  const rights = new Rights(place.token, place.stay);
  rights.tokens = place.token ? [place.token] : [];
  const copy = await duplicateEntry(texts, rights, { ...place, addedAt: 0 });
  return copy && linkTo(copy);
}
