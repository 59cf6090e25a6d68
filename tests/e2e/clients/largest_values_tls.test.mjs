// All tests of largest_values.test.mjs over TLS. They need another process, because Node.js reads extra certificates only at its start.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../support/cluster.mjs';
import { PATIENCE_MS, run } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

it('the largest values work over TLS', async (test) => {
  const folder = await temporaryFolder();
  test.after(() => rm(folder, { recursive: true }));
  const files = await makeCertificate(folder);
  const env = { INKMESH_TEST_TLS: JSON.stringify(files), NODE_EXTRA_CA_CERTS: files.certificate, SSL_CERT_FILE: files.certificate };
  const tests = fileURLToPath(new URL('largest_values.test.mjs', import.meta.url));
  const { code, stdout, stderr } = await run(process.execPath, ['--test-reporter=spec', tests], { env, timeoutMs: 10 * PATIENCE_MS });
  assert.equal(code, 0, stdout + stderr);
});
