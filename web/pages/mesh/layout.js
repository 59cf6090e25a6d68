// Where the nodes and the lines between them are in the picture.

const MARGIN = 14;
const TEXT = 22; // above a node of the upper half, or below one of the lower half
const RADIUS_MAX = 38;
const RADIUS_OF_WIDTH = 0.08;
const LABELLED_MIN = 12; // a node with a smaller radius has no room for its name
const BEND = 0.16; // of a line's length: the two directions of a link run side by side

/**
 * Puts the nodes on an ellipse that fills the picture, the first one at the top, clockwise.
 *
 * @param {number} count
 * @param {number} width Of the picture, in pixels.
 * @param {number} height
 * @returns {{places: {x: number, y: number}[], radius: number, hasNames: boolean}}
 */
export function placeNodes(count, width, height) {
  const within = (radius) => {
    const across = Math.max(width / 2 - MARGIN - radius * 1.4, radius);
    const down = Math.max(height / 2 - MARGIN - radius - TEXT, radius);
    const points = ellipse(count, across, down);
    const [x, y] = [
      filling(
        points.map((point) => point.x),
        across,
      ),
      filling(
        points.map((point) => point.y),
        down,
      ),
    ];
    return points.map((_, i) => ({ x: width / 2 + x[i], y: height / 2 + y[i] }));
  };
  // Neighbours have room for half a node between them.
  const gap = Math.min(Infinity, ...neighbours(within(0)).map(([a, b]) => distance(a, b)));
  const radius = Math.max(2, Math.min(RADIUS_MAX, width * RADIUS_OF_WIDTH, gap / 3.2));
  return { places: within(radius), radius, hasNames: radius >= LABELLED_MIN };
}

/** Points of an ellipse with equal distances along it, because equal angles would crowd its narrow ends. */
function ellipse(count, across, down) {
  const steps = 720;
  const first = count === 2 ? 0.75 : 0; // two nodes are side by side
  const point = (i) => {
    const angle = (i / steps + first) * 2 * Math.PI;
    return { x: Math.sin(angle) * across, y: -Math.cos(angle) * down };
  };
  const lengths = [0];
  for (let i = 1; i <= steps; ++i) lengths.push(lengths[i - 1] + distance(point(i - 1), point(i)));
  return Array.from({ length: count }, (_, n) =>
    point(lengths.findIndex((length) => length >= (n / count) * lengths[steps] - 1e-9)),
  );
}

/** Stretches values so that they go from -end to end: three nodes leave no room below them. */
function filling(values, end) {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  return values.map((value) => (most - least < 1 ? 0 : ((value - least) / (most - least)) * 2 * end - end));
}

function neighbours(places) {
  return places.slice(places.length > 1 ? 0 : 1).map((place, i) => [place, places[(i + 1) % places.length]]);
}

/**
 * The line from one node to another: a quadratic Bézier curve between their edges.
 *
 * @param {{x: number, y: number}} from The middle of the node.
 * @param {{x: number, y: number}} to
 * @param {number} radius Of the nodes.
 * @returns {{x: number, y: number}[]} Its beginning, its control point and its end.
 */
export function curve(from, to, radius) {
  const length = distance(from, to) || 1;
  const side = { x: (from.y - to.y) / length, y: (to.x - from.x) / length };
  const bend = Math.min(length * BEND, 46);
  const control = { x: (from.x + to.x) / 2 + side.x * bend, y: (from.y + to.y) / 2 + side.y * bend };
  return [towards(from, control, radius + 3), control, towards(to, control, radius + 7)];
}

/** A point of a curve. `t` goes from 0 to 1. */
export function pointAt([a, b, c], t) {
  const mix = (p, q, r) => (1 - t) ** 2 * p + 2 * (1 - t) * t * q + t ** 2 * r;
  return { x: mix(a.x, b.x, c.x), y: mix(a.y, b.y, c.y) };
}

/** The corners of the arrowhead at the end of a curve. `size`: its length and width, in pixels. */
export function arrowhead([, control, end], size) {
  const length = distance(control, end) || 1;
  const ahead = { x: (end.x - control.x) / length, y: (end.y - control.y) / length };
  const corner = (back, side) => ({
    x: end.x - ahead.x * back - ahead.y * side,
    y: end.y - ahead.y * back + ahead.x * side,
  });
  return [corner(-4, 0), corner(size - 4, size / 2), corner(size - 4, -size / 2)]; // its tip touches the node
}

function towards(from, to, by) {
  const length = distance(from, to) || 1;
  return { x: from.x + ((to.x - from.x) / length) * by, y: from.y + ((to.y - from.y) / length) * by };
}

function distance(a, b) {
  return Math.hypot(a.x - b.x, a.y - b.y);
}
