import { compareStrokes, shapeOf } from '../client/drawing.js';
import { NumberRanges, countWhile } from '../client/number_ranges.js';

const EXPUNGED = /^([^~]+)~expunged$/; // in `removes`, names strokes of this epoch that are deleted from the history, too

/**
 * `data` is any JSON value. Applications may add properties of their own.
 *
 * @typedef {import('../client/drawing.js').Stroke & {data?: any}} Stroke
 */

/**
 * What one client has done with one message: strokes that it has drawn, and others that it has removed.
 *
 * @typedef {object} Change
 * @property {number} ts In microseconds since 1970, as in strokes.
 * @property {string} client
 * @property {string} [user] The `sub` of the author's token.
 * @property {Stroke | undefined} drawn
 * @property {Stroke[]} removed
 */

/** A stroke and the time in which it was in the drawing: `from` <= ts < `until`. */
class Entry {
  until = Infinity;
  /** The stroke that has removed this one. @type {Stroke | undefined} */
  end;

  /** @param {Stroke} stroke */
  constructor(stroke) {
    this.stroke = stroke;
    this.from = stroke.ts;
    this.shape = shapeOf(stroke);
  }

  /** @param {Stroke} removal */
  remove(removal) {
    this.until = Math.max(removal.ts ?? -Infinity, this.from);
    this.end = removal;
  }
}

/**
 * The log of a channel with its removed strokes, as `client.history(channel, { removed: true })` reads it: which strokes were in the
 * drawing at any time, and who drew and removed them. Strokes, removals and gaps can be added in any order and more than once.
 */
export class Timeline {
  #prepare;
  /** Strokes with data, by origin and number. @type {Map<string, Map<number, Stroke>>} */
  #strokes = new Map();
  /** @type {Map<string, Stroke>} By origin and number. Gaps that replace removals have no time: they count from the start. */
  #removals = new Map();
  /** By origin and first number. @type {Map<string, {origin: string, first: number, last: number}>} */
  #gaps = new Map();
  /** What follows from these, until something is added. @type {{entries: Entry[], versions: Set<string>, changes: Change[]} | undefined} */
  #result;

  /**
   * @param {object} [options]
   * @param {(stroke: Stroke) => void} [options.prepare] Called once for each stroke with data. It may add properties, such as `place`.
   */
  constructor({ prepare = () => {} } = {}) {
    this.#prepare = prepare;
  }

  /** @param {Iterable<Stroke>} strokes */
  add(strokes) {
    for (const stroke of strokes) {
      const { origin, seq, first = seq, removes } = stroke;
      const isStroke = 'data' in stroke;
      let known = this.#strokes.get(origin);
      if (!known) this.#strokes.set(origin, (known = new Map()));
      if (isStroke && !known.has(seq)) {
        this.#prepare(stroke);
        known.set(seq, stroke);
      }
      if (removes) this.#removals.set(`${origin} ${seq}`, stroke);
      const missing = isStroke ? seq - first : removes ? 0 : seq - first + 1; // a gap with `removes` stands for removals
      if (missing > 0) this.#gaps.set(`${origin} ${first}`, { origin, first, last: first + missing - 1 });
    }
    this.#result = undefined;
  }

  /** How many strokes were removed so long ago that nodes do not have them any more. Those that were removed permanently do not count. */
  get forgotten() {
    /** @type {Record<string, [number, number][]>} */
    const listed = Object.create(null);
    for (const { removes } of this.#removals.values()) {
      for (const name in removes)
        for (const range of EXPUNGED.test(name) ? removes[name] : []) (listed[name] ??= []).push(range);
    }
    const { all } = new NumberRanges(listed);
    let count = 0;
    for (const { origin, first, last } of this.#gaps.values()) {
      const ranges = all[`${epochOf(origin)}~expunged`] ?? [];
      count += last - first + 1;
      for (let i = countWhile(ranges, ([, to]) => to < first); ranges[i]?.[0] <= last; ++i)
        count -= Math.min(ranges[i][1], last) - Math.max(ranges[i][0], first) + 1;
    }
    return count;
  }

