// Adds a PDF to a board: all of its pages as one step for undo, or none.
import { getCommonBounds, getDataURL } from '@excalidraw/excalidraw';
import { randomClient } from 'inkmesh-client';
import { withProgress } from '../../common/dialog.js';
import { addDrawing, boards } from '../../../packages/excalidraw/add_file.js';
import { layOut, viewOf } from './pages.js';
import { PAGES_MAX, paintPages } from './paint_pages.js';

/**
 * @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api
 * @typedef {import('../../common/texts.js').Texts} Texts
 */

/**
 * @param {Api} api
 * @param {File} file
 * @param {Texts} texts
 * @param {string} [name] The start of the pages' ids. Pages that the board has already stay as they are.
 * @returns {Promise<string | undefined>} What the person must know. It resolves when a reload would lose no page.
 *     It rejects only if PDF.js cannot be loaded.
 */
export async function addPdf(api, file, texts, name = randomClient()) {
  try {
    const images = await withProgress(texts, texts.addPdf, (progress) =>
      Promise.race([paintPages(file, progress), aborted(progress.signal)]),
    );
    await boards.get(api).receive(() => addPages(api, images, name));
    const doubtful = images.flatMap(({ isDoubtful }, i) => (isDoubtful ? i + 1 : []));
    return doubtful.length > 0 ? texts.pdfDoubtful.replace('{n}', doubtful.join(', ')) : undefined;
  } catch (error) {
    if (error.name === 'AbortError') return undefined;
    if (error.code === 'partMissing') throw error;
    const text = /** @type {Record<string, any>} */ (texts)[error.code];
    return text?.replace('{n}', PAGES_MAX) ?? `${texts.actionFailed} (${error.message})`;
  }
}

/** @param {AbortSignal} signal @returns {Promise<never>} */
const aborted = (signal) => new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));

/** @param {Api} api @param {import('./paint_pages.js').PageImage[]} images @param {string} name */
async function addPages(api, images, name) {
  const addresses = await Promise.all(images.map(({ blob }) => getDataURL(blob)));
  const others = api.getSceneElements().filter(({ id }) => !id.startsWith(`${name}-`));
  const pages = layOut(images, name, others.length > 0 ? getCommonBounds(others) : undefined);
  const files = Object.fromEntries(pages.map(({ id }, i) => [id, { dataURL: addresses[i] }]));
  const present = new Map(api.getSceneElementsIncludingDeleted().map((element) => [element.id, element]));
  addDrawing(
    api,
    { elements: pages.map((page) => present.get(page.id) ?? page), files, appState: {} },
    boards.get(api),
  );
  api.updateScene({ appState: viewOf(pages[0], api.getAppState().width) });
}
