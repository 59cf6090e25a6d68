// The promises of docs/reference/protocol.md while each node in turn is killed and restarted under load.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { PATIENCE_MS, sleep, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

const CHANNELS = ['promise_a', 'promise_b', 'promise_c', 'promise_d'];
const AUTHORS_PER_NODE = 2;
const FOLLOWERS_PER_NODE = 2;

let cluster;
before(async () => {
  cluster = await Cluster.start();
});
after(async () => {
  await cluster?.stop();
});

/** Publishes until `state.stopping`, with up to 8 publishes in flight. */
async function author(client, state) {
  const inFlight = new Set();
  for (let i = 0; !state.stopping; ++i) {
    const channel = CHANNELS[(i + client.at) % CHANNELS.length];
    const acked = client.publish(channel, { by: client.name, i, points: [[i, i + 1, 0.5]] });
    inFlight.add(acked);
    acked.finally(() => inFlight.delete(acked)).catch(() => {});
    if (inFlight.size >= 8) await Promise.race(inFlight);
    await sleep(25);
  }
  await Promise.all(inFlight);
}

it('every acknowledged stroke is on every node, once and in order, after each node was killed', async () => {
  const checker = new Checker();
  const followers = [];
  const authors = [];
  for (let at = 0; at < cluster.nodes.length; ++at) {
    const options = { urls: cluster.urls, start: at, watch: checker };
    for (let i = 0; i < FOLLOWERS_PER_NODE; ++i) followers.push(new Client({ ...options, name: `f${at}${i}` }));
    for (let i = 0; i < AUTHORS_PER_NODE; ++i) authors.push(new Client({ ...options, name: `a${at}${i}` }));
  }
  for (const client of followers) await Promise.all(CHANNELS.map((channel) => client.subscribe(channel)));
  for (const client of authors) await client.subscribe(CHANNELS[0]);

  const state = { stopping: false };
  const drawing = authors.map((client) => author(client, state));
  const acknowledged = (count) => {
    const before = checker.acks;
    return until(`${count} further strokes are acknowledged`, () => checker.acks >= before + count);
  };
  await acknowledged(100);

  for (const node of cluster.nodes) {
    await node.kill();
    await acknowledged(100);
    // Some clients lose their connection meanwhile.
    followers[0].cut();
    followers.at(-1).cut();
    await acknowledged(50);
    node.start();
    await node.ready();
    await acknowledged(50);
    for (const client of followers.slice(0, 3)) client.cut();
  }
  state.stopping = true;
  await Promise.all(drawing);

  const result = await checker.finish(cluster.nodes);
  console.log(`${result.published} published, ${result.acks} acknowledged, ${result.strokes} stored, ` +
    `${result.copies} second copies, ${result.deliveries} deliveries`);
  assert.equal(result.acks, result.published);
  for (const client of [...followers, ...authors]) await client.close();
});

it('a subscriber that returns gets exactly the strokes that it missed, at any node', async () => {
  const checker = new Checker();
  const names = ['away_0', 'away_1', 'away_2'];
  const channel = 'promise_away';
  const readers = names.map((name, start) => new Client({ urls: cluster.urls, name, start, watch: checker }));
  const writer = new Client({ urls: [cluster.urls[1]], name: 'away_writer', watch: checker });
  for (const reader of readers) await reader.subscribe(channel);
  const some = async (count) => {
    const acks = [];
    for (let i = 0; i < count; ++i) acks.push(writer.publish(channel, { i }));
    await Promise.all(acks);
  };
  await some(50);
  await until('seen by all', () => readers.every((reader) => reader.subscriptions.get(channel).strokes.length === 50));
  for (const reader of readers) reader.leave();
  await some(150);
  for (const reader of readers) reader.back();
  await checker.finish(cluster.nodes);
  for (const reader of readers) {
    assert.equal(reader.subscriptions.get(channel).strokes.length, 200);
    await reader.close();
  }
  await writer.close();
});

it('a node that is stopped sends goaway, closes with 1012 and loses nothing', async () => {
  const checker = new Checker();
  const channel = 'promise_goaway';
  const node = cluster.nodes[1];
  const client = new Client({ urls: cluster.urls, name: 'polite', start: 1, watch: checker, silenceMs: PATIENCE_MS });
  await client.subscribe(channel);
  const acks = [];
  for (let i = 0; i < 20; ++i) acks.push(client.publish(channel, { i }));
  const goaway = new Promise((resolve) => client.once('goaway', resolve));
  const disconnected = new Promise((resolve) => client.once('disconnected', resolve));
  await acks[0];
  const { code } = await node.stop();
  assert.equal(code, 0, 'exit code after SIGTERM');
  assert.ok(Number.isInteger((await goaway).retry_ms));
  assert.equal(await disconnected, 1012);
  await Promise.all(acks);
  node.start();
  await node.ready();
  await checker.finish(cluster.nodes);
  await client.close();
});

it('a retry at another node is acknowledged after the origin has crashed, with a stand-in if needed', async () => {
  // For some of nine channels the crashed node and the asked one are the homes. The third node is then the stand-in.
  const channels = Array.from({ length: 9 }, (_, i) => `promise_orphan_${i}`);
  const publish = (channel, op, more = {}) => ({ type: 'publish', id: op, channel, op, data: { channel }, ...more });
  for (const [at, gone] of cluster.nodes.entries()) {
    const [asked] = cluster.others(gone);
    const reader = await Wire.open(asked.ws);
    for (const [id, channel] of channels.entries()) await reader.ask({ type: 'subscribe', id, channel, live: true });
    const first = await Wire.open(gone.ws, { hello: `orphan_${at}` });
    for (const [i, channel] of channels.entries()) first.send(publish(channel, i + 1));
    for (const channel of channels) {
      const isNew = (stroke) => stroke.client === `orphan_${at}`;
      await reader.next((message) => message.channel === channel && (message.strokes ?? [message]).some(isNew));
    }
    const again = await Wire.open(asked.ws, { hello: `orphan_${at}` });
    await gone.kill();
    for (const [i, channel] of channels.entries()) again.send(publish(channel, i + 1, { retry: true }));
    for (const [i, channel] of channels.entries()) {
      const answer = await again.next((message) => message.id === i + 1);
      assert.deepEqual([answer.type, answer.channel, answer.duplicate], ['ack', channel, true], answer.text);
      assert.ok(answer.copies >= 2);
    }
    for (const wire of [reader, again]) await wire.close();
    gone.start();
    await gone.ready();
  }
});
