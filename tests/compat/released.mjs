// The releases whose programs, stores and packages are kept here, and how tests get at them.
import { existsSync } from 'node:fs';
import { mkdir, readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';

export const releasesFolder = path.join(path.dirname(fileURLToPath(import.meta.url)), 'releases');

/** The folders of all releases. The last one in the alphabet is the latest. */
export const releases = (await readdir(releasesFolder)).sort().map((name) => {
  const folder = path.join(releasesFolder, name);
  return { name, folder, json: async (file) => JSON.parse(await readFile(path.join(folder, file), 'utf8')) };
});

/** The latest release whose program and packages are kept. */
export const latest = releases.filter(({ folder }) => existsSync(path.join(folder, 'inkmesh.deb'))).at(-1);

/** The program of the latest release, for tests that run old and new nodes side by side. */
export const inkmeshReleased = process.env.INKMESH_RELEASED_BIN ?? path.join(projectRoot, 'build/release/released/usr/bin/inkmesh');

/** Why tests cannot run it here: for the option `skip`. */
export const withoutReleased = process.arch !== 'x64' && `left out: the released program is for amd64, and this machine is ${process.arch}`;

export async function unpack(archive, folder) {
  await mkdir(folder, { recursive: true });
  const { code, stderr } = archive.endsWith('.deb') ? await run('dpkg-deb', ['-x', archive, folder])
    : await run('tar', ['-xf', archive, '-C', folder]);
  if (code !== 0) throw new Error(`${archive}: ${stderr}`);
}
