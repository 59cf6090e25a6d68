import simplify from 'simplify-js';
import { _mergeFields as mergeFields, _stampsOf as stampsOf } from '../client/inkmesh.js';

/**
 * An element of Excalidraw, as it is stored. Of a deleted element, only these four properties are left.
 *
 * @typedef {{id: string, version: number, versionNonce: number, isDeleted?: boolean, [property: string]: any}} Element
 *
 * The data of a stroke: one version of an element, the names of the properties that this version has changed, and its author's name.
 * Without names of properties, it has changed all. `changed` has the version that has last changed each other property, and `since` that
 * of the rest.
 *
 * @typedef {{e: Element, c?: string[], since?: number, changed?: Record<string, number>, by?: string}} ElementData
 */

const STAMPS = new Set(['version', 'versionNonce', 'updated']);

/** The last version of elements that somebody has removed for good. */
const GONE = { version: Number.MAX_SAFE_INTEGER, versionNonce: 0, isDeleted: true };

/** Properties that depend on each other: a version that changes one of them counts as a change of all. */
const SHAPE = [
  ...['width', 'height', 'points', 'pressures', 'startBinding', 'endBinding', 'fixedSegments'],
  ...['text', 'originalText', 'fontSize', 'fontFamily', 'lineHeight', 'autoResize', 'containerId'],
];

/** Whether two versions of an element are the same one. Undefined is no version. */
export const isSameVersion = (a, b) => a?.version === b?.version && a?.versionNonce === b?.versionNonce;

/** Excalidraw's rule for two versions of an element. */
const byAge = (a, b) => a.e.version - b.e.version || b.e.versionNonce - a.e.versionNonce;

const isText = (value) => typeof value === 'string';

export function isElement(value) {
  return (
    isText(value?.id) &&
    value.id !== '' &&
    Number.isFinite(value.version) && // others can choose the largest safe integer, and the next change adds 1
    Number.isSafeInteger(value.versionNonce) &&
    (value.isDeleted === true || value.type !== undefined) // repair() makes a stand-in for any unknown type
  );
}

/** By stroke, so that its completed form keeps its identity. @type {WeakMap<object, any>} */
const completions = new WeakMap();

/**
 * Nodes acknowledge any data, so an element of another program may lack what isElement() needs. That is derived from its stroke, in the
 * same way for all readers.
 *
 * @template {{data?: any, client?: string, op?: number, ts?: number}} Stroke
 * @param {Stroke} stroke Is not changed.
 * @returns {Stroke} The same stroke, unless its `e` has an id or a type and is incomplete.
 */
export function completed(stroke) {
  const { data, client, op, ts = 0 } = stroke;
  if (isElement(data?.e) || (data?.e?.id ?? data?.e?.type) === undefined) return stroke;
  if (!completions.has(stroke)) {
    const { id, type = null, version, versionNonce } = data.e;
    const number = isText(version) ? Number(version) : version;
    const e = {
      ...data.e,
      id: (isText(id) || Number.isFinite(id) ? String(id) : '') || `${client}-${op}`,
      type,
      version: Number.isFinite(number) ? number : 1,
      versionNonce: Number.isSafeInteger(versionNonce) ? versionNonce : -ts, // of equal versions, the lowest nonce wins
    };
    completions.set(stroke, { ...stroke, data: { ...data, e } });
  }
  return completions.get(stroke);
}

/** The element of a stroke, if it has one. @param {{data?: any} | undefined} stroke @returns {Element | undefined} */
export function elementOf(stroke) {
  const element = stroke && completed(stroke).data?.e;
  return isElement(element) ? element : undefined;
}

const isListOf = (isRight) => (value) => Array.isArray(value) && value.every(isRight);

/**
 * Sorts the strokes of a channel by what they mean.
 *
 * @template {{data: any}} Stroke
 * @param {Iterable<Stroke>} strokes
 * @returns {{elements: Map<string, Stroke[]>, files: Map<string, string>, backgrounds: Stroke[], others: number, gone: Set<string>,
 *     returned: Stroke[]}} `elements`: by id, the strokes of each element. `files`: the hashes of images, by Excalidraw's file ids.
 *     `backgrounds`: the strokes that choose a colour. `others`: the number of strokes that are not Excalidraw's. `gone`: the ids of
 *     elements that were removed for good. `returned`: strokes that pages without this knowledge have stored of them.
 */
