import { randomClient } from './identity.js';
import { NumberRanges, countWhile } from './number_ranges.js';

/**
 * @template [T=any] The type of `data`.
 *
 * A stroke, as a node sends it. Without `data` it draws nothing: it is a removal, or a gap in place of removed strokes.
 *
 * @typedef {object} Stroke
 * @property {string} origin
 * @property {number} seq
 * @property {number} [first] The strokes from `first` to `seq` - 1 were removed; without `data`, also `seq` itself.
 * @property {number} [ts] This and the next three are missing in a gap.
 * @property {string} [client]
 * @property {number} [op]
 * @property {T} [data]
 * @property {import('./number_ranges.js').Removes} [removes] The strokes that this one removes.
 * @property {string} [user] The `sub` of the author's token.
 * @property {{ts: number, origin: string, seq: number}} [place] Set by an application: paint the stroke as if it had these
 *     values.
 */

/**
 * @template [T=any]
 * @typedef {Stroke<T> & Required<Pick<Stroke<T>, 'ts' | 'client' | 'op' | 'data'>>} DrawnStroke A stroke that draws something.
 */

/**
 * The order in which strokes are painted: (ts, origin, seq). Origins compare as plain strings.
 *
 * @param {Stroke} a
 * @param {Stroke} b
 * @returns {number} Negative if `a` comes before `b`.
 */
export function compareStrokes(a, b) {
  return a.ts - b.ts || (a.origin === b.origin ? a.seq - b.seq : a.origin < b.origin ? -1 : 1);
}

const comparePlaces = (a, b) => compareStrokes(a.place ?? a, b.place ?? b) || compareStrokes(a, b);
/** @param {{client?: string, op?: number}} stroke */
const opKey = ({ client, op }) => `${client} ${op}`;

/** The end of a name in `removes` that removes nothing: strokes with the same such name are versions of one shape. */
export const VERSION = '~replaced';

/** How far the time of an unproven name in `removes` can lie after that of its removal. */
const UNPROVEN_LEAD_US = 120e6;

/** @returns {string} A name for a shape whose first version has it in its `removes`, too. */
export const newShape = () => randomClient() + VERSION;

/** @param {import('./number_ranges.js').Removes} [removes] @returns {string | undefined} The shape, if they are those of a version. */
export const shapeIn = (removes) => Object.keys(removes ?? {}).find((name) => name.endsWith(VERSION));

/**
 * The name that the versions of a shape share. Most first versions do not have it in their `removes`, so the name is made of the
 * client and op: they are known before the number is. Nodes accept only names in the form of an origin.
 *
 * @param {{client?: string, op?: number, removes?: import('./number_ranges.js').Removes}} stroke
 * @returns {string}
 */
export function shapeOf({ client = '', op, removes }) {
  const name = shapeIn(removes);
  if (name) return name;
  let hash = 0;
  for (const character of client) hash = (131 * hash + character.charCodeAt(0)) % 1e9; // 131 is above all codes
  return `${op}-${hash}${VERSION}`;
}

/**
 * @template [T=any] The type of the strokes' `data`.
 *
 * The strokes of one channel in painting order, without removed ones. Of several copies of a (client, op) it keeps the
 * lowest. If one copy is removed, all are. Of several versions of a shape it shows the one that was drawn last.
 */
export class Drawing {
  /** As that of Emitter. */
  [Symbol.toStringTag] = 'inkmesh';

  /** @type {Map<string, string>} By the (client, op) of all strokes: the shape. Empty if the stroke is removed. */
  #ops = new Map();
  /** The numbers that removals have named, also of strokes that have not arrived. */
  #removed = new NumberRanges();
  /** @type {DrawnStroke<T>[]} */
  #strokes = [];
  /** @type {Map<string, DrawnStroke<T>[]>} By shape: all received copies of all its versions that are not removed, the lowest first. */
  #shapes = new Map();
  /** @type {Map<string, DrawnStroke<T> | undefined>} The shapes that the current call changes, and what was shown of them. */
  #before = new Map();
  /** @type {Map<string, object>} By shape: its next version, which no node has sent yet. */
  #next = new Map();

  /** In painting order. Do not change it. @returns {readonly DrawnStroke<T>[]} */
  get strokes() {
    return this.#strokes;
  }

