// References between elements that would hide or misplace some of them.
//
// A label is a text that names its shape, and the shape names it in turn. Excalidraw does not paint a text whose shape names another
// one, or none. That happens when two people type into one empty shape, or when one types while another attaches an arrow.
import { reattached } from './arrows.js';
import { repair } from './repair.js';

/** @typedef {import('./elements.js').Element} Element */

const GAP = 8; // pixels between a shape and the texts below it
/** The editor paints no label for these. */
const WITHOUT_LABEL = ['text', 'embeddable'];
const FRAMES = ['frame', 'magicframe'];

/**
 * Whether an element is in a frame that is none, or is a frame within a frame. If such references form a cycle, the editor paints none
 * of the elements.
 *
 * @param {Element} element
 * @param {Map<string, Element | undefined>} elements By id.
 */
export function hasFalseFrame({ type, frameId }, elements) {
  const frame = referred(frameId, elements);
  return Boolean(frame) && (FRAMES.includes(type) || !FRAMES.includes(frame.type));
}

/** Programs also write ids as numbers. */
const isId = (/** @type {unknown} */ value) => ['string', 'number'].includes(typeof value);

/** Undefined if it is missing or deleted. @param {unknown} id @param {Map<string, Element | undefined>} elements */
function referred(id, elements) {
  const element = isId(id) ? elements.get(String(id)) : undefined;
  return element?.isDeleted === true ? undefined : element;
}

/**
 * Makes every element visible. A shape without a label gets one of the texts that name it, and further texts stand below the shape. A text
 * whose shape is missing becomes a free text, because the editor lets nobody select a label. An arrow ends at its shapes. Nothing is
 * stored: all readers derive the same result.
 *
 * @param {Map<string, Element | undefined>} elements By id.
 * @returns {Map<string, Element>} What to show in place of some of them. Each has a `versionNonce` of its own.
 */
export function showAll(elements) {
  /** @type {Map<Element, Element[]>} */
  const textsOf = new Map();
  const shown = new Map();
  for (const text of elements.values()) {
    if (text?.type !== 'text' || text.isDeleted || !isId(text.containerId)) continue;
    const shape = referred(text.containerId, elements);
    if (!shape || shape === text) shown.set(text.id, changed(text, { containerId: null }));
    else if (textsOf.has(shape)) textsOf.get(shape).push(text);
    else textsOf.set(shape, [text]);
  }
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
  for (const [id, element] of elements) {
    if (element && hasFalseFrame(element, elements))
      shown.set(id, changed(shown.get(id) ?? element, { frameId: null }));
    const ends =
      element?.type === 'arrow' && !element.isDeleted && reattached(element, (other) => referred(other, elements));
    if (ends) shown.set(id, changed(shown.get(id) ?? element, ends));
  }
  return shown;
}

/** @param {Element} shape Repaired. @param {Element | undefined} label @param {Element[]} texts */
function below(shape, label, texts) {
  const above = shape.points && label ? repair(label) : shape; // the box of an arrow may be far from its line
  let y = above.y + above.height + GAP;
  return texts.map((text) => {
    const { width, height } = repair(text);
    // A frame would cut off what reaches over its edge.
    const free = changed(text, { containerId: null, frameId: null, x: above.x + (above.width - width) / 2, y });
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
