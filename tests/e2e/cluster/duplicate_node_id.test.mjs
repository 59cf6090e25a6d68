// Two real processes under one node id. A second one does not start while the first answers at the node's address. Where
// both run, the one at the address is used, the other takes no clients, and no acknowledged stroke is lost. Restarts and
// paused processes are not taken for a second one.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { isSuperseded, peerOf, readiness, reportedByAll, secondProcessOf, takeOver } from '../support/second_process.mjs';
import { eventually, freeze, logged } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 6 }, (_, i) => `second_${i}`);

const gauge = async (node, name, labels = {}) => (await node.metrics()).find((sample) => sample.name === name &&
  Object.entries(labels).every(([key, value]) => sample.labels[key] === value))?.value;

/** The HTTP status with which the node answers a WebSocket handshake. */
const handshake = (node) => new Promise((resolve, reject) => {
  const socket = new WebSocket(node.ws, ['inkmesh.v1']);
  for (const event of ['upgrade', 'unexpected-response']) {
    socket.once(event, (...args) => {
      resolve(args.at(-1).statusCode);
      socket.terminate();
    });
  }
  socket.on('error', reject);
});

describe('a second process on another machine, by mistake', () => {
  let cluster;
  let node;
  let second;
  let drawing;
  const checker = new Checker();

  before(async () => {
    cluster = await Cluster.start({ settings: { replicas: 2, ack: 2 } });
    [node] = cluster.nodes;
    second = await secondProcessOf(cluster, node);
    drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    await drawing.acknowledged(3);
  });
  after(async () => {
    await drawing?.close();
    await second?.child?.stop('SIGKILL');
    await cluster?.stop();
  });

  it('serves nobody while the first one answers at the node\'s address', async () => {
    // It refuses to start. Only if the answer takes more than a second, it starts and is superseded. tests/core checks that limit.
    second.start();
    await until('it ends or is superseded', async () => !second.running || await isSuperseded(second));
    if (second.running) {
      await second.kill();
    } else {
      assert.equal((await second.kill()).code, 1);
      assert.match(second.child.stderr, /another process already runs as ws1, epoch \w{8}.*Stop one of the two/);
    }
    await logged(node, /another process tried to start as ws1, epoch \w{8} at 127\.0\.0\.1/);
    await node.ready();
  });

  it('starts while the first one is paused, and takes no clients after that one resumes', async () => {
    await freeze(node);
    const giveBack = await takeOver(second, cluster.nodes[1]);
    await giveBack();
    await until('its peers report two processes', () => reportedByAll(cluster, node));
    await until('the second process is not ready because of the first', () => isSuperseded(second));
    const { epoch } = await node.status();
    for (const peer of cluster.others(node)) {
      await until(`${peer.id} has a metric for it`, async () => await gauge(peer, 'inkmesh_peer_duplicate', { peer: node.id }) === 1);
      await logged(peer, new RegExp(`two processes run as ws1: this node uses epoch ${epoch} and ignores epoch \\w{8} at 127\\.0\\.0\\.1`));
    }
    await eventually('both processes know which one is used', async () => {
      assert.equal((await second.status()).superseded_by, epoch);
      assert.equal(await gauge(second, 'inkmesh_superseded'), 1);
      assert.equal(await gauge(node, 'inkmesh_superseded'), 0);
      assert.equal((await readiness(second)).status, 503);
      assert.equal((await readiness(node)).status, 200);
      assert.match((await run(inkmesh, ['status', second.http, '--one'])).stdout, /superseded: another process runs as ws1/);
    });
    await logged(second, /another process runs as ws1, epoch \w{8}, and the other nodes use that one: stop one of the two/);
  });

  it('refuses clients, who are served by the other nodes', async () => {
    await until('it refuses a handshake', async () => await handshake(second) === 503);
    const sent = new Client({ urls: [second.ws, ...cluster.urls.slice(1)], name: 'sent', watch: checker });
    await sent.publish(CHANNELS[0], { at: 'another node' });
    assert.notEqual(sent.welcome.node, node.id);
    await drawing.acknowledged(CHANNELS.length);
    await sent.close();
  });

  it('is no longer reported after its end, and no stroke is lost', async () => {
    await second.stop();
    await until('no node reports it any more', async () => {
      for (const peer of cluster.others(node)) if (peerOf(await peer.status(), node.id).duplicate_epoch) return false;
      return true;
    });
    await drawing.stop();
    await checker.finish(cluster.nodes);
    await until('the first one has compared its store', async () => !peerOf(await cluster.nodes[1].status(), node.id).needs_resync);
  });
});

