// The whole pad as one picture on white, to print or to save.
import { PRINTER, installPrinting } from '../frame/paper.js';
import { ownIcon } from '../common/icons.js';
import { element, icon } from '../common/dom.js';
import { saveFile } from '../common/files.js';
import { Popup } from '../common/popup.js';
import { around, boxOf, paint } from '../common/ink.js';

const SCALE_MAX = 2; // pixels of a board unit
const [AREA_MAX_PX, SIDE_MAX_PX] = [16e6, 16_000]; // the largest canvas of an iPhone, and less than the longest of each browser
const PAPER_PX = 3_500; // A4 with 300 dpi. Chromium prints a larger canvas too small, because it rounds the scale down
const MARGIN_PX = 24;
const SIDE_MIN = 400; // board units. A single dot does not fill a sheet

/**
 * The size of the picture of a box, and the place of its top left corner.
 *
 * @param {import('../common/ink.js').Box} box
 * @param {number} [sideMax] In pixels.
 */
export function frameOf({ left, top, right, bottom }, sideMax = SIDE_MAX_PX) {
  const [wide, high] = [right - left, bottom - top].map((side) => Math.max(side, SIDE_MIN));
  const scale = Math.min(SCALE_MAX, sideMax / Math.max(wide, high), 0.97 * Math.sqrt(AREA_MAX_PX / wide / high));
  const [width, height] = [wide, high].map((side) => Math.ceil(side * scale) + 2 * MARGIN_PX);
  const place = { x: (left + right - width / scale) / 2, y: (top + bottom - height / scale) / 2, scale };
  return { width, height, place };
}

/** Undefined for an empty pad. @param {import('../../packages/client/inkmesh.js').Editor} drawing @param {number} [sideMax] */
function wholePicture({ strokes, waiting }, sideMax) {
  const inks = [...strokes, ...waiting].flatMap((/** @type {any} */ { ink }) => ink ?? []);
  const visible = inks.filter(({ color }) => color);
  if (visible.length === 0) return undefined;
  const { width, height, place } = frameOf(around(visible.map(boxOf)), sideMax);
  const canvas = element('canvas', { width, height });
  const context = canvas.getContext('2d');
  for (const ink of inks) paint(context, ink, place);
  context.resetTransform();
  Object.assign(context, { globalCompositeOperation: 'destination-over', fillStyle: '#fff' });
  context.fillRect(0, 0, width, height);
  return canvas;
}

/**
 * Lets the browser print the pad, and adds a menu with "Print" and "Save as picture" to the header.
 *
 * @param {object} parts
 * @param {import('../../packages/client/inkmesh.js').Editor} parts.drawing
 * @param {import('../frame/frame.js').Frame} parts.frame
 * @param {import('../common/texts.js').Texts} parts.texts
 * @param {(text: string) => void} parts.say
 */
export function installPaperMenu({ drawing, frame, texts, say }) {
  const { print } = installPrinting(frame, () => {
    const picture = wholePicture(drawing, PAPER_PX);
    return picture ? [{ picture, isWide: picture.width > picture.height }] : [];
  });
  const save = () => {
    const picture = wholePicture(drawing);
    if (!picture) say(texts.nothingDrawn);
    picture?.toBlob((blob) => {
      picture.width = 0; // Safari frees canvases late
      if (blob) saveFile(blob, `${frame.fileName}.png`);
      else say(texts.actionFailed);
    });
  };
  /** @param {string} label @param {Element} picture @param {() => unknown} run */
  const item = (label, picture, run) => {
    const onclick = () => {
      popup.close();
      run();
    };
    return element('button', { type: 'button', className: 'control', onclick }, picture, label);
  };
  const printer = icon('save');
  printer.firstElementChild.setAttribute('d', PRINTER);
  const items = [item(texts.print, printer, print), item(texts.savePicture, icon('save'), save)];
  const panel = element('div', { id: 'menu', className: 'panel' }, ...items);
  const names = { title: texts.menu, ariaLabel: texts.menu };
  const button = element('button', { type: 'button', className: 'control', ...names }, ownIcon('menu'));
  const popup = new Popup(button, panel);
  frame.header.actions.append(button, panel);
}
