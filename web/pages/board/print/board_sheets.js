// A board as sheets for paper.js, in vector graphics.
import { getCommonBounds } from '@excalidraw/excalidraw';
import { element, svg } from '../../common/dom.js';
import { inReadingOrder, isPage } from '../pdf/pages.js';
import { pictureOf } from './picture.js';
import { grown, overlap, planSheets, sizeOf } from './sheets.js';

const FRAME_NAME = 24; // its height above the frame
const AROUND = 1_000; // more than anything sticks out of the bounds of the elements

/**
 * @typedef {import('@excalidraw/excalidraw/element/types').NonDeletedExcalidrawElement} Shape
 * @typedef {import('./sheets.js').Box} Box
 */

/**
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {import('../../common/texts.js').Texts} texts
 * @returns {import('../../frame/paper.js').Sheet[]}
 */
export function boardSheets(api, texts) {
  const all = api.getSceneElements();
  const files = api.getFiles();
  const boxes = boxesOf(all);
  const boxOf = (/** @type {Shape} */ { id }) => boxes.get(id);
  const plan = planSheets(inReadingOrder(all.filter(isPage)).map(boxOf), all.filter((one) => !isPage(one)).map(boxOf));
  // An exported picture begins at its first element. This invisible one gives all sheets the same, known origin.
  const [x, y] = grown(getCommonBounds(all), AROUND);
  const origin = { id: 'origin of the sheets', type: 'rectangle', x, y, width: 1, height: 1, opacity: 0 };
  const { viewBackgroundColor } = api.getAppState();
  // People who have chosen a dark canvas draw in light colours.
  const background = isDark(viewBackgroundColor) ? viewBackgroundColor : '';

  return plan.map(({ box, isWide }) => {
    const shown = withCompanions(all, (one) => overlap(grown(boxOf(one), 1), box));
    const whole = pictureOf([origin, ...shown], files);
    const isIncomplete = shown.some((one) => one.type === 'image' && !files[one.fileId]);
    const part = [box[0] - x, box[1] - y, ...sizeOf(box)];
    return { picture: cropped(whole, part, background), isWide, note: isIncomplete ? texts.partMissing : undefined };
  });
}

/** The bounds of elements, by id. @param {readonly Shape[]} elements */
function boxesOf(elements) {
  const byId = new Map(elements.map((one) => [one.id, one]));
  const boxOf = (/** @type {Shape} */ one) => {
    const [left, top, right, bottom] = getCommonBounds([one], /** @type {any} */ (byId));
    return [left, one.type === 'frame' ? top - FRAME_NAME : top, right, bottom];
  };
  return new Map(elements.map((one) => [one.id, boxOf(one)]));
}

/**
 * Some elements, with the shapes of their labels and with their frames, without which they are painted wrongly.
 *
 * @param {readonly Shape[]} all
 * @param {(element: Shape) => boolean} isWanted
 */
function withCompanions(all, isWanted) {
  const wanted = /** @type {any[]} */ (all.filter(isWanted));
  const ids = new Set(wanted.flatMap(({ id, containerId, frameId }) => [id, containerId, frameId]).filter(Boolean));
  return all.filter((one) => ids.has(one.id) || (one.type === 'text' && ids.has(one.containerId)));
}

/**
 * @param {SVGSVGElement} picture
 * @param {number[]} part Left, top, width and height.
 * @param {string} background Empty for none.
 */
function cropped(picture, [x, y, width, height], background) {
  // Only an inner picture clips at its view box. The outer one has the shape of the paper.
  const inner = svg('svg', { width, height, viewBox: [x, y, width, height].join(' ') });
  inner.append(svg('rect', { x, y, width, height, fill: background || 'none' }));
  while (picture.firstChild) inner.append(picture.firstChild);
  const outer = svg('svg', { viewBox: `0 0 ${width} ${height}` });
  outer.append(inner);
  return outer;
}

/** @param {string} color In any notation of CSS. */
function isDark(color) {
  const context = element('canvas').getContext('2d');
  context.fillStyle = '#ffffff';
  context.fillStyle = color;
  const [, ...channels] = /^#(..)(..)(..)$/.exec(context.fillStyle) ?? ['', 'ff', 'ff', 'ff'];
  const [red, green, blue] = channels.map((hex) => parseInt(hex, 16));
  return 0.3 * red + 0.59 * green + 0.11 * blue < 128;
}
