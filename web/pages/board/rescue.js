import { serializeAsJSON } from '@excalidraw/excalidraw';

/**
 * The shapes that this person has drawn or changed and that are not saved, and those whose image is not, as a file that any board takes.
 *
 * @param {any[]} unsaved The data of strokes, the newest last.
 * @param {object} moreFiles Images that the editor lacks, by id.
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {readonly {data: any}[]} stored The drawing's strokes.
 * @returns {import('../frame/gate.js').Rescued | undefined}
 */
export function rescueShapes(unsaved, moreFiles, api, stored) {
  const files = { ...api.getFiles(), ...moreFiles };
  const saved = new Set(stored.map(({ data }) => data?.f?.id));
  const unshown = stored.flatMap(({ data }) => (moreFiles[data?.e?.fileId] ? [data.e] : [])); // the editor may still be loading
  const images = [...unshown, ...api.getSceneElements()].filter(
    (one) => one.type === 'image' && files[one.fileId] && !saved.has(one.fileId),
  );
  const newest = new Map([...images, ...unsaved.flatMap((data) => data?.e ?? [])].map((one) => [one.id, one]));
  const elements = [...newest.values()].filter(({ isDeleted }) => !isDeleted);
  if (elements.length === 0) return undefined;
  const blob = new Blob([serializeAsJSON(elements, {}, files, 'local')], { type: 'application/json' });
  return { blob, extension: 'excalidraw' };
}
