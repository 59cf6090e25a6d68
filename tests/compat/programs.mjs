// node programs.mjs
//
// Builds the last release from its commit into build/released, unless it is already there.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { latest } from './released.mjs';

/** @typedef {{ folder: string, version: string, home: string }} Release */

/**
 * Without a build type nothing is optimized, which saves most of the compiler's time. Without an entry in the cache of ccache, the
 * preprocessor need not run twice. The installed npm packages are shared by hard links, and replaced if the release has others.
 */
const BUILD = `project=$1 commit=$2 target=$3
  git -C "$project" archive -o "$PWD/source.tar" "$commit" -- . ':!tests'
  tar -xf source.tar
  cmake -DFOLDER="$project/web" -P "$project/web/npm_ci.cmake"
  cp -al "$project/web/node_modules" web || cp -an "$project/web/node_modules" web
  export CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1
  cmake -G Ninja -B build -DCMAKE_BUILD_TYPE= -DCMAKE_UNITY_BUILD=ON -DINKMESH_TESTS=OFF
  cmake --build build --target inkmesh
  cpack --config build/CPackConfig.cmake -D CPACK_DEBIAN_COMPRESSION_TYPE=none -B package
  dpkg-deb -x package/*.deb "$target"
  mv package/*.deb "$target/inkmesh.deb"
  cp -L build/web/files/inkmesh-client.tgz build/web/files/inkmesh-excalidraw.tgz build/web/files/inkmesh-socketio.tgz build/web/files/inkmesh.py "$target"`;

/** @param {Release} release @param {string} target */
async function buildFromCommit({ folder, version }, target) {
  const commit = (await readFile(path.join(folder, 'commit.txt'), 'utf8')).trim();
  if (spawnSync('git', ['-C', projectRoot, 'cat-file', '-e', `${commit}^{commit}`]).status !== 0) {
    const remedy = existsSync(path.join(projectRoot, '.git'))
      ? 'This clone does not have it. Run `git fetch --unshallow`'
      : 'This folder has no git history. Use `git clone`, and in a shallow clone `git fetch --unshallow`';
    console.error(`Tests with release ${version} build its program from commit ${commit}. ${remedy}. The short suite works without it.`);
    process.exit(1);
  }
  console.log(`Building release ${version} from its commit (this takes some minutes, once)`);
  const source = `${target}-source`;
  await rm(source, { recursive: true, force: true });
  await mkdir(source);
  execFileSync('sh', ['-ec', BUILD, 'sh', projectRoot, commit, target], { cwd: source, stdio: 'inherit' });
  await rm(source, { recursive: true });
}

/**
 * The release's folder appears whole or not at all. It is made again if its program no longer starts, as after an upgrade of libraries.
 * @param {Release} release
 */
async function provide(release) {
  const program = path.join(release.home, 'usr/bin/inkmesh');
  if (spawnSync(program, ['--version']).status !== 0) {
    const draft = `${release.home}.new`;
    for (const folder of [release.home, draft]) await rm(folder, { recursive: true, force: true });
    await buildFromCommit(release, draft);
    await rename(draft, release.home);
  }
  execFileSync(program, ['--version'], { stdio: 'inherit' });
}

if (process.argv.length > 2) {
  console.error('usage: node programs.mjs');
  process.exit(2);
}
if (!process.env.INKMESH_PROGRAMS_LOCKED) {
  // The tests of several presets share the folder.
  const folder = path.dirname(latest.home);
  await mkdir(folder, { recursive: true });
  const env = { ...process.env, INKMESH_PROGRAMS_LOCKED: '1' };
  const { status, error } = spawnSync('flock', [folder, process.execPath, fileURLToPath(import.meta.url)], { env, stdio: 'inherit' });
  if (error) throw error;
  process.exit(status ?? 1);
}
await provide(latest);
