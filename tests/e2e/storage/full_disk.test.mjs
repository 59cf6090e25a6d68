// Stores that fill up: a flood stops before other drawings and costs no history, and a deletion reaches a full home and makes room.
import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { textOfStoredSize } from '../support/store_files.mjs';

const CHANNEL = 'large';
const STROKES = 300;
const DATA = { text: textOfStoredSize(45_000) };

/** Mounts a disk of 16 MB in a file. Returns false where that is not allowed. */
async function mountDisk(image, folder) {
  await mkdir(folder, { recursive: true });
  for (const [command, ...args] of [
    ['truncate', '-s', '16M', image],
    ['mkfs.ext4', '-q', '-F', image],
    ['mount', '-o', 'loop', image, folder],
  ]) {
    const { code } = await run(command, args).catch(() => ({ code: 1 }));
    if (code !== 0) return false;
  }
  return true;
}

describe('a home whose disk is full', () => {
  let cluster;
  let full;
  let mounted = false;

  before(async () => {
    cluster = await Cluster.create({ nodes: 3, settings: { replicas: 3, ack: 2, storage: { map_size: '64MiB' } } });
    full = cluster.nodes[1];
    mounted = await mountDisk(path.join(cluster.folder, 'disk'), full.dataFolder);
    if (!mounted) return;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
  });
  after(async () => {
    await Promise.all((cluster?.nodes ?? []).filter((node) => node.running).map((node) => node.stop()));
    if (mounted) await run('umount', [full.dataFolder]);
    await cluster?.stop();
  });

  it('takes a deletion, and then strokes again', async (t) => {
    if (!mounted) return t.skip('this user may not mount a disk in a file');
    const author = new Client({ urls: [cluster.nodes[0].ws] });
    for (let sent = 0; sent < STROKES; sent += 20) {
      await Promise.all(Array.from({ length: 20 }, () => author.publish(CHANNEL, DATA)));
    }
    await until('the disk is full', async () => (await full.status()).full);

    const { code, stderr } = await run(inkmesh, ['delete', cluster.nodes[0].http, CHANNEL, '--yes']);
    assert.equal(code, 0, stderr);
    for (const node of cluster.nodes) {
      await until(`${node.id} refuses the drawing`, async () => (
        (await httpGet(`${node.http}/channels/${CHANNEL}/strokes`)).status === 410));
    }
    await until('the disk has room', async () => !(await full.status()).full);
    await author.publish('next', DATA);
    await until('the home has the next drawing', async () => (await full.history('next')).strokes.length === 1);

    await full.kill();
    full.start();
    await full.ready();
    assert.equal((await httpGet(`${full.http}/channels/${CHANNEL}/strokes`)).status, 410);
    await author.close();
  });
});

describe('a flood', () => {
  let cluster;
  let node;
  let lastOp = 0;
  const publish = async (channel, fields) => {
    const body = JSON.stringify({ client: 'ann', op: ++lastOp, ...fields });
    const answer = await fetch(`${node.http}/channels/${channel}/strokes`, { method: 'POST', body });
    return { ...(await answer.json()), status: answer.status };
  };
  const erase = (channel, { origin, seq }) => publish(channel, { removes: { [origin]: [[seq, seq]] } });
  const erased = async () => (await httpGet(`${node.http}/channels/hers/strokes?removed=1`)).text;

  before(async () => {
    const storage = { map_size: '8MiB', compact_after_minutes: 0 };
    cluster = await Cluster.start({ nodes: 1, timerScale: 10, settings: { replicas: 1, ack: 1, storage } });
    [node] = cluster.nodes;
    await erase('hers', await publish('hers', { data: 'her erased stroke' }));
    await until('her stroke is in the history', async () => (await node.status()).store.history_bytes > 0);
  });
  after(() => cluster?.stop());

  it('of strokes that he erases stops before her drawing', async () => {
    let answer;
    while ((answer = await publish('his', { data: textOfStoredSize(30_000) })).status === 201) await erase('his', answer);
    assert.deepEqual([answer.status, answer.message], [507, 'the store is too full for large drawings. Delete some, or check storage.map_size and the disk']);
    assert.equal((await publish('hers', { data: 1 })).status, 201);
    assert.match(await erased(), /her erased stroke/);
  });

  it('over many channels fills the store, and leaves her history', async () => {
    while ((await publish(`his_${lastOp}`, { data: textOfStoredSize(30_000) })).status === 201);
    assert.match(await erased(), /her erased stroke/);
    assert.equal((await fetch(`${node.http}/channels/his`, { method: 'DELETE' })).status, 200);
    await until('there is room', async () => (await publish('hers', { data: 2 })).status === 201);
  });
});

describe('both homes of a drawing are full', () => {
  let cluster;
  let homes;

  before(async () => {
    cluster = await Cluster.start({ nodes: 3, settings: { replicas: 2, ack: 2, storage: { map_size: '4MiB' } } });
    const [{ http }] = cluster.nodes;
    await fetch(`${http}/channels/${CHANNEL}/strokes`, { method: 'POST', body: '{"client":"bob","op":1,"data":1}' });
    const channel = await until('the node names the homes', async () => JSON.parse((await httpGet(`${http}/status?channel=${CHANNEL}`)).text).channel);
    homes = channel.homes.map((id) => cluster.node(id));
    let op = 0;
    let isStopped = false;
    await until('no home accepts clients', async () => {
      for (const home of homes) {
        const body = JSON.stringify({ client: 'ann', op: ++op, data: textOfStoredSize(30_000) });
        const signal = AbortSignal.timeout(2_000);
        // A stroke for which only one home has room gets no answer.
        const target = `${home.http}/channels/${isStopped ? `small_${op}` : CHANNEL}/strokes`;
        const answer = await fetch(target, { method: 'POST', body, signal }).catch(() => {});
        isStopped ||= answer?.status === 507;
      }
      const answers = await Promise.all(homes.map((home) => httpGet(`${home.http}/readyz`)));
      return answers.every(({ status }) => status === 503);
    }, 90_000);
  });
  after(() => cluster?.stop());

  it('export works at such a node', async () => {
    const file = path.join(cluster.folder, 'large.jsonl');
    const { code, stderr } = await run(inkmesh, ['export', homes[0].http, CHANNEL, '--output', file]);
    assert.equal(code, 0, stderr);
    assert.ok((await readFile(file)).length > 1_000_000);
  });

  it('inkmesh restart does not wait for the other one', async () => {
    // This systemctl names the node's process, and fails to restart it: so the command ends there.
    const script = `#!/bin/sh\n[ "$1" = show ] && echo ${homes[0].pid}\n`;
    await writeFile(path.join(cluster.folder, 'systemctl'), script, { mode: 0o755 });
    const env = { PATH: `${cluster.folder}:${process.env.PATH}` };
    const { stderr } = await run(inkmesh, ['restart', homes[0].id], { env, timeoutMs: 160_000 }); // its turn comes every 18 s
    assert.match(stderr, /restarting inkmesh@/);
  });
});
