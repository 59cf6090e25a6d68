// node keep_release.mjs FOLDER
//
// Keeps the files of a release for the next one: while nodes are upgraded, and afterwards, people have pages of the release before
// open, and ask new nodes for the files of these pages. FOLDER is that of build.mjs, such as build/release/web/files. Run it after
// each release, and commit the folder `released`.
import { existsSync } from 'node:fs';
import { mkdir, readFile, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';

const KEPT = path.join(path.dirname(fileURLToPath(import.meta.url)), 'released');
const PACKED = '.br';
/** These are small without it. */
const COMPRESSED = /\.(woff2|tgz)$/;
/** The end of the name of a package that was released with a hash in its version. */
const MARKED = /-dev-[0-9a-f]{8}\.tgz$/;
/** 2 MB that keep their addresses until PDF.js changes. Then a page that is still open offers to reload before it takes a PDF. */
const PDFJS = /^assets\/pdfjs-\w+\//;

/** The paths of all files below a folder, relative to it. */
export async function filesBelow(folder) {
  const entries = await readdir(folder, { withFileTypes: true, recursive: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(folder, path.join(entry.parentPath ?? entry.path, entry.name)));
}

/**
 * The files of a build without those that it has only for the release before. Files that have not changed belong to both releases:
 * the build's pages or links lead to them.
 *
 * @param {string} folder
 * @returns {Promise<string[]>}
 */
async function ownFiles(folder) {
  const files = await filesBelow(folder);
  const links = (await readdir(folder, { withFileTypes: true })).filter((entry) => entry.isSymbolicLink());
  const linked = await Promise.all(links.map(({ name }) => readlink(path.join(folder, name))));
  const wasKept = (file) => ['', PACKED].some((end) => existsSync(path.join(KEPT, file + end)));
  const own = new Set(files.filter((file) => linked.includes(file) || !wasKept(file)));
  for (const file of own) {
    if (COMPRESSED.test(file)) continue;
    const text = await readFile(path.join(folder, file), 'utf8');
    for (const other of files) if (!own.has(other) && text.includes(path.basename(other))) own.add(other);
  }
  return [...own];
}

async function keep(folder) {
  const files = await ownFiles(folder);
  await rm(KEPT, { recursive: true, force: true });
  // The other files have the same names in each release. These have a hash or a version in their names.
  for (const file of files.filter((name) => /^assets\/|\.tgz$/.test(name) && !PDFJS.test(name))) {
    const target = path.join(KEPT, file);
    const bytes = await readFile(path.join(folder, file));
    await mkdir(path.dirname(target), { recursive: true });
    if (COMPRESSED.test(file)) await writeFile(target, bytes);
    else await writeFile(target + PACKED, brotliCompressSync(bytes));
  }
}

/** @param {NodeJS.ErrnoException} error */
function unlessExists(error) {
  if (error.code !== 'EEXIST') throw error;
}

/** Adds the files of the release before to a folder of build.mjs, except those that are there. */
export async function addReleased(folder) {
  for (const file of await filesBelow(KEPT)) {
    const isPacked = file.endsWith(PACKED);
    const target = path.join(folder, isPacked ? file.slice(0, -PACKED.length) : file);
    const bytes = await readFile(path.join(KEPT, file));
    await mkdir(path.dirname(target), { recursive: true });
    await writeFile(target, isPacked ? brotliDecompressSync(bytes) : bytes, { flag: 'wx' }).catch(unlessExists);
    // The release's nodes have answered the plain version with this file, so lock files have its hash.
    if (MARKED.test(file)) await symlink(file, path.join(folder, file.replace(MARKED, '.tgz'))).catch(unlessExists);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [folder] = process.argv.slice(2);
  if (!folder) {
    console.error('usage: node keep_release.mjs FOLDER');
    process.exit(2);
  }
  await keep(path.resolve(folder));
}
