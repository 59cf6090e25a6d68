// Small PDFs for tests, and ways to give them to a board and to read what a page prints.
import { layOut } from '../../../web/pages/board/pdf/pages.js';

export const A4 = [595, 842];

/**
 * @typedef {object} PdfPage
 * @property {number[]} [size] Width and height in points, before the rotation. A4 by default.
 * @property {number} [rotate] Clockwise, in degrees.
 * @property {string} [text] A heading in Helvetica, which is not embedded. ASCII without parentheses.
 * @property {number[]} [color] Red, green and blue from 0 to 1, of a square of 100 points in the top left corner before the rotation.
 * @property {string} [content] Further operators.
 * @property {string} [resources] Further entries of the page's resources.
 * @property {string} [entries] Further entries of the page.
 */

/** A stream object. @param {string} entries @param {string} bytes One character for each. */
export const pdfStream = (entries, bytes) => `<< ${entries} /Length ${bytes.length} >>\nstream\n${bytes}\nendstream`;

/**
 * @param {PdfPage[]} pages
 * @param {object} [more]
 * @param {string[]} [more.objects] Pages refer to them as `3 0 R`, `4 0 R` and so on.
 * @param {string} [more.trailer] Further entries of the trailer.
 * @returns {Buffer}
 */
export function makePdf(pages, { objects = [], trailer = '' } = {}) {
  const first = 3 + objects.length;
  const kids = pages.map((_, i) => `${first + 2 * i} 0 R`);
  const all = [
    '<< /Type /Catalog /Pages 2 0 R >>',
    `<< /Type /Pages /Count ${pages.length} /Kids [${kids.join(' ')}] >>`,
    ...objects,
    ...pages.flatMap((page, i) => objectsOf(page, first + 2 * i)),
  ];
  let file = '%PDF-1.7\n';
  let table = `xref\n0 ${all.length + 1}\n0000000000 65535 f \n`;
  for (const [i, object] of all.entries()) {
    table += `${String(file.length).padStart(10, '0')} 00000 n \n`;
    file += `${i + 1} 0 obj\n${object}\nendobj\n`;
  }
  const end = `trailer\n<< /Size ${all.length + 1} /Root 1 0 R ${trailer} >>\nstartxref\n${file.length}\n%%EOF\n`;
  return Buffer.from(file + table + end, 'latin1');
}

/** @param {PdfPage} page @param {number} number Of its first object. */
function objectsOf({ size = A4, rotate = 0, text, color, content = '', resources = '', entries = '' }, number) {
  const square = color ? `q ${color.join(' ')} rg 0 ${size[1] - 100} 100 100 re f Q` : '';
  const heading = text ? `BT /Heading 24 Tf 120 ${size[1] - 60} Td (${text}) Tj ET` : '';
  const font = '/Font << /Heading << /Type /Font /Subtype /Type1 /BaseFont /Helvetica >> >>';
  const page = `/Type /Page /Parent 2 0 R /MediaBox [0 0 ${size.join(' ')}] /Rotate ${rotate} ${entries}`;
  return [
    `<< ${page} /Resources << ${text ? font : ''} ${resources} >> /Contents ${number + 1} 0 R >>`,
    pdfStream('', `${square}\n${heading}\n${content}`),
  ];
}

/** Three pages with a red, a green and a blue square. The second is rotated to landscape, and the third is A3. */
export const worksheet = () =>
  makePdf([
    { text: 'Fractions, page 1', color: [1, 0, 0] },
    { text: 'Fractions, page 2', color: [0, 1, 0], rotate: 90 },
    { text: 'Fractions, page 3', color: [0, 0, 1], size: [842, 1191] },
  ]);

/** A drawing with three pages, for browsers that are too old to convert a PDF. */
export function convertedWorksheet() {
  const dataURL = 'data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
  const elements = layOut(Array(3).fill({ width: 1654, height: 2339 }), 'page');
  const files = Object.fromEntries(elements.map(({ id }) => [id, { id, mimeType: 'image/png', dataURL }]));
  return Buffer.from(JSON.stringify({ type: 'excalidraw', elements, files }));
}

/**
 * Drops a file on a board. It does not wait for the result.
 *
 * @param {import('playwright-core').Page} page
 * @param {Buffer} bytes
 * @param {string} [name]
 */
export function dropPdf(page, bytes, name = 'worksheet.pdf') {
  return page.evaluate(
    ([base64, fileName]) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (one) => one.charCodeAt(0))], fileName));
      const drop = new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true, clientX: 200, clientY: 300 });
      document.querySelector('#board canvas.interactive').dispatchEvent(drop);
    },
    [bytes.toString('base64'), name],
  );
}

/**
 * The colours of the pages on a board, at places that are given as fractions of their width and height.
 *
 * @param {import('playwright-core').Page} page
 * @param {[number: number, x: number, y: number][]} places The first page has the number 1.
 * @returns {Promise<string[]>} With one digit for red, green and blue, which is 1 from half its brightness: "100" is red.
 */
export function colorsOfPages(page, places) {
  return page.evaluate(async (wanted) => {
    const { excalidraw } = /** @type {any} */ (globalThis).inkmesh;
    const pages = excalidraw.getSceneElements().filter((/** @type {any} */ one) => one.customData?.pdfPage);
    const colors = [];
    for (const [number, x, y] of wanted) {
      const image = Object.assign(new Image(), { src: excalidraw.getFiles()[pages[number - 1].fileId].dataURL });
      await image.decode();
      const context = document.createElement('canvas').getContext('2d');
      context.drawImage(image, -Math.round(x * image.width), -Math.round(y * image.height));
      colors.push(Array.from(context.getImageData(0, 0, 1, 1).data.slice(0, 3), (value) => value >> 7).join(''));
    }
    return colors;
  }, places);
}
