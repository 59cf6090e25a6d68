// What people have done to each shape, what the nodes have stored of it, and the rules that README.md lists.

export class Broken extends Error {
  constructor(rule, text) {
    super(text);
    this.rule = rule;
  }
}

/**
 * One move, erasure or permanent removal of one shape. A move's data has its number, so a stroke or a screen tells which one it shows.
 * Sets of a shape's changes are bit masks.
 *
 * @typedef {object} Change
 * @property {number} n
 * @property {number} order Counts the changes of all people as they are made.
 * @property {Shape} shape
 * @property {'version' | 'erasure' | 'purge'} kind
 * @property {string} user
 * @property {number} at
 * @property {bigint} bit
 * @property {bigint} replaces The changes that its author had seen, and all that these replace.
 * @property {boolean} [isStored]
 * @property {boolean} [mayBeLost] Its tab has died before the storage had it.
 */

/** The changes that a drawing is known to include. */
export class Basis {
  replaced = 0n;
  /** @type {Change | undefined} */
  lastVersion;

  /** @param {Change} change */
  add(change) {
    this.replaced |= change.replaces;
    if (change.kind === 'version' && !(this.lastVersion?.order > change.order)) this.lastVersion = change;
    return this;
  }
}

class Shape {
  /** @type {Change[]} */
  changes = [];
  /** Those that are not removed. */
  strokes = [];
  strokesStored = 0;
  /** A permanent removal has taken its current version. */
  isFinished = false;
  stored = new Basis();

  constructor(id) {
    this.id = id;
  }

  has(kind) {
    return this.changes.some((change) => change.kind === kind);
  }
}

export const isPermanent = ({ removes = {} }) => Object.keys(removes).some((name) => name.endsWith('~expunged'));

const describe = ({ kind, n, user }) => `${user}'s ${kind} ${n}`;

export class Model {
  /** @type {Map<string, Shape>} */
  shapes = new Map();
  /** @type {Map<number, Change>} */
  changes = new Map();
  #format;
  #clock;
  #numbers = 0;
  #order = 0;
  /** By origin and seq: the shape of each stroke that is not removed. @type {Map<string, Map<number, Shape>>} */
  #present = new Map();

  /** @param {object} format How strokes stand for shapes: the static members of a canvas. */
  constructor(format, clock) {
    this.#format = format;
    this.#clock = clock;
  }

  /** A number for the data of a change. */
  nextNumber() {
    return ++this.#numbers;
  }

  /** @param {(Change | undefined)[]} seen @returns {Change} */
  record(id, kind, user, seen, n = this.nextNumber()) {
    if (!this.shapes.has(id)) this.shapes.set(id, new Shape(id));
    const shape = this.shapes.get(id);
    const replaces = seen.reduce((all, other) => (other ? all | other.bit | other.replaces : all), 0n);
    const change = { n, order: ++this.#order, shape, kind, user, at: this.#clock.now, bit: 1n << BigInt(shape.changes.length), replaces };
    shape.changes.push(change);
    this.changes.set(n, change);
    return change;
  }

  /** The change that some data shows. @param {string} where */
  changeOf({ id, n }, where) {
    const change = this.changes.get(n);
    if (change?.shape.id !== id) throw new Broken('invented', `${where}: nobody has given ${id} the data ${n}`);
    return change;
  }

  /** Takes the next stroke of the log, and checks the drawing that ends with it. */
  store(stroke) {
    const where = `the log up to ${stroke.origin} ${stroke.seq}`;
    const touched = this.#remove(stroke, where);
    const content = stroke.data && this.#format.read(stroke.data);
    if (content) {
      const change = this.changeOf(content, where);
      const { shape } = change;
      if (stroke.user !== change.user) throw new Broken('author', `${where}: ${describe(change)} is stored as ${stroke.user}'s`);
      if (change.isStored) throw new Broken('cost', `${where}: ${describe(change)} is stored twice`);
      change.isStored = true;
      shape.stored.add(change);
      shape.strokes.push(stroke);
      if (!this.#present.has(stroke.origin)) this.#present.set(stroke.origin, new Map());
      this.#present.get(stroke.origin).set(stroke.seq, shape);
      touched.add(shape);
    }
    for (const shape of touched) {
      this.check(shape, this.storedVersion(shape, where), shape.stored, where);
      if (++shape.strokesStored > shape.changes.length && !shape.has('erasure') && !shape.has('purge')) {
        throw new Broken('cost', `${where}: ${shape.changes.length} versions of ${shape.id} have taken ${shape.strokesStored} strokes`);
      }
    }
  }

  /** Returns the shapes that lose a stroke. */
  #remove({ removes = {}, user }, where) {
    const finishes = isPermanent({ removes });
    const touched = new Set();
    for (const [origin, ranges] of Object.entries(removes)) {
      const present = this.#present.get(origin);
      for (const [first, last] of present ? ranges : []) {
        for (let seq = first; seq <= last; ++seq) {
          const shape = present.get(seq);
          if (!present.delete(seq)) continue;
          if (!shape.has('purge') && !shape.changes.some((change) => change.user === user)) {
            throw new Broken('author', `${where}: ${user} removes a version of ${shape.id}, but has never changed that shape`);
          }
          const isNamed = (stroke) => stroke.origin === origin && stroke.seq === seq;
          shape.isFinished ||= finishes && this.#format.shown(shape.strokes).some(isNamed);
          shape.strokes = shape.strokes.filter((stroke) => !isNamed(stroke));
          touched.add(shape);
        }
      }
    }
    return touched;
  }

  /** The version that the log shows of a shape. @returns {Change | undefined} */
  storedVersion(shape, where) {
    const [shown, second] = this.#format.shown(shape.strokes);
    if (second) throw new Broken('twice', `${where}: ${shape.id} is there twice`);
    return shown && this.changes.get(this.#format.read(shown.data).n);
  }

  /**
   * Checks what a drawing shows of a shape.
   * @param {Shape} shape
   * @param {Change | undefined} shown
   * @param {Basis} basis
   * @param {string} where
   */
  check(shape, shown, basis, where) {
    if (shown) {
      if (!(basis.replaced & shown.bit)) return;
      const successor = shape.changes.findLast((change) => change.replaces & shown.bit);
      const rule = successor.kind === 'version' ? 'outdated' : 'returned';
      throw new Broken(rule, `${where}: ${shape.id} shows ${describe(shown)}, in spite of ${describe(successor)}`);
    }
    const { lastVersion } = basis;
    const explains = ({ kind, bit, order }) => kind === 'purge'
      || (kind === 'erasure' && !(basis.replaced & bit) && (order > lastVersion.order || this.#format.erasesUnseenVersions));
    if (lastVersion && !shape.changes.some(explains)) throw new Broken('vanished', `${where}: ${shape.id} is missing after ${describe(lastVersion)}`);
  }

  /** When nothing waits, the log has the effect of every change that was not lost with its tab. Returns the drawing. */
  checkEnd() {
    const where = 'the log at the end';
    const drawing = new Map();
    for (const shape of this.shapes.values()) {
      const sure = shape.changes.filter((change) => change.isStored || !change.mayBeLost);
      const shown = this.storedVersion(shape, where);
      this.check(shape, shown, sure.reduce((basis, change) => basis.add(change), new Basis()), where);
      if (shown && (shape.isFinished || (this.#format.erasesUnseenVersions && sure.some(({ kind }) => kind === 'purge')))) {
        throw new Broken('returned', `${where}: ${shape.id} shows ${describe(shown)}, although it was removed permanently`);
      }
      if (shown) drawing.set(shape.id, shown);
    }
    return drawing;
  }
}
