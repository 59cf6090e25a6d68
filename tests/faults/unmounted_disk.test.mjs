// A disk that /etc/fstab lists, and that is not mounted: nothing is written below its mount point. As root.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { inkmesh, temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { draw, drawn, nodeIn, refusalOf, started, succeeds } from '../e2e/support/second_node.mjs';
import { enterOwnMountNamespace } from './lab.mjs';

const mayMount = process.getuid() === 0 && existsSync('/etc/fstab') && (await run('unshare', ['--mount', 'true'])).code === 0;
if (mayMount) await enterOwnMountNamespace();

describe('a disk that is not mounted', { skip: !mayMount && 'it needs root, mount namespaces and /etc/fstab' }, () => {
  const NOT_MOUNTED = /my disk is not mounted, so .* would be on the wrong disk/;
  let folder;
  let point;

  before(async () => {
    folder = await temporaryFolder();
    point = path.join(folder, 'my disk');
    await mkdir(point);
    await writeFile(path.join(folder, 'fstab'), `tmpfs ${point.replaceAll(' ', '\\040')}/ tmpfs nofail 0 0\n`);
    await succeeds('mount', '--bind', path.join(folder, 'fstab'), '/etc/fstab');
  });
  after(async () => {
    await succeeds('umount', '/etc/fstab');
    await rm(folder, { recursive: true });
  });

  async function refuses(...words) {
    const { code, stderr } = await run(inkmesh, words, { cwd: folder });
    assert.match(stderr, NOT_MOUNTED);
    assert.equal(code, 1);
  }

  it('gets no store, also through a link, until it is mounted', async (test) => {
    await symlink(point, path.join(folder, 'link'));
    assert.match(await refusalOf(await nodeIn(test, path.join(folder, 'link'))), NOT_MOUNTED);
    const node = await nodeIn(test, point);
    assert.match(await refusalOf(node), NOT_MOUNTED);
    assert.deepEqual(await readdir(point), []);

    await succeeds('mount', '-t', 'tmpfs', 'tmpfs', point);
    test.after(() => succeeds('umount', '--lazy', point));
    await draw(await started(node), 'a');
    assert.deepEqual(await drawn(node), ['a']);
  });

  it('gets no store where a service with ReadWritePaths= has the mount point bound to itself', async (test) => {
    const mount = async (...words) => {
      await succeeds('mount', ...words, point);
      test.after(() => succeeds('umount', '--lazy', point));
    };
    await mount('--bind', point);
    const node = await nodeIn(test, point);
    assert.match(await refusalOf(node), NOT_MOUNTED);
    assert.deepEqual(await readdir(point), []);

    await mount('-t', 'tmpfs', 'tmpfs');
    await mount('--bind', point);
    await draw(await started(node), 'a');
    assert.deepEqual(await drawn(node), ['a']);
  });

  it('is not expected where the operator binds a folder to itself, in /etc/fstab or a mount unit', async (test) => {
    const [listed, ofUnit] = ['listed', 'of_unit'].map((name) => path.join(folder, name));
    await appendFile(path.join(folder, 'fstab'), `${listed}/ ${listed} none bind,nosuid 0 0\n`);
    await succeeds('mount', '-t', 'tmpfs', 'tmpfs', '/etc/systemd/system');
    test.after(() => succeeds('umount', '/etc/systemd/system'));
    await writeFile('/etc/systemd/system/own.mount', `[Mount]\nWhere=${ofUnit}\nWhat=${ofUnit}\nOptions=bind,nosuid\n`);
    for (const bound of [listed, ofUnit]) {
      await mkdir(bound);
      await succeeds('mount', '--bind', bound, bound);
      test.after(() => succeeds('umount', '--lazy', bound));
      const node = await started(await nodeIn(test, bound));
      await draw(node, 'a');
      assert.deepEqual(await drawn(node), ['a']);
    }
  });

  it('gets no backup and no restored store', async (test) => {
    const live = await started(await nodeIn(test, path.join(folder, 'live')));
    await draw(live, 'a');
    await refuses('backup', live.http, 'my disk/backup');
    await succeeds(inkmesh, 'backup', live.http, path.join(folder, 'backup'));
    const { cluster } = await nodeIn(test, point);
    await refuses('restore', 'backup', '--config', cluster.configFile, '--node', 'ws1');
    assert.deepEqual(await readdir(point), []);
  });

  it('is not retired, though a store lies below its mount point, and that store still opens', async (test) => {
    const first = await started(await nodeIn(test, path.join(folder, 'first')));
    await draw(first, 'a');
    await first.stop();
    const node = await nodeIn(test, point);
    await succeeds('cp', '-a', first.dataFolder, point);
    await refuses('retire', '--config', node.cluster.configFile);
    await refuses('retire', '--config', node.cluster.configFile, '--node', 'ws1');
    assert.deepEqual(await drawn(await started(node)), ['a']);
  });
});
