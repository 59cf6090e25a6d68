// The versions of a text as strokes: keyframes with the whole content, and deltas from another version. web/README.md has the format.
//
// A version names its base by a hash, as a commit does in Git. So a hostile stroke can add a version, but cannot change one. Yjs updates
// would not do: a forged update with somebody's next clock makes a document ignore all her real ones.
import { Inflate, deflateSync, strFromU8, strToU8 } from 'fflate';
import { fromBase64, toBase64 } from 'lib0/buffer';
import { digest } from 'lib0/hash/sha256';
import { randomClient } from '../../../packages/client/identity.js';
import { applyDelta, deltaOf } from './text_delta.js';

const PART_LENGTH = 60_000; // a stroke has up to 64 KiB
const SIZE_MAX = 2 ** 25;
const PARTS_MAX = 128;
/** Bounds the time for rebuilding one version: the sum of the sizes from its keyframe on, each with STROKE_COST. */
const COST_MAX = 2 ** 27;
const STROKE_COST = 50_000;
const INFLATE_BYTES = 1_024; // at once, so that a decompression bomb is noticed early
const CACHED_MAX = 4;
const NONCE_LENGTH = 6;

/**
 * @typedef {import('../../../packages/history/timeline.js').Stroke} Stroke
 *
 * @typedef {object} Edits What a version's author has done since her last one. Its content also has the changes of others.
 * @property {number} added Characters.
 * @property {number} deleted
 * @property {number} first The index of the first top-level block that she has changed, or -1.
 * @property {number} last
 * @property {boolean} [renamed]
 *
 * @typedef {object} Fields
 * @property {string} delta Its end, if it has `parts`.
 * @property {number} size Neither the content nor the inflated delta is longer.
 * @property {string} hash Of the content. Only read() verifies it.
 * @property {string[]} [parts]
 * @property {string} [base] Missing in a keyframe.
 * @property {string} nonce Gives equal versions different ids.
 * @property {Edits} [edits] Missing if the page has only found this content, and does not know its author.
 *
 * @typedef {Fields & {id: string, stroke: Stroke}} Version
 * @typedef {{id: string, content: string, cost: number}} Base
 */

/** @param {unknown} value */
const hashOf = (value) => toBase64(digest(strToU8(JSON.stringify(value))).subarray(0, 15));
/** @param {unknown} value */
const stringOf = (value) => (typeof value === 'string' ? value : undefined);
/** @param {any} value */
const numberOf = (value) => (Number.isInteger(value) ? Math.min(Math.max(value, 0), SIZE_MAX) : 0);

/** @param {Fields} fields */
const idOf = ({ delta, size, hash, parts, base, nonce }) => hashOf([delta, size, hash, parts, base, nonce]);

/** Whether a stroke belongs to the history. Applications may keep others in the channel. @param {Stroke} stroke */
export const isOfHistory = ({ data }) => data?.version !== undefined || data?.versionPart !== undefined;

/**
 * @param {string} content
 * @param {Base | undefined} base Without it, or if its chain is too long, the version is a keyframe.
 * @param {{edits?: Edits, by?: string}} about
 * @returns {(Base & {strokes: object[], bytes: number, isKeyframe: boolean}) | undefined} `strokes`: their data, in the order in which
 *     to publish them. Undefined if the content is too large.
 */
export function encodeVersion(content, base, { edits, by }) {
  const bytes = strToU8(JSON.stringify(deltaOf(base?.content ?? '', content)));
  const size = Math.max(bytes.length, content.length);
  const cost = (base?.cost ?? 0) + size + STROKE_COST;
  if (size > SIZE_MAX) return undefined;
  if (cost > COST_MAX) return encodeVersion(content, undefined, { edits, by });
  const packed = toBase64(deflateSync(bytes));
  if (packed.length > PARTS_MAX * PART_LENGTH) return undefined;
  const pieces = [];
  for (let at = 0; at < packed.length; at += PART_LENGTH) pieces.push(packed.slice(at, at + PART_LENGTH));
  const delta = pieces.pop();
  const parts = pieces.length > 0 ? pieces.map(hashOf) : undefined;
  const nonce = randomClient().slice(0, NONCE_LENGTH);
  const version = { delta, size, hash: hashOf(content), parts, base: base?.id, nonce, edits };
  const strokes = [...pieces.map((versionPart) => ({ versionPart })), { version, by: edits && by }];
  return { id: idOf(version), content, cost, strokes, bytes: packed.length, isKeyframe: !base };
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
    edits: edits
      ? {
          added: numberOf(edits.added),
          deleted: numberOf(edits.deleted),
          first: edits.first === -1 ? -1 : numberOf(edits.first),
          last: edits.last === -1 ? -1 : numberOf(edits.last),
          renamed: edits.renamed === true,
        }
      : undefined,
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
  /** @type {WeakMap<Stroke, ReturnType<typeof parse>>} */
  #parsed = new WeakMap();
  /** The contents that were rebuilt last, by id. Undefined for an invalid version. @type {Map<string, string | undefined>} */
  #contents = new Map();

  /** @param {readonly Stroke[]} strokes The earliest first. They replace those of the last call. */
  set(strokes) {
    for (const map of [this.#byId, this.#parts, this.#costs]) map.clear();
    for (const stroke of strokes) {
      if (!this.#parsed.has(stroke)) this.#parsed.set(stroke, parse(stroke));
      const found = this.#parsed.get(stroke);
      if (found && 'part' in found) this.#parts.set(found.id, found.part);
      else if (found && 'delta' in found && !this.#byId.has(found.id)) this.#byId.set(found.id, found);
    }
    this.list = [...this.#byId.values()].filter((version) => this.#costOf(version) <= COST_MAX);
  }

  /** @param {Version} version Of the list. @returns {Base | undefined} Undefined if it or one of its bases is invalid. */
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
    return content === undefined ? undefined : { id, content, cost: this.#costs.get(id) };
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
