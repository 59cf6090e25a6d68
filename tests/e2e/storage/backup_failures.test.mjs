// `inkmesh backup` keeps what it has through interruptions, wrong folders and lost disks, and --check reports the state of a folder.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, watch } from 'node:fs';
import { chown, cp, mkdir, readFile, readdir, stat, symlink, truncate, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { SHORT_RETRIES, copiedBy, countsIn, destroyDisks, exits, restore, startAll } from '../support/backups.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { listAll } from '../support/listings.mjs';
import { Child, run, until } from '../support/process.mjs';
import { damage, textOfStoredSize } from '../support/store_files.mjs';
import { completeHistory, deleteChannel } from '../support/waits.mjs';

const MIB = 1 << 20;
const hashOf = async (folder) =>
  createHash('sha256')
    .update(await readFile(path.join(folder, 'data.mdb')))
    .digest('hex');

describe('with one node', () => {
  /** 12 MB, of which a run commits the first 8 MiB before it ends. */
  const LARGE_STROKES = 200;
  const SMALL = ['first', 'second'];
  let cluster;
  let node;
  /** A complete backup from before the large drawing. */
  let earlier;
  let folders = 0;

  const newFolder = () => path.join(cluster.folder, `backup${++folders}`);
  const backUp = (code, folder) => exits(code, ['backup', node.http, folder]);

  async function copyOfEarlier(folder = newFolder()) {
    await cp(path.join(earlier, 'data.mdb'), path.join(folder, 'data.mdb'));
    return folder;
  }

  /** The address of a proxy. Once `bytes` have passed, it breaks off each answer for which `interrupt()` returns true. */
  async function proxy(test, bytes, interrupt) {
    let passed = 0;
    const server = http.createServer(async (request, response) => {
      const answer = await fetch(node.http + request.url, {
        method: 'POST',
        body: await buffer(request),
        headers: { connection: 'close', 'accept-encoding': 'identity' },
      });
      const body = Buffer.from(await answer.arrayBuffer());
      passed += body.length;
      response.writeHead(answer.status, { 'content-length': body.length });
      if (passed > bytes && (await interrupt()))
        response.write(body.subarray(0, body.length >> 1), () => response.destroy());
      else response.end(body);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    test.after(() => server.close());
    return `http://127.0.0.1:${server.address().port}`;
  }

  async function killedRun(test, folder, bytes) {
    const child = new Child(inkmesh, ['backup', await proxy(test, bytes, () => child.stop('SIGKILL')), folder]);
    assert.equal((await child.exited).signal, 'SIGKILL', child.stderr);
  }

  /** Returns how many strokes the interrupted run had saved. */
  async function assertUsableAndContinued(folder) {
    const saved = (await countsIn(folder)).strokes - SMALL.length;
    assert.match((await exits(0, ['export', folder, 'first'])).stdout, /text of first/);
    assert.equal(copiedBy(await backUp(0, folder)), LARGE_STROKES - saved);
    assert.equal((await countsIn(folder)).strokes, SMALL.length + LARGE_STROKES);
    return saved;
  }

  /** A file system in memory. Skips the test and returns undefined where mounts are not allowed. */
  async function mountDisk(test, bytes) {
    const folder = newFolder();
    await mkdir(folder);
    if ((await run('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', folder])).code !== 0)
      return test.skip('this user may not mount');
    test.after(() => run('umount', [folder]));
    return {
      folder,
      remount: async (option) => assert.equal((await run('mount', ['-o', `remount,${option}`, folder])).code, 0),
    };
  }

  async function newNode(test) {
    const other = await Cluster.create({ nodes: 1, prefix: 'new', timerScale: 10 });
    test.after(() => other.stop());
    return other.nodes[0];
  }

  before(async () => {
    cluster = await Cluster.start({ nodes: 1 });
    [node] = cluster.nodes;
    const author = new Client({ urls: cluster.urls });
    for (const channel of SMALL) await author.publish(channel, `text of ${channel}`);
    earlier = newFolder();
    await backUp(0, earlier);
    for (let sent = 0; sent < LARGE_STROKES; sent += 20)
      await Promise.all(Array.from({ length: 20 }, () => author.publish('large', textOfStoredSize(45_000))));
    await author.close();
  });
  after(() => cluster?.stop());

  it('a killed run leaves the backup usable, and the next one continues it', async (test) => {
    const folder = await copyOfEarlier();
    await killedRun(test, folder, 10 * MIB);
    assert.ok((await assertUsableAndContinued(folder)) > 0);
  });

  it('after a killed first run, the check and a restore say that strokes may be missing', async (test) => {
    const folder = newFolder();
    await killedRun(test, folder, MIB);
    assert.match((await exits(5, ['backup', '--check', folder])).stdout, /^complete +never/m);
    assert.match((await restore(folder, await newNode(test), 5)).stderr, /MAY BE MISSING/);
  });

  it('a first run creates its hint before data.mdb, so that a kill in between never looks like damage', async (test) => {
    const folder = newFolder();
    await mkdir(folder);
    const created = [];
    const watcher = watch(folder, (_, name) => created.push(name));
    test.after(() => watcher.close());
    await exits(0, ['backup', await proxy(test, MIB, () => false), folder]);
    await until('data.mdb is created', () => created.includes('data.mdb'));
    assert.equal(created.find((name) => name.startsWith('data.')), 'data.hint');
  });

  it('a run outlasts a short loss of the connection', async (test) => {
    const folder = newFolder();
    let answers = 0;
    const { stderr } = await exits(0, ['backup', await proxy(test, MIB, () => ++answers === 1), folder]);
    assert.match(stderr, /Trying again/);
    assert.equal((await countsIn(folder)).strokes, SMALL.length + LARGE_STROKES);
  });

  it('a lasting loss of the connection leaves the backup usable', async (test) => {
    const folder = await copyOfEarlier();
    const { stderr } = await exits(1, ['backup', await proxy(test, MIB, () => true), folder], SHORT_RETRIES);
    assert.match(stderr, /The next run continues/);
    await assertUsableAndContinued(folder);
  });

  it('a full disk leaves the backup usable', async (test) => {
    const disk = await mountDisk(test, 8 * MIB);
    if (!disk) return;
    assert.equal((await run('cp', ['--sparse=always', path.join(earlier, 'data.mdb'), disk.folder])).code, 0);
    assert.match((await backUp(1, disk.folder)).stderr, /is full/);
    await disk.remount(`size=${128 * MIB}`);
    await assertUsableAndContinued(disk.folder);
  });

  it('a read-only folder can be checked, exported and restored', async (test) => {
    const disk = await mountDisk(test, 128 * MIB);
    if (!disk) return;
    await copyOfEarlier(disk.folder);
    await disk.remount('ro');
    assert.equal((await countsIn(disk.folder)).drawings, SMALL.length);
    await exits(0, ['export', disk.folder, 'first']);
    await restore(disk.folder, await newNode(test));
  });

  it('the check reports a backup that is too old, and changes nothing', async () => {
    const hash = await hashOf(earlier);
    await exits(0, ['backup', '--check', earlier, '--max-age', '26h']);
    await exits(2, ['backup', '--check', earlier, '--max-age', 'yesterday']);
    const { mtimeMs } = await stat(path.join(earlier, 'data.mdb'));
    await until('the backup is two seconds old', () => Date.now() > mtimeMs + 2_100);
    assert.match((await exits(4, ['backup', '--check', earlier, '--max-age', '1s'])).stderr, /too old/);
    assert.equal(await hashOf(earlier), hash);
  });

  it('the check finds a flipped bit, and a restore saves the other drawing', async (test) => {
    const folder = await copyOfEarlier();
    await damage({ dataFolder: folder }, ['text of first'], ['data.mdb']);
    assert.match((await exits(4, ['backup', '--check', folder])).stderr, /damaged/);
    assert.match((await exits(1, ['export', folder, 'first'])).stderr, /damaged/);
    const restored = await newNode(test);
    await restore(folder, restored, 5);
    restored.start();
    assert.equal((await completeHistory(restored, 'second')).strokes[0].data, 'text of second');
  });

  it('a truncated or overwritten file is reported, and left as it is', async (test) => {
    const target = await newNode(test);
    for (const spoil of [(file) => truncate(file, 3 * 4096), (file) => writeFile(file, 'other data '.repeat(5_000))]) {
      const folder = await copyOfEarlier();
      await spoil(path.join(folder, 'data.mdb'));
      const hash = await hashOf(folder);
      assert.match((await exits(4, ['backup', '--check', folder])).stderr, /data\.mdb/);
      assert.match((await backUp(1, folder)).stderr, /data\.mdb/);
      await restore(folder, target, 1);
      assert.ok(!existsSync(target.dataFolder));
      assert.equal(await hashOf(folder), hash);
    }
  });

  it('a refused restore leaves nothing that keeps the node from starting', async (test) => {
    const target = await newNode(test);
    for (const folder of [newFolder(), path.dirname(earlier), node.dataFolder]) {
      await restore(folder, target, 2);
      assert.ok(!existsSync(target.dataFolder), folder);
    }
  });

  it('an emptied file is not taken for a new backup', async () => {
    const folder = newFolder();
    await cp(earlier, folder, { recursive: true });
    await truncate(path.join(folder, 'data.mdb'));
    assert.match((await backUp(1, folder)).stderr, /deleted or emptied/);
    assert.doesNotMatch((await exits(4, ['backup', '--check', folder])).stderr, /inkmesh restore/);
  });

  it('a file without a header or a hint, as an interrupted first run of 0.4.0 leaves it, is not called damaged', async () => {
    for (const bytes of [0, 4096]) {
      const folder = await copyOfEarlier();
      await truncate(path.join(folder, 'data.mdb'), bytes);
      for (const [code, words] of [[1, ['backup', node.http, folder]], [4, ['backup', '--check', folder]], [1, ['export', folder, 'first']]]) {
        const { stderr } = await exits(code, words);
        assert.match(stderr, /holds no backup: either the first run was interrupted.*Move the folder aside/);
        assert.doesNotMatch(stderr, /damaged|Check the disk/);
      }
    }
  });

  it(
    "another user's backup is refused",
    { skip: process.getuid() !== 0 && 'only root can change the owner' },
    async () => {
      const folder = await copyOfEarlier();
      for (const name of [folder, path.join(folder, 'data.mdb')]) await chown(name, 65_534, 65_534);
      assert.match((await backUp(2, folder)).stderr, /another user/);
    },
  );

  it('a node does not start after a restore that has filled its disk, until a restore succeeds', async (test) => {
    const disk = await mountDisk(test, 16 * 1024);
    if (!disk) return;
    const other = await newNode(test);
    await mkdir(path.dirname(other.dataFolder), { recursive: true });
    await symlink(disk.folder, other.dataFolder);
    assert.match((await restore(earlier, other, 1)).stderr, /No space left/);
    assert.deepEqual(await readdir(path.join(disk.folder, 'restoring')), []);
    await disk.remount(`size=${128 * MIB}`);
    other.start();
    await until('the node has refused to start', () => !other.running);
    assert.match(other.child.stderr, /`inkmesh restore` has not finished/);
    await restore(earlier, other);
    assert.deepEqual(await readdir(disk.folder), ['data.mdb']);
  });

  it('a missing folder and one with other files are refused', async () => {
    const folder = newFolder();
    await exits(2, ['backup', '--check', folder]);
    await backUp(2, path.join(folder, 'not_mounted'));
    await mkdir(folder);
    await writeFile(path.join(folder, 'letter.txt'), 'text');
    assert.match((await backUp(2, folder)).stderr, /letter\.txt/);
    await exits(2, ['backup', '--check', folder]);
    assert.deepEqual(await readdir(folder), ['letter.txt']);
  });

  it("a node's store is not taken for a backup or overwritten, and no node runs on a backup", async (test) => {
    const other = await newNode(test);
    await restore(earlier, other);
    const hash = await hashOf(other.dataFolder);
    assert.match((await backUp(2, other.dataFolder)).stderr, /the store of node new1/);
    await exits(2, ['backup', '--check', other.dataFolder]);
    assert.match((await restore(earlier, other, 2)).stderr, /already has a store/);
    assert.equal(await hashOf(other.dataFolder), hash);
    await copyOfEarlier(other.dataFolder);
    other.start();
    await until('the node has refused to start', () => !other.running);
    assert.match(other.child.stderr, /inkmesh restore/);
  });

  it('deleted bytes stay with exit code 4 until the disk has space for a rewrite', async (test) => {
    const disk = await mountDisk(test, 128 * MIB);
    if (!disk) return;
    await backUp(0, disk.folder);
    await disk.remount(`size=${(await stat(path.join(disk.folder, 'data.mdb'))).blocks * 512 + 6 * MIB}`);
    await deleteChannel(node, 'second');
    assert.match((await backUp(4, disk.folder)).stderr, /its bytes stay/);
    await exits(1, ['export', disk.folder, 'second']);
    await disk.remount(`size=${128 * MIB}`);
    await backUp(0, disk.folder);
  });
});

it('nodes that have lost their disks never empty the backup', async (test) => {
  const DRAWINGS = 20;
  const cluster = await Cluster.start({ timerScale: 10 });
  test.after(() => cluster.stop());
  const [survivor, ...lost] = cluster.nodes;
  const folder = path.join(cluster.folder, 'backup');
  const backUp = (code) => exits(code, ['backup', survivor.http, folder]);
  await startAll(cluster);
  await survivor.stop();
  const author = new Client({ urls: [lost[0].ws] });
  await Promise.all(Array.from({ length: DRAWINGS }, (_, i) => author.publish(`drawing_${i}`, i)));
  await author.close();
  await exits(0, ['backup', lost[0].http, folder]);

  await destroyDisks(lost);
  await startAll(cluster);
  assert.deepEqual(await listAll(survivor, '/channels'), []);
  assert.match((await backUp(5)).stderr, /ws2.*ws3 was replaced[^]*MAY BE MISSING/);
  await backUp(0);
  assert.equal((await countsIn(folder)).strokes, DRAWINGS);

  const hash = await hashOf(folder);
  await destroyDisks(cluster.nodes);
  await startAll(cluster);
  assert.match((await backUp(2)).stderr, /another cluster.*`inkmesh restore` with this folder/);
  assert.equal(await hashOf(folder), hash);
});
