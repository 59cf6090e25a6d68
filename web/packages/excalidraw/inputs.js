// Repairs what enters an editor from outside, before the editor sees it: a broken element can stop the editor, an `iframe` runs its script
// at once, and unknown types are dropped. Excalidraw has no hook for most of this, so this file wraps methods of the editor's component,
// as of version 0.18.1. Saved files get back what was replaced.
import { randomClient } from 'inkmesh-client';
import { addDrawing, boards } from './add_file.js';
import { drawingOf, libraryOf, readContent } from './drawing_file.js';
import { notify } from './notices.js';
import { isRecord } from './properties.js';
import { differs, isStandIn, originalOf, repair, repairFile } from './repair.js';
import { restore, restoreAll } from './restore.js';
import { componentOf } from './undo.js';

/**
 * @typedef {import('./add_file.js').Api} Api
 * @typedef {import('./add_file.js').AddOptions} AddOptions
 */

/** Components, and actions, which all editors of a page share. */
const wrapped = new WeakSet();

/**
 * Call it again when the editor is in the page, and when it shows another board.
 *
 * @param {Api} api
 * @param {AddOptions} options
 */
export function guardInputs(api, options) {
  if (!boards.has(api)) guardApi(api);
  boards.set(api, options);
  const component = componentOf(api);
  if (!component || wrapped.has(component)) return;
  wrapped.add(component);
  guardComponent(component, api);
  for (const name of ['saveFileToDisk', 'saveToActiveFile']) saveOriginals(component.actionManager.actions[name]);
}

/** @param {{name: string}} action One that saves a `.excalidraw`. */
function saveOriginals(action) {
  if (wrapped.has(action)) return;
  wrapped.add(action);
  const asGiven = (/** @type {any} */ element) =>
    !element.isDeleted && isStandIn(element) ? originalOf(element) : element;
  wrap(action, 'perform', (perform, elements, appState, ...rest) => {
    // After an export with "Embed scene", the active file is a picture, which shows what the board shows.
    const isPicture = action.name === 'saveToActiveFile' && /\.(png|svg)$/.test(appState.fileHandle?.name);
    return perform(isPicture ? elements : elements.map(asGiven), appState, ...rest);
  });
}

/** Replaces a method. `wrapper` gets the original, and the arguments. */
function wrap(/** @type {any} */ object, /** @type {string} */ name, /** @type {Function} */ wrapper) {
  const original = object[name].bind(object);
  object[name] = (/** @type {unknown[]} */ ...values) => wrapper(original, ...values);
}

/** @param {Api} api */
function guardApi(api) {
  guardLibrary(api, api);
  wrap(api, 'updateScene', (updateScene, update) => {
    if (!update.elements || update.isRepaired) return updateScene(update);
    const present = new Map(api.getSceneElementsIncludingDeleted().map((element) => [element.id, element]));
    const ids = new Set();
    const elements = update.elements.filter(isRecord).map((given) => {
      const known = present.get(given.id);
      // An element that somebody is drawing may be incomplete.
      const isKnown = given === known || (known && known.versionNonce === given.versionNonce && !differs(known, given));
      let element = isKnown ? given : repaired(given);
      if (!element.id || ids.has(element.id)) element = { ...repaired(given), id: randomClient() };
      ids.add(element.id);
      return element;
    });
    return updateScene({ ...update, elements });
  });
}

/** @param {object} owner Of `updateLibrary()`, which also takes a file, or a promise of one. @param {Api} api */
function guardLibrary(owner, api) {
  wrap(owner, 'updateLibrary', (update, options) => {
    const read = async (/** @type {unknown} */ current) => {
      const { libraryItems: given } = options;
      const source = await (typeof given === 'function' ? given(current) : given);
      const items = source instanceof Blob ? libraryOf(await readContent(source)) : undefined;
      if (!items) return source;
      const restored = items.map(({ elements }) => restoreAll(elements));
      const empty = restored.reduce((sum, item) => sum + item.empty, 0);
      notify(api, boards.get(api).texts, 'emptyLeftOut', empty);
      return items.map((item, i) => ({ ...item, elements: restored[i].elements }));
    };
    return update({ ...options, libraryItems: read });
  });
}

/** The same object if it is sound: applications may change it in place later. @param {any} given */
function repaired(given) {
  const valid = repair(given);
  const element = { ...(restore(given) ?? valid), index: valid.index ?? null };
  const isSound = ['index', 'version', 'versionNonce'].every((name) => element[name] === given[name]);
  return isSound && Array.isArray(given.groupIds) && !differs(given, element) ? given : element;
}

/** @param {any} component @param {Api} api */
function guardComponent(component, api) {
  wrap(component, 'addElementsFromPasteOrLibrary', (add, options) => {
    const { elements, empty } = restoreAll(options.elements);
    notify(api, boards.get(api).texts, 'emptyLeftOut', empty);
    if (elements.length > 0) add({ ...options, elements });
  });

  wrap(component, 'addMissingFiles', (add, given, ...rest) => {
    const all = Object.values(given);
    const files = all.flatMap((file) => repairFile(file) ?? []);
    notify(api, boards.get(api).texts, 'imagesMissing', all.length - files.length);
    return add(files, ...rest);
  });

  guardLibrary(component.library, api);

  // An `iframe` can also come from the application's `initialData`, or from its "Open". It becomes a stand-in when it is stored.
  wrap(component, 'renderEmbeddables', (render) =>
    api.getSceneElements().some(({ type }) => type === 'iframe') ? null : render(),
  );

  wrap(component, 'handleAppOnDrop', async (drop, event) => {
    const { clientX, clientY } = event;
    const file = event.dataTransfer.files.item(0);
    if (!file) return drop(event);
    return boards.get(api).receive(async () => {
      const content = await readContent(file).catch(() => undefined); // the editor reports a file that cannot be read
      const drawing = drawingOf(content);
      if (drawing) return addDrawing(api, drawing, boards.get(api));
      if (libraryOf(content))
        return component.library.updateLibrary({ libraryItems: file, merge: true, openLibraryMenu: true });
      // An image, or a file that the editor refuses. The event has lost its data meanwhile.
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(file);
      return drop({ clientX, clientY, dataTransfer });
    });
  });
  component.forceUpdate(); // React has the old listener for drops
}
