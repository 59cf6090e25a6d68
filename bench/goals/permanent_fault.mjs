// Clients of two nodes draw on while the third one is cut off from everybody, for good. It needs root.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { projectRoot, temporaryFolder } from '../../tests/e2e/support/cluster.mjs';
import { run } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const NOT_ALLOWED = 77;

const out = await temporaryFolder();
try {
  const faults = [path.join(projectRoot, 'tests/faults/main.mjs'), '--setup', 'plain', '--nodes', '3', '--seconds', '12', '--stay', 'isolated', '--out', out];
  const { code, stdout, stderr } = await run(process.execPath, faults, { timeoutMs: 600_000 });
  if (code === NOT_ALLOWED) {
    console.log(stderr);
  } else {
    assert.equal(code, 0, stdout + stderr);
    const { samples } = JSON.parse(await readFile(path.join(out, 'stay-isolated-1/verdict.json'), 'utf8'));
    figure('longest wait for an ack, from 4 s after the cut on', Math.max(...samples.gap_with_a_fault_that_stays), 'ms', { atMost: 3_000 });
  }
} finally {
  await rm(out, { recursive: true });
}
