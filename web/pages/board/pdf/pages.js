// The pages of a PDF on a board: locked images that have their number in `customData.pdfPage`.

const UNITS_PER_PIXEL = 0.72; // A4 is then as wide as a laptop's window, and the pen is fine enough to write between lines
const GAP = 80; // between two pages
const DISTANCE = 240; // from what the board has already
const [MARGIN_PX, TOP_PX] = [16, 140]; // the header and the tools are above the first page

/** @param {{type: string, customData?: Record<string, unknown>}} element */
export const isPage = ({ type, customData }) => type === 'image' && Boolean(customData?.pdfPage);

/**
 * Pages that stand above each other are a column, as each PDF is at first. The pages of a single PDF that are spread out in another way
 * follow their numbers.
 *
 * @template {{x: number, y: number, width: number, customData?: Record<string, any>}} Page
 * @param {Page[]} pages
 * @returns {Page[]}
 */
export function inReadingOrder(pages) {
  /** @type {Page[][]} */
  const columns = [];
  for (const page of [...pages].sort((a, b) => a.x - b.x)) {
    const isInLast = columns.at(-1)?.some(({ x, width }) => page.x < x + width / 2);
    if (isInLast) columns.at(-1).push(page);
    else columns.push([page]);
  }
  const ordered = columns.flatMap((column) => column.sort((a, b) => a.y - b.y));
  const numberOf = (/** @type {Page} */ page) => page.customData.pdfPage;
  const isSpreadOut = columns.length > 1 && new Set(pages.map(numberOf)).size === pages.length;
  return isSpreadOut ? ordered.sort((a, b) => numberOf(a) - numberOf(b)) : ordered;
}

/**
 * The elements of pages, one below the other. Each has the same id as its image.
 *
 * @param {{width: number, height: number}[]} images In pixels.
 * @param {string} name The start of the ids.
 * @param {readonly number[]} [taken] Left, top, right and bottom of what the board has already.
 */
export function layOut(images, name, taken) {
  const x = taken ? Math.round(taken[2] + DISTANCE) : 0;
  let next = taken ? Math.round(taken[1]) : 0;
  return images.map((image, i) => {
    const [id, y] = [`${name}-${i + 1}`, next];
    const [width, height] = [image.width, image.height].map((side) => Math.ceil(side * UNITS_PER_PIXEL));
    next += height + GAP;
    const place = { x, y, width, height, locked: true };
    return { id, type: 'image', fileId: id, status: 'saved', ...place, customData: { pdfPage: i + 1 } };
  });
}

/**
 * The editor's view of the top of a page, in its whole width.
 *
 * @param {{x: number, y: number, width: number}} page
 * @param {number} windowWidth
 */
export function viewOf({ x, y, width }, windowWidth) {
  const value = Math.min(Math.max((windowWidth - 2 * MARGIN_PX) / width, 0.1), 1);
  const zoom = /** @type {import('@excalidraw/excalidraw/types').Zoom} */ ({ value });
  return { scrollX: (windowWidth / value - width) / 2 - x, scrollY: TOP_PX / value - y, zoom };
}