export function readStrokes(strokes) {
  const gone = new Set();
  const elements = new Map();
  const files = new Map();
  const backgrounds = [];
  let others = 0;
  for (const given of strokes) {
    const stroke = completed(given);
    const { e: element, f: file, b: background, gone: names } = stroke.data ?? {};
    if (isListOf(isText)(names)) {
      for (const name of names) gone.add(name);
    } else if (isElement(element)) {
      const versions = elements.get(element.id);
      if (versions) versions.push(stroke);
      else elements.set(element.id, [stroke]);
    } else if (typeof file?.id === 'string' && typeof file.hash === 'string') {
      files.set(file.id, file.hash);
    } else if (typeof background === 'string') {
      backgrounds.push(stroke);
    } else {
      ++others;
    }
  }
  const returned = [...gone].flatMap((id) => elements.get(id) ?? []);
  for (const id of gone) elements.set(id, [{ data: { e: { ...GONE, id, isGone: true } } }]);
  return { elements, files, backgrounds, others, gone, returned };
}

/**
 * The strokes of permanently removed elements that were stored after that removal was announced. Only these may be deleted from the
 * history unasked: any writer can announce a removal, also one whose token must keep the history.
 *
 * @template {{data: any, ts?: number}} Stroke
 * @param {readonly Stroke[]} returned See readStrokes().
 * @param {readonly Stroke[]} strokes The whole drawing, in painting order.
 */
export function storedSinceGone(returned, strokes) {
  const since = new Map();
  for (const { data, ts } of returned.length > 0 ? strokes : []) {
    if (isListOf(isText)(data?.gone)) for (const id of data.gone) if (!since.has(id)) since.set(id, ts);
  }
  return returned.filter(({ data, ts }) => ts > since.get(data.e.id));
}

/**
 * Deletes elements that were removed for good from a scene, for example after an undo.
 *
 * @param {readonly any[]} scene
 * @param {Set<string>} gone Their ids.
 * @returns {any[] | undefined} The next scene. Undefined if it has none of them.
 */
export function withoutGone(scene, gone) {
  const isBack = ({ id, isDeleted }) => !isDeleted && gone.has(id);
  return scene.some(isBack) ? scene.map((one) => (isBack(one) ? { ...one, ...GONE } : one)) : undefined;
}

/**
 * Merges versions by the Editor's rule, with Excalidraw's version numbers as stamps.
 *
 * @param {ElementData[]} versions Not deleted.
 */
function merge(versions) {
  const isPartial = ({ c }) => isListOf(isText)(c);
  // Where one version does not tell the age of its other properties, the newest version decides them.
  const isDated = versions.every((data) => !isPartial(data) || Number.isFinite(data.since));
  const all = Object.assign({}, ...versions.map(({ e }) => e)); // a version also says which properties are missing
  const states = [...versions].sort(byAge).map((data) => {
    const { e: fields, c: names, since, changed } = data;
    if (!isPartial(data)) return { fields, stamps: stampsOf(all, fields.version, undefined) };
    // A new element can be published again with the same number, which overrides the properties inherited from its first form.
    const stamps = isDated ? stampsOf(all, since - 0.5, changed) : stampsOf(all, -0.5, undefined);
    for (const name of names) stamps.set(name, fields.version);
    return { fields, stamps };
  });
  return mergeFields(states);
}

/**
 * Joins the versions of an element that people made without knowing of each other: one may have moved it while another gave it
 * a colour. The order of the versions does not matter, so all clients show the same element.
 *
 * @param {ElementData[]} versions Usually one.
 * @returns {Element | undefined} Undefined if there are no versions.
 */
export function join(versions) {
  if (versions.length < 2) return versions[0]?.e;
  const newest = [...versions].sort(byAge).at(-1).e;
  if (newest.isDeleted) return newest;
  const present = versions.filter(({ e }) => !e.isDeleted);
  const versionNonce = present.reduce((sum, { e }) => (sum + e.versionNonce) % 2 ** 31, 0); // another mixture is another version
  return { ...merge(present).fields, id: newest.id, version: newest.version, versionNonce };
}

/**
 * The fields `since` and `changed` of the successor of some versions.
 *
 * @param {ElementData[]} versions
 * @param {string[]} names The properties that it changes.
 */
