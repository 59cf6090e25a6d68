import { around, boxOf, outline, readInk } from './ink.js';

/**
 * The lines that this person has drawn and that are not saved, as a picture.
 *
 * @param {unknown[]} unsaved The data of strokes.
 * @returns {import('../common/gate.js').Rescued | undefined}
 */
export function rescueLines(unsaved) {
  const inks = unsaved.map(readInk).filter((ink) => ink?.color);
  if (inks.length === 0) return undefined;
  const { left, top, right, bottom } = around(inks.map(boxOf));
  const lines = inks.map((ink) => {
    const [x, y] = ink.points[0];
    const points = outline(ink).map(([dx, dy]) => `${(x + dx).toFixed(2)},${(y + dy).toFixed(2)}`);
    return `<polygon fill="${ink.color}" points="${points.join(' ')}"/>\n`;
  });
  const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${left} ${top} ${right - left} ${bottom - top}">\n`;
  return { blob: new Blob([head, ...lines, '</svg>\n'], { type: 'image/svg+xml' }), extension: 'svg' };
}
