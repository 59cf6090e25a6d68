// Loads PDF.js from the node, and opens a file with it. web/pdfjs.mjs builds its files.
import { homeAddress } from '../address.js';
import { loadPart } from './load_part.js';

const IMAGE_PIXELS_MAX = 150e6; // A4 with 1,200 dpi. Larger images are left out

/** @param {string} address @returns {Promise<Worker>} */
function startWorker(address) {
  const worker = new Worker(address, { type: 'module' });
  return new Promise((resolve, reject) => {
    worker.addEventListener('message', () => resolve(worker), { once: true });
    worker.addEventListener('error', reject, { once: true });
  });
}

/**
 * Opens a PDF in a worker of its own. No script of the PDF runs, and nothing is loaded from another site.
 *
 * @param {Blob} file
 * @param {AbortSignal} signal Ends the worker, even while it is busy. What waits for it then never resolves.
 * @param {() => void} onLoss Called when a part of the page that is being painted cannot be read.
 * @returns {Promise<import('pdfjs-dist').PDFDocumentProxy>}
 */
export async function openPdf(file, signal, onLoss) {
  const folder = new URL(homeAddress() + /** @type {any} */ (globalThis).PDFJS_FOLDER, location.href).href;
  /** @type {typeof import('pdfjs-dist')} */
  const pdfjs = await loadPart(`${folder}pdf.js`, (address) => import(address));
  const data = await file.arrayBuffer();
  const port = await loadPart(`${folder}worker.js`, startWorker);
  if (signal.aborted) port.terminate();
  signal.throwIfAborted();
  port.addEventListener('message', (event) => event.data.isLoss && onLoss());
  const task = pdfjs.getDocument({
    data,
    worker: pdfjs.PDFWorker.create({ port }),
    maxImageSize: IMAGE_PIXELS_MAX,
    cMapUrl: folder,
    iccUrl: folder,
    standardFontDataUrl: folder,
    wasmUrl: folder,
  });
  signal.addEventListener('abort', () => {
    void task.destroy();
    port.terminate();
  });
  return task.promise;
}
