import { createContext, useContext } from 'react';

/**
 * The board, for components of other folders that are a part of its page.
 *
 * @typedef {object} BoardContext
 * @property {string} name As a person typed it.
 * @property {string} channel
 * @property {import('inkmesh-client').InkmeshClient} [client] Undefined until the board is open, as `drawing`.
 * @property {import('inkmesh-client').Editor} [drawing]
 * @property {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} [excalidraw] Undefined until the editor is there.
 * @property {import('../common/texts.js').Texts} texts
 * @property {import('../frame/frame.js').Frame} frame
 * @property {string} language Such as "de-DE".
 * @property {'light' | 'dark'} theme
 * @property {boolean} readOnly
 * @property {import('../../packages/excalidraw/binding.js').BoardState} state
 * @property {(element?: import('react').ReactNode) => void} cover Shows an element above the whole board, which stays open and gets no
 *     keys. Without an element, the board is visible again.
 * @property {(element: import('react').ReactNode) => void} replace Closes the board, and shows an element in its place.
 */

/** @type {import('react').Context<BoardContext | undefined>} */
export const Context = createContext(undefined);

/** @returns {BoardContext} For components inside of the board's page. */
export const useBoard = () => /** @type {BoardContext} */ (useContext(Context));
