// Dots that run along the lines between nodes: one for each stroke or signal, or for several of them if there are many.
import { REASONS } from './figures.js';
import { pointAt } from './layout.js';
import { svg } from '../common/dom.js';

const SPREAD_MS = 1_000; // the time between two answers of a node
const TRAVEL_MS = 800;
const PER_FLOW_MAX = 8;
const ALL_MAX = 400;
const RADIUS = { interest: 4, home: 4, standin: 4, signals: 2.5 };
const RADIUS_MAX = 8;

export class Dots {
  #layer;
  #dots = [];
  #frame;

  /** @param {SVGGElement} layer */
  constructor(layer) {
    this.#layer = layer;
  }

  /**
   * Strokes that were sent since the last answer leave within the next second.
   *
   * @param {{x: number, y: number}[]} line See curve().
   * @param {import('./figures.js').Amounts} amounts
   */
  send(line, amounts) {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const now = performance.now();
    for (const reason of REASONS) {
      const count = Math.min(amounts[reason], PER_FLOW_MAX, ALL_MAX - this.#dots.length);
      for (let i = 0; i < count; ++i) {
        const r = Math.min(RADIUS[reason] * Math.sqrt(amounts[reason] / count), RADIUS_MAX);
        const element = svg('circle', { class: `dot ${reason}`, r, visibility: 'hidden' });
        this.#layer.append(element);
        this.#dots.push({ element, line, begin: now + ((i + Math.random()) / count) * SPREAD_MS });
      }
    }
    this.#frame ??= requestAnimationFrame((time) => this.#move(time));
  }

  /** The nodes have other places now. */
  clear() {
    for (const { element } of this.#dots) element.remove();
    this.#dots = [];
  }

  #move(now) {
    this.#dots = this.#dots.filter(({ element, line, begin }) => {
      const t = (now - begin) / TRAVEL_MS;
      if (t >= 1) element.remove();
      else if (t >= 0) {
        const { x, y } = pointAt(line, t);
        element.setAttribute('cx', x);
        element.setAttribute('cy', y);
        element.removeAttribute('visibility');
      }
      return t < 1;
    });
    this.#frame = this.#dots.length ? requestAnimationFrame((time) => this.#move(time)) : undefined;
  }
}
