// The adapters of today and of the last release.
import { rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { latest, unpack } from '../../../tests/compat/released.mjs';
import { projectRoot, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import * as current from '../../packages/socketio/index.js';

async function importReleased() {
  const folder = await temporaryFolder();
  try {
    await unpack(path.join(latest.home, 'inkmesh-socketio.tgz'), folder);
    await symlink(path.join(projectRoot, 'web/node_modules'), path.join(folder, 'node_modules'));
    return await import(pathToFileURL(path.join(folder, 'package/esm/index.js')));
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Applications run both side by side during a deploy. */
export const adapters = { current, last: await importReleased() };
