// The worker of PDF.js. PDF.js leaves out what it cannot read, and only logs that. Here the page learns of it, as `{isLoss: true}`.
import 'pdfjs-dist/legacy/build/pdf.worker.mjs';

/** The warnings of version 4.10.38 after which something is missing from a page. */
const LOSSES = [
  /Unable to decode image|Image exceeded maximum|ignoring the rest of the image/,
  /Invalid stream|Filter ".*" is not supported|ignoring sub-stream/,
  /ignoring (errors during|XObject|annotation data|pattern|shading)|_parsedAnnotations/i,
  /loadFont - |Type3 font resource|Font ".*" is not available\./,
];

console.log = (/** @type {string} */ message) => {
  console.info(message);
  if (LOSSES.some((loss) => loss.test(message))) postMessage({ isLoss: true });
};
