// Turns the pages of a PDF into images, one at a time.
import { element } from '../dom.js';
import { pixelsOf } from './pixels.js';
import { openPdf } from './pdfjs.js';

export const PAGES_MAX = 100;
const FILE_BYTES_MAX = 100 * 2 ** 20;
/** Everybody on the board loads all images. These take a third of the size limit that `inkmesh init` sets. */
const IMAGES_BYTES_MAX = 64 * 2 ** 20;
const QUALITY = 0.8;
const WHITE_MIN = 250; // some browsers add noise to the pixels that a page reads
const EDGE = { strokeStyle: '#c8c8c8', lineWidth: 4 }; // otherwise a white page has no end on a white board

/**
 * @typedef {object} PageImage
 * @property {string} type
 * @property {ArrayBuffer} bytes Private windows of Safari cannot store a Blob.
 * @property {number} width
 * @property {number} height
 * @property {boolean} isDoubtful It is blank, or a part of it could not be read.
 */

/** @param {keyof import('../texts.js').Texts} code The text for the person. @param {unknown} [cause] */
const refusal = (code, cause) => Object.assign(new Error(code, { cause }), { code });

/** @param {any} error Of PDF.js. @returns {never} */
function refuse(error) {
  if (error.name === 'PasswordException') throw refusal('pdfPassword', error);
  throw /^(InvalidPDF|UnknownError)Exception$/.test(error.name) ? refusal('pdfDamaged', error) : error;
}

/**
 * @param {Blob} file
 * @param {{signal: AbortSignal, report: (fraction: number) => void}} progress `signal` must abort in the end, which frees the memory.
 * @returns {Promise<PageImage[]>} Rejects with the name of a text as `code` if the file is the reason.
 */
export async function paintPages(file, { signal, report }) {
  if (file.size === 0) throw refusal('pdfDamaged');
  if (file.size > FILE_BYTES_MAX) throw refusal('pdfTooLarge');
  const canvas = element('canvas');
  signal.addEventListener('abort', () => (canvas.width = 0)); // Safari frees canvases late
  const context = canvas.getContext('2d', { alpha: false, willReadFrequently: true });
  context.fillStyle = '#fff';
  context.fillRect(0, 0, canvas.width, canvas.height);
  if (!isBlank(context)) throw new Error('this browser does not let the page read its canvas');

  let losses = 0;
  const pdf = await openPdf(file, signal, () => ++losses).catch(refuse);
  if (pdf.numPages === 0) throw refusal('pdfDamaged');
  if (pdf.numPages > PAGES_MAX) throw refusal('pdfTooLong');
  const images = [];
  let bytes = 0;
  for (let number = 1; number <= pdf.numPages; ++number) {
    losses = 0;
    await paint(await pdf.getPage(number).catch(refuse), context).catch(refuse);
    const isDoubtful = losses > 0 || isBlank(context);
    const { width, height } = canvas;
    Object.assign(context, EDGE).strokeRect(0, 0, width, height);
    const blob = await encode(canvas);
    signal.throwIfAborted();
    bytes += blob.size;
    if (bytes > IMAGES_BYTES_MAX) throw refusal('pdfTooLarge');
    images.push({ type: blob.type, bytes: await blob.arrayBuffer(), width, height, isDoubtful });
    report(number / pdf.numPages);
    await pdf.cleanup(); // frees images and fonts, so a broken font is also reported for each page that has it
  }
  return images;
}

/** @param {import('pdfjs-dist').PDFPageProxy} page @param {CanvasRenderingContext2D} context */
function paint(page, context) {
  const points = page.getViewport({ scale: 1 });
  const pixels = pixelsOf(points);
  const canvas = Object.assign(context.canvas, pixels);
  context.direction = 'ltr';
  return page.render({ canvas, viewport: page.getViewport({ scale: pixels.width / points.width }) }).promise;
}

/** @param {CanvasRenderingContext2D} context */
function isBlank(context) {
  const { data } = context.getImageData(0, 0, context.canvas.width, context.canvas.height);
  return data.every((value) => value >= WHITE_MIN);
}

/** @param {HTMLCanvasElement} canvas */
async function encode(canvas) {
  /** @param {string} type @returns {Promise<Blob | null>} */
  const as = (type) => new Promise((resolve) => canvas.toBlob(resolve, type, QUALITY));
  const first = await as('image/webp');
  if (!first) throw new Error('the browser has no memory left for an image');
  if (first.type === 'image/webp') return first;
  // Safari answers with a PNG, which suits text but not scans.
  const jpeg = await as('image/jpeg');
  return jpeg && jpeg.size < first.size ? jpeg : first;
}
