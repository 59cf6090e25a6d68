var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// history/index.js
var index_exports = {};
__export(index_exports, {
  Timeline: () => Timeline,
  readHistory: () => readHistory
});
module.exports = __toCommonJS(index_exports);

// client/drawing.js
function compareStrokes(a, b) {
  return a.ts - b.ts || (a.origin === b.origin ? a.seq - b.seq : a.origin < b.origin ? -1 : 1);
}
var VERSION = "~replaced";
function shapeOf({ client = "", op, removes }) {
  for (const name in removes) if (name.endsWith(VERSION)) return name;
  let hash = 0;
  for (const character of client) hash = (131 * hash + character.charCodeAt(0)) % 1e9;
  return `${op}-${hash}${VERSION}`;
}

// history/timeline.js
var EXPUNGED = /^([^~]+)~expunged$/;
var Entry = class {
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
};
var Timeline = class {
  #prepare;
  /** Strokes with data, by origin and number. @type {Map<string, Map<number, Stroke>>} */
  #strokes = /* @__PURE__ */ new Map();
  /** @type {Map<string, Stroke>} By origin and number. Gaps that replace removals have no time: they count from the start. */
  #removals = /* @__PURE__ */ new Map();
  /** The sizes of gaps, by origin and first number. @type {Map<string, number>} */
  #gaps = /* @__PURE__ */ new Map();
  /** What follows from these, until something is added. @type {{entries: Entry[], versions: Set<string>, changes: Change[]} | undefined} */
  #result;
  /**
   * @param {object} [options]
   * @param {(stroke: Stroke) => void} [options.prepare] Called once for each stroke with data. It may add properties, such as `place`.
   */
  constructor({ prepare = () => {
  } } = {}) {
    this.#prepare = prepare;
  }
  /** @param {Iterable<Stroke>} strokes */
  add(strokes) {
    for (const stroke of strokes) {
      const { origin, seq, first = seq, removes } = stroke;
      const isStroke = "data" in stroke;
      let known = this.#strokes.get(origin);
      if (!known) this.#strokes.set(origin, known = /* @__PURE__ */ new Map());
      if (isStroke && !known.has(seq)) {
        this.#prepare(stroke);
        known.set(seq, stroke);
      }
      if (removes) this.#removals.set(`${origin} ${seq}`, stroke);
      const missing = isStroke ? seq - first : removes ? 0 : seq - first + 1;
      if (missing > 0) this.#gaps.set(`${origin} ${first}`, missing);
    }
    this.#result = void 0;
  }
  /** How many strokes were removed so long ago that nodes do not have them any more. */
  get forgotten() {
    return [...this.#gaps.values()].reduce((sum, count) => sum + count, 0);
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
    const latest = /* @__PURE__ */ new Map();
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
    const present = new Set(now.flatMap((stroke) => [placeOf(stroke), shapeOf({ client: "", ...stroke })]));
    return this.at(ts).filter((stroke) => !present.has(placeOf(stroke)) && !present.has(shapeOf(stroke)));
  }
  /**
   * The field `removes` of a message that deletes strokes for good, also from the history.
   *
   * @param {(stroke: Stroke) => boolean} isMeant Called for all known strokes, also for removed ones and second copies.
   * @returns {Record<string, [number, number][]>} Empty if there are none.
   */
  removesForGood(isMeant) {
    const removes = {};
    for (const [origin, strokes] of this.#strokes) {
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
    const lists = /* @__PURE__ */ new Map();
    for (const [origin, strokes] of this.#strokes) lists.set(origin, new RemovableList(strokes.values()));
    for (const removal of removals) {
      for (const [origin, ranges] of Object.entries(removal.removes)) {
        for (const [first, last] of ranges) lists.get(origin)?.remove(first, last, removal);
      }
    }
    const entries = withoutCopies([...lists.values()].flatMap((list) => list.entries));
    const shapes = /* @__PURE__ */ new Set();
    const versions = /* @__PURE__ */ new Set();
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
};
function datedGaps(removals) {
  const permanent = removals.filter(({ ts, removes }) => ts !== void 0 && Object.keys(removes).some((name) => EXPUNGED.test(name))).sort((a, b) => b.ts - a.ts);
  return removals.map((gap) => {
    const { origin, seq, first = seq } = gap;
    const isNamed = ({ removes }) => removes[`${epochOf(origin)}~expunged`]?.some(([from, to]) => from <= seq && first <= to);
    const { ts, client, user } = gap.ts === void 0 && permanent.find(isNamed) || gap;
    return ts === gap.ts ? gap : { ...gap, ts, client, user };
  });
}
var RemovableList = class {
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
    let [low, high] = [0, this.entries.length];
    while (low < high) {
      const middle = low + high >>> 1;
      if (this.entries[middle].stroke.seq < seq) low = middle + 1;
      else high = middle;
    }
    return low;
  }
  #remaining(i) {
    const next = this.#next;
    while (next[i] !== i) {
      next[i] = next[next[i]];
      i = next[i];
    }
    return i;
  }
};
function placeOf({ place, origin, seq }) {
  return place ? `${place.origin} ${place.seq}` : `${origin} ${seq}`;
}
var epochOf = (origin) => origin.slice(origin.lastIndexOf("~") + 1);
function withoutCopies(entries) {
  const byOp = /* @__PURE__ */ new Map();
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
var comparePlaces = ({ stroke: a }, { stroke: b }) => compareStrokes(a.place ?? a, b.place ?? b) || compareStrokes(a, b);
function changesOf(entries) {
  const changes = /* @__PURE__ */ new Map();
  const changeOf = (stroke) => {
    const { ts, client, user } = stroke;
    let change = changes.get(stroke);
    if (!change) changes.set(stroke, change = { ts, client, user, drawn: void 0, removed: [] });
    return change;
  };
  for (const { stroke, end } of entries) {
    changeOf(stroke).drawn = stroke;
    if (end?.ts !== void 0 && !isNode(end.client)) changeOf(end).removed.push(stroke);
  }
  return [...changes.values()].sort((a, b) => a.ts - b.ts);
}
var isNode = (client) => client.includes("~");

// history/load.js
async function readHistory(client, channel, options = {}) {
  const { timeline = new Timeline(), cursor = {}, onProgress = () => {
  }, signal } = options;
  const total = sumOf(cursor);
  const read = {};
  const pages = client.history(channel, { removed: true });
  for (; ; ) {
    const { done, value } = await pages.next();
    signal?.throwIfAborted();
    if (done) return { timeline, complete: value?.complete ?? true };
    timeline.add(value);
    for (const { origin, seq } of value) read[origin] = seq;
    if (total > 0) onProgress(Math.min(sumOf(read) / total, 1));
  }
}
var sumOf = (cursor) => Object.values(cursor).reduce((sum, seq) => sum + seq, 0);
