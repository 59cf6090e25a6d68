// Which parts of a board go on which sheets of paper. Every shape is whole on at least one of them.

const REACH = 0.15; // of a page's size. A sheet grows by this much on each side for what sticks out of its page
const MARGIN = 20; // around shapes, whose bounds do not include the width of their lines
const SIDE_MIN = 700; // a single small shape does not fill a sheet
const HEIGHT_MAX = 2_000; // of a sheet with things beside a worksheet, unless they belong together

/** @typedef {readonly number[]} Box Left, top, right and bottom. */

/** @type {(a: Box, b: Box) => boolean} */
export const overlap = (a, b) => a[0] < b[2] && b[0] < a[2] && a[1] < b[3] && b[1] < a[3];
/** @type {(inner: Box, outer: Box) => boolean} */
const isWithin = (a, b) => a[0] >= b[0] && a[1] >= b[1] && a[2] <= b[2] && a[3] <= b[3];
/** @type {(a: Box, b: Box) => Box} */
const union = (a, b) => [Math.min(a[0], b[0]), Math.min(a[1], b[1]), Math.max(a[2], b[2]), Math.max(a[3], b[3])];
/** @type {(box: Box, x: number, y?: number) => Box} */
export const grown = (box, x, y = x) => [box[0] - x, box[1] - y, box[2] + x, box[3] + y];
/** @type {(box: Box) => [width: number, height: number]} */
export const sizeOf = (box) => [box[2] - box[0], box[3] - box[1]];

/**
 * One sheet for each page, followed by sheets for what is not on a page. A board without pages has one sheet.
 *
 * @param {Box[]} pages In their order.
 * @param {Box[]} shapes All others.
 * @returns {{box: Box, isWide: boolean}[]}
 */
export function planSheets(pages, shapes) {
  const reaches = pages.map((page) => grown(page, REACH * sizeOf(page)[0], REACH * sizeOf(page)[1]));
  const boxes = [...pages];
  const outside = [];
  for (const shape of shapes) {
    const fits = (/** @type {Box} */ reach) => isWithin(shape, reach);
    if (pages.some((page) => isWithin(shape, page))) continue;
    let at = reaches.findIndex((reach, i) => fits(reach) && overlap(shape, pages[i]));
    if (at < 0) at = reaches.findIndex(fits);
    if (at >= 0) boxes[at] = union(boxes[at], grown(shape, MARGIN));
    else outside.push(grown(shape, MARGIN));
  }
  const others = bandsOf(outside, pages.length > 0 ? HEIGHT_MAX : Infinity);
  const isWide = (/** @type {Box} */ box) => sizeOf(box)[0] > sizeOf(box)[1];
  return [
    ...boxes.map((box, i) => ({ box, isWide: isWide(pages[i]) })),
    ...others.map((box) => ({ box: atLeast(box), isWide: isWide(box) })),
  ];
}

/** Joins boxes from top to bottom. No box is divided. @param {Box[]} boxes @param {number} heightMax */
function bandsOf(boxes, heightMax) {
  /** @type {Box[]} */
  const bands = [];
  for (const box of boxes.sort((a, b) => a[1] - b[1])) {
    const last = bands.at(-1);
    if (last && (box[1] < last[3] || box[3] - last[1] <= heightMax)) bands[bands.length - 1] = union(last, box);
    else bands.push(box);
  }
  return bands;
}

/** @param {Box} box */
function atLeast(box) {
  const [x, y] = sizeOf(box).map((side) => Math.max(SIDE_MIN - side, 0) / 2);
  return grown(box, x, y);
}
