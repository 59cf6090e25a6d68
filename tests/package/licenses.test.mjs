// What we pass on carries the licenses of what is in it.
import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { build } from './packages.mjs';

/** Libraries that are only headers leave no other trace in the package. */
const HEADERS = ['libasio-dev', 'libwebsocketpp-dev', 'libcereal-dev', 'libcli11-dev', 'libxxhash-dev', 'robin-map-dev', 'cppzmq-dev'];

let root;
let copyright;

before(async () => {
  root = await temporaryFolder();
  const { code, stderr } = await run('cmake', ['--install', build, '--prefix', '/opt'], { env: { DESTDIR: root } });
  assert.deepEqual([code, stderr], [0, '']);
  copyright = await readFile(path.join(root, 'opt/share/doc/inkmesh/copyright'), 'utf8');
});
after(() => rm(root, { recursive: true }));

it('the installed file has our license, and the whole notice of each library that is compiled in', async () => {
  assert.ok(copyright.startsWith((await readFile(path.join(projectRoot, 'LICENSE'), 'utf8')).trim()));
  for (const name of HEADERS) assert.ok(copyright.includes((await readFile(`/usr/share/doc/${name}/copyright`, 'utf8')).trim()), name);
  assert.doesNotMatch(copyright, /^libgtest-dev, from /m, 'only the tests use it');
});

it('it has the licenses of the pages, also of their precompiled parts', async () => {
  const pages = await readFile(path.join(build, 'web/files/licenses.txt'), 'utf8');
  assert.ok(copyright.includes(pages.replaceAll(/\r\n?/g, '\n').trim()));
  for (const name of ['HarfBuzz', 'WOFF2', 'Brotli', 'multimath', 'yjs']) assert.match(pages, new RegExp(`^${name}\\b`, 'm'));
});

it('a file of unknown origin is an error', async () => {
  const file = path.join(root, 'libstranger.so');
  await writeFile(file, '');
  const { code, stdout, stderr } = await run('python3', ['-B', path.join(projectRoot, 'deploy/release/notices.py'), 'files', file]);
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, /no Debian package has .*libstranger\.so/);
});
