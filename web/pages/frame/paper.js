// Printing, for boards and pads: while the browser prints, paper.css shows sheets in place of the page.
import { atMost } from '../common/at_most.js';
import { element } from '../common/dom.js';

const IMAGES_MS = 2_000; // a broken image never loads

/** An outline like those of `ICONS` in common/dom.js. */
export const PRINTER = 'M7 9V4h10v5M7 17H4V9h16v8h-3M7 14h10v6H7z';

/**
 * @typedef {object} Sheet
 * @property {SVGSVGElement | HTMLCanvasElement} picture It is scaled to fit the paper.
 * @property {boolean} isWide
 * @property {string} [note] Printed in a corner.
 */

/**
 * Takes over all ways to print.
 *
 * @param {import('./frame.js').Frame} frame
 * @param {() => Sheet[]} makeSheets
 * @returns {{print: () => Promise<void>, end: () => void}} `print` opens the browser's dialog.
 */
export function installPrinting(frame, makeSheets) {
  const paper = element('div', { id: 'paper' });
  let isPrepared = false;
  const fill = () => {
    const allowed = frame.gate.isShown ? [] : makeSheets();
    const sheets = allowed.map(({ picture, isWide, note }) =>
      element('div', { className: isWide ? 'sheet wide' : 'sheet' }, picture, note ? element('p', {}, note) : ''),
    );
    paper.replaceChildren(...sheets);
    document.body.append(paper);
    document.body.style.setProperty('page', allowed[0]?.isWide ? 'wide' : 'tall'); // Firefox takes the first page's name from here
  };
  const print = async () => {
    fill();
    const loads = Array.from(paper.querySelectorAll('image'), (image) => new Promise((done) => (image.onload = done)));
    await atMost(IMAGES_MS, Promise.all(loads));
    isPrepared = true;
    window.print();
    isPrepared = false;
  };
  /** Excalidraw would swallow the shortcut. @param {KeyboardEvent} event */
  const printByKey = (event) => {
    if (event.key !== 'p' || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return;
    event.preventDefault();
    event.stopPropagation();
    void print();
  };
  const ending = new AbortController();
  const { signal } = ending;
  addEventListener('keydown', printByKey, { capture: true, signal });
  // The sheets stay until the next print, because phones lay them out again after `afterprint`.
  addEventListener('beforeprint', () => isPrepared || fill(), { signal });
  const end = () => {
    ending.abort();
    paper.remove();
  };
  return { print, end };
}
