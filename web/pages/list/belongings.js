// All that this browser keeps of a guest. "Leave" removes it, whether he clicks it on the start page or in an editor.
import { del, get } from 'idb-keyval';
import { atMost } from '../common/at_most.js';
import { noteForgotten, noteLeft } from '../common/left.js';
import { forgetName } from '../common/look.js';
import { allEntries } from '../common/entries.js';
import { drawingOf } from './links.js';
import { findUnsaved, removeAllOf } from './local_copies.js';
import { warningsFor } from './warnings.js';

/** As in board/library.js. */
const LIBRARY = 'excalidraw library';
const READ_MS = 3_000; // some browsers never answer

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 * @typedef {{entries: Entry[], unsaved: Entry[], warnings: string[]}} Belongings `warnings`: what he would lose for good.
 */

/** @param {import('../common/texts.js').Texts} texts @returns {Promise<Belongings>} Never rejects. */
export function readBelongings(texts) {
  const read = async () => {
    const [entries, isUnsaved, library] = await Promise.all([allEntries(''), findUnsaved(), get(LIBRARY)]);
    const warnings = [...warningsFor(entries, isUnsaved, texts), ...(library?.length > 0 ? [texts.leaveLibrary] : [])];
    return { entries, unsaved: entries.filter(isUnsaved), warnings };
  };
  const unknown = { entries: [], unsaved: [], warnings: [texts.forgetUnsaved, texts.signOutKeys] };
  return atMost(READ_MS, read(), unknown).catch((error) => {
    console.warn("inkmesh: this browser's storage cannot be read:", error);
    return unknown;
  });
}

/** Forgets his name. Other tabs close his drawings, and the Back button does not open them again. @param {Belongings} belongings */
export function endGuest({ entries, unsaved }) {
  forgetName();
  noteLeft(entries.map(drawingOf), unsaved.map(drawingOf));
}

/** Removes his entries, copies and library. */
export async function removeBelongings() {
  // Another tab may hold up the removal of a copy, and start pages must not wait for that.
  const removed = Promise.all([removeAllOf(''), del(LIBRARY)]);
  await atMost(READ_MS, removed).finally(noteForgotten);
  await removed;
}
