/**
 * @typedef {{paint: (stroke: {key: string}) => void, free: () => void}} Surface `key` names a stroke for ever.
 * @typedef {{surface: Surface, painted: Set<string>}} Layer `painted`: keys of strokes, in the order in which they were painted.
 */

/**
 * One square of the picture. New strokes are painted on top at once. If strokes were removed, or belong below others that are
 * painted already, the tile is painted again on a second surface, and shown when that is complete. So the result always
 * equals painting all strokes from the start.
 */
export class Tile {
  #create;
  #strokes = [];
  /** @type {Layer} The visible one. */
  #front;
  /** @type {Layer | undefined} */
  #back;

  /** @param {() => Surface} create Returns an empty surface. */
  constructor(create) {
    this.#create = create;
    this.#front = this.#newLayer();
  }

  get surface() {
    return this.#front.surface;
  }

  get done() {
    return !this.#back && this.#front.painted.size === this.#strokes.length;
  }

  /** @param {{key: string}[]} strokes Those that touch the tile, in painting order. */
  update(strokes) {
    this.#strokes = strokes;
    if (this.#back && !isBeginning(this.#back.painted, strokes)) this.#dropBack();
    if (isBeginning(this.#front.painted, strokes)) this.#dropBack();
    else this.#back ??= this.#newLayer();
  }

  /** @param {() => boolean} [timeIsUp] Called after each stroke. If it returns true, the rest is left for the next call. */
  paint(timeIsUp = () => false) {
    if (!this.#paintMissing(this.#front, timeIsUp)) return;
    if (!this.#back || !this.#paintMissing(this.#back, timeIsUp)) return;
    [this.#front, this.#back] = [this.#back, this.#front];
    this.#dropBack();
  }

  /** Call this when the tile is not needed any more. */
  free() {
    this.#dropBack();
    this.#front.surface.free();
  }

  /** @returns {boolean} False if the time was up. */
  #paintMissing({ surface, painted }, timeIsUp) {
    for (const stroke of this.#strokes) {
      if (painted.has(stroke.key)) continue;
      surface.paint(stroke);
      painted.add(stroke.key);
      if (timeIsUp()) return false;
    }
    return true;
  }

  #newLayer() {
    return { surface: this.#create(), painted: new Set() };
  }

  #dropBack() {
    this.#back?.surface.free();
    this.#back = undefined;
  }
}

function isBeginning(painted, strokes) {
  if (painted.size > strokes.length) return false;
  let i = 0;
  for (const key of painted) if (key !== strokes[i++].key) return false;
  return true;
}
