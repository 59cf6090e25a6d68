// An operator keeps the cluster file of an earlier release, or the folder that its `inkmesh init` has written, and goes on using it.
import assert from 'node:assert/strict';
import { readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { inkmesh, temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { check } from './cluster_file.mjs';
import { releasesWith, unpack } from './released.mjs';

/** The text of each file below a folder. @param {string} folder */
async function filesIn(folder) {
  const texts = {};
  for (const name of await readdir(folder, { recursive: true })) {
    const file = path.join(folder, name);
    if ((await stat(file)).isFile()) texts[name] = await readFile(file, 'utf8');
  }
  return texts;
}

/** @param {string} earlier @param {string} later */
const lostLines = (earlier, later) => earlier.split('\n').filter((line) => !later.split('\n').includes(line));
/** Installers, firewalls and lists of versions and peers are derived from these. @param {string} file */
const isOwned = (file) => /(\.key|\.secret|cluster\.yaml|haproxy\.cfg)$/.test(file);

for (const release of releasesWith('cluster.yaml')) {
  it(`a cluster file with every key of ${release.name} is accepted`, async () => {
    const { code, output } = await check(inkmesh, path.join(release.folder, 'cluster.yaml'));
    assert.equal(code, 0, output);
  });
}

for (const release of releasesWith('init.tar.xz')) {
  it(`the folders of ${release.name} are accepted, keep their keys and edits, and take another server`, async (test) => {
    const cwd = await temporaryFolder();
    test.after(() => rm(cwd, { recursive: true }));
    const succeeds = async (...words) => {
      const { code, stdout, stderr } = await run(inkmesh, words, { cwd });
      assert.equal(code, 0, `${words.join(' ')}: ${stdout}${stderr}`);
    };
    await unpack(path.join(release.folder, 'init.tar.xz'), cwd);
    const names = await readdir(cwd);
    assert.ok(names.length >= 2);

    for (const name of names) {
      const folder = path.join(cwd, name);
      const then = await filesIn(folder);
      const nodes = Object.keys(then).filter((file) => file.endsWith('.key')).map((file) => path.dirname(file));
      for (const node of nodes) {
        // As on its server, where the installer has put these files into /etc/inkmesh.
        const installed = path.join(cwd, 'installed.yaml');
        await writeFile(installed, then[`${node}/cluster.yaml`].replaceAll('/etc/inkmesh', path.join(folder, node)));
        await succeeds('check', installed);
      }

      await succeeds('init', name);
      const again = await filesIn(folder);
      assert.deepEqual(Object.keys(then).filter((file) => !(file in again)), []);
      for (const file of Object.keys(then).filter(isOwned)) {
        if (!file.endsWith('haproxy.cfg')) assert.equal(again[file], then[file], `${name}/${file}`);
        else assert.match(again[file], /^global$[^]*^ +user haproxy$[^]*^ +chroot [^]*^defaults$[^]*^ +option abortonclose$[^]*^frontend to_https$/m);
      }
      for (const part of [...nodes, 'balancer'])
        assert.deepEqual(lostLines(then.versions, again[`${part}/versions`]), [], 'the installers may replace the installed files');

      await succeeds('init', name, '10.0.0.20');
      const grown = await filesIn(folder);
      assert.match(grown['cluster.yaml'], new RegExp(`id: ws${nodes.length + 1}\\b`));
      assert.match(grown['balancer/haproxy.cfg'], /10\.0\.0\.20/);
      for (const file of Object.keys(then).filter(isOwned)) assert.deepEqual(lostLines(then[file], grown[file]), [], `${name}/${file}`);
    }
  });
}
