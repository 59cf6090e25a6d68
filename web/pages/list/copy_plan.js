// What a duplicate of a board or pad consists of: all that can be seen today, and neither what was deleted nor who drew it.
import { completed, join, readStrokes } from '../../packages/excalidraw/elements.js';
import { placeOf } from '../common/ink.js';

/** @typedef {import('../../packages/client/drawing.js').DrawnStroke} Stroke */

/** common/title.js describes these strokes. @param {{data?: any}} stroke */
export const isTitle = ({ data }) => typeof data?.title === 'string' && Array.isArray(data.gone);

/**
 * @param {readonly Stroke[]} drawing The strokes, in painting order.
 * @returns {{data: unknown[], images: [id: string, hash: string][]}} The strokes to publish in any order, and the images to copy.
 */
export function planCopy(drawing) {
  const strokes = drawing.map(completed);
  const { elements, files, backgrounds, gone, returned } = readStrokes(strokes);
  const skipped = new Set([...returned, ...backgrounds.slice(0, -1)]);
  const shownFiles = new Set();
  for (const versions of elements.values()) {
    const { isDeleted, fileId } = join(versions.map(({ data }) => data));
    if (isDeleted) for (const version of versions) skipped.add(version);
    else shownFiles.add(fileId);
  }
  /** @param {Stroke} stroke @returns {unknown[]} */
  const copyOf = (stroke) => {
    const { data } = stroke;
    if (skipped.has(stroke) || Array.isArray(data?.gone) || files.has(data?.f?.id)) return [];
    const isLine = data?.t === 'pen' || data?.t === 'erase';
    if (!isLine) return [data?.e ? { ...data, by: undefined } : data];
    // Nodes may store the copies in another order, so each line names its place.
    const place = placeOf(data);
    const { ts, origin, seq } = place?.ts < stroke.ts ? place : stroke;
    return gone.has(`${origin} ${seq}`) ? [] : [{ ...data, by: undefined, at: [ts, origin, seq] }];
  };
  return { data: strokes.flatMap(copyOf), images: [...files].filter(([id]) => shownFiles.has(id)) };
}
