/**
 * The `removes` of a publish that removes one stroke.
 * @param {{ origin: string, seq: number }} stroke
 * @returns {Record<string, number[][]>}
 */
export function removesOf({ origin, seq }, { permanently = false } = {}) {
  const keys = permanently ? [origin, `${origin.split('~')[1]}~expunged`] : [origin];
  return Object.fromEntries(keys.map((key) => [key, [[seq, seq]]]));
}