  /** Everything that people have done, the earliest first. Do not change the list. @returns {readonly Change[]} */
  get changes() {
    return this.#read().changes;
  }

  /**
   * The strokes that were in the drawing at a time, in painting order.
   *
   * @param {number} ts In microseconds since 1970. Infinity for now.
   * @returns {Stroke[]}
   */
  at(ts) {
    const { entries, versions } = this.#read();
    const found = entries.filter(({ from, until }) => from <= ts && (ts < until || until === Infinity));
    const latest = new Map();
    for (const { shape, stroke } of found) {
      if (versions.has(shape) && !(compareStrokes(latest.get(shape) ?? stroke, stroke) > 0)) latest.set(shape, stroke);
    }
    return found.map(({ stroke }) => stroke).filter((stroke, i) => (latest.get(found[i].shape) ?? stroke) === stroke);
  }

  /**
   * The strokes that were in the drawing at a time and are not in it now. To bring them back, draw their `data` again. They do not
   * include strokes that were replaced, or that are there again, in their old `place`.
   *
   * @param {number} ts
   * @param {readonly Stroke[]} [now] Today's drawing.
   * @returns {Stroke[]}
   */
  lostSince(ts, now = this.at(Infinity)) {
    const present = new Set(now.flatMap((stroke) => [placeOf(stroke), shapeOf({ client: '', ...stroke })]));
    return this.at(ts).filter((stroke) => !present.has(placeOf(stroke)) && !present.has(shapeOf(stroke)));
  }

  /**
   * The field `removes` of a message that deletes strokes for good, also from the history.
   *
   * @param {(stroke: Stroke) => boolean} isMeant Called for all known strokes, also for removed ones and second copies.
   * @returns {Record<string, [number, number][]>} Empty if there are none.
   */
  removesForGood(isMeant) {
    /** @type {Record<string, [number, number][]>} */
    const removes = {};
    for (const [origin, strokes] of this.#strokes) {
      /** @type {[number, number][]} */
      const ranges = [...strokes.values()].filter(isMeant).map(({ seq }) => [seq, seq]);
      if (ranges.length === 0) continue;
      removes[origin] = ranges;
      (removes[`${epochOf(origin)}~expunged`] ??= []).push(...ranges);
    }
    return removes;
  }

  #read() {
    this.#result ??= this.#calculate();
    return this.#result;
  }

  #calculate() {
    const removals = datedGaps([...this.#removals.values()]).sort((a, b) => (a.ts ?? -Infinity) - (b.ts ?? -Infinity));
    this.#expunge(removals);
    const lists = new Map();
    for (const [origin, strokes] of this.#strokes) lists.set(origin, new RemovableList(strokes.values()));
    for (const removal of removals) {
      for (const [origin, ranges] of Object.entries(removal.removes)) {
        for (const [first, last] of ranges) lists.get(origin)?.remove(first, last, removal);
      }
    }
    const entries = withoutCopies([...lists.values()].flatMap((list) => list.entries));
    const shapes = new Set();
    const versions = new Set(); // the shapes that have several
    for (const { shape } of entries) (shapes.has(shape) ? versions : shapes).add(shape);
    return { entries: entries.sort(comparePlaces), versions, changes: changesOf(entries) };
  }

  /** Forgets strokes that were deleted for good. */
  #expunge(removals) {
    for (const { removes } of removals) {
      for (const name in removes) {
        const [, epoch] = EXPUNGED.exec(name) ?? [];
        if (!epoch) continue;
        for (const [origin, strokes] of this.#strokes) {
          if (epochOf(origin) !== epoch) continue;
          for (const [first, last] of removes[name]) {
            if (last - first < strokes.size) for (let seq = first; seq <= last; ++seq) strokes.delete(seq);
            else for (const seq of strokes.keys()) if (first <= seq && seq <= last) strokes.delete(seq);
          }
        }
      }
    }
  }
}

