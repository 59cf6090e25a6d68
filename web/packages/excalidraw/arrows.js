// The editor moves an arrow with its shapes, but only with those changes of them that it knows. After two people have changed them at the
// same time, an end may hang in the air.
import { repair } from './repair.js';

/** @typedef {import('./elements.js').Element} Element @typedef {number[]} Point */

const SLACK = 10; // pixels by which an end may be further from its shape than its binding says

/** @type {(point: Point, angle: number) => Point} */
const turned = ([x, y], angle) => [
  x * Math.cos(angle) - y * Math.sin(angle),
  x * Math.sin(angle) + y * Math.cos(angle),
];
/** @type {(shape: Element) => Point} */
const middleOf = ({ x, y, width, height }) => [x + width / 2, y + height / 2];
/** From the board to a shape's own axes, which begin in its middle. @type {(shape: Element, point: Point) => Point} */
const within = (shape, point) =>
  turned(
    middleOf(shape).map((at, axis) => point[axis] - at),
    -shape.angle,
  );
/** The reverse. @type {(shape: Element, point: Point) => Point} */
const onBoard = (shape, point) => turned(point, shape.angle).map((at, axis) => at + middleOf(shape)[axis]);

/** @param {Element} shape @param {Point} point */
function distance(shape, point) {
  const [x, y] = within(shape, point).map(Math.abs);
  return Math.hypot(Math.max(x - shape.width / 2, 0), Math.max(y - shape.height / 2, 0));
}

/** Where an arrow that comes from a point ends. @param {Element} shape @param {any} binding @param {Point} from */
function endAt(shape, { gap, fixedPoint }, from) {
  const { type, width, height } = shape;
  if (fixedPoint) return onBoard(shape, [(fixedPoint[0] - 0.5) * width, (fixedPoint[1] - 0.5) * height]);
  const towards = within(shape, from);
  const [x, y] = [width, height].map((side, axis) => Math.abs(towards[axis]) / (Math.max(side, 1) / 2 + Math.abs(gap)));
  const outlines = type === 'ellipse' ? Math.hypot(x, y) : type === 'diamond' ? x + y : Math.max(x, y);
  return onBoard(
    shape,
    towards.map((at) => at / (outlines || 1)),
  );
}

/** A route with right angles. @param {Point} start @param {Point} end */
function elbows(start, end) {
  const [[x1, y1], [x2, y2]] = [start, end];
  const [x, y] = [(x1 + x2) / 2, (y1 + y2) / 2];
  return Math.abs(x2 - x1) > Math.abs(y2 - y1) ? [start, [x, y1], [x, y2], end] : [start, [x1, y], [x2, y], end];
}

/** repair() copies an element, and all arrows are looked at with each change of a board. @type {WeakMap<Element, Element>} */
const repairs = new WeakMap();

/** The editor changes its elements in place. @param {Element} element */
function repaired(element) {
  const known = repairs.get(element);
  if (!known || known.versionNonce !== element.versionNonce) repairs.set(element, { angle: 0, ...repair(element) });
  return repairs.get(element);
}

/**
 * The properties that lead an arrow back to its shapes. Undefined if no end is loose.
 *
 * @param {Element} stored
 * @param {(id: unknown) => Element | undefined} find
 */
export function reattached(stored, find) {
  const arrow = repaired(stored);
  if (arrow.angle || !(arrow.points?.length >= 2)) return undefined;
  /** @type {Point[]} */
  let points = arrow.points.map((/** @type {Point} */ [x, y]) => [arrow.x + x, arrow.y + y]);
  const loose = [arrow.startBinding, arrow.endBinding].flatMap((binding, isEnd) => {
    const [found, at] = [find(binding?.elementId), isEnd * (points.length - 1)];
    const shape = found && repaired(found);
    const isLoose = shape && !shape.points && distance(shape, points[at]) > Math.abs(binding.gap) + SLACK;
    return isLoose ? [{ shape, binding, at, next: isEnd ? at - 1 : 1 }] : [];
  });
  if (loose.length === 0) return undefined;
  for (const { shape, at } of loose) points[at] = middleOf(shape);
  for (const { shape, binding, at, next } of loose) points[at] = endAt(shape, binding, points[next]);
  if (arrow.elbowed) points = elbows(points[0], points.at(-1));
  const [x, y] = points[0];
  const [width, height] = [0, 1].map((axis) => {
    const sorted = points.map((point) => point[axis]).sort((a, b) => a - b);
    return sorted.at(-1) - sorted[0];
  });
  const relative = points.map((point) => [point[0] - x, point[1] - y]);
  return { x, y, width, height, points: relative, ...(arrow.elbowed && { fixedSegments: null }) };
}
