// The oldest supported browsers, from `browserslist` in package.json, in the forms that the build and the linter need.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import browserslist from 'browserslist';
import { browserslistToTargets, transform } from 'lightningcss';

// The list names fixed versions, so the age of browserslist's data does not matter.
process.env.BROWSERSLIST_IGNORE_OLD_DATA = '1';

export const QUERIES = browserslist.loadConfig({ path: fileURLToPath(import.meta.url) });
const targets = browserslistToTargets(browserslist(QUERIES));

/** The oldest version of each browser, such as `{ios_saf: '16.0'}`. Lightning CSS has one byte for each part of a version. */
export const OLDEST = Object.fromEntries(
  Object.entries(targets).map(([name, version]) => [name, `${version >> 16}.${(version >> 8) & 255}`]),
);

export const ESBUILD_TARGETS = Object.entries(OLDEST).map(([name, version]) => name.replace('_saf', '') + version);

/** Rewrites what esbuild leaves as it is, such as `light-dark()`. @type {import('esbuild').Plugin} */
export const lowerStyles = {
  name: 'lower-styles',
  setup({ onLoad }) {
    onLoad({ filter: /\.css$/ }, async ({ path: filename }) => {
      return { contents: transform({ filename, code: await readFile(filename), targets }).code, loader: 'css' };
    });
  },
};
