import { serializeAsJSON } from '@excalidraw/excalidraw';

/**
 * The shapes that this person has drawn or changed and that are not saved, and those whose image is not, as a file that any board takes.
 *
 * @param {any[]} unsaved The data of strokes, the newest last.
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {readonly {data: any}[]} stored The drawing's strokes.
 * @returns {import('../common/gate.js').Rescued | undefined}
 */
export function rescueShapes(unsaved, api, stored) {
  const files = api.getFiles();
  const saved = new Set(stored.map(({ data }) => data?.f?.id));
  const images = api
    .getSceneElements()
    .filter((one) => one.type === 'image' && files[one.fileId] && !saved.has(one.fileId));
  const newest = new Map([...images, ...unsaved.flatMap((data) => data?.e ?? [])].map((one) => [one.id, one]));
  const elements = [...newest.values()].filter(({ isDeleted }) => !isDeleted);
  if (elements.length === 0) return undefined;
  const blob = new Blob([serializeAsJSON(elements, {}, files, 'local')], { type: 'application/json' });
  return { blob, extension: 'excalidraw' };
}
