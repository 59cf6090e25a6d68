// What the start page shows of a pad.
import { THUMBNAIL_PX } from '../list/visit.js';
import { element } from '../common/dom.js';
import { around, boxOf, paint } from '../common/ink.js';

/** More would take long. */
const LINES_MAX = 1_000;

/**
 * @param {import('../../packages/client/inkmesh.js').Editor} drawing
 * @returns {import('../list/visit.js').Preview}
 */
export function previewOf({ strokes, waiting }) {
  const inks = [...strokes, ...waiting].flatMap((/** @type {any} */ { ink }) => ink ?? []).slice(-LINES_MAX);
  if (inks.length === 0) return {};
  const { left, top, right, bottom } = around(inks.map(boxOf));
  const scale = Math.min(1, THUMBNAIL_PX / Math.max(right - left, bottom - top));
  const size = { width: Math.ceil((right - left) * scale), height: Math.ceil((bottom - top) * scale) };
  const canvas = element('canvas', size);
  for (const ink of inks) paint(canvas.getContext('2d'), ink, { x: left, y: top, scale });
  return { canvas };
}
