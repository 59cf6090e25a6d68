/**
 * Excalidraw on an inkmesh cluster. README.md begins with an example.
 */
export { useInkmesh } from './use_inkmesh.js';
export { ExcalidrawBinding } from './binding.js';
