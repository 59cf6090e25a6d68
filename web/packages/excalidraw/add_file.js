// Adds the drawing of a file to a board.
import { randomClient } from 'inkmesh-client';
import { readDrawing } from './drawing_file.js';
import { stampsAfter } from './elements.js';
import { TEXTS, notify } from './notices.js';
import { repairColor } from './properties.js';
import { differs, repairFile } from './repair.js';
import { repairReferences, restoreAll } from './restore.js';

/**
 * @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api
 *
 * @typedef {object} AddOptions
 * @property {import('./notices.js').Texts} [texts]
 * @property {() => {files: Map<string, string>, gone: Set<string>}} stored What the board knows beyond its editor: all images, and
 *     the ids of elements that were removed permanently.
 * @property {(read: () => Promise<void>) => Promise<void>} receive Runs a function that gives a file to the editor. The board counts the file
 *     as a waiting change until a reload would lose none of it, and then the promise resolves.
 */

const PLAIN_BACKGROUND = '#ffffff';

/** By API, the options of the board that the editor shows now. @type {WeakMap<Api, AddOptions>} */
export const boards = new WeakMap();

/**
 * Does what a drop of the file does. The editor must have loaded a board, and the person must be allowed to draw.
 *
 * @param {Api} api
 * @param {Blob} file A `.excalidraw`, or a PNG or SVG that was exported with "Embed scene".
 * @param {Pick<AddOptions, 'texts'>} [options] In place of those of the board.
 * @returns {Promise<void>} Resolves when a node or the browser's storage has the whole drawing, with its images and its background.
 *     Rejects if the file has no drawing, with a message for the person.
 */
export async function addFile(api, file, options) {
  const board = { ...boards.get(api), ...options };
  await board.receive(async () => {
    const drawing = await readDrawing(file);
    if (!drawing) throw new Error(board.texts?.notADrawing ?? TEXTS.notADrawing);
    addDrawing(api, drawing, board);
  });
}

/**
 * New elements come above all others. Those that the board has already, by their ids, become as the drawing has them. One undo takes
 * everything back.
 *
 * @param {Api} api
 * @param {import('./drawing_file.js').Drawing} drawing
 * @param {AddOptions} options
 */
export function addDrawing(api, drawing, { texts, stored }) {
  const board = stored();
  const { elements, empty } = restoreAll(drawing.elements);
  const allowed = elements.filter(({ id }) => !board.gone.has(id));
  const added = repairReferences(allowed, api.getSceneElements());
  const { files, missing } = takeImages(added, drawing.files, api.getFiles(), board.files);
  /** @type {Map<string, any>} */
  const scene = new Map(api.getSceneElementsIncludingDeleted().map((element) => [element.id, element]));
  for (const element of added) {
    const present = scene.get(element.id);
    if (present && !differs(present, element)) continue;
    scene.set(element.id, { ...element, index: present?.index ?? null, ...stampsAfter(present?.version ?? 0) });
  }
  // A drawing with a plain background does not change the one that people have chosen.
  const color = repairColor(drawing.appState.viewBackgroundColor) ?? PLAIN_BACKGROUND;
  const appState = color === PLAIN_BACKGROUND ? null : { viewBackgroundColor: color };
  const update = { elements: [...scene.values()], appState, captureUpdate: 'IMMEDIATELY', isRepaired: true };
  api.updateScene(/** @type {any} */ (update));
  if (files.length > 0) api.addFiles(files);
  const shown = added.map(({ id }) => scene.get(id));
  if (shown.length > 0) api.scrollToContent(shown, { fitToContent: true, animate: false });
  notify(api, texts, 'emptyLeftOut', empty);
  notify(api, texts, 'removedLeftOut', elements.length - added.length);
  notify(api, texts, 'imagesMissing', missing);
}

/**
 * The images that elements show. An image gets another id if the board may know its id as another picture.
 *
 * @param {import('./elements.js').Element[]} elements Their `fileId` may be changed.
 * @param {Record<string, any>} given Of the drawing.
 * @param {Record<string, {dataURL: string}>} present Of the editor.
 * @param {Map<string, string>} stored Of the board.
 * @returns {{files: any[], missing: number}}
 */
function takeImages(elements, given, present, stored) {
  const images = elements.filter(({ type }) => type === 'image');
  const files = new Map();
  let missing = 0;
  for (const id of new Set(images.map(({ fileId }) => fileId))) {
    const file = repairFile({ created: Date.now(), ...given[id], id });
    const isTaken = present[id] ? present[id].dataURL !== file?.dataURL : stored.has(id);
    if (file) files.set(id, isTaken ? { ...file, id: randomClient() } : file);
    else if (!isTaken) ++missing;
  }
  for (const image of images) image.fileId = files.get(image.fileId)?.id ?? image.fileId;
  return { files: [...files.values()], missing };
}
