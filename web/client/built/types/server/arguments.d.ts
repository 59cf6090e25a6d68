/** @param {string} text */
export function warnOnce(text: string): void;
/** @param {string} name @param {string} expected @returns {never} */
export function refuse(name: string, expected: string): never;
export function FLAG(value: any, name: string): any;
export function FUNCTION(value: any, name: string): any;
export function DURATION(value: any, name: string): any;
export function TIMER(value: any, name: string): any;
export function TIME(value: any, name: string): any;
export function COUNT(value: any, name: string): any;
export function NAME(value: any, name: string): any;
export function TABLE(value: any, name: string): any;
/**
 * Programs pass their own records as options, and `map()` passes an index. So what the rules do not list is ignored.
 *
 * @param {Rules} rules
 * @param {any} given
 * @returns {Record<string, any>} Without the options that are null or undefined.
 */
export function optionsOf(rules: Rules, given: any): Record<string, any>;
export const YEAR_10000_MS: number;
export function isBytes(value: unknown): value is Uint8Array;
export function isOn(value: unknown): boolean;
/** @type {Kind} The node checks it, or nothing needs to. */
export const ANY: Kind;
export function camelCase(name: string): string;
export function jsonOf(fields: object): string;
/**
 * Returns what a value means, or undefined for the default. It may throw.
 */
export type Kind = (value: any, name: string) => any;
/**
 * What a call makes of the fields of its options. The lists also match in snake case.
 */
export type Rules = {
    call: string;
    options?: Record<string, Kind>;
    /**
     * Records have such fields too. So they count only if all fields are listed here.
     */
    ambiguousOptions?: Record<string, Kind>;
    /**
     * The call would not do what these ask for.
     */
    refused?: string[];
    /**
     * The same, but records have such fields too. So they are refused only if all fields are listed here.
     */
    ambiguous?: string[];
    /**
     * The result is right without them. They cause a warning, also only if all fields are listed here.
     */
    ignored?: string[];
};