/**
 * A stroke that was removed permanently leaves its `removes` in a gap, without a time. What it has removed is still in the history, and
 * would be visible at no time. So such a gap gets the time and the author of the permanent removal.
 *
 * @param {Stroke[]} removals
 * @returns {Stroke[]}
 */
function datedGaps(removals) {
  const permanent = removals
    .filter(({ ts, removes }) => ts !== undefined && Object.keys(removes).some((name) => EXPUNGED.test(name)))
    .sort((a, b) => b.ts - a.ts);
  return removals.map((gap) => {
    const { origin, seq, first = seq } = gap;
    const isNamed = ({ removes }) =>
      removes[`${epochOf(origin)}~expunged`]?.some(([from, to]) => from <= seq && first <= to);
    const { ts, client, user } = (gap.ts === undefined && permanent.find(isNamed)) || gap;
    return ts === gap.ts ? gap : { ...gap, ts, client, user };
  });
}

/** The strokes of one origin in the order of their numbers. Each is removed once, so many removals of large ranges take little time. */
class RemovableList {
  /** The place of the next entry that is not removed, as far as it is known. @type {number[]} */
  #next;

  constructor(strokes) {
    this.entries = [...strokes].sort((a, b) => a.seq - b.seq).map((stroke) => new Entry(stroke));
    this.#next = Array.from({ length: this.entries.length + 1 }, (_, i) => i);
  }

  remove(first, last, removal) {
    for (let i = this.#remaining(this.#placeOf(first)); this.entries[i]?.stroke.seq <= last; i = this.#remaining(i)) {
      this.entries[i].remove(removal);
      this.#next[i] = i + 1;
    }
  }

  #placeOf(seq) {
    return countWhile(this.entries, ({ stroke }) => stroke.seq < seq);
  }

  #remaining(i) {
    const next = this.#next;
    while (next[i] !== i) {
      next[i] = next[next[i]];
      i = next[i];
    }
    return i;
  }
}

/**
 * The name of a stroke, or of the one in whose place it was drawn.
 *
 * @param {Pick<Stroke, 'place' | 'origin' | 'seq'>} stroke
 */
export function placeOf({ place, origin, seq }) {
  return place ? `${place.origin} ${place.seq}` : `${origin} ${seq}`;
}

const epochOf = (origin) => origin.slice(origin.lastIndexOf('~') + 1);

/** Of several copies of a (client, op), the lowest is drawn, until any of them is removed. */
function withoutCopies(entries) {
  const byOp = new Map();
  for (const entry of entries) {
    const key = `${entry.stroke.client} ${entry.stroke.op}`;
    const known = byOp.get(key);
    if (!known) {
      byOp.set(key, entry);
      continue;
    }
    const [lowest, copy] = compareStrokes(known.stroke, entry.stroke) < 0 ? [known, entry] : [entry, known];
    if (copy.until < lowest.until) [lowest.until, lowest.end] = [copy.until, copy.end];
    byOp.set(key, lowest);
  }
  return [...byOp.values()];
}

const comparePlaces = ({ stroke: a }, { stroke: b }) =>
  compareStrokes(a.place ?? a, b.place ?? b) || compareStrokes(a, b);

/** @param {Entry[]} entries @returns {Change[]} */
function changesOf(entries) {
  /** @type {Map<Stroke, Change>} */
  const changes = new Map();
  const changeOf = (stroke) => {
    const { ts, client, user } = stroke;
    let change = changes.get(stroke);
    if (!change) changes.set(stroke, (change = { ts, client, user, drawn: undefined, removed: [] }));
    return change;
  };
  for (const { stroke, end } of entries) {
    changeOf(stroke).drawn = stroke;
    if (end?.ts !== undefined && !isNode(end.client)) changeOf(end).removed.push(stroke);
  }
  return [...changes.values()].sort((a, b) => a.ts - b.ts);
}

/** Nodes remove strokes that are too old, in the name of their origin. */
const isNode = (client) => client.includes('~');
