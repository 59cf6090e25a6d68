// The difference between two strings, found as rsync does: blocks of the old string are looked up in the new one.

const BLOCK = 32;

/** @typedef {(string | [start: number, length: number])[]} Delta The new string in pieces: literals, and ranges of the old string. */

/**
 * The lengths of the common prefix and suffix of two strings. They do not overlap.
 *
 * @param {string} a
 * @param {string} b
 */
export function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let [prefix, suffix] = [0, 0];
  while (prefix < most && a[prefix] === b[prefix]) ++prefix;
  while (prefix + suffix < most && a[a.length - 1 - suffix] === b[b.length - 1 - suffix]) ++suffix;
  return { prefix, suffix };
}

/** @param {string} base @param {string} next @returns {Delta} */
export function deltaOf(base, next) {
  const { prefix, suffix } = commonEnds(base, next);
  const end = next.length - suffix;
  /** @type {Map<string, number>} */
  const blocks = new Map();
  for (let at = prefix; at + BLOCK <= base.length - suffix; at += BLOCK) blocks.set(base.slice(at, at + BLOCK), at);

  /** @type {Delta} */
  const pieces = [[0, prefix]];
  let done = prefix;
  for (let at = prefix; blocks.size > 0 && at + BLOCK <= end; ++at) {
    let from = blocks.get(next.slice(at, at + BLOCK));
    if (from === undefined) continue;
    let length = BLOCK;
    while (at + length < end && base[from + length] === next[at + length]) ++length;
    for (; at > done && base[from - 1] === next[at - 1]; ++length) [from, at] = [from - 1, at - 1];
    pieces.push(next.slice(done, at), [from, length]);
    done = at + length;
    at = done - 1;
  }
  pieces.push(next.slice(done, end), [base.length - suffix, suffix]);
  return pieces.filter((piece) => (typeof piece === 'string' ? piece : piece[1]));
}

/**
 * @param {string} base
 * @param {Delta} delta It is not trusted.
 * @param {number} lengthMax
 * @throws {Error} If it is no delta, or the result would be too long.
 */
export function applyDelta(base, delta, lengthMax) {
  let length = 0;
  const pieces = delta.map((piece) => {
    const text = typeof piece === 'string' ? piece : base.slice(piece[0], piece[0] + piece[1]);
    length += text.length;
    if (length > lengthMax) throw new RangeError('the version is longer than it says');
    return text;
  });
  return pieces.join('');
}
