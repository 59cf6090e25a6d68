import { serializeAsJSON } from '@excalidraw/excalidraw';

/**
 * The shapes that this person has drawn or changed and that are not saved, as a file that any board takes.
 *
 * @param {any[]} unsaved The data of strokes, the newest last.
 * @param {import('@excalidraw/excalidraw/types').BinaryFiles} files
 * @returns {import('../common/gate.js').Rescued | undefined}
 */
export function rescueShapes(unsaved, files) {
  const newest = new Map(unsaved.flatMap((data) => (data?.e ? [[data.e.id, data.e]] : [])));
  const elements = [...newest.values()].filter(({ isDeleted }) => !isDeleted);
  if (elements.length === 0) return undefined;
  const blob = new Blob([serializeAsJSON(elements, {}, files, 'local')], { type: 'application/json' });
  return { blob, extension: 'excalidraw' };
}
