// Each block of a text has the direction of its first letter. The document does not store that.
//
// `dir="auto"` skips children that have the attribute. So list items and quotes have it, and text.css gives paragraphs their direction.
import { element } from '../common/dom.js';

const AUTO = { HTMLAttributes: { dir: 'auto' } };
const LIST_STYLE = '<style>ul, ol { padding: 0 } li { margin-inline-start: 2.5em }</style>';

/** Options for StarterKit. */
export const OWN_DIRECTION = { listItem: AUTO, blockquote: AUTO };

/** Another person's cursor. Her name must not decide the direction of the list item that it is in. @param {Record<string, any>} user */
export function caretOf({ name, color }) {
  const label = element('div', { className: 'collaboration-carets__label', dir: 'auto' }, `${name}`);
  const caret = element('span', { className: 'collaboration-carets__caret' }, label);
  caret.style.borderColor = label.style.backgroundColor = color;
  return caret;
}

/** The text as HTML that needs none of this page's styles. @param {import('@tiptap/core').Editor} editor */
export function htmlWithDirections(editor) {
  const { body } = new DOMParser().parseFromString(editor.getHTML(), 'text/html');
  for (const block of body.querySelectorAll('p, h1, h2, h3, h4, h5, h6, pre'))
    if (!block.matches('[dir] > :first-child')) block.setAttribute('dir', 'auto');
  return `${body.querySelector('li') ? `${LIST_STYLE}` : ''}${body.innerHTML}`;
}
