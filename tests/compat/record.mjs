// node record.mjs CHECKOUT [stores]
//
// Keeps a release for the tests in this folder. CHECKOUT is a clone at its commit, with the program in build/release. With `stores`, only
// its stores are kept. See README.md.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFile, mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { check, missingKeys } from './cluster_file.mjs';
import { namesOf } from './names.mjs';
import { releasesFolder } from './released.mjs';
import { writeStores } from './scene.mjs';

const show = (command, ...args) => execFileSync(command, args, { stdio: ['ignore', 'pipe', 'inherit'] }).toString().trim();

/** The stores, and what clients have seen of them. */
async function recordStores(program, folder) {
  const { cluster, seen, exported } = await writeStores(program);
  try {
    show('tar', '-C', path.join(cluster.folder, 'data'), '--exclude=*lock*', '--owner=0', '--group=0', '-cJf', path.join(folder, 'stores.tar.xz'), '.');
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

/** The Debian package, without the manuals. */
async function recordPackage(checkout, folder) {
  const work = await temporaryFolder();
  try {
    show('cpack', '--config', path.join(checkout, 'build/release/CPackConfig.cmake'), '-B', work);
    const built = (await readdir(work)).find((name) => name.endsWith('.deb'));
    const content = path.join(work, 'content');
    show('dpkg-deb', '-R', path.join(work, built), content);
    show('sh', '-ec', `cd '${content}' && rm -r usr/share/man usr/share/doc/inkmesh/*.md usr/share/doc/inkmesh/images
      find usr etc -type f | sort | xargs md5sum > DEBIAN/md5sums`);
    show('dpkg-deb', '--root-owner-group', '-Zxz', '-z9', '-Sextreme', '-b', content, path.join(folder, 'inkmesh.deb'));
  } finally {
    await rm(work, { recursive: true });
  }
}

async function recordLibraries(checkout, folder) {
  for (const name of ['client', 'excalidraw']) {
    const file = show(process.execPath, path.join(checkout, 'web/pack.mjs'), name, folder);
    await rename(file, path.join(folder, `inkmesh-${name}.tgz`));
  }
}

const [checkout, only] = process.argv.slice(2);
if (!checkout || ![undefined, 'stores'].includes(only)) {
  console.error('usage: node record.mjs CHECKOUT [stores]');
  process.exit(2);
}
const program = path.resolve(checkout, 'build/release/inkmesh');
const commit = show('git', '-C', checkout, 'log', '-1', '--format=%cs-%h', '--abbrev=7');
const folder = path.join(releasesFolder, commit);
await mkdir(folder, { recursive: true });
await recordStores(program, folder);
if (!only) {
  await recordNames(program, folder);
  await recordPackage(checkout, folder);
  await recordLibraries(checkout, folder);
}
console.log(show('du', '-ab', folder));
