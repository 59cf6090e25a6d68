// The commands of docs/operating/archive.md install INKMESH_ARCHIVE as a service, on a copy of this machine. scripts/release runs this test.
import assert from 'node:assert/strict';
import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { Machine } from './machine.mjs';

const archive = process.env.INKMESH_ARCHIVE;
assert.ok(archive, 'INKMESH_ARCHIVE must name an archive of scripts/release');
const page = await readFile(path.join(projectRoot, 'docs/operating/archive.md'), 'utf8');

/** The first block of commands below a heading. @param {string} heading */
const commands = (heading) => page.split(`\n## ${heading}\n`)[1].split('```')[1].replaceAll(/inkmesh-[\d.]+-linux-amd64\.tar\.gz/g, '/srv/archive.tar.gz');

let machine;
before(async () => {
  machine = await Machine.boot({ withPackages: false });
  await copyFile(archive, path.join(machine.folder, 'archive.tar.gz'));
});
after(() => machine?.stop());

it('the node runs as a service, reloads, and keeps its strokes through an upgrade', async () => {
  await machine.inside(commands('Install it as a service'));
  await machine.inside(`echo '{"before":"the upgrade"}' | inkmesh draw http://127.0.0.1:8081 demo - && systemctl reload inkmesh@ws1`);
  const pid = () => machine.inside('systemctl show --value --property MainPID inkmesh@ws1');
  const first = await pid();
  await machine.inside(commands('Upgrade'));
  assert.notEqual(await pid(), first);
  assert.match(await machine.inside('inkmesh export http://127.0.0.1:8081 demo'), /the upgrade/);
});
