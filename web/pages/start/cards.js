// One board, pad or text in a list of the start page.
import { element, icon } from '../common/dom.js';
import { language } from '../common/texts.js';
import { thumbnailOf } from '../common/entries.js';
import { headingOf } from '../list/heading.js';
import { ownIcon } from '../common/icons.js';
import { linkTo } from '../list/links.js';
import { timeOf } from './search.js';
import { sketchWhenSeen } from './sketches.js';

/** @typedef {import('../common/entries.js').Entry} Entry */

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
];
const RELATIVE_MS_MAX = 14 * 86_400_000;
const relative = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
const date = new Intl.DateTimeFormat(language, { dateStyle: 'medium' });
const exact = new Intl.DateTimeFormat(language, { dateStyle: 'full', timeStyle: 'short' });

/** "3 hours ago", or a date. @param {number} at In milliseconds since 1970. */
function timeInWords(at) {
  const ms = Date.now() - at;
  if (ms > RELATIVE_MS_MAX) return date.format(at);
  const [unit, length] = UNITS.find(([, one]) => ms >= one) ?? ['second', Infinity];
  return relative.format(-Math.floor(Math.max(ms, 0) / length), unit);
}

/** @param {Entry} entry @param {string} [user] */
function previewOf(entry, user) {
  const preview = element('div', { className: 'preview', ariaHidden: 'true' });
  /** @param {string | undefined} words @param {string[]} layers */
  const show = (words, layers) => {
    const images = layers.map((src) => element('img', { src, alt: '', decoding: 'async' }));
    const otherwise = entry.kind === 'text' && words ? element('p', { dir: 'auto' }, words) : icon(entry.kind);
    preview.replaceChildren(...(images.length > 0 ? images : [otherwise]));
  };
  const load = async () => {
    const layers = entry.kind === 'text' ? [] : await thumbnailOf(entry, user);
    if (layers.length > 0) return show(undefined, layers);
    if (!user || entry.kind === 'encrypted' || (entry.kind === 'text' && entry.words)) return undefined;
    const sketch = await sketchWhenSeen(preview, entry, user);
    return sketch && show(sketch.words, sketch.src ? [sketch.src] : []);
  };
  show(entry.words, []);
  load().catch((error) => console.warn('inkmesh: no thumbnail:', error));
  return preview;
}

/**
 * @param {Entry & {owner?: string}} entry
 * @param {import('../common/texts.js').Texts} texts
 * @param {(button: HTMLElement) => void} openMenu
 * @param {string} [user] Whose thumbnail it shows.
 */
export function cardOf(entry, texts, openMenu, user) {
  const { kind, key, owner } = entry;
  const at = timeOf(entry);
  const title = headingOf(entry, texts);
  const time = element('time', { dateTime: new Date(at).toISOString(), title: exact.format(at) }, timeInWords(at));
  const label = kind === 'encrypted' ? `${texts.board}, ${texts.encrypted}` : texts[kind];
  // Lists on the nodes have encrypted boards, but no keys.
  const isLocked = kind === 'encrypted' && !key;
  const what = isLocked ? texts.keyElsewhere : label;
  const pin = element('span', { className: 'pinned', role: 'img', ariaLabel: texts.pinned }, icon('pin'));
  const content = [
    previewOf(entry, user),
    element('bdi', { className: 'heading', title }, title),
    element(
      'span',
      { className: 'facts' },
      icon(kind),
      element('span', {}, ...(owner ? [element('bdi', {}, owner), ' · '] : []), what),
    ),
    element('span', { className: 'facts' }, ...(entry.isPinned ? [pin] : []), time),
  ];
  const locked = { title: texts.keyElsewhereHint, onclick: () => openMenu(button) }; // the menu says what to do
  const link = isLocked ? element('div', locked) : element('a', { href: linkTo(entry) });
  link.className = 'open';
  link.append(...content);
  const about = {
    className: 'control',
    title: texts.menu,
    ariaLabel: `${texts.menu}: ${title}`,
    ariaHasPopup: 'dialog',
  };
  const button = element('button', { type: 'button', ...about, onclick: () => openMenu(button) }, ownIcon('menu'));
  return element('li', { className: 'card' }, link, button);
}
