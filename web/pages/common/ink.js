// A line on the board: its format as a stroke, which README.md describes for other programs, and how it is painted.
import { getStroke } from 'perfect-freehand';
import { onDarkPaper } from './dark_ink.js';

/** A longer line becomes several strokes, so that the JSON of each stays below 64 KiB. */
export const POINTS_MAX = 2_000;

/** In board units. */
export const WIDTH_MAX = 400;

const POINTS_ACCEPTED_MAX = 12_000;
const FAR = 1e7; // board units from the middle of the board
const COLOR = /^#[0-9a-f]{6}$/i;
const EDGE = 2; // board units; a painted edge is soft
const THIN_PX = 1.5; // pixels

/**
 * @typedef {[number, number] | [number, number, number]} Point x and y in board units, and the pressure from 0 to 1 if the
 *     device reports it. Either all points of a line have a pressure, or none.
 * @typedef {{left: number, top: number, right: number, bottom: number}} Box In board units.
 * @typedef {{x: number, y: number, scale: number}} Place The top left corner of a canvas, and the pixels of a board unit.
 * @typedef {object} Ink
 * @property {string} [color] "#rrggbb". Ink without a colour clears what was painted before: drawings of older releases have it.
 * @property {number} width In board units, at medium pressure.
 * @property {Point[]} points At least one.
 */

/**
 * Reads the data of a stroke. Anybody can publish anything, so invalid data is normal.
 *
 * @param {unknown} data
 * @returns {Ink | undefined} Undefined if the data is invalid.
 */
export function readInk(data) {
  const { t, c, w, p } = data ?? {};
  if (t !== 'erase' && !(t === 'pen' && typeof c === 'string' && COLOR.test(c))) return undefined;
  if (!(typeof w === 'number' && w > 0 && w <= WIDTH_MAX)) return undefined;
  if (!Array.isArray(p) || p.length === 0 || p.length > POINTS_ACCEPTED_MAX) return undefined;
  const isPlace = (value) => typeof value === 'number' && Math.abs(value) <= FAR;
  if (!p.every((point) => Array.isArray(point) && isPlace(point[0]) && isPlace(point[1]))) return undefined;
  const size = Math.min(p[0].length, 3);
  const isClean = (point) => point.length === size && (size === 2 || clamp(point[2], 0, 1) === point[2]);
  const cleaned = ([x, y, pressure]) =>
    size === 2 ? [x, y] : [x, y, clamp(Number.isFinite(pressure) ? pressure : 0.5, 0, 1)];
  const points = p.every(isClean) ? p : p.map(cleaned); // most data is clean, and need not be copied
  return { color: t === 'pen' ? c : undefined, width: w, points };
}

/**
 * @param {Ink} ink With a colour.
 * @param {string} [by] The author's name, for the history.
 * @returns {object[]} The data of the strokes that it becomes. Each begins where the one before it ended.
 */
export function strokesOf({ color, width, points }, by) {
  const strokes = [];
  for (let from = 0; from === 0 || from < points.length - 1; from += POINTS_MAX - 1) {
    strokes.push({ t: 'pen', c: color, w: width, p: points.slice(from, from + POINTS_MAX), ...(by && { by }) });
  }
  return strokes;
}

/** Rounds x, y and the pressure to hundredths. That is fine enough for the largest zoom. @returns {Point} */
export function rounded(point) {
  return point.map((value) => Math.round(clamp(value, -FAR, FAR) * 100) / 100);
}

/**
 * The data with which an erased stroke is drawn again: it names the place of the old one in the painting order.
 *
 * @param {import('../../packages/client/drawing.js').Stroke & {ink?: Ink}} stroke
 */
export function restored({ data, ink, place, ts, origin, seq }) {
  return ink && !place && ts !== undefined ? { ...data, at: [ts, origin, seq] } : data;
}

/** @returns {{ts: number, origin: string, seq: number} | undefined} The place that restored() has named. */
export function placeOf(data) {
  const [ts, origin, seq] = Array.isArray(data?.at) ? data.at : [];
  const isValid = Number.isSafeInteger(ts) && typeof origin === 'string' && Number.isSafeInteger(seq);
  return isValid ? { ts, origin, seq } : undefined;
}

