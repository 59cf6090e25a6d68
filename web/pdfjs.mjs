// PDF.js and its data. The board loads them by their addresses, so no bundle, no offline copy and no page as one file has them.
import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { MIT } from './licenses.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const PACKAGE = path.join(here, 'node_modules/pdfjs-dist');

/** By folder, the data that PDF.js asks for. */
const DATA = {
  // The encodings of Chinese, Japanese and Korean. The PDF standard does not predefine those for UTF-8 and UTF-32.
  cmaps: /^(?!.*UTF(8|32)).*\.bcmap$/,
  // For the other standard fonts, it takes those of the system.
  standard_fonts: /^Foxit(Symbol|Dingbats)\.pfb$/,
};

/**
 * @param {import('esbuild').BuildOptions} options Those of all scripts.
 * @returns {Promise<{folder: string, files: Map<string, Uint8Array>, inputs: string[]}>} `folder` has a hash of all files in its name.
 *     `inputs`: the paths of the bundled sources.
 */
export async function bundlePdfjs(options) {
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: { pdf: 'pdfjs-dist/legacy/build/pdf.mjs', worker: 'pages/board/pdf/worker.js' },
    minify: true,
    metafile: true,
    outdir: here,
    write: false,
  });
  const files = new Map(outputFiles.map((file) => [path.basename(file.path), file.contents]));
  for (const [folder, wanted] of Object.entries(DATA)) {
    const names = (await readdir(path.join(PACKAGE, folder))).filter((name) => wanted.test(name));
    for (const name of names.sort()) files.set(name, await readFile(path.join(PACKAGE, folder, name)));
  }
  const hash = createHash('sha256');
  for (const [name, bytes] of files) hash.update(name).update(bytes);
  return { folder: `assets/pdfjs-${hash.digest('hex').slice(0, 8)}/`, files, inputs: Object.keys(metafile.inputs) };
}

/** The licenses of what PDF.js has from others. */
export async function pdfjsLicenses() {
  const read = async (/** @type {string} */ file) => (await readFile(path.resolve(PACKAGE, file), 'utf8')).trim();
  return [
    `The character maps of PDF.js\n\n${await read('cmaps/LICENSE')}`,
    `The fonts FoxitSymbol and FoxitDingbats of PDF.js\n\n${await read('standard_fonts/LICENSE_FOXIT')}`,
    `core-js, in PDF.js: MIT\n\nCopyright (c) 2014-2024 Denis Pushkarev\n\n${MIT}`,
    await read(path.join(here, 'pages/board/pdf/openjpeg_license.txt')),
  ];
}
