import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getSchema } from '@tiptap/core';
import { MarkdownManager } from '@tiptap/markdown';
import StarterKit from '@tiptap/starter-kit';
import { markdownOf } from '../pages/text/markdown.js';
import { seeded } from './support/fake_room.mjs';

const schema = getSchema([StarterKit]);
const marked = new MarkdownManager({ extensions: [] }).instance;
// prettier-ignore
const PIECES = ['#', '# ', '- ', '+ ', '* ', '1. ', '2) ', '> ', '---', '===', '```', '~~~', '`', '|', '|-|', ':-', '    ', '\t', ' ', '\n', 'a', '\\',
  '<b>', '<!--', '&amp;', '&', '[a](b)', '![a](b)', '[a]: b', '**', '_', '(', ')', '"'];

const htmlOf = (block) => marked.parse(markdownOf(schema.node('doc', null, [block])), { gfm: true });
const tagsOf = (html) => Array.from(html.matchAll(/<(?!\/|br>)[^\s>]*/g), ([tag]) => tag.slice(1));
const ENTITIES = { lt: '<', gt: '>', amp: '&', quot: '"' };
const lettersOf = (html) =>
  html
    .replace(/<.*?>/gs, '')
    .replace(/&(#?)(\w+);/g, (_, isNumber, name) => (isNumber ? String.fromCharCode(name) : ENTITIES[name]))
    .replace(/\s/g, '');

test('at random, what people type is text for a reader of Markdown', () => {
  const random = seeded(1);
  const piece = () => PIECES[Math.floor(random() * PIECES.length)];
  const paragraph = (content) => schema.node('paragraph', null, content);
  const lines = (text) => text.split('\n').flatMap((line) => [schema.node('hardBreak'), ...(line ? [schema.text(line)] : [])]).slice(1); // prettier-ignore
  const link = (attrs) => paragraph(schema.text('a', [schema.mark('link', attrs)]));
  /** The tags that must result, the block for a text, and what it shows if that is not the text. */
  const kinds = [
    ['p', (text) => paragraph(lines(text))],
    ['h2', (text) => schema.node('heading', { level: 2 }, lines(text))],
    ['blockquote p', (text) => schema.node('blockquote', null, paragraph(lines(text)))],
    ['ul li', (text) => schema.node('bulletList', null, schema.node('listItem', null, paragraph(lines(text))))],
    ['pre code', (text) => schema.node('codeBlock', { language: text }, schema.text(text))],
    ['p a', (text) => link({ href: `https://example.org/${text}`, title: text }), 'a'],
  ];
  for (let round = 0; round < 300; ++round) {
    const text = Array.from({ length: 1 + (round % 6) }, piece).join('');
    if (!text.trim()) continue;
    for (const [tags, blockOf, shown = text] of kinds) {
      const html = htmlOf(blockOf(text));
      assert.deepEqual(
        [tagsOf(html).join(' '), lettersOf(html)],
        [tags, shown.replace(/\s/g, '')],
        JSON.stringify([text, html]),
      );
    }
  }
});

test('a link in Markdown runs no script, and formats stay', () => {
  const html = (mark, attrs) => htmlOf(schema.node('paragraph', null, schema.text('a', [schema.mark(mark, attrs)])));
  for (const href of ['javascript:alert(1)', ' JavaScript:a', 'javascript&colon;a', 'data:text/html,a', null])
    assert.equal(html('link', { href }), '<p><a href="">a</a></p>\n');
  assert.equal(html('link', { href: 'https://example.org/?a=1' }), '<p><a href="https://example.org/?a=1">a</a></p>\n');
  assert.equal(html('bold'), '<p><strong>a</strong></p>\n');
});
