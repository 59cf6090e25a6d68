// One node on disks that really fail: flushes that the kernel cannot complete, power cuts, and full file systems. As root.
import assert from 'node:assert/strict';
import { readFile, readdir, readlink, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, httpGet } from '../e2e/support/cluster.mjs';
import { sleep, until } from '../e2e/support/process.mjs';
import { dataFileHas, filesWith, textOfStoredSize } from '../e2e/support/store_files.mjs';
import { deleteChannel, logged } from '../e2e/support/waits.mjs';
import { Disk, obstacleTo } from './disk.mjs';
import { enterOwnMountNamespace, obstacleToDisks, sh } from './lab.mjs';

const obstacle = process.getuid() === 0 ? await obstacleToDisks() : 'it must run as root: it mounts disks';
const CHANNEL = 'drawing';

if (!obstacle) await enterOwnMountNamespace();

/** A node that is not started, with its store on a disk of its own. */
async function nodeOn(disk, mapSize = '64MiB') {
  const cluster = await Cluster.create({
    nodes: 1, timerScale: 10, settings: { replicas: 1, ack: 1, storage: { path: `"${disk.folder}/{node}"`, map_size: mapSize } },
  });
  const [node] = cluster.nodes;
  node.dataFolder = path.join(disk.folder, node.id);
  return { cluster, node };
}
const alive = (node) => until('the node answers', async () => (await httpGet(`${node.http}/healthz`)).status === 200)
  .catch(async (error) => { throw new Error(`${error.message}\n${await node.log()}`); });
const inTables = (node, text) => until('the strokes are in the tables', () => dataFileHas(node, text), undefined, 500);
const stored = async (node) => (await node.history(CHANNEL)).strokes.map((stroke) => stroke.data);

describe('a flush that really fails', { skip: obstacle }, () => {
  let below; // the file system that has the image of the node's disk
  let disk;
  let cluster;
  let node;
  let author;
  const acknowledged = [];
  const draw = async () => {
    const data = { stroke: acknowledged.length };
    await author.publish(CHANNEL, data);
    acknowledged.push(data);
  };

  before(async () => {
    const folder = `/tmp/inkmesh-disks-${process.pid}`;
    below = await Disk.make({ image: `${folder}.below`, folder: `${folder}-below`, mib: 160 });
    disk = await Disk.make({ image: path.join(below.folder, 'image'), folder: `${folder}-disk`, mib: 96 });
    ({ cluster, node } = await nodeOn(disk));
    node.start();
    await alive(node);
    author = new Client({ urls: [node.ws], name: 'ann' });
  });
  after(async () => {
    author?.end();
    await cluster?.stop();
    await disk?.remove();
    await below?.remove();
    for (const part of ['below', 'disk']) await rm(`/tmp/inkmesh-disks-${process.pid}-${part}`, { recursive: true, force: true });
  });

  it('ends the node, and it takes no clients until the disk takes a test write', async () => {
    for (let i = 0; i < 3; ++i) await draw();
    await inTables(node, '{"stroke":2}');
    for (const journal of ['journal.0', 'journal.1']) await disk.punch(path.join(node.dataFolder, journal));
    await below.fill();
    author.publish(CHANNEL, { stroke: 3 }).then(() => acknowledged.push({ stroke: 3 }), () => {});
    assert.deepEqual(await node.child.exited, { code: 70, signal: null });
    assert.match(node.child.stderr, /journal\.[01]: (Input\/output error|No space left on device\. The device below)/);

    node.start();
    let answers = 0;
    const ask = setInterval(() => httpGet(`${node.http}/readyz`, 500).then(() => { answers += 1; }, () => {}), 20);
    const { code } = await node.child.exited;
    clearInterval(ask);
    assert.equal(code, 1);
    assert.equal(answers, 0, 'the node has served nobody');
    assert.match(node.child.stderr, /starts only when the disk takes a test write/);
  });

  it('loses nothing that is acknowledged after the restart, also in a power cut', async () => {
    await below.free();
    node.start();
    await alive(node);
    await until('the repeated publish is acknowledged', () => acknowledged.length === 4);
    for (let i = 0; i < 3; ++i) await draw();
    await disk.cutPower();
    await node.kill();
    await disk.unmount();
    await disk.mount();
    node.start();
    await alive(node);
    // A history is in order of the node's processes.
    assert.deepEqual((await stored(node)).sort((a, b) => a.stroke - b.stroke), acknowledged);
  });
});

