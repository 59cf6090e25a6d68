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
 * The licenses of the npm packages whose files are in a bundle.
 *
 * @param {Iterable<string>} files Paths of bundled files, relative to `folder`.
 * @param {string} folder
 * @param {string[]} others Further licenses, each with its heading.
 * @returns {Promise<string>}
 */
export async function licensesOf(files, folder, others) {
  const packages = new Set([...files].map((file) => file.match(/^.*node_modules\/(?:@[^/]+\/)?[^/]+/)?.[0]));
  packages.delete(undefined);
  const texts = await Promise.all([...packages].sort().map((name) => licenseOf(path.join(folder, name))));
  return [...texts, ...others].join(`\n\n${'-'.repeat(80)}\n\n`);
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
