// Undo and redo must not take back the work of other people. Excalidraw records each step with the values before and after it, and
// its API can only clear these steps. So this file edits them in private fields of the editor's component, as of version 0.18.1.

/**
 * Takes changes of other people out of the steps of this person. Steps no longer create or delete an element that somebody else has
 * changed, nor the shape around a changed label.
 *
 * @param {object | undefined} component See componentOf().
 * @param {{element: object, names: string[]}[]} changes The elements as the editor shows them next, and the changed properties.
 */
export function keepElements(component, changes) {
  const ids = new Set(changes.map(({ element }) => element.id));
  for (const { elementsChange } of stepsOf(component)) {
    const { added, removed, updated } = elementsChange;
    for (const { element, names } of changes) {
      for (const id of [element.id, element.containerId]) {
        added.delete(id);
        removed.delete(id);
      }
      // A step has only those `boundElements` that it has added or removed.
      const values = names.filter((name) => name !== 'boundElements');
      forget(updated.get(element.id), values);
    }
    for (const part of [...updated.values()].flatMap(partsOf)) {
      part.boundElements &&= part.boundElements.filter(({ id }) => !ids.has(id));
    }
  }
  // Moves with arrow keys are recorded later, as the difference from this snapshot.
  for (const { element, names } of changes) {
    const recorded = component?.store.snapshot.elements.get(element.id);
    if (recorded) for (const name of names) recorded[name] = element[name];
  }
}

/** The same for the colour of the canvas. */
export function keepBackground(component) {
  for (const { appStateChange } of stepsOf(component)) forget(appStateChange.delta, ['viewBackgroundColor']);
}

/**
 * Adds a step for a change that the editor has not made.
 *
 * @param {object} component See componentOf().
 * @param {() => void} reverse Undoes the change, redoes it when called again, and so on.
 * @returns {() => void} Undoes the step, also if others have followed it.
 */
export function addStep({ history }, reverse) {
  const { undoStack, redoStack } = history;
  const step = {
    elementsChange: { added: new Map(), removed: new Map(), updated: new Map() },
    appStateChange: {},
    inverse: () => step,
    applyLatestChanges: () => step,
    applyTo(elements, appState) {
      reverse();
      return [elements, appState, true];
    },
  };
  const showButtons = () => {
    const { isUndoStackEmpty, isRedoStackEmpty } = history;
    history.onHistoryChangedEmitter.trigger({ isUndoStackEmpty, isRedoStackEmpty });
  };
  undoStack.push(step);
  redoStack.length = 0;
  showButtons();
  return () => {
    if (!undoStack.includes(step)) return;
    redoStack.push(...undoStack.splice(undoStack.indexOf(step), 1));
    showButtons();
    reverse();
  };
}

const stepsOf = (component) => (component ? [...component.history.undoStack, ...component.history.redoStack] : []);

/** The values before and after a step. */
const partsOf = (delta) => (delta ? [delta.deleted, delta.inserted] : []);

function forget(delta, names) {
  for (const part of partsOf(delta)) for (const name of names) delete part[name];
}

/**
 * The React component of an editor. Undefined if the editor is not in the page.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 */
export function componentOf(api) {
  for (const node of document.querySelectorAll('.excalidraw')) {
    const component = componentAt(node, api);
    if (component) return component;
  }
  return undefined;
}

/** Whether a node of the page is a part of an editor. */
export const isPartOf = (api, node) => Boolean(node?.closest && componentAt(node.closest('.excalidraw'), api));

function componentAt(node, api) {
  const key = Object.keys(node ?? {}).find((name) => name.startsWith('__reactFiber$'));
  for (let fiber = node?.[key]; fiber; fiber = fiber.return) {
    if (fiber.stateNode?.history && fiber.stateNode.id === api.id) return fiber.stateNode;
  }
  return undefined;
}
