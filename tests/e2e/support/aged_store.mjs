// Stores as after years of restarts. tests/store/age_store.cpp says which channels they have.
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { projectRoot } from './cluster.mjs';
import { run } from './process.mjs';

const program = path.join(process.env.INKMESH_BUILD ?? path.join(projectRoot, 'build/release'), 'age_store');

/** In each channel except `crowd`. */
export const STROKES = 5_000;

/** Writes the store of a node that has not started yet. */
export async function ageStore(node, { origins = STROKES, clients = 0 } = {}) {
  await mkdir(node.dataFolder, { recursive: true });
  const { code, stderr } = await run(program, [node.dataFolder, node.id, String(origins), String(clients)], { timeoutMs: 600_000 });
  assert.equal(code, 0, stderr);
}
