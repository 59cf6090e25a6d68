import { confirmAction } from '../common/dialog.js';
import { say } from '../common/notices.js';
import { language } from '../common/texts.js';
import { lastView, setLastView } from '../common/views.js';
import { around, boxOf } from '../common/ink.js';

const ZOOM = 1.25;
const [BESIDES_PX, BARS_PX] = [12, 80]; // pixels around the drawing when all of it is shown
const MIDDLE = { left: 800, top: 500, right: 800, bottom: 500 }; // an empty board opens here
const COLOR_KEYS = 9;
const REST_MS = 300;

/**
 * Installs the buttons and the keys for changes of the drawing and of the view. The page opens where this tab was before a
 * reload, or where the person last moved the view to, or with the whole drawing.
 *
 * @param {object} parts
 * @param {import('../../packages/client/inkmesh.js').Editor} parts.drawing
 * @param {import('./hand.js').Hand} parts.hand
 * @param {import('./view.js').View} parts.view
 * @param {import('./tools.js').Tools} parts.tools
 * @param {import('./status.js').Status} parts.status
 * @param {import('../common/entries.js').Place} parts.pad
 * @param {import('../common/texts.js').Texts} parts.texts
 */
export function installActions({ drawing, hand, view, tools, status, pad, texts }) {
  const button = (id) => document.getElementById(id);
  /** While a line is drawn, a change ends it without a trace. */
  const change = (run) => () => {
    if (hand.down) hand.cancel();
    else if (status.mayDraw) run();
  };
  const undo = change(() => drawing.undo());
  const redo = change(() => drawing.redo());
  // The shapes of the Excalidraw board, which may be in the same channel, are not visible here.
  const visible = () => [...drawing.strokes, ...drawing.waiting].filter(({ ink }) => ink);
  const clear = change(async () => {
    if (visible().length === 0) return;
    const question = { action: texts.clear, text: texts.clearPad, warnings: [], tone: 'danger' };
    if (!(await confirmAction(texts, question)) || !status.mayDraw) return;
    drawing.erase(visible());
    say(texts.padCleared);
  });
  /** The place from which the whole drawing is visible. */
  const overview = () => {
    const inks = [...drawing.strokes, ...drawing.waiting].flatMap(({ ink }) => ink ?? []);
    return view.around(inks.length > 0 ? around(inks.map(boxOf)) : MIDDLE, BESIDES_PX, BARS_PX);
  };
  const all = () => view.fly(overview());
  for (const [id, run] of Object.entries({ undo, redo, clear, all })) button(id).addEventListener('click', run);

  nameTools(texts);

  const showSteps = () => {
    // A disabled button would lose the keyboard's focus.
    button('undo').setAttribute('aria-disabled', String(!drawing.canUndo));
    button('redo').setAttribute('aria-disabled', String(!drawing.canRedo));
  };
  drawing.on('steps', showSteps);
  showSteps();

  const keys = {
    'ctrl+z': undo,
    'ctrl+y': redo,
    'ctrl+shift+z': redo,
    p: () => tools.choose('tool', 0),
    e: () => tools.choose('tool', 1),
    '[': () => tools.stepWidth(-1),
    ']': () => tools.stepWidth(1),
    '+': () => view.zoomBy(ZOOM),
    '=': () => view.zoomBy(ZOOM),
    '-': () => view.zoomBy(1 / ZOOM),
    0: all,
  };
  for (let i = 0; i < COLOR_KEYS; ++i) keys[i + 1] = () => tools.choose('color', i);
  addEventListener('keydown', (event) => {
    if (event.altKey || event.target.closest('[type=text], dialog')) return;
    const control = event.ctrlKey || event.metaKey ? `ctrl+${event.shiftKey ? 'shift+' : ''}` : '';
    const run = keys[control + event.key.toLowerCase()];
    if (!run) return;
    run();
    event.preventDefault();
  });

  addEventListener('pagehide', () => hand.end()); // an unfinished line is kept
  const kept = history.state ?? lastView(pad);
  let opened = kept ?? overview();
  view.set(opened);
  if (!kept) drawing.subscription.once('live').then(() => view.place === opened && view.set((opened = overview())));
  const keep = () => view.place !== opened && setLastView(pad, view.place);
  addEventListener('pagehide', keep);
  let timer;
  view.on('changed', () => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      history.replaceState(view.place, '');
      keep();
    }, REST_MS);
  });
}

/** @param {import('../common/texts.js').Texts} texts */
function nameTools(texts) {
  document.documentElement.lang = language;
  /** @param {string} selector @param {string[]} names @param {ArrayLike<string>} [keys] Their shortcuts. */
  const name = (selector, names, keys) =>
    document.querySelectorAll(selector).forEach((part, i) => {
      part.setAttribute('aria-label', names[i]);
      const control = /** @type {HTMLElement | null} */ (part.closest('label, button'));
      if (control) control.title = keys?.[i] ? `${names[i]} (${keys[i]})` : names[i];
    });
  name('#stage, #tools, #tools [role=radiogroup]', [texts.drawing, texts.tools, texts.color, texts.tools, texts.width]);
  name('[name=color]', texts.colors, '123456789');
  name('[name=tool]', [texts.pen, texts.eraser], 'PE');
  name('[name=width]', texts.widths);
  name('#tools button', [texts.undo, texts.redo, texts.clear, texts.showAll], ['Ctrl+Z', 'Ctrl+Y', '', '0']);
}
