// Paints a small picture of a board or pad without an editor. Shapes are plain outlines, and images are grey.
import { Drawing } from '../../packages/client/drawing.js';
import { element } from '../common/dom.js';
import { WORDS_LENGTH_MAX } from '../common/entries.js';
import { join, readStrokes } from '../../packages/excalidraw/elements.js';
import { around, boxOf, paint, readInk } from '../common/ink.js';
import { planCopy } from '../list/copy_plan.js';

const SIDE_PX = 400;
const MARGIN_PX = 2;
const POINTS_MAX = 2_000;
const TEXT_LENGTH_MAX = 1_000;

/**
 * @typedef {{left: number, top: number, right: number, bottom: number}} Box
 * @typedef {{box: Box, paint: (context: CanvasRenderingContext2D, view: {x: number, y: number, scale: number}) => void}} Part
 */

/** @param {unknown} value @param {string} otherwise */
const colorIn = (value, otherwise) => (typeof value === 'string' && CSS.supports('color', value) ? value : otherwise);

/** @param {any} shape @returns {number[][]} Relative to its place. */
function cornersOf({ type, width, height, points }) {
  const isPoint = (/** @type {any} */ point) => Number.isFinite(point?.[0]) && Number.isFinite(point[1]);
  if (Array.isArray(points)) return points.slice(0, POINTS_MAX).filter(isPoint);
  const unit = type === 'diamond' ? [[0.5, 0], [1, 0.5], [0.5, 1], [0, 0.5]] : [[0, 0], [1, 0], [1, 1], [0, 1]]; // prettier-ignore
  return unit.map(([x, y]) => [x * width, y * height]);
}

/** @param {CanvasRenderingContext2D} context @param {any} shape */
function paintText(context, { text, fontSize, width }) {
  const size = Number.isFinite(fontSize) ? fontSize : 20;
  Object.assign(context, { font: `${size}px sans-serif`, textBaseline: 'top', fillStyle: context.strokeStyle });
  const lines = typeof text === 'string' ? text.slice(0, TEXT_LENGTH_MAX).split('\n') : [];
  lines.forEach((line, i) => context.fillText(line, 0, 1.25 * size * i, width));
}

/** @param {any} shape Anybody who may draw can store anything. @returns {Part[]} */
function partsOfShape(shape) {
  const { type, x, y, width, height, angle } = shape;
  const corners = !shape.isDeleted && [x, y, width, height].every(Number.isFinite) ? cornersOf(shape) : [];
  if (corners.length === 0) return [];
  const [xs, ys] = [0, 1].map((axis) => corners.map((corner) => corner[axis]));
  const [left, top, right, bottom] = [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)];
  const [middleX, middleY] = [(left + right) / 2, (top + bottom) / 2];
  /** @type {Part['paint']} */
  const paintShape = (context, view) => {
    const { scale } = view;
    context.setTransform(scale, 0, 0, scale, (x + middleX - view.x) * scale, (y + middleY - view.y) * scale);
    context.rotate(Number.isFinite(angle) ? angle : 0);
    context.translate(-middleX, -middleY);
    context.strokeStyle = type === 'image' ? '#adb5bd' : colorIn(shape.strokeColor, '#1e1e1e');
    if (type === 'text') return paintText(context, shape);
    context.fillStyle = type === 'image' ? '#e9ecef' : colorIn(shape.backgroundColor, 'transparent');
    context.lineWidth = Math.max(2, 1.5 / scale);
    context.beginPath();
    if (type === 'ellipse')
      context.ellipse(middleX, middleY, (right - left) / 2, (bottom - top) / 2, 0, 0, 2 * Math.PI);
    else for (const corner of corners) context.lineTo(corner[0], corner[1]);
    if (!Array.isArray(shape.points)) {
      context.closePath();
      context.fill();
    }
    return context.stroke();
  };
  return [{ box: { left: x + left, top: y + top, right: x + right, bottom: y + bottom }, paint: paintShape }];
}

/** From bottom to top. @param {import('../list/copy_plan.js').Stroke[]} strokes */
function shapesIn(strokes) {
  const shapes = [...readStrokes(strokes).elements.values()].map((versions) => join(versions.map(({ data }) => data)));
  const indexOf = (/** @type {any} */ { index }) => (typeof index === 'string' ? index : '');
  return shapes.sort((a, b) => Number(indexOf(a) > indexOf(b)) - Number(indexOf(a) < indexOf(b)));
}

/** @param {import('../list/copy_plan.js').Stroke[]} strokes @returns {Part[]} */
function linesIn(strokes) {
  const inks = planCopy(strokes).data.flatMap((data) => readInk(data) ?? []);
  return inks.map((ink) => ({ box: boxOf(ink), paint: (context, view) => paint(context, ink, view) }));
}

/**
 * @param {import('../../packages/client/drawing.js').Stroke[]} history
 * @param {string} kind
 * @returns {{src?: string, words: string}} `src`: a `data:` URL, unless nothing can be seen.
 */
export function sketch(history, kind) {
  const drawing = new Drawing();
  drawing.add(history);
  const shapes = kind === 'pad' ? [] : shapesIn(drawing.strokes);
  const words = shapes.map(({ text, originalText = text }) => originalText).filter((text) => typeof text === 'string');
  const parts = kind === 'pad' ? linesIn(drawing.strokes) : shapes.flatMap(partsOfShape);
  return { src: pictureOf(parts), words: words.join(' ').slice(0, WORDS_LENGTH_MAX) };
}

/** @param {Part[]} parts */
function pictureOf(parts) {
  if (parts.length === 0) return undefined;
  const { left, top, right, bottom } = around(parts.map(({ box }) => box));
  const scale = Math.min(1, SIDE_PX / Math.max(right - left, bottom - top));
  const [width, height] = [right - left, bottom - top].map((side) => Math.ceil(side * scale) + 2 * MARGIN_PX);
  if (!Number.isFinite(width + height)) return undefined;
  const canvas = element('canvas', { width, height });
  const view = { x: left - MARGIN_PX / scale, y: top - MARGIN_PX / scale, scale };
  for (const part of parts) part.paint(canvas.getContext('2d'), view);
  return canvas.toDataURL('image/webp', 0.7);
}
