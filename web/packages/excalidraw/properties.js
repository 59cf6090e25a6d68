// The values that Excalidraw can work with. A rule returns its value, the nearest valid one, or undefined if there is none.

const FAR = 10_000_000; // pixels
const INDEX_LENGTH_MAX = 1_000;
const COLOR_FUNCTIONS = /\b(rgba?|hsla?|hwb|lab|lch|oklab|oklch|color|color-mix|calc)\(/gi;
const ACTIVE_LINK = /^(javascript|vbscript|data|blob):/i;

/** @typedef {(value: any) => any} Rule */

/** @param {unknown} value */
export const isRecord = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/** Programs also write numbers as strings. @type {(least: number, most: number) => Rule} */
const between = (least, most) => (value) => {
  const number = typeof value === 'string' && value.trim() ? Number(value) : value;
  return Number.isFinite(number) ? Math.min(Math.max(number, least), most) : undefined;
};

/** @type {(most: number) => Rule} */
const positive = (most) => (value) => between(0, most)(value) || undefined;

/** @type {(...choices: unknown[]) => Rule} */
const oneOf =
  (...choices) =>
  (value) =>
    choices.includes(value) ? value : undefined;

/** Leaves out invalid items. @type {(rule: Rule) => Rule} */
const listOf = (rule) => (value) =>
  Array.isArray(value) ? value.map(rule).filter((item) => item !== undefined) : undefined;

/** An object whose fields all have a valid value. It keeps other fields. @type {(rules: Record<string, Rule>) => Rule} */
const recordOf = (rules) => (value) => {
  if (!isRecord(value)) return undefined;
  const fields = Object.entries(rules).map(([name, rule]) => [name, rule(value[name])]);
  return fields.some(([, field]) => field === undefined) ? undefined : { ...value, ...Object.fromEntries(fields) };
};

/** @type {(rule: Rule, fallback: unknown) => Rule} */
const or = (rule, fallback) => (value) => rule(value) ?? fallback;

/** @type {(rule: Rule) => Rule} */
const nullable = (rule) => or(rule, null);

const length = between(-FAR, FAR);
const flag = oneOf(true, false);

/** @type {Rule} */
const text = (value) => (typeof value === 'string' || Number.isFinite(value) ? String(value) : undefined);

/** @type {Rule} */
const id = (value) => text(value) || undefined;

/** @type {Rule} */
function point(value) {
  const valid = Array.isArray(value) ? [length(value[0]), length(value[1])] : [undefined];
  return valid.includes(undefined) ? undefined : valid;
}

/** Without one of its points, a line would be another line. @type {Rule} */
function points(value) {
  const valid = listOf(point)(value);
  return valid?.length === value?.length ? valid : undefined;
}

/** @type {Rule} */
function binding(value) {
  const valid = recordOf({ elementId: id, focus: or(length, 0), gap: or(length, 1) })(value);
  if (valid && 'fixedPoint' in valid) valid.fixedPoint = point(valid.fixedPoint) ?? null;
  return valid;
}

/** @type {Rule} */
function roundness(value) {
  const valid = recordOf({ type: positive(FAR) })(value);
  if (valid && 'value' in valid) valid.value = between(0, FAR)(valid.value);
  return valid;
}

/**
 * A colour of CSS. The editor puts colours into style sheets and SVG, where `url()` would load a file.
 *
 * @param {unknown} value
 * @returns {string | undefined}
 */
export function repairColor(value) {
  return typeof value === 'string' && /^[\w\s#.,%/*+)-]+$/.test(value.replace(COLOR_FUNCTIONS, '')) ? value : undefined;
}

/** Browsers skip control characters and spaces in the scheme of an address. @type {Rule} */
const link = (value) =>
  typeof value === 'string' && value.trim() && !ACTIVE_LINK.test(value.replace(/[^!-~]/g, '')) ? value : undefined;

/**
 * Excalidraw's text for the place in the order of elements. Its first letter says how many digits the whole number has, and a
 * fraction may follow, which does not end in 0. Adding and removing such zeros keeps the order.
 *
 * @param {unknown} value
 * @returns {string | undefined}
 */
export function repairIndex(value) {
  if (typeof value !== 'string' || !/^[A-Za-z][0-9A-Za-z]*$/.test(value)) return undefined;
  const whole = 1 + (value >= 'a' ? value.charCodeAt(0) - 96 : 91 - value.charCodeAt(0));
  const index = value.slice(0, INDEX_LENGTH_MAX).replace(/0+$/, '').padEnd(whole, '0');
  return /^A0+$/.test(index) ? `${index}1` : index; // nothing could come before the lowest number
}

/** @type {Map<string, Rule>} By the name of the property. */
export const RULES = new Map(
  Object.entries({
    id,
    version: positive(Number.MAX_SAFE_INTEGER),
    versionNonce: (value) => (Number.isSafeInteger(value) ? value : undefined),
    updated: positive(Number.MAX_SAFE_INTEGER),
    isDeleted: flag,
    index: nullable(repairIndex),
    x: length,
    y: length,
    width: length,
    height: length,
    angle: length,
    seed: between(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
    strokeColor: repairColor,
    backgroundColor: repairColor,
    fillStyle: oneOf('solid', 'hachure', 'cross-hatch', 'zigzag'),
    strokeStyle: oneOf('solid', 'dashed', 'dotted'),
    strokeWidth: positive(1_000),
    roughness: between(0, 100),
    opacity: between(0, 100),
    roundness: nullable(roundness),
    groupIds: listOf(id),
    frameId: nullable(id),
    boundElements: nullable(listOf(recordOf({ id, type: text }))),
    link: nullable(link),
    locked: flag,
    customData: (value) => (isRecord(value) ? value : undefined),

    // Lines
    points,
    lastCommittedPoint: nullable(point),
    pressures: (value) => (Array.isArray(value) ? value.map(or(between(0, 1), 0.5)) : undefined),
    simulatePressure: flag,
    startBinding: nullable(binding),
    endBinding: nullable(binding),
    startArrowhead: nullable(id),
    endArrowhead: nullable(id),
    elbowed: flag,
    fixedSegments: nullable(listOf(recordOf({ start: point, end: point, index: positive(FAR) }))),

    // Texts
    text,
    originalText: text,
    fontSize: positive(FAR),
    fontFamily: positive(FAR),
    lineHeight: positive(100),
    textAlign: oneOf('left', 'center', 'right'),
    verticalAlign: oneOf('top', 'middle', 'bottom'),
    containerId: nullable(id),
    autoResize: flag,

    // Images and frames. The editor looks up a file in a plain object.
    fileId: (value) => (id(value) in Object.prototype ? undefined : id(value)),
    status: oneOf('pending', 'saved', 'error'),
    scale: point,
    crop: nullable(
      recordOf({
        x: length,
        y: length,
        width: positive(FAR),
        height: positive(FAR),
        naturalWidth: positive(FAR),
        naturalHeight: positive(FAR),
      }),
    ),
    name: nullable(text),

    // Of old versions of Excalidraw
    font: (value) => (typeof value === 'string' && /^[1-9][\d.]{0,20}px /.test(value) ? value : undefined),
    boundElementIds: listOf(id),
  }),
);
