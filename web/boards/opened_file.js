// "Open a file": the start page leaves the file in IndexedDB, and the page of the new board takes it from there.
import { createStore, del, get, set } from 'idb-keyval';
import { cleanTitle } from '../common/title.js';
import { idOf } from './entries.js';

const FILE_BYTES_MAX = 100 * 2 ** 20;
/** Only the last file is kept. */
const KEY = 'file';
const FILES = createStore('inkmesh-opened', 'files');

/** @typedef {import('./entries.js').Place} Place */

/** @param {string} text */
function isDrawing(text) {
  try {
    const { type, elements } = JSON.parse(text);
    return type === 'excalidraw' && Array.isArray(elements);
  } catch {
    return false;
  }
}

/**
 * @param {File} file
 * @param {Place} place The new board.
 * @throws {Error} It is no drawing, so no board should be created.
 */
export async function leaveFile(file, place) {
  if (file.size > FILE_BYTES_MAX) throw new Error(`it has more than ${FILE_BYTES_MAX / 2 ** 20} MiB`);
  const text = await file.text(); // private windows of Safari cannot store a File
  if (!isDrawing(text)) throw new Error('it is cut off, or is not an .excalidraw file');
  await set(KEY, { id: idOf(place), name: file.name, text }, FILES);
}

export const dropFile = () => del(KEY, FILES);

/**
 * Does nothing unless a file waits for this board.
 *
 * @param {Place} place
 * @param {(file: File) => Promise<unknown>} load Adds the file's drawing to the board.
 * @param {(title: string) => void} rename
 */
export async function receiveFile(place, load, rename) {
  const left = await (async () => get(KEY, FILES))().catch(() => undefined); // without storage, no file can wait
  if (left?.id !== idOf(place)) return;
  await dropFile(); // a reload must not add it again
  rename(cleanTitle(left.name.replace(/(\.(excalidraw|json|txt))+$/i, '')));
  await load(new File([left.text], 'drawing.excalidraw', { type: 'application/json' }));
}
