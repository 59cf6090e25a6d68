// A label is a text that names its shape, and the shape names it in turn. Excalidraw does not paint a text whose shape names another
// one, or none. That happens when two people type into one empty shape, or when one types while another attaches an arrow.
import { repair } from './repair.js';

/** @typedef {import('./elements.js').Element} Element */

const GAP = 8; // pixels between a shape and the texts below it
/** The editor paints no label for these. */
const WITHOUT_LABEL = ['text', 'embeddable'];

/**
 * Makes every text visible. A shape without a label gets one of the texts that name it, and further texts stand below the shape. Nothing is
 * stored: all readers derive the same result.
 *
 * @param {Map<string, Element | undefined>} elements By id.
 * @returns {Map<string, Element>} What to show in place of some of them. Each has a `versionNonce` of its own.
 */
export function showAllLabels(elements) {
  /** @type {Map<Element, Element[]>} */
  const textsOf = new Map();
  for (const text of elements.values()) {
    if (text?.type !== 'text' || text.isDeleted || !['string', 'number'].includes(typeof text.containerId)) continue;
    const shape = elements.get(String(text.containerId));
    if (!shape || shape.isDeleted || shape === text) continue;
    if (textsOf.has(shape)) textsOf.get(shape).push(text);
    else textsOf.set(shape, [text]);
  }
  const shown = new Map();
  for (const [shape, texts] of textsOf) {
    texts.sort((a, b) => (a.id < b.id ? -1 : 1));
    const bound = Array.isArray(shape.boundElements) ? shape.boundElements : [];
    const named = bound.find((one) => one?.type === 'text')?.id;
    const label = WITHOUT_LABEL.includes(shape.type) ? undefined : (texts.find(({ id }) => id === named) ?? texts[0]);
    if (label && label.id !== named) {
      const boundElements = [{ id: label.id, type: 'text' }, ...bound.filter((one) => one?.type !== 'text')];
      shown.set(shape.id, changed(shape, { boundElements }));
    }
    const others = texts.filter((text) => text !== label);
    if (others.length > 0) for (const text of below(repair(shape), label, others)) shown.set(text.id, text);
  }
  return shown;
}

/** @param {Element} shape Repaired. @param {Element | undefined} label @param {Element[]} texts */
function below(shape, label, texts) {
  const above = shape.points && label ? repair(label) : shape; // the box of an arrow may be far from its line
  let y = above.y + above.height + GAP;
  return texts.map((text) => {
    const { width, height } = repair(text);
    const free = changed(text, { containerId: null, x: above.x + (above.width - width) / 2, y });
    y += height + GAP;
    return free;
  });
}

/** @param {Element} element @param {object} changes */
function changed(element, changes) {
  let versionNonce = element.versionNonce % 2 ** 31;
  for (const character of JSON.stringify(changes))
    versionNonce = (31 * versionNonce + character.charCodeAt(0)) % 2 ** 31;
  return { ...element, ...changes, versionNonce };
}
