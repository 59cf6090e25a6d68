// The text as Markdown. Tiptap escapes what has a meaning within a line. Here, no words become a block, end one, or leave a link either.
import { flattenExtensions } from '@tiptap/core';
import { MarkdownManager } from '@tiptap/markdown';
import StarterKit from '@tiptap/starter-kit';

/** @typedef {import('@tiptap/core').JSONContent} Node */

/** @param {string} lines Inline Markdown, in which these characters are never syntax. */
const asInline = (lines) =>
  lines
    .replace(/^[ \t]/gm, (space) => `&#${space.charCodeAt(0)};`)
    .replace(/^[#+=|:-]/gm, '\\$&')
    .replace(/^(\w+)([.)])(?=\s|$)/gm, (all, mark, end) =>
      /^(\d+|[a-z]|[ivxlcdm]+)$/i.test(mark) ? `${mark}\\${end}` : all,
    );

/** By extension: its Markdown, given the node and Tiptap's own. @type {Record<string, (node: Node, render: (node: Node) => string) => string>} */
const RENDERERS = {
  paragraph: (node, render) => asInline(render(node)),
  heading: (node, render) =>
    render({ ...node, attrs: { level: Math.min(Math.max(Number(node.attrs.level) || 1, 1), 6) } })
      .replace(/\n/g, '<br>')
      .replace(/(\s#*)#\s*$/, '$1\\#'),
  codeBlock({ attrs, content = [] }) {
    const code = content.map(({ text }) => text).join('');
    const longest = [...code.matchAll(/`+/g)].reduce((most, [run]) => Math.max(most, run.length), 2);
    const fence = '`'.repeat(longest + 1);
    return `${fence}${/^[\w#+.-]*/.exec(attrs.language ?? '')[0]}\n${code}\n${fence}`;
  },
  link({ attrs: { href, title }, ...node }, render) {
    const isAllowed = /^(https?|ftps?|mailto|tel):|^[^:&]*$|^[/#?]/i.test(href ?? '');
    const percent = (/** @type {string} */ one) =>
      /[()]/.test(one) ? `%${one.charCodeAt(0).toString(16)}` : encodeURIComponent(one);
    const address = isAllowed ? `${href ?? ''}`.replace(/[\s\p{Cc}<>()\\"`]/gu, percent) : '';
    return render({ ...node, attrs: { href: address, title: `${title ?? ''}`.replace(/[\s`<]+/g, ' ') } });
  },
};

const extensions = flattenExtensions([StarterKit])
  .filter(({ name }) => name !== StarterKit.name)
  .map((extension) => {
    const renderer = RENDERERS[extension.name];
    /** @type {(node: Node, ...rest: any[]) => string} */
    const render = extension.config.renderMarkdown;
    if (!renderer) return extension;
    /** @type {typeof render} */
    const renderMarkdown = (node, ...rest) => renderer(node, (changed) => render(changed, ...rest));
    return /** @type {import('@tiptap/core').Extension} */ (extension).extend({ renderMarkdown });
  });
const manager = new MarkdownManager({ extensions });

/** @param {import('@tiptap/pm/model').Node} doc */
export const markdownOf = (doc) => `${manager.serialize(doc.toJSON())}\n`;
