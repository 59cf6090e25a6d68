// For tests in which a second node starts on a copy of a node's folder, with its own cluster file and ports.
import assert from 'node:assert/strict';
import path from 'node:path';
import { Client } from './client.mjs';
import { Cluster } from './cluster.mjs';
import { run, until } from './process.mjs';

const CHANNEL = 'drawing';

/** Runs a tool, which must succeed. */
export async function succeeds(command, ...args) {
  const { code, stdout, stderr } = await run(command, args);
  assert.equal(code, 0, `${command} ${args.join(' ')}: ${stderr}`);
  return stdout;
}

/** A cluster's only node, ws1, which is not started yet. Its store is `parent`/ws1. It ends with the test. */
export async function nodeIn(test, parent, program = undefined, mapSize = '64MiB') {
  const cluster = await Cluster.create({
    nodes: 1, timerScale: 10, settings: { replicas: 1, ack: 1, storage: { path: `"${parent}/{node}"`, map_size: mapSize } },
  });
  test.after(() => cluster.stop());
  return Object.assign(cluster.nodes[0], { dataFolder: path.join(parent, 'ws1'), program });
}

export async function started(node) {
  node.start();
  await node.ready();
  return node;
}

/** Starts a node that must refuse to run. Returns its message. */
export async function refusalOf(node) {
  node.start();
  await until(`${node.id} ends or serves`, async () => !node.running || (await node.get('/readyz')).status === 200);
  assert.equal(node.running, false, 'the node has started');
  assert.equal(node.child.exit.code, 1);
  return node.child.stderr;
}

export async function draw(node, ...strokes) {
  const client = new Client({ urls: [node.ws] });
  for (const stroke of strokes) await client.publish(CHANNEL, stroke);
  await client.close();
}

export const drawn = async (node) => (await node.history(CHANNEL)).strokes.map(({ data }) => data).sort();
