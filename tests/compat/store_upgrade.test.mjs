// A store of format 4 is compressed in the background. The node is alone, so no peer could make up for a loss.
// The store has 2,500 strokes, whose packing takes several transactions, 20 erased ones, and a webhook that has taken `unread_1` and `unread_2`.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cp, readFile, stat, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { receiver } from '../e2e/fixtures/webhook_receiver.mjs';
import { withoutZeros } from '../e2e/support/checker.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { completeHistory } from '../e2e/support/waits.mjs';
import { Disk } from '../faults/disk.mjs';
import { enterOwnMountNamespace, obstacleToDisks } from '../faults/lab.mjs';
import { WEBHOOK_SECRET } from './cluster_file.mjs';
import { fileIdOf, passAsOriginals } from './in_place.mjs';
import { format4, unpack } from './released.mjs';
import { call, readHistory } from './scene.mjs';
import { COMPLETE, PACKING, startUntilFlush, startWithoutUpgrade } from './upgrade_steps.mjs';

/** Much of so small a file is space that the node has reserved. */
const SHRUNK_TO = 0.7;
/** As in the recording, because a webhook with another URL starts over. */
const HOOK_PORT = 7493;

const withoutDisks = process.getuid() === 0 ? await obstacleToDisks() : 'it must run as root: it mounts a disk';
if (!withoutDisks) await enterOwnMountNamespace();

describe(`a store of ${format4.name}`, () => {
  let cluster;
  let node;
  let backup;
  let old; // what that release showed
  const calls = []; // of the webhook
  const hook = http.createServer(receiver(WEBHOOK_SECRET, async (data) => void calls.push(data)));

  const fileBytes = async () => (await stat(path.join(node.dataFolder, 'data.mdb'))).size;
  const says = (pattern) => until(`the node logs ${pattern}`, () => pattern.test(node.child.stderr));
  const reported = () => calls.flatMap(({ changes }) => changes.map(({ channel }) => channel));

  async function publish(channel, op) {
    const { status, text } = await call(node, 'POST', `${channel}/strokes`, { body: JSON.stringify({ client: 'bob', op, data: 1, retry: true }) });
    assert.equal(status, 201, text);
    return JSON.parse(text);
  }

  const drawings = async () => [await completeHistory(node, 'pen'), await readHistory(node, 'erased')]
    .map((drawing) => ({ ...drawing, cursor: withoutZeros(drawing.cursor) }));
  const assertWhole = async () => assert.deepEqual(await drawings(), old.drawings);

  async function assertIntact() {
    await assertWhole();
    assert.deepEqual(await publish('pen', 1), { ...old.ack, duplicate: true });
    assert.match((await run(inkmesh, ['verify', node.http])).stderr, /everything on the node's disk is undamaged/);
  }

  before(async () => {
    await once(hook.listen(HOOK_PORT, '127.0.0.1'), 'listening');
    cluster = await Cluster.create({
      nodes: 1,
      timerScale: 100,
      settings: {
        storage: { map_size: '8MiB', compact_after_minutes: 0 },
        webhooks: `[{id: hook, url: "http://127.0.0.1:${HOOK_PORT}", secret_file: hook.secret, every_s: 1}]`,
      },
    });
    await writeFile(path.join(cluster.folder, 'hook.secret'), WEBHOOK_SECRET, { mode: 0o600 });
    [node] = cluster.nodes;
    await unpack(path.join(format4.folder, 'large_store.tar.xz'), cluster.folder);
    old = JSON.parse(await readFile(path.join(cluster.folder, 'seen.json'), 'utf8'));
    await passAsOriginals(cluster, [old.fileId]);
    old.fileBytes = await fileBytes();
    backup = path.join(cluster.folder, 'backup');
    await cp(node.dataFolder, backup, { recursive: true });
  });
  after(async () => {
    await node?.kill();
    await cluster?.stop();
    hook.close();
  });

  /** The format's number keeps the store's own release from opening it. */
  async function assertNewFormat() {
    const { stdout, stderr } = await run('mdb_dump', ['-p', '-s', 'meta', node.dataFolder]);
    assert.equal(/^ format\n (.*)/m.exec(stdout)?.[1], '\\05\\00\\00\\00', stderr);
  }

  it('is whole before the upgrade begins', async () => {
    await startWithoutUpgrade(node);
    await assertWhole();
    await node.kill();
    assert.doesNotMatch(node.child.stderr, PACKING);
    await assertNewFormat();
  });

  it('continues its upgrade after a kill at each step, and is whole while it is half packed', async (t) => {
    const kills = { packing: 0, shrinking: 0 };
    const original = await fileIdOf(node);
    while ((await fileIdOf(node)).inode === original.inode) {
      // Packing continues after its last commit, while shrinking starts over.
      await startUntilFlush(node, 2 + kills.shrinking);
      await until('the node or its upgrade ends', () => !node.running || COMPLETE.test(node.child.stderr));
      assert.equal((await node.kill()).signal, 'SIGKILL', node.child.stderr);
      const wasPacking = PACKING.test(node.child.stderr);
      ++kills[wasPacking ? 'packing' : 'shrinking'];
      if (wasPacking) {
        await startWithoutUpgrade(node);
        await assertWhole();
        await node.kill();
      }
      assert.ok(kills.packing + kills.shrinking < 40, 'the upgrade makes progress');
    }
    t.diagnostic(`kills: ${JSON.stringify(kills)}`);
    assert.ok(kills.packing > 0 && kills.shrinking > 0);
  });

  it('has shrunk, and is intact', async (t) => {
    await assertNewFormat();
    node.start();
    await node.ready();
    await assertIntact();
    t.diagnostic(`data.mdb: from ${old.fileBytes} to ${await fileBytes()} bytes`);
    assert.ok(await fileBytes() < old.fileBytes * SHRUNK_TO);
  });

  it('continues the feed and the webhook without a reset', async () => {
    await publish('today', 1);
    const { changes, reset } = await followFeed(node, old.feedCursor);
    assert.deepEqual([changes.map(({ channel }) => channel), reset], [['unread_1', 'unread_2', 'today'], false]);
    await until('the webhook has the new drawing', () => reported().includes('today'));
    assert.deepEqual([calls.some((data) => data.reset), reported().includes('pen')], [false, false]);
  });

  it('is whole on a full disk, and shrinks once there is room', { skip: withoutDisks }, async (t) => {
    await node.kill();
    const disk = await Disk.make({ image: path.join(cluster.folder, 'disk'), folder: path.dirname(node.dataFolder), mib: 16 });
    t.after(async () => {
      await node.kill();
      await disk.remove();
    });
    await cp(backup, node.dataFolder, { recursive: true });
    assert.ok(await disk.fill() < 100_000);
    node.start();
    await says(/the store cannot shrink yet/);
    await assertWhole();
    await disk.free();
    await says(COMPLETE);
    await assertIntact();
    assert.ok(await fileBytes() < old.fileBytes * SHRUNK_TO);
  });
});
