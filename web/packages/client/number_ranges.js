/**
 * Numbers of strokes, for each origin, as ranges with both ends included. The protocol's field `removes` has this form.
 *
 * @typedef {[first: number, last: number][]} Ranges
 * @typedef {Record<string, Ranges>} Removes
 */

export const REMOVES_BYTES_MAX = 48 * 1024; // of one publish, as JSON
const PART_RANGES = 450; // so many fit into one publish, even if each has another origin of 64 characters
const FEW_RANGES = 8;
const UNPROVEN = /^(\w{8})-(\d+)[eo]?~unproven$/; // lists the strokes of an epoch, but only those up to a time

/** A set of stroke numbers. Lookups take logarithmic time, whatever the number of ranges. */
export class NumberRanges {
  /** @type {Removes} Sorted, and neither overlapping nor adjacent. */
  all = {};
  /** @type {Map<string, Map<string, number>>} By epoch: its unproven names, and their times. */
  #unproven = new Map();

  /** @param {Removes} [removes] */
  constructor(removes = {}) {
    this.add(removes);
  }

  /** @param {{origin: string, seq: number, ts?: number}} stroke */
  has({ origin, seq, ts }) {
    for (const [name, latest] of this.#unproven.get(origin?.slice(-8)) ?? [])
      if (ts <= latest && this.has({ origin: name, seq })) return true;
    const ranges = this.all[origin] ?? [];
    return ranges[countWhile(ranges, ([, last]) => last < seq)]?.[0] <= seq;
  }

  /** @param {Removes} removes Ranges in any order. */
  add(removes) {
    for (const origin in removes) {
      const ranges = (this.all[origin] ??= []);
      const more = removes[origin];
      // Most removals have one range, which only concerns its neighbours.
      if (more.length > FEW_RANGES) this.all[origin] = joined([...ranges, ...more]);
      else
        for (const range of more) {
          const from = countWhile(ranges, ([, last]) => last < range[0] - 1);
          const to = countWhile(ranges, ([first]) => first <= range[1] + 1);
          ranges.splice(from, to - from, ...joined([...ranges.slice(from, to), range]));
        }
      const [, epoch, latest] = UNPROVEN.exec(origin) ?? [];
      if (epoch) this.#unproven.set(epoch, (this.#unproven.get(epoch) ?? new Map()).set(origin, +latest));
    }
  }
}

/**
 * The number of elements at the beginning of a list for which `isBefore` is true. It must be false for all others. Takes logarithmic
 * time.
 *
 * @template T
 * @param {T[]} list
 * @param {(element: T) => boolean} isBefore
 */
export function countWhile(list, isBefore) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(list[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * The same numbers in as few ranges as possible, sorted.
 *
 * @param {Ranges} ranges
 * @returns {Ranges}
 */
function joined(ranges) {
  const result = [];
  let last;
  for (const range of ranges.sort((a, b) => a[0] - b[0])) {
    if (last && range[0] <= last[1] + 1) last[1] = Math.max(last[1], range[1]);
    else result.push((last = [...range]));
  }
  return result;
}

/**
 * Splits the field `removes` into as many as the protocol's limit requires. One is the rule.
 *
 * @param {Removes} [removes]
 * @returns {Removes[]}
 */
export function splitRemoves(removes = {}) {
  const all = Object.keys(removes).flatMap((origin) => joined(removes[origin]).map((range) => [origin, range]));
  const parts = [];
  while (all.length > 0) {
    const part = {};
    for (const [origin, range] of all.splice(0, PART_RANGES)) (part[origin] ??= []).push(range);
    parts.push(part);
  }
  return parts;
}
