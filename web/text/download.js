import { element } from '../common/dom.js';

/**
 * Lets the browser save the text as a file.
 *
 * @param {import('@tiptap/core').Editor} editor With the extension Markdown.
 * @param {string} title
 * @param {string} format `md` or `html`.
 */
export function download(editor, title, format) {
  const head = `<meta charset="utf-8">\n${element('title', {}, title).outerHTML}`;
  const file =
    format === 'md'
      ? new Blob([editor.getMarkdown(), '\n'], { type: 'text/markdown' })
      : new Blob([`<!doctype html>\n${head}\n${editor.getHTML()}\n`], { type: 'text/html' });
  const href = URL.createObjectURL(file);
  element('a', { href, download: `${title}.${format}` }).click(); // browsers replace what a file name cannot have
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
