// `inkmesh retire` erases a store only when the cluster has all that it holds.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { SHORT_RETRIES, destroyDisks, exits, startAll } from '../support/backups.mjs';
import { asAdmin, dataIn, draw, startCluster } from '../support/merges.mjs';
import { until } from '../support/process.mjs';
import { ask } from '../support/revocations.mjs';
import { damage, textOfStoredSize } from '../support/store_files.mjs';
import { reloadAll } from '../support/waits.mjs';

const DRAWINGS = Array.from({ length: 10 }, (_, i) => `drawing_${i}`);

/** Without a token or an address, as on a server. */
const retire = (cluster, code, ...options) => exits(code, ['retire', '--config', cluster.configFile, ...options]);
const hasStore = (node) => existsSync(path.join(node.dataFolder, 'data.mdb'));

async function removeFromFile(cluster, node) {
  await cluster.writeList(cluster.others(node));
  await reloadAll(cluster.nodes.filter(({ running }) => running));
}

describe('inkmesh retire', { concurrency: 2 }, () => {
  it('keeps the store of a member, and stops and erases a removed node', async (test) => {
    const cluster = await startCluster(test);
    const [first, , removed] = cluster.nodes;
    for (const channel of DRAWINGS) await draw(removed, channel, 'kept');
    assert.match((await retire(cluster, 2)).stderr, /stores of ws1, ws2, ws3: choose one with --node/);
    assert.match((await retire(cluster, 1, '--node', removed.id)).stderr, /the store was kept: ws3 is a member/);
    // Only this server's file lacks the node, and the node is stopped.
    const file = await cluster.writeList(cluster.others(removed), path.join(cluster.folder, 'shorter.yaml'));
    await removed.stop();
    assert.match((await exits(1, ['retire', '--config', file], SHORT_RETRIES)).stderr, /ws3 is still a member/);
    await startAll(cluster);

    await removeFromFile(cluster, removed);
    await writeFile(path.join(removed.dataFolder, 'notes.txt'), 'not of the store');
    assert.match((await retire(cluster, 0)).stderr, /needed no stroke.*ws3 is retired/s);
    assert.equal((await removed.child.exited).code, 0);
    assert.deepEqual([hasStore(removed), existsSync(path.join(removed.dataFolder, 'notes.txt'))], [false, true]);
    assert.match((await retire(cluster, 2, '--node', removed.id)).stderr, /there is no store/);
    for (const channel of DRAWINGS) assert.deepEqual(await dataIn(first, channel), ['kept']);
  });

  it('hands over the only copies, which nobody has missed, and needs a quorum for them', async (test) => {
    const cluster = await startCluster(test);
    const [first, second, removed] = cluster.nodes;
    const snapshot = path.join(cluster.folder, 'snapshot');
    await Promise.all([first.stop(), second.stop()]);
    await cp(first.dataFolder, snapshot, { recursive: true });
    first.start();
    for (const channel of DRAWINGS) await draw(removed, channel, 'the only copy');
    await removed.kill();
    await destroyDisks([first]);
    await cp(snapshot, first.dataFolder, { recursive: true });
    await cluster.writeList([first, second]);
    for (const node of [first, second]) node.start();
    await until('the change waits', async () => (await second.status()).list_change.missing.length === 1);
    await asAdmin(cluster, 0, 'give-up', second.http, removed.id, '--yes');
    await asAdmin(cluster, 0, 'status', first.http, '--wait', '55');
    assert.deepEqual(await dataIn(first, DRAWINGS[0]), []);

    await second.stop();
    await exits(1, ['retire', '--config', cluster.configFile], SHORT_RETRIES);
    assert.ok(hasStore(removed));
    second.start();
    await cluster.ready();
    await retire(cluster, 0);
    assert.ok(!existsSync(removed.dataFolder));
    await first.kill();
    for (const channel of DRAWINGS) assert.deepEqual(await dataIn(second, channel), ['the only copy']);
  });

  it('loses no erased stroke, whether its node has left or was removed while it was down', async (test) => {
    const cluster = await startCluster(test, { settings: { replicas: 1, ack: 1, storage: { compact_after_minutes: 0 } } });
    const [staying, leaving, dead] = cluster.nodes;
    // The node is the only home of some of these drawings.
    const eraseAt = (node) =>
      Promise.all(DRAWINGS.map(async (drawing) => {
        const channel = `${node.id}_${drawing}`;
        const { origin, seq } = await draw(node, channel, 'erased');
        await draw(node, channel, 'kept', { [origin]: [[seq, seq]] });
        await until(`${node.id} has compacted ${channel}`, async () => (await dataIn(node, channel)).length === 1);
      }));
    const historiesWithErased = async (node) => {
      const histories = await Promise.all(DRAWINGS.map((drawing) =>
        until(`the history of ${drawing} is complete`, async () => {
          const { text } = await ask(staying, `/channels/${node.id}_${drawing}/strokes?removed=1`, cluster.adminToken);
          return JSON.parse(text).complete && text;
        })));
      return histories.filter((text) => text.includes('"erased"')).length;
    };

    await eraseAt(dead);
    await dead.stop();
    await removeFromFile(cluster, dead);
    await until('the change waits', async () => (await staying.status()).list_change.missing.length === 1);
    await asAdmin(cluster, 0, 'give-up', staying.http, dead.id, '--yes');
    await asAdmin(cluster, 0, 'status', staying.http, '--wait', '55');
    assert.ok((await historiesWithErased(dead)) < DRAWINGS.length);
    await retire(cluster, 0, '--node', dead.id);
    assert.equal(await historiesWithErased(dead), DRAWINGS.length);

    await eraseAt(leaving);
    await cluster.writeList([staying]);
    await reloadAll([staying, leaving]);
    await until('it has left', async () => (await leaving.status()).list_change.stage === 'left');
    assert.equal(await historiesWithErased(leaving), DRAWINGS.length, 'even before the retirement');
    await retire(cluster, 0, '--node', leaving.id);
    for (const node of [dead, leaving]) assert.equal(await historiesWithErased(node), DRAWINGS.length);
  });

  it('erases the old store of a node that runs on another machine', async (test) => {
    const cluster = await startCluster(test);
    const [first, , replaced] = cluster.nodes;
    for (const channel of DRAWINGS) await draw(replaced, channel, 'kept');
    await replaced.stop();
    const oldMachine = path.join(cluster.folder, 'old_machine');
    await cp(replaced.dataFolder, path.join(oldMachine, replaced.id), { recursive: true });
    const file = path.join(oldMachine, 'cluster.yaml');
    await writeFile(file, (await readFile(cluster.configFile, 'utf8')).replaceAll(path.dirname(replaced.dataFolder), oldMachine));
    assert.match((await exits(1, ['retire', '--config', file])).stderr, /ws3 is a member/, 'while it is down, this may be its only store');

    await destroyDisks([replaced]);
    await startAll(cluster);
    assert.match((await retire(cluster, 1, '--node', replaced.id)).stderr, /If another machine has replaced this one/);
    await exits(0, ['retire', '--config', file]);
    assert.deepEqual([existsSync(path.join(oldMachine, replaced.id)), hasStore(replaced), replaced.running], [false, true, true]);
    for (const channel of DRAWINGS) assert.deepEqual(await dataIn(first, channel), ['kept']);
  });

  it('does not stop a member because another cluster does not list it', async (test) => {
    const [cluster, other] = await Promise.all([startCluster(test, { nodes: 2 }), startCluster(test, { nodes: 1 })]);
    const args = ['retire', other.nodes[0].http, '--config', cluster.configFile, '--node', 'ws2'];
    assert.match((await asAdmin(other, 1, ...args)).stderr, /the store was kept: ws2 runs, and .* lists it/);
    await draw(cluster.nodes[1], 'plan', 'still running');
  });

  it('keeps a damaged store', async (test) => {
    const cluster = await startCluster(test);
    const removed = cluster.nodes[2];
    for (let i = 0; i < 12; i++) await draw(removed, 'plan', `stroke ${i} ${textOfStoredSize(45_000)}`);
    await removeFromFile(cluster, removed);
    await asAdmin(cluster, 0, 'status', cluster.nodes[0].http, '--wait', '55');
    await removed.stop();
    await damage(removed, ['stroke 0 '], ['data.mdb']);
    assert.match((await retire(cluster, 1)).stderr, /the store was kept: it is damaged/);
    assert.ok(hasStore(removed));
  });

  it('keeps a store that is not from this cluster, and names the restore', async (test) => {
    const cluster = await startCluster(test, { nodes: 2 });
    const [first, removed] = cluster.nodes;
    await draw(removed, 'plan', 'kept');
    await removed.kill();
    await destroyDisks([first]);
    Object.assign(cluster.settings, { replicas: 1, ack: 1 });
    await cluster.writeList([first]);
    first.start();
    await first.ready();
    assert.match((await retire(cluster, 1)).stderr, /not from the cluster at .* run `inkmesh restore /);
    await asAdmin(cluster, 0, 'restore', removed.dataFolder, first.http);
    assert.deepEqual(await dataIn(first, 'plan'), ['kept']);
  });
});
