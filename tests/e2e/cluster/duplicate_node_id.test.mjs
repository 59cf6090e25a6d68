// Two real processes under one node id. A second one does not start while the first answers at the node's address. Where
// both run, the one at the address is used, the other takes no clients, and no acknowledged stroke is lost. Restarts and
// paused processes are not taken for a second one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { patience, run, sleep, until } from '../support/process.mjs';
import { isSuperseded, peerOf, readiness, reportedByAll, secondProcessOf } from '../support/second_process.mjs';

const REPORTED_MS = 4_000;
const CHANNELS = Array.from({ length: 6 }, (_, i) => `second_${i}`);

const gauge = async (node, name, labels = {}) => (await node.metrics()).find((sample) => sample.name === name &&
  Object.entries(labels).every(([key, value]) => sample.labels[key] === value))?.value;

/** Milliseconds until that is so. */
async function timed(what, probe, atMostMs = REPORTED_MS) {
  const from = Date.now();
  await until(what, probe, atMostMs, 20);
  return Date.now() - from;
}

const answers = (node) => until('the second process answers',
  async () => (await httpGet(`${node.http}/healthz`, 500)).status === 200, 5_000, 20);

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
    await sleep(500);
  });
  after(async () => {
    await drawing?.close();
    await second?.kill();
    await cluster?.stop();
  });

  it('does not start while the first one answers at the node\'s address', async (t) => {
    const from = Date.now();
    second.start();
    const exit = await second.child.exited;
    t.diagnostic(`it ended after ${Date.now() - from} ms`);
    assert.equal(exit.code, 1);
    assert.match(await second.log(), /another process already runs as ws1, epoch \w{8}.*Stop one of the two/);
    await until('the first one reports it', async () => /another process tried to start as ws1, epoch \w{8} at 127\.0\.0\.1/.test(await node.log()));
    assert.equal((await readiness(node)).status, 200);
  });

  it('starts while the first one is paused, and takes no clients after that one resumes', async (t) => {
    node.pause();
    second.start();
    await answers(second);
    await until('the others use it', async () => {
      const { epoch } = await second.status();
      return peerOf(await cluster.nodes[1].status(), node.id).epoch === epoch;
    }, 8_000);
    node.resume();
    const [byPeers, byItself] = await Promise.all([
      timed('its peers report two processes', () => reportedByAll(cluster, node)),
      timed('the second process is not ready because of the first', () => isSuperseded(second)),
    ]);
    t.diagnostic(`reported by peers after ${byPeers} ms; the second one superseded after ${byItself} ms`);
    const { epoch } = await node.status();
    for (const peer of cluster.others(node)) {
      assert.equal(await gauge(peer, 'inkmesh_peer_duplicate', { peer: node.id }), 1);
      assert.match(await peer.log(), new RegExp(`two processes run as ws1: this node uses epoch ${epoch} and ignores epoch \\w{8} at 127\\.0\\.0\\.1`));
    }
    assert.equal((await second.status()).superseded_by, epoch);
    assert.equal(await gauge(second, 'inkmesh_superseded'), 1);
    assert.equal(await gauge(node, 'inkmesh_superseded'), 0);
    assert.equal((await readiness(second)).status, 503);
    await until('the first one is ready', async () => (await readiness(node)).status === 200, 8_000);
    assert.match(await second.log(), /another process runs as ws1, epoch \w{8}, and the other nodes use that one: stop one of the two/);
    assert.match((await run(inkmesh, ['status', second.http, '--one'])).stdout, /superseded: another process runs as ws1/);
  });

  it('refuses clients, who are served by the other nodes without delay', async () => {
    const from = Date.now();
    const [, answer] = await once(new WebSocket(second.ws, ['inkmesh.v1']), 'unexpected-response');
    assert.equal(answer.statusCode, 503);
    const sent = new Client({ urls: [second.ws, ...cluster.urls.slice(1)], name: 'sent', watch: checker });
    await sent.publish(CHANNELS[0], { at: 'another node' });
    assert.notEqual(sent.welcome.epoch, (await second.status()).epoch);
    await sleep(3_000);
    assert.ok(drawing.longestSince(from) < 1_000 * patience, `an author waited ${drawing.longestSince(from)} ms`);
    await sent.close();
  });

  it('is no longer reported after its end, and no stroke is lost', async (t) => {
    await second.stop();
    const gone = await timed('no node reports it any more', async () => {
      for (const peer of cluster.others(node)) if (peerOf(await peer.status(), node.id).duplicate_epoch) return false;
      return true;
    }, 6_000);
    t.diagnostic(`forgotten after ${gone} ms; the longest wait for an acknowledgement was ${drawing.longestSince(0)} ms`);
    await drawing.stop();
    await checker.finish(cluster.nodes);
    await until('the first one has compared its store', async () => !peerOf(await cluster.nodes[1].status(), node.id).needs_resync, 10_000);
  });
});

