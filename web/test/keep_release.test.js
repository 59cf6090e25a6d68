// The files of a release that nodes of the next one serve, too.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';

test('the next release also has the parts of pages and the npm packages of this one', async (context) => {
  const home = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-kept-'));
  context.after(() => rm(home, { recursive: true }));
  // The script keeps the files beside itself.
  const script = path.join(home, 'keep_release.mjs');
  await cp(fileURLToPath(new URL('../keep_release.mjs', import.meta.url)), script);

  const [first, next] = [path.join(home, 'first'), path.join(home, 'next')];
  for (const folder of [first, next]) await mkdir(path.join(folder, 'assets'), { recursive: true });
  await writeFile(path.join(first, 'index.html'), 'the page of the first release');
  await writeFile(path.join(first, 'assets/main-AAAA.js'), 'its script');
  await mkdir(path.join(first, 'assets/pdfjs-0a1b2c3d'));
  await writeFile(path.join(first, 'assets/pdfjs-0a1b2c3d/worker.js'), 'too large to keep');
  await writeFile(path.join(first, 'inkmesh-client-1.0.0.tgz'), Buffer.from([31, 139, 0, 255]));
  await symlink('inkmesh-client-1.0.0.tgz', path.join(first, 'inkmesh-client.tgz'));
  await writeFile(path.join(first, 'inkmesh-socketio-1.0.0-dev-5f3a9c1e.tgz'), 'released with a hash');
  execFileSync(process.execPath, [script, first]);

  const { addReleased, filesBelow } = await import(pathToFileURL(script).href);
  await addReleased(next);
  assert.deepEqual((await filesBelow(next)).sort(), [
    'assets/main-AAAA.js',
    'inkmesh-client-1.0.0.tgz',
    'inkmesh-socketio-1.0.0-dev-5f3a9c1e.tgz',
  ]);
  assert.equal(await readFile(path.join(next, 'inkmesh-socketio-1.0.0.tgz'), 'utf8'), 'released with a hash');
  assert.equal(await readFile(path.join(next, 'assets/main-AAAA.js'), 'utf8'), 'its script');
  assert.deepEqual(await readFile(path.join(next, 'inkmesh-client-1.0.0.tgz')), Buffer.from([31, 139, 0, 255]));
});
