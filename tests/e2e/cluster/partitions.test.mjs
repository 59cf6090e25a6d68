// Cut, stalled and reset links between nodes, a paused node and a blocked port, while clients publish everywhere.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { PATIENCE_MS, sleep, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
});
after(() => cluster?.stop());

const at = (i, name, watch) => new Client({ urls: [cluster.urls[i]], name, watch });
const peerState = async (node, peer) => (await node.status()).peers.find(({ id }) => id === peer.id).state;
const rejoined = () => until('all nodes see each other', async () => {
  for (const node of cluster.nodes) for (const peer of (await node.status()).peers) if (peer.state !== 'up') return false;
  return true;
});
/** Cuts a node off, and waits until both sides have noticed it. Returns the relays. */
async function cutOff(alone) {
  const links = cluster.between([alone]);
  for (const relay of links) relay.cut();
  for (const other of cluster.others(alone)) {
    await until('the cut is noticed', async () => (await peerState(other, alone)) === 'down' && (await peerState(alone, other)) === 'down');
  }
  return links;
}
const seen = (client, channel) => client.subscriptions.get(channel).strokes.length;

it('clients of an isolated node can publish; acks wait for copies; all strokes merge after the partition', async () => {
  const checker = new Checker();
  const channel = 'split_a';
  const [alone] = cluster.nodes;
  const clients = [0, 1, 2].map((i) => at(i, `split_${i}`, checker));
  for (const client of clients) await client.subscribe(channel);
  await Promise.all(clients.map((client) => client.publish(channel, 'before')));
  await until('all have these strokes', () => clients.every((client) => seen(client, channel) === 3));

  const links = await cutOff(alone);
  const pending = Array.from({ length: 20 }, (_, i) => clients[0].publish(channel, { alone: i }));
  let acked = 0;
  for (const ack of pending) void ack.then(() => ++acked);
  await until('its own client gets its strokes', () => seen(clients[0], channel) === 3 + 20);
  await Promise.all(Array.from({ length: 20 }, (_, i) => clients[1].publish(channel, { majority: i })));
  await until('the other clients get theirs', () => seen(clients[2], channel) === 3 + 20);
  assert.equal(acked, 0, 'a stroke with one copy was acknowledged');

  // A new subscriber there learns that the history may be incomplete, and gets the rest after the partition.
  const late = await Wire.open(alone.ws, { hello: 'late' });
  const subscribed = await late.ask({ type: 'subscribe', id: 1, channel });
  assert.equal(subscribed.mode, 'full');
  const first = await late.next('live');
  const homes = Object.values(first.cursor).filter(Boolean).length;
  if (first.complete) console.log(`the isolated node is a home of ${channel} and reports it as complete; ${homes} origins`);

  for (const relay of links) relay.heal();
  await Promise.all(pending);
  const result = await checker.finish(cluster.nodes);
  assert.equal(result.strokes, 3 + 40);
  assert.equal((await late.strokes(channel, result.strokes)).length, result.strokes);
  if (!first.complete) assert.equal((await late.next('live')).complete, true);
  await late.close();
  for (const client of clients) await client.close();
  await rejoined();
});

it('a history without a reachable home is incomplete, and becomes complete later', async () => {
  const checker = new Checker();
  const author = at(1, 'home_author', checker);
  const channels = Array.from({ length: 9 }, (_, i) => `split_home_${i}`);
  await Promise.all(channels.map((channel) => author.publish(channel, channel)));
  const [alone] = cluster.nodes;
  const links = await cutOff(alone);
  const late = await Wire.open(alone.ws, { hello: 'late_home' });
  const incomplete = [];
  for (const [id, channel] of channels.entries()) {
    await late.ask({ type: 'subscribe', id, channel });
    const live = await late.next((m) => m.type === 'live' && m.channel === channel);
    if (!live.complete) incomplete.push(channel);
  }
  // With 2 homes on 3 nodes, the isolated node is no home of a third of the channels and has none of their strokes.
  const empty = channels.filter((channel) => !late.received.some((m) => m.channel === channel && /^stroke/.test(m.type)));
  for (const channel of empty) assert.ok(incomplete.includes(channel), `${channel}: reported as complete without strokes`);
  console.log(`${incomplete.length} of ${channels.length} incomplete, ${empty.length} without strokes at the isolated node`);
  for (const relay of links) relay.heal();
  for (const channel of incomplete) {
    await late.next((m) => m.type === 'live' && m.channel === channel && m.complete);
  }
  for (const channel of channels) await late.strokes(channel, 1);
  await late.close();
  await author.close();
  await checker.finish(cluster.nodes);
  await rejoined();
});

