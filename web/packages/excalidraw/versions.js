import { describe, isSameVersion, join, readStrokes, removesOf, stampsAfter } from './elements.js';

const SEEN_MAX = 100; // strokes of one element. The names of many more would not fit into the stroke that replaces them

/** @type {WeakMap<object, Versions>} */
const byDrawing = new WeakMap();

/** For parts of a page that change a board without its editor. @param {import('inkmesh-client').Editor} drawing That of a binding. */
export const versionsOf = (drawing) => byDrawing.get(drawing);

/**
 * What people have stored on a board, and this person's finished changes that have not come back from a node yet.
 *
 * An element's changes are strokes, each of which removes those of the versions that its author has seen.
 */
export class Versions {
  #drawing;
  #client;
  #onArrived;
  #onOverwritten;
  /** @type {ReturnType<typeof readStrokes> | undefined} The drawing's strokes by meaning. Undefined after a change. */
  #stored;
  /**
   * By element id. `seen`: the strokes that the version removes. `isBare`: it is a deletion that was published without its data. It stays
   * here while the element has no stroke, because the editor's undo needs the deleted element.
   *
   * @type {Map<string, {op: number, data: import('./elements.js').ElementData, seen: object[], ack?: object, isBare?: boolean}>}
   */
  #waiting = new Map();
  /** This person's last choice of a colour. @type {{op: number, color: string, ack?: object} | undefined} */
  #background;

  /**
   * @param {import('inkmesh-client').Editor} drawing
   * @param {(id: string, stroke: object) => void} onArrived A change of this person has come back as a stroke.
   * @param {() => void} [onOverwritten] There are versions that no editor has made.
   */
  constructor(drawing, onArrived, onOverwritten = () => {}) {
    byDrawing.set(drawing, this);
    this.#onOverwritten = onOverwritten;
    this.#drawing = drawing;
    this.#client = drawing.client;
    this.#onArrived = onArrived;
    this.load();
  }

