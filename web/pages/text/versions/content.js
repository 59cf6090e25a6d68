// What a version of a text has: its title and its ProseMirror document.
import { yXmlFragmentToProseMirrorRootNode } from '@tiptap/y-tiptap';
import * as Y from 'yjs';
import { cleanTitle } from '../../common/title.js';
import { equalPairs } from '../align.js';

/**
 * @typedef {import('@tiptap/pm/model').Schema} Schema
 * @typedef {{title: string, doc: import('@tiptap/pm/model').Node}} Content
 * @typedef {{added: number, deleted: number, isRenamed: boolean, blocks: number[]}} Difference `blocks`: the new or changed top-level ones.
 */

/** @param {Uint8Array} update A whole document. @param {Schema} schema @returns {Content} */
export function contentOfUpdate(update, schema) {
  const text = new Y.Doc();
  Y.applyUpdate(text, update);
  const doc = yXmlFragmentToProseMirrorRootNode(text.getXmlFragment('default'), schema);
  return { title: cleanTitle(text.getMap('inkmesh').get('title')), doc };
}

/**
 * @param {string | undefined} json Of a recorded version. Any writer may have stored it.
 * @param {Schema} schema
 * @returns {Content}
 * @throws {Error} If the editor could not have written it.
 */
export function contentOfJson(json, schema) {
  const stored = JSON.parse(json);
  const doc = schema.topNodeType.create(null, schema.nodeFromJSON(stored.doc).content);
  doc.check();
  return { title: cleanTitle(stored.title), doc };
}

/** @param {Content} before @param {Content} after @returns {Difference} */
export function differenceOf(before, after) {
  const [old, next] = [before, after].map(({ doc }) => doc.children);
  const [oldKeys, keys] = [old, next].map((blocks) => blocks.map((block) => JSON.stringify(block)));
  const equal = equalPairs(oldKeys, keys);
  const [oldEqual, nextEqual] = [0, 1].map((side) => new Set(equal.map((pair) => pair[side])));
  const lettersOf = (/** @type {typeof old} */ blocks, /** @type {Set<number>} */ skipped) =>
    blocks.flatMap(({ textContent }, i) => (skipped.has(i) ? [] : textContent.split('')));
  const [gone, come] = [lettersOf(old, oldEqual), lettersOf(next, nextEqual)];
  const kept = equalPairs(gone, come).length;
  return {
    added: come.length - kept,
    deleted: gone.length - kept,
    isRenamed: before.title !== after.title,
    blocks: [...next.keys()].filter((j) => !nextEqual.has(j)),
  };
}
