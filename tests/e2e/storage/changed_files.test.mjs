// What an operator sees when a node's files are deleted, cut or damaged. tests/store/any_damage_test.cpp tries many more changes.
import assert from 'node:assert/strict';
import { open, truncate } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

const CHANNEL = 'drawing';

async function draw(node, strokes) {
  const author = await Wire.open(node.ws, { hello: 'author', token: node.cluster.adminToken });
  for (let op = 1; op <= strokes; ++op) {
    assert.equal((await author.ask({ type: 'publish', id: op, channel: CHANNEL, op, data: op })).type, 'ack');
  }
  await author.close();
}

async function hasAll(node, strokes) {
  await until(`${node.id} has a complete history`, async () => (await node.history(CHANNEL)).complete);
  assert.equal((await node.history(CHANNEL)).strokes.length, strokes);
}

/** Flips a bit of a byte in the page of data.mdb that describes the last commit. */
async function flipInLastCommit(node, offset) {
  const file = await open(path.join(node.dataFolder, 'data.mdb'), 'r+');
  const { buffer } = await file.read(Buffer.alloc(1 << 17), 0, 1 << 17, 0);
  const pageBytes = buffer.readUInt32LE(40);
  const at = offset + (buffer.readBigUInt64LE(144) > buffer.readBigUInt64LE(pageBytes + 144) ? 0 : pageBytes);
  await file.write(Buffer.of(buffer[at] ^ 16), 0, 1, at);
  await file.close();
}

function nodeWithPeer(prepare) {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 2, settings: { replicas: 2, ack: 2 }, prepare });
  });
  after(() => cluster?.stop());

  it('resyncs if its journals were emptied after a kill, and calls no history complete before', async () => {
    const [peer, node] = cluster.nodes;
    await draw(peer, 10);
    await Promise.all([node.kill(), peer.kill()]);
    for (const name of ['journal.0', 'journal.1']) await truncate(path.join(node.dataFolder, name));
    node.start();
    await until('it reports the loss', () => /write-ahead log has lost records[^]*node started/.test(node.child.stderr));
    const { status, text } = await node.get(`/channels/${CHANNEL}/strokes`);
    assert.ok(status === 503 || JSON.parse(text).complete === false, text);
    peer.start();
    await cluster.ready();
    await hasAll(node, 10);
  });

  it('exits if its folder is deleted while it is idle, and is refilled after a restart', async () => {
    const [, node] = cluster.nodes;
    await node.removeData();
    await until('it exits', () => !node.running);
    assert.deepEqual(await node.child.exited, { code: 70, signal: null });
    assert.match(node.child.stderr, /was deleted, moved or unmounted while the node was running.*start the node again/);
    node.start();
    await cluster.ready();
    await hasAll(node, 10);
  });
}

function singleNode(prepare) {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 1, prepare });
    await draw(cluster.nodes[0], 10);
  });
  after(() => cluster?.stop());

  for (const [field, offset] of Object.entries({ version: 20, 'page size': 41, 'flags of the root table': 92, 'root page': 128, number: 144 })) {
    it(`repairs a wrong bit in the last commit's ${field}, and keeps every stroke`, async () => {
      const [node] = cluster.nodes;
      await node.stop();
      await flipInLastCommit(node, offset);
      node.start();
      await node.ready();
      await until('it reports the repair', () => node.child.stderr.includes('data.mdb was damaged'));
      await hasAll(node, 10);
    });
  }
}

describe('a node with a peer', () => nodeWithPeer());
describe('a node with a peer and tokens', () => nodeWithPeer(requireTokens));
describe('a single node', () => singleNode());
describe('a single node with tokens', () => singleNode(requireTokens));
