// Images that a board exports.
import assert from 'node:assert/strict';

/** The whole font has 25 kB. */
const SUBSET_BYTES_MAX = 5_000;

/** Runs in a page. From then on, the files that it saves go to `window.savedFiles`, and no dialog opens. */
export function catchSavedFiles() {
  window.savedFiles = [];
  const createWritable = async () => ({ write: (file) => window.savedFiles.push(file), close() {} });
  window.showSaveFilePicker = async () => ({ createWritable });
  const { createObjectURL } = URL;
  let last;
  URL.createObjectURL = (file) => createObjectURL((last = file));
  HTMLAnchorElement.prototype.click = () => window.savedFiles.push(last);
}

/** Returns the font in an SVG image with a few letters. @param {string} svg */
export function assertFontIsSubset(svg) {
  const font = Buffer.from(/url\(data:font\/woff2;base64,([^)]*)\)/.exec(svg)?.[1] ?? '', 'base64');
  assert.equal(font.toString('ascii', 0, 4), 'wOF2', 'the image contains a font');
  assert.ok(font.length <= SUBSET_BYTES_MAX, `the font has ${font.length} bytes`);
  return font;
}
