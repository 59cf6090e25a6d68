// The picture behind the slider: a bar for each step, in the colour of its person. Bars grow upwards for what was drawn and changed,
// and downwards for what was deleted.

import { PAUSE_US } from '../common/steps.js';

const LABEL_PX = 64;
const LABELS_PX = 14; // height
const LEAST = 0.35; // the height of the smallest bar, as a part of the highest
const FAINT = 0.2;
const THUMB_PX = 8; // the middle of the slider's thumb cannot come nearer to the end

export class TimeLine {
  canvas = document.createElement('canvas');
  #steps = [];
  #chosen = 0;
  #only;
  #frame = 0;
  #format;

  /**
   * @param {(person: import('../common/steps.js').Person) => string} colorOf
   * @param {{hour: (ts: number) => string, day: (ts: number) => string}} format
   */
  constructor(colorOf, format) {
    this.colorOf = colorOf;
    this.#format = format;
    this.canvas.setAttribute('aria-hidden', 'true');
    new ResizeObserver(() => this.#later()).observe(this.canvas);
  }

  /** @param {import('../common/steps.js').Step[]} steps */
  show(steps) {
    this.#steps = steps;
    this.#later();
  }

  /** The step that is chosen. */
  mark(chosen) {
    this.#chosen = chosen;
    this.#later();
  }

  /** The `key` of a person. All others are faint. @type {string | undefined} */
  get only() {
    return this.#only;
  }
  set only(key) {
    this.#only = key;
    this.#later();
  }

  #later() {
    this.#frame ||= requestAnimationFrame(() => this.#paint());
  }

  #paint() {
    this.#frame = 0;
    const { canvas } = this;
    const { clientWidth: width, clientHeight: height } = canvas;
    if (width === 0) return;
    const style = getComputedStyle(canvas);
    canvas.width = Math.round(width * devicePixelRatio);
    canvas.height = Math.round(height * devicePixelRatio);
    const context = canvas.getContext('2d');
    context.scale(devicePixelRatio, devicePixelRatio);
    const isRightToLeft = style.direction === 'rtl';
    const count = this.#steps.length;
    const length = width - 2 * THUMB_PX;
    const place = (i) => {
      const x = THUMB_PX + (count > 1 ? (i / (count - 1)) * length : length);
      return isRightToLeft ? width - x : x;
    };
    const middle = (height - LABELS_PX) * 0.62;
    const bar = Math.min(Math.max(length / Math.max(count, 1) - 1, 1), 8);
    context.fillStyle = style.color;
    context.globalAlpha = FAINT;
    context.fillRect(THUMB_PX, middle, length, 1);
    const bars = columns(this.#steps, length);
    const most = Math.log1p(Math.max(8, ...bars.map(({ sum }) => sum)));
    for (const { i, person, up, down } of bars) {
      const isFaint = this.#only !== undefined && this.#only !== person.key;
      context.globalAlpha = isFaint ? FAINT : i <= this.#chosen ? 1 : 0.45;
      context.fillStyle = this.colorOf(person);
      const size = (number, room) => (number ? Math.max(LEAST, Math.log1p(number) / most) * room : 0);
      const [above, below] = [size(up, middle - 2), size(down, height - LABELS_PX - middle - 1)];
      context.beginPath();
      context.roundRect(place(i) - bar / 2, middle - above, bar, above + below, bar / 2);
      context.fill();
    }
    context.globalAlpha = 1;
    context.fillStyle = style.color;
    context.font = `11px ${style.fontFamily}`;
    context.textAlign = 'center';
    this.#paintTimes(context, place, width, height);
  }

  #paintTimes(context, place, width, height) {
    let taken = -LABEL_PX;
    let day;
    for (const [i, { ts }] of this.#steps.entries()) {
      if (i > 0 && ts - this.#steps[i - 1].ts < PAUSE_US) continue;
      const along = (i / Math.max(this.#steps.length - 1, 1)) * width;
      if (along - taken < LABEL_PX) continue;
      const thisDay = this.#format.day(ts);
      const text = thisDay === day ? this.#format.hour(ts) : thisDay;
      const half = context.measureText(text).width / 2;
      context.fillText(text, Math.min(Math.max(place(i), half), width - half), height - 2);
      taken = along + half;
      day = thisDay;
    }
  }
}

/**
 * Of more steps than pixels, one bar stands for several: that of the person who has changed the most.
 *
 * @returns {{i: number, person: import('../common/steps.js').Person, up: number, down: number, sum: number}[]}
 */
function columns(steps, length) {
  const perColumn = Math.max(1, Math.ceil((2 * steps.length) / Math.max(length, 1)));
  const found = [];
  for (let i = 0; i < steps.length; i += perColumn) {
    let [up, down, most] = [0, 0, steps[i]];
    for (const step of steps.slice(i, i + perColumn)) {
      up += step.counts.drawn + step.counts.changed + (step.isRenamed ? 1 : 0);
      down += step.counts.removed;
      if (sumOf(step) > sumOf(most)) most = step;
    }
    found.push({ i, person: most.person, up, down, sum: Math.max(up, down) });
  }
  return found;
}

const sumOf = ({ counts }) => counts.drawn + counts.changed + counts.removed;
