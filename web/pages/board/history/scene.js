// What the history of a board consists of: elements of Excalidraw.
import { elementOf, join, readStrokes } from '../../../packages/excalidraw/elements.js';
import { showAll } from '../../../packages/excalidraw/references.js';
import { repairColor } from '../../../packages/excalidraw/properties.js';
import { placeOf, repair } from '../../../packages/excalidraw/repair.js';
import { count } from '../../common/mark.js';
import { cleanTitle } from '../../common/title.js';
import { isPage } from '../pdf/pages.js';
import { goneIn } from '../../removal/gone.js';

export const PLAIN = '#ffffff';
const [QUOTES_MAX, QUOTE_LENGTH_MAX] = [3, 40];

/**
 * The board as strokes describe it.
 *
 * @param {Iterable<import('../../../packages/history/timeline.js').Stroke>} strokes In painting order.
 * @returns {{elements: import('../../../packages/excalidraw/elements.js').Element[], files: Map<string, string>, background: string}} The elements as
 *     they are stored, without deleted ones. `files`: the hashes of images, by id.
 */
export function sceneOf(strokes) {
  const { elements, files, backgrounds } = readStrokes(/** @type {Iterable<{data: any}>} */ (strokes));
  const joined = [...elements.values()].map((versions) => join(versions.map(({ data }) => data)));
  const present = new Map(joined.filter(({ isDeleted }) => !isDeleted).map((one) => [one.id, one]));
  for (const [id, one] of showAll(present)) present.set(id, one);
  const placed = [...present.values()].map((one) => ({ one, place: placeOf(one) })).sort(byPlace);
  const background = repairColor(backgrounds.at(-1)?.data.b) ?? PLAIN;
  return { elements: placed.map(({ one }) => one), files, background };
}

function byPlace(a, b) {
  if (a.place !== b.place) return a.place < b.place ? -1 : 1;
  return a.one.id < b.one.id ? -1 : 1;
}

/** By stored version, where an element begins and how far it reaches. @type {WeakMap<object, {x: number, y: number, size: number}>} */
const reaches = new WeakMap();

/** @param {import('../../../packages/excalidraw/elements.js').Element} stored */
function reachOf(stored) {
  if (!reaches.has(stored)) {
    const { x, y, width, height, points = [] } = repair(stored);
    const size = points.reduce((most, point) => Math.max(most, Math.hypot(...point)), Math.hypot(width, height));
    reaches.set(stored, { x, y, size });
  }
  return reaches.get(stored);
}

/**
 * The elements that may reach into an area, in any rotation, and all frames. A label goes with its shape, because the editor paints
 * that of an arrow on the arrow, whatever place is stored.
 *
 * @param {import('../../../packages/excalidraw/elements.js').Element[]} elements As they are stored.
 * @param {number[]} area Left, top, right and bottom.
 */
export function nearOf(elements, [left, top, right, bottom]) {
  const isNear = (/** @type {import('../../../packages/excalidraw/elements.js').Element} */ element) => {
    const { x, y, size } = reachOf(element);
    return element.type === 'frame' || !(x + size < left || y + size < top || x - size > right || y - size > bottom);
  };
  const near = elements.filter(isNear);
  const ids = new Set(near.flatMap(({ id, containerId }) => [id, containerId ?? id]));
  return elements.filter(({ id, containerId }) => ids.has(id) || ids.has(containerId));
}

/**
 * The elements that a step has deleted, as they were before.
 *
 * @param {import('../../common/steps.js').Step | undefined} step
 * @param {import('../../../packages/excalidraw/elements.js').Element[]} left The board's elements after the step.
 * @returns {import('../../../packages/excalidraw/elements.js').Element[]}
 */
export function deletedBy(step, left) {
  const present = new Set(left.map(({ id }) => id));
  const removed = (step?.changes ?? []).flatMap((change) => change.removed.map(elementOf));
  const deleted = removed.filter((one) => one && !one.isDeleted && !present.has(one.id));
  return [...new Map(deleted.map((one) => [one.id, one])).values()];
}

/**
 * The images of some shapes that today's board no longer names. Clearing a board removes the strokes that name its images, but the
 * nodes keep their bytes.
 *
 * @param {readonly {fileId?: string | null}[]} shapes
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline
 * @returns {{id: string, hash: string}[]} Each is the `f` of a stroke that names the image again.
 */
export function missingImages(shapes, timeline) {
  const filesOf = (strokes) => readStrokes(strokes).files;
  const today = filesOf(timeline.at(Infinity));
  const ever = filesOf(timeline.changes.flatMap(({ drawn }) => drawn ?? []));
  const wanted = new Set(shapes.map(({ fileId }) => fileId));
  return [...ever].filter(([id]) => wanted.has(id) && !today.has(id)).map(([id, hash]) => ({ id, hash }));
}

