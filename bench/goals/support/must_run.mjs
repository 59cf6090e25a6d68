import assert from 'node:assert/strict';
import path from 'node:path';
import { projectRoot } from '../../../tests/e2e/support/cluster.mjs';
import { run } from '../../../tests/e2e/support/process.mjs';

/**
 * Runs a program for up to half an hour. Rejects with its output unless it succeeds.
 * @param {string} program An absolute path, or one from the project's root.
 * @param {string[]} args
 */
export async function mustRun(program, args) {
  const { code, stdout, stderr } = await run(path.resolve(projectRoot, program), args, { timeoutMs: 1_800_000 });
  assert.equal(code, 0, stdout + stderr);
}
