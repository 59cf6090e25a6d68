// A cluster of the last release is upgraded one node after the other while people draw. Old and new nodes are one cluster. Then each node
// returns to the last release with the same store.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { BackgroundLoad } from '../e2e/support/background_load.mjs';
import { Checker } from '../e2e/support/checker.mjs';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { until } from '../e2e/support/process.mjs';
import { change, healthy, inkmeshReleased, keptRelease, latest, PACKAGE_NAMES, releases, unpack, withoutReleased } from './released.mjs';
import { call, fileName, read, request, STORAGE } from './scene.mjs';

const CHANNELS = Array.from({ length: 6 }, (_, i) => `rolling_${i}`);
const PICTURES = { prefix: 'picture_' };

/** All running nodes see each other, with one version of the mesh protocol. */
async function assertOneCluster(nodes) {
  for (const node of nodes) {
    await until(`${node.id} sees all others`, async () => {
      const { peers } = await node.status();
      return peers.filter(({ state, other_mesh_version: other }) => state === 'up' && other === 0).length === nodes.length - 1;
    });
    const { mesh_version: version, cluster_files_differ: differ, forks } = await node.status();
    assert.deepEqual([version, differ, forks], [7, false, 0], node.id);
  }
}

const complete = (nodes, channels) => until('histories are complete everywhere', async () => {
  for (const node of nodes) {
    if ((await node.status()).needs_resync) return false;
    for (const channel of channels) if (!(await node.page(channel)).complete) return false;
  }
  return true;
});

describe(`a rolling upgrade from ${latest.name}, and the way back`, () => {
  let cluster;
  let drawing;
  let clusterId;
  let packages;
  const readers = [];
  const checker = new Checker();
  const pictures = []; // of each step: a removal, a deletion and an image

  before(async () => {
    cluster = await Cluster.create({ settings: { replicas: 2, ack: 2 } });
    for (const node of cluster.nodes) {
      node.program = inkmeshReleased;
      node.start();
    }
    await cluster.ready();
    clusterId = await until('the cluster has an id', async () => (await cluster.nodes[0].status()).cluster_id);
    packages = await packagesAt(cluster.nodes[0]);
    drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    for (const start of [0, 1, 2]) {
      const reader = new Client({ urls: cluster.urls, name: `reader${start}`, start, watch: checker, keepStrokes: false });
      readers.push(reader);
      await Promise.all(CHANNELS.map((channel) => reader.subscribe(channel)));
    }
  });
  after(async () => {
    await drawing?.close();
    for (const reader of readers) await reader.close();
    await cluster?.stop();
  });

  /** Old and new nodes must agree on all that is stored, not only on strokes. */
  async function drawPicture(at) {
    const name = `picture_${pictures.length}`;
    const gone = `gone_${pictures.length}`;
    const bytes = Buffer.from(`image ${name}`.repeat(1_000));
    const [here, there] = [cluster.nodes[at], cluster.nodes[(at + 1) % 3]];
    const author = new Client({ urls: [here.ws], name });
    const first = await author.publish(name, { n: 1 });
    await author.publish(name, { n: 2 });
    await author.publish(name, undefined, { [first.origin]: [[first.seq, first.seq]] });
    await author.publish(gone, { n: 1 });
    await author.close();
    assert.equal((await call(here, 'POST', `${name}/files`, { body: bytes })).status, 201);
    assert.equal((await call(there, 'DELETE', gone)).status, 200);
    pictures.push({ name, gone, bytes, removed: first });
  }

  async function assertPictures() {
    for (const node of cluster.nodes) {
      for (const { name, gone, bytes, removed } of pictures) {
        const where = `${node.id} ${name}`;
        const { strokes } = await read(node, name);
        assert.deepEqual(strokes.map(({ data }) => data), ['{"n":1}', '{"n":2}', undefined], where);
        assert.deepEqual(strokes[2].removes, { [removed.origin]: [[removed.seq, removed.seq]] }, where);
        assert.equal(fileName((await call(node, 'GET', `${name}/files/${fileName(bytes)}`)).bytes), fileName(bytes), where);
        await until(`${node.id} has deleted ${gone}`, async () => (await call(node, 'GET', `${gone}/strokes`)).status === 410);
      }
    }
  }

  // Lock files of applications have the addresses and the hashes of these.
  async function packagesAt(node) {
    const addresses = PACKAGE_NAMES.map((name) => `${node.http}/inkmesh-${name}-${latest.version}.tgz`);
    const answers = await Promise.all(addresses.map((address) => request(address)));
    assert.deepEqual(answers.map(({ status }) => status), [200, 200, 200]);
    return answers.map(({ bytes }) => fileName(bytes));
  }

  for (const [title, program] of [['upgraded', inkmesh], ['downgraded', inkmeshReleased]]) {
    it(`each node is ${title} while people draw`, async () => {
      const { cursor } = await followFeed(cluster.nodes[0], {}, PICTURES);
      for (const [at, node] of cluster.nodes.entries()) {
        await change(node, program);
        await assertOneCluster(cluster.nodes);
        await drawPicture(at);
        await healthy(node);
        assert.deepEqual(await packagesAt(node), packages);
      }
      await complete(cluster.nodes, CHANNELS);
      await assertPictures();
      for (const node of cluster.nodes) assert.equal((await node.status()).cluster_id, clusterId, node.id);
      const { changes, reset } = await followFeed(cluster.nodes[0], cursor, PICTURES);
      assert.deepEqual(pictures.slice(-3).filter(({ name }) => !changes.some(({ channel }) => channel === name)), []);
      assert.equal(reset, false);
    });
  }

  it('every acknowledged stroke is everywhere, and no reader got one twice', async (t) => {
    await until('people have drawn enough', () => drawing.acks.length > 100);
    const published = await drawing.stop();
    const { deliveries } = await checker.finish(cluster.nodes);
    t.diagnostic(`${published} strokes, ${deliveries} deliveries`);
  });
});