export function agesOf(versions, names) {
  const { stamps } = merge(versions.filter(({ e }) => !e.isDeleted));
  const since = Math.ceil(stamps.get('id') ?? 0) || 0;
  const changed = [...stamps].filter(([name, stamp]) => stamp > since && !names.includes(name));
  return { since, changed: changed.length > 0 ? Object.fromEntries(changed) : undefined };
}

/**
 * The field `removes` that names these strokes. Undefined for none.
 *
 * @param {readonly any[]} strokes Those without an origin are on no node.
 * @param {boolean} [isForGood] Also deletes them from the history.
 */
export function removesOf(strokes, isForGood = false) {
  const stored = strokes.filter(({ origin }) => origin);
  if (stored.length === 0) return undefined;
  /** @type {Record<string, [number, number][]>} */
  const removes = {};
  for (const { origin, seq } of stored) {
    const epoch = origin.slice(origin.lastIndexOf('~') + 1);
    for (const name of isForGood ? [origin, `${epoch}~expunged`] : [origin]) (removes[name] ??= []).push([seq, seq]);
  }
  if (isForGood) removes['shapes~continue'] = [[1, 1]]; // see onlyListed() in removal/gone.js
  return removes;
}

function isSame(a, b) {
  return a === b || (typeof a === 'object' && typeof b === 'object' && JSON.stringify(a) === JSON.stringify(b));
}

/** The properties of `after` that differ from those of `before`. */
export function changesOf(before, after) {
  return Object.fromEntries(
    Object.entries(after).filter(([name, value]) => !STAMPS.has(name) && !isSame(before[name], value)),
  );
}

/** What makes an editor take an element for the next version. @param {number} version The last one. */
export const stampsAfter = (version) => ({
  version: version + 1,
  versionNonce: Math.floor(Math.random() * 2 ** 31),
  updated: Date.now(),
});

/**
 * Changes an element's id, and the ids of the elements and groups that it refers to.
 *
 * @param {Element} element Repaired. It is changed in place.
 * @param {(id: string) => string} renamed
 */
export function renameIds(element, renamed) {
  for (const name of ['id', 'containerId', 'frameId']) element[name] &&= renamed(element[name]);
  element.groupIds &&= element.groupIds.map(renamed);
  element.boundElements &&= element.boundElements.map((bound) => ({ ...bound, id: renamed(bound.id) }));
  for (const name of ['startBinding', 'endBinding'])
    element[name] &&= { ...element[name], elementId: renamed(element[name].elementId) };
}

/** The names of the properties that count as changed. */
export function changedNames(before, after) {
  const names = Object.keys(changesOf(before, after));
  const isOtherShape = names.some((name) => SHAPE.includes(name));
  return isOtherShape ? [...new Set([...names, ...SHAPE.filter((name) => name in after)])] : names;
}

/**
 * A version of an element as it is stored.
 *
 * @param {object} element
 * @param {number} version
 * @param {object} [before] The version that was changed. None for a new element.
 * @param {string} [by] The author's name.
 * @returns {ElementData}
 */
export function describe(element, version, before, by) {
  const { id, versionNonce } = element;
  const author = by ? { by } : {};
  if (isEmpty(element)) return { e: { id, version, versionNonce, isDeleted: true }, ...author };
  const e = { ...element, version };
  if (!before || before.isDeleted) return { e, ...author };
  return { e, c: changedNames(before, element), ...author };
}

/** Whether an element is deleted for others. A text without letters stays in the editor of its author. */
export const isEmpty = (element) => element.isDeleted || (element.type === 'text' && !element.text);

/**
 * Rounds the points of a handwritten line to a hundredth of a pixel, which halves its size. A line that is too large for a
 * stroke also loses the points that show the least.
 *
 * @param {object} element
 * @param {number} bytesMax
 */
export function shortenLine(element, bytesMax) {
  if (element.points.length < 3) return; // a dot is a line shorter than that
  const round = (number) => Math.round(number * 100) / 100;
  element.points = element.points.map(([x, y]) => [round(x), round(y)]);
  if (element.pressures) element.pressures = element.pressures.map(round);
  for (let distance = 0.1; JSON.stringify(element).length > bytesMax && element.points.length > 2; distance *= 2) {
    const points = element.points.map(([x, y], i) => ({ x, y, pressure: element.pressures?.[i] }));
    const kept = /** @type {typeof points} */ (simplify(points, distance));
    element.points = kept.map(({ x, y }) => [x, y]);
    if (element.pressures?.length) element.pressures = kept.map(({ pressure }) => pressure);
  }
}
