// A store of format 4 is compressed in the background. The node is alone, so no peer could make up for a loss.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { cp, readFile, readdir, stat, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { receiver } from '../e2e/fixtures/webhook_receiver.mjs';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { completeHistory } from '../e2e/support/waits.mjs';
import { Disk } from '../faults/disk.mjs';
import { enterOwnMountNamespace, obstacleToDisks } from '../faults/lab.mjs';
import { WEBHOOK_SECRET } from './cluster_file.mjs';
import { fileIdOf } from './in_place.mjs';
import { format4, withoutReleased } from './released.mjs';
import { call, fileName, metric, readHistory } from './scene.mjs';
import { COMPLETE, PACKING, startUntilFlush, startWithoutUpgrade } from './upgrade_steps.mjs';

/** Packing them takes several transactions. */
const STROKES = 2_500;
const ERASED = 20;
/** Much of so small a file is space that the node has reserved. */
const SHRUNK_TO = 0.7;

const withoutDisks = process.getuid() === 0 ? await obstacleToDisks() : 'it must run as root: it mounts a disk';
if (!withoutDisks) await enterOwnMountNamespace();

describe(`a store of ${format4.name}`, { skip: withoutReleased }, () => {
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

  const drawings = async () => [await completeHistory(node, 'pen'), await readHistory(node, 'erased')];
  const assertWhole = async () => assert.deepEqual(await drawings(), old.drawings);

  async function assertIntact() {
    await assertWhole();
    assert.deepEqual(await publish('pen', 1), { ...old.ack, duplicate: true });
    assert.match((await run(inkmesh, ['verify', node.http])).stderr, /everything on the node's disk is undamaged/);
  }

  before(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    cluster = await Cluster.create({
      nodes: 1,
      timerScale: 100,
      settings: {
        storage: { map_size: '8MiB', compact_after_minutes: 0 },
        limits: { publish_per_s: 100_000 },
        webhooks: `[{id: hook, url: "http://127.0.0.1:${hook.address().port}", secret_file: hook.secret, every_s: 1}]`,
      },
    });
    await writeFile(path.join(cluster.folder, 'hook.secret'), WEBHOOK_SECRET, { mode: 0o600 });
    [node] = cluster.nodes;
    node.program = format4.program;
    node.start();
    await node.ready();
    const author = new Client({ urls: [node.ws] });
    const draw = (channel, length) => Promise.all(Array.from({ length }, () =>
      author.publish(channel, { t: 'pen', p: Array.from({ length: 40 }, () => randomInt(1_000)) })));
    for (let drawn = 0; drawn < STROKES; drawn += 500) await draw('pen', 500);
    const [{ origin }] = await draw('erased', ERASED);
    await author.publish('erased', undefined, { [origin]: [[1, ERASED]] });
    await author.close();
    await until('the history has the erased strokes', async () => await metric(node, 'store_history_strokes') >= ERASED);
    old = { ack: await publish('pen', 1), drawings: await drawings(), feed: await followFeed(node, {}) };
    // The second call shows that the node has taken the answer to the first.
    for (const channel of ['unread_1', 'unread_2']) {
      await publish(channel, 1);
      await until(`the webhook has ${channel}`, () => reported().includes(channel));
    }
    assert.equal((await node.stop()).code, 0);
    calls.length = 0;
    old.fileBytes = await fileBytes();
    backup = path.join(cluster.folder, 'backup');
    await cp(node.dataFolder, backup, { recursive: true });
    node.program = inkmesh;
  });
  after(async () => {
    await node?.kill();
    await cluster?.stop();
    hook.close();
  });

  /** That release exits with its own message, and changes no file but the locks and an unfinished rewrite. */
  async function assertRefused() {
    const contents = async () => Promise.all((await readdir(node.dataFolder)).filter((name) => !/lock|data\.new/.test(name))
      .map(async (name) => [name, fileName(await readFile(path.join(node.dataFolder, name)))]));
    const earlier = await contents();
    const { code, stderr } = await run(format4.program, ['node', '--config', cluster.configFile, '--node', node.id], { cwd: cluster.folder });
    assert.match(stderr, /was written in format 5 by a newer inkmesh; this one knows formats up to 4\. Start the newer inkmesh/);
    assert.equal(code, 1);
    assert.deepEqual(await contents(), earlier);
  }

  it('is whole before the upgrade begins, and its release refuses it from then on', async () => {
    await startWithoutUpgrade(node);
    await assertWhole();
    await node.kill();
    assert.doesNotMatch(node.child.stderr, PACKING);
    await assertRefused();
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

  it('has shrunk, and is intact after its release has refused it again', async (t) => {
    await assertRefused();
    node.start();
    await node.ready();
    await assertIntact();
    t.diagnostic(`data.mdb: from ${old.fileBytes} to ${await fileBytes()} bytes`);
    assert.ok(await fileBytes() < old.fileBytes * SHRUNK_TO);
  });

  it('continues the feed and the webhook without a reset', async () => {
    await publish('today', 1);
    const { changes, reset } = await followFeed(node, old.feed.cursor);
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
