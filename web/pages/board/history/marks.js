import { getCommonBounds } from '@excalidraw/excalidraw';
import { isPage } from '../pdf/pages.js';

const CLICK_PX = 5;
const REACH_PX = 8; // how near a click must be
const OUTLINES_MAX = 12; // more shapes, as after an import, get one outline together
const GAP_PX = 4;

/** @typedef {[left: number, top: number, right: number, bottom: number]} Box */

/** Where elements are on the board. @type {WeakMap<object, Box>} */
const boxes = new WeakMap();

/** @param {any} element @returns {Box} */
function boxOf(element) {
  if (!boxes.has(element)) boxes.set(element, /** @type {any} */ (getCommonBounds([element])));
  return boxes.get(element);
}

/** @param {Box[]} list @returns {Box} */
const around = (list) => [
  Math.min(...list.map(([left]) => left)),
  Math.min(...list.map(([, top]) => top)),
  Math.max(...list.map(([, , right]) => right)),
  Math.max(...list.map(([, , , bottom]) => bottom)),
];

/**
 * Frames over an old drawing: around the shapes that the chosen step has changed, with the person's name, and around selected shapes.
 * A click on a shape selects it. While `selecting` is true, dragging selects, too.
 */
export class Marks {
  canvas = document.createElement('canvas');
  /** @type {Set<string>} Ids of elements. */
  selected = new Set();
  #api;
  /** Who has made the step. It is no part of the canvas, because it has the mark of people who have signed in. */
  #name = document.createElement('div');
  #onSelect;
  /** @type {readonly any[]} */
  #elements = [];
  /** @type {readonly any[]} */
  #all = [];
  #step;
  #drag;
  #current; // the shape that the keyboard has reached
  #frame = 0;
  #ends;

