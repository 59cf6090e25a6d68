// Bits of strokes are flipped on the disks of two nodes while these are down. No stroke is damaged on both, so all come back.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { damage, textOfStoredSize } from '../support/store_files.mjs';

const CHANNEL = 'drawing';
const STROKES = 30;
/** A run fits a page, so it has at most three such strokes, and the two nodes lose different ones. */
const STROKE_BYTES = 1_100;
const DAMAGED = { ws1: [3, 13, 21], ws2: [8, 26] };

for (const signal of ['SIGTERM', 'SIGKILL']) {
  describe(`damaged strokes on two disks, after ${signal}`, () => {
    let cluster;
    const drawn = [];

    before(async () => {
      cluster = await Cluster.start({ nodes: 2, settings: { replicas: 2, ack: 2 } });
      const author = new Client({ urls: [cluster.urls[0]] });
      for (let i = 0; i < STROKES; ++i) {
        drawn.push(`ink-${i}!`);
        await author.publish(CHANNEL, { text: `ink-${i}!`, points: textOfStoredSize(STROKE_BYTES) });
      }
      await author.close();
      await Promise.all(cluster.nodes.map((node) => node.child.stop(signal)));
      for (const node of cluster.nodes) await damage(node, DAMAGED[node.id].map((number) => `ink-${number}!`));
      for (const node of cluster.nodes) node.start();
      await cluster.ready();
    });
    after(async () => {
      await cluster?.stop();
    });

    it('are found by the check and repaired from the other node', async () => {
      for (const node of cluster.nodes) {
        const { code, stderr } = await run(inkmesh, ['verify', node.http]);
        assert.equal(code, 0, stderr);
      }
      for (const node of cluster.nodes) {
        await until(`${node.id} has all strokes`, async () => (await node.history(CHANNEL)).strokes.length === STROKES);
        const { strokes } = await node.history(CHANNEL);
        assert.deepEqual(strokes.map((stroke) => stroke.data.text), drawn);
        await until(`${node.id} has no damaged records`, async () => (await node.status()).damaged_records === 0);
      }
    });

    it('stay repaired when one node is alone', async () => {
      const [first, second] = cluster.nodes;
      await second.stop();
      assert.deepEqual((await first.history(CHANNEL)).strokes.map((stroke) => stroke.data.text), drawn);
    });
  });
}

it('damage that awaits a copy is found again after a restart, and repaired without a reader', async () => {
  const cluster = await Cluster.start({ nodes: 2, settings: { replicas: 2, ack: 2 } });
  try {
    const [first, second] = cluster.nodes;
    const author = new Client({ urls: [cluster.urls[0]] });
    await author.publish(CHANNEL, { text: 'ink-0!', points: textOfStoredSize(STROKE_BYTES) });
    await author.close();
    // After a whole scrub, the next regular one is a day away.
    assert.equal((await run(inkmesh, ['verify', first.http])).code, 0);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await damage(first, ['ink-0!']);
    const reportsDamage = async () => (await first.status()).damaged_records === 1;
    first.start();
    await first.ready();
    await fetch(`${first.http}/verify`, { method: 'POST', headers: { connection: 'close' } });
    await until('the damage is found', reportsDamage);
    await first.stop();
    first.start();
    await first.ready();
    await until('the damage is found again', reportsDamage);
    second.start();
    await until('it is repaired', async () => {
      const { repairs, problems } = await first.status();
      return repairs === 1 && problems.length === 0;
    });
  } finally {
    await cluster.stop();
  }
});

it('an image whose stored copy is damaged is called stored only when it can be read', async () => {
  const cluster = await Cluster.start({ nodes: 1 });
  try {
    const [node] = cluster.nodes;
    const image = Buffer.from(Array.from({ length: 30_000 }, (_, i) => i).join());
    const files = `${node.http}/channels/${CHANNEL}/files`;
    const upload = () => fetch(files, { method: 'POST', body: image, headers: { connection: 'close' } });
    const { file } = await (await upload()).json();
    await node.stop();
    await damage(node, [image.subarray(60_000, 60_030).toString('base64')]);
    node.start();
    await node.ready();
    await until('it is stored again', async () => (await upload()).status === 201);
    assert.deepEqual(Buffer.from(await (await fetch(`${files}/${file}`)).arrayBuffer()), image);
  } finally {
    await cluster.stop();
  }
});
