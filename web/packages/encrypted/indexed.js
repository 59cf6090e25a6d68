// Data that names so many files that it cannot hold each name twice: once encrypted, and once in `files`. The encrypted text then has
// indices into `files`. A name costs 67 bytes there and saves at least 80 here, so any number of files fits.

/** @typedef {import('./sealer.js').Purpose} Purpose */
/** @typedef {import('./sealer.js').Sealed} Sealed */
/** @typedef {import('./sealer.js').Sealer} Sealer */

/** Stands before and after an index. JSON.stringify() always escapes this character. */
const MARK = '\0';

/**
 * The list is authenticated with the message, because otherwise a node could swap images.
 *
 * @param {Purpose} purpose
 * @param {unknown} files
 * @returns {Purpose}
 */
const withFiles = (purpose, files) => `${purpose} ${JSON.stringify(files)}`;

/**
 * @param {Sealer} sealer
 * @param {Purpose} purpose
 * @param {string} json
 * @param {string[]} files
 * @returns {Promise<Sealed>}
 */
export async function sealIndexed(sealer, purpose, json, files) {
  const indices = new Map(files.map((name, index) => [`"${name}"`, MARK + index + MARK]));
  const text = json.replace(/"[0-9a-f]{64}"/g, (quoted) => indices.get(quoted) ?? quoted);
  return { sealed: await sealer.sealText(withFiles(purpose, files), text), files, indexed: true };
}

/**
 * @param {Sealer} sealer
 * @param {Purpose} purpose
 * @param {Sealed} data
 * @returns {Promise<string | undefined>} The JSON, or undefined if it cannot be read.
 */
export async function openIndexed(sealer, purpose, { sealed, files }) {
  if (!Array.isArray(files)) return undefined;
  const text = await sealer.openText(withFiles(purpose, files), sealed);
  return text
    ?.split(MARK)
    .map((part, at) => (at % 2 ? JSON.stringify(files[Number(part)]) : part))
    .join('');
}
