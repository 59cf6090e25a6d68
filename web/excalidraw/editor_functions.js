// What the binding needs of Excalidraw. Only a browser can load Excalidraw, so this file is loaded with import(), and only there.
export {
  getCommonBounds,
  isElementLink,
  isInvisiblySmallElement,
  restoreElements,
  zoomToFitBounds,
} from '@excalidraw/excalidraw';
