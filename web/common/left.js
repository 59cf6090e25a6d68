// The drawings that a guest has left at this browser. Their links are still in its history and maybe in other tabs, which look here.
import { recall, remember } from './memory.js';

const LEFT = 'left';
const LEFT_MAX = 100;

/** @typedef {import('./credential.js').Credential['drawing']} Drawing */

/** A 32-bit FNV-1a hash, because without `auth` the name itself opens the drawing. @param {Drawing} drawing */
function hashOf(drawing) {
  let hash = 0x811c9dc5;
  for (const letter of JSON.stringify(drawing)) hash = Math.imul(hash ^ letter.codePointAt(0), 0x01000193);
  return hash;
}

/** @returns {number[]} Oldest first. */
const hashes = () => [recall(LEFT).hashes ?? []].flat();

/** @param {Drawing} drawing */
export const wasLeft = (drawing) => hashes().includes(hashOf(drawing));

/** @param {Drawing} drawing @param {boolean} isLeft */
export function noteLeft(drawing, isLeft) {
  if (isLeft === wasLeft(drawing)) return;
  const hash = hashOf(drawing);
  remember(LEFT, { hashes: isLeft ? [...hashes(), hash].slice(-LEFT_MAX) : hashes().filter((one) => one !== hash) });
}
