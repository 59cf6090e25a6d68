// Turns any element into one that Excalidraw can show, and that runs no script and loads nothing. The result depends only on the
// element, so its author and all readers get the same shape. src/cli/formats/element_look.cpp predicts which elements get a stand-in and which
// show nothing, for the messages of `inkmesh import`.
import { changesOf, isEmpty } from './elements.js';
import { RULES, isRecord, repairIndex } from './properties.js';

/** @typedef {import('./elements.js').Element} Element */

const LINES = ['line', 'arrow', 'draw', 'freedraw'];
/** An exported SVG refers to parts of these with `url(#ID)`. */
const REFERRED = ['line', 'arrow', 'draw', 'image', 'frame', 'magicframe'];
/** Not `iframe`, which runs its own HTML. An `embeddable` is a box with a link, unless the application allows its address. */
const TYPES = new Set([...LINES, ...REFERRED, 'rectangle', 'diamond', 'ellipse', 'text', 'embeddable', 'selection']);

const SIZE = 100; // pixels, of a shape that has none
const HATCHED_MAX = 200_000; // length of a hatched shape's outline, in stroke widths. It decides how long painting takes
const ELBOW_MAX = 1_000_000; // pixels. The editor does not paint a longer elbow arrow
const DEPTH_MAX = 48; // nodes refuse data that is nested more than 64 levels deep
/** With fields of these names, the editor cannot copy an object. */
const RESERVED = ['hasOwnProperty', '__proto__'];

/** The fonts 1 to 3, as old versions name them in `font`. */
const OLD_FONTS = ['Virgil', 'Helvetica', 'Cascadia'];

/** The `fileId` of an image that names no file. The editor shows its placeholder. */
const NO_FILE = 'missing';

const STAND_IN = {
  ...{ type: 'rectangle', strokeColor: '#868e96', strokeStyle: 'dashed', strokeWidth: 2, roughness: 0, opacity: 100 },
  ...{ fillStyle: 'solid', roundness: null, seed: 1 },
};
/** What a stand-in takes from its original, with the values for an original that lacks them. */
const INHERITED = {
  ...{ id: '', version: 1, versionNonce: 0, isDeleted: false, index: null, x: 0, y: 0, angle: 0 },
  ...{ backgroundColor: 'transparent', groupIds: [], frameId: null, boundElements: [], link: null, locked: false },
};

/**
 * Invalid properties get the nearest valid value, or are removed, so that Excalidraw's defaults apply. Unknown properties stay. An element
 * of an unknown type, or whose content is unreadable, becomes a stand-in: a dashed box that carries the original.
 *
 * @param {object} given Is not changed.
 * @returns {Element} Shares no object with `given`.
 */
export function repair(given) {
  const element = copyOf(given, DEPTH_MAX);
  for (const name of Object.keys(element)) {
    if (!RULES.has(name)) continue;
    element[name] = RULES.get(name)(element[name]);
    if (element[name] === undefined) delete element[name];
  }
  if (element.type === 'text') element.text ??= element.originalText;
  if (isBeyondRepair(element, given)) return standInFor(given);
  element.versionNonce ??= 0;
  element.x ??= 0;
  element.y ??= 0;
  for (const name of ['containerId', 'frameId'])
    if (name in element && element[name] === element.id) element[name] = null;
  if (element.boundElements?.length > 0) delete element.boundElementIds; // Excalidraw would prefer this old list, which has no label
  if (element.type === 'text') completeText(element);
  else if (element.type === 'freedraw') completeHandwriting(element);
  element.width ??= SIZE;
  element.height ??= SIZE;
  if (LINES.includes(element.type)) element.points ??= [[0, 0], [element.width, element.height]]; // prettier-ignore
  if (element.elbowed && element.points?.flat().some((length) => Math.abs(length) > ELBOW_MAX)) element.elbowed = false;
  if (element.type === 'image') element.fileId ??= NO_FILE;
  if (isSlowToFill(element)) element.fillStyle = 'solid';
  return element;
}

/** @param {any} value @param {number} depth The levels that are kept. */
function copyOf(value, depth) {
  if (typeof value !== 'object' || value === null) return value;
  if (depth === 0) return null;
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth - 1));
  if (depth < DEPTH_MAX && value instanceof Date) return value.toJSON();
  const fields = Object.entries(value).filter(([name, field]) => field !== undefined && !RESERVED.includes(name));
  return Object.fromEntries(fields.map(([name, field]) => [name, copyOf(field, depth - 1)]));
}

