// Loads PDF.js from the node, and opens a file with it. web/pdfjs.mjs builds its files.
import { homeAddress } from '../../common/address.js';

const PAUSES_MS = [50, 100, 200, 400, 400, 400];
const IMAGE_PIXELS_MAX = 150e6; // A4 with 1,200 dpi. Larger images are left out

/**
 * Behind a load balancer, a node of another release may be asked. As in common/later_part.js, each retry has another address.
 *
 * @template T
 * @param {string} name Of a file of PDF.js.
 * @param {(address: string) => Promise<T>} load
 * @returns {Promise<T>} Rejects with the code `partMissing`.
 */
async function loadPart(name, load) {
  const address = homeAddress() + /** @type {any} */ (globalThis).PDFJS_FOLDER + name;
  for (let tries = 0; ; ++tries) {
    try {
      return await load(tries === 0 ? address : `${address}?retry=${Date.now()}`);
    } catch (cause) {
      if (tries === PAUSES_MS.length) throw Object.assign(new Error(name, { cause }), { code: 'partMissing' });
      await new Promise((resolve) => setTimeout(resolve, PAUSES_MS[tries]));
    }
  }
}

/** @param {string} address */
async function download(address) {
  const answer = await fetch(address);
  if (!answer.ok) throw new Error(`status ${answer.status}`);
  return new Uint8Array(await answer.arrayBuffer());
}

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
  /** @type {typeof import('pdfjs-dist')} */
  const pdfjs = await loadPart('pdf.js', (address) => import(address));
  const data = await file.arrayBuffer();
  const port = await loadPart('worker.js', startWorker);
  if (signal.aborted) port.terminate();
  signal.throwIfAborted();
  port.addEventListener('message', (event) => event.data.isLoss && onLoss());
  /** @param {string} name */
  const loadData = (name) =>
    loadPart(name, download).catch((error) => {
      onLoss();
      throw error;
    });
  const task = pdfjs.getDocument({
    data,
    worker: pdfjs.PDFWorker.fromPort({ port }),
    isEvalSupported: false,
    maxImageSize: IMAGE_PIXELS_MAX,
    useWorkerFetch: false,
    CMapReaderFactory: class {
      fetch = async ({ name = '' }) => ({ cMapData: await loadData(`${name}.bcmap`), isCompressed: true });
    },
    StandardFontDataFactory: class {
      fetch = ({ filename = '' }) => loadData(filename);
    },
  });
  signal.addEventListener('abort', () => {
    void task.destroy();
    port.terminate();
  });
  return task.promise;
}
