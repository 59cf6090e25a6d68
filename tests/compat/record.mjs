// node record.mjs CHECKOUT [stores|names|program|packages]...
//
// Keeps a release for the tests in this folder: all of it, or the named parts. CHECKOUT is a clone at its commit, with the program in
// build/release. See README.md.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { check, missingKeys } from './cluster_file.mjs';
import { namesOf } from './names.mjs';
import { PACKAGE_NAMES, releasesFolder } from './released.mjs';
import { writeStores } from './scene.mjs';

/** The packages of libraries whose names change with each release of Debian. The program's other libraries keep their names. */
const SHORT_LIVED = /\blib(unistring|yaml-cpp)[\d.]+/g;

const show = (command, ...args) => execFileSync(command, args, { stdio: ['ignore', 'pipe', 'inherit'] }).toString().trim();

/** The stores, a backup, and what clients have seen of them. */
async function recordStores(program, folder) {
  const { cluster, seen, exported, backup } = await writeStores(program);
  try {
    show('tar', '-C', path.join(cluster.folder, 'data'), '--exclude=*lock*', '--owner=0', '--group=0', '-cJf', path.join(folder, 'stores.tar.xz'), '.');
    if (backup) show('tar', '-C', backup, '--exclude=*lock*', '--owner=0', '--group=0', '-cJf', path.join(folder, 'backup.tar.xz'), '.');
    await writeFile(path.join(folder, 'seen.json'), `${JSON.stringify(seen, undefined, 1)}\n`);
    if (exported) await writeFile(path.join(folder, 'exported.jsonl'), exported);
  } finally {
    await cluster.stop();
  }
}

/** All names, and a cluster file with every key. */
async function recordNames(program, folder) {
  const names = await namesOf(program);
  await writeFile(path.join(folder, 'names.txt'), `${names.join('\n')}\n`);
  const file = fileURLToPath(new URL('cluster.yaml', import.meta.url));
  assert.deepEqual(missingKeys(names, await readFile(file, 'utf8')), [], `add these keys to ${file}`);
  const { code, output } = await check(program, file);
  assert.equal(code, 0, output);
  await copyFile(file, path.join(folder, 'cluster.yaml'));
}

/** The Debian package without the manuals, and the libraries that a later Debian does not have. */
async function recordProgram(checkout, folder) {
  const work = await temporaryFolder();
  try {
    show('cpack', '--config', path.join(checkout, 'build/release/CPackConfig.cmake'), '-B', work);
    const built = (await readdir(work)).find((name) => name.endsWith('.deb'));
    const content = path.join(work, 'content');
    show('dpkg-deb', '-R', path.join(work, built), content);
    show('sh', '-ec', `cd '${content}' && rm -r usr/share/man
      find usr/share/doc/inkmesh -mindepth 1 -maxdepth 1 ! -name examples ! -name copyright ! -name changelog.gz -exec rm -r {} +
      find usr etc -type f | sort | xargs md5sum > DEBIAN/md5sums`);
    show('dpkg-deb', '--root-owner-group', '-Zxz', '-z9', '-Sextreme', '-b', content, path.join(folder, 'inkmesh.deb'));
    await writeFile(path.join(folder, 'version.txt'), `${show('dpkg-deb', '--field', path.join(work, built), 'Version')}\n`);
    const libraries = path.join(folder, 'libraries');
    await mkdir(libraries, { recursive: true });
    const needed = show('dpkg-deb', '--field', path.join(work, built), 'Depends').match(SHORT_LIVED);
    execFileSync('apt-get', ['download', ...needed], { cwd: libraries, stdio: 'inherit' });
  } finally {
    await rm(work, { recursive: true });
  }
}

async function recordNpmPackages(checkout, folder) {
  for (const name of PACKAGE_NAMES.filter((one) => existsSync(path.join(checkout, 'web', one)))) {
    const file = show(process.execPath, path.join(checkout, 'web/pack.mjs'), name, folder);
    await rename(file, path.join(folder, `inkmesh-${name}.tgz`));
  }
}

const [checkout, ...named] = process.argv.slice(2);
const program = path.resolve(checkout ?? '', 'build/release/inkmesh');
const PARTS = {
  stores: (folder) => recordStores(program, folder),
  names: (folder) => recordNames(program, folder),
  program: (folder) => recordProgram(checkout, folder),
  packages: (folder) => recordNpmPackages(checkout, folder),
};
if (!checkout || !named.every((part) => part in PARTS)) {
  console.error(`usage: node record.mjs CHECKOUT [${Object.keys(PARTS).join('|')}]...`);
  process.exit(2);
}
const commit = show('git', '-C', checkout, 'log', '-1', '--format=%cs-%h', '--abbrev=7');
const folder = path.join(releasesFolder, commit);
await mkdir(folder, { recursive: true });
for (const part of named.length > 0 ? named : Object.keys(PARTS)) await PARTS[part](folder);
console.log(show('du', '-ab', folder));
