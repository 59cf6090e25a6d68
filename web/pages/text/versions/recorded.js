// Reads the versions that pages of release 1.0.0 have recorded as strokes: keyframes with the whole content, and deltas from another
// version. web/README.md has the format. A version names its base by a hash, so a hostile stroke can add a version, but cannot change one.
import { Inflate, strFromU8, strToU8 } from 'fflate';
import { fromBase64, toBase64 } from 'lib0/buffer';
import { digest } from 'lib0/hash/sha256';

const SIZE_MAX = 2 ** 25;
const PARTS_MAX = 128;
/** Bounds the time for rebuilding one version: the sum of the sizes from its keyframe on, each with STROKE_COST. */
const COST_MAX = 2 ** 27;
const STROKE_COST = 50_000;
const INFLATE_BYTES = 1_024; // at once, so that a decompression bomb is noticed early
const CACHED_MAX = 4;

/**
 * @typedef {import('../../../packages/history/timeline.js').Stroke} Stroke
 *
 * @typedef {object} Fields
 * @property {string} delta Its end, if it has `parts`.
 * @property {number} size Neither the content nor the inflated delta is longer.
 * @property {string} hash Of the content. Only read() verifies it.
 * @property {string[]} [parts]
 * @property {string} [base] Missing in a keyframe.
 * @property {string} nonce Gives equal versions different ids.
 * @property {{added: number, deleted: number}} [edits] Missing if the page has only found this content, and does not know its author.
 *
 * @typedef {Fields & {id: string, stroke: Stroke}} Version
 */

/** @param {unknown} value */
const hashOf = (value) => toBase64(digest(strToU8(JSON.stringify(value))).subarray(0, 15));
/** @param {unknown} value */
const stringOf = (value) => (typeof value === 'string' ? value : undefined);
/** @param {any} value */
const numberOf = (value) => (Number.isInteger(value) ? Math.min(Math.max(value, 0), SIZE_MAX) : 0);

/** @param {Fields} fields */
const idOf = ({ delta, size, hash, parts, base, nonce }) => hashOf([delta, size, hash, parts, base, nonce]);

/**
 * @param {string} base
 * @param {(string | [start: number, length: number])[]} delta Literals, and ranges of the base. It is not trusted.
 * @param {number} lengthMax
 * @throws {Error} If it is no delta, or the result would be too long.
 */
function applyDelta(base, delta, lengthMax) {
  let length = 0;
  const pieces = delta.map((piece) => {
    const text = typeof piece === 'string' ? piece : base.slice(piece[0], piece[0] + piece[1]);
    length += text.length;
    if (length > lengthMax) throw new RangeError('the version is longer than it says');
    return text;
  });
  return pieces.join('');
}

/** @param {Stroke} stroke @returns {Version | {id: string, part: string} | undefined} */
function parse(stroke) {
  const { version, versionPart: part } = stroke.data ?? {};
  if (typeof part === 'string') return { id: hashOf(part), part };
  if (typeof version?.delta !== 'string') return undefined;
  const { delta, size, hash, parts, base, nonce, edits } = version;
  const fields = {
    delta,
    size: numberOf(size),
    hash: stringOf(hash),
    parts: Array.isArray(parts) ? parts.slice(0, PARTS_MAX).map(stringOf) : undefined,
    base: stringOf(base),
    nonce: stringOf(nonce),
    edits: edits ? { added: numberOf(edits.added), deleted: numberOf(edits.deleted) } : undefined,
  };
  return { ...fields, id: idOf(fields), stroke };
}

/** @param {Uint8Array} bytes @param {number} size */
function inflate(bytes, size) {
  const result = new Uint8Array(size);
  let length = 0;
  const stream = new Inflate((chunk) => {
    result.set(chunk, length); // throws beyond the size
    length += chunk.length;
  });
  for (let at = 0; at < bytes.length; at += INFLATE_BYTES)
    stream.push(bytes.subarray(at, at + INFLATE_BYTES), at + INFLATE_BYTES >= bytes.length);
  return result.subarray(0, length);
}

/** The versions in a set of strokes. */
export class Versions {
  /** Those whose bases and parts are all here, in the order of their strokes. @type {Version[]} */
  list = [];
  /** @type {Map<string, Version>} */
  #byId = new Map();
  /** @type {Map<string, string>} */
  #parts = new Map();
  /** @type {Map<string, number>} */
  #costs = new Map();
  /** The contents that were rebuilt last, by id. Undefined for an invalid version. @type {Map<string, string | undefined>} */
  #contents = new Map();

  /** @param {readonly Stroke[]} strokes The earliest first. */
  constructor(strokes) {
    for (const found of strokes.map(parse)) {
      if (found && 'part' in found) this.#parts.set(found.id, found.part);
      else if (found && 'delta' in found && !this.#byId.has(found.id)) this.#byId.set(found.id, found);
    }
    this.list = [...this.#byId.values()].filter((version) => this.#costOf(version) <= COST_MAX);
  }

  /** @param {Version} version Of the list. @returns {string | undefined} Its content. Undefined if it or one of its bases is invalid. */
  read(version) {
    const { id } = version;
    const { chain, from } = this.#chainOf(version, this.#contents);
    let content = from === undefined ? '' : this.#contents.get(from);
    if (content === undefined) return undefined;
    try {
      for (const { parts = [], delta, size } of chain) {
        const packed = fromBase64(parts.map((part) => this.#parts.get(part)).join('') + delta);
        content = applyDelta(content, JSON.parse(strFromU8(inflate(packed, size))), size);
      }
      if (chain.length > 0 && hashOf(content) !== version.hash) throw new Error('its hash differs');
    } catch (error) {
      console.warn('inkmesh: a version of the text is invalid:', error);
      content = undefined;
    }
    this.#contents.set(id, content);
    if (this.#contents.size > CACHED_MAX) this.#contents.delete(this.#contents.keys().next().value);
    return content;
  }

  /**
   * The versions that lead to one, the earliest first. They start at its keyframe, or after `from`, which is known or missing.
   *
   * @param {Version} version
   * @param {Map<string, unknown>} known
   */
  #chainOf({ id }, known) {
    const chain = [];
    let from = id;
    for (; this.#byId.has(from) && !known.has(from); from = chain.at(-1).base) chain.push(this.#byId.get(from));
    return { chain: chain.reverse(), from };
  }

  /** Infinity if a base or a part is missing. @param {Version} version */
  #costOf(version) {
    const { chain, from } = this.#chainOf(version, this.#costs);
    let cost = from === undefined ? 0 : (this.#costs.get(from) ?? Infinity);
    for (const { id, size, parts = [] } of chain) {
      cost += parts.every((part) => this.#parts.has(part)) ? size + STROKE_COST : Infinity;
      this.#costs.set(id, cost);
    }
    return cost;
  }
}
