// Finds out what a folder has, without `inkmesh retire` and without a merge: a node of its own starts on a copy, and answers alone.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, inkmesh } from '../../support/cluster.mjs';
import { run, until } from '../../support/process.mjs';

/** The others are locks, and a node list with the addresses of the live cluster. */
const STORE_FILES = ['data.mdb', 'journal.0', 'journal.1', 'data.hint', 'wal.hint'];

export const hasStore = (folder) => existsSync(path.join(folder, 'data.mdb'));

/** No process may write to the folder meanwhile. */
export async function copyFolder(from, to) {
  await mkdir(to, { recursive: true });
  const files = STORE_FILES.map((name) => path.join(from, name)).filter((file) => existsSync(file));
  const { code, stderr } = await run('cp', ['--sparse=always', ...files, to]);
  assert.equal(code, 0, stderr);
}

/** The strokes of a drawing at a node, 'deleted', or undefined if the node cannot tell yet. */
export async function readDrawing(node, channel, { complete = false } = {}) {
  const { status, text } = await node.get(`/channels/${channel}/strokes`);
  if (status === 410) return 'deleted';
  assert.equal(status, 200, text);
  const page = JSON.parse(text);
  assert.ok(!page.more, `${channel} has outgrown one page`);
  return page.complete || !complete ? page.strokes : undefined;
}

/**
 * channel -> what readDrawing() returns. `owner`: the id of the node whose store it is, or undefined for a backup. Nothing may write to the
 * folder meanwhile.
 */
export async function readFolder({ folder, owner, wasComplete }, channels) {
  const alone = await Cluster.create({ nodes: 1, timerScale: 10 });
  try {
    const [node] = alone.nodes;
    Object.assign(node, owner && { id: owner, dataFolder: path.join(alone.folder, 'data', owner) });
    await alone.writeConfig();
    if (owner) {
      await copyFolder(folder, node.dataFolder);
    } else {
      await mkdir(path.dirname(node.dataFolder));
      const { code, stderr } = await run(inkmesh, ['restore', folder, '--config', alone.configFile, '--node', node.id]);
      assert.ok(code === 0 || !wasComplete, stderr);
      // A run that was killed early has left no backup.
      if (!hasStore(node.dataFolder)) return new Map();
    }
    node.start(['--restored']);
    const read = async (channel) => [channel, await readDrawing(node, channel)];
    await until(`a node runs on a copy of ${folder}`, async () => !node.running || (await node.get('/readyz')).status === 200);
    assert.ok(node.running, `no node starts on a copy of ${folder}: ${node.child.stderr}`);
    return new Map(await Promise.all(channels.map(read)));
  } finally {
    await alone.nodes[0].child?.stop('SIGKILL');
    await alone.stop();
  }
}
