// The person's tools and the part of the board that they see. The browser keeps both for the next visit.
import { recall, remember } from '../common/memory.js';
import { lastView, setLastView } from '../common/views.js';
import { inReadingOrder, isPage, viewOf } from './pdf/pages.js';

const SAVE_MS = 500;
const TOOLS = /^(currentItem.*|gridModeEnabled|objectsSnapModeEnabled)$/;

/**
 * Excalidraw's `appState` for the beginning. Values that the editor would not survive are left out.
 *
 * @param {import('../common/entries.js').Place} board
 * @param {object} defaults The `appState` of a new editor.
 */
export function recallView(board, defaults) {
  const { tools } = recall('view');
  const isRight = ([name, value]) =>
    TOOLS.test(name) && (name.endsWith('Arrowhead') || typeof value === typeof defaults[name]);
  const view = lastView(board);
  const at = view && { scrollX: view.x, scrollY: view.y, zoom: { value: view.scale } };
  return { ...Object.fromEntries(Object.entries(tools ?? {}).filter(isRight)), ...at };
}

/**
 * A first visit shows the first page of a PDF, because all pages together are too small to read. It waits for one until the person does
 * something.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {import('../common/entries.js').Place} board
 */
export function openAtWorksheet(api, board) {
  if (lastView(board)) return;
  let shown;
  const end = api.onChange((elements, { isLoading, width }) => {
    const [first] = inReadingOrder(elements.filter((element) => isPage(element) && !element.isDeleted));
    if (isLoading || !first || first.id === shown) return;
    shown = first.id;
    api.updateScene({ appState: viewOf(first, width) });
  });
  const editor = document.getElementById('board');
  for (const type of ['pointerdown', 'wheel', 'keydown', 'drop']) {
    editor.addEventListener(type, () => end(), { capture: true, once: true, passive: true });
  }
}

/** @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api */
export function keepView(api, board) {
  let timer;
  const save = () => {
    clearTimeout(timer);
    timer = undefined;
    const all = Object.entries(api.getAppState());
    const tools = Object.fromEntries(all.filter(([name]) => TOOLS.test(name)));
    remember('view', { tools });
    const { scrollX: x, scrollY: y, zoom } = api.getAppState();
    setLastView(board, { x, y, scale: zoom.value });
  };
  api.onChange((_, { isLoading }) => {
    if (!isLoading) timer ??= setTimeout(save, SAVE_MS);
  });
  addEventListener('pagehide', () => timer && save());
}
