// Converts a PDF to images under a progress bar, and says what went wrong.
import { withProgress } from '../dialog.js';
import { OLDEST_FOR_PDF, canRunPdfjs } from './oldest_browsers.js';
import { PAGES_MAX, paintPages } from './paint_pages.js';

/**
 * @typedef {object} Conversion
 * @property {import('./paint_pages.js').PageImage[]} [images] All pages. Missing if the PDF was refused, or the person has cancelled.
 * @property {string} [message] What the person must know.
 */

/**
 * @param {File} file
 * @param {import('../texts.js').Texts} texts
 * @returns {Promise<Conversion>} Rejects only if PDF.js cannot be loaded.
 */
export async function convertPdf(file, texts) {
  const { chrome, firefox, safari } = OLDEST_FOR_PDF;
  if (!canRunPdfjs())
    return { message: texts.pdfOldBrowser.replace('{n}', `Chrome ${chrome}, Firefox ${firefox}, Safari ${safari}`) };
  try {
    const images = await withProgress(texts, texts.addPdf, (progress) =>
      Promise.race([paintPages(file, progress), aborted(progress.signal)]),
    );
    const doubtful = images.flatMap(({ isDoubtful }, i) => (isDoubtful ? i + 1 : []));
    return { images, message: doubtful.length > 0 ? texts.pdfDoubtful.replace('{n}', doubtful.join(', ')) : undefined };
  } catch (error) {
    if (error.name === 'AbortError') return {};
    if (error.code === 'partMissing') throw error;
    const text = /** @type {Record<string, any>} */ (texts)[error.code];
    return { message: text?.replace('{n}', PAGES_MAX) ?? `${texts.actionFailed} (${error.message})` };
  }
}

/** @param {AbortSignal} signal @returns {Promise<never>} */
const aborted = (signal) => new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
