// The releases whose programs, stores and packages are kept here, and how tests get at them.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { inkmesh, projectRoot } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';

export const releasesFolder = path.join(path.dirname(fileURLToPath(import.meta.url)), 'releases');

/** The folders of all releases. The last one in the alphabet is the latest. */
export const releases = (await readdir(releasesFolder)).sort().map((name) => {
  const folder = path.join(releasesFolder, name);
  return { name, folder, json: async (file) => JSON.parse(await readFile(path.join(folder, file), 'utf8')) };
});

/** The releases whose names and npm packages are kept. */
export const withPackages = releases.filter(({ folder }) => existsSync(path.join(folder, 'names.txt')));

/** The program of the latest release, for tests that run old and new nodes side by side. */
export const inkmeshReleased = process.env.INKMESH_RELEASED_BIN ?? path.join(projectRoot, 'build/release/released/usr/bin/inkmesh');

/** The releases whose program is kept, each with its `version` and the path of its unpacked `program`. */
export const withPrograms = releases.filter(({ folder }) => existsSync(path.join(folder, 'inkmesh.deb'))).map((release) => {
  const version = readFileSync(path.join(release.folder, 'version.txt'), 'utf8').trim();
  const program = release === releases.at(-1) ? inkmeshReleased : path.resolve(inkmeshReleased, '../../..', version, 'usr/bin/inkmesh');
  return { ...release, version, program };
});

/** The only release that runs beside today's nodes. */
export const latest = withPrograms.at(-1);

/** The last release that writes store format 4, which today's nodes convert. */
export const format4 = withPrograms.find(({ version }) => version === '0.3.0');

/** Whether today's nodes convert the stores of this release in the background. */
export const needsUpgrade = ({ name }) => name <= format4.name;

/** A file of deploy/ as the latest release has shipped it, such as `nginx.conf`. */
export const releasedExample = (name) => path.resolve(inkmeshReleased, '../../share/doc/inkmesh/examples', name);

/** Why tests cannot run it here: for the option `skip`. */
export const withoutReleased = process.arch !== 'x64' && `left out: the released program is for amd64, and this machine is ${process.arch}`;

/** Restarts a node as another program. */
export async function change(node, program) {
  assert.equal((await node.stop()).code, 0);
  node.program = program;
  node.start();
  await node.ready();
}

/** The manual's check between two servers. It also waits for a resync. */
export async function healthy(node, token = '') {
  const { code, stdout } = await run(inkmesh, ['status', node.http, '--wait', '55'], { env: { INKMESH_TOKEN: token } });
  assert.equal(code, 0, stdout);
}

/** Returns a node to the latest release, which opens the same store. */
export async function downgrade(node, { token } = {}) {
  await change(node, inkmeshReleased);
  await healthy(node, token);
}

/** The npm packages that a release keeps, without `inkmesh-`. */
export const PACKAGE_NAMES = ['client', 'excalidraw', 'socketio'];

/** Unpacks the npm packages of a release as an application in `folder` has them. Returns the folder of each. */
export async function installPackages(release, folder) {
  const homes = {};
  for (const name of PACKAGE_NAMES) {
    const archive = path.join(release.folder, `inkmesh-${name}.tgz`);
    if (name === 'socketio' && !existsSync(archive)) continue; // 0.1.0 and 0.2.0
    homes[name] = path.join(folder, 'node_modules', `inkmesh-${name}`);
    await unpack(archive, homes[name], '--strip-components=1');
  }
  return homes;
}

export async function unpack(archive, folder, ...tarOptions) {
  await mkdir(folder, { recursive: true });
  const { code, stderr } = archive.endsWith('.deb') ? await run('dpkg-deb', ['-x', archive, folder])
    : await run('tar', ['-xf', archive, '-C', folder, ...tarOptions]);
  if (code !== 0) throw new Error(`${archive}: ${stderr}`);
}

/** Unpacks a release. Returns `folder`/usr/bin/inkmesh, a script that starts the program with the libraries that were kept. */
export async function unpackProgram(folder, release = latest) {
  await rm(folder, { recursive: true, force: true });
  const libraries = (await readdir(path.join(release.folder, 'libraries'))).map((name) => `libraries/${name}`);
  for (const deb of ['inkmesh.deb', ...libraries]) await unpack(path.join(release.folder, deb), folder);
  const script = path.resolve(folder, 'usr/bin/inkmesh');
  await mkdir(path.join(folder, 'usr/libexec'));
  await rename(script, path.join(folder, 'usr/libexec/inkmesh'));
  await writeFile(script, `#!/bin/sh
usr=\${0%/*}/..
LD_LIBRARY_PATH=$usr/lib/x86_64-linux-gnu exec "$usr/libexec/inkmesh" "$@"
`, { mode: 0o755 });
  return script;
}
