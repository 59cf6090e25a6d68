// A node that cannot start tells why and what to do. After that remedy it has all its strokes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { format4, unpack } from '../../compat/released.mjs';
import { STORAGE } from '../../compat/scene.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { completeHistory } from '../support/waits.mjs';

let cluster;
let node;

before(async () => {
  cluster = await Cluster.start();
  [node] = cluster.nodes;
  const request = { method: 'POST', body: JSON.stringify({ client: 'ann', op: 1, data: 'kept' }), headers: { connection: 'close' } };
  assert.equal((await fetch(`${node.http}/channels/drawing_a/strokes`, request)).status, 201);
});
after(() => cluster?.stop());

/** `wrapper`: a command that runs the node. */
async function assertRefused(reason, file = cluster.configFile, wrapper = []) {
  if (node.running) await node.stop();
  const [command, ...args] = [...wrapper, inkmesh, 'node', '--config', file, '--node', node.id];
  const { code, stderr } = await run(command, args);
  assert.equal(code, 1, stderr);
  assert.match(stderr, reason);
}

/** The manual lets operators erase the store of a node that says that it has left. */
async function assertRefusedWithoutLeaving() {
  if (node.running) await node.stop();
  const file = path.join(cluster.folder, 'others.yaml');
  await writeFile(file, cluster.yaml((listed, role) => listed[`${role}Port`], cluster.nodes.slice(1)));
  const { code, stderr } = await run(inkmesh, ['node', '--config', file, '--node', node.id]);
  assert.equal(code, 2, stderr);
  assert.match(stderr, /Keep the store/);
  assert.doesNotMatch(stderr, /has left/);
}

async function assertStarts(channel = 'drawing_a', stored = 'kept') {
  node.start();
  await node.ready();
  assert.deepEqual((await completeHistory(node, channel)).strokes.map(({ data }) => data), [stored]);
}

it('with too few file descriptors', async () => {
  await assertRefused(/only 40 file descriptors.*set LimitNOFILE=\d+/, cluster.configFile, ['prlimit', '--nofile=40']);
  await assertStarts();
});

it('with a cluster file that both removes a node and turns keys off', async () => {
  const file = path.join(cluster.folder, 'both.yaml');
  const shorter = cluster.yaml((listed, role) => listed[`${role}Port`], cluster.nodes.slice(0, 2));
  await writeFile(file, shorter.replace(/^ *key(_file)?: .*\n/gm, ''));
  await assertRefused(/found both: ws3 could not hand off its strokes\. Keep its entry/, file);
  await assertStarts();
  assert.deepEqual((await node.status()).peers.map(({ id }) => id), ['ws2', 'ws3']);
});

it('with a wrong --node, although storage.path leads to the store of a listed node', async (test) => {
  const single = await Cluster.start({ nodes: 1, settings: { storage: { path: 'fixed' } } });
  test.after(() => single.stop());
  const [listed] = single.nodes;
  const assertNotListed = async () => {
    const { code, stderr } = await run(inkmesh, ['node', '--config', single.configFile, '--node', 'ws9'], { cwd: single.folder });
    assert.equal(code, 2, stderr);
    assert.match(stderr, /--node ws9 is not in the cluster file, and /);
  };
  await assertNotListed();
  await listed.stop();
  await assertNotListed();
  listed.start();
  await listed.ready();
});

for (const [how, keptPeers] of [['stops', []], ['finds its port in use', []], ['is killed', ['ws2', 'ws3']]]) {
  it(`a mistyped first node list is ${keptPeers.length > 0 ? 'kept' : 'dropped'} if the node ${how}`, async (test) => {
    const mistyped = await Cluster.create();
    test.after(() => mistyped.stop());
    const [first] = mistyped.nodes;
    if (how === 'finds its port in use') {
      const other = net.createServer().listen(first.meshPort, '127.0.0.1');
      await once(other, 'listening');
      const { code, stderr } = await run(inkmesh, ['node', '--config', mistyped.configFile, '--node', first.id]);
      other.close();
      assert.equal(code, 1, stderr);
    } else {
      first.start();
      await until('the node runs', () => first.status());
      await (how === 'stops' ? first.stop() : first.kill());
    }
    await mistyped.writeList([first]);
    first.start();
    const { peers } = await until('the node runs again', () => first.status());
    assert.deepEqual(peers.map(({ id }) => id), keptPeers);
  });
}

it('if a relative storage.path would leave a store behind, and otherwise the working directory does not matter', async (test) => {
  const single = await Cluster.start({ nodes: 1, settings: { storage: { path: 'data/{node}' } } });
  test.after(() => single.stop());
  const [only] = single.nodes;
  const { cluster_id: id } = await until('the cluster has an id', async () => {
    const status = await only.status();
    return status.cluster_id && status;
  });
  const assertSameStore = async (file, cwd) => {
    await only.child.stop();
    only.child = new Child(inkmesh, ['node', '--config', file], { cwd });
    await only.ready();
    assert.equal((await only.status()).cluster_id, id);
  };
  const other = path.join(single.folder, 'other');
  await mkdir(other);
  await assertSameStore(single.configFile, other);
  await assertSameStore('../cluster.yaml', other);

  // Release 1.0.0 looked under the working directory.
  const moved = path.join(other, 'cluster.yaml');
  await copyFile(single.configFile, moved);
  const { code, stderr } = await run(inkmesh, ['node', '--config', moved], { cwd: single.folder });
  assert.equal(code, 2, stderr);
  const [line] = /path: ".*"/.exec(stderr);
  const checked = await run(inkmesh, ['check', moved, '--node', only.id], { cwd: single.folder });
  assert.deepEqual([checked.code, checked.stderr.includes(line)], [2, true], checked.stderr);
  await writeFile(moved, (await readFile(moved, 'utf8')).replace('path: data/{node}', line));
  await assertSameStore(moved, other);
});

it('with a damaged node list that release 0.3.0 has left in its folder', async () => {
  await cluster.stop();
  cluster = await Cluster.create({ settings: { replicas: 2, ack: 2, storage: STORAGE } });
  [node] = cluster.nodes;
  await unpack(path.join(format4.folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
  for (const other of cluster.others(node)) other.start();
  const file = path.join(node.dataFolder, 'old_list.yaml');
  await writeFile(file, 'nodes: [{id: ws1, cli');
  await assertRefused(/old_list\.yaml.*If it is damaged, delete it/s);
  await rm(file);
  await assertRefusedWithoutLeaving();
  await assertStarts('drawing_last', 'only in the log');
});
