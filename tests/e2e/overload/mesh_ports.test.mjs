// The mesh's ports: gossip is ZeroMQ PUB/SUB, links begin with a Hello, and unknown clients do no harm.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, afterEach, before, describe, it } from 'node:test';
import { Raw } from '../support/attack.mjs';
import { Canary } from '../support/canary.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, watchMemory } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';
import { Zmtp, zmtpFrame } from '../support/zmtp.mjs';

const GROWTH_MAX_MIB = 100;

/** A message of a link: length, kind (1: Hello, 2: frame) and body. */
function linkMessage(kind, body) {
  const head = Buffer.alloc(5);
  head.writeUInt32LE(body.length + 1);
  head[4] = kind;
  return Buffer.concat([head, body]);
}

let cluster;
let node;
before(async () => {
  cluster = await Cluster.start();
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

const metric = async (name) => (await node.metrics()).filter((sample) => sample.name === name)
  .reduce((sum, sample) => sum + sample.value, 0);

describe('gossip', () => {
  it('is published on a PUB socket: heartbeats, and each change of interest at once', async () => {
    const listener = await Zmtp.connect(node.gossipPort, 'SUB');
    assert.equal(listener.peer.socketType, 'PUB');
    await listener.subscribe();
    const received = [];
    const listening = (async () => {
      for (;;) received.push({ at: Date.now(), bytes: (await listener.next(10_000)).payload.length });
    })().catch(() => {});
    await sleep(2_200);
    assert.ok(received.length >= 3 && received.length <= 7, `${received.length} heartbeats in 2.2 s`);
    const beat = received.at(-1).bytes;

    const client = await Wire.open(node.ws);
    received.length = 0;
    const begin = Date.now();
    await client.ask({ type: 'subscribe', id: 1, channel: 'gossiped' });
    await sleep(300);
    const change = received.find(({ bytes }) => bytes !== beat);
    assert.ok(change, 'interest was not published');
    assert.ok(change.at - begin < 250, `only after ${change.at - begin} ms`);
    // A second subscriber does not change the node's interest.
    const second = await Wire.open(node.ws);
    received.length = 0;
    await second.ask({ type: 'subscribe', id: 1, channel: 'gossiped' });
    await sleep(300);
    assert.deepEqual(received.filter(({ bytes }) => bytes === change.bytes), []);
    await Promise.all([client.close(), second.close()]);
    listener.destroy();
    await listening;
  });

  it('contains no strokes', async () => {
    const listener = await Zmtp.connect(node.gossipPort, 'SUB');
    await listener.subscribe();
    const received = [];
    const listening = (async () => {
      for (;;) received.push((await listener.next(10_000)).payload.toString('latin1'));
    })().catch(() => {});
    const author = await Wire.open(node.ws, { hello: 'secretive' });
    const mark = 'a-mark-that-only-the-stroke-has';
    for (let op = 1; op <= 20; ++op) await author.ask({ type: 'publish', id: op, channel: 'gossip_free', op, data: mark });
    await sleep(700);
    assert.ok(received.length > 0);
    assert.ok(!received.some((payload) => payload.includes(mark)));
    await author.close();
    listener.destroy();
    await listening;
  });
});

describe('an unknown client at the mesh\'s ports', () => {
  let canary;
  let memory;
  before(async () => {
    canary = await Canary.start(node, cluster.nodes[1]);
    memory = await watchMemory(node.pid);
  });
  after(async () => {
    const { grown } = await memory.stop();
    console.log(`memory +${grown.toFixed(0)} MiB, canary ${JSON.stringify(await canary.stop())}`);
    assert.ok(grown < GROWTH_MAX_MIB, `memory grew by ${grown.toFixed(0)} MiB`);
  });
  afterEach(() => cluster.assertAllRunning());

  it('that sends invalid messages to a link port is counted and disconnected', async () => {
    const before = await metric('inkmesh_mesh_malformed_total');
    for (const kind of [1, 2, 3, 255]) {
      for (const size of [0, 1, 2, 7, 64, 250]) {
        const stranger = await Raw.connect(node.meshPort);
        await stranger.write(linkMessage(kind, randomBytes(size)));
        await stranger.closedByPeer();
      }
    }
    const counted = (await metric('inkmesh_mesh_malformed_total')) - before;
    assert.ok(counted >= 20, `only ${counted} were counted as malformed`);
    const { peers } = await node.status();
    assert.deepEqual(peers.map((peer) => peer.state), ['up', 'up']);
  });

  it('that announces a message longer than a Hello is disconnected at once', async () => {
    const stranger = await Raw.connect(node.meshPort);
    const length = Buffer.alloc(4);
    length.writeUInt32LE(2 ** 31);
    await stranger.write(length);
    await stranger.closedByPeer();
  });

  it('that uses another protocol, or sends nothing, does no harm', async () => {
    const mute = [];
    for (const port of [node.meshPort, node.gossipPort]) {
      for (let i = 0; i < 100; ++i) mute.push(await Raw.connect(port));
      for (const bytes of [randomBytes(10_000), 'GET / HTTP/1.1\r\n\r\n', Buffer.alloc(64, 0xff), Buffer.alloc(10_000)]) {
        const raw = await Raw.connect(port);
        await raw.write(bytes);
        mute.push(raw);
      }
    }
    await sleep(500);
    for (const raw of mute) raw.destroy();
  });

  it('that subscribes to gossip 20,000 times and never reads does no harm', async () => {
    const greedy = await Zmtp.connect(node.gossipPort, 'SUB');
    greedy.raw.stopReading();
    const many = Buffer.concat(Array.from({ length: 20_000 }, (_, i) => zmtpFrame(`\u0001prefix-${i}`)));
    await greedy.raw.write(many);
    await greedy.subscribe();
    await sleep(1_000);
    greedy.destroy();
  });
});
