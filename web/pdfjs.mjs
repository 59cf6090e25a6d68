// PDF.js and its data. Pages load them by their addresses, so no bundle, no offline copy and no page as one file has them.
import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { MIT } from './licenses.mjs';
import { LOSSES } from './pages/common/pdf/losses.js';

const here = path.dirname(fileURLToPath(import.meta.url));
const PACKAGE = path.join(here, 'node_modules/pdfjs-dist');

/** @param {string} file */
const read = async (file) => (await readFile(path.join(PACKAGE, file), 'utf8')).trim();

/** By folder, the data that PDF.js asks for. */
const DATA = {
  // The encodings of Chinese, Japanese and Korean. The PDF standard does not predefine those for UTF-8 and UTF-32.
  cmaps: /^(?!.*UTF(8|32)).*\.bcmap$/,
  // For the other standard fonts, it takes those of the system. Its Liberation fonts are under the GPL.
  standard_fonts: /^Foxit(Symbol|Dingbats)\.pfb$/,
  iccs: /\.icc$/,
  // Image decoders, also for browsers with WebAssembly turned off, and colour management. QuickJS would run a PDF's scripts.
  wasm: /^(jbig2|openjpeg|qcms)/,
};

/**
 * @param {import('esbuild').BuildOptions} options Those of all scripts.
 * @returns {Promise<{folder: string, files: Map<string, Uint8Array>, inputs: string[]}>} `folder` has a hash of all files in its name.
 *     `inputs`: the paths of the bundled sources.
 */
export async function bundlePdfjs(options) {
  const worker = await read('legacy/build/pdf.worker.mjs');
  const outdated = LOSSES.find((warning) => !worker.includes(warning));
  if (outdated) throw new Error(`PDF.js no longer warns with "${outdated}": adapt pages/common/pdf/losses.js`);
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: { pdf: 'pdfjs-dist/legacy/build/pdf.mjs', worker: 'pages/common/pdf/worker.js' },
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
  const ofModule = async (/** @type {string} */ name) => {
    const texts = ['', 'PDFJS_'].map((part) => read(`wasm/LICENSE_${part}${name.toUpperCase()}`));
    return [`${name}, in PDF.js`, ...(await Promise.all(texts))].join('\n\n');
  };
  return [
    `The character maps of PDF.js\n\n${await read('cmaps/LICENSE')}`,
    `The fonts FoxitSymbol and FoxitDingbats of PDF.js\n\n${await read('standard_fonts/LICENSE_FOXIT')}`,
    `The CMYK colour profile of PDF.js\n\n${await read('iccs/LICENSE')}`,
    `core-js, in PDF.js: MIT\n\nCopyright (c) 2013-2025 Denis Pushkarev, 2025-2026 CoreJS Company\n\n${MIT}`,
    `Brotli, in PDF.js: MIT\n\nCopyright 2017 Google Inc.\n\n${MIT}`,
    ...(await Promise.all(['JBIG2', 'OpenJPEG', 'qcms'].map(ofModule))),
  ];
}
