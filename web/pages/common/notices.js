// The messages at the bottom of board, pad and text. They share one column, so that none covers another.
import { element } from './dom.js';
import { direction, language } from './texts.js';

const SHOWN_MS = 6_000;

export const notices = element('div', { id: 'notices', lang: language, dir: direction });
const toast = element('p', { id: 'toast', role: 'alert', hidden: true });
notices.append(toast);

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

/** Shows a message for some seconds, in place of the last one. @param {string} text Empty for none. */
export function say(text) {
  Object.assign(toast, { textContent: text, hidden: !text });
  clearTimeout(timer);
  if (text) timer = setTimeout(say, SHOWN_MS, '');
}
