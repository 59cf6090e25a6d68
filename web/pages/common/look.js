// How a person appears to others, on all boards of this browser.
import { colorOf } from '../../packages/excalidraw/person_color.js';
import { recall, remember } from './memory.js';

export { colorOf };

const FIRST = [
  'Amber',
  'Brave',
  'Calm',
  'Clever',
  'Coral',
  'Gentle',
  'Golden',
  'Happy',
  'Jade',
  'Lucky',
  'Mellow',
  'Swift',
];
const SECOND = ['Badger', 'Crane', 'Deer', 'Falcon', 'Fox', 'Heron', 'Lynx', 'Otter', 'Owl', 'Panda', 'Robin', 'Seal'];

const oneOf = (list) => list[Math.floor(Math.random() * list.length)];

/**
 * The person's name and colour. A token's come first, then those of the last visit, then new ones.
 *
 * @param {{sub?: string, name?: string, color?: string}} claims
 * @returns {{name: string, color: string}}
 */
export function ownLook(claims) {
  const { name } = recall('look');
  return renameSelf(typeof name === 'string' ? name : '', claims);
}

/** Remembers a name, or a new one if it is empty. @returns As ownLook(). */
export function renameSelf(wanted, claims) {
  const own = cleanName(wanted) || `${oneOf(FIRST)} ${oneOf(SECOND)}`;
  remember('look', { name: own });
  const name = typeof claims.name === 'string' && cleanName(claims.name) ? claims.name : own;
  return { name: cleanName(name), color: colorOf({ name, color: claims.color, user: claims.sub }) };
}

export const forgetName = () => remember('look', {});

const MADE_UP = new Set(FIRST.flatMap((first) => SECOND.map((second) => `${first} ${second}`)));

/** Whether a name is one that renameSelf() gives to people who have chosen none. @param {string} name */
export const isMadeUp = (name) => MADE_UP.has(name);

/** Whether black letters are easier to read on a colour than white ones. @param {string} color `#rrggbb` */
export function isLight(color) {
  const [red, green, blue] = [1, 3, 5].map((at) => (parseInt(color.slice(at, at + 2), 16) / 255) ** 2.2);
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.18;
}

/** One or two letters for an avatar, in any script. */
export function initials(name) {
  const words = name.split(/\s+/u).filter(Boolean);
  const letters = words.length > 1 ? [words[0], words[words.length - 1]] : words;
  // Firefox 115 has no Segmenter. The pattern keeps flags, accents and joined emoji whole.
  const firstOf = (word) =>
    Intl.Segmenter
      ? [...new Intl.Segmenter().segment(word)][0].segment
      : /\p{RI}{2}|.(\p{M}|\p{EMod}|\u200d.)*/u.exec(word)[0];
  return letters.map((word) => firstOf(word).toLocaleUpperCase()).join('');
}

/** Whether a name has more than spaces, fillers, lone accents and the blank Braille pattern. @param {string} name */
export const isVisible = (name) => /[^\p{White_Space}\p{DI}\p{Cc}\p{Cf}\p{M}\u2800]/u.test(name);

/** A name as nodes accept it: up to 100 bytes, without control characters and halves of characters. Empty if nothing of it is visible. */
export function cleanName(name) {
  const clean = name
    .slice(0, 33)
    .replace(/[\p{Cc}\p{Cs}]/gu, '')
    .trim();
  return isVisible(clean) ? clean : '';
}
