// Lets nodes open kept stores as they do after an upgrade. A node recognizes an unpacked data.mdb as a copy by its inode and birth time, and
// then resyncs, resets the readers of the feed and founds a new cluster. That would hide the loss of the feed or of the id.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../e2e/support/process.mjs';

/** @typedef {{ inode: string, bornNs: string }} FileId */

/**
 * The identity of a node's data.mdb.
 * @param {{ dataFolder: string }} node
 * @returns {Promise<FileId>}
 */
export async function fileIdOf(node) {
  const { ino, birthtimeNs } = await stat(path.join(node.dataFolder, 'data.mdb'), { bigint: true });
  return { inode: String(ino), bornNs: String(birthtimeNs) };
}

/**
 * Compiles a C file of this folder for LD_PRELOAD, once for each cluster.
 * @param {{ folder: string }} cluster
 * @param {string} name
 */
export async function buildLibrary(cluster, name) {
  const library = path.join(cluster.folder, `${name}.so`);
  if (existsSync(library)) return library;
  const { code, stderr } = await run(process.env.INKMESH_TEST_CC ?? 'cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, fileURLToPath(new URL(`${name}.c`, import.meta.url))]);
  assert.equal(code, 0, stderr);
  return library;
}

/**
 * From their next start on, the nodes take their files for the originals. No byte of a store changes.
 * @param {import('../e2e/support/cluster.mjs').Cluster} cluster
 * @param {FileId[]} originals one for each node
 */
export async function passAsOriginals(cluster, originals) {
  const copies = await Promise.all(cluster.nodes.map(fileIdOf));
  cluster.env.LD_PRELOAD = await buildLibrary(cluster, 'in_place');
  cluster.env.INKMESH_FILE_IDS = originals.map(({ inode, bornNs }, at) => `${copies[at].inode} ${inode} ${bornNs}`).join(' ');
}
