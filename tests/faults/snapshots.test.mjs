// A test node on a snapshot, copy or overlay of a running node's folder, on file systems whose table of readers is in memory. As root.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, open, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { inkmeshReleased } from '../compat/released.mjs';
import { inkmesh } from '../e2e/support/cluster.mjs';
import { Child, until } from '../e2e/support/process.mjs';
import { draw, drawn, nodeIn, refusalOf, started, succeeds } from '../e2e/support/second_node.mjs';
import { dataFileHas, textOfStoredSize } from '../e2e/support/store_files.mjs';
import { Disk, obstacleTo } from './disk.mjs';
import { enterOwnMountNamespace, obstacleToDisks } from './lab.mjs';

const obstacle = process.getuid() === 0 ? await obstacleToDisks() ?? obstacleTo('btrfs') : 'it must run as root: it mounts disks';
if (!obstacle) await enterOwnMountNamespace();

describe('a folder on btrfs', { skip: obstacle }, () => {
  let disk;
  let names = 0;
  const newName = () => path.join(disk.folder, String(++names));

  before(async () => {
    const folder = `/tmp/inkmesh-snapshots-${process.pid}`;
    disk = await Disk.make({ image: `${folder}.image`, folder, type: 'btrfs', mib: 512 });
    await succeeds('mount', '-t', 'tmpfs', 'tmpfs', '/dev/shm'); // only this test's tables are there
  });
  after(async () => {
    await disk?.remove();
    await rm(disk.folder, { recursive: true, force: true });
  });

  /** A running node in a subvolume, with the stroke `a`. */
  async function liveNode(test, program) {
    const volume = newName();
    await succeeds('btrfs', 'subvolume', 'create', volume);
    const node = await started(await nodeIn(test, volume, program));
    await draw(node, 'a');
    await until('the stroke is in the tables', () => dataFileHas(node, '"a"'));
    return { volume, node };
  }

  async function snapshotOf(volume) {
    const snapshot = newName();
    await succeeds('btrfs', 'subvolume', 'snapshot', volume, snapshot);
    return snapshot;
  }

  const tableOf = (node) => readlink(path.join(node.dataFolder, 'lock.mdb'));

  /** Each returns a node on a copy of the volume, which is not started. */
  const COPIES = {
    'a snapshot': async (test, volume) => nodeIn(test, await snapshotOf(volume)),
    'a copy by cp -a': async (test, volume) => {
      const copy = newName();
      await succeeds('cp', '-a', volume, copy);
      return nodeIn(test, copy);
    },
    'an overlay': async (test, volume) => {
      const [upper, work, merged] = [newName(), newName(), newName()];
      for (const folder of [upper, work, merged]) await mkdir(folder);
      await succeeds('mount', '-t', 'overlay', '-o', `lowerdir=${volume},upperdir=${upper},workdir=${work}`, 'overlay', merged);
      const node = await nodeIn(test, merged);
      test.after(() => succeeds('umount', '--lazy', merged));
      return node;
    },
    'a snapshot at the same path, in a container that shares /dev/shm': async (test, volume) => {
      const script = newName();
      const inside = `mount --bind ${await snapshotOf(volume)} ${volume} && exec ${inkmesh} "$@"`;
      await writeFile(script, `#!/bin/sh\nexec unshare --mount sh -c '${inside}' sh "$@"\n`, { mode: 0o755 });
      return nodeIn(test, volume, script);
    },
  };

  /** Checks that the live node keeps its table and all its strokes, whatever `disturb` does. */
  async function staysWhole(node, disturb) {
    const table = await tableOf(node);
    const files = await readdir(path.dirname(table));
    await disturb();
    assert.equal(await tableOf(node), table);
    assert.deepEqual(await readdir(path.dirname(table)), files);
    await draw(node, 'b');
    assert.equal((await node.stop()).code, 0);
    assert.deepEqual(await drawn(await started(node)), ['a', 'b']);
  }

  for (const [release, program] of [['this release', inkmesh], ['the last release', inkmeshReleased]]) {
    it(`of a running node of ${release} is not reached from its copies`, async (test) => {
      const { volume, node } = await liveNode(test, program);
      await staysWhole(node, async () => {
        for (const [name, copy] of Object.entries(COPIES)) {
          const second = await started(await copy(test, volume));
          await draw(second, 'test');
          assert.deepEqual(await drawn(second), ['a', 'test'], name);
          assert.ok(!readFileSync(`/proc/${second.pid}/maps`, 'utf8').includes(await tableOf(node)), name);
          assert.equal((await second.stop()).code, 0, name);
        }
      });
    });
  }

  it('is opened by the releases in turn after a kill, and nothing stays in memory', async (test) => {
    const { node } = await liveNode(test, inkmeshReleased);
    const tables = [];
    const strokes = ['a'];
    for (const program of [inkmesh, inkmesh, inkmeshReleased, inkmesh]) {
      tables.push(await tableOf(node));
      await node.kill();
      node.program = program;
      strokes.push(`b${strokes.length}`);
      await draw(await started(node), strokes.at(-1));
      assert.deepEqual(await drawn(node), strokes);
    }
    tables.push(await tableOf(node));
    await node.stop();
    assert.deepEqual(tables.map(path.dirname).filter(existsSync), []);
  });

  it('keeps its table when a node whose folder it has replaced ends', async (test) => {
    const [first, second] = [(await liveNode(test)).node, (await liveNode(test)).node];
    const table = await tableOf(second);
    first.pause();
    await rename(first.dataFolder, `${first.dataFolder}.old`);
    await symlink(second.dataFolder, first.dataFolder);
    first.resume();
    assert.equal((await first.child.exited).code, 70);
    assert.deepEqual([await tableOf(second), existsSync(table)], [table, true]);
  });

  /** Starts mdb_copy, which waits in the middle of its copy. Returns a function that lets it finish, and gives the folder of the copy. */
  async function stalledCopy(test, node) {
    // More than a pipe holds.
    await draw(node, ...[1, 2, 3].map(() => textOfStoredSize(40_000)), 'last');
    await until('the strokes are in the tables', () => dataFileHas(node, '"last"'));
    const [pipe, parent] = [newName(), newName()];
    await succeeds('mkfifo', pipe);
    const copier = new Child('sh', ['-c', `exec mdb_copy ${node.dataFolder} >${pipe}`]);
    test.after(() => copier.stop());
    const output = await open(pipe);
    const first = await output.read(Buffer.alloc(1), 0, 1);
    return async () => {
      await mkdir(path.join(parent, 'ws1'), { recursive: true });
      // In Node.js 18, readFile() ends at the first short read. The stream closes the pipe.
      await writeFile(path.join(parent, 'ws1/data.mdb'), Buffer.concat([first.buffer, await buffer(output.createReadStream())]));
      assert.equal((await copier.exited).code, 0);
      return parent;
    };
  }

  it('is copied whole by mdb_copy while its node restarts', async (test) => {
    const { node } = await liveNode(test);
    const finish = await stalledCopy(test, node);
    const [table, strokes] = [await tableOf(node), await drawn(node)];
    for (const end of ['kill', 'stop']) {
      await node[end]();
      await draw(await started(node), end);
      assert.equal(await tableOf(node), table);
    }
    assert.deepEqual(await drawn(await started(await nodeIn(test, await finish()))), strokes);
  });

  it('keeps a file from a second node while the first one writes to it', async (test) => {
    const { volume, node } = await liveNode(test);
    const second = await nodeIn(test, await snapshotOf(volume));
    const [live, copied] = [node, second].map(({ dataFolder }) => path.join(dataFolder, 'data.mdb'));
    await staysWhole(node, async () => {
      await succeeds('mount', '--bind', live, copied);
      assert.match(await refusalOf(second), /data\.mdb is in use by another process/);
      await succeeds('umount', copied);
      await succeeds('ln', '-sf', live, copied);
      assert.match(await refusalOf(second), /data\.mdb is in use by another process/);
    });
  });
});
