// Where the person last looked in each board, pad and text. It is in localStorage, which a closing page can still write.
import { idOf } from './entries.js';
import { recall, remember } from './memory.js';

const VIEWS_MAX = 200;
let isStopped = false;

/**
 * @typedef {import('./entries.js').Place} Place
 * @typedef {{x: number, y: number, scale: number}} View In the units of its editor.
 */

/** @param {Place} place @returns {View | undefined} */
export function lastView(place) {
  const { x, y, scale } = recall('views')[idOf(place)] ?? {};
  return [x, y, scale].every(Number.isFinite) && scale > 0 ? { x, y, scale } : undefined;
}

/** @param {Place} place @param {View | undefined} view Undefined removes it. */
export function setLastView(place, view) {
  if (view && isStopped) return;
  const others = Object.entries(recall('views')).filter(([id]) => id !== idOf(place));
  remember('views', { ...Object.fromEntries(others.slice(1 - VIEWS_MAX)), [idOf(place)]: view });
}

/** This page stores no more views. Editors store them with a delay, which may end after the drawing is forgotten. */
export function stopKeepingViews() {
  isStopped = true;
}
