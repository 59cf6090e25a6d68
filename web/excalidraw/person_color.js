/** White letters can be read on each. */
const COLORS = '#c2255c #9c36b5 #6741d9 #3b5bdb #1971c2 #0b7285 #087f5b #2b7a34 #5c740d #a85a00 #c2410c #c92a2a'.split(
  ' ',
);

/**
 * A person's colour on all pages: the one that a token or a program has given, else one that follows from the name. So the history
 * knows it, although strokes have only names.
 *
 * @param {{name?: unknown, color?: unknown}} person
 * @returns {string} `#rrggbb`
 */
export function colorOf({ name, color }) {
  if (typeof color === 'string' && /^#[0-9a-f]{6}$/i.test(color)) return color;
  let hash = 0;
  for (const letter of typeof name === 'string' ? name : '') hash = (hash * 67 + letter.codePointAt(0)) % 65_521;
  return COLORS[hash % COLORS.length];
}
