// Excalidraw's export as SVG, adapted to printing. It relies on details of version 0.18.1.
import { exportToSvg } from '@excalidraw/excalidraw';

/**
 * A picture without a background or a margin. It uses the fonts of the page.
 *
 * @param {any[]} elements
 * @param {import('@excalidraw/excalidraw/types').BinaryFiles} files
 */
export function pictureOf(elements, files) {
  // The export puts the id of an image into a selector, and leaves the image out if that is not valid.
  const images = elements.flatMap(({ type, fileId }, i) => (type === 'image' && files[fileId] ? i : []));
  const named = elements.map((one, i) => (one.type === 'image' ? { ...one, fileId: `${i}` } : one));
  const picture = exportNow({
    elements: named,
    files: Object.fromEntries(images.map((i) => [i, { ...files[elements[i].fileId], id: `${i}` }])),
    appState: { exportBackground: false },
    exportPadding: 0,
    skipInliningFonts: true,
  });
  for (const use of Array.from(picture.querySelectorAll('use'))) inline(use, picture);
  return picture;
}

/**
 * Firefox continues no promise before it prints. With `skipInliningFonts`, the export completes the picture within the call, but returns it
 * as a promise. So this takes the first element that the call creates.
 *
 * @param {object} options Of exportToSvg().
 * @returns {SVGSVGElement}
 */
function exportNow(options) {
  /** @type {any} */
  let root;
  const create = document.createElementNS.bind(document);
  /** @type {(namespace: string, tag: string) => any} */
  document.createElementNS = (namespace, tag) => {
    const made = create(namespace, tag);
    root ??= made;
    return made;
  };
  void exportToSvg(options); // being asynchronous, it never throws
  delete document.createElementNS;
  return root;
}

/** Firefox prints no new image that is referred to. @param {SVGUseElement} use @param {SVGSVGElement} picture */
function inline(use, picture) {
  const symbol = picture.querySelector(use.getAttribute('href'));
  const image = symbol.firstElementChild;
  // A cropped image has its own size.
  const size = image.getAttribute('width') === '100%' ? ['width', 'height'] : [];
  for (const name of [...size, 'opacity', 'transform']) {
    if (use.hasAttribute(name)) image.setAttribute(name, use.getAttribute(name));
  }
  use.replaceWith(image);
  symbol.remove();
}
