import { currentTheme } from '../common/theme.js';
import { boxOf, overlap, paint } from '../common/ink.js';
import { Tile } from './tile.js';

const TILE = 512; // pixels of a side
const FRAME_MS = 10;
const TIMED = 16; // strokes
const NEWEST = 20; // strokes
const DOTS = 32; // pixels of the window between them, at least

/** Unused contexts of tiles. @type {CanvasRenderingContext2D[]} */
const spare = [];

/** A canvas for one tile. @implements {import('./tile.js').Surface} */
class TileSurface {
  #place;
  #dark;
  #painted = 0;

  constructor(place, dark) {
    this.#place = place;
    this.#dark = dark;
    this.context = spare.pop() ?? steadyContext(TILE, TILE);
    clear(this.context);
  }

  paint({ ink }) {
    paint(this.context, ink, this.#place, this.#dark);
    // Browsers postpone the work until the pixels are needed. Reading one makes the time measurable.
    if (++this.#painted % TIMED === 0) this.context.getImageData(0, 0, 1, 1);
  }

  free() {
    spare.push(this.context);
  }
}

/** The tiles of the board at one scale. Only those exist that were visible lately. */
class Level {
  /** @type {Map<string, {tile: Tile, column: number, row: number, seen?: object}>} */
  tiles = new Map();
  done = false;

  constructor(scale, dark) {
    this.scale = scale;
    this.dark = dark;
  }

  /** The entries of the tiles that `box` touches. */
  within({ left, top, right, bottom }) {
    const [first, last] = [left, right].map((x) => Math.floor((x * this.scale) / TILE));
    const [above, below] = [top, bottom].map((y) => Math.floor((y * this.scale) / TILE));
    const found = [];
    for (let row = above; row <= below; ++row) {
      for (let column = first; column <= last; ++column) found.push(this.#at(column, row));
    }
    return found;
  }

  #at(column, row) {
    const name = `${column} ${row}`;
    const place = { x: (column * TILE) / this.scale, y: (row * TILE) / this.scale, scale: this.scale };
    const entry = this.tiles.get(name) ?? { tile: new Tile(() => new TileSurface(place, this.dark)), column, row };
    this.tiles.delete(name);
    this.tiles.set(name, entry); // now the last one
    return entry;
  }

  /** Frees the tiles that were not visible for the longest time. */
  keep(count) {
    for (const [name, { tile }] of this.tiles) {
      if (this.tiles.size <= count) return;
      this.tiles.delete(name);
      tile.free();
    }
  }
}

/**
 * Paints the part of the board that the window shows. It consists of tiles, which stay painted while the view moves. While the
 * scale changes, the tiles of the last scale are shown larger or smaller. When it rests, sharp ones replace them.
 */
export class Picture {
  #context;
  #view;
  #drawing;
  #lines;
  /** The strokes to paint. A new list after each change. @type {{key: string, ink: import('../common/ink.js').Ink}[] | undefined} */
  #strokes;
  /** @type {Level} */
  #level = new Level(0);
  /** @type {Level | undefined} The last level, until `#level` is painted. */
  #last;
  #scale = 0;
  #theme = matchMedia('(prefers-color-scheme: dark)');
  #frame = 0;

  /**
   * @param {HTMLCanvasElement} canvas Covers the window.
   * @param {import('./view.js').View} view
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing Its strokes have a `key` and perhaps an `ink`.
   * @param {() => import('../common/ink.js').Ink[]} lines Returns the lines that are being drawn. They are painted on top.
   * @param {AbortSignal} [signal] Ends the picture.
   */
  constructor(canvas, view, drawing, lines, signal) {
    this.#context = canvas.getContext('2d');
    this.#view = view;
    this.#drawing = drawing;
    this.#lines = lines;
    view.on('changed', () => this.repaint());
    addEventListener('resize', () => this.repaint(), { signal });
    this.#theme.addEventListener('change', () => this.repaint(), { signal });
    signal?.addEventListener('abort', () => this.#end());
    drawing.on('changed', () => {
      this.#strokes = undefined;
      this.repaint();
    });
    this.repaint();
  }

  /** True if the window shows all strokes, each in its place. */
  get done() {
    return !this.#frame;
  }

  /** Call this when lines that are being drawn have changed. */
  repaint() {
    this.#frame ||= requestAnimationFrame(() => this.#paint());
  }

  /** @returns {ImageData} A part of the board, one pixel for each unit, as it is on light paper. */
  pixels(width, height) {
    const context = steadyContext(width, height);
    const place = { x: 0, y: 0, scale: 1 };
    for (const { ink } of this.#inked()) paint(context, ink, place);
    return context.getImageData(0, 0, width, height);
  }

  #end() {
    cancelAnimationFrame(this.#frame);
    this.#frame = Infinity; // nothing is painted any more
    this.#level?.keep(0);
    this.#last?.keep(0);
  }

  #inked() {
    return [...this.#drawing.strokes, ...this.#drawing.waiting].filter(({ ink }) => ink);
  }

  #paint() {
    this.#frame = 0;
    const { canvas } = this.#context;
    const [width, height] = [innerWidth, innerHeight].map((side) => Math.round(side * devicePixelRatio));
    if (canvas.width !== width) canvas.width = width;
    if (canvas.height !== height) canvas.height = height;
    this.#strokes ??= this.#inked();

    const scale = this.#view.scale * devicePixelRatio;
    // Whole pixels: then tiles need no smoothing.
    const { x, y } = this.#view.place;
    const place = { x: Math.round(x * scale) / scale, y: Math.round(y * scale) / scale, scale };
    const rests = scale === this.#scale;
    this.#scale = scale;
    if (rests) this.#paintTiles(place);
    this.#show(place);
    if (!rests || !this.#level.done) this.repaint();
  }

  #paintTiles(place) {
    const dark = currentTheme().shown === 'dark';
    if (this.#level.scale !== place.scale || this.#level.dark !== dark) {
      if (this.#level.done || !this.#last) [this.#last, this.#level] = [this.#level, this.#last];
      this.#level?.keep(0);
      this.#level = new Level(place.scale, dark);
    }
    const end = performance.now() + FRAME_MS;
    const timeIsUp = () => performance.now() > end;
    const visible = this.#level.within(this.#boxOf(place));
    for (const entry of visible) {
      if (entry.seen !== this.#strokes) {
        const [x, y] = [entry.column, entry.row].map((count) => (count * TILE) / place.scale);
        const box = { left: x, top: y, right: x + TILE / place.scale, bottom: y + TILE / place.scale };
        entry.tile.update(this.#strokes.filter(({ ink }) => overlap(boxOf(ink), box)));
        entry.seen = this.#strokes;
      }
      if (!timeIsUp()) entry.tile.paint(timeIsUp);
    }
    this.#level.done = visible.every(({ tile }) => tile.done);
    this.#level.keep(2 * visible.length);
    if (!this.#level.done) return;
    this.#last?.keep(0);
    this.#last = undefined;
  }

  /** The part of the board on the canvas. */
  #boxOf({ x, y, scale }) {
    const { width, height } = this.#context.canvas;
    return { left: x, top: y, right: x + width / scale, bottom: y + height / scale };
  }

  #show(place) {
    const context = this.#context;
    clear(context);
    this.#showLevel(this.#last, place);
    this.#showLevel(this.#level, place);
    // New lines need not wait for the tiles.
    const newest = this.#level.done ? [] : this.#strokes.slice(-NEWEST).map(({ ink }) => ink);
    for (const ink of [...newest, ...this.#lines()]) paint(context, ink, place, this.#level.dark);
    this.#showDots(place);
  }

  #showLevel(level, { x, y, scale }) {
    if (!level) return;
    const factor = scale / level.scale;
    // Edges on whole pixels leave no gaps between tiles.
    const edge = (count, start) => Math.round(count * TILE * factor - start * scale);
    for (const { tile, column, row } of level.tiles.values()) {
      if (this.#last && level === this.#level && !tile.done) continue;
      const [left, top] = [edge(column, x), edge(row, y)];
      const part = [left, top, edge(column + 1, x) - left, edge(row + 1, y) - top];
      this.#context.clearRect(...part);
      this.#context.drawImage(tile.surface.context.canvas, ...part);
    }
  }

  /** Dots below the drawing make movements visible. */
  #showDots(place) {
    const { width, height } = this.#context.canvas;
    const size = Math.ceil(1.5 * devicePixelRatio);
    const step = 2 ** Math.ceil(Math.log2((DOTS * devicePixelRatio) / place.scale)) * place.scale;
    const first = (start) => step - ((((start * place.scale) % step) + step) % step);
    const dots = new Path2D();
    for (let y = first(place.y); y < height; y += step) {
      for (let x = first(place.x); x < width; x += step) dots.rect(Math.round(x), Math.round(y), size, size);
    }
    this.#context.resetTransform();
    this.#context.globalCompositeOperation = 'destination-over';
    this.#context.fillStyle = this.#level.dark ? '#3a3e4a' : '#d5d9e2';
    this.#context.fill(dots);
  }
}

function clear(context) {
  context.resetTransform();
  context.clearRect(0, 0, context.canvas.width, context.canvas.height);
  context.globalCompositeOperation = 'source-over';
}

/** The context of a canvas that is painted by the CPU, so that every machine gets the same pixels. */
function steadyContext(width, height) {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  return canvas.getContext('2d', { willReadFrequently: true });
}
