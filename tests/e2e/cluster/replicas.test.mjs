// `replicas` and `ack` of a running cluster change as in docs/operations.md: all nodes get the new file and restart one after the
// other while clients draw. No stroke is lost or repeated, and new strokes have the new number of copies.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, sleep, until } from '../support/process.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `copies_${i}`);
const LONE = 24; // channels of one client at one node, without subscribers

let cluster;
let drawing;
const checker = new Checker({ ack: 1 });

/** Writes a cluster file with these settings. */
async function fileOf(replicas, ack) {
  Object.assign(cluster.settings, { replicas, ack });
  const file = path.join(cluster.folder, `replicas_${replicas}_ack_${ack}.yaml`);
  await writeFile(file, cluster.yaml((node, role) => node[`${role}Port`]));
  return file;
}

async function restart(node, file) {
  assert.equal((await node.stop()).code, 0);
  node.configFile = file;
  node.start();
  await node.ready();
}

/** While the files of the nodes differ, each node reports it and calls no history complete. */
async function reportedByAll() {
  for (const node of cluster.nodes) {
    await until(`${node.id} reports different files`, async () => (await node.status()).cluster_files_differ, 5_000);
    assert.equal((await node.metrics()).find(({ name }) => name === 'inkmesh_cluster_files_differ').value, 1);
    await until(`${node.id} logs different files`, async () => /another node list/.test(await node.log()), 5_000);
    assert.match(await node.log(), /peer ws\d runs with another node list, replicas or ack \(here: \d nodes, replicas \d, ack of \d nodes?\).* give every node the same cluster\.yaml/);
    assert.match((await run(inkmesh, ['status', node.http])).stdout, /run with different cluster files/);
    assert.equal((await node.page(CHANNELS[0])).complete, false);
  }
}

async function roll(file) {
  const [first, ...others] = cluster.nodes;
  await restart(first, file);
  await reportedByAll();
  for (const node of others) await restart(node, file);
  await until('all nodes have resynced', async () => {
    for (const node of cluster.nodes) {
      const status = await node.status();
      if (status.needs_resync || status.cluster_files_differ) return false;
    }
    return true;
  }, 30_000);
}

const stored = async () => Promise.all(cluster.nodes.map(async (node) => (await node.status()).store.strokes));

/** Publishes to channels without subscribers. Returns the number of copies of each stroke, and the least one in an ack. */
async function copiesOfNew(name) {
  const before = await stored();
  const author = new Client({ urls: [cluster.nodes[0].ws], name, watch: checker });
  const acks = [];
  author.on('ack', (ack) => acks.push(ack.copies));
  await Promise.all(Array.from({ length: LONE }, (_, i) => author.publish(`${name}_${i}`, { i })));
  await author.close();
  await sleep(1_000); // the last home may store it after the ack
  const now = await stored();
  return { copies: now.reduce((sum, strokes, i) => sum + strokes - before[i], 0) / LONE, acked: Math.min(...acks) };
}

/** Runs `check` while the background load is stopped. */
async function withoutLoad(t, check) {
  const published = await drawing.stop();
  t.diagnostic(`${published} strokes; the longest wait for an acknowledgement was ${drawing.longestSince(0)} ms`);
  await drawing.close();
  try {
    await check();
  } finally {
    draw();
  }
}

let loads = 0;
function draw() {
  drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker, name: `load${++loads}_` });
}

before(async () => {
  cluster = await Cluster.start({ settings: { replicas: 2, ack: 1 } });
  draw();
  await sleep(1_000);
});
after(async () => {
  await drawing?.close();
  await cluster?.stop();
});

it('replicas 2 becomes 3, ack 1 becomes 2: every node gets all old strokes', async (t) => {
  await roll(await fileOf(3, 2));
  await withoutLoad(t, async () => {
    await checker.finish(cluster.nodes);
    const counts = await until('every node has every stroke', async () => {
      const now = await stored();
      return now[0] > 0 && now.every((count) => count === now[0]) && now;
    });
    const { copies, acked } = await copiesOfNew('three');
    t.diagnostic(`${counts[0]} strokes at each node; of new ones ${copies} copies, acknowledged with ${acked} at least`);
    assert.equal(copies, 3);
    assert.ok(acked >= 2);
  });
});

it('and back: new strokes have two homes, and old copies stay', async (t) => {
  await sleep(500);
  await roll(await fileOf(2, 1));
  await withoutLoad(t, async () => {
    await checker.finish(cluster.nodes);
    const { copies, acked } = await copiesOfNew('two');
    t.diagnostic(`of new strokes ${copies} copies, acknowledged with ${acked} at least`);
    // Two homes, and the author's node where it is not a home.
    assert.ok(copies >= 2 && copies < 3, `${copies} copies`);
    assert.ok(acked >= 1);
  });
});

it('nothing was lost or repeated', async () => {
  await drawing.stop();
  await checker.finish(cluster.nodes);
});
