// The releases that are recorded here, and how tests get at their stores, and at the last one's program and libraries.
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

const last = releases.at(-1);
const home = path.join(projectRoot, 'build/released', last.name);

/** The only release that runs beside today's nodes. `home` has the files of its Debian package, and its libraries. */
export const latest = {
  ...last,
  home,
  version: readFileSync(path.join(last.folder, 'version.txt'), 'utf8').trim(),
  /** Until programs.mjs has built the program, a script that says so, and fails. */
  get program() {
    const program = path.join(home, 'usr/bin/inkmesh');
    return process.env.INKMESH_RELEASED_BIN || (existsSync(program) ? program : path.join(releasesFolder, '../missing_program'));
  },
};

/** Its program, for tests that run old and new nodes side by side. */
export let inkmeshReleased = latest.program;

/** The last release that wrote store format 4, which today's nodes convert. */
export const [format4] = releasesWith('large_store.tar.xz');

/** Whether today's nodes convert the stores of this release in the background. */
export const needsUpgrade = ({ name }) => name <= format4.name;

/** A file of deploy/ as the latest release has shipped it, such as `nginx.conf`. */
export const releasedExample = (name) => path.join(latest.home, 'usr/share/doc/inkmesh/examples', name);

/** Runs programs.mjs, for tools that CTest does not run. */
export function providePrograms() {
  if (process.env.INKMESH_RELEASED_BIN) return;
  execFileSync(process.execPath, [path.join(releasesFolder, '../programs.mjs')], { stdio: ['ignore', 2, 2] });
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

/** Unpacks the npm packages of the last release as an application in `folder` has them. Returns the folder of each. */
export async function installPackages(folder) {
  const homes = {};
  for (const name of ['client', 'excalidraw', 'socketio']) {
    homes[name] = path.join(folder, 'node_modules', `inkmesh-${name}`);
    await unpack(path.join(home, `inkmesh-${name}.tgz`), homes[name], '--strip-components=1');
  }
  return homes;
}

export async function unpack(archive, folder, ...tarOptions) {
  await mkdir(folder, { recursive: true });
  const { code, stderr } = await run('tar', ['-xf', archive, '-C', folder, ...tarOptions]);
  if (code !== 0) throw new Error(`${archive}: ${stderr}`);
}
