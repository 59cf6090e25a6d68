// The releases that are recorded here, and how tests get at their stores, packages and programs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readFile, readdir } from 'node:fs/promises';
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

/** The releases whose folder has this file. */
export function releasesWith(file) {
  const found = releases.filter(({ folder }) => existsSync(path.join(folder, file)));
  assert.ok(found.length > 0, `no release has ${file}`);
  return found;
}

/** The releases whose names and npm packages are kept. */
export const withPackages = releasesWith('names.txt');

/** The path of a release's program. Until programs.mjs has provided it, that of a script which says so, and fails. */
function programIn(home) {
  const program = path.join(home, 'usr/bin/inkmesh');
  return existsSync(program) ? program : path.join(releasesFolder, '../missing_program');
}

/** The releases whose `program` tests can run: those with a kept package, and the last one. `home` has the files of the package. */
export const withPrograms = releases.flatMap((release) => {
  const isLast = release === releases.at(-1);
  if (!isLast && !existsSync(path.join(release.folder, 'inkmesh.deb'))) return [];
  const version = readFileSync(path.join(release.folder, 'version.txt'), 'utf8').trim();
  const home = path.join(projectRoot, 'build/released', release.name);
  return { ...release, version, home, get program() { return (isLast && process.env.INKMESH_RELEASED_BIN) || programIn(home); } };
});

/** The only release that runs beside today's nodes. */
export const latest = withPrograms.at(-1);

/** Its program, for tests that run old and new nodes side by side. */
export let inkmeshReleased = latest.program;

/** A release whose program is kept. */
export const keptRelease = (version) => withPrograms.find((release) => release.version === version);

/** The last release that writes store format 4, which today's nodes convert. */
export const format4 = keptRelease('0.3.0');

/** Whether today's nodes convert the stores of this release in the background. */
export const needsUpgrade = ({ name }) => name <= format4.name;

/** A file of deploy/ as the latest release has shipped it, such as `nginx.conf`. */
export const releasedExample = (name) => path.join(latest.home, 'usr/share/doc/inkmesh/examples', name);

/** Why tests cannot run the kept programs here: for the option `skip`. */
export const withoutReleased = process.arch !== 'x64' && `left out: the kept programs are for amd64, and this machine is ${process.arch}`;

/** Runs programs.mjs, for tools that CTest does not run. */
export function providePrograms() {
  const which = process.env.INKMESH_RELEASED_BIN ? ['kept'] : [];
  execFileSync(process.execPath, [path.join(releasesFolder, '../programs.mjs'), ...which], { stdio: ['ignore', 2, 2] });
  inkmeshReleased = latest.program;
}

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
