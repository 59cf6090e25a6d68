// The mesh's ports: gossip is ZeroMQ PUB/SUB, links begin with a Hello, and unknown clients do no harm.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, afterEach, before, describe, it } from 'node:test';
import { Raw } from '../support/attack.mjs';
import { Canary } from '../support/canary.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until, watchMemory } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';
import { Zmtp, zmtpFrame } from '../support/zmtp.mjs';

const GROWTH_MAX_MIB = 100;
const HEARTBEAT_MS = 500;

/** Bytes that look random, and are the same in each run. */
const noise = (size) => createHash('shake128', { outputLength: size }).update(`${size} ${process.env.INKMESH_SEED ?? 1}`).digest();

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
  cluster = await Cluster.start({ nodes: 2, withoutKeys: 'the test reads gossip, and its bytes must reach the parser of links' });
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

const metric = async (name) => (await node.metrics()).filter((sample) => sample.name === name)
  .reduce((sum, sample) => sum + sample.value, 0);

describe('gossip', () => {
  let listener;
  let begin;
  const received = [];
  before(async () => {
    begin = performance.now();
    listener = await Zmtp.connect(node.gossipPort, 'SUB');
    await listener.subscribe();
    (async () => {
      for (;;) received.push((await listener.next()).payload.toString('latin1'));
    })().catch(() => {});
    await until('the first heartbeat', () => received.length > 0);
  });
  // The clients stay connected: the node would also announce that their channels are closed.
  after(() => listener?.destroy());

  /** The hashes of the channels that the node has announced. Such a message is shorter than a heartbeat, and ends with `hash 0`. */
  const announced = () => received.filter((payload) => payload.length < received[0].length).map((payload) => payload.slice(-9, -1));

  /** Opens a new channel, and waits until the node has announced it. All earlier gossip has arrived by then. */
  async function open(client, channel) {
    const known = new Set(announced());
    await client.ask({ type: 'subscribe', id: 1, channel });
    await until(`the interest in ${channel}`, () => announced().some((hash) => !known.has(hash)));
  }

  it('is published on a PUB socket, with about two heartbeats a second', async () => {
    assert.equal(listener.peer.socketType, 'PUB');
    await until('more heartbeats', () => received.length >= 5);
    const elapsedMs = performance.now() - begin;
    assert.ok(received.length <= elapsedMs / HEARTBEAT_MS + 3, `${received.length} heartbeats in ${elapsedMs} ms`);
  });

  it('tells of the first subscriber of a channel, and not of the second', async () => {
    const [first, second] = [await Wire.open(node.ws), await Wire.open(node.ws)];
    await open(first, 'gossiped');
    await second.ask({ type: 'subscribe', id: 2, channel: 'gossiped' });
    await open(second, 'after_the_second');
    assert.equal(announced().length, 2);
  });

  it('contains no strokes', async () => {
    const author = await Wire.open(node.ws, { hello: 'secretive' });
    const mark = 'a-mark-that-only-the-stroke-has';
    for (let op = 1; op <= 20; ++op) await author.ask({ type: 'publish', id: 100 + op, channel: 'gossip_free', op, data: mark });
    await open(author, 'after_the_strokes');
    assert.ok(!received.some((payload) => payload.includes(mark)));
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
    await canary.stop();
    assert.ok(grown < GROWTH_MAX_MIB, `memory grew by ${grown.toFixed(0)} MiB`);
  });
  afterEach(() => cluster.assertAllRunning());

  it('that sends invalid messages to a link port is counted and disconnected', async () => {
    const before = await metric('inkmesh_mesh_malformed_total');
    for (const kind of [1, 2, 3, 255]) {
      for (const size of [0, 1, 2, 7, 64, 250]) {
        const stranger = await Raw.connect(node.meshPort);
        await stranger.write(linkMessage(kind, noise(size)));
        await stranger.closedByPeer();
      }
    }
    await until('they are counted as malformed', async () => (await metric('inkmesh_mesh_malformed_total')) - before >= 20);
    await cluster.ready();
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
      for (const bytes of [noise(10_000), 'GET / HTTP/1.1\r\n\r\n', Buffer.alloc(64, 0xff), Buffer.alloc(10_000)]) {
        const raw = await Raw.connect(port);
        await raw.write(bytes);
        mute.push(raw);
      }
    }
    await canary.delivers(5);
    for (const raw of mute) raw.destroy();
  });

  it('that subscribes to gossip 20,000 times and never reads does no harm', async () => {
    const greedy = await Zmtp.connect(node.gossipPort, 'SUB');
    greedy.raw.stopReading();
    const many = Buffer.concat(Array.from({ length: 20_000 }, (_, i) => zmtpFrame(`\u0001prefix-${i}`)));
    await greedy.raw.write(many);
    await greedy.subscribe();
    await canary.delivers(10);
    greedy.destroy();
  });
});
