// Nodes that prove who they are: encrypted links, strangers, a replaced key, and the change from a cluster without keys.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { afterEach, it } from 'node:test';
import { Canary } from '../support/canary.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, keygen } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';

let cluster;
afterEach(() => cluster?.stop());

async function startWithKeys() {
  cluster = await Cluster.create();
  await cluster.addKeys();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
}

it('nodes with keys form a cluster, and strangers stay outside', async () => {
  await startWithKeys();
  const [a, b, c] = cluster.nodes;
  const canary = await Canary.start(a, b);
  await c.stop();

  // A process with another key under a listed id, and one that has a listed key under another node's id.
  const stranger = await keygen('ws3', path.join(cluster.folder, 'stranger'));
  const file = path.join(cluster.folder, 'stranger.yaml');
  const original = { ...c.settings };
  c.settings.key = stranger;
  cluster.settings.key_file = `"${path.join(cluster.folder, 'stranger')}/{node}.key"`;
  await writeFile(file, cluster.yaml((node, role) => node[`${role}Port`]));
  c.configFile = file;
  c.start();
  await until('the stranger is refused and logged', async () => /connection to the mesh address was refused/.test(await a.log()));
  await until('ws3 is down for the others', async () => (await a.status()).peers.find((peer) => peer.id === 'ws3').state !== 'up');
  await sleep(1_000);
  assert.notEqual((await a.status()).peers.find((peer) => peer.id === 'ws3').state, 'up');
  await c.kill();

  // Bytes without a handshake, and handshakes that never end.
  const sockets = Array.from({ length: 300 }, (_, i) => {
    const socket = net.connect({ port: a.meshPort, host: '127.0.0.1', localAddress: '127.0.0.2' });
    socket.on('error', () => {});
    if (i % 2) socket.write(Buffer.alloc(500, i));
    return socket;
  });
  await sleep(1_000);
  for (const socket of sockets) socket.destroy();
  await canary.stop({ maxMs: 1_000 });

  c.settings = original;
  c.configFile = undefined;
  c.start();
  await cluster.ready();
});

it('a recorded connection cannot be played again', async () => {
  cluster = await Cluster.create({ nodes: 2 });
  await cluster.addKeys();
  await cluster.relay();
  const [a, b] = cluster.nodes;
  // The bytes that b sends to the mesh address of a.
  const recorded = [];
  const relay = cluster.links[0].relays.find((each) => each.targetPort === a.meshPort);
  relay.server.on('connection', (socket) => socket.on('data', (bytes) => recorded.push(bytes)));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const client = new Client({ urls: [b.ws], name: 'author' });
  await client.publish('drawing', 'once');
  await client.close();
  await until('a has the stroke', async () => (await a.history('drawing')).strokes.length === 1);

  const refused = /connection to the mesh address was refused/;
  assert.doesNotMatch(await a.log(), refused);
  const socket = net.connect({ port: a.meshPort, host: '127.0.0.1' });
  socket.on('error', () => {});
  socket.resume();
  socket.write(Buffer.concat(recorded));
  await until('the connection is closed', () => socket.destroyed);
  await until('the operator is told', async () => refused.test(await a.log()));
  await cluster.ready();
  assert.equal((await a.history('drawing')).strokes.length, 1);
});

it('a key that the cluster file does not list prevents the start', async () => {
  cluster = await Cluster.create();
  await cluster.addKeys();
  const [node] = cluster.nodes;
  node.settings.key = await keygen('ws1', path.join(cluster.folder, 'other'));
  await cluster.writeConfig();
  node.start();
  await until('the node ends', () => !node.running);
  assert.equal(node.child.exit.code, 1);
  assert.match(await node.log(), /which the cluster file does not list for ws1/);
});

it('a key is replaced while the cluster runs', async () => {
  await startWithKeys();
  const [a, b] = cluster.nodes;
  const canary = await Canary.start(b, cluster.nodes[2]);
  const next = path.join(cluster.folder, 'next');
  const before = a.settings.key;
  const after = await keygen('ws1', next);
  const reload = async () => {
    await cluster.writeConfig();
    for (const node of cluster.nodes) if (node.running) process.kill(node.pid, 'SIGHUP');
    await sleep(300);
  };
  a.settings.key = `[${before}, ${after}]`;
  await reload();
  await a.stop();
  await run('cp', [path.join(next, 'ws1.key'), path.join(cluster.folder, 'keys', 'ws1.key')]);
  a.start();
  await cluster.ready();
  a.settings.key = after;
  await reload();
  await sleep(1_500);
  await cluster.ready();
  await canary.stop({ maxMs: 2_000 });
});

it('a cluster without keys gets keys without losing a stroke', async () => {
  cluster = await Cluster.start();
  const client = new Client({ urls: cluster.urls, name: 'author' });
  const published = [];
  let drawing = true;
  const author = (async () => {
    for (let i = 1; drawing; ++i) {
      await client.publish('drawing', i);
      published.push(i);
      await sleep(20);
    }
  })();
  await sleep(500);
  // As in docs/operations.md: keys and the new file on all servers, then restart one node after the other.
  await cluster.addKeys();
  for (const node of cluster.nodes) {
    await node.stop();
    node.start();
    await sleep(500);
  }
  await cluster.ready();
  drawing = false;
  await author;
  await client.close();
  await until('all nodes have all strokes', async () => {
    for (const node of cluster.nodes) {
      const { strokes, complete } = await node.history('drawing');
      const seen = new Set(strokes.map((stroke) => stroke.data));
      if (!complete || !published.every((each) => seen.has(each))) return false;
    }
    return true;
  }, 30_000);
});
