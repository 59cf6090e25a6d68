// Nodes that prove who they are: encrypted links, strangers, a replaced key, the change from a cluster without keys, and a node that
// was started by mistake with keys or without them.
import assert from 'node:assert/strict';
import net from 'node:net';
import path from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, keygen } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { meetStrangers, metric, replaceKey } from './scenarios.mjs';

/**
 * Long enough for the gossip socket of the node without keys to call the other one, and to give up. ZeroMQ does that silently, so
 * there is no event to wait for. On a slow machine the test may prove less, but it does not fail.
 */
const MISTAKE_MS = 4_000;

let cluster;
afterEach(() => cluster?.stop());

describe('gossip', { concurrency: true }, () => {
  for (const [right, wrong] of [['plain', 'keys'], ['keys', 'plain']]) {
    it(`of a node that had the file '${wrong}' once in place of '${right}' is heard again`, async (test) => {
      const cluster = await Cluster.create({ nodes: 2, withoutKeys: 'one of its two files has none' });
      test.after(() => cluster.stop());
      const plain = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'plain.yaml'));
      await cluster.addKeys();
      const files = { plain, keys: cluster.configFile };
      const [mistaken, other] = cluster.nodes;
      other.configFile = files[right];
      mistaken.configFile = files[wrong];
      for (const node of cluster.nodes) node.start();
      for (const node of cluster.nodes) await until(`${node.id} runs`, () => httpGet(`${node.http}/healthz`));
      await sleep(MISTAKE_MS);
      await mistaken.stop();

      mistaken.configFile = files[right];
      mistaken.start();
      await cluster.ready();
      const heardBytes = () => metric(other, 'gossip_received_bytes_total');
      for (let round = 1; round <= 4; ++round) {
        const before = await heardBytes();
        await until(`the other node hears it, round ${round}`, async () => await heardBytes() > before, undefined, 200);
      }
    });
  }
});

it('nodes with keys form a cluster, and strangers stay outside', async () => {
  cluster = await Cluster.start();
  await meetStrangers(cluster);
});

it('a recorded connection cannot be played again', async () => {
  cluster = await Cluster.create({ nodes: 2, relayed: true });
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

  const refused = await metric(a, 'mesh_refused_total');
  const socket = net.connect({ port: a.meshPort, host: '127.0.0.1' });
  socket.on('error', () => {});
  socket.resume();
  socket.write(Buffer.concat(recorded));
  await until('the connection is closed', () => socket.destroyed);
  await until('it is counted', async () => await metric(a, 'mesh_refused_total') > refused);
  await until('the operator is told', async () => /connection to the mesh address was refused/.test(await a.log()));
  await cluster.ready();
  assert.equal((await a.history('drawing')).strokes.length, 1);
});

it('a key that the cluster file does not list prevents the start', async () => {
  cluster = await Cluster.create();
  const [node] = cluster.nodes;
  node.settings.key = await keygen('ws1', path.join(cluster.folder, 'other'));
  await cluster.writeConfig();
  node.start();
  await until('the node ends', () => !node.running);
  assert.equal(node.child.exit.code, 1);
  assert.match(node.child.stderr, /which the cluster file does not list for ws1/);
});

it('a key is replaced while the cluster runs', async () => {
  cluster = await Cluster.start();
  await replaceKey(cluster);
});

it('a cluster without keys gets keys without losing a stroke', async () => {
  cluster = await Cluster.start({ withoutKeys: 'it gets them while it runs' });
  const client = new Client({ urls: cluster.urls, name: 'author' });
  const published = [];
  let drawing = true;
  const author = (async () => {
    for (let i = 1; drawing; ++i) {
      await client.publish('drawing', i);
      published.push(i);
      await sleep(50);
    }
  })();
  const drawsOn = () => {
    const before = published.length;
    return until('the author draws on', () => published.length >= before + 3);
  };
  await drawsOn();
  // As in docs/operating/by_hand.md: keys and the new file on all servers, then restart one node after the other.
  await cluster.addKeys();
  for (const node of cluster.nodes) {
    await node.stop();
    node.start();
    await until(`${node.id} runs`, () => httpGet(`${node.http}/healthz`));
    await sleep(500); // time for strokes while only some nodes have keys
  }
  await cluster.ready();
  await drawsOn();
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
  });
});
