// A store is restored from a backup, with --restored as in docs/operating/copies.md and without it. Later strokes are not lost, no seq
// is used twice, and histories are incomplete until the node has resynced with all others.
import assert from 'node:assert/strict';
import { cp, mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, until } from '../support/process.mjs';
import { peerOf } from '../support/second_process.mjs';
import { completeHistory, eventually, freeze, reloadAll } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `backup_${i}`);

const copyRunning = async (node, folder) => {
  await mkdir(folder);
  const copied = await run('mdb_copy', [node.dataFolder, folder]);
  assert.equal(copied.code, 0, copied.stderr);
};
/** A copy of all files at one moment, as a disk snapshot gives it. */
const copyDisk = async (node, folder) => {
  await freeze(node);
  await cp(node.dataFolder, folder, { recursive: true });
  node.resume();
};
const copyStopped = async (node, folder) => {
  assert.equal((await node.stop()).code, 0);
  await cp(node.dataFolder, folder, { recursive: true });
  node.start();
  await node.cluster.ready();
};
const inNewFolder = async (node, folder) => {
  await rm(node.dataFolder, { recursive: true });
  await cp(folder, node.dataFolder, { recursive: true });
};
/** Deletes the old files first. The new file may get the same inode. */
const asNewFile = async (node, folder) => {
  for (const name of ['data.mdb', 'lock.mdb', 'journal.0', 'journal.1']) await rm(path.join(node.dataFolder, name));
  await cp(path.join(folder, 'data.mdb'), path.join(node.dataFolder, 'data.mdb'));
};
/** Overwrites the old files. Files that are not in the backup stay. */
const overOldFiles = async (node, folder) => {
  assert.equal((await run('cp', ['-r', `${folder}/.`, node.dataFolder])).code, 0);
};

const WAYS = [
  { title: 'mdb_copy of a running node, in a new folder, with --restored', copy: copyRunning, put: inNewFolder, options: ['--restored'], because: 'restored', logs: /the store was restored from a backup \(--restored\)/ },
  { title: 'mdb_copy of a running node, after deleting the old files', copy: copyRunning, put: asNewFile, because: 'copied', logs: /the store's files were copied/ },
  { title: 'mdb_copy of a running node, over the old files', copy: copyRunning, put: overOldFiles, because: 'lost_records', logs: /write-ahead log has lost records[^]*the store has lost records/ },
  { title: 'a copy of the stopped node\'s folder, over the old files', copy: copyStopped, put: overOldFiles, because: 'lost_epoch', logs: /peer ws2 has met this node in epoch \w{8}, which the store does not know: it was lost or restored/ },
  { title: 'a snapshot of a running node\'s disk, over the old files', copy: copyDisk, put: overOldFiles, because: 'set_back', logs: /peer ws2 has seen commits of this node that the store lacks: the disk was set back/ },
];

describe('a restored store', () => {
  let cluster;
  let drawing;
  const checker = new Checker();

  before(async () => {
    cluster = await Cluster.start({ settings: { replicas: 2, ack: 2, storage: { map_size: '8MiB' } } });
    drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    await drawing.acknowledged(3);
  });
  after(async () => {
    await drawing?.close();
    await cluster?.stop();
  });

  /** One stroke after the other, past what the journal's two files hold: each is a record of a block. */
  async function drawMuch(node, name) {
    const author = new Client({ urls: [node.ws], name, watch: checker });
    for (let i = 0; i < 120; ++i) await author.publish(CHANNELS[i % CHANNELS.length], { after: i });
    await author.close();
  }

  for (const [i, { title, copy, put, options, because, logs }] of WAYS.entries()) {
    it(title, async () => {
      const [node, other, away] = cluster.nodes;
      const backup = path.join(cluster.folder, `backup_${i}`);
      await copy(node, backup);
      await drawMuch(node, `after${i}`);
      // Some strokes may now be only on one other node.
      await node.kill();
      await away.kill();
      await put(node, backup);
      const logged = (await node.log()).length;
      node.start(options);
      await eventually('it resyncs, and cannot finish while one node is down', async () => {
        const { epoch, needs_resync: resyncs, resync_reason: reason } = await node.status();
        assert.deepEqual([resyncs, reason], [true, because]);
        assert.match((await node.log()).slice(logged), logs);
        const peer = peerOf(await other.status(), node.id);
        assert.deepEqual([peer.state, peer.epoch, peer.needs_resync], ['up', epoch, true]);
      });
      await node.ready();
      for (const each of [node, other]) assert.equal((await each.page(CHANNELS[0])).complete, false, each.id);
      assert.equal((await node.status()).resync_reason, because);
      away.start();
      await cluster.ready();
      await until('it has resynced', async () => !(await node.status()).needs_resync);
      for (const each of cluster.nodes) await completeHistory(each, CHANNELS[0]);
    });
  }

  it('no stroke is lost or repeated, and no seq has two contents', async () => {
    await drawing.stop();
    await checker.finish(cluster.nodes);
    for (const node of cluster.nodes) assert.equal((await node.status()).forks, 0);
  });
});

it('a backup from before node keys is restored, although its node list has a node that was removed since', async (test) => {
  const cluster = await Cluster.start({ withoutKeys: 'the test turns them on' });
  test.after(() => cluster.stop());
  const [node, other, removed] = cluster.nodes;
  const healthy = async () => {
    const { code, stdout } = await run(inkmesh, ['status', other.http, '--wait', '55']);
    assert.equal(code, 0, stdout);
  };
  const draw = async (name) => {
    const author = new Client({ urls: [other.ws], name });
    await author.publish(CHANNELS[0], { name });
    await author.close();
  };
  await healthy();
  await draw('before');
  const backup = path.join(cluster.folder, 'backup');
  await copyStopped(node, backup);

  await removed.stop();
  cluster.nodes = [node, other];
  await cluster.writeConfig();
  await reloadAll(cluster.nodes);
  await healthy();
  await Promise.all(cluster.nodes.map((each) => each.stop()));
  await cluster.addKeys();
  for (const each of cluster.nodes) each.start();
  await draw('after');

  await node.stop();
  await inNewFolder(node, backup);
  node.start(['--restored']);
  await cluster.ready();
  await healthy();
  assert.deepEqual((await node.history(CHANNELS[0])).strokes.map(({ data }) => data.name).sort(), ['after', 'before']);
});
