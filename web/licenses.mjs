import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';

export const MIT = `Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files
(the "Software"), to deal in the Software without restriction, including without limitation the rights to use, copy, modify, merge,
publish, distribute, sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is furnished to do
so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE
FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION
WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`;

/**
 * The npm packages that contain WebAssembly. They come precompiled with the code of others, which the list of bundled files does not show.
 * Each has a list of the npm packages among these. subsettingLicenses() and pdfjsLicenses() have the rest.
 *
 * @type {Record<string, string[]>}
 */
const PRECOMPILED = {
  '@excalidraw/excalidraw': [],
  'image-blob-reduce': ['pica'],
  'pdfjs-dist': [],
  pica: ['glur', 'inherits', 'multimath', 'object-assign', 'webworkify'],
};

/** The first bytes of a WebAssembly module, in Base64. */
const WEB_ASSEMBLY = 'AGFzbQE';

/**
 * The licenses of the npm packages whose files are in a bundle.
 *
 * @param {Iterable<string>} files Paths of bundled files, relative to `folder`.
 * @param {string} folder
 * @param {string[]} others Further licenses, each with its heading.
 * @returns {Promise<string>}
 */
export async function licensesOf(files, folder, others) {
  const packages = new Set();
  for (const file of new Set(files)) {
    const [home, name] = file.match(/^.*node_modules\/((?:@[^/]+\/)?[^/]+)/) ?? [];
    if (!home) continue;
    packages.add(home);
    for (const inner of PRECOMPILED[name] ?? []) packages.add(`node_modules/${inner}`);
    if (!PRECOMPILED[name] && (await hasWebAssembly(path.join(folder, file)))) {
      throw new Error(
        `${file} contains WebAssembly. Add the licenses of its sources, and list ${name} in web/licenses.mjs`,
      );
    }
  }
  const texts = await Promise.all([...packages].sort().map((name) => licenseOf(path.join(folder, name))));
  return [...texts, ...others].join(`\n\n${'-'.repeat(80)}\n\n`);
}

/** @param {string} file */
const hasWebAssembly = async (file) => file.endsWith('.wasm') || (await readFile(file)).includes(WEB_ASSEMBLY);

/**
 * The licenses of the two WebAssembly modules with which Excalidraw cuts the fonts of an exported picture down to its letters.
 *
 * @param {string} folder That of this file.
 */
export async function subsettingLicenses(folder) {
  const mit = (/** @type {string} */ name, /** @type {string} */ holder) =>
    `${name}, in Excalidraw: MIT\n\nCopyright (c) ${holder}\n\n${MIT}`;
  return [
    (await readFile(path.join(folder, 'pages/board/harfbuzz_license.txt'), 'utf8')).trim(),
    mit('harfbuzzjs', '2019 Ebrahim Byagowi'),
    mit('fonteditor-core', '2014 ecomfe'),
    mit('WOFF2', '2013-2017 the WOFF2 Authors, and Google Inc.'),
    mit('Brotli', '2009, 2010, 2013-2015 by the Brotli Authors'),
  ];
}

async function licenseOf(home) {
  const { name, version, license, author, repository } = JSON.parse(
    await readFile(path.join(home, 'package.json'), 'utf8'),
  );
  const file = (await readdir(home)).find((entry) => /^licen[cs]e/i.test(entry));
  const text = file && (await readFile(path.join(home, file), 'utf8')).trim();
  // Some packages name their license only.
  const holder = author?.name ?? author ?? `the authors of ${repository?.url ?? repository ?? name}`;
  if (!text && license !== 'MIT') throw new Error(`${name} has the license ${license}, and no file with its text`);
  return `${name} ${version}: ${license ?? 'see below'}\n\n${text ?? `Copyright (c) ${holder}\n\n${MIT}`}`;
}
