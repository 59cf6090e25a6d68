// The message after "Back to how it was". Its button is the undo of people without a keyboard.
import { element, iconButton, setText } from '../common/dom.js';
import { notices } from '../common/notices.js';

const SHOWN_MS = 30_000; // once everything is saved

/** Hides the notice that is shown. */
let hideLast = () => {};

/**
 * @param {import('../common/texts.js').Texts} texts
 * @param {() => unknown} undo
 * @param {object} [page]
 * @param {{client: import('../../packages/client/inkmesh_client.js').InkmeshClient, channel: string}} [page.drawing] The notice claims success only
 *     once nodes have all changes of this drawing.
 * @param {import('../frame/frame.js').Frame} [page.frame] The notice ends when the person may only watch.
 * @returns {() => void} Hides it.
 */
export function showUndoNotice(texts, undo, { drawing, frame } = {}) {
  hideLast();
  const words = element('span', { role: 'status' });
  const notice = element('div', { className: 'history-notice' }, words);
  /** @type {((() => unknown) | undefined)[]} */
  const ends = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const focused = document.activeElement;
  const hide = () => {
    if (notice.contains(document.activeElement) && focused instanceof HTMLElement) focused.focus();
    clearTimeout(timer);
    for (const end of ends.splice(0)) end?.();
    notice.remove();
  };
  const update = () => {
    if (timer) return; // what waits now is a later change
    const { waiting = 0, full = [] } = drawing?.client.state ?? {};
    const isFull = full.some(({ channel }) => channel === drawing.channel);
    setText(words, waiting === 0 ? texts.backDone : isFull ? texts.backNoRoom : `${texts.saving}…`);
    if (waiting === 0) timer = setTimeout(hide, SHOWN_MS);
  };
  const onclick = () => {
    hide();
    undo();
  };
  notice.append(
    element('button', { type: 'button', className: 'control', onclick }, texts.undo),
    iconButton('close', texts.close, { onclick: hide }),
  );
  // The page itself reports a refused change.
  ends.push(drawing?.client.on('state', update), drawing?.client.on('refused', hide), frame?.on('watching', hide));
  notices.append(notice);
  update();
  hideLast = hide;
  return hide;
}