describe('restarts and a paused process', () => {
  it('are not reported as two processes', async () => {
    const cluster = await Cluster.start({ settings: { replicas: 2, ack: 2 } });
    const checker = new Checker();
    const drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    try {
      const [node] = cluster.nodes;
      for (const end of ['kill', 'stop', 'kill', 'kill']) {
        await sleep(300);
        await node[end]();
        node.start();
      }
      await node.ready();
      node.pause();
      await sleep(4_000);
      node.resume();
      await sleep(500);
      // Its last packets wait at a peer that stands still, while it restarts.
      cluster.nodes[1].pause();
      await sleep(300);
      await node.kill();
      node.start();
      await sleep(2_500);
      cluster.nodes[1].resume();
      await sleep(3_000);
      for (const each of cluster.nodes) {
        assert.doesNotMatch(await each.log(), /two processes run as|another process (runs|tried to start) as/, each.id);
        const status = await each.status();
        assert.ok(!status.superseded_by);
        assert.ok(status.ready, `${each.id}: ${status.reasons}`);
        for (const peer of status.peers) assert.deepEqual([peer.duplicate_epoch, peer.state], [undefined, 'up'], `${each.id} of ${peer.id}`);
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
    await sleep(500);
  });
  after(async () => {
    await drawing?.close();
    await second?.kill();
    await cluster?.stop();
  });
  const moveTo = (process) => {
    for (const { role, relays } of ways) for (const relay of relays) relay.forwardTo(process[`${role}Port`]);
  };

  it('supersedes the earlier process, whose clients move to other nodes', async (t) => {
    const client = drawing.authors[0];
    assert.equal(client.url, node.ws);
    const away = new Promise((resolve) => client.once('goaway', resolve));
    second.start();
    await answers(second);
    moveTo(second);
    const superseded = await timed('the earlier one is not ready because of it', () => isSuperseded(node));
    t.diagnostic(`superseded after ${superseded} ms`);
    await away;
    await until('the others report it', () => reportedByAll(cluster, node), REPORTED_MS);
    await until('the later one is ready', async () => (await readiness(second)).status === 200, 8_000);
    await sleep(1_000);
  });

  it('lets the earlier process work again after the later one ends, without a loss', async (t) => {
    await second.stop();
    moveTo(node);
    const back = await timed('the earlier one is ready again', async () => (await readiness(node)).status === 200, 8_000);
    t.diagnostic(`ready again after ${back} ms`);
    await until('the log says so', async () => /the other nodes use this process again/.test(await node.log()));
    const again = new Client({ urls: [node.ws], name: 'again', watch: checker });
    const from = Date.now();
    await again.publish(CHANNELS[1], { at: 'the first one' });
    t.diagnostic(`it acknowledges within ${Date.now() - from} ms`);
    await again.close();
    await drawing.stop();
    await checker.finish(cluster.nodes);
  });
});
