/** Around the colour wheel. White letters can be read on each. */
const COLORS = '#c2255c #9c36b5 #6741d9 #3b5bdb #1971c2 #0b7285 #087f5b #2b7a34 #5c740d #a85a00 #c2410c #c92a2a'.split(
  ' ',
);
/** Other shades of the same hues, only for people who have signed in. */
const RESERVED =
  '#a3386b #843f9c #5b4bb0 #3f56ad #2a6496 #256b73 #2a6e57 #3f6e3a #62692a #8a5f24 #9e4f2c #a33d3d'.split(' ');

/** @param {unknown} text */
function hashOf(text) {
  let hash = 0;
  for (const letter of typeof text === 'string' ? text : '') hash = (hash * 67 + letter.codePointAt(0)) % 65_521;
  return hash;
}

/**
 * A person's colour on all pages: the one that a token or a program has given, else one that follows from name and user. So the history
 * knows it, although strokes have no colours. No guest gets a colour that is derived for a user, and a guest of the same name is at least
 * a third of the colour wheel away.
 *
 * @param {{name?: unknown, color?: unknown, user?: unknown}} person `user` must come from a node.
 * @returns {string} `#rrggbb`
 */
export function colorOf({ name, color, user }) {
  const isGiven = typeof color === 'string' && /^#[0-9a-f]{6}$/i.test(color);
  if (isGiven && (user || !RESERVED.includes(color.toLowerCase()))) return color;
  if (!user) return COLORS[hashOf(name) % COLORS.length];
  return RESERVED[(hashOf(name) + 4 + (hashOf(user) % 5)) % RESERVED.length];
}

/**
 * Colours that tell up to twelve people apart. Each keeps that of colorOf(), unless somebody before has a similar one. People
 * without a name choose last, because no other page shows them in a colour.
 *
 * @param {Parameters<typeof colorOf>[0][]} people
 */
export function distinctColors(people) {
  const taken = new Set();
  /** @type {string[]} */
  const colors = [];
  const rankOf = (/** @type {number} */ at) => Number(!people[at].name && !people[at].user);
  for (const [i, at] of [...people.keys()].sort((a, b) => rankOf(a) - rankOf(b)).entries()) {
    const person = people[at];
    if (i % COLORS.length === 0) taken.clear();
    const palette = person.user ? RESERVED : COLORS;
    const own = colorOf(person);
    // Steps of 5 visit all twelve hues, and lead far from the taken one.
    const others = palette.map((_, step) => palette.at((palette.indexOf(own) + 5 * step) % palette.length));
    const hueOf = (/** @type {string} */ color, by = 0) =>
      palette.includes(color) ? COLORS.at((palette.indexOf(color) + by) % COLORS.length) : color;
    const freeOf = (/** @type {number[]} */ near) =>
      [own, ...others].find((color) => near.every((by) => !taken.has(hueOf(color, by))));
    const color = freeOf([-1, 0, 1]) ?? freeOf([0]);
    taken.add(hueOf(color));
    colors[at] = color;
  }
  return colors;
}