  /** Takes the changes that wait in the client. They are others when another person uses it. */
  load() {
    const waiting = this.#client.waiting.filter(
      ({ channel, cancelled }) => channel === this.#drawing.channel && !cancelled,
    );
    const ops = new Set(waiting.map(({ op }) => op));
    for (const [id, { op, ack }] of this.#waiting) if (!ack && !ops.has(op)) this.#waiting.delete(id);
    if (!this.#background?.ack) this.#background = undefined;
    for (const { op, data } of /** @type {{op: number, data?: any}[]} */ (waiting)) {
      if (data?.e && this.#waiting.get(data.e.id)?.op !== op) this.#waiting.set(data.e.id, { op, data, seen: [] });
      if (data?.b) this.#background = { op, color: data.b };
    }
    this.refresh();
  }

  /** The drawing has changed. */
  refresh() {
    this.#stored = undefined;
  }

  /** The stored strokes by meaning. @returns {ReturnType<typeof readStrokes>} */
  get stored() {
    if (this.#stored) return this.#stored;
    this.#stored = readStrokes(/** @type {any} */ (this.#drawing.strokes));
    for (const [id, { data, ack, isBare }] of this.#waiting) {
      if (isBare && !this.#stored.elements.has(id)) continue;
      const received = this.#stored.elements.get(id)?.find((stroke) => isSameVersion(stroke.data.e, data.e));
      if (received) this.#onArrived(id, received);
      if (received || this.#isPast(ack)) this.#waiting.delete(id);
    }
    return this.#stored;
  }

  /** The ids of all elements, also of deleted ones. */
  get ids() {
    return [...this.stored.elements.keys(), ...this.#waiting.keys()];
  }

  /** The newest finished version of an element. @returns {import('./elements.js').Element | undefined} */
  newest(id) {
    const stored = this.stored.elements.get(id) ?? [];
    const waiting = this.#waiting.get(id);
    if (!waiting) return join(stored.map(({ data }) => data));
    // Its predecessors may arrive only now.
    const isReplaced = (/** @type {any} */ { client, op }) => client === this.#client.client && op < waiting.op;
    const others = stored.filter((stroke) => !waiting.seen.includes(stroke) && !isReplaced(stroke));
    return join([...others.map(({ data }) => data), waiting.data]);
  }

  /** The colour behind the elements that the last person has chosen. @returns {string | undefined} */
  get background() {
    const { backgrounds } = this.stored;
    const own = this.#background;
    const isOwn = (/** @type {any} */ { client, op }) => client === this.#client.client && op === own.op;
    if (own && (this.#isPast(own.ack) || backgrounds.some(isOwn))) this.#background = undefined;
    return this.#background?.color ?? backgrounds.at(-1)?.data.b;
  }

  /**
   * Publishes a version of an element.
   *
   * @param {object} element As the editor has it.
   * @param {{seen: object[], before?: object}} shown The strokes of the version that the person has changed, and that version. Without
   *     one, the element is new.
   * @param {number} known The highest version that the person may have seen.
   * @param {string | undefined} by The person's name.
   * @returns {import('./elements.js').Element} As it is stored.
   * @throws {Error} It is too large.
   */
  publish(element, { seen, before }, known, by) {
    const { id } = element;
    const last = this.#waiting.get(id);
    // Others may have changed a new element before it was stored. Their changes are newer than all of its first version.
    const isFirst = last && !last.data.c;
    const data = describe(element, isFirst ? last.data.e.version : known + 1, isFirst ? undefined : before, by);
    if (last) data.c &&= [...new Set([...last.data.c, ...data.c])];
    const acked = last?.ack?.seq && !last.isBare ? [last.ack] : [];
    // Its predecessor may have come back from a node, and still wait for an acknowledgement.
    const isOwn = (/** @type {any} */ { client }) => client === this.#client.client;
    const { op } = this.#publish(data, [...seen, ...acked], last ?? seen.findLast(isOwn));
    this.#waiting.set(id, { op, data, seen });
    return data.e;
  }

  /** Concurrent versions are joined here, so nodes must not take them for versions of which only the last one counts. */
  #publish(data, replaced, last) {
    return this.#client['_publish'](this.#drawing.channel, { data, removes: removesOf(replaced) }, last?.op);
  }

  /**
   * Replaces all versions of some elements, by any author. Erasing comes first, and needs no room.
   *
   * @param {Map<string, import('./elements.js').Element | undefined>} elements By id. Undefined erases the element.
   * @param {string | undefined} by The person's name.
   * @throws {Error} An element is too large. All others are published.
   */
  overwrite(elements, by) {
    const strokesOf = (/** @type {string} */ id) => /** @type {any[]} */ (this.stored.elements.get(id) ?? []);
    const erased = [...elements.keys()].filter((id) => !elements.get(id));
    const strokes = erased.flatMap(strokesOf);
    this.#remove(erased.map((id) => this.#withdraw(id)));
    this.#drawing.erase(strokes);
    const surplus = [];
    let failure;
    for (const [id, element] of elements) {
      if (!element) continue;
      const known = Math.max(element.version, this.newest(id)?.version ?? 0);
      const seen = strokesOf(id);
      try {
        this.publish({ ...element, ...stampsAfter(known) }, { seen: seen.slice(-SEEN_MAX) }, known, by);
        surplus.push(...seen.slice(0, -SEEN_MAX));
      } catch (error) {
        failure ??= error;
      }
    }
    this.#drawing.erase(surplus);
    this.#onOverwritten();
    if (failure) throw failure;
  }

  /** Takes back this person's version of an element that has not come back from a node. Returns what is left to remove. */
  #withdraw(id) {
    const last = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (!last || last.isBare) return undefined;
    return last.ack ? removesOf([last.ack]) : this.#client['_erase'](last.op);
  }

  /** @param {(object | undefined)[]} parts Each as the field `removes`. */
  #remove(parts) {
    for (const removes of parts) if (removes) this.#drawing['_remove'](removes);
  }

  /** A full drawing takes only removals without data. So the deletions that wait are published as such. */
  deleteWithoutData() {
    const { channel } = this.#drawing;
    const deletions = this.#client.waiting.filter(({ op, data }) => {
      const waiting = this.#waiting.get(/** @type {any} */ (data)?.e?.id);
      return waiting?.op === op && waiting.data.e.isDeleted && !waiting.isBare && !('gone' in waiting.data);
    });
    for (const { op, data } of deletions) {
      const waiting = this.#waiting.get(/** @type {any} */ (data).e.id);
      waiting.isBare = true;
      const end = (ack = { removed: true }) => {
        waiting.ack = ack;
        this.refresh();
      };
      const removes = this.#client['_erase'](op);
      if (removes) this.#client.publish(channel, undefined, { removes }).acked.then(end, () => end());
      else end();
    }
  }

  /** Publishes the colour behind the elements. */
  publishBackground(color, by) {
    const last = this.#background;
    const { op } = this.#publish({ b: color, by }, [...this.stored.backgrounds, last?.ack ?? {}], last);
    this.#background = { op, color };
  }

  /** @returns {boolean} Whether it may change what the board shows: the stroke has come back, and may have been removed since. */
  acknowledged({ op, data }, ack) {
    const waiting = data?.b ? this.#background : this.#waiting.get(data?.e?.id);
    if (waiting?.op === op) waiting.ack = ack;
    if (!this.#isPast(ack)) return false;
    this.refresh();
    return true;
  }

  refused({ op, data }) {
    if (this.#waiting.get(data?.e?.id)?.op === op) this.#waiting.delete(data.e.id);
    if (this.#background?.op === op) this.#background = undefined;
  }

  /** Whether an acknowledged stroke has arrived, or was removed before it could. */
  #isPast(ack) {
    return Boolean(ack) && (ack.removed || this.#drawing.subscription['_cursor']?.[ack.origin] >= ack.seq);
  }
}
