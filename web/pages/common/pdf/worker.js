// The worker of PDF.js. PDF.js leaves out what it cannot read, and only logs that. Here the page learns of it, as `{isLoss: true}`.
import 'pdfjs-dist/legacy/build/pdf.worker.mjs';
import { loadPart } from './load_part.js';
import { LOSSES } from './losses.js';

console.warn = (/** @type {unknown} */ message) => {
  console.info(message);
  if (LOSSES.some((loss) => String(message).includes(loss))) postMessage({ isLoss: true });
};

const fetchOnce = fetch;
/** PDF.js fetches its character maps, fonts and image decoders. It uses colour profiles only if it does so itself. */
globalThis.fetch = (address) =>
  loadPart(String(address), async (attempt) => {
    const answer = await fetchOnce(attempt);
    if (!answer.ok) throw new Error(`status ${answer.status}`);
    return answer;
  });
