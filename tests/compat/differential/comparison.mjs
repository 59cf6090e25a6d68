// Chooses variations of a call, and compares what a release and today's code make of them: README.md.
import assert from 'node:assert/strict';
import { inspect, isDeepStrictEqual } from 'node:util';
import { Random } from '../../faults/random.mjs';

const REPORTED_MAX = 30;

function setting(name, fallback) {
  const text = process.env[name] ?? String(fallback);
  assert.match(text, /^\d+$/, `${name} must be a whole number`);
  return Number(text);
}

/**
 * Yields `{seed, choice}`, where `choice` has one value for each part of a call. `parts` lists the values of each part, the usual
 * one first. Seed 0 is the usual call, and then each other value alone. Every further seed is one random combination.
 */
export function* variations(parts, seeds = 3) {
  const usual = Object.fromEntries(Object.entries(parts).map(([part, [value]]) => [part, value]));
  yield { seed: 0, choice: usual };
  for (const [part, [, ...others]] of Object.entries(parts)) {
    for (const value of others) yield { seed: 0, choice: { ...usual, [part]: value } };
  }
  const first = setting('INKMESH_DIFFERENTIAL_SEED', 1);
  const end = first + setting('INKMESH_DIFFERENTIAL_SEEDS', seeds);
  for (let seed = first; seed < end; ++seed) {
    const random = new Random(seed);
    const pick = (values) => (random.next() < 0.3 ? values[0] : random.pick(values));
    yield { seed, choice: Object.fromEntries(Object.entries(parts).map(([part, values]) => [part, pick(values)])) };
  }
}

const shown = (value) => inspect(value, { depth: 8, breakLength: Infinity, compact: true }).slice(0, 1000);

/** Collects the differences of a test, so that one run reports all of them. */
export class Comparison {
  #corrected;
  #unused;
  #differences = [];
  #compared = 0;

  /** `corrected`: [{reason, matches(observation)}], the results of releases that were wrong and have changed. */
  constructor(corrected = []) {
    this.#corrected = corrected;
    this.#unused = new Set(corrected);
  }

  /**
   * `observation`: {release, seed, call, released, today}, and whatever `matches()` needs. `call` is text that repeats the call.
   * `released` and `today` are its outcomes, without times and random ids. An outcome with `error` is a failure, and a call that
   * failed with the release promises nothing.
   */
  add(observation) {
    const { release, seed, call, released, today } = observation;
    if (released.error !== undefined) return;
    ++this.#compared;
    if (isDeepStrictEqual(released, today)) return;
    const reasons = this.#corrected.filter(({ matches }) => matches(observation));
    for (const entry of reasons) this.#unused.delete(entry);
    if (reasons.length === 0) this.#differences.push(`seed ${seed}: ${call}\n    ${release}: ${shown(released)}\n    today: ${shown(today)}`);
  }

  /** Fails for each difference without a reason, and each reason without a difference. Returns the number of compared calls. */
  finish() {
    const omitted = this.#differences.length - REPORTED_MAX;
    const problems = [
      ...this.#differences.slice(0, REPORTED_MAX),
      ...(omitted > 0 ? [`and ${omitted} more of ${this.#compared} calls`] : []),
      ...[...this.#unused].map(({ reason }) => `no call matches this corrected result, so remove it or add the call: ${reason}`),
      ...(this.#compared === 0 ? ['no call succeeded with a release'] : []),
    ];
    if (problems.length > 0) assert.fail(problems.join('\n'));
    return this.#compared;
  }
}
