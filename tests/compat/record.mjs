// node record.mjs CHECKOUT [stores|cluster_file|sign_in|notice|browser|init]...
//
// Keeps a release for the tests in this folder: all of it, or the named parts. CHECKOUT is a clone at its commit, with the program in
// build/release. See README.md.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFile, copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { writeBrowsers } from './browser_scene.mjs';
import { check } from './cluster_file.mjs';
import { writeNotice } from './notice_scene.mjs';
import { releasesFolder } from './released.mjs';
import { writeStores } from './scene.mjs';
import { writeSignIn } from './sign_in_scene.mjs';

const show = (command, ...args) => execFileSync(command, args, { stdio: ['ignore', 'pipe', 'inherit'] }).toString().trim();
const archive = (source, file) => show('tar', '-C', source, '--exclude=*lock*', '--owner=0', '--group=0', '-cJf', file, '.');
const writeJson = (file, value) => writeFile(file, `${JSON.stringify(value, undefined, 1)}\n`);

/** The stores, a backup, and what clients have seen of them. */
async function recordStores(program, folder) {
  const { cluster, seen, exported, backup } = await writeStores(program);
  try {
    archive(path.join(cluster.folder, 'data'), path.join(folder, 'stores.tar.xz'));
    archive(backup, path.join(folder, 'backup.tar.xz'));
    await writeJson(path.join(folder, 'seen.json'), seen);
    await writeFile(path.join(folder, 'exported.jsonl'), exported);
  } finally {
    await cluster.stop();
  }
}

/** A cluster file with every key. */
async function recordClusterFile(program, folder) {
  const file = fileURLToPath(new URL('cluster.yaml', import.meta.url));
  const { code, output } = await check(program, file);
  assert.equal(code, 0, output);
  await copyFile(file, path.join(folder, 'cluster.yaml'));
}

/** The stores of a smaller scene as `name`.tar.xz, and what it has returned as `name`.json. */
async function recordScene({ cluster, seen }, name) {
  try {
    archive(path.join(cluster.folder, 'data'), `${name}.tar.xz`);
    await writeJson(`${name}.json`, seen);
  } finally {
    await cluster.stop();
  }
}

/** The folders of `inkmesh init` for one server, and for three with a later fourth and an operator's edits. */
async function recordInit(program, folder) {
  const cwd = await temporaryFolder();
  const init = (...words) => execFileSync(program, ['init', ...words], { cwd });
  try {
    init('school.example.org', '10.0.0.2');
    init('draw.example.org', '10.0.0.7', '10.0.0.8', '10.0.0.9');
    await appendFile(path.join(cwd, 'draw.example.org/cluster.yaml'), 'keep: [{channels: "chat_*", days: 30}]\n');
    await appendFile(path.join(cwd, 'draw.example.org/haproxy.cfg'), '\nbackend login\n    server oauth2-proxy 127.0.0.1:4180\n');
    init('draw.example.org', '10.0.0.10');
    archive(cwd, path.join(folder, 'init.tar.xz'));
  } finally {
    await rm(cwd, { recursive: true });
  }
}

const [checkout, ...named] = process.argv.slice(2);
const program = path.resolve(checkout ?? '', 'build/release/inkmesh');
const PARTS = {
  stores: (folder) => recordStores(program, folder),
  cluster_file: (folder) => recordClusterFile(program, folder),
  sign_in: async (folder) => recordScene(await writeSignIn(program, path.resolve(checkout, 'web')), path.join(folder, 'sign_in')),
  notice: async (folder) => recordScene(await writeNotice(program), path.join(folder, 'notice')),
  browser: async (folder) => recordScene(await writeBrowsers(program), path.join(folder, 'browser')),
  init: (folder) => recordInit(program, folder),
};
if (!checkout || !named.every((part) => part in PARTS)) {
  console.error(`usage: node record.mjs CHECKOUT [${Object.keys(PARTS).join('|')}]...`);
  process.exit(2);
}
const commit = show('git', '-C', checkout, 'log', '-1', '--format=%cs-%h', '--abbrev=7');
const folder = path.join(releasesFolder, commit);
await mkdir(folder, { recursive: true });
await writeFile(path.join(folder, 'commit.txt'), `${show('git', '-C', checkout, 'rev-parse', 'HEAD')}\n`);
await writeFile(path.join(folder, 'version.txt'), `${JSON.parse(await readFile(path.join(checkout, 'package.json'), 'utf8')).version}\n`);
for (const part of named.length > 0 ? named : Object.keys(PARTS)) await PARTS[part](folder);
console.log(show('du', '-ab', folder));
