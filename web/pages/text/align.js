// Pairs the items of two lists, keeping their order.

/** Bounds the time and memory of one comparison. */
const CELLS_MAX = 2 ** 22;

/** @typedef {[inOld: number, inNew: number]} Pair */

/**
 * The pairs with the largest sum of weights. Of equally good ones, the earliest win.
 *
 * @param {number} rows The length of the old list.
 * @param {number} columns The length of the new list.
 * @param {(i: number, j: number) => number} weightOf A whole number; 0 for items that cannot be paired.
 * @returns {Pair[]}
 */
export function heaviestPairs(rows, columns, weightOf) {
  const width = columns + 1;
  const best = new Uint32Array((rows + 1) * width);
  for (let i = rows - 1; i >= 0; --i)
    for (let j = columns - 1, at = i * width + j; j >= 0; --j, --at)
      best[at] = Math.max(best[at + 1], best[at + width], best[at + width + 1] + weightOf(i, j));
  /** @type {Pair[]} */
  const pairs = [];
  for (let i = 0, j = 0; i < rows && j < columns; ) {
    const [at, weight] = [i * width + j, weightOf(i, j)];
    if (weight > 0 && best[at] === best[at + width + 1] + weight) pairs.push([i++, j++]);
    else if (best[at] === best[at + width]) ++i;
    else ++j;
  }
  return pairs;
}

/**
 * The longest common subsequence, measured in characters, so that empty lines do not displace paragraphs.
 *
 * @param {string[]} a
 * @param {string[]} b
 * @returns {Pair[]}
 */
export function equalPairs(a, b) {
  const ids = new Map([...a, ...b].map((item, id) => [item, id]));
  const [old, next] = [a, b].map((items) => items.map((item) => ids.get(item)));
  /** @type {Pair[]} */
  const pairs = [];
  /** @type {(i: number, iEnd: number, j: number, jEnd: number) => void} */
  const pair = (i, iEnd, j, jEnd) => {
    while (i < iEnd && j < jEnd && old[i] === next[j]) pairs.push([i++, j++]);
    while (i < iEnd && j < jEnd && old[iEnd - 1] === next[jEnd - 1]) pairs.push([--iEnd, --jEnd]);
    if ((iEnd - i) * (jEnd - j) <= CELLS_MAX) {
      const found = heaviestPairs(iEnd - i, jEnd - j, (x, y) => (old[i + x] === next[j + y] ? a[i + x].length : 0));
      for (const [x, y] of found) pairs.push([i + x, j + y]);
      return;
    }
    const middle = middlePair(old.slice(i, iEnd), next.slice(j, jEnd));
    if (!middle) return;
    pair(i, i + middle[0], j, j + middle[1]);
    pair(i + middle[0], iEnd, j + middle[1], jEnd);
  };
  pair(0, a.length, 0, b.length);
  return pairs.sort(([x], [y]) => x - y);
}

/** Where to split long lists. An item's nth occurrences are paired. @param {number[]} a @param {number[]} b @returns {Pair | undefined} */
function middlePair(a, b) {
  const places = new Map(b.map((id) => [id, []]));
  for (let j = b.length - 1; j >= 0; --j) places.get(b[j]).push(j);
  const shared = a.map((id, i) => /** @type {Pair} */ ([i, places.get(id)?.pop()])).filter(([, j]) => j !== undefined);
  return shared[shared.length >> 1];
}
