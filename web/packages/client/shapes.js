// Shapes with ids and fields, which merge by field. docs/reference/protocol.md has the format of their versions.

const ID_LENGTH_MAX = 256;
const MOVING_US = 200_000; // a shape that changes again within this time is being dragged
const TIE_US = 1_000; // two people who outbid the same stamp should not choose the same one

/**
 * A shape at one moment. It never changes.
 *
 * @typedef {object} State
 * @property {Record<string, any>} fields
 * @property {Map<string, any>} [stamps] By field, also for removed ones: the change that has given it its value.
 * @property {Map<string, any>} [stored] In a step of undo: the stamps that others know, if `stamps` has older ones in their place.
 * @property {number} [created]
 * @property {any} [version] A stroke with its version key.
 */

/** @param {unknown} value @returns {value is Record<string, any>} */
const isRecord = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/** The name of a stroke's shape in a Drawing, if it has an id. @param {{data?: any}} stroke */
export const nameWithId = ({ data }) =>
  typeof data?.$shape === 'string' && isRecord(data.fields) ? `${data.$shape}$` : undefined;

/** @param {string} name */
export const hasId = (name) => name.endsWith('$');

/** @param {string} id */
export function checkId(id) {
  if (typeof id !== 'string' || !id || id.length > ID_LENGTH_MAX)
    throw new TypeError(`the id of a shape must be a string of 1 to ${ID_LENGTH_MAX} characters`);
  return id;
}

/** Without recursion, because others choose the depth. @template T @param {T} value @returns {T} */
function frozen(value) {
  const left = /** @type {any[]} */ ([value]);
  for (const part of left)
    if (!Object.isFrozen(part)) for (const one of Object.values(Object.freeze(part))) left.push(one);
  return value;
}

/** @param {unknown} a @param {unknown} b */
const isEqual = (a, b) => a === b || (typeof a === 'object' && JSON.stringify(a) === JSON.stringify(b));

/** @param {Record<string, any>} fields @param {string} name */
const valueOf = (fields, name) => (Object.hasOwn(fields, name) ? fields[name] : undefined);

/** The names of the fields that differ. @param {Record<string, any>} a @param {Record<string, any>} b */
const differences = (a, b) =>
  Object.keys({ ...a, ...b }).filter((name) => !isEqual(valueOf(a, name), valueOf(b, name)));

/** JSON would turn these into null or {}, for everybody. @param {string} name @param {unknown} value */
function onlyJson(name, value) {
  if ((typeof value === 'number' && !Number.isFinite(value)) || value instanceof Map || value instanceof Set)
    throw new TypeError(`${name} is ${value}, which JSON cannot hold`);
  return value;
}

/** @template {Map<string, any>} M @param {M} map @returns {M} */
function readOnly(map) {
  const value = () => {
    throw new TypeError('shapes is a snapshot: use setShape() or deleteShape()');
  };
  return Object.defineProperties(map, { set: { value }, delete: { value }, clear: { value } });
}

/**
 * A shape's fields after a change, as others will get them. It shares nothing with `changes`.
 *
 * @param {Record<string, any> | undefined} fields
 * @param {any} changes
 * @returns {Record<string, any>}
 */
export function withFields(fields, changes) {
  if (Object.prototype.toString.call(changes) !== '[object Object]')
    throw new TypeError('the fields of a shape must be a plain object');
  const values = JSON.parse(JSON.stringify(changes, onlyJson));
  const next = { ...fields, ...values };
  for (const name in changes) if (!Object.hasOwn(values, name)) delete next[name];
  return frozen(next);
}

/**
 * The stamps of a version.
 *
 * @param {Record<string, any>} fields
 * @param {number} base For the fields that `changed` does not name.
 * @param {unknown} changed
 * @returns {Map<string, number>}
 */
export function stampsOf(fields, base, changed) {
  const stamps = new Map();
  for (const name of Object.keys(fields)) stamps.set(name, base);
  for (const [name, stamp] of isRecord(changed) ? Object.entries(changed) : [])
    if (typeof stamp === 'number') stamps.set(name, stamp);
  return stamps;
}

/**
 * Merges concurrent versions of a shape. Each field has the value with the highest stamp, or else that of the later version.
 *
 * @param {State[]} versions
 * @returns {State}
 */
export function mergeFields(versions) {
  if (versions.length === 1) return versions[0];
  const stamps = new Map();
  const values = new Map();
  for (const version of versions) {
    for (const [name, stamp] of version.stamps) {
      if (stamp < stamps.get(name)) continue;
      stamps.set(name, stamp);
      values.set(name, valueOf(version.fields, name));
    }
  }
  return { fields: Object.fromEntries([...values].filter(([, value]) => value !== undefined)), stamps };
}

