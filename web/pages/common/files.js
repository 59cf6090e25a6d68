// Files that people save from the pages.
import { element } from './dom.js';

const NAME_BYTES_MAX = 200; // file systems allow 255, with the extension and a browser's " (2)"

/**
 * A file name without its extension, which Windows, macOS and Linux all accept.
 *
 * @param {string} title Cleaned.
 */
export function fileNameOf(title) {
  const allowed = title.replace(/[\\/:*?"<>|\s]+/g, ' ');
  const { read } = new TextEncoder().encodeInto(allowed, new Uint8Array(NAME_BYTES_MAX));
  const name = allowed.slice(0, read).replace(/^[. ]+|[. ]+$/g, '');
  return name.replace(/^(con|prn|aux|nul|com\d|lpt\d)(?=\.|$)/i, '$1_') || 'inkmesh';
}

/** @param {Blob} file @param {string} name */
export function saveFile(file, name) {
  const href = URL.createObjectURL(file);
  element('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
