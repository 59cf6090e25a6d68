// Adds a PDF to a board: all of its pages as one step for undo, or none.
import { getCommonBounds, getDataURL } from '@excalidraw/excalidraw';
import { randomClient } from 'inkmesh-client';
import { convertPdf } from '../../common/pdf/convert.js';
import { addDrawing, boards } from '../../../packages/excalidraw/add_file.js';
import { layOut, viewOf } from './pages.js';

/**
 * @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api
 * @typedef {import('../../common/texts.js').Texts} Texts
 */

/**
 * @param {Api} api
 * @param {File} file
 * @param {Texts} texts
 * @param {object} [options]
 * @param {string} [options.name] The start of the pages' ids. Pages that the board has already stay as they are.
 * @param {import('../../common/pdf/convert.js').Conversion} [options.conversion] If the file has been converted already.
 * @returns {Promise<string | undefined>} What the person must know. It resolves when a reload would lose no page.
 *     It rejects only if PDF.js cannot be loaded.
 */
export async function addPdf(api, file, texts, { name = randomClient(), conversion } = {}) {
  const { images, message } = conversion ?? (await convertPdf(file, texts));
  try {
    if (images) await boards.get(api).receive(() => addPages(api, images, name));
    return message;
  } catch (error) {
    return `${texts.actionFailed} (${error.message})`;
  }
}

/** @param {Api} api @param {import('../../common/pdf/paint_pages.js').PageImage[]} images @param {string} name */
async function addPages(api, images, name) {
  const addresses = await Promise.all(images.map(({ bytes, type }) => getDataURL(new Blob([bytes], { type }))));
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
