// Nodes forward strokes only to homes and interested nodes. The counters in /metrics show it. A node that takes a peer for down or
// slow sends more, so each case draws in new channels until it has seen the exact numbers.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { Wire } from '../support/wire.mjs';
import { until } from '../support/process.mjs';
import { eventually } from '../support/waits.mjs';

const STROKES = 20;

let channels = 0;
const freshChannel = () => `forwarded_${++channels}`;

async function reader(node, channel) {
  const wire = await Wire.open(node.ws, { hello: `reader_${node.id}` });
  await wire.ask({ type: 'subscribe', id: 1, channel });
  await wire.next('live');
  return wire;
}

async function draw(node, channel, count = STROKES) {
  const client = new Client({ urls: [node.ws] });
  await Promise.all(Array.from({ length: count }, (_, i) => client.publish(channel, { i })));
  await client.close();
}

/** The counters of these nodes: `ws1 ws2 interest` or `ws1 ws2 storage` -> strokes. */
async function snapshot(nodes) {
  const purposes = { interest: 'interest', home: 'storage', standin: 'storage' };
  const counters = {};
  for (const node of nodes) {
    for (const { name, labels, value } of await node.metrics()) {
      if (!name.startsWith('inkmesh_forwarded') || !(labels.reason in purposes)) continue;
      const counter = `${node.id} ${labels.peer} ${purposes[labels.reason]}`;
      counters[counter] = (counters[counter] ?? 0) + value;
    }
  }
  return counters;
}

/** The increase of each counter, without those that stayed the same. */
function since(before, now) {
  return Object.fromEntries(Object.entries(now)
    .map(([name, count]) => [name, count - before[name]])
    .filter(([, count]) => count !== 0));
}

/** Waits until a node knows that a peer's clients have `count` channels open. */
async function interestKnown(node, peer, count) {
  await until(`${node.id} knows the interest of ${peer.id}`, async () => {
    const status = await node.status();
    const found = status.peers.find((entry) => entry.id === peer.id);
    const known = found.interest_channels ?? found.interest;
    return (typeof known === 'object' ? known.channels : known) === count;
  });
}

describe('replicas: 0, pure interest routing', () => {
  let cluster;
  let channel;
  before(async () => {
    cluster = await Cluster.start({ settings: { replicas: 0, ack: 1 } });
  });
  after(() => cluster?.stop());

  it('a node without interest gets no strokes', () => eventually('only the interested node gets strokes', async () => {
    const [origin, interested, other] = cluster.nodes;
    channel = freshChannel();
    const held = (await other.status()).store.strokes;
    const counted = await snapshot(cluster.nodes);
    const wire = await reader(interested, channel);
    await interestKnown(origin, interested, 1);
    await draw(origin, channel);
    await wire.strokes(channel, STROKES);
    await wire.close();
    await interestKnown(origin, interested, 0);
    await draw(origin, channel);
    assert.deepEqual(since(counted, await snapshot(cluster.nodes)), { [`${origin.id} ${interested.id} interest`]: STROKES });
    assert.equal((await other.status()).store.strokes, held, 'it stores nothing');
  }));

  it('a node that becomes interested gets all old and new strokes', async () => {
    const wire = await reader(cluster.nodes[2], channel);
    assert.equal((await wire.strokes(channel, 2 * STROKES)).length, 2 * STROKES);
    await draw(cluster.nodes[0], channel, 10);
    assert.equal((await wire.strokes(channel, 10)).length, 10);
    await wire.close();
  });
});

describe('replicas: 2 of 4 nodes', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 4, settings: { replicas: 2, ack: 2 } });
  });
  after(() => cluster?.stop());

  it('without subscribers a stroke goes only to its homes', async () => {
    for (const node of [...cluster.nodes, ...cluster.nodes]) {
      await eventually(`${node.id} forwards only to the homes`, async () => {
        const channel = freshChannel();
        const counted = await snapshot([node]);
        await draw(node, channel);
        const { homes } = JSON.parse((await httpGet(`${node.http}/status?channel=${channel}`)).text).channel;
        assert.equal(homes.length, 2);
        const expected = homes.filter((id) => id !== node.id).map((id) => `${node.id} ${id} storage`);
        assert.deepEqual(Object.keys(since(counted, await snapshot([node]))).sort(), expected.sort());
      });
    }
  });

  it('an interested node gets each stroke once, home or not', () => eventually('each peer gets each stroke once', async () => {
    const [origin, ...peers] = cluster.nodes;
    const channel = freshChannel();
    const watchers = [];
    for (const peer of peers) {
      await interestKnown(origin, peer, 0);
      watchers.push(await reader(peer, channel));
      await interestKnown(origin, peer, 1);
    }
    const counted = await snapshot([origin]);
    await draw(origin, channel);
    for (const wire of watchers) await wire.strokes(channel, STROKES);
    const sent = since(counted, await snapshot([origin]));
    for (const wire of watchers) await wire.close();
    const to = (peer, purpose) => sent[`${origin.id} ${peer.id} ${purpose}`] ?? 0;
    for (const peer of peers) assert.equal(to(peer, 'interest') + to(peer, 'storage'), STROKES, peer.id);
    assert.ok(peers.some((peer) => to(peer, 'interest') === STROKES));
  }));
});
