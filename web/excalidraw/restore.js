// Elements as the editor needs them. Everything that an editor shows of a board or of a file comes through here.
import { restoreElements } from '@excalidraw/excalidraw';
import { randomClient } from 'inkmesh-client';
import { isRecord } from './properties.js';
import { placeOf, repair, showsNothing } from './repair.js';

/** @typedef {import('./elements.js').Element} Element */

/** Excalidraw converts these properties of its old versions, but keeps them. Later they would override what people have changed. */
const CONVERTED = ['font', 'strokeSharpness', 'boundElementIds'];

/**
 * Repairs an element, and lets Excalidraw add its defaults and convert old formats.
 *
 * @param {object} given Is not changed.
 * @returns {Element | undefined} Undefined if it shows nothing.
 */
export function restore(given) {
  const repaired = repair(given);
  if (showsNothing(repaired)) return undefined;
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
  const ids = new Set();
  for (const element of restored) {
    if (!element.id || ids.has(element.id)) element.id = randomClient();
    ids.add(element.id);
    element.index = null;
  }
  return { elements: restored, empty: present.length - restored.length };
}
