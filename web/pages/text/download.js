import * as Y from 'yjs';
import { element } from '../common/dom.js';
import { saveFile } from '../common/files.js';
import { htmlWithDirections } from './direction.js';
import { markdownOf } from './markdown.js';
import { contentOfUpdate } from './versions/content.js';

/**
 * @param {import('@tiptap/core').Editor} editor
 * @param {{title: string, fileName: string}} names
 * @param {string} format `md` or `html`.
 */
export function fileOf(editor, { title, fileName }, format) {
  const head = `<meta charset="utf-8">\n${element('title', {}, title || fileName).outerHTML}`;
  return format === 'md'
    ? new Blob([markdownOf(editor.state.doc)], { type: 'text/markdown' })
    : new Blob([`<!doctype html>\n${head}\n${htmlWithDirections(editor)}\n`], { type: 'text/html' });
}

/** Another copy of the text, as Markdown. @param {import('@tiptap/core').Editor} editor @param {Uint8Array[]} updates */
export function fileOfUpdates(editor, updates) {
  const { doc } = contentOfUpdate(Y.mergeUpdates(updates), editor.schema);
  return new Blob([markdownOf(doc)], { type: 'text/markdown' });
}

/** Lets the browser save the text as a file. @type {(...values: Parameters<typeof fileOf>) => void} */
export const download = (editor, names, format) =>
  saveFile(fileOf(editor, names, format), `${names.fileName}.${format}`);
