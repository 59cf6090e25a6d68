// Nodes for x86-64 and for arm64 share a cluster, and open each other's stores. scripts/release runs this test, with the program for arm64
// as INKMESH_ARM64_BIN.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { request } from '../compat/scene.mjs';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';

const arm64 = process.env.INKMESH_ARM64_BIN;
assert.ok(arm64, 'INKMESH_ARM64_BIN must name the program for arm64');

/** Enough for each pair of nodes to be the homes of some. Bytes above 127 matter, because `char` is unsigned only on arm64. */
const CHANNELS = Array.from({ length: 12 }, (_, i) => `drawing_${i}`);
const TEXT = 'größer 画 🖊';

let cluster;
const published = new Map(CHANNELS.map((channel) => [channel, []]));

async function startWith(/** @type {string[]} */ programs) {
  for (const [i, node] of cluster.nodes.entries()) {
    node.program = programs[i];
    node.start();
  }
  await cluster.ready();
}

/** A client at each node draws in each channel, and gets the strokes of all. @param {string} round */
async function draw(round) {
  const clients = cluster.nodes.map((node) => new Client({ urls: [node.ws] }));
  for (const channel of CHANNELS) {
    const subscriptions = await Promise.all(clients.map((client) => client.subscribe(channel)));
    await Promise.all(clients.flatMap((client, at) => Array.from({ length: 10 }, (_, i) => {
      const text = `${round} ${at} ${i} ${TEXT.repeat(i ** 3)}`;
      published.get(channel).push(text);
      return client.publish(channel, { text });
    })));
    await until(`each client has all of ${channel}`, () => subscriptions.every(({ strokes }) => strokes.length === published.get(channel).length));
  }
  await Promise.all(clients.map((client) => client.close()));
}

async function assertAllKept() {
  for (const node of cluster.nodes) {
    for (const [channel, texts] of published) {
      const { strokes } = await until(`${node.id} has all of ${channel}`, async () => {
        const history = await node.history(channel);
        return history.complete && history;
      });
      assert.deepEqual(strokes.map(({ data }) => data.text).sort(), [...texts].sort(), `${node.id} ${channel}`);
    }
    await request(`${node.http}/verify`, 'POST');
    const { verify, forks, damaged_records: damaged } = await until(`${node.id} has checked its store`, async () => {
      const status = await node.status();
      return status.verify.whole > 0 && !status.verify.running && !status.verify.asked && status;
    });
    assert.deepEqual([verify.damaged, verify.lost, forks, damaged], [0, 0, 0, 0], node.id);
  }
}

before(async () => (cluster = await Cluster.create({ timerScale: 10, settings: { replicas: 2, ack: 2 } })));
after(() => cluster?.stop());

it('strokes travel between the architectures', async () => {
  await startWith([inkmesh, arm64, arm64]);
  await draw('first');
  await assertAllKept();
});

it('after a crash, each architecture continues with the store and the write-ahead log of the other', async () => {
  await draw('second');
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await startWith([arm64, inkmesh, inkmesh]);
  await draw('third');
  await assertAllKept();
});
