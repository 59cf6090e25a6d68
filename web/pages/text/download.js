import { yXmlFragmentToProseMirrorRootNode } from '@tiptap/y-tiptap';
import * as Y from 'yjs';
import { element } from '../common/dom.js';
import { saveFile } from '../common/files.js';
import { htmlWithDirections } from './direction.js';

/**
 * @param {import('@tiptap/core').Editor} editor With the extension Markdown.
 * @param {{title: string, fileName: string}} names
 * @param {string} format `md` or `html`.
 */
export function fileOf(editor, { title, fileName }, format) {
  const head = `<meta charset="utf-8">\n${element('title', {}, title || fileName).outerHTML}`;
  return format === 'md'
    ? new Blob([editor.getMarkdown(), '\n'], { type: 'text/markdown' })
    : new Blob([`<!doctype html>\n${head}\n${htmlWithDirections(editor)}\n`], { type: 'text/html' });
}

/** Another copy of the text, as Markdown. @param {import('@tiptap/core').Editor} editor @param {Uint8Array[]} updates */
export function fileOfUpdates(editor, updates) {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, Y.mergeUpdates(updates));
  const content = yXmlFragmentToProseMirrorRootNode(doc.getXmlFragment('default'), editor.schema);
  return new Blob([editor.markdown.serialize(content.toJSON()), '\n'], { type: 'text/markdown' });
}

/** Lets the browser save the text as a file. @type {(...values: Parameters<typeof fileOf>) => void} */
export const download = (editor, names, format) =>
  saveFile(fileOf(editor, names, format), `${names.fileName}.${format}`);
