const MARGIN_PX = 32; // for the frame around a shape, and its author's name

/** @typedef {{left: number, top: number, right: number, bottom: number}} Box */

/**
 * The view in which a part of the drawing is visible beside the history's bars. It zooms out only if it must.
 *
 * @param {Box} box On the drawing.
 * @param {{x: number, y: number, scale: number}} view The place on the drawing at the window's top left corner, and the zoom.
 * @param {Box} free The pixels of the window that nothing covers.
 * @param {number} scaleMin
 * @returns {{x: number, y: number, scale: number} | undefined} Undefined if the part is visible already.
 */
export function reveal(box, { x, y, scale }, free, scaleMin) {
  const isWithin = (/** @type {number} */ at, /** @type {number} */ from, /** @type {number} */ to) =>
    at >= from && at <= to;
  const isVisible =
    [box.left, box.right].every((side) => isWithin((side - x) * scale, free.left, free.right)) &&
    [box.top, box.bottom].every((side) => isWithin((side - y) * scale, free.top, free.bottom));
  if (isVisible) return undefined;
  const fitting = Math.min(
    (free.right - free.left - 2 * MARGIN_PX) / (box.right - box.left),
    (free.bottom - free.top - 2 * MARGIN_PX) / (box.bottom - box.top),
  );
  const next = Math.min(scale, Math.max(fitting, scaleMin));
  return {
    x: (box.left + box.right - (free.left + free.right) / next) / 2,
    y: (box.top + box.bottom - (free.top + free.bottom) / next) / 2,
    scale: next,
  };
}

/**
 * Whether a window shows any of these parts. After "Back to how it was", the person keeps such a view, because the history may have
 * zoomed far out to show what was deleted.
 *
 * @param {Box[]} boxes On the drawing.
 * @param {{x: number, y: number, scale: number}} view As for reveal().
 * @param {{width: number, height: number}} size Of the window, in pixels.
 */
export function showsAny(boxes, { x, y, scale }, { width, height }) {
  return boxes.some(
    ({ left, top, right, bottom }) =>
      right >= x && left <= x + width / scale && bottom >= y && top <= y + height / scale,
  );
}
