// The adapters of today and of kept releases.
import { rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { keptRelease, latest, unpack } from '../../../tests/compat/released.mjs';
import { projectRoot, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import * as current from '../../socketio/index.js';

export async function importAdapter(release) {
  const folder = await temporaryFolder();
  try {
    await unpack(path.join(release.folder, 'inkmesh-socketio.tgz'), folder);
    await symlink(path.join(projectRoot, 'web/node_modules'), path.join(folder, 'node_modules'));
    return await import(pathToFileURL(path.join(folder, 'package/esm/index.js')));
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** `released` is 0.4.0, whose faults the differential tests must find. Applications may run it beside newer adapters. */
export const adapters = {
  current,
  last: await importAdapter(latest),
  released: await importAdapter(keptRelease('0.4.0')),
};
