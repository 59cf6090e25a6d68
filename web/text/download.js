import { element } from '../common/dom.js';
import { saveFile } from '../common/files.js';

/**
 * Lets the browser save the text as a file.
 *
 * @param {import('@tiptap/core').Editor} editor With the extension Markdown.
 * @param {{title: string, fileName: string}} names
 * @param {string} format `md` or `html`.
 */
export function download(editor, { title, fileName }, format) {
  const head = `<meta charset="utf-8">\n${element('title', {}, title || fileName).outerHTML}`;
  const file =
    format === 'md'
      ? new Blob([editor.getMarkdown(), '\n'], { type: 'text/markdown' })
      : new Blob([`<!doctype html>\n${head}\n${editor.getHTML()}\n`], { type: 'text/html' });
  saveFile(file, `${fileName}.${format}`);
}
