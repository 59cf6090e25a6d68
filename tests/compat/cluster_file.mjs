// Checks a cluster file that has every key, together with the files that it names.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { writeProxySecret } from '../e2e/support/sign_in.mjs';
import { makeCertificate } from '../e2e/support/tokens.mjs';

export const WEBHOOK_SECRET = `whsec_${randomBytes(32).toString('base64')}`;

/** Runs `inkmesh check` on a copy of the file. Returns the exit code and what it prints. */
export async function check(program, file) {
  const folder = await temporaryFolder();
  try {
    let text = await readFile(file, 'utf8');
    for (const [i, node] of ['ws1', 'ws2', 'ws3'].entries()) {
      const { stdout } = await run(program, ['keygen', node], { cwd: folder });
      text = text.replace(`@KEY${i + 1}@`, /ed25519:[^"]+/.exec(stdout)[0]);
    }
    await writeFile(path.join(folder, 'cluster.yaml'), text);
    await writeFile(path.join(folder, 'token.secret'), randomBytes(32).toString('hex'), { mode: 0o600 });
    await writeProxySecret(folder);
    await writeFile(path.join(folder, 'hook.secret'), WEBHOOK_SECRET, { mode: 0o600 });
    const { key } = await makeCertificate(folder);
    const { code } = await run('openssl', ['ec', '-in', key, '-pubout', '-out', path.join(folder, 'token.pem')]);
    assert.equal(code, 0);
    const checked = await run(program, ['check', 'cluster.yaml'], { cwd: folder });
    return { code: checked.code, output: checked.stdout + checked.stderr };
  } finally {
    await rm(folder, { recursive: true });
  }
}
