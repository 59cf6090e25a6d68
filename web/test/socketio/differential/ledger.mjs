import { inspect, isDeepStrictEqual } from 'node:util';

const show = (value) => inspect(value, { depth: 5, breakLength: Infinity, compact: true, maxStringLength: 40 });

/** A failure of a script. Shrinking keeps its `kind`. */
export class Difference extends Error {
  constructor(kind, detail) {
    super(`${kind}: ${detail}`);
    this.kind = kind;
  }
}

export function compare(kind, expected, actual) {
  if (!isDeepStrictEqual(expected, actual))
    throw new Difference(kind, `one server has ${show(expected)}, but several have ${show(actual)}`);
}

/** Matches what arrives in both worlds, sequence by sequence. */
export class Ledger {
  #open = new Map();

  add(world, sequence, entry) {
    if (!this.#open.has(sequence)) this.#open.set(sequence, { expected: [], actual: [] });
    this.#open.get(sequence)[world.isReference ? 'expected' : 'actual'].push(entry);
  }

  /** Throws if entries differ. Returns the first one that only one world has, as a Difference's arguments. */
  unmatched() {
    for (const [sequence, { expected, actual }] of this.#open) {
      while (expected.length > 0 && actual.length > 0)
        compare('wrong event', { [sequence]: expected.shift() }, { [sequence]: actual.shift() });
      if (expected.length > 0) return ['lost event', `${sequence}, step ${expected[0].step}`];
      if (actual.length > 0) return ['extra event', `${sequence}, step ${actual[0].step}`];
      this.#open.delete(sequence);
    }
    return undefined;
  }
}
