import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getSchema } from '@tiptap/core';
import StarterKit from '@tiptap/starter-kit';
import { prosemirrorToYDoc, yXmlFragmentToProseMirrorRootNode } from '@tiptap/y-tiptap';
import * as Y from 'yjs';
import { forgetRestoredDeletions, restoreFragment } from '../pages/text/restore.js';
import { seeded } from './support/fake_room.mjs';

const schema = getSchema([StarterKit]);

/** A string is a paragraph, and an array is a list. @param {any} block @returns {import('@tiptap/pm/model').Node} */
function nodeOf(block) {
  if (typeof block === 'string') return schema.node('paragraph', null, block ? schema.text(block) : []);
  if (!Array.isArray(block)) return block;
  const items = block.map((item) => schema.node('listItem', null, [item].flat().map(nodeOf)));
  return schema.node('bulletList', null, items);
}
const docOf = (/** @type {any[]} */ blocks) => schema.node('doc', null, blocks.map(nodeOf));

/** Goes back while somebody offline types "!" after each "Mia". @param {any[]} today @param {any[]} earlier */
function merged(today, earlier) {
  const [hers, his] = [prosemirrorToYDoc(docOf(today), 'text'), new Y.Doc()];
  Y.applyUpdate(his, Y.encodeStateAsUpdate(hers));
  for (const text of his.getXmlFragment('text').createTreeWalker((type) => type instanceof Y.XmlText)) {
    const at = text.toString().indexOf('Mia');
    if (at >= 0) /** @type {Y.XmlText} */ (text).insert(at + 3, '!');
  }
  restoreFragment(hers.getXmlFragment('text'), docOf(earlier), hers.getMap('facts'));
  Y.applyUpdate(hers, Y.encodeStateAsUpdate(his));
  return yXmlFragmentToProseMirrorRootNode(hers.getXmlFragment('text'), schema);
}

test('going back leaves concurrent writing where it was written', () => {
  const lines = Array.from({ length: 3_000 }, (_, i) => `Mia ${i}`);
  const cases = {
    'between changes': [['Task JUNK', '', 'Mia', 'Tom JUNK'], ['Task', 'Mia', 'Tom']],
    'between deleted blocks': [['Mia'], ['Task', 'Mia', 'Tom']],
    'in a list': [['x', ['one JUNK', 'JUNK', 'Mia', 'two JUNK']], [['one', 'Mia', 'two'], 'y']],
    'in a nested list': [[['x', ['top', ['x', 'Mia', 'y']]]], [[['top', ['Mia', 'z']]]]],
    'among empty lines': [['', '', 'Mia has a long street, and she writes very much about it.'], ['Mia has a long street, and she writes very much about it.', '']],
    'in a changed block': [['JUNK', 'JUNK so Mia says JUNK'], ['so Mia says', 'Tom']],
    'in a long text': [['x', ...lines, 'y'], [...lines, 'z']],
  }; // prettier-ignore
  for (const [name, [today, earlier]] of Object.entries(cases))
    assert.equal(`${merged(today, earlier)}`, `${docOf(earlier)}`.replaceAll('Mia', 'Mia!'), name);
});

test("after somebody has gone back, another person's undo and redo add nothing twice", () => {
  const earlier = ['Task', 'Mia has a street', ['one', 'two']];
  const deletions = {
    everything: (text) => text.delete(0, text.length),
    'a list': (text) => text.delete(2),
    'some words': (text) => text.get(1).firstChild.delete(3, 6),
  };
  for (const [name, remove] of Object.entries(deletions))
    for (const stack of ['undo', 'redo']) {
      const [hers, his] = [prosemirrorToYDoc(docOf(earlier), 'text'), new Y.Doc()];
      Y.applyUpdate(his, Y.encodeStateAsUpdate(hers));
      const text = his.getXmlFragment('text');
      const manager = new Y.UndoManager(text, { captureTimeout: 0, trackedOrigins: new Set(['own']) });
      forgetRestoredDeletions(manager, his.getMap('facts'));
      his.transact(() => remove(text), 'own');
      if (stack === 'redo') manager.redoStack = manager.undoStack.splice(0); // as after undoing his own writing
      Y.applyUpdate(hers, Y.encodeStateAsUpdate(his));
      restoreFragment(hers.getXmlFragment('text'), docOf(earlier), hers.getMap('facts'));
      Y.applyUpdate(his, Y.encodeStateAsUpdate(hers));
      manager[stack]();
      assert.equal(`${yXmlFragmentToProseMirrorRootNode(text, schema)}`, `${docOf(earlier)}`, `${stack}: ${name}`);
    }
});

test('at random, going back gives exactly the earlier version', () => {
  const random = seeded(1);
  const upTo = (/** @type {number} */ n) => Math.floor(random() * n);
  const some = (/** @type {() => any} */ make, least = 1) => Array.from({ length: least + upTo(4) }, make);
  const word = () => schema.text(['a ', 'bc', '😀', '😁', '街'][upTo(5)], upTo(3) ? [] : [schema.mark('bold')]);
  const inline = () => some(() => (upTo(9) ? word() : schema.node('hardBreak')), 0);
  const paragraph = () => schema.node('paragraph', null, inline());
  const items = () => some(() => schema.node('listItem', null, [paragraph(), ...(upTo(5) ? [] : [block()])]));
  /** @type {(() => import('@tiptap/pm/model').Node)[]} */
  const kinds = [
    paragraph,
    paragraph,
    () => schema.node('heading', { level: 1 + upTo(2) }, inline()),
    () => schema.node('horizontalRule'),
    () => schema.node('blockquote', null, some(paragraph)),
    () => schema.node('orderedList', { start: 1 + upTo(2) }, items()),
  ];
  const block = () => kinds[upTo(kinds.length)]();
  for (let round = 0; round < 500; ++round) {
    const [today, earlier] = [some(block), some(block)];
    assert.deepEqual(merged(today, earlier).toJSON(), docOf(earlier).toJSON());
  }
});
