import { _checkSize as checkSize } from '../client/inkmesh.js';
import {
  agesOf,
  changedNames,
  describe,
  elementOf,
  isSameVersion,
  join,
  readStrokes,
  stampsAfter,
} from './elements.js';

/** @type {WeakMap<object, Versions>} */
const byDrawing = new WeakMap();

/** For parts of a page that change a board without its editor. @param {import('inkmesh-client').Editor} drawing That of a binding. */
export const versionsOf = (drawing) => byDrawing.get(drawing);

const BACKGROUND = 'canvas';
const nameOfElement = (id) => `${id} element`;

/** The Editor's name for the shape of which a stroke is a version. */
function nameOf(stroke) {
  if (Array.isArray(stroke.data?.gone)) return undefined;
  const element = elementOf(stroke);
  if (element) return nameOfElement(element.id);
  return typeof stroke.data?.b === 'string' && !stroke.data.f ? BACKGROUND : undefined;
}

/** The shapes of an Editor, in the format of a board. The Editor keeps their versions, also the waiting ones. */
export class Versions {
  #drawing;
  /** @type {ReturnType<typeof readStrokes> | undefined} Undefined after a change. */
  #stored;

  /** @param {import('inkmesh-client').Editor} drawing */
  constructor(drawing) {
    byDrawing.set(drawing, this);
    this.#drawing = /** @type {any} */ (drawing);
    this.#drawing._group(nameOf);
    /** Stops following the Editor. */
    this.close = drawing.on('changed', () => (this.#stored = undefined));
  }

  /** The board's strokes by meaning. @returns {ReturnType<typeof readStrokes>} */
  get stored() {
    const drawing = this.#drawing;
    const withRivals = (stroke) => drawing._versions(drawing._nameOf(stroke));
    return (this.#stored ??= readStrokes([...drawing.strokes, ...drawing.waiting.flatMap(withRivals)]));
  }

  /** The ids of all elements, also of deleted ones. */
  get ids() {
    return [...this.stored.elements.keys()];
  }

  /** The newest finished version of an element. @returns {import('./elements.js').Element | undefined} */
  newest(id) {
    return join(this.stored.elements.get(id)?.map(({ data }) => data) ?? []);
  }

  /** The colour behind the elements that the last person has chosen. @returns {string | undefined} */
  get background() {
    return this.stored.backgrounds.at(-1)?.data.b;
  }

  /**
   * The next version of an element, for write(). It keeps what others have changed while the element was in this person's hand.
   *
   * @param {object} element As the editor has it.
   * @param {{before?: object, basis?: object}} shown The element before the person changed it, and its newest version at that time.
   *     Without them, it is new.
   * @param {number} known The highest version that the person may have seen.
   * @param {string | undefined} by The person's name.
   * @returns {{name: string, data: import('./elements.js').ElementData, own: import('./elements.js').Element}} `own`: without the
   *     changes of others.
   * @throws {Error} It is too large.
   */
  next(element, { before, basis = before }, known, by) {
    const strokes = /** @type {any[]} */ (this.stored.elements.get(element.id) ?? []);
    const versions = strokes.map(({ data }) => data);
    const waiting = strokes.at(-1)?.op && !strokes.at(-1).origin ? versions.at(-1) : undefined;
    // Others may have changed a new element before it was stored. Their changes are newer than all of its first version.
    const isFirst = waiting && !waiting.c && versions.length === 1;
    const data = describe(element, isFirst ? waiting.e.version : known + 1, isFirst ? undefined : before, by);
    const own = data.e;
    if (data.c) {
      const newest = join(versions);
      const isOther = newest && !newest.isDeleted && !isSameVersion(newest, basis);
      const theirs = isOther ? changedNames(basis, newest).filter((name) => !data.c.includes(name)) : [];
      if (theirs.length > 0) data.e = { ...own, ...Object.fromEntries(theirs.map((name) => [name, newest[name]])) };
      data.c = [...new Set([...(waiting?.c ?? []), ...data.c, ...theirs])];
      Object.assign(data, agesOf(versions, data.c));
    }
    checkSize('data', data, this.#drawing.client.dataBytesMax);
    return { name: nameOfElement(element.id), data, own };
  }

  /** @param {{name: string, data?: object}[]} changes */
  write(changes) {
    if (changes.length > 0) this.#drawing._write(changes);
  }

  /**
   * Replaces all versions of some elements, by any author. Erasing comes first, and needs no room.
   *
   * @param {Map<string, import('./elements.js').Element | undefined>} elements By id. Undefined erases the element.
   * @param {string | undefined} by The person's name.
   * @throws {Error} An element is too large. All others are published.
   */
  overwrite(elements, by) {
    this.write([...elements].filter(([, element]) => !element).map(([id]) => ({ name: nameOfElement(id) })));
    const changes = [];
    let failure;
    for (const [id, element] of elements) {
      if (!element) continue;
      const known = Math.max(element.version, this.newest(id)?.version ?? 0);
      try {
        changes.push(this.next({ ...element, ...stampsAfter(known) }, {}, known, by));
      } catch (error) {
        failure ??= error;
      }
    }
    this.write(changes);
    if (failure) throw failure;
  }

  /** A full drawing takes only removals without data. So the deletions that wait are published as such. */
  deleteWithoutData() {
    const deletions = this.#drawing.waiting.filter((one) => !one.ack && nameOf(one) && one.data.e?.isDeleted);
    this.write(deletions.map((stroke) => ({ name: nameOf(stroke) })));
  }

  /** Publishes the colour behind the elements. */
  publishBackground(color, by) {
    this.write([{ name: BACKGROUND, data: { b: color, by } }]);
  }
}