for (const [type, mib] of [['ext4', 64], ['xfs', 320], ['btrfs', 256]]) {
  describe(`a full ${type} disk`, { skip: obstacle ?? obstacleTo(type) }, () => {
    let disk;
    let cluster;
    let node;
    let author;
    let strokes = 0;

    /** Reads write to LMDB's table of readers. After a sync, each page of it must be made writable again. */
    const readMuch = async () => {
      for (let i = 0; i < 5; ++i) {
        await sh('sync', ['-f', disk.folder]).catch(() => {});
        await Promise.all([node.metrics(), node.status(), stored(node)]);
      }
      assert.equal(node.running, true);
      assert.equal((await stored(node)).length >= strokes, true);
    };

    before(async () => {
      const folder = `/tmp/inkmesh-full-${process.pid}-${type}`;
      disk = await Disk.make({ image: `${folder}.image`, folder, type, mib });
      ({ cluster, node } = await nodeOn(disk));
      node.start();
      await alive(node);
      author = new Client({ urls: [node.ws], name: 'ann' });
      for (; strokes < 50; ++strokes) await author.publish(CHANNEL, { stroke: strokes, text: textOfStoredSize(3_000) });
      await inTables(node, `{"stroke":${strokes - 1},`);
    });
    after(async () => {
      author?.end();
      await cluster?.stop();
      await disk?.remove();
      await rm(disk.folder, { recursive: true, force: true });
    });

    it('does not end the node', async () => {
      assert.ok(await disk.fill() < 100_000);
      await readMuch();
    });

    it('lets a killed node start again, with and without lock.mdb', async () => {
      for (const isThere of [true, false]) {
        await node.kill();
        if (!isThere) await rm(path.join(node.dataFolder, 'lock.mdb'), { force: true });
        await disk.fill();
        node.start();
        await alive(node);
        await readMuch();
      }
    });

    it('gives no advice to part with the store, and takes strokes again when there is room', async () => {
      const log = await node.log();
      assert.doesNotMatch(log, /damaged|SIGBUS|Move the folder|Keep the folder/);
      const late = author.publish(CHANNEL, { stroke: 'late' }).catch((error) => error);
      await sleep(1_500); // the node meets the full disk
      await disk.free();
      const outcome = await late;
      if (outcome instanceof Error) await until('a publish is acknowledged', () => author.publish(CHANNEL, { stroke: 'late' }));
      assert.equal(node.running, true);
      assert.equal((await readFile(node.logFile, 'utf8')).match(/node started/g).length, 3, 'without a restart');
      await node.stop();
      const left = await readdir('/dev/shm');
      const links = await Promise.all(left.map((name) => readlink(`/dev/shm/${name}/store/data.mdb`).catch(() => '')));
      assert.ok(!links.includes(path.join(node.dataFolder, 'data.mdb')), 'no table of readers is left in memory');
    });
  });
}

describe('journals that need new blocks to be overwritten', { skip: obstacle }, () => {
  const SECRET = 'a-secret-of-ink';
  const journals = (node) => ['journal.0', 'journal.1'].map((name) => path.join(node.dataFolder, name));
  const makeSparse = (node) => Promise.all(journals(node).map((file) => sh('fallocate', ['--dig-holes', file])));
  const shareBlocks = (node) => sh('cp', ['--reflink=always', ...journals(node), path.dirname(node.dataFolder)]);

  /** A running node with journals of the default size, and a secret in each of `channels`. */
  async function nodeWithSecrets(t, type, channels) {
    const folder = `/tmp/inkmesh-journals-${process.pid}`;
    const disk = await Disk.make({ image: `${folder}.image`, folder, type, mib: 320 });
    const { cluster, node } = await nodeOn(disk, '1GiB');
    const author = new Client({ urls: [node.ws], name: 'ann' });
    t.after(async () => {
      author.end();
      await cluster.stop();
      await disk.remove();
      await rm(folder, { recursive: true, force: true });
    });
    node.start();
    await Promise.all([author.publish(CHANNEL, 'kept'), ...channels.map((channel) => author.publish(channel, SECRET))]);
    return { disk, node, author };
  }

  for (const [type, cause, prepare] of [['ext4', 'a sparse copy', makeSparse], ['xfs', 'a reflink', shareBlocks], ['btrfs', 'a reflink', shareBlocks]]) {
    it(`postpone the rewrite on a nearly full ${type} disk after ${cause}`, { skip: obstacleTo(type) }, async (t) => {
      const { disk, node } = await nodeWithSecrets(t, type, ['deleted']);
      await deleteChannel(node, 'deleted');
      await node.stop();
      await prepare(node);
      assert.notDeepEqual(await filesWith(node.dataFolder, [SECRET]), []);
      // Enough for the new data.mdb and one journal, but not for both journals.
      const spare = path.join(disk.folder, 'spare');
      await sh('fallocate', ['-l', '12M', spare]);
      await disk.fill();
      await sh('truncate', ['-s', '0', spare]);
      await sh('sync', ['-f', disk.folder]);
      node.start();
      await until('the rewrite has failed', async () => !node.running || /has no space.*Free \d+ MiB/.test(JSON.stringify(await node.status())));
      assert.equal(node.running, true, node.child.stderr);
      assert.deepEqual(await stored(node), ['kept']);

      await disk.free();
      await node.stop();
      node.start();
      await logged(node, /bytes of deleted strokes were removed/);
      assert.deepEqual(await filesWith(node.dataFolder, [SECRET]), []);
      assert.deepEqual(await stored(node), ['kept']);
    });
  }

  it('get them at the start, so that a disk that fills later still takes deletions', async (t) => {
    const channels = Array.from({ length: 20 }, (_, i) => `deleted_${i}`);
    const { disk, node, author } = await nodeWithSecrets(t, 'ext4', channels);
    await node.stop();
    await makeSparse(node);
    node.start();
    // The start's test write fills one journal. A checkpoint switches to the other.
    await author.publish('later', 'before the checkpoint');
    await inTables(node, 'before the checkpoint');
    await disk.fill();
    for (const channel of channels) await deleteChannel(node, channel);
    assert.deepEqual(await stored(node), ['kept']);
  });
});