describe('restarts and a paused process', () => {
  it('are not reported as two processes', async () => {
    const cluster = await Cluster.start({ settings: { replicas: 2, ack: 2 } });
    const checker = new Checker();
    const drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    try {
      const [node, paused, witness] = cluster.nodes;
      const isHeard = () => until('a peer has heard this process', async () =>
        peerOf(await witness.status(), node.id).epoch === (await node.status()).epoch);
      for (const end of ['kill', 'stop', 'kill', 'kill']) {
        await isHeard();
        await node[end]();
        node.start();
      }
      await node.ready();
      node.pause();
      await until('it counts as down', async () => peerOf(await cluster.nodes[1].status(), node.id).state === 'down');
      await sleep(2_000); // the others end their links to it, and do not report that
      node.resume();
      await cluster.ready();
      // Its last packets wait at a peer that stands still, while it restarts.
      paused.pause();
      const framesSent = async () => peerOf(await node.status(), paused.id).frames_sent;
      const sentBefore = await framesSent();
      await until('it sends more', async () => (await framesSent()) > sentBefore);
      await node.kill();
      node.start();
      await isHeard();
      await until('the peer counts as down', async () => peerOf(await witness.status(), paused.id).state === 'down');
      paused.resume();
      await cluster.ready();
      await sleep(2_000); // a second process is reported after one second
      for (const each of cluster.nodes) {
        assert.doesNotMatch(await each.log(), /two processes run as|another process (runs|tried to start) as/, each.id);
        const status = await each.status();
        assert.ok(!status.superseded_by);
        for (const peer of status.peers) assert.equal(peer.duplicate_epoch, undefined, `${each.id} of ${peer.id}`);
      }
      await drawing.stop();
      await checker.finish(cluster.nodes);
    } finally {
      await drawing.close();
      await cluster.stop();
    }
  });
});

describe('an address that moves to another machine with a second process', () => {
  let cluster;
  let node;
  let second;
  let drawing;
  let ways; // of the others to that address
  const checker = new Checker();

  before(async () => {
    cluster = await Cluster.create({ settings: { replicas: 2, ack: 2 }, relayed: true });
    [node] = cluster.nodes;
    for (const each of cluster.nodes) each.start();
    await cluster.ready();
    second = await secondProcessOf(cluster, node, { advertisesFirst: false });
    ways = ['gossip', 'mesh'].map((role) => ({ role, relays: cluster.between([node]).filter((relay) => relay.targetPort === node[`${role}Port`]) }));
    for (const { relays } of ways) assert.equal(relays.length, 2);
    drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    await drawing.acknowledged(3);
  });
  after(async () => {
    await drawing?.close();
    await second?.child?.stop('SIGKILL');
    await cluster?.stop();
  });
  const moveTo = (process) => {
    for (const { role, relays } of ways) for (const relay of relays) relay.forwardTo(process[`${role}Port`]);
  };

  it('supersedes the earlier process, whose clients move to other nodes', async () => {
    const client = drawing.authors[0];
    assert.equal(client.url, node.ws);
    const away = new Promise((resolve) => client.once('goaway', resolve));
    second.start();
    await until('the second process answers', () => second.status());
    moveTo(second);
    await until('the earlier one is not ready because of it', () => isSuperseded(node));
    await away;
    await until('the others report it', () => reportedByAll(cluster, node));
    await until('the later one is ready', async () => (await readiness(second)).status === 200);
    await drawing.acknowledged(CHANNELS.length);
  });

  it('lets the earlier process work again after the later one ends, without a loss', async () => {
    await second.stop();
    moveTo(node);
    await node.ready();
    await logged(node, /the other nodes use this process again/);
    const again = new Client({ urls: [node.ws], name: 'again', watch: checker });
    await again.publish(CHANNELS[1], { at: 'the first one' });
    await again.close();
    await drawing.stop();
    await checker.finish(cluster.nodes);
  });
});
