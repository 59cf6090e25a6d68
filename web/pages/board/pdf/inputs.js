// The ways in which a PDF comes to a board. The code that reads it is loaded only then.
import { element } from '../../common/dom.js';

/**
 * @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api
 * @typedef {import('../../common/texts.js').Texts} Texts
 */

/**
 * Adds PDFs beside each other, and tells the person what went wrong.
 *
 * @param {Api} api
 * @param {File[]} files
 * @param {Texts} texts
 * @param {Parameters<typeof import('./add_pdf.js').addPdf>[3]} [options]
 * @returns {Promise<boolean>} False if the code cannot be loaded. The page then offers to reload.
 */
export async function addPdfs(api, files, texts, options) {
  api.setToast(null);
  const messages = [];
  try {
    const { addPdf } = await import('./add_pdf.js');
    for (const file of files) {
      const message = await addPdf(api, file, texts, options);
      if (!message) continue;
      messages.push(files.length > 1 ? `${file.name}: ${message}` : message);
      api.setToast({ message: messages.join('\n'), closable: true, duration: Infinity });
    }
    return true;
  } catch (error) {
    console.warn('inkmesh: PDF.js cannot be loaded:', error);
    dispatchEvent(new Event('part_missing'));
    return false;
  }
}

/** Opens the browser's file chooser. @param {Api} api @param {Texts} texts */
export function choosePdfs(api, texts) {
  document.getElementById('pdf-chooser')?.remove();
  const accept = '.pdf,application/pdf';
  const input = element('input', { id: 'pdf-chooser', type: 'file', accept, multiple: true, hidden: true });
  input.addEventListener('change', () => void addPdfs(api, Array.from(input.files), texts));
  document.body.append(input); // otherwise Safari may forget it while the chooser is open
  input.click();
}

/**
 * Takes the PDFs that are dropped on the editor. In the view mode, it keeps all drops from the editor, which would take them.
 *
 * @param {Api} api
 * @param {Texts} texts
 * @returns {() => void} Ends it.
 */
export function takeDrops(api, texts) {
  /** @param {DragEvent} event */
  const take = (event) => {
    const isPdf = (/** @type {File} */ { name, type }) => type === 'application/pdf' || /\.pdf$/i.test(name);
    const pdfs = Array.from(event.dataTransfer.files).filter(isPdf);
    const { viewModeEnabled } = api.getAppState();
    if (pdfs.length === 0 && !viewModeEnabled) return;
    event.preventDefault();
    event.stopPropagation();
    if (!viewModeEnabled) void addPdfs(api, pdfs, texts);
  };
  const board = document.getElementById('board');
  board.addEventListener('drop', take, true);
  return () => board.removeEventListener('drop', take, true);
}