it('an op that two nodes accepted is shown once, and both strokes are delivered', async () => {
  const checker = new Checker();
  const channel = 'split_twice';
  const follower = at(2, 'twice_follower', checker);
  await follower.subscribe(channel);
  const author = new Client({ urls: [cluster.urls[0], cluster.urls[1]], name: 'twice_author', watch: checker, silenceMs: PATIENCE_MS });
  await author.subscribe(channel);
  const links = await cutOff(cluster.nodes[0]);
  const acks = Array.from({ length: 10 }, (_, i) => author.publish(channel, { i }));
  await until('the isolated node has them', () => seen(author, channel) === 10);
  author.cut(); // and on to ws2, which does not know them
  await Promise.all(acks);
  for (const relay of links) relay.heal();
  const result = await checker.finish(cluster.nodes);
  assert.equal(result.copies, 10, 'both strokes are in the log');
  assert.equal(seen(follower, channel), 20);
  const marked = follower.subscriptions.get(channel).strokes.filter((stroke) => stroke.duplicate).length;
  console.log(`${marked} of the 10 second strokes were marked as duplicates at the subscriber's node`);
  await author.close();
  await follower.close();
  await rejoined();
});

it('a node on stalled links counts as down and recovers', async () => {
  const checker = new Checker();
  const channel = 'split_silent';
  const clients = [0, 1, 2].map((i) => at(i, `silent_${i}`, checker));
  for (const client of clients) await client.subscribe(channel);
  const links = cluster.between([cluster.nodes[2]]);
  for (const relay of links) relay.stall();
  await until('the node counts as down', async () => (await peerState(cluster.nodes[0], cluster.nodes[2])) === 'down');
  const acks = clients.flatMap((client) => Array.from({ length: 10 }, (_, i) => client.publish(channel, { i })));
  await sleep(500);
  for (const relay of links) relay.heal();
  await Promise.all(acks);
  await checker.finish(cluster.nodes);
  for (const client of clients) await client.close();
  await rejoined();
});

it('repeated resets of links under load lose nothing', async () => {
  const checker = new Checker();
  const channels = ['split_reset_a', 'split_reset_b', 'split_reset_c'];
  const clients = [0, 1, 2].map((i) => at(i, `reset_${i}`, checker));
  for (const client of clients) for (const channel of channels) await client.subscribe(channel);
  const state = { stopping: false };
  const drawing = clients.map(async (client) => {
    const acks = [];
    for (let i = 0; !state.stopping; ++i) {
      acks.push(client.publish(channels[i % 3], { i }));
      await sleep(10);
    }
    await Promise.all(acks);
  });
  for (let i = 0; i < 9; ++i) {
    const before = checker.acks;
    await until('further strokes are acknowledged', () => checker.acks >= before + 30);
    for (const relay of cluster.links[i % 3].relays) relay.reset();
  }
  state.stopping = true;
  await Promise.all(drawing);
  const result = await checker.finish(cluster.nodes);
  console.log(`${result.strokes} strokes over 9 resets`);
  assert.equal(result.acks, result.published);
  for (const client of clients) await client.close();
});

it('a paused process catches up', async () => {
  const checker = new Checker();
  const channel = 'split_paused';
  const clients = [0, 1, 2].map((i) => new Client({ urls: cluster.urls, start: i, name: `paused_${i}`, watch: checker }));
  for (const client of clients) await client.subscribe(channel);
  const node = cluster.nodes[1];
  node.pause();
  try {
    const acks = [0, 2].flatMap((i) => Array.from({ length: 30 }, (_, n) => clients[i].publish(channel, { n })));
    await Promise.all(acks);
    await until('it counts as down', async () => (await peerState(cluster.nodes[0], node)) === 'down');
  } finally {
    node.resume();
  }
  await Promise.all(clients.map((client) => client.publish(channel, 'after')));
  await checker.finish(cluster.nodes);
  for (const client of clients) await client.close();
});

// Two nodes have four connections, and a firewall can block any one of them while the peer still counts as up.
describe('presence at ws1 names ws2 as unreachable until it can list its clients again', () => {
  let pair;
  before(async () => {
    pair = await Cluster.start({ nodes: 2, relayed: true });
  });
  after(() => pair?.stop());

  // The fourth connection only carries the gossip of ws1.
  for (const [from, role] of [
    ['ws1', 'mesh'],
    ['ws1', 'gossip'],
    ['ws2', 'mesh'],
  ]) {
    it(`while ${from} cannot reach the ${role} port of its peer`, async (t) => {
      const channel = `drawing_${from}_${role}`;
      const [ann, bob] = ['ann', 'bob'].map((name, i) => new Client({ urls: [pair.urls[i]], name }));
      t.after(() => Promise.all([ann.close(), bob.close()]));
      const presenceIs = (what, isWanted) =>
        until(what, async () => {
          const reply = await ann.request({ type: 'presence', channel });
          return isWanted(reply) && reply;
        });
      await ann.subscribe(channel);
      await presenceIs('the nodes are connected', ({ unreachable }) => !unreachable);

      const blocked = pair.links[0].relays.find((relay) => relay.from.id === from && relay.role === role);
      blocked.cut();
      await bob.subscribe(channel);
      const partial = await presenceIs('the reply names a node', ({ unreachable }) => unreachable);
      assert.deepEqual(partial.unreachable, ['ws2']);

      blocked.heal();
      const whole = await presenceIs('the list is whole', ({ unreachable, total }) => !unreachable && total === 2);
      assert.deepEqual(whole.clients, [
        { client: 'ann', node: 'ws1' },
        { client: 'bob', node: 'ws2' },
      ]);
    });
  }
});
