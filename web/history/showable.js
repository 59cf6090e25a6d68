import { repair } from '../excalidraw/repair.js';
import { restore } from '../excalidraw/restore.js';

/** Elements as the editor needs them, by their stored versions. @type {WeakMap<object, any>} */
const restored = new WeakMap();

/**
 * A stored element as the editor needs it. Undefined if it shows nothing.
 *
 * @param {import('../excalidraw/elements.js').Element} stored
 */
export function showable(stored) {
  if (!restored.has(stored)) restored.set(stored, restore(stored));
  return restored.get(stored);
}

/** @type {WeakMap<object, import('../excalidraw/elements.js').Element>} */
const repairs = new WeakMap();

/**
 * A stored element with a valid place and size. It costs less than showable().
 *
 * @param {import('../excalidraw/elements.js').Element} stored
 */
export function repaired(stored) {
  if (!repairs.has(stored)) repairs.set(stored, repair(stored));
  return repairs.get(stored);
}
