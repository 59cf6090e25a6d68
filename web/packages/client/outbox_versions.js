import { NumberRanges } from './number_ranges.js';
import { isUnwanted } from './outbox_entry.js';

/**
 * @typedef {import('./outbox_entry.js').Waiting} Waiting
 * @typedef {import('./number_ranges.js').Removes} Removes
 */

/** Makes sure that each stored copy of a replaced or cancelled publish is removed: by its successor, or else after it. */
export class OutboxVersions {
  #store;
  #add;

  /**
   * @param {(entry: Waiting) => void} store Is called after each change of an entry.
   * @param {(channel: string, removal: {removes: Removes, after?: number}) => void} add Publishes a removal.
   */
  constructor(store, add) {
    this.#store = store;
    this.#add = add;
  }

  /**
   * A node has stored a publish. After a failover, it can have a second number.
   *
   * @param {Waiting} entry
   * @param {Waiting['copies'][number]} copy
   */
  numbered(entry, { origin, seq, node }) {
    const known = entry.copies.find((copy) => copy.origin === origin && copy.seq === seq);
    if (known?.node !== node) entry.copies.push({ origin, seq, node, isRemoved: known?.isRemoved });
    if (!known) this.removeCopies(entry);
  }

  /** Does nothing if the publish is wanted. @param {Waiting} entry */
  removeCopies(entry) {
    const { next } = entry;
    for (const copy of isUnwanted(entry) ? entry.copies : []) {
      if (copy.isRemoved) continue;
      copy.isRemoved = true;
      const removes = numberOf(copy);
      if (new NumberRanges(next?.removes).has(copy) || this.#amend(next, removes)) continue;
      this.#add(entry.channel, { removes, after: next?.op });
    }
  }

  /**
   * Skips a publish that no node has stored. Its successor takes over its work. Without one, its predecessor is wanted again.
   *
   * @param {Waiting} entry
   * @param {() => void} remove Takes it out of the outbox.
   */
  skip(entry, remove) {
    const { previous, next } = entry;
    if (next) next.previous = previous;
    if (next) this.#amend(next, entry.removes);
    if (previous) previous.next = next;
    remove();
    if (!previous || next) return;
    for (const copy of previous.copies) copy.isRemoved = false;
    this.removeCopies(previous);
  }

  /**
   * Adds to what a publish removes.
   *
   * @param {Waiting | undefined} entry
   * @param {Removes | undefined} removes
   * @returns {boolean} False if it is too late: a repeated publish must be the same.
   */
  #amend(entry, removes) {
    if (!entry || entry.sent > (entry.lacksNumber ? 1 : 0)) return false;
    entry.removes = joinRemoves(entry.removes, removes);
    this.#store(entry);
    return true;
  }
}

/** @param {Waiting | undefined} previous @param {Waiting} next */
export function link(previous, next) {
  if (!previous) return;
  previous.next = next;
  next.previous = previous;
  next.chain = previous.chain ?? previous.op;
}

/** A replaced version that no node has. While the owner of its successor is a guess, it may be another person's last one. */
export const isSpare = (/** @type {Waiting} */ { sent, isGuess, next, step }) =>
  !sent && next && (isGuess || !next.isGuess) && (!step || (step.isReplaced && !step.isBegun));

/** All that several `removes` name. Undefined if that is nothing. @param {...(Removes | undefined)} parts */
export function joinRemoves(...parts) {
  const numbers = new NumberRanges();
  for (const part of parts) numbers.add(part);
  return Object.keys(numbers.all).length ? numbers.all : undefined;
}

/** @param {{origin: string, seq: number}} stroke @returns {Removes} */
export const numberOf = ({ origin, seq }) => ({ [origin]: [[seq, seq]] });
