// What the start page shows of a board.
import { exportToCanvas } from '@excalidraw/excalidraw';
import { THUMBNAIL_PX } from '../boards/visit.js';

/** More would take long, and smaller ones could not be seen. */
const ELEMENTS_MAX = 300;

/**
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {boolean} withWords
 * @returns {Promise<import('../boards/visit.js').Preview>}
 */
export async function previewOf(api, withWords) {
  const all = api.getSceneElements();
  if (all.length === 0) return {};
  const bySize = [...all].sort((a, b) => b.width + b.height - a.width - a.height);
  const largest = new Set(bySize.slice(0, ELEMENTS_MAX));
  const canvas = await exportToCanvas({
    elements: all.filter((element) => largest.has(element)),
    files: api.getFiles(),
    appState: { exportBackground: false },
    maxWidthOrHeight: THUMBNAIL_PX,
  });
  const words = withWords ? all.flatMap((element) => (element.type === 'text' ? element.originalText : [])) : [];
  return { canvas, words: words.join(' ') };
}