/**
 * The hashes of images at a time, by id. The stroke that names an image follows its shape after the upload, so it may be later.
 *
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline
 * @param {number} ts
 * @returns {Map<string, string>}
 */
export function imagesAt(timeline, ts) {
  const firstLast = timeline.changes.flatMap(({ drawn }) => (drawn?.data?.f ? drawn : [])).reverse();
  const then = timeline.at(ts).filter(({ data }) => data?.f);
  return readStrokes(/** @type {{data: any}[]} */ ([...firstLast, ...then])).files;
}

/**
 * What a change of the log means on a board.
 *
 * @param {import('../../../packages/history/timeline.js').Change} change
 * @returns {import('../../common/steps.js').Kind | undefined} Undefined if nobody sees it.
 */
export function kindOf({ drawn, removed }) {
  const { c: names, gone } = drawn?.data ?? {};
  const isAnnouncement = Array.isArray(gone) && goneIn(drawn.data).length === gone.length; // see gone.js
  const element = isAnnouncement ? undefined : elementOf(drawn);
  const others = removed.map(elementOf).filter((one) => one && !one.isDeleted);
  // Any stroke can remove others, whatever its data is.
  if (!element && others.length > 0) return 'removed';
  if (!element) return removed.some(isBackground) || (!isAnnouncement && isBackground(drawn)) ? 'changed' : undefined;
  if (element.isDeleted) return 'removed';
  return names || others.length > 0 ? 'changed' : 'drawn';
}

const isBackground = (stroke) => typeof stroke?.data?.b === 'string';

/** By a timeline's changes: when each element was first drawn. @type {WeakMap<object, Map<string, number>>} */
const beginnings = new WeakMap();

/**
 * A stroke that declares elements as gone hides them. If the history still has them, that is a deletion like any other, and needs a step
 * before which they can be brought back.
 *
 * @param {import('../../../packages/history/timeline.js').Change} change
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline
 * @returns {'removed' | undefined}
 */
export function hidingKind({ drawn, ts }, { changes }) {
  const ids = goneIn(drawn?.data);
  if (ids.length > 0 && !beginnings.has(changes))
    beginnings.set(changes, new Map(changes.map((one) => [elementOf(one.drawn)?.id, one.ts]).reverse()));
  return ids.some((id) => beginnings.get(changes).get(id) < ts) ? 'removed' : undefined;
}

/**
 * Finds all strokes of some elements, also of older versions, and those of images that no other element has ever shown.
 *
 * @param {Set<string>} ids
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline
 * @returns {(stroke: import('../../../packages/history/timeline.js').Stroke) => boolean}
 */
export function strokesOf(ids, timeline) {
  const [own, others] = [new Set(), new Set()];
  for (const { drawn } of timeline.changes) {
    const { id, fileId } = elementOf(drawn) ?? {};
    if (fileId) (ids.has(id) ? own : others).add(fileId);
  }
  return (stroke) => {
    const file = stroke.data?.f;
    return ids.has(elementOf(stroke)?.id) || (own.has(file?.id) && !others.has(file.id));
  };
}

/**
 * The ids of the other elements that have ever shown an image of these. One file can be the image of several ids.
 *
 * @param {Set<string>} ids
 * @param {import('../../../packages/history/timeline.js').Timeline} timeline
 * @returns {string[]}
 */
export function copiesOf(ids, timeline) {
  const hashes = imagesAt(timeline, Infinity);
  const images = timeline.changes.flatMap(({ drawn }) => elementOf(drawn) ?? []).filter(({ fileId }) => fileId);
  const fileOf = (/** @type {any} */ { fileId }) => hashes.get(fileId) ?? fileId;
  const files = new Set(images.filter(({ id }) => ids.has(id)).map(fileOf));
  return [...new Set(images.filter((one) => !ids.has(one.id) && files.has(fileOf(one))).map(({ id }) => id))];
}

/**
 * Names elements for a question: counts by kind, and the beginnings of some texts.
 *
 * @param {any[]} elements As they are stored.
 * @param {import('../../common/texts.js').Texts} texts
 */
export function inWords(elements, { partPages, partImages, partShapes }) {
  const quoted = elements.filter(({ type, text }) => type === 'text' && cleanTitle(text)).slice(0, QUOTES_MAX);
  const kinds = elements
    .filter((one) => !quoted.includes(one))
    .map((one) => (isPage(one) ? partPages : one.type === 'image' ? partImages : partShapes));
  const counted = [partPages, partImages, partShapes].filter((kind) => kinds.includes(kind));
  const quote = (/** @type {string[]} */ letters) =>
    `“${letters.slice(0, QUOTE_LENGTH_MAX).join('')}${letters.length > QUOTE_LENGTH_MAX ? '…' : ''}”`;
  return [
    ...counted.map((kind) => count(kind, kinds.filter((one) => one === kind).length)),
    ...quoted.map(({ text }) => quote([...cleanTitle(text)])),
  ];
}
