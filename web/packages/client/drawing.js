import { randomClient } from './identity.js';
import { NumberRanges, countWhile } from './number_ranges.js';
import { nameWithId } from './shapes.js';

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

const FEW_CHANGES = 64; // moving the list for each of more takes longer than sorting it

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

  /** @internal If set, it gets the name of each shape whose versions change. @type {Set<string> | undefined} */
  _touched;
  /** @type {Map<string, string>} By the (client, op) of all strokes: the shape. Empty if the stroke is removed. */
  #ops = new Map();
  /** The numbers that removals have named, also of strokes that have not arrived. */
  #removed = new NumberRanges();
  /** @type {Map<string, Map<number, DrawnStroke<T>>>} By origin and seq: the strokes that are not removed. */
  #numbers = new Map();
  /** @type {DrawnStroke<T>[]} */
  #strokes = [];
  /** A copy of them, until they change. @type {readonly DrawnStroke<T>[] | undefined} */
  #snapshot;
  /** @type {Map<string, DrawnStroke<T>[]>} By shape: all received copies of all its versions that are not removed, the lowest first. */
  #shapes = new Map();
  /** @type {Map<string, readonly DrawnStroke<T>[]>} The shapes that the current call changes, and what was shown of them. */
  #before = new Map();
  /** @type {Map<string, object>} By shape: its next version, which no node has sent yet. */
  #next = new Map();
  /** @type {Set<(stroke: any) => string | undefined>} */
  #groups = new Set([nameWithId]);

  /** In painting order. Each change gives a new list. @returns {readonly DrawnStroke<T>[]} */
  get strokes() {
    return (this.#snapshot ??= this.#strokes.slice());
  }

  /** @internal Needs no copy. */
  get _size() {
    return this.#strokes.length;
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
      { removes: JSON.parse(JSON.stringify(this.#removed.all)) },
      ...[...this.#shapes.values()]
        .flat()
        .map((stroke) => ({ ...stroke, removes: stroke.removes && { [shapeOf(stroke)]: [[1, 1]] } })),
    ];
  }

  clear() {
    for (const shape of this.#shapes.keys()) this._touched?.add(shape);
    this.#strokes = [];
    this.#snapshot = undefined;
    this.#shapes.clear();
    this.#numbers.clear();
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
    for (const stroke of this.#find(named)) {
      const shape = this._nameOf(stroke);
      this.#change(shape, this.versions(shape), stroke);
    }
    for (const stroke of list) {
      if (!('data' in stroke)) continue;
      const shape = this._nameOf(stroke);
      if (this.versions(shape).some((copy) => compareStrokes(copy, stroke) === 0)) continue;
      if (!this.#ops.has(opKey(stroke))) this.#ops.set(opKey(stroke), shape);
      if (!this.#numbers.has(stroke.origin)) this.#numbers.set(stroke.origin, new Map());
      this.#numbers.get(stroke.origin).set(stroke.seq, stroke);
      this.#change(shape, [...this.versions(shape), stroke].sort(compareStrokes), this.#removed.has(stroke) && stroke);
    }
    return this.#update();
  }

  /** All received copies of all versions of a shape. @returns {readonly DrawnStroke<T>[]} */
  versions(shape) {
    return this.#shapes.get(shape) ?? [];
  }

  /** What people see of a shape: its last version, which may still be on its way to the nodes. */
  latest(shape) {
    return this.#next.get(shape) ?? lowestCopies(this.versions(shape)).at(-1);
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

  /** @internal The name that a stroke shares with the other versions of its shape: its version key, unless its data has an id. */
  _nameOf(stroke) {
    for (const nameOf of this.#groups) {
      const name = nameOf(stroke);
      if (name) return name;
    }
    return shapeOf(stroke);
  }

  /**
   * @internal From now on, strokes with the same name are versions of one shape.
   * @param {(stroke: any) => string | undefined} nameOf No name may end as a version key does.
   */
  _group(nameOf) {
    const all = [...this.#shapes.values()].flat();
    for (const shape of [...this.#shapes.keys()]) this.#change(shape, []);
    this.#update();
    this.#groups.add(nameOf);
    this.#numbers.clear();
    for (const stroke of all) this.#ops.delete(opKey(stroke));
    this.add(all);
  }

  /** The strokes that removals name. It takes no longer than the fewer of the numbers and the strokes. */
  #find(named) {
    const numbers = new NumberRanges(named);
    const isUnproven = Object.keys(named).some((name) => name.endsWith('~unproven'));
    return [...(isUnproven ? this.#numbers.keys() : Object.keys(named))].flatMap((origin) => {
      const present = this.#numbers.get(origin) ?? new Map();
      const ranges = numbers.all[origin];
      if (isUnproven || ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0) > present.size)
        return [...present.values()].filter((stroke) => numbers.has(stroke));
      const found = [];
      for (const [first, last] of ranges)
        for (let i = 0; i <= last - first; ++i) if (present.has(first + i)) found.push(present.get(first + i));
      return found;
    });
  }

  /** The last version with each version key. */
  #shown(shape) {
    const versions = this.#next.has(shape) ? [] : lowestCopies(this.versions(shape));
    return versions.length < 2 ? versions : [...new Map(versions.map((one) => [shapeOf(one), one])).values()];
  }

  /** `removed`: with this stroke, all its copies go. */
  #change(shape, copies, removed) {
    if (!this.#before.has(shape)) this.#before.set(shape, this.#shown(shape));
    this._touched?.add(shape);
    if (removed) this.#ops.set(opKey(removed), '');
    const left = [];
    for (const copy of copies) {
      if (this.#ops.get(opKey(copy))) left.push(copy);
      else this.#numbers.get(copy.origin).delete(copy.seq);
    }
    if (left.length) this.#shapes.set(shape, left);
    else this.#shapes.delete(shape);
  }

  /** Puts what is new into its place, and takes out what is not shown any more. */
  #update() {
    if (!this.#before.size) return this.#strokes.length;
    const gone = new Set();
    const fresh = [];
    for (const [shape, before] of this.#before) {
      const shown = this.#shown(shape);
      for (const stroke of before) if (!shown.includes(stroke)) gone.add(stroke);
      for (const stroke of shown) if (!before.includes(stroke)) fresh.push(stroke);
    }
    this.#before.clear();
    const strokes = this.#strokes;
    const placeOf = (one) => countWhile(strokes, (stroke) => comparePlaces(stroke, one) < 0);
    const [lowest] = [...gone, ...fresh].sort(comparePlaces);
    if (!lowest) return strokes.length;
    this.#snapshot = undefined;
    const same = placeOf(lowest);
    if (gone.size + fresh.length <= FEW_CHANGES) {
      for (const stroke of gone) strokes.splice(strokes.indexOf(stroke, placeOf(stroke)), 1);
      for (const stroke of fresh) strokes.splice(placeOf(stroke), 0, stroke);
    } else {
      const changed = [...strokes.splice(same), ...fresh].filter((stroke) => !gone.has(stroke));
      for (const stroke of changed.sort(comparePlaces)) strokes.push(stroke);
    }
    return same;
  }
}

/** Without the higher copies of each stroke. @template {Stroke} S @param {readonly S[]} copies In painting order. */
export const lowestCopies = (copies) =>
  copies.length < 2 ? copies : copies.filter((copy) => copies.find((one) => opKey(one) === opKey(copy)) === copy);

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
