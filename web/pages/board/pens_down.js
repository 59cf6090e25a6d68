// Pens down on the board. The binding's `readOnly` would take back the changes that wait, so only the editor changes to its view mode.
import { useEffect, useState } from 'react';
import { flushSync } from 'react-dom';
import { componentOf } from '../../packages/excalidraw/undo.js';

/** @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api */

/**
 * Ends what the person is in the middle of, as if they had lifted the pen or pressed Escape.
 *
 * @param {Api} api
 * @param {PointerEvent} [pointer] The last event of a pointer that is down.
 */
function finish(api, pointer) {
  const component = componentOf(api);
  if (!component) return;
  const { activeTool } = api.getAppState();
  // Each step needs the state that the one before has left.
  flushSync(() => pointer?.target.dispatchEvent(new PointerEvent('pointerup', pointer)));
  const escape = new KeyboardEvent('keydown', { key: 'Escape', cancelable: true });
  flushSync(() => document.querySelector('#board .excalidraw-wysiwyg')?.dispatchEvent(escape));
  const { multiElement, editingLinearElement } = api.getAppState();
  const { actionManager } = component;
  if (multiElement || editingLinearElement)
    flushSync(() => actionManager.executeAction(actionManager.actions.finalize));
  /** @type {HTMLElement} */ (document.querySelector('.confirm-dialog-buttons button'))?.click(); // cancels "Reset the canvas"
  api.updateScene({ appState: { activeTool, contextMenu: null, openPopup: null, croppingElementId: null } });
}

/**
 * @param {import('../frame/frame.js').Frame} frame
 * @param {Api} [api]
 * @returns {boolean} Whether the editor must be in its view mode.
 */
export function usePensDown(frame, api) {
  const [isWatching, setIsWatching] = useState(frame.isWatching);
  useEffect(() => {
    /** @type {PointerEvent | undefined} */
    let pointer;
    const ending = new AbortController();
    const options = { capture: true, signal: ending.signal };
    /** @param {PointerEvent} event */
    const follow = (event) => {
      const isOnCanvas = event.target instanceof HTMLCanvasElement;
      pointer = event.buttons !== 0 && (pointer || isOnCanvas) ? event : undefined;
    };
    for (const type of ['pointerdown', 'pointermove', 'pointerup']) addEventListener(type, follow, options);
    setIsWatching(frame.isWatching);
    const end = frame.on('watching', () =>
      // The news may come while React renders.
      queueMicrotask(() => {
        if (frame.isWatching && api) finish(api, pointer);
        setIsWatching(frame.isWatching);
      }),
    );
    return () => {
      ending.abort();
      end();
    };
  }, [frame, api]);
  return isWatching;
}
