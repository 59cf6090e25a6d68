import { Emitter } from '../../packages/client/emitter.js';
import { clamp } from '../common/ink.js';

export const SCALE_MIN = 0.02;
const SCALE_MAX = 8;
const FLIGHT_MS = 300;

/** The part of the endless board that the window shows. Event: `changed`(). */
export class View extends Emitter {
  /** The place on the board at the window's top left corner. A new object after each change. @type {import('../common/ink.js').Place} */
  place = { x: 0, y: 0, scale: 1 };

  /** Pixels of a board unit. */
  get scale() {
    return this.place.scale;
  }

  /** @returns {[number, number]} The place on the board at a place in the window. */
  toBoard(x, y) {
    return [this.place.x + x / this.scale, this.place.y + y / this.scale];
  }

  /** @returns {[number, number]} The place in the window, in pixels. */
  toWindow([x, y]) {
    return [(x - this.place.x) * this.scale, (y - this.place.y) * this.scale];
  }

  /** @param {import('../common/ink.js').Place} place */
  set(place) {
    this.place = place;
    this.emit('changed');
  }

  /** Moves the board by pixels. */
  moveBy(dx, dy) {
    const { x, y, scale } = this.place;
    this.set({ x: x - dx / scale, y: y - dy / scale, scale });
  }

  /** Zooms around a place in the window, the middle by default. */
  zoomBy(factor, x = innerWidth / 2, y = innerHeight / 2) {
    const scale = clamp(this.scale * factor, SCALE_MIN, SCALE_MAX);
    const [boardX, boardY] = this.toBoard(x, y);
    this.set({ x: boardX - x / scale, y: boardY - y / scale, scale });
  }

  /**
   * @param {import('../common/ink.js').Box} box
   * @param {number} besides Pixels that stay free at each side.
   * @param {number} above Pixels that stay free above and below.
   * @returns {import('../common/ink.js').Place} The place that shows the box in the middle of the window, not larger than it is.
   */
  around({ left, top, right, bottom }, besides, above) {
    const [width, height] = [innerWidth - 2 * besides, innerHeight - 2 * above];
    const scale = clamp(Math.min(width / (right - left), height / (bottom - top)), SCALE_MIN, 1);
    return { x: (left + right - innerWidth / scale) / 2, y: (top + bottom - innerHeight / scale) / 2, scale };
  }

  /** Moves to a place so slowly that people see where it is, unless they move the board themselves. */
  fly(to) {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return this.set(to);
    const from = this.place;
    const start = performance.now();
    const step = (now) => {
      const part = 1 - (1 - clamp((now - start) / FLIGHT_MS, 0, 1)) ** 3;
      const between = (a, b) => a + (b - a) * part;
      const scale = 1 / between(1 / from.scale, 1 / to.scale);
      const place = part === 1 ? to : { x: between(from.x, to.x), y: between(from.y, to.y), scale };
      this.set(place);
      if (part < 1) requestAnimationFrame((next) => this.place === place && step(next));
    };
    return step(start);
  }
}
