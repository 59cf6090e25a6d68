// What the start page shows of a board.
import { exportToCanvas } from '@excalidraw/excalidraw';
import { THUMBNAIL_PX } from '../list/visit.js';
import { isPage } from './pdf/pages.js';

/** More would take long, and smaller ones could not be seen. */
const ELEMENTS_MAX = 300;

/**
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {boolean} withWords
 * @returns {Promise<import('../list/visit.js').Preview>}
 */
export async function previewOf(api, withWords) {
  const all = api.getSceneElements();
  if (all.length === 0) return {};
  const bySize = [...all].sort((a, b) => b.width + b.height - a.width - a.height);
  const largest = new Set(bySize.slice(0, ELEMENTS_MAX));
  const shown = all.filter((element) => largest.has(element));
  const files = api.getFiles();
  /** @param {typeof shown} elements @returns {Promise<HTMLCanvasElement>} */
  const paint = (elements) =>
    exportToCanvas({ elements, files, appState: { exportBackground: false }, maxWidthOrHeight: THUMBNAIL_PX });
  /** The editor inverts SVG images and pages of PDFs with the drawing. @param {typeof shown[0]} element */
  const isPhoto = (element) =>
    element.type === 'image' && !isPage(element) && files[element.fileId]?.mimeType.includes('svg') === false;
  const canvas = await paint(shown);
  let photos;
  if (shown.some(isPhoto)) {
    // Invisible elements still count for the size of the picture. A frame would pass its opacity on to its photos.
    photos = await paint(shown.map((one) => (isPhoto(one) || one.type === 'frame' ? one : { ...one, opacity: 0 })));
    const context = photos.getContext('2d');
    context.resetTransform();
    Object.assign(context, { globalAlpha: 1, globalCompositeOperation: 'source-in' }).drawImage(canvas, 0, 0);
  }
  const words = withWords ? all.flatMap((element) => (element.type === 'text' ? element.originalText : [])) : [];
  return { canvas, photos, words: words.join(' ') };
}
