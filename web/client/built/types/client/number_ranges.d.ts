/**
 * The number of elements at the beginning of a list for which `isBefore` is true. It must be false for all others. Takes logarithmic
 * time.
 *
 * @template T
 * @param {T[]} list
 * @param {(element: T) => boolean} isBefore
 */
export function countWhile<T>(list: T[], isBefore: (element: T) => boolean): number;
/**
 * Splits the field `removes` into as many as the protocol's limit requires. One is the rule.
 *
 * @param {Removes} [removes]
 * @returns {Removes[]}
 */
export function splitRemoves(removes?: Removes): Removes[];
/**
 * Numbers of strokes, for each origin, as ranges with both ends included. The protocol's field `removes` has this form.
 *
 * @typedef {[first: number, last: number][]} Ranges
 * @typedef {Record<string, Ranges>} Removes
 */
export const REMOVES_BYTES_MAX: number;
/** A set of stroke numbers. Lookups take logarithmic time, whatever the number of ranges. */
export class NumberRanges {
    /** @param {Removes} [removes] */
    constructor(removes?: Removes);
    /** @type {Removes} Sorted, and neither overlapping nor adjacent. */
    all: Removes;
    /** @param {{origin: string, seq: number, ts?: number}} stroke */
    has({ origin, seq, ts }: {
        origin: string;
        seq: number;
        ts?: number;
    }): boolean;
    /** @param {Removes} removes Ranges in any order. */
    add(removes: Removes): void;
    #private;
}
/**
 * Numbers of strokes, for each origin, as ranges with both ends included. The protocol's field `removes` has this form.
 */
export type Ranges = [first: number, last: number][];
/**
 * Numbers of strokes, for each origin, as ranges with both ends included. The protocol's field `removes` has this form.
 */
export type Removes = Record<string, Ranges>;