// `ways`: what the two old nodes are upgraded to. From 0.4.0, the cluster has three releases for a while.
for (const [version, ways] of [['0.4.0', [inkmeshReleased, inkmesh]], ['0.3.0', [inkmesh, inkmesh]]]) {
  it(`a rolling upgrade from ${version} says which nodes are too old, and loses nothing`, { skip: withoutReleased }, async (t) => {
    const prepare = ({ nodes }) => nodes.forEach((node) => Object.assign(node, { program: keptRelease(version).program }));
    const cluster = await Cluster.start({ timerScale: 10, settings: { replicas: 2, ack: 2 }, prepare });
    t.after(() => cluster.stop());
    const [first, ...others] = cluster.nodes;
    await healthy(first);
    await change(first, inkmesh);
    await until('the new node names the old ones', async () => {
      const problems = (await first.status()).problems.join('\n');
      return others.every(({ id }) => new RegExp(`${id} runs release 0.4.0 or earlier.* upgrade ${id} to ${latest.version} or later`).test(problems));
    });
    const [atNew, atOld] = [first, others[0]].map((node) => new Client({ urls: [node.ws], name: `at_${node.id}` }));
    t.after(() => Promise.all([atNew.close(), atOld.close()]));
    const waiting = Promise.all(CHANNELS.map((channel) => atNew.publish(channel, 'new')));
    await Promise.all(CHANNELS.map((channel) => atOld.publish(channel, 'old')));
    await change(others[0], ways[0]);
    await Promise.all(CHANNELS.map((channel) => atOld.publish(channel, 'between')));
    await change(others[1], ways[1]);
    await waiting;
    await healthy(first);
    for (const node of cluster.nodes) {
      for (const channel of CHANNELS) assert.deepEqual((await read(node, channel)).strokes.map(({ data }) => data).sort(), ['"between"', '"new"', '"old"']);
    }
  });
}

describe(`a shorter file together with the upgrade from ${latest.name}`, () => {
  let cluster;
  after(() => cluster?.stop());

  it('lets the removed nodes hand off their strokes, because the stores remember the former list', async () => {
    cluster = await Cluster.create({ nodes: 4 });
    for (const node of cluster.nodes) {
      node.program = inkmeshReleased;
      node.start();
    }
    await cluster.ready();
    await complete(cluster.nodes, []);
    const channels = Array.from({ length: 30 }, (_, i) => `drawing_${i}`);
    const author = new Client({ urls: [cluster.nodes[3].ws] });
    await Promise.all(channels.map((channel) => author.publish(channel, 1)));
    await author.close();
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await cluster.writeList(cluster.nodes.slice(0, 2));
    for (const node of cluster.nodes) {
      node.program = inkmesh;
      node.start();
    }
    const [first] = cluster.nodes;
    await healthy(first);
    await Promise.all(cluster.nodes.slice(2).map((node) => node.kill()));
    for (const channel of channels) assert.equal((await read(first, channel)).strokes.length, 1, channel);
  });
});

// The oldest kept stores are of format 2.
const [oldest] = releases;
describe(`a rolling upgrade where one disk still has the format of ${oldest.name}`, () => {
  let cluster;
  let seen;
  before(async () => {
    seen = await oldest.json('seen.json');
    cluster = await Cluster.create({ settings: { replicas: 2, ack: 2, storage: STORAGE } });
    await unpack(path.join(oldest.folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
  });
  after(() => cluster?.stop());

  it('all nodes come to show all strokes', async () => {
    const [first, second, third] = cluster.nodes;
    const channels = Object.keys(seen.channels);
    for (const node of [first, second]) {
      node.program = inkmeshReleased;
      node.start();
    }
    await Promise.all([first.ready(), second.ready()]);
    const author = new Client({ urls: [first.ws] });
    await author.publish('drawing_pen', { since: 'the last release' });
    third.start(); // today's program finds format 2
    await third.ready();
    await assertOneCluster(cluster.nodes);
    await complete(cluster.nodes, channels);
    for (const node of [first, second]) await change(node, inkmesh);
    await author.publish('drawing_pen', { since: 'today' });
    await author.close();
    await complete(cluster.nodes, channels);
    for (const node of cluster.nodes) {
      for (const [channel, then] of Object.entries(seen.channels)) {
        const { strokes } = await read(node, channel);
        const numbers = strokes.map(({ origin, seq }) => `${origin} ${seq}`);
        assert.equal(new Set(numbers).size, then.strokes.length + (channel === 'drawing_pen' ? 2 : 0), `${node.id} ${channel}`);
        for (const { origin, seq } of then.strokes) assert.ok(numbers.includes(`${origin} ${seq}`), `${node.id} ${channel} ${origin} ${seq}`);
      }
    }
  });
});
