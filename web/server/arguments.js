// Checks of what callers pass. An error names the argument but never shows its value, which may be a secret in the wrong place.

/**
 * @typedef {[expected: string, accepts: (value: any) => boolean, convert?: (value: any) => unknown]} Kind `convert` is applied to an
 *   option before it is checked.
 */

const YEAR_2000_MS = Date.UTC(2000, 0);
export const YEAR_10000_MS = Date.UTC(10_000, 0);
/** Node runs longer timers after 1 ms. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** JSON.stringify() turns these into `{}`. */
const WITHOUT_JSON = ['Map', 'Set', 'Promise', 'ArrayBuffer', 'Blob', 'File'];

/** @param {unknown} value */
const classOf = (value) => Object.prototype.toString.call(value).slice('[object '.length, -1);

/** @param {unknown} value */
export const isObject = (value) => classOf(value) === 'Object';

/** Durations often come from environment variables. @param {unknown} value */
const digitsToNumber = (value) => (typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value);

/** @type {Kind} */
export const TEXT = ['a string', (value) => typeof value === 'string'];
/** @type {Kind} */
export const OBJECT = ['a plain object', isObject];
/** @type {Kind} */
export const FLAG = ['true or false', (value) => [true, false, 0, 1].includes(value)];
/** @type {Kind} */
export const FUNCTION = ['a function', (value) => typeof value === 'function'];
/** @type {Kind} */
export const DURATION = [
  'a number of milliseconds from 0',
  (value) => typeof value === 'number' && value >= 0,
  digitsToNumber,
];
/** @type {Kind} */
export const TIMER = [
  `a number of milliseconds from 0 to ${TIMER_MS_MAX}`,
  (value) => typeof value === 'number' && value >= 0 && value <= TIMER_MS_MAX,
  digitsToNumber,
];
/**
 * Seconds instead of milliseconds give a time in 1970, and microseconds one after the year 9999.
 *
 * @type {Kind}
 */
export const TIME = [
  'a Date, milliseconds since 1970 (not seconds) or a string with a time zone, in the years 2000 to 9999',
  (value) => {
    if (typeof value === 'string' && !/^\d{4}-\d\d-\d\d$|:\d\d.*(Z|GMT|UTC|[+-]\d\d)/i.test(value)) return false;
    const ms = new Date(value).getTime();
    return ms >= YEAR_2000_MS && ms < YEAR_10000_MS;
  },
];

/** @param {string} name @param {unknown} value @param {Kind} kind */
export function check(name, value, [expected, accepts]) {
  if (!accepts(value)) throw new TypeError(`${name} must be ${expected}`);
}

/** Unknown options that ask for something: a range, a filter, a condition or a lifetime. With `~`, it is an origin of a cursor. */
const MEANINGFUL =
  /^(since|until|before|after|from|limit|offset|prefix|channel|user|removed|if_?(none_?)?match|etag|dry|ttl|expir|timeout|signal)|~/i;
/** Fields that only describe something, and so cannot be meant to change a write. */
const DESCRIPTIVE =
  /^(_?id|title|name|label|description|reason|comment|note|owner(_?id)?|(created|updated)(_?(at|by))?)$/i;
const WARNINGS_MAX = 100;
/** @type {Set<string>} */
const warned = new Set();
const startOf = (/** @type {string} */ name) => name.slice(0, 3).toLowerCase();

/** @param {string} text About an argument that may be the application's own, and so cannot be refused. */
export function warnOnce(text) {
  if (warned.size >= WARNINGS_MAX || warned.has(text)) return;
  warned.add(text);
  process.emitWarning(text);
}

/**
 * @template {object} T
 * @param {string} call
 * @param {T | undefined} options
 * @param {Record<string, Kind>} kinds All options of the call.
 * @param {{resultFields?: string[], writes?: boolean}} [traits] An object with all `resultFields` is an earlier result, as in
 *   `document(room, copy)`, so they are not taken for options. A call that `writes` cannot be undone, so it tolerates less.
 * @returns {Partial<T>} Without the options that are null or undefined.
 */
export function optionsOf(call, options, kinds, { resultFields = [], writes = false } = {}) {
  const given = options ?? {};
  const known = Object.keys(kinds);
  if (!isObject(given)) throw new TypeError(`${call} takes its options as an object: { ${known.join(', ')} }`);
  const isSet = (/** @type {string} */ name) => given[name] !== undefined && given[name] !== null;
  const allowed = resultFields.every((name) => name in given) ? [...known, ...resultFields] : known;
  for (const name of Object.keys(given).filter((one) => isSet(one) && !allowed.includes(one))) {
    const text = `${call} has no option ${name}, only ${known.join(', ')}`;
    if (
      (writes && !DESCRIPTIVE.test(name)) ||
      MEANINGFUL.test(name) ||
      known.some((own) => startOf(own) === startOf(name))
    )
      throw new TypeError(text);
    // Programs pass their own records, such as `{ room, title }`.
    warnOnce(text);
  }
  const checked = {};
  for (const name of known.filter(isSet)) {
    const [, , convert] = kinds[name];
    checked[name] = convert ? convert(given[name]) : given[name];
    check(name, checked[name], kinds[name]);
  }
  return checked;
}

/**
 * Refuses options after the only argument of a call, as in `delete(name, { ifMatch })`.
 *
 * @param {string} call
 * @param {unknown[]} surplus
 */
export function refuseSurplus(call, surplus) {
  const [name] = surplus.filter(isObject).flatMap(Object.keys);
  if (name !== undefined) throw new TypeError(`${call} takes one argument, so ${name} would have no effect`);
}

/**
 * JSON.stringify(), but it refuses values whose content would be lost.
 *
 * @param {object} fields
 * @returns {string}
 */
export const jsonOf = (fields) =>
  JSON.stringify(fields, (name, value) => {
    if (typeof value === 'number' && !Number.isFinite(value))
      throw new TypeError(`the field ${name} is ${value}, which JSON cannot represent`);
    if (typeof value === 'object' && WITHOUT_JSON.includes(classOf(value)))
      throw new TypeError(`the field ${name} has the type ${classOf(value)}, which JSON cannot represent`);
    return value;
  });
