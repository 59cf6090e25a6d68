const PIXELS_PER_POINT = 200 / 72;
/** From a little less than A4 to A3. Slides and scans often name a size that no paper has. */
const [AREA_MIN_PX, AREA_MAX_PX] = [3e6, 8e6];
const SIDE_MAX_PX = 8_192;

/** @typedef {{width: number, height: number}} Size */

/**
 * The size of a page's image. It fits into the canvas of every supported browser.
 *
 * @param {Size} page In points.
 * @returns {Size}
 */
export function pixelsOf({ width, height }) {
  const area = Math.min(Math.max(width * height * PIXELS_PER_POINT ** 2, AREA_MIN_PX), AREA_MAX_PX);
  const scale = Math.min(Math.sqrt(area / width / height), SIDE_MAX_PX / Math.max(width, height));
  return { width: Math.max(Math.round(width * scale), 1), height: Math.max(Math.round(height * scale), 1) };
}
