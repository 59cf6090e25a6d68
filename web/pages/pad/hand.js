import { Emitter } from '../../packages/client/emitter.js';
import { WIDTH_MAX, boxOf, clamp, distance, overlap, rounded, strokesOf } from '../common/ink.js';

const POINTS_MAX = 10_000; // of one line; about a minute and a half of drawing
const STEP_PX = 1; // pixels of the window between points
const REACH_PX = 7; // how near the eraser must be to a line

/**
 * The hand that draws or erases, with a mouse, a finger, a stylus or the keyboard. A line is published when it ends. Lines are
 * erased as a whole and at once.
 *
 * Events: `changed`(): `ink` changed. `cancelled`(ink).
 */
export class Hand extends Emitter {
  /** The line that is being drawn. @type {import('../common/ink.js').Ink | undefined} */
  ink;
  #drawing;
  #view;
  #tool;
  #author;
  /** The last place of the eraser. */
  #at;
  #erased = false;

  /**
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing Its strokes have an `ink`.
   * @param {import('./view.js').View} view
   * @param {() => {eraser: boolean, color: string, width: number} | undefined} tool `width` is in pixels of the window.
   *     Undefined if nothing may be drawn.
   * @param {() => string | undefined} [author] The person's name, for the history.
   */
  constructor(drawing, view, tool, author = () => undefined) {
    super();
    this.#drawing = drawing;
    this.#view = view;
    this.#tool = tool;
    this.#author = author;
  }

  get down() {
    return Boolean(this.ink ?? this.#at);
  }

  /**
   * @param {import('../common/ink.js').Point} point
   * @param {boolean} [eraser] The eraser end of a stylus is used.
   * @returns {boolean} False if nothing may be drawn.
   */
  start(point, eraser = false) {
    this.end();
    const tool = this.#tool();
    if (!tool) return false;
    if (eraser || tool.eraser) {
      this.#at = point;
      this.#erased = false;
      this.#eraseTo(point);
    } else {
      const width = clamp(Math.round((tool.width / this.#view.scale) * 10) / 10, 0.1, WIDTH_MAX);
      this.#draw({ color: tool.color, width, points: [rounded(point)] });
    }
    return true;
  }

  /** @param {import('../common/ink.js').Point[]} points */
  move(points) {
    if (this.#at) for (const point of points) this.#eraseTo(point);
    if (!this.ink) return;
    const { color, width, points: line } = this.ink;
    for (const point of points.map(rounded)) {
      const last = line[line.length - 1];
      if (Math.hypot(point[0] - last[0], point[1] - last[1]) * this.#view.scale >= STEP_PX) line.push(point);
    }
    this.#draw({ color, width, points: line });
    if (line.length < POINTS_MAX) return;
    this.end();
    this.#draw({ color, width, points: line.slice(-1) });
  }

  end() {
    const { ink } = this;
    this.#at = undefined;
    if (!ink) return;
    this.#draw(undefined);
    this.#drawing.draw(...strokesOf(ink, this.#author()));
  }

  /** The movement was not meant for the drawing, but for example to move the board. */
  cancel() {
    if (this.#at && this.#erased) this.#drawing.undo();
    this.#at = undefined;
    if (!this.ink) return;
    this.emit('cancelled', this.ink);
    this.#draw(undefined);
  }

  #draw(ink) {
    this.ink = ink;
    this.emit('changed');
  }

  /** Erases the lines between the last place of the eraser and `point`. */
  #eraseTo(point) {
    const reach = REACH_PX / this.#view.scale;
    const [x, y] = this.#at;
    const [dx, dy] = [point[0] - x, point[1] - y];
    const steps = Math.max(Math.ceil(Math.hypot(dx, dy) / reach), 1);
    const places = Array.from({ length: steps + 1 }, (_, i) => [x + (dx * i) / steps, y + (dy * i) / steps]);
    const way = boxOf({ width: reach, points: [this.#at, point] });
    this.#at = point;
    const { strokes, waiting } = this.#drawing;
    const touched = [...strokes, ...waiting].filter(
      ({ ink }) => ink?.color && overlap(boxOf(ink), way) && places.some((place) => distance(ink, place) <= reach),
    );
    if (touched.length === 0) return;
    this.#drawing.erase(touched, { sameStep: this.#erased });
    this.#erased = true;
  }
}
