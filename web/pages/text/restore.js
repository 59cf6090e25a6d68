// Makes a Yjs text equal to an earlier version by changing only what differs. Cursors and concurrent edits are attached to Yjs items, and
// the editor's binding would reuse a paragraph's items for its neighbour.
import { initProseMirrorDoc, updateYFragment, ySyncPluginKey } from '@tiptap/y-tiptap';
import * as Y from 'yjs';
import { equalPairs, heaviestPairs } from './align.js';

/** Above this many pairs of changed blocks, they are paired by position. */
const COMPARISONS_MAX = 2 ** 16;

/**
 * @typedef {import('@tiptap/pm/model').Node} Node
 * @typedef {import('./align.js').Pair} Pair
 */

/** Words, and each other character. Scripts without spaces count by character. @param {string} text */
const tokensOf = (text) => text.match(/[\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Arabic}\d]+|./gsu) ?? [];

/** The field of a text's facts that changes whenever going back adds something. */
const RESTORED = 'restoredAt';

/** @param {Y.XmlFragment} fragment @param {Node} doc @param {Y.Map<unknown>} facts */
export function restoreFragment(fragment, doc, facts) {
  const clock = () => Y.getState(fragment.doc.store, fragment.doc.clientID);
  const before = clock();
  fragment.doc.transact(() => {
    const { mapping } = initProseMirrorDoc(fragment, doc.type.schema);
    restoreBlocks(fragment, doc, (element) => /** @type {Node} */ (mapping.get(element)));
    if (clock() > before) facts.set(RESTORED, Date.now()); // a full text takes only deletions
  }, ySyncPluginKey);
}

/**
 * Going back adds copies of what was deleted. Undoing those deletions would add it once more, so other pages forget such steps.
 *
 * @param {Y.UndoManager} undoManager
 * @param {Y.Map<unknown>} facts
 */
export function forgetRestoredDeletions(undoManager, facts) {
  facts.observe(({ keysChanged }, { local }) => {
    if (local || !keysChanged.has(RESTORED)) return;
    const isHarmless = (/** @type {Y.UndoManager['undoStack'][0]} */ { deletions }) => deletions.clients.size === 0;
    undoManager.undoStack = undoManager.undoStack.filter(isHarmless);
    undoManager.redoStack = undoManager.redoStack.filter(isHarmless);
    undoManager.stopCapturing();
  });
}

/** @param {Y.XmlFragment} parent @param {Node} target @param {(element: Y.XmlElement) => Node} nodeOf Today's content. */
function restoreBlocks(parent, target, nodeOf) {
  const elements = /** @type {Y.XmlElement[]} */ (parent.toArray());
  const [old, next] = [elements.map(nodeOf), target.children];
  const keysOf = (/** @type {readonly Node[]} */ nodes) => nodes.map((node) => JSON.stringify(node));
  const equal = equalPairs(keysOf(old), keysOf(next));
  const pairs = [...equal];
  for (const { i, iEnd, j, jEnd } of gapsOf(equal, old.length, next.length))
    for (const [x, y] of similarPairs(old.slice(i, iEnd), next.slice(j, jEnd))) {
      pairs.push([i + x, j + y]);
      const [element, node] = [elements[i + x], next[j + y]];
      if (node.inlineContent || node.isLeaf) restoreWords(element, node);
      else {
        restoreBlocks(element, node, nodeOf);
        write(element, node); // only its attributes still differ
      }
    }
  pairs.sort(([x], [y]) => x - y);
  for (const { i, iEnd, j, jEnd } of gapsOf(pairs, old.length, next.length)) {
    const added = next.slice(j, jEnd).map(({ type }) => new Y.XmlElement(type.name));
    parent.delete(j, iEnd - i);
    parent.insert(j, added);
    for (const [k, element] of added.entries()) write(element, next[j + k]);
  }
}

/** Pairs blocks of the same type that share most words. @param {Node[]} old @param {Node[]} next @returns {Pair[]} */
function similarPairs(old, next) {
  if (old.length * next.length > COMPARISONS_MAX)
    return old.flatMap(({ type }, i) => (type === next[i]?.type ? [/** @type {Pair} */ ([i, i])] : []));
  const wordsOf = (/** @type {Node} */ node) => new Set(tokensOf(node.textBetween(0, node.content.size, ' ')));
  const [a, b] = [old.map(wordsOf), next.map(wordsOf)];
  return heaviestPairs(old.length, next.length, (i, j) => {
    if (old[i].type !== next[j].type) return 0;
    let weight = 1;
    for (const word of a[i]) if (word !== ' ' && b[j].has(word)) weight += 2 * word.length;
    return weight;
  });
}

/** The binding alone would replace everything between a block's first and last difference. @param {Y.XmlElement} element @param {Node} node */
function restoreWords(element, node) {
  const text = element.firstChild;
  if (element.length === 1 && text instanceof Y.XmlText && node.children.every(({ isText }) => isText)) {
    const today = text.toDelta().map((/** @type {{insert: string}} */ { insert }) => insert);
    const [old, next] = [tokensOf(today.join('')), tokensOf(node.textContent)];
    let [at, done] = [0, 0];
    for (const { i, iEnd, j, jEnd } of gapsOf(equalPairs(old, next), old.length, next.length)) {
      at += next.slice(done, j).join('').length;
      done = j;
      text.delete(at, old.slice(i, iEnd).join('').length);
      text.insert(at, next.slice(j, jEnd).join(''));
    }
  }
  write(element, node);
}

/** @param {Y.XmlElement} element @param {Node} node */
const write = (element, node) =>
  updateYFragment(element.doc, element, node, { mapping: new Map(), isOMark: new Map() });

/** The ranges of both lists that lie between pairs. @param {Pair[]} pairs @param {number} oldLength @param {number} newLength */
function* gapsOf(pairs, oldLength, newLength) {
  let [i, j] = [0, 0];
  for (const [iEnd, jEnd] of [...pairs, [oldLength, newLength]]) {
    if (i < iEnd || j < jEnd) yield { i, iEnd, j, jEnd };
    [i, j] = [iEnd + 1, jEnd + 1];
  }
}
