// Two real processes under one node id. A second one does not start while the first answers at the node's address. Where
// both run, the one at the address is used, the other takes no clients, and no acknowledged stroke is lost.
// tests/core/cluster/duplicate_node_id_test.cpp also has restarts, pauses and an address that moves.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, until } from '../support/process.mjs';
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
