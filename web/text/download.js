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

/** Lets the browser save the text as a file. @type {(...values: Parameters<typeof fileOf>) => void} */
export const download = (editor, names, format) =>
  saveFile(fileOf(editor, names, format), `${names.fileName}.${format}`);
