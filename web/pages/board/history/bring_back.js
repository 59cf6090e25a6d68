// How shapes of an earlier time come back onto today's board.
import { isPage } from '../pdf/pages.js';
import { randomClient } from '../../../packages/client/identity.js';
import { changesOf, renameIds, stampsAfter } from '../../../packages/excalidraw/elements.js';

/** @typedef {import('../../../packages/excalidraw/elements.js').Element} Element */

const BESIDE = 40; // between today's version of a shape and the old one
/** Properties that the editor changes by itself. */
const INVISIBLE = new Set(['index', 'boundElements', 'seed', 'status', 'lastCommittedPoint', 'isDeleted']);

/** A worksheet's page comes back locked, because it had to be unlocked to be deleted or moved. @param {Element} element */
export const lockedIfPage = (element) => (isPage(element) && !element.locked ? { ...element, locked: true } : element);

/**
 * Compares the shapes of an earlier time with today's.
 *
 * @param {Element[]} then As they were stored then.
 * @param {Map<string, Element>} now As they are stored now, by id.
 * @param {readonly Element[]} scene Today's scene of the editor, with deleted elements.
 * @returns {{missing: Element[], changed: Element[]}} Those of `then` that are not on today's board, and those that look different.
 */
export function compareWithToday(then, now, scene) {
  const present = new Map(scene.filter(({ isDeleted }) => !isDeleted).map((element) => [element.id, element]));
  const missing = then.filter(({ id }) => !present.has(id));
  const changed = then.filter((element) => {
    const today = now.get(element.id) ?? present.get(element.id);
    return present.has(element.id) && today !== element && looksDifferent(element, today);
  });
  return { missing, changed };
}

function looksDifferent(a, b) {
  const names = [...Object.keys(changesOf(a, b)), ...Object.keys(changesOf(b, a))];
  return names.some((name) => !INVISIBLE.has(name));
}

/**
 * Puts shapes of an earlier time onto today's board. All of today's stay, unless `replace` is true and they are the same shapes.
 *
 * @param {readonly Element[]} scene Today's scene of the editor, with deleted elements. It is not changed.
 * @param {Element[]} shapes Copies, which this function may change.
 * @param {boolean} replace Of a shape that is on today's board, the old version replaces today's. Otherwise it is put beside it, as
 *     another shape.
 * @returns {{elements: Element[], ids: string[]}} The next scene, and the ids of the shapes that have come back.
 */
export function bringBack(scene, shapes, replace) {
  const present = new Set(scene.filter(({ isDeleted }) => !isDeleted).map(({ id }) => id));
  const double = new Set(shapes.map(({ id }) => id).filter((id) => !replace && present.has(id)));
  const doubles = shapes.filter(({ id, containerId }) => double.has(id) || double.has(containerId)); // a label stays with its shape
  putBeside(doubles, scene);
  rename(doubles);
  const today = new Map(scene.map((element) => [element.id, element]));
  for (const shape of shapes) {
    const present = today.get(shape.id);
    // Labels and arrows that it has got since stay with it.
    if (present && !present.isDeleted) shape.boundElements = joined(shape.boundElements, present.boundElements);
    const version = Math.max(shape.version, present?.version ?? 0);
    today.set(shape.id, Object.assign(shape, { isDeleted: false }, stampsAfter(version)));
  }
  connect(today, shapes);
  return { elements: inOrder([...today.values()], new Set(shapes)), ids: shapes.map(({ id }) => id) };
}

/**
 * Gives new ids to shapes that a `gone` stroke names, because boards would not show them. The history still has them if the author of
 * that stroke could not remove anything permanently.
 *
 * @param {Element[]} shapes They are changed.
 * @param {Set<string>} gone
 */
export function renameGone(shapes, gone) {
  const ids = new Map(shapes.filter(({ id }) => gone.has(id)).map(({ id }) => [id, randomClient()]));
  if (ids.size > 0) for (const shape of shapes) renameIds(shape, (id) => ids.get(id) ?? id);
}

/** Two lists of bound elements as one. An editor has null for none. */
const joined = (old, present) => [
  ...new Map([...(old ?? []), ...(present ?? [])].map((bound) => [bound.id, bound])).values(),
];

/** Moves old versions so far that they do not cover today's. */
function putBeside(doubles, scene) {
  if (doubles.length === 0) return;
  const ids = new Set(doubles.map(({ id }) => id));
  const [old, today] = [boxOf(doubles), boxOf(scene.filter(({ id, isDeleted }) => ids.has(id) && !isDeleted))];
  const isCovered =
    old.left < today.right && today.left < old.right && old.top < today.bottom && today.top < old.bottom;
  if (isCovered) for (const shape of doubles) shape.x += today.right - old.left + BESIDE;
}

function boxOf(elements) {
  return {
    left: Math.min(...elements.map(({ x }) => x)),
    top: Math.min(...elements.map(({ y }) => y)),
    right: Math.max(...elements.map(({ x, width }) => x + width)),
    bottom: Math.max(...elements.map(({ y, height }) => y + height)),
  };
}

/** Gives shapes new ids. Those that belong together still do. */
function rename(shapes) {
  const ids = new Map(shapes.map(({ id }) => [id, randomClient()]));
  const groups = new Map(shapes.flatMap(({ groupIds = [] }) => groupIds.map((id) => [id, randomClient()])));
  for (const shape of shapes) {
    shape.boundElements = (shape.boundElements ?? []).filter(({ id }) => ids.has(id));
    renameIds(shape, (id) => ids.get(id) ?? groups.get(id) ?? id);
  }
}

/** Labels and arrows know the shapes to which they belong, and the other way round. */
function connect(scene, shapes) {
  const present = (id) => (scene.get(id)?.isDeleted === false ? scene.get(id) : undefined);
  const fresh = new Set(shapes);
  const tell = (target, { id, type }) => {
    const bound = target.boundElements ?? [];
    if (bound.some((other) => other.id === id)) return;
    const boundElements = [...bound, { id, type }];
    if (fresh.has(target)) target.boundElements = boundElements;
    else scene.set(target.id, { ...target, boundElements, ...stampsAfter(target.version) });
  };
  for (const shape of shapes) {
    shape.boundElements = (shape.boundElements ?? []).filter(({ id }) => present(id));
    if (shape.frameId && !present(shape.frameId)) shape.frameId = null;
    for (const name of ['startBinding', 'endBinding']) {
      const target = present(shape[name]?.elementId);
      if (target) tell(target, shape);
      else if (shape[name]) shape[name] = null;
    }
    if (!shape.containerId) continue;
    const container = present(shape.containerId);
    const hasOther = container?.boundElements?.some(
      ({ id, type }) => type === 'text' && id !== shape.id && present(id),
    );
    if (container && !hasOther) tell(container, shape);
    else shape.containerId = null;
  }
}

/**
 * Sorts a scene by the places of its shapes. If a shape that comes back has the place of another one, the editor gives it the next one.
 * The others must keep theirs: a change would count as this person's.
 */
function inOrder(elements, back) {
  const compare = (a, b) => {
    if (a.index === b.index) return Number(back.has(a)) - Number(back.has(b));
    return (a.index ?? '') < (b.index ?? '') ? -1 : 1;
  };
  const sorted = elements.sort(compare);
  let last;
  for (const element of sorted) {
    if (back.has(element) && element.index === last) element.index = null;
    else last = element.index;
  }
  return sorted;
}
