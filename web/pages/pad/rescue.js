import { around, boxOf, outline, readInk } from '../common/ink.js';

/**
 * The lines that this person has drawn and that are not saved, as a picture.
 *
 * @param {unknown[]} unsaved The data of strokes.
 * @returns {import('../frame/gate.js').Rescued | undefined}
 */
export function rescueLines(unsaved) {
  const lines = unsaved.map(readInk).filter((line) => line?.color);
  if (lines.length === 0) return undefined;
  const { left, top, right, bottom } = around(lines.map(boxOf));
  const shapes = lines.map((line) => {
    const [x, y] = line.points[0];
    const points = outline(line).map(([dx, dy]) => `${(x + dx).toFixed(2)},${(y + dy).toFixed(2)}`);
    return `<polygon fill="${line.color}" points="${points.join(' ')}"/>\n`;
  });
  const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${left} ${top} ${right - left} ${bottom - top}">\n`;
  return { blob: new Blob([head, ...shapes, '</svg>\n'], { type: 'image/svg+xml' }), extension: 'svg' };
}