  /**
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
   * @param {HTMLElement} picture Around the editor.
   * @param {(() => void) | undefined} onSelect Called when `selected` has changed. Without it, nothing can be selected.
   */
  constructor(api, picture, onSelect) {
    this.#api = api;
    this.#onSelect = onSelect;
    this.canvas.className = 'history-marks';
    this.#name.className = 'history-name';
    picture.querySelector('.excalidraw').append(this.canvas, this.#name);
    const listen = (target, type, listener) => {
      target.addEventListener(type, listener, true);
      return () => target.removeEventListener(type, listener, true);
    };
    const resize = new ResizeObserver(() => this.#later());
    resize.observe(this.canvas);
    this.#ends = [
      () => resize.disconnect(),
      api.onScrollChange(() => this.#later()),
      listen(picture, 'pointerdown', (event) => this.#pressed(event)),
      listen(window, 'pointermove', (event) => this.#moved(event)),
      listen(window, 'pointerup', (event) => this.#released(event)),
      listen(window, 'pointercancel', () => (this.#drag = undefined)),
      listen(this.canvas, 'keydown', (event) => this.#key(event)),
    ];
  }

  /**
   * @param {readonly object[]} near The elements that the editor has.
   * @param {readonly object[]} all All elements of the board then.
   * @param {{color: string, label?: HTMLElement, elements: object[]}} [step] What was changed last, and by whom.
   */
  show(near, all, step) {
    this.#elements = near;
    this.#all = all;
    this.#step = step;
    if (this.selected.size > 0) {
      const present = new Set(all.map(({ id }) => id));
      const left = [...this.selected].filter((id) => present.has(id));
      if (left.length < this.selected.size) this.#select(left);
    }
    this.#later();
  }

  /** @param {boolean} selecting */
  set selecting(selecting) {
    this.canvas.classList.toggle('selects', selecting);
    this.canvas.tabIndex = selecting ? 0 : -1;
    if (selecting) this.canvas.focus();
    else if (this.selected.size > 0) this.#select([]);
  }

  // ---- selecting ----------------------------------------------------------------------------------------------------------

  #select(ids) {
    this.selected = new Set(ids);
    this.#later();
    this.#onSelect?.();
  }

  /** Adds shapes with what belongs to them: groups, and labels with their shapes. */
  #toggle(chosen, isAdded) {
    const groups = new Set(chosen.map(({ groupIds }) => groupIds?.at(-1)).filter(Boolean));
    const owners = new Set(chosen.map(({ id, containerId }) => containerId ?? id));
    const belongs = ({ id, containerId, groupIds }) => owners.has(containerId ?? id) || groups.has(groupIds?.at(-1));
    const next = new Set(this.selected);
    for (const { id } of this.#all.filter(belongs)) isAdded ? next.add(id) : next.delete(id);
    this.#select(next);
  }

  /** The place on the board of an event. */
  #placeOf({ clientX, clientY }) {
    const { scrollX, scrollY, zoom, offsetLeft, offsetTop } = this.#api.getAppState();
    return [(clientX - offsetLeft) / zoom.value - scrollX, (clientY - offsetTop) / zoom.value - scrollY];
  }

  #pressed(event) {
    if (!this.#onSelect || event.button !== 0 || event.target.tagName !== 'CANVAS' || !event.isPrimary) return;
    this.#drag = { from: event, to: event, isArea: event.target === this.canvas };
    if (this.#drag.isArea) event.stopPropagation();
  }

  #moved(event) {
    if (!this.#drag || !event.isPrimary) return;
    this.#drag.to = event;
    if (event.buttons === 0) this.#drag = undefined; // released in another window
    this.#later();
  }

  #released(event) {
    const drag = this.#drag;
    this.#drag = undefined;
    if (!drag || !event.isPrimary) return;
    const [x, y] = this.#placeOf(drag.from);
    const [toX, toY] = this.#placeOf(event);
    if (Math.hypot(event.clientX - drag.from.clientX, event.clientY - drag.from.clientY) < CLICK_PX) {
      const found = this.#at([toX, toY]);
      if (found) this.#toggle([found], !this.selected.has(found.id));
      else if (drag.isArea) this.#select([]);
    } else if (drag.isArea) {
      const [left, top, right, bottom] = around([
        [x, y, x, y],
        [toX, toY, toX, toY],
      ]);
      const isInside = ([x1, y1, x2, y2]) => x1 >= left && y1 >= top && x2 <= right && y2 <= bottom;
      this.#toggle(
        this.#elements.filter((element) => isInside(boxOf(element))),
        true,
      );
    }
    this.#later();
  }

  /** The smallest shape at a place. A click beside it must not hit the worksheet below, whose pages take a drag around them. */
  #at([x, y]) {
    const reach = REACH_PX / this.#api.getAppState().zoom.value;
    const isNear = ([x1, y1, x2, y2]) => x >= x1 - reach && y >= y1 - reach && x <= x2 + reach && y <= y2 + reach;
    const sizeOf = ([x1, y1, x2, y2]) => (x2 - x1 + reach) * (y2 - y1 + reach);
    const near = this.#elements.filter((one) => !(one.locked && isPage(one)) && isNear(boxOf(one)));
    return near.sort((a, b) => sizeOf(boxOf(a)) - sizeOf(boxOf(b)))[0];
  }

  /** Arrows go from shape to shape, Space selects. */
  #key(event) {
    const count = this.#elements.length;
    const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
    const isAll = event.key === 'a' && (event.ctrlKey || event.metaKey);
    if (['Escape', 'Tab'].includes(event.key)) return;
    event.stopPropagation();
    if (count === 0 || !(step || isAll || [' ', 'Enter'].includes(event.key))) return;
    event.preventDefault();
    if (isAll) return this.#toggle(this.#all, true);
    if (step) {
      const at = this.#elements.indexOf(this.#current);
      this.#current = this.#elements[(at + step + count) % count];
      this.canvas.setAttribute('aria-label', [this.#current.type, this.#current.text].filter(Boolean).join(': '));
      this.#api.scrollToContent([this.#current], { animate: false });
    } else if (this.#current) {
      this.#toggle([this.#current], !this.selected.has(this.#current.id));
    }
    this.#later();
  }

  // ---- painting -------------------------------------------------------------------------------------------------------------

  #later() {
    this.#frame ||= requestAnimationFrame(() => this.#paint());
  }

  #paint() {
    this.#frame = 0;
    const { canvas } = this;
    canvas.width = Math.round(canvas.clientWidth * devicePixelRatio);
    canvas.height = Math.round(canvas.clientHeight * devicePixelRatio);
    const context = canvas.getContext('2d');
    context.scale(devicePixelRatio, devicePixelRatio);
    const { scrollX, scrollY, zoom } = this.#api.getAppState();
    /** @type {(box: Box) => Box} Returns left, top, width and height in pixels. */
    const frame = ([x1, y1, x2, y2]) => {
      const [left, top] = [(x1 + scrollX) * zoom.value - GAP_PX, (y1 + scrollY) * zoom.value - GAP_PX];
      return [left, top, (x2 - x1) * zoom.value + 2 * GAP_PX, (y2 - y1) * zoom.value + 2 * GAP_PX];
    };
    this.#name.hidden = !this.#step?.label || this.#step.elements.length === 0;
    if (this.#step) this.#paintStep(context, frame);
    context.strokeStyle = context.fillStyle = getComputedStyle(canvas).color;
    context.lineWidth = 2;
    for (const element of this.#elements) {
      if (this.selected.has(element.id)) context.strokeRect(...frame(boxOf(element)));
    }
    context.setLineDash([3, 3]);
    if (this.#current && canvas.matches(':focus')) context.strokeRect(...frame(boxOf(this.#current)));
    if (!this.#drag?.isArea) return;
    const { from, to } = this.#drag;
    const { left, top } = canvas.getBoundingClientRect();
    /** @type {[number, number, number, number]} */
    const area = [from.clientX - left, from.clientY - top, to.clientX - from.clientX, to.clientY - from.clientY];
    context.strokeRect(...area);
    context.globalAlpha = 0.08;
    context.fillRect(...area);
  }

  #paintStep(context, frame) {
    const { color, label, elements } = this.#step;
    if (elements.length === 0) return;
    const all = elements.map(boxOf);
    const together = around(all);
    context.strokeStyle = context.fillStyle = color;
    context.lineWidth = 1.5;
    for (const box of all.length > OUTLINES_MAX ? [together] : all) {
      context.beginPath();
      context.roundRect(...frame(box), 4);
      context.stroke();
    }
    if (!label) return;
    const [left, top] = frame(together);
    if (!label.isConnected) this.#name.replaceChildren(label);
    this.#name.style.setProperty('--person', color);
    // The user id at its end must not be cut off.
    const last = this.canvas.clientWidth - this.#name.offsetWidth;
    this.#name.style.transform = `translate(${left < this.canvas.clientWidth ? Math.min(left, last) : left}px, ${top}px)`;
  }

  close() {
    for (const end of this.#ends) end();
    cancelAnimationFrame(this.#frame);
  }
}
