// Nodes forward strokes only to homes and interested nodes. The counters in /metrics show it. A peer that stalls fetches some strokes
// later, and gets a stand-in, so these cases check upper bounds. tests/sim/routing_test.cpp checks the exact numbers.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { Wire } from '../support/wire.mjs';
import { until } from '../support/process.mjs';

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

/** The counters of these nodes: `ws1 ws2 interest` or `ws1 ws2 home` -> strokes. */
async function snapshot(nodes) {
  const counters = {};
  for (const node of nodes) {
    for (const { name, labels, value } of await node.metrics()) {
      if (name !== 'inkmesh_forwarded_strokes_total' || labels.reason === 'standin') continue;
      counters[`${node.id} ${labels.peer} ${labels.reason}`] = value;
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

/** Draws until each of the `expected` counters of `node` has grown. Checks that no other one has, and none by more than was drawn. */
async function drawFor(expected, node, channel) {
  const counted = await snapshot([node]);
  let drawn = 0;
  let sent = {};
  while (!expected.every((counter) => counter in sent)) {
    assert.ok(drawn < 100 * STROKES, `${expected} have not grown: ${JSON.stringify(sent)}`);
    await draw(node, channel);
    drawn += STROKES;
    sent = since(counted, await snapshot([node]));
    assert.deepEqual(Object.entries(sent).filter(([counter, strokes]) => !expected.includes(counter) || strokes > drawn), []);
  }
  return drawn;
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
  let drawn;
  before(async () => {
    cluster = await Cluster.start({ settings: { replicas: 0, ack: 1 } });
  });
  after(() => cluster?.stop());

  it('a node without interest gets no strokes', async () => {
    const [origin, interested, other] = cluster.nodes;
    channel = freshChannel();
    const wire = await reader(interested, channel);
    await interestKnown(origin, interested, 1);
    drawn = await drawFor([`${origin.id} ${interested.id} interest`], origin, channel);
    await wire.strokes(channel, drawn);
    await wire.close();
    await interestKnown(origin, interested, 0);
    const counted = await snapshot(cluster.nodes);
    await draw(origin, channel);
    drawn += STROKES;
    assert.deepEqual(since(counted, await snapshot(cluster.nodes)), {});
    assert.equal((await other.status()).store.strokes, 0, 'it stores nothing');
  });

  it('a node that becomes interested gets all old and new strokes', async () => {
    const wire = await reader(cluster.nodes[2], channel);
    assert.equal((await wire.strokes(channel, drawn)).length, drawn);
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
      const channel = freshChannel();
      await draw(node, channel, 1);
      const { homes } = JSON.parse((await httpGet(`${node.http}/status?channel=${channel}`)).text).channel;
      assert.equal(homes.length, 2);
      await drawFor(homes.filter((id) => id !== node.id).map((id) => `${node.id} ${id} home`), node, channel);
    }
  });

  it('an interested node gets each stroke once, home or not', async () => {
    const [origin, ...peers] = cluster.nodes;
    const channel = freshChannel();
    const watchers = [];
    for (const peer of peers) {
      watchers.push(await reader(peer, channel));
      await interestKnown(origin, peer, 1);
    }
    const drawn = await drawFor(peers.map((peer) => `${origin.id} ${peer.id} interest`), origin, channel);
    for (const wire of watchers) {
      await wire.strokes(channel, drawn);
      await wire.close();
    }
  });
});
