// "Open a file": the start page leaves the file in IndexedDB, and the page of the new board takes it from there.
import { createStore, del, get, set } from 'idb-keyval';
import { cleanTitle } from '../common/title.js';
import { idOf } from './entries.js';

/** Only the last file is kept. */
const KEY = 'file';
const FILES = createStore('inkmesh-opened', 'files');

/** @typedef {import('./entries.js').Place} Place */

/** @param {File} file @param {Place} place The new board. */
export async function leaveFile(file, place) {
  const bytes = await file.arrayBuffer(); // private windows of Safari cannot store a File
  await set(KEY, { id: idOf(place), name: file.name, bytes }, FILES);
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
  rename(cleanTitle(left.name.replace(/(\.(excalidraw|json|txt|png|svg))+$/i, '')));
  await load(new File([left.bytes], left.name));
}