/** @param {Element} element With valid properties only. @param {any} given */
function isBeyondRepair({ id = '', type, text, points }, given) {
  if (!TYPES.has(type)) return true;
  if (REFERRED.includes(type) && id.includes(')') && /url\(|image-set\(|\\/i.test(id)) return true;
  if (type === 'text') return text === undefined;
  // A straight line can do without points: it has a size.
  return LINES.includes(type) && !points && (type === 'freedraw' || (given.points ?? null) !== null);
}

/** Programs that write files cannot measure texts. The estimate is generous, because the editor cuts off what does not fit. */
function completeText(/** @type {Element} */ element) {
  const [oldSize, oldFamily] = element.font?.split('px ') ?? [];
  delete element.font; // Excalidraw would prefer it to the size that somebody has chosen since
  const fontSize = (element.fontSize ??= RULES.get('fontSize')(oldSize) ?? 20);
  element.fontFamily ??= OLD_FONTS.indexOf(oldFamily) + 1 || 5; // Excalifont
  if (element.width > 0 && element.height > 0) return;
  const lines = element.text.split('\n');
  const emsOf = (/** @type {string} */ line) => 0.65 * line.length + 0.4 * line.replace(/[ -\u052f]/g, '').length;
  const ems = lines.reduce((most, line) => Math.max(most, emsOf(line)), 1);
  if (!(element.width > 0)) element.width = RULES.get('width')(Math.ceil(ems * fontSize));
  if (!(element.height > 0))
    element.height = RULES.get('height')(lines.length * fontSize * (element.lineHeight ?? 1.25));
}

function completeHandwriting(/** @type {Element} */ element) {
  element.pressures ??= [];
  element.simulatePressure ??= element.pressures.length === 0;
  for (const [axis, name] of ['width', 'height'].entries()) {
    const extreme = (pick) => element.points.reduce((found, point) => pick(found, point[axis]), 0);
    element[name] ??= RULES.get(name)(extreme(Math.max) - extreme(Math.min));
  }
}

/** Whether the editor would paint the lines that fill a shape for many seconds. @param {Element} element */
function isSlowToFill({ type, fillStyle = 'solid', backgroundColor, strokeWidth = 2, width, height, points }) {
  if (fillStyle === 'solid' || backgroundColor === 'transparent') return false;
  const length = LINES.includes(type)
    ? points.reduce((sum, [x, y], i) => sum + Math.hypot(x - points.at(i - 1)[0], y - points.at(i - 1)[1]), 0)
    : 2 * (Math.abs(width) + Math.abs(height));
  return length > HATCHED_MAX * strokeWidth;
}

/**
 * A rectangle that keeps the original, also when somebody moves it.
 *
 * @param {any} given
 * @returns {Element}
 */
function standInFor(given) {
  const original = copyOf(given, DEPTH_MAX - 2);
  const valid = (/** @type {string} */ name) => RULES.get(name)(original[name]);
  const inherited = Object.entries(INHERITED).map(([name, fallback]) => [name, valid(name) ?? copyOf(fallback, 1)]);
  const [width, height] = ['width', 'height'].map((name) => Math.abs(valid(name)) || SIZE);
  return repair({ ...Object.fromEntries(inherited), ...STAND_IN, width, height, customData: { standsFor: original } });
}

/** @param {any} element */
export const isStandIn = (element) => isRecord(element.customData?.standsFor);

/**
 * The element that a stand-in carries, with what people have changed since, such as its place.
 *
 * @param {Element} standIn
 * @returns {object}
 */
export function originalOf({ customData, ...standIn }) {
  return { ...customData.standsFor, ...changesOf(standInFor(customData.standsFor), standIn) };
}

/** Whether a repaired element has nothing to paint, so that Excalidraw leaves it out. @param {Element} element */
export function showsNothing(element) {
  const { type, points, width, height } = element;
  if (isEmpty(element) || type === 'selection') return true;
  return LINES.includes(type) ? points.length < 2 : width === 0 && height === 0;
}

/** The index by which a stored element is sorted. @param {Element} element */
export const placeOf = ({ index }) => repairIndex(index) ?? 'a0';

/**
 * An image whose bytes are in its address, and whose type all readers agree on. Undefined for any other: the editor would load it.
 *
 * @param {any} file As in the `files` of a drawing.
 * @returns {import('./images.js').ImageFile | undefined}
 */
export function repairFile(file) {
  if (typeof file?.id !== 'string' || typeof file.dataURL !== 'string') return undefined;
  const [start, named] = /^data:([^;,]*)/.exec(file.dataURL) ?? [];
  if (!start) return undefined;
  // Browsers recognize all formats but SVG by their bytes, so any of these types will do for an image that names none.
  const mimeType = [named, file.mimeType, 'image/png'].find(
    (type) => typeof type === 'string' && /^image\/[\w.+-]+$/.test(type),
  );
  if (named === mimeType && file.mimeType === mimeType) return file;
  return { ...file, mimeType, dataURL: `data:${mimeType}${file.dataURL.slice(start.length)}` };
}

/** Properties in which editors may differ without showing different shapes. */
const UNSEEN = ['index', 'lastCommittedPoint', 'status'];

/** Whether two versions of an element look different. A missing property, null and an empty list are the same. */
export function differs(/** @type {Element} */ a, /** @type {Element} */ b) {
  const isSet = (/** @type {any} */ value) => (Array.isArray(value) ? value.length > 0 : (value ?? null) !== null);
  const names = [...Object.keys(changesOf(a, b)), ...Object.keys(changesOf(b, a))];
  return names.some((name) => !UNSEEN.includes(name) && (isSet(a[name]) || isSet(b[name])));
}