/** The rectangle around a painted line. @returns {Box} */
export function boxOf(ink) {
  const margin = ink.width + EDGE; // with full pressure, a line is wider than `width`
  ink.box ??= around(
    ink.points.map(([x, y]) => ({ left: x, top: y, right: x, bottom: y })),
    margin,
  );
  return ink.box;
}

/** The rectangle around others. @returns {Box} */
export function around(boxes, margin = 0) {
  const all = { left: Infinity, top: Infinity, right: -Infinity, bottom: -Infinity };
  for (const { left, top, right, bottom } of boxes) {
    all.left = Math.min(all.left, left - margin);
    all.top = Math.min(all.top, top - margin);
    all.right = Math.max(all.right, right + margin);
    all.bottom = Math.max(all.bottom, bottom + margin);
  }
  return all;
}

export function overlap(a, b) {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

/** The distance of a place from the painted line: 0 or less on it. */
export function distance({ width, points }, [x, y]) {
  let least = Math.hypot(x - points[0][0], y - points[0][1]);
  for (let i = 1; i < points.length; ++i) {
    const [x1, y1] = points[i - 1];
    const [dx, dy] = [points[i][0] - x1, points[i][1] - y1];
    const along = clamp(((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy || 1), 0, 1);
    least = Math.min(least, Math.hypot(x - x1 - along * dx, y - y1 - along * dy));
  }
  return least - width / 2;
}

/**
 * Paints a line. The result depends only on the line, the place of the canvas and the pixels below.
 *
 * @param {CanvasRenderingContext2D} context
 * @param {Ink} ink
 * @param {Place} place
 * @param {boolean} [dark] The paper is dark: dark colours are painted light.
 */
export function paint(context, ink, { x, y, scale }, dark = false) {
  // The path begins at the line's first point: canvases calculate with too few digits for places far away.
  const [startX, startY] = ink.points[0];
  context.setTransform(scale, 0, 0, scale, (startX - x) * scale, (startY - y) * scale);
  context.globalCompositeOperation = ink.color ? 'source-over' : 'destination-out';
  context.fillStyle = ink.color ?? '#000000';
  if (dark && ink.color) context.fillStyle = onDarkPaper(ink.color);
  if (ink.width * scale >= THIN_PX) {
    ink.path ??= trace(new Path2D(), outline(ink));
    context.fill(ink.path);
    return;
  }
  // Nobody sees the shape of such a line, and its outline costs more than all the rest.
  ink.middle ??= middleOf(ink);
  context.strokeStyle = context.fillStyle;
  context.lineWidth = Math.max(ink.width, THIN_PX / 2 / scale);
  context.lineCap = context.lineJoin = 'round';
  context.stroke(ink.middle);
}

function middleOf({ points: [[startX, startY], ...points] }) {
  const path = new Path2D();
  path.moveTo(0, 0);
  path.lineTo(0.01, 0); // a line without a length would be invisible
  for (const [x, y] of points) path.lineTo(x - startX, y - startY);
  return path;
}

/** The outline of a line as a polygon, relative to the line's first point. @returns {number[][]} */
export function outline({ color, width, points }) {
  const [startX, startY] = points[0];
  const pressed = points[0].length > 2;
  const relative = points.map(([x, y, pressure]) => [x - startX, y - startY, pressure]);
  return getStroke(relative, {
    size: width,
    thinning: !color ? 0 : pressed ? 0.5 : 0.3,
    smoothing: 0.5,
    streamline: color ? 0.35 : 0.2,
    simulatePressure: Boolean(color) && !pressed,
    last: true,
  });
}

/** Adds the outline to a path, as a smooth curve through the middles of its edges. */
export function trace(path, polygon) {
  if (polygon.length < 3) return path;
  const last = polygon[polygon.length - 1];
  path.moveTo((last[0] + polygon[0][0]) / 2, (last[1] + polygon[0][1]) / 2);
  for (const [i, [x, y]] of polygon.entries()) {
    const [nextX, nextY] = polygon[(i + 1) % polygon.length];
    path.quadraticCurveTo(x, y, (x + nextX) / 2, (y + nextY) / 2);
  }
  path.closePath();
  return path;
}

export function clamp(value, least, most) {
  return Math.min(Math.max(value, least), most);
}
