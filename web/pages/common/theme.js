// Light or dark: what the person has chosen in the board's menu holds on all pages.
import { recall, remember } from './memory.js';

const system = matchMedia('(prefers-color-scheme: dark)');
/** @type {Set<() => void>} */
const listeners = new Set();

/** @type {{choice: 'light' | 'dark' | 'system', shown: 'light' | 'dark'}} Another object after each change. */
let theme;

/** @param {unknown} wanted */
function show(wanted) {
  const choice = wanted === 'light' || wanted === 'dark' ? wanted : 'system';
  const bySystem = system.matches ? 'dark' : 'light';
  theme = { choice, shown: choice === 'system' ? bySystem : choice };
  document.documentElement.dataset.theme = theme.shown;
  for (const listener of listeners) listener();
}

export const currentTheme = () => theme;

/** @param {'light' | 'dark' | 'system'} choice */
export function chooseTheme(choice) {
  remember('theme', { choice });
  show(choice);
}

/** @param {() => void} listener @returns {() => void} Removes it. */
export function watchTheme(listener) {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

show(recall('theme').choice);
system.addEventListener('change', () => show(theme.choice));
