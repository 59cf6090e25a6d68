// An operator copies a node's folder to another machine and starts a process on it, with the same node id or as another node.
// No seq gets two contents, no acknowledged stroke is lost, and the nodes report the mistake.
import assert from 'node:assert/strict';
import { cp, rename, rm } from 'node:fs/promises';
import { after, before, describe, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { until } from '../support/process.mjs';
import { isSuperseded, reportedByAll, secondProcessOf, takeOver } from '../support/second_process.mjs';
import { freeze, logged } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 6 }, (_, i) => `copy_${i}`);
/** With small log files, older strokes soon move to data.mdb, so that a copy has strokes in both. */
const SETTINGS = { replicas: 2, ack: 2, storage: { map_size: '8MiB' } };

const noFork = async (nodes) => {
  for (const node of nodes) {
    assert.equal((await node.status()).forks, 0, `${node.id} at ${node.port}`);
    assert.doesNotMatch(await node.log(), /fork: |that this node never numbered/, `${node.id} at ${node.port}`);
  }
};

for (const [title, stopped] of [['while it runs', false], ['while it is stopped', true]]) {
  describe(`a second process under one id, on a copy of its folder that was made ${title}`, () => {
    let cluster;
    let node;
    let second;
    let drawing;
    let own; // the second process's origin and its number of strokes
    const checker = new Checker();

    before(async () => {
      cluster = await Cluster.start({ settings: SETTINGS, timerScale: 10 });
      [node] = cluster.nodes;
      second = await secondProcessOf(cluster, node);
      drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
      await drawing.acknowledged(15);
    });
    after(async () => {
      await drawing?.close();
      await second?.child?.stop('SIGKILL');
      await cluster?.stop();
    });

    it('is reported by the other nodes, and its strokes are acknowledged', async (t) => {
      let folder = node.dataFolder;
      if (stopped) {
        assert.equal((await node.stop()).code, 0);
        folder = `${node.dataFolder}.copy`;
        await cp(node.dataFolder, folder, { recursive: true });
        node.start();
        await node.ready();
      }
      // A second process starts only while the first one does not answer.
      await freeze(node);
      await cp(folder, second.dataFolder, { recursive: true });
      const giveBack = await takeOver(second, cluster.nodes[1]);
      await second.ready();
      // Clients publish there before the process notices, and then move to the other nodes.
      const visitors = Array.from({ length: 3 }, (_, i) => new Client({ urls: [second.ws, ...cluster.urls], name: `v${i}`, watch: checker }));
      const drawn = visitors.flatMap((visitor) => CHANNELS.flatMap((channel) =>
        Array.from({ length: 4 }, (_, i) => visitor.publish(channel, { visit: i }))));
      await until('the second process has numbered strokes', async () => (await second.status()).strokes.accepted > 0);
      await giveBack();
      await until('the other nodes report two processes', () => reportedByAll(cluster, node));
      await until('the second one accepts no clients', () => isSuperseded(second));
      await node.ready();
      await logged(second, /the store's files were copied.*: resyncing/); // it lacks strokes from after the copy
      for (const peer of cluster.others(node)) await logged(peer, /two processes run as ws1: .*Stop one of the two/);
      const acks = await Promise.all(drawn);
      const { epoch, strokes } = await second.status();
      t.diagnostic(`${acks.length} strokes were acknowledged; the second process had numbered ${strokes.accepted}, ` +
        `${acks.filter((ack) => ack.origin === `ws1~${epoch}`).length} of which are acknowledged as such`);
      own = { origin: `ws1~${epoch}`, numbered: strokes.accepted };
      for (const visitor of visitors) await visitor.close();
      await noFork([...cluster.nodes, second]);
    });

    it('its folder can replace the first one without a loss', async () => {
      await second.stop();
      await drawing.acknowledged(CHANNELS.length);
      await node.kill();
      await rename(node.dataFolder, `${node.dataFolder}.first`);
      await rename(second.dataFolder, node.dataFolder);
      node.start();
      await node.ready();
      await drawing.acknowledged(3);
      await drawing.stop();
      await checker.finish(cluster.nodes);
      const came = [...checker.contents.values()].filter(({ origin }) => origin === own.origin).length;
      assert.equal(came, own.numbered, 'its strokes come with its folder');
      // The last strokes of the first process come back with its own folder.
      await node.kill();
      await rm(node.dataFolder, { recursive: true });
      await rename(`${node.dataFolder}.first`, node.dataFolder);
      node.start();
      await node.ready();
      await checker.finish(cluster.nodes);
      await noFork(cluster.nodes);
      await until('it has resynced', async () => !(await node.status()).needs_resync);
    });
  });
}

describe('a process on a copy of another node\'s folder', () => {
  let cluster;
  const checker = new Checker();
  before(async () => {
    cluster = await Cluster.start({ settings: SETTINGS });
  });
  after(() => cluster?.stop());

  it('is refused with instructions; on an empty folder the node is refilled', async () => {
    const [first, second] = cluster.nodes;
    const drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    await drawing.acknowledged(CHANNELS.length);
    await second.kill();
    await rename(second.dataFolder, `${second.dataFolder}.own`);
    for (const stopped of [false, true]) {
      await rm(second.dataFolder, { recursive: true, force: true });
      if (stopped) assert.equal((await first.stop()).code, 0);
      else await freeze(first);
      await cp(first.dataFolder, second.dataFolder, { recursive: true });
      if (!stopped) first.resume();
      second.start();
      assert.equal((await second.child.exited).code, 1, second.child.stderr);
      assert.match(second.child.stderr, /is the store of node ws1, and this is node ws2\. Give this node a storage\.path of its own, or an empty folder: its peers refill it/);
    }
    first.start();
    await rm(second.dataFolder, { recursive: true });
    second.start();
    await cluster.ready();
    await drawing.stop();
    await checker.finish(cluster.nodes);
    await drawing.close();
  });
});
