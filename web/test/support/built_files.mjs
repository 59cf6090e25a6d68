import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * The pages, the client library and the npm packages, as the build has put them into the program.
 *
 * @returns {string} Their folder in INKMESH_BUILD, which is build/release by default.
 */
export function builtFolder() {
  const build = process.env.INKMESH_BUILD ?? fileURLToPath(new URL('../../../build/release', import.meta.url));
  const folder = path.join(build, 'web/files');
  if (!existsSync(folder)) throw new Error(`${folder} is missing: build the program, or set INKMESH_BUILD`);
  return folder;
}
