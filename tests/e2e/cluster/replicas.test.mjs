// `replicas` and `ack` of a running cluster change as in docs/operating/cluster_changes.md: all nodes get the new file and restart one after the
// other while clients draw. No stroke is lost or repeated, and new strokes have the new number of copies.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { run, until } from '../support/process.mjs';
import { completeHistory, eventually } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `copies_${i}`);
const LONE = 24; // channels of one client at one node, without subscribers

let cluster;
let drawing;
let rounds = 0;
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

/** While only the first node has the new file, the old list stays in force. */
async function waitsForOthers(node) {
  await eventually(`${node.id} says what it waits for`, async () =>
    assert.match((await run(inkmesh, ['status', node.http])).stdout, /The node list changes once ws2, ws3 can take part/));
  await completeHistory(node, CHANNELS[0]);
}

async function roll(file) {
  const [first, ...others] = cluster.nodes;
  await restart(first, file);
  await waitsForOthers(first);
  for (const node of others) await restart(node, file);
  await until('all nodes have the new list in force', async () => {
    for (const node of cluster.nodes) {
      const status = await node.status();
      if (status.needs_resync || status.cluster_files_differ || status.list_change.stage !== 'none') return false;
    }
    return true;
  });
}

const stored = async () => Promise.all(cluster.nodes.map(async (node) => (await node.status()).store.strokes));

/** Publishes to channels without subscribers, and checks that each stroke has `replicas` homes that store it, `ack` before its ack. */
async function checkNewStrokes(replicas, ack) {
  const name = `lone${++rounds}`;
  const [node] = cluster.nodes;
  const total = async () => (await stored()).reduce((sum, strokes) => sum + strokes);
  const before = await total();
  const author = new Client({ urls: [node.ws], name, watch: checker });
  const acks = [];
  author.on('ack', ({ copies }) => acks.push(copies));
  await Promise.all(Array.from({ length: LONE }, (_, i) => author.publish(`${name}_${i}`, { i })));
  // /status knows only the busiest channels, and the one that began last is always among them.
  await author.publish(`${name}_last`, {});
  await author.close();
  assert.ok(Math.min(...acks) >= ack);
  assert.equal(JSON.parse((await httpGet(`${node.http}/status?channel=${name}_last`)).text).channel.homes.length, replicas);
  await until('all homes have the strokes', async () => await total() >= before + (LONE + 1) * replicas);
}

/** Runs `check` while the background load is stopped. */
async function withoutLoad(check) {
  await drawing.stop();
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
  await drawing.acknowledged(CHANNELS.length);
});
after(async () => {
  await drawing?.close();
  await cluster?.stop();
});

it('replicas 2 becomes 3, ack 1 becomes 2: every node gets all old strokes', async () => {
  await roll(await fileOf(3, 2));
  await withoutLoad(async () => {
    await checker.finish(cluster.nodes);
    await until('every node has every stroke', async () => {
      const now = await stored();
      return now[0] > 0 && now.every((count) => count === now[0]);
    });
    await checkNewStrokes(3, 2);
  });
});

it('and back: new strokes have two homes, and old copies stay', async () => {
  await drawing.acknowledged(3);
  await roll(await fileOf(2, 1));
  await withoutLoad(async () => {
    await checker.finish(cluster.nodes);
    await checkNewStrokes(2, 1);
  });
});

it('nothing was lost or repeated', async () => {
  await drawing.stop();
  await checker.finish(cluster.nodes);
});
