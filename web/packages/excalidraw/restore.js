// Elements as the editor needs them. Everything that an editor shows of a board or of a file comes through here.
import { restoreElements } from '@excalidraw/excalidraw';
import { randomClient } from 'inkmesh-client';
import { renameIds, shortenLine } from './elements.js';
import { isRecord } from './properties.js';
import { hasFalseFrame } from './references.js';
import { placeOf, repair, showsNothing } from './repair.js';

/** @typedef {import('./elements.js').Element} Element */

/** Excalidraw converts these properties of its old versions, but keeps them. Later they would override what people have changed. */
const CONVERTED = ['strokeSharpness', 'boundElementIds'];
/** Excalidraw passes all points of a line to one call of a function, and browsers limit the number of arguments. */
const POINTS_MAX = 50_000;

/**
 * Repairs an element, and lets Excalidraw add its defaults and convert old formats.
 *
 * @param {object} given Is not changed.
 * @returns {Element | undefined} Undefined if it shows nothing.
 */
export function restore(given) {
  const repaired = repair(given);
  if (showsNothing(repaired)) return undefined;
  if (repaired.points?.length > POINTS_MAX) shortenLine(repaired, '[0,0],'.length * POINTS_MAX);
  const [element] = /** @type {any[]} */ (restoreElements([/** @type {any} */ (repaired)], null));
  for (const name of CONVERTED) delete element[name];
  // Without it, the end of a handwritten line is not painted.
  if (element.type === 'freedraw') element.lastCommittedPoint = repaired.lastCommittedPoint ?? null;
  return repair({ ...element, index: placeOf(repaired) }); // what Excalidraw has calculated may be out of range
}

/**
 * The same for the elements of a file or of the clipboard. Each gets an id of its own, and no index: the editor puts them on top.
 *
 * @param {readonly any[]} list
 * @returns {{elements: Element[], empty: number}} `empty`: how many were left out because they show nothing. Deleted ones do not count.
 */
export function restoreAll(list) {
  const present = list.filter((given) => given?.isDeleted !== true);
  const restored = present.filter(isRecord).flatMap((given) => restore(given) ?? []);
  const byId = new Map();
  for (const element of restored) {
    // The editor keeps its selection in plain objects, so an element with the id `constructor` would always be selected.
    renameIds(element, (id) => (id in Object.prototype ? `${id}-` : id));
    if (!element.id || byId.has(element.id)) element.id = randomClient();
    byId.set(element.id, element);
    element.index = null;
  }
  for (const element of restored) if (hasFalseFrame(element, byId)) element.frameId = null;
  return { elements: restored, empty: present.length - restored.length };
}

/**
 * Does what Excalidraw does when it opens a file: it removes references to missing elements, completes those of labels, and routes
 * elbow arrows that have no right angles.
 *
 * @param {Element[]} elements Of restoreAll().
 * @param {readonly any[]} board The editor's elements, to which they may refer as well.
 * @returns {Element[]}
 */
export function repairReferences(elements, board) {
  const ids = new Set(elements.map(({ id }) => id));
  const all = [...elements, ...board.filter(({ id }) => !ids.has(id))];
  try {
    const connected = restoreElements(all, null, { repairBindings: true });
    return elements.map(({ lastCommittedPoint }, i) => repair({ ...connected[i], lastCommittedPoint, index: null }));
  } catch (error) {
    console.warn('inkmesh: the arrows of a file stay as they are:', error); // Excalidraw finds no route for one
    return elements;
  }
}
