// The commands of docs/operating/archive.md install INKMESH_ARCHIVE as a service, on copies of this machine. scripts/release runs this test.
import assert from 'node:assert/strict';
import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { Cloud, NAME, publicAddress } from './cloud.mjs';
import { Machine } from './machine.mjs';

const archive = process.env.INKMESH_ARCHIVE;
assert.ok(archive, 'INKMESH_ARCHIVE must name an archive of scripts/release');
const page = await readFile(path.join(projectRoot, 'docs/operating/archive.md'), 'utf8');

/** The first block of commands below a heading. @param {string} heading */
const commands = (heading) => page.split(`\n## ${heading}\n`)[1].split('```')[1].replaceAll(/inkmesh-[\d.]+-linux-amd64\.tar\.gz/g, '/srv/archive.tar.gz');

async function install(machine) {
  await copyFile(archive, path.join(machine.folder, 'archive.tar.gz'));
  await machine.inside(commands('Install it on a server'));
}

it('a single node runs as a service, reloads, and keeps its strokes through an upgrade and a removal', async (test) => {
  const machine = await Machine.boot({ withPackages: false });
  test.after(() => machine.stop());
  // As on Arch Linux.
  await machine.inside('cd /usr/local; rm -rf man share/man; mkdir man; ln -s ../man share/man');
  await install(machine);
  await machine.inside('test -L /usr/local/share/man');
  await machine.inside(commands('Run a single node instead'));
  await machine.inside(`echo '{"before":"the upgrade"}' | inkmesh draw http://127.0.0.1:8081 demo - && systemctl reload inkmesh@ws1`);
  const pid = () => machine.inside('systemctl show --value --property MainPID inkmesh@ws1');
  const first = await pid();
  await machine.inside(`${commands('Upgrade')}inkmesh restart ws1`);
  assert.notEqual(await pid(), first);
  assert.match(await machine.inside('inkmesh export http://127.0.0.1:8081 demo'), /the upgrade/);

  await machine.inside(commands('Uninstall'));
  assert.equal(await machine.inside("find /usr/local /etc/systemd/system -name 'inkmesh*'"), '');
  await install(machine);
  await machine.inside(commands('Run a single node instead'));
  assert.match(await machine.inside('inkmesh export http://127.0.0.1:8081 demo'), /the upgrade/);
});

it('`inkmesh apply` sets up three servers that have only the archive, also if sudo does not search /usr/local', async (test) => {
  const servers = [7, 8, 9];
  const [first, , last] = servers;
  const cloud = await Cloud.boot(servers, first, async (machine) => {
    await install(machine);
    await machine.inside("echo 'Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin' >/etc/sudoers.d/path");
  });
  test.after(() => cloud.stop());
  await cloud.certify(first);
  assert.match(await cloud.asUser(last, `inkmesh init ${NAME} ${servers.map(publicAddress).join(' ')}; inkmesh apply ${NAME}`), /No problems\. 3 of 3/);

  const token = "--token \"$(inkmesh token --key /etc/inkmesh/token.secret --channel 'demo=write')\"";
  await cloud.on(last, `echo '"a stroke"' | inkmesh draw https://${NAME} demo - ${token}`);
  for (const server of servers) await cloud.on(server, commands('Upgrade'));
  assert.match(await cloud.asUser(last, `inkmesh apply ${NAME}`), /\(3 of 3\), for the program[^]*No problems\. 3 of 3/);
  assert.match(await cloud.on(first, `inkmesh tail https://${NAME} demo --once ${token}`), /a stroke/);
});