  /** All received copies of a stroke in the drawing. A removal must name each of them. @returns {readonly DrawnStroke<T>[]} */
  copies(client, op) {
    const key = opKey({ client, op });
    return this.versions(this.#ops.get(key)).filter((stroke) => opKey(stroke) === key);
  }

  /**
   * Strokes that make an equal drawing, as JSON: a removal of all removed strokes, and all copies of the others.
   *
   * @returns {Stroke[]}
   */
  get content() {
    return [
      { removes: { ...this.#removed.all } },
      ...[...this.#shapes.values()]
        .flat()
        .map((stroke) => ({ ...stroke, removes: stroke.removes && { [shapeOf(stroke)]: [[1, 1]] } })),
    ];
  }

  clear() {
    this.#strokes = [];
    this.#shapes.clear();
    this.#removed = new NumberRanges();
    this.#ops.clear();
  }

  /**
   * Takes strokes, removals and gaps, in any order. If a stroke is already in the drawing, a lower copy moves it, and a
   * higher one changes nothing.
   *
   * @param {Iterable<Stroke>} strokes
   * @returns {number} How many strokes at the beginning of the drawing are unchanged and need no repainting.
   */
  add(strokes) {
    const list = [...strokes];
    const named = namedBy(list);
    this.#removed.add(named);
    const numbers = new NumberRanges(named);
    const isGone = (copy) => numbers.has(copy);
    for (const [shape, copies] of Object.keys(named).length ? this.#shapes : []) {
      if (copies.some(isGone)) this.#change(shape, copies, copies.filter(isGone));
    }
    for (const stroke of list) {
      if (!('data' in stroke)) continue;
      const shape = shapeOf(stroke);
      const copies = this.versions(shape);
      if (!this.#ops.has(opKey(stroke))) this.#ops.set(opKey(stroke), shape);
      if (copies.some((copy) => compareStrokes(copy, stroke) === 0)) continue;
      this.#change(shape, [...copies, stroke].sort(compareStrokes), this.#removed.has(stroke) ? [stroke] : []);
    }
    return this.#update();
  }

  /** All received copies of all versions of a shape. @returns {readonly DrawnStroke<T>[]} */
  versions(shape) {
    return this.#shapes.get(shape) ?? [];
  }

  /** What people see of a shape: its last version, which may still be on its way to the nodes. */
  latest(shape) {
    const copies = this.versions(shape);
    return (
      this.#next.get(shape) ?? copies.filter((copy) => copies.find((one) => opKey(one) === opKey(copy)) === copy).pop()
    );
  }

  /**
   * While the next version of a shape is on its way, the drawing does not show the shape.
   *
   * @param {string} shape
   * @param {object} [next] Undefined: no version is on its way.
   * @returns {number} As for add().
   */
  setNext(shape, next) {
    this.#change(shape, this.versions(shape));
    if (next) this.#next.set(shape, next);
    else this.#next.delete(shape);
    return this.#update();
  }

  #shown(shape) {
    return this.#next.has(shape) ? undefined : this.latest(shape);
  }

  /** `removed`: with each of these strokes, all its copies go. */
  #change(shape, copies, removed = []) {
    if (!this.#before.has(shape)) this.#before.set(shape, this.#shown(shape));
    for (const stroke of removed) this.#ops.set(opKey(stroke), '');
    const left = copies.filter((copy) => this.#ops.get(opKey(copy)));
    if (left.length) this.#shapes.set(shape, left);
    else this.#shapes.delete(shape);
  }

  /** Puts what is new into its place, and takes out what is not shown any more. */
  #update() {
    const gone = new Set();
    const fresh = [];
    for (const [shape, before] of this.#before) {
      const stroke = this.#shown(shape);
      if (stroke === before) continue;
      if (before) gone.add(before);
      if (stroke) fresh.push(stroke);
    }
    this.#before.clear();
    const [lowest] = [...gone, ...fresh].sort(comparePlaces);
    if (!lowest) return this.#strokes.length;
    const same = countWhile(this.#strokes, (stroke) => comparePlaces(stroke, lowest) < 0);
    const changed = [...this.#strokes.splice(same), ...fresh].filter((stroke) => !gone.has(stroke));
    for (const stroke of changed.sort(comparePlaces)) this.#strokes.push(stroke);
    return same;
  }
}

/**
 * The numbers that removals name, and those of strokes that draw nothing.
 *
 * @param {Stroke[]} strokes
 */
function namedBy(strokes) {
  const named = {};
  for (const stroke of strokes) {
    const { origin, seq, first = seq, ts, removes } = stroke;
    const last = 'data' in stroke ? seq - 1 : seq;
    addNumbers(named, removes);
    // Strokes that release 0.5.0 has stored can have any name. A gap has no time, and a copy of a drawing has no origin.
    for (const name in origin && removes) {
      if (name.endsWith('~unproven') && !(parseInt(name.slice(9)) <= ts + UNPROVEN_LEAD_US)) delete named[name];
    }
    if (first <= last) addNumbers(named, { [origin]: [[first, last]] });
  }
  return named;
}

/**
 * Adds the numbers of strokes, and not the names of shapes.
 *
 * @param {import('./number_ranges.js').Removes} removes
 * @param {import('./number_ranges.js').Removes} [more]
 */
export function addNumbers(removes, more) {
  for (const from in more) if (!from.endsWith(VERSION)) (removes[from] ??= []).push(...more[from]);
}
