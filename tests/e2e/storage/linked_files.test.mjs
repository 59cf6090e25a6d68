// Links bring a file into two folders. A process must neither share it with another process, nor change the other folder.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readFile, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { countsIn, exits, restore } from '../support/backups.mjs';
import { inkmesh, temporaryFolder } from '../support/cluster.mjs';
import { Child, until } from '../support/process.mjs';
import { draw, drawn, nodeIn, refusalOf, started, succeeds } from '../support/second_node.mjs';

const WRITTEN = ['data.mdb', 'data.hint', 'journal.0', 'journal.1', 'wal.hint'];

const root = await temporaryFolder();
after(() => rm(root, { recursive: true }));
let places = 0;
async function place() {
  const folder = path.join(root, String(++places));
  await mkdir(folder);
  return folder;
}

async function hashesOf(folder) {
  const hashOf = async (name) => createHash('sha1').update(await readFile(path.join(folder, name))).digest('hex');
  return Promise.all((await readdir(folder)).map(async (name) => `${name} ${await hashOf(name)}`));
}

/** Holds a lock, as a command does while it works, until the returned process is stopped. */
async function holdLock(test, file, mode = '--exclusive') {
  const holder = new Child('flock', [mode, '--no-fork', file, 'sh', '-c', 'echo locked; exec sleep infinity']);
  test.after(() => holder.stop());
  await until('the file is locked', () => holder.stdout.includes('locked'));
  return holder;
}

it('a second node is refused any file of a running node', async (test) => {
  const live = await started(await nodeIn(test, await place()));
  await draw(live, 'a');
  const second = await nodeIn(test, await place());
  for (const name of WRITTEN) {
    for (const options of ['-f', '-sf']) {
      await second.removeData();
      await succeeds('cp', '-rL', live.dataFolder, second.dataFolder);
      await succeeds('ln', options, path.join(live.dataFolder, name), second.dataFolder);
      assert.match(await refusalOf(second), new RegExp(`${name} is in use by another process`));
    }
  }
  await draw(live, 'b');
  await live.kill();
  assert.deepEqual(await drawn(await started(live)), ['a', 'b']);
});

it('a link to the table of readers or to a temporary file is replaced', async (test) => {
  const live = await started(await nodeIn(test, await place()));
  const second = await nodeIn(test, await place());
  const strokes = [];
  for (const options of ['-f', '-sf']) {
    await second.removeData();
    await mkdir(second.dataFolder);
    await succeeds('ln', options, path.join(live.dataFolder, 'lock.mdb'), second.dataFolder);
    await succeeds('ln', options, path.join(live.dataFolder, 'data.mdb'), path.join(second.dataFolder, 'journal.0.new'));
    await symlink(live.dataFolder, path.join(second.dataFolder, 'data.new'));
    await draw(await started(second), 'test');
    await second.stop();
    strokes.push(options);
    await draw(live, options);
  }
  assert.equal((await live.stop()).code, 0);
  assert.deepEqual(await drawn(await started(live)), strokes);
});

it('deleting the lock files lets no second node in', async (test) => {
  const parent = await place();
  const live = await started(await nodeIn(test, parent));
  live.pause(); // it would notice the deletion, and end
  try {
    for (const name of ['inkmesh.lock', 'lock.mdb']) await rm(path.join(live.dataFolder, name));
    assert.match(await refusalOf(await nodeIn(test, parent)), /data\.mdb is in use by another process/);
  } finally {
    await live.kill();
  }
});

it('a node leaves the hard-linked copy of its folder as it is', async (test) => {
  const node = await started(await nodeIn(test, await place()));
  await draw(node, 'a');
  await node.kill();
  const second = await nodeIn(test, await place());
  await succeeds('cp', '-al', node.dataFolder, second.dataFolder);
  const before = await hashesOf(second.dataFolder);
  await draw(await started(node), 'b');
  assert.deepEqual(await hashesOf(second.dataFolder), before);
  await draw(await started(second), 'c');
  assert.deepEqual([await drawn(node), await drawn(second)], [['a', 'b'], ['a', 'c']]);
});

it('files that the operator has linked to another disk stay there', async (test) => {
  const node = await started(await nodeIn(test, await place()));
  await draw(node, 'a');
  await node.kill();
  const disk = await place();
  for (const name of WRITTEN) {
    await rename(path.join(node.dataFolder, name), path.join(disk, name));
    await symlink(path.join(disk, name), path.join(node.dataFolder, name));
  }
  await draw(await started(node), 'b');
  await node.stop();
  assert.deepEqual(await drawn(await started(node)), ['a', 'b']);
  for (const name of WRITTEN) assert.equal(await readlink(path.join(node.dataFolder, name)), path.join(disk, name));
});

it('a node does not delete a store that has the name of its temporary folder', async (test) => {
  const node = await started(await nodeIn(test, await place()));
  await node.stop();
  const inner = path.join(node.dataFolder, 'data.new');
  await succeeds('cp', '-a', node.dataFolder, path.join(root, 'inner'));
  await rename(path.join(root, 'inner'), inner);
  const before = await hashesOf(inner);
  assert.match(await refusalOf(node), /has the store of another node/);
  assert.deepEqual(await hashesOf(inner), before);
});

it('backups and their commands keep to their own folders', async (test) => {
  const node = await started(await nodeIn(test, await place()));
  const [backup, generation] = ['backup', 'generation'].map((name) => path.join(root, name));
  await draw(node, 'a');
  await exits(0, ['backup', node.http, backup]);
  await succeeds('cp', '-al', backup, generation);

  await test.test('a reader waits for a run that writes under the other name', async () => {
    const writer = await holdLock(test, path.join(backup, 'data.mdb'));
    const check = new Child(inkmesh, ['backup', '--check', generation]);
    await until('the check waits or ends', () => !check.running || check.stderr.includes('waiting'));
    await writer.stop();
    assert.equal((await check.exited).code, 0);
    assert.match(check.stderr, /waiting for another command/);
  });

  await test.test('a run does not change a hard-linked generation, which may be read meanwhile', async () => {
    const before = await hashesOf(generation);
    const reader = await holdLock(test, path.join(generation, 'data.mdb'), '--shared');
    await draw(node, 'b');
    await exits(0, ['backup', node.http, backup]);
    await reader.stop();
    assert.deepEqual(await hashesOf(generation), before);
    assert.deepEqual([(await countsIn(generation)).strokes, (await countsIn(backup)).strokes], [1, 2]);
  });

  await test.test('the folder of a running node is refused', async () => {
    const folder = node.dataFolder;
    for (const args of [['backup', node.http, folder], ['backup', '--check', folder], ['export', folder, 'drawing']]) {
      assert.match((await exits(2, args)).stderr, /it is the store of node ws1|is being written by another process/);
    }
    assert.match((await restore(backup, node, 2)).stderr, /already has a store/);
    assert.deepEqual(await drawn(node), ['a', 'b']);
  });

  await test.test('a restore empties neither the work of another restore nor a linked folder', async () => {
    const target = await nodeIn(test, await place());
    const staging = path.join(target.dataFolder, 'restoring');
    await mkdir(staging, { recursive: true });
    await writeFile(path.join(staging, 'data.mdb'), 'half');
    const other = await holdLock(test, staging);
    assert.match((await restore(backup, target, 1)).stderr, /another `inkmesh restore`/);
    assert.deepEqual(await readdir(staging), ['data.mdb']);
    await other.stop();
    await rm(staging, { recursive: true });
    await symlink(generation, staging);
    await restore(backup, target);
    assert.equal((await countsIn(generation)).strokes, 1);
  });
});
