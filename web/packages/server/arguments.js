// Checks what callers pass. A wrong type, or an unknown option, is a TypeError.
// Errors and warnings name the argument but never show its value, which may be a secret in the wrong place.
import { checkOptionName } from '../client/options.js';

/** @typedef {(value: any, name: string) => any} Kind Returns what a value means, or undefined for the default. It may throw. */

/** Seconds that are taken for milliseconds give a time in 1970, and so does a duration. */
const YEAR_1971_MS = Date.UTC(1971, 0);
export const YEAR_10000_MS = Date.UTC(10_000, 0);
/** Node runs longer timers after 1 ms. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** JSON.stringify() turns these into `{}`. */
const WITHOUT_JSON = ['Map', 'Set', 'Promise', 'ArrayBuffer', 'Blob', 'File'];
const YES = /^\s*(1|true|t|yes|y|on)\s*$/i;
const NO = /^\s*(0|false|f|no|n|off|none|null|undefined|)\s*$/i;

/** @type {Set<string>} Bounded, because the texts contain only names from this library. */
const warned = new Set();

/** @param {string} text */
export function warnOnce(text) {
  if (warned.has(text)) return;
  warned.add(text);
  process.emitWarning(text, 'InkmeshWarning');
}

/** @param {string} name @param {string} expected @returns {never} */
export function refuse(name, expected) {
  throw new TypeError(`${name} must be ${expected}`);
}

/** @param {unknown} value */
const classOf = (value) => Object.prototype.toString.call(value).slice('[object '.length, -1);

/**
 * Under Jest with jsdom, a Buffer is no instance of the global Uint8Array.
 *
 * @param {unknown} value
 * @returns {value is Uint8Array}
 */
export const isBytes = (value) => classOf(value) === 'Uint8Array';

/** @param {any} value */
const losesContent = (value) => typeof value === 'object' && WITHOUT_JSON.includes(classOf(value)) && value.size !== 0;

/** Environment variables, forms and some databases have only strings. @param {unknown} value */
export const isOn = (value) => (typeof value === 'string' ? !NO.test(value) : Boolean(value));

/** @type {Kind} The node checks it, or nothing needs to. */
export const ANY = (value) => value;

/** @type {Kind} */
export const FLAG = (value, name) =>
  typeof value === 'object' || (typeof value === 'string' && isOn(value) && !YES.test(value))
    ? refuse(name, 'true or false')
    : isOn(value);

/** @type {Kind} */
export const FUNCTION = (value, name) =>
  typeof value === 'function' ? value : value ? refuse(name, 'a function') : undefined;

/** @type {Kind} */
export function DURATION(value, name) {
  if (value === '') return undefined;
  return Number.isNaN(Number(value)) ? refuse(name, 'a number of milliseconds') : Math.max(Number(value), 0);
}

/** @type {Kind} */
export const TIMER = (value, name) => (value === '' ? undefined : Math.min(DURATION(value, name), TIMER_MS_MAX));

/** @type {Kind} As for `new Date()`, a string without a time zone is local time, and four digits are a year. */
export function TIME(value, name) {
  const time = new Date(typeof value === 'string' && /^(?!\d{4}$)\d+$/.test(value) ? Number(value) : value);
  if (time.getTime() >= YEAR_1971_MS && time.getTime() < YEAR_10000_MS) return time;
  return refuse(name, 'a Date or milliseconds since 1970 (not seconds), in the years 1971 to 9999');
}

/** @type {Kind} A number of strokes. False, as from `isChat && 50`, is none. */
export function COUNT(value, name) {
  if (value === false || value === '') return undefined;
  const count = ['number', 'string', 'bigint'].includes(typeof value) ? Number(String(value).trim() || NaN) : NaN;
  return Number.isSafeInteger(count) && count >= 0 ? count : refuse(name, 'a number of strokes');
}

/** @type {Kind} A prefix or a filter. False, as from `isAdmin && name`, is none. */
export function NAME(value, name) {
  if (value === false) return undefined;
  return typeof value === 'string' || Number.isFinite(value) ? String(value) : refuse(name, 'one string');
}

/** @type {Kind} A cursor, removals or rights. */
export function TABLE(value, name) {
  return losesContent(value)
    ? refuse(name, `a plain object, because JSON has no ${classOf(value)}`)
    : value || undefined;
}

/**
 * @param {Record<string, Kind>} kinds The options of a call.
 * @param {any} given
 * @param {string[]} [unused] Further names that are allowed.
 * @returns {Record<string, any>} Without the options that are null or undefined.
 */
export function optionsOf(kinds, given, unused = []) {
  if (!given) return {};
  if (classOf(given) !== 'Object') refuse('options', 'an object');
  for (const name of Object.keys(given)) {
    if (given[name] !== undefined && !unused.includes(name)) checkOptionName(name, Object.keys(kinds));
  }
  const read = Object.entries(kinds).map(([name, kind]) => [
    name,
    (given[name] ?? null) === null ? undefined : kind(given[name], name),
  ]);
  return Object.fromEntries(read.filter(([, value]) => value !== undefined));
}

/**
 * A call that ignored a further argument would do something other than what it asks.
 *
 * @param {string} call
 * @param {unknown[]} surplus
 * @param {string} [takes] The arguments of the call, for the error.
 */
export function refuseSurplus(call, surplus, takes = 'one argument') {
  const isEmpty = (/** @type {any} */ value) => classOf(value) === 'Object' && Object.keys(value).length === 0;
  if (surplus.every((value) => value === undefined || isEmpty(value))) return;
  const names = classOf(surplus[0]) === 'Object' ? Object.keys(surplus[0]) : [];
  throw new TypeError(`${call} takes only ${takes}${names.length > 0 ? `, and no ${names.join(', ')}` : ''}`);
}

/**
 * JSON.stringify(), but it throws a TypeError where that would lose content.
 *
 * @param {object} fields
 * @returns {string}
 */
export const jsonOf = (fields) =>
  JSON.stringify(fields, (_, value) => {
    if (typeof value === 'number' && !Number.isFinite(value))
      throw new TypeError(`JSON has no ${value}: pass null or a finite number`);
    if (losesContent(value))
      throw new TypeError(`JSON has no ${classOf(value)}: pass an array, a plain object or a string`);
    return value;
  });
