// Programs and people outside know these names. Later releases may add some, and must not rename or remove any.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { inkmesh, projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { check } from './cluster_file.mjs';
import { namesOf } from './names.mjs';
import { namesOfPackages } from './package_names.mjs';
import { installPackages, withPackages as kept } from './released.mjs';

const web = path.join(projectRoot, 'web');
/** The source of each address that applications import. */
const SOURCES = {
  client: { '.': 'client/inkmesh.js', './encrypted': 'encrypted/index.js', './history': 'history/index.js', './server': 'server/index.js' },
  excalidraw: { '.': 'excalidraw/index.js', './binding': 'excalidraw/binding.js' },
  socketio: { '.': 'socketio/index.js' },
};

const readJson = async (file) => JSON.parse(await readFile(file, 'utf8'));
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
  const pairs = []; // each address of each release
  for (const release of kept) {
    for (const [name, home] of Object.entries(await installPackages(release, path.join(folder, release.name)))) {
      const { exports: then } = await readJson(path.join(home, 'package.json'));
      const { exports: now } = await readJson(path.join(web, name, 'package.json'));
      assert.deepEqual(missing(Object.keys(then), Object.keys(now)), [], `addresses of inkmesh-${name}`);
      for (const [address, target] of Object.entries(then)) {
        const types = target.types ?? target.import?.types;
        if (!types) continue;
        const title = `${path.join(`inkmesh-${name}`, address)} of ${release.name}`;
        pairs.push({ title, files: [path.join(home, types), path.join(web, SOURCES[name][address])] });
      }
    }
  }
  const names = namesOfPackages(pairs.flatMap(({ files }) => files));
  assert.ok(names[0].includes('Editor.draw'));
  pairs.forEach(({ title }, i) => assert.deepEqual(missing(names[2 * i], names[2 * i + 1]), [], `missing from ${title}`));
});
