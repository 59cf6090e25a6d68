// The libraries under test, compiled so that each simulated page loads a copy of its own, with its own globals.
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import vm from 'node:vm';
import { projectRoot } from '../support/cluster.mjs';

const WEB = path.join(projectRoot, 'web');
const ENTRY = `export { open } from './client/inkmesh.js';
export { ExcalidrawBinding } from './excalidraw/binding.js';
export { versionsOf } from './excalidraw/versions.js';`;
/** Only a browser can load Excalidraw. */
const EDITOR_FUNCTIONS = `export { repair as restore } from './repair.js';
export const guardInputs = () => {};
export const isElementLink = () => false;`;
/** The globals that belong to a page. All others are those of Node.js. */
const GLOBALS = ['globalThis', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'queueMicrotask', 'performance', 'Date', 'Math',
  'console', 'document', 'location', 'navigator', 'addEventListener', 'removeEventListener', 'indexedDB', 'IDBKeyRange', 'sessionStorage',
  'localStorage', 'WebSocket', 'fetch'];

/**
 * @param {{file: string, source: string}} [mutant] Replaces one file of the repository.
 * @returns {Promise<(globals: object) => any>} Loads the libraries into a page.
 */
export async function compileLibrary(mutant) {
  const replaced = new Map([[path.join(WEB, 'packages/excalidraw/editor_functions.js'), EDITOR_FUNCTIONS]]);
  if (mutant) replaced.set(path.join(projectRoot, mutant.file), mutant.source);
  const load = async ({ path: file }) => ({ contents: replaced.get(file) ?? await readFile(file, 'utf8') });
  const { outputFiles } = await createRequire(`${WEB}/`)('esbuild').build({
    stdin: { contents: ENTRY, resolveDir: path.join(WEB, 'packages') },
    bundle: true,
    write: false,
    globalName: 'library',
    alias: { 'inkmesh-client': path.join(WEB, 'packages/client/inkmesh.js') },
    plugins: [{ name: 'replace', setup: (build) => build.onLoad({ filter: /\.js$/ }, load) }],
  });
  return vm.runInThisContext(`'use strict'; ({ ${GLOBALS} }) => { ${outputFiles[0].text}; return library; }`, { filename: 'library.js' });
}
