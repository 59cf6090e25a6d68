// What the binding needs of Excalidraw. Only a browser can load Excalidraw, so this file is loaded with import(), and only there.
export { getCommonBounds, isElementLink, zoomToFitBounds } from '@excalidraw/excalidraw';
export { guardInputs } from './inputs.js';
export { restore } from './restore.js';
