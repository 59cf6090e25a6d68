// An option is understood or refused, as the fields of a request are. Errors never show a value, which may be a misplaced secret.
// The script's size has a budget, so this checks only flags, and the values that a node of 1.0.0 would misread. Nodes refuse the others.

/** The options of InkmeshClient. */
export const CLIENT_OPTIONS =
  'urls discover stay client name color token WebSocket fetch fallback storage dataBytesMax clock';
/** The options of client.open(). */
export const EDITOR_OPTIONS = 'presence prepare restore';

/**
 * Throws a TypeError for an unknown option, with a known name that is near, or else with all. Names that begin with `x_`, `x-` or `_`
 * are free.
 *
 * @param {string} name
 * @param {string[]} known
 */
export function checkOptionName(name, known) {
  /** The number of letters that only one of the two names has. @param {string} other */
  const distance = (other) =>
    [...(name + other)].filter((letter) => name.includes(letter) !== other.includes(letter)).length;
  if (known.includes(name) || /^(x[_-]|_)/.test(name)) return;
  // The distance ignores the order of the letters, so the first one must agree.
  const [nearest] = known
    .filter((other) => /^(.)\1/i.test(name[0] + other[0]) && distance(other) < name.length / 2)
    .sort((a, b) => distance(a) - distance(b));
  throw new TypeError(`unknown option ${name}, ${nearest ? `nearest: ${nearest}` : `known: ${known.join(' ')}`}`);
}

/**
 * Throws a TypeError for an unknown option, for a flag such as `'false'`, and for an impossible `last` or `since`.
 *
 * @param {Record<string, any>} options
 * @param {string} known With a space between them.
 */
export function checkOptions(options, known) {
  for (const name in options) {
    checkOptionName(name, known.split(' '));
    if (/^(replace|removed|live|presence|stay|fallback|sameStep)$/.test(name) && options[name] && +options[name] !== 1)
      throw new TypeError(`${name} must be true or false`);
  }
  const { last = 0, since = 0 } = options;
  if (last !== last >>> 0 || last > 1e4) throw new TypeError('last must be 0 to 10000');
  // These are the seconds and milliseconds of our time.
  if (since >= 1e9 && since < 1e14) throw new TypeError('since must be microseconds');
}
