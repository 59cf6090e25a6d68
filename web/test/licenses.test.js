import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { licensesOf } from '../licenses.mjs';

const web = fileURLToPath(new URL('..', import.meta.url));

it('a precompiled package brings the licenses of the packages in it', async () => {
  assert.match(await licensesOf(['node_modules/pica/dist/pica.js'], web, []), /^multimath [\d.]+: MIT$/m);
});

it('WebAssembly of unknown sources stops the build', async (context) => {
  const folder = await mkdtemp(path.join(tmpdir(), 'inkmesh-licenses-'));
  context.after(() => rm(folder, { recursive: true }));
  const file = 'node_modules/newcomer/index.js';
  await mkdir(path.dirname(path.join(folder, file)), { recursive: true });
  await writeFile(path.join(folder, file), `export default '${btoa('\0asm\x01\0\0\0')}';`);
  await assert.rejects(licensesOf([file], folder, []), /contains WebAssembly.*list newcomer in web\/licenses\.mjs/);
});
