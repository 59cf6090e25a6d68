/**
 * Stands for the name of a person or a drawing where the browser keeps it after a logout. It is a 64-bit FNV-1a hash, so it hides the
 * name from a reader, but not from somebody who can guess it.
 *
 * @param {string} name
 * @returns {string} Empty for an empty name.
 */
export function pseudonymOf(name) {
  let hash = 0xcbf29ce484222325n;
  for (const letter of `${name}`) hash = BigInt.asUintN(64, (hash ^ BigInt(letter.codePointAt(0))) * 0x100000001b3n);
  return name && hash.toString(36);
}
