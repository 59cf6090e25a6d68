// "Back to how it was" on a board. It changes strokes and not the editor's scene: thousands of shapes are then erased with a few messages,
// which also a full board accepts, and the editor does not adjust what comes back.
import { randomClient } from '../../../packages/client/identity.js';
import { TITLE } from '../../common/title.js';
import { changesOf, isSameVersion, join, readStrokes, renameIds } from '../../../packages/excalidraw/elements.js';
import { repairColor } from '../../../packages/excalidraw/properties.js';
import { repair } from '../../../packages/excalidraw/repair.js';
import { lockedIfPage } from './bring_back.js';
import { PLAIN, imagesAt } from './scene.js';
import { titleIn } from '../../history/title.js';

/**
 * @typedef {import('../../../packages/excalidraw/elements.js').Element} Element
 *
 * @typedef {object} Board Today's.
 * @property {import('../../../packages/client/editor.js').Editor} drawing
 * @property {import('../../../packages/excalidraw/versions.js').Versions} versions
 * @property {{title: string, rename: (title: string) => void}} frame
 * @property {string} [by] This person's name.
 *
 * @typedef {object} State
 * @property {Map<string, Element>} elements By id, without deleted ones.
 * @property {string} background
 * @property {string} title
 */

/**
 * Makes a board equal to what it was at a time.
 *
 * @param {Board} board
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline Complete.
 * @param {number} ts
 * @returns {(() => void) | undefined} Undoes it, redoes it when called again, and so on. Undefined if nothing was different.
 */
export function restoreBoard(board, timeline, ts) {
  const { drawing, versions } = board;
  const then = stateOf(timeline.at(ts));
  let before = stateNow(board);
  if (then.title !== before.title) {
    versions.write([{ name: TITLE }]); // the new title may have to wait for room
    if (then.title) board.frame.rename(then.title);
  }
  const wanted = { ...then, elements: withNewIds(then.elements, versions.stored.gone) };
  const images = imagesAt(timeline, ts);
  const shown = new Set([...then.elements.values()].map(({ fileId }) => fileId));
  const lost = [...images].filter(([id, hash]) => shown.has(id) && versions.stored.files.get(id) !== hash);
  const isChanged = change(board, wanted, () => true) || then.title !== before.title;
  for (const [id, hash] of lost) drawing.client.publish(drawing.channel, { f: { id, hash } });
  if (!isChanged && lost.length === 0) return undefined;

  // As with any undo, what somebody has changed or removed for good since then stays as it is.
  let after = stateNow(board);
  return () => {
    const now = stateNow(board);
    const last = (/** @type {'background' | 'title'} */ name) => (now[name] === after[name] ? before : now)[name];
    const isFree = (/** @type {string} */ id) =>
      !versions.stored.gone.has(id) && isSameVersion(now.elements.get(id), after.elements.get(id));
    change(board, { elements: before.elements, background: last('background'), title: last('title') }, isFree);
    [before, after] = [now, stateNow(board)];
  };
}

/**
 * @param {Board} board
 * @param {State} wanted
 * @param {(id: string) => boolean} isFree Whether an element may be changed.
 * @returns {boolean} Whether anything was different.
 */
function change(board, wanted, isFree) {
  const { versions, frame, by } = board;
  const now = stateNow(board);
  const ids = [...new Set([...now.elements.keys(), ...wanted.elements.keys()])];
  const different = ids.filter((id) => isFree(id) && !isEqual(now.elements.get(id), wanted.elements.get(id)));
  versions.overwrite(new Map(different.map((id) => [id, wanted.elements.get(id)])), by);
  if (wanted.background !== now.background) versions.publishBackground(wanted.background, by);
  if (wanted.title !== now.title) frame.rename(wanted.title);
  return different.length > 0 || wanted.background !== now.background;
}

/** @param {Element | undefined} a @param {Element | undefined} b */
const isEqual = (a, b) =>
  a === b || Boolean(a && b && Object.keys({ ...changesOf(a, b), ...changesOf(b, a) }).length === 0);

/** @param {(Element | undefined)[]} elements */
const presentOf = (elements) => new Map(elements.filter((one) => one && !one.isDeleted).map((one) => [one.id, one]));

/** @param {import('../../../packages/history/timeline.js').Stroke[]} strokes @returns {State} */
function stateOf(strokes) {
  const { elements, backgrounds } = readStrokes(/** @type {{data: any}[]} */ (strokes));
  const joined = [...elements.values()].map((versions) => join(versions.map(({ data }) => data)));
  return {
    elements: presentOf(joined.map((one) => one && lockedIfPage(one))),
    background: repairColor(backgrounds.at(-1)?.data.b) ?? PLAIN,
    title: titleIn(strokes),
  };
}

/** With this person's changes that no node has yet. @param {Board} board @returns {State} */
const stateNow = ({ versions, frame }) => ({
  elements: presentOf(versions.ids.map((id) => versions.newest(id))),
  background: repairColor(versions.background) ?? PLAIN,
  title: frame.title,
});

/**
 * Boards do not show elements that a `gone` stroke names. If the history still has them, they were only hidden, and come back under new
 * ids. These begin with the old ones, which order elements of equal index.
 *
 * @param {Map<string, Element>} elements
 * @param {Set<string>} gone
 * @returns {Map<string, Element>}
 */
function withNewIds(elements, gone) {
  const ids = new Map([...gone].filter((id) => elements.has(id)).map((id) => [id, `${id}-${randomClient()}`]));
  if (ids.size === 0) return elements;
  const renamed = [...elements.values()].map((element) => {
    const copy = repair(element);
    let isAffected = false;
    renameIds(copy, (id) => {
      isAffected ||= ids.has(id);
      return ids.get(id) ?? id;
    });
    return isAffected ? copy : element;
  });
  return presentOf(renamed);
}
