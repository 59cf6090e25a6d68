// The drawings that a guest has left at this browser. Their links are still in its history and maybe in other tabs, which look here.
import { recall, remember } from './memory.js';

const LEFT = 'left';
const LIST_MAX = 1_000;

/** @typedef {import('./credential.js').Credential['drawing']} Drawing */

/** A 32-bit FNV-1a hash, because without `auth` the name itself opens the drawing. @param {Drawing} drawing */
function hashOf(drawing) {
  let hash = 0x811c9dc5;
  for (const letter of JSON.stringify(drawing)) hash = Math.imul(hash ^ letter.codePointAt(0), 0x01000193);
  return hash;
}

/**
 * Oldest first. `opened`: by a guest who has not left yet. `hashes`: left. `givenUp`: he has agreed to lose their unsaved changes.
 *
 * @param {'opened' | 'hashes' | 'givenUp'} name
 * @returns {number[]}
 */
const listOf = (name) => [recall(LEFT)[name] ?? []].flat();

/** @param {number[]} hashes */
const bounded = (hashes) => [...new Set(hashes)].slice(-LIST_MAX);

/** @param {object} changes */
const change = (changes) => remember(LEFT, { ...recall(LEFT), ...changes });

/** @param {Drawing} drawing */
export const wasLeft = (drawing) => listOf('hashes').includes(hashOf(drawing));

/** @param {Drawing} drawing */
export const wasGivenUp = (drawing) => listOf('givenUp').includes(hashOf(drawing));

/** @param {Drawing} drawing @param {boolean} isGuest */
export function noteOpened(drawing, isGuest) {
  const hash = hashOf(drawing);
  const others = (/** @type {Parameters<typeof listOf>[0]} */ name) => listOf(name).filter((one) => one !== hash);
  if (isGuest) change({ opened: bounded([...others('opened'), hash]) });
  if (wasLeft(drawing)) change({ hashes: others('hashes'), givenUp: others('givenUp') });
}

/**
 * Marks all that the guest has opened as left, also what he has taken off his list.
 *
 * @param {Drawing[]} listed Entries from before release 1.0.0 are not in `opened`.
 * @param {Drawing[]} givenUp
 */
export function noteLeft(listed, givenUp) {
  const hashes = bounded([...listOf('hashes'), ...listed.map(hashOf), ...listOf('opened')]);
  change({ opened: [], hashes, givenUp: bounded([...listOf('givenUp'), ...givenUp.map(hashOf)]) });
}

/** Tells start pages in other tabs that the guest's entries are removed. */
export const noteForgotten = () => change({ forgottenAt: Date.now() });

/** @param {() => void} listener Is called after noteForgotten() in another tab, or when the Back button shows this page after it. */
export function watchForgotten(listener) {
  let known = recall(LEFT).forgottenAt;
  const check = () => {
    const before = known;
    known = recall(LEFT).forgottenAt;
    if (known !== before) listener();
  };
  for (const type of ['storage', 'pageshow']) addEventListener(type, check);
}
