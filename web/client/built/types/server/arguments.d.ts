/** @param {string} name @param {unknown} value @param {Kind} kind */
export function check(name: string, value: unknown, [expected, accepts]: Kind): void;
/** @param {string} text About an argument that may be the application's own, and so cannot be refused. */
export function warnOnce(text: string): void;
/**
 * @template {object} T
 * @param {string} call
 * @param {T | undefined} options
 * @param {Record<string, Kind>} kinds All options of the call.
 * @param {{resultFields?: string[], writes?: boolean}} [traits] An object with all `resultFields` is an earlier result, as in
 *   `document(room, copy)`, so they are not taken for options. A call that `writes` cannot be undone, so it tolerates less.
 * @returns {Partial<T>} Without the options that are null or undefined.
 */
export function optionsOf<T extends unknown>(call: string, options: T | undefined, kinds: Record<string, Kind>, { resultFields, writes }?: {
    resultFields?: string[];
    writes?: boolean;
}): Partial<T>;
/**
 * Refuses options after the only argument of a call, as in `delete(name, { ifMatch })`.
 *
 * @param {string} call
 * @param {unknown[]} surplus
 */
export function refuseSurplus(call: string, surplus: unknown[]): void;
export const YEAR_10000_MS: number;
export function isObject(value: unknown): boolean;
/** @type {Kind} */
export const TEXT: Kind;
/** @type {Kind} */
export const OBJECT: Kind;
/** @type {Kind} */
export const FLAG: Kind;
/** @type {Kind} */
export const FUNCTION: Kind;
/** @type {Kind} */
export const DURATION: Kind;
/** @type {Kind} */
export const TIMER: Kind;
/**
 * Seconds instead of milliseconds give a time in 1970, and microseconds one after the year 9999.
 *
 * @type {Kind}
 */
export const TIME: Kind;
export function jsonOf(fields: object): string;
/**
 * `convert` is applied to an
 *   option before it is checked.
 */
export type Kind = [expected: string, accepts: (value: any) => boolean, convert?: (value: any) => unknown];