/** The present shapes of an Editor, as snapshots that keep their identity until their content changes. */
export class Shapes {
  /** By name. @type {Map<string, State>} */
  #states = new Map();
  /** By name: the fields at the last takeChanged(), of shapes that have changed since. @type {Map<string, object | undefined>} */
  #before = new Map();
  /** @type {readonly string[] | undefined} */
  #ids;
  /** @type {ReadonlyMap<string, any> | undefined} */
  #all;
  /** New shapes come after all known ones, whatever the clock says. */
  #created = 0;
  #clock;
  #versionsOf;

  /** @param {import('./clock.js').Clock} clock @param {(name: string) => readonly any[]} versionsOf */
  constructor(clock, versionsOf) {
    this.#clock = clock;
    this.#versionsOf = versionsOf;
  }

  /** @param {string} name */
  get(name) {
    return this.#states.get(name);
  }

  get ids() {
    return (this.#ids ??= Object.freeze(
      [...this.#states]
        .map(([name, { created }]) => ({ id: name.slice(0, -1), created }))
        .sort((a, b) => a.created - b.created || (a.id < b.id ? -1 : 1))
        .map(({ id }) => id),
    ));
  }

  get all() {
    return (this.#all ??= readOnly(new Map(this.ids.map((id) => [id, this.get(`${id}$`).fields]))));
  }

  /** Merges the versions of some shapes again. @param {Set<string>} names It is emptied. */
  refresh(names) {
    for (const name of names) {
      if (!hasId(name)) continue;
      const last = this.get(name);
      const state = this.#merge(this.#versionsOf(name));
      if (state && last && differences(state.fields, last.fields).length === 0) state.fields = last.fields;
      if (state) this.#states.set(name, state);
      else this.#states.delete(name);
      if (state?.created !== last?.created) this.#ids = this.#all = undefined;
      else if (state?.fields === last?.fields) continue;
      this.#all = undefined;
      if (!this.#before.has(name)) this.#before.set(name, last?.fields);
    }
    names.clear();
  }

  /** By id: the shapes that have changed since the last call. @returns {Map<string, any>} */
  takeChanged() {
    const changed = new Map();
    for (const name of this.#before.keys()) changed.set(name.slice(0, -1), this.get(name)?.fields);
    this.#before.clear();
    return changed;
  }

  /**
   * What gives a shape certain fields.
   *
   * @param {string} name
   * @param {State | undefined} wanted A deleted shape that returns keeps its stamps, so it overrides no concurrent change.
   * @returns {import('./editor.js').Change[]} None if it has them.
   */
  change(name, wanted) {
    const now = this.get(name);
    if (!wanted) return now ? [{ name }] : [];
    const { fields } = wanted;
    const time = Math.floor(1_000 * this.#clock.now());
    const { created = (this.#created = Math.max(time, this.#created + 1)), stamps: old, version } = now ?? wanted;
    const stamps = new Map(now ? old : (wanted.stored ?? old));
    let isMoving = false;
    if (now) {
      const names = differences(now.fields, fields);
      if (names.length === 0) return [];
      const highest = [...stamps.values()].reduce((a, b) => Math.max(a, b), created);
      const stamp = time > highest ? time : Math.floor(highest + 1 + TIE_US * this.#clock.random());
      isMoving = highest > created && Math.abs(time - highest) < MOVING_US;
      for (const field of names) stamps.set(field, stamp);
    }
    const changed = [...stamps].filter(([field, stamp]) => stamp !== created || !Object.hasOwn(fields, field));
    const data = { $shape: name.slice(0, -1), fields, created };
    if (changed.length > 0) Object.assign(data, { changed: Object.fromEntries(changed) });
    return [{ name, data, version, isMoving }];
  }

  /** @param {readonly any[]} strokes @returns {State | undefined} */
  #merge(strokes) {
    if (strokes.length === 0) return undefined;
    let lowest = Infinity;
    const { fields, stamps } = mergeFields(
      strokes.map(({ data }) => {
        const created = typeof data.created === 'number' ? data.created : 0;
        lowest = Math.min(lowest, created);
        return { fields: data.fields, stamps: stampsOf(data.fields, created, data.changed) };
      }),
    );
    if (lowest > this.#created && Number.isSafeInteger(2 * lowest)) this.#created = lowest;
    return { fields: frozen(fields), stamps, created: lowest, version: strokes.at(-1) };
  }
}
