// Programs and people outside know these names. Later releases may add some, and must not rename or remove any.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { inkmesh, projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { check } from './cluster_file.mjs';
import { namesOf } from './names.mjs';
import { namesOfPackages } from './package_names.mjs';
import { releases, unpack } from './released.mjs';

const kept = releases.filter(({ folder }) => existsSync(path.join(folder, 'names.txt')));
const missing = (released, today) => released.filter((name) => !today.includes(name));

let folder;
before(async () => {
  folder = await temporaryFolder();
});
after(() => rm(folder, { recursive: true }));

it('commands, options, keys, HTTP calls, metrics, members of /status, messages and errors', async () => {
  const today = await namesOf(inkmesh);
  for (const release of kept) {
    const released = (await readFile(path.join(release.folder, 'names.txt'), 'utf8')).trim().split('\n');
    assert.ok(released.length > 500);
    assert.deepEqual(missing(released, today), [], `missing since ${release.name}`);
  }
});

it('a cluster file with every key is accepted', async () => {
  for (const release of kept) {
    const { code, output } = await check(inkmesh, path.join(release.folder, 'cluster.yaml'));
    assert.equal(code, 0, output);
  }
});

it('the exports of the npm packages, their members and options', async () => {
  const entries = [path.join(projectRoot, 'web/client/inkmesh.js'), path.join(projectRoot, 'web/excalidraw/index.js')];
  for (const release of kept) {
    for (const [name, entry] of [['client', 'package/esm/inkmesh.d.ts'], ['excalidraw', 'package/index.d.ts']]) {
      const target = path.join(folder, release.name, name);
      await unpack(path.join(release.folder, `inkmesh-${name}.tgz`), target);
      entries.push(path.join(target, entry));
      const addresses = async (file) => Object.keys(JSON.parse(await readFile(file, 'utf8')).exports);
      assert.deepEqual(missing(await addresses(path.join(target, 'package/package.json')),
        await addresses(path.join(projectRoot, 'web', name, 'package.json'))), [], `addresses of inkmesh-${name}`);
    }
  }
  const [client, excalidraw, ...released] = namesOfPackages(entries);
  assert.ok(client.includes('Editor.draw'));
  released.forEach((names, i) => assert.deepEqual(missing(names, i % 2 === 0 ? client : excalidraw), [], `missing since ${kept[i >> 1].name}`));
});
