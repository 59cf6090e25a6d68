import { restore } from '../../../packages/excalidraw/restore.js';

/** Elements as the editor needs them, by their stored versions. @type {WeakMap<object, any>} */
const restored = new WeakMap();

/**
 * A stored element as the editor needs it. Undefined if it shows nothing.
 *
 * @param {import('../../../packages/excalidraw/elements.js').Element} stored
 */
export function showable(stored) {
  if (!restored.has(stored)) restored.set(stored, restore(stored));
  return restored.get(stored);
}
