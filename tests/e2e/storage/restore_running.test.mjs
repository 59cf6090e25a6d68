// `inkmesh restore FOLDER URL` adds a folder to what a running cluster has. tests/sim/merge_test.cpp has forks, and outages meanwhile.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { cp, mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { releases, unpack } from '../../compat/released.mjs';
import { SHORT_RETRIES, destroyDisks, exits, startAll } from '../support/backups.mjs';
import { inkmesh } from '../support/cluster.mjs';
import { followFeed } from '../support/listings.mjs';
import { asAdmin, contentsOf, dataIn, draw, startCluster } from '../support/merges.mjs';
import { Child, until } from '../support/process.mjs';
import { inSeconds, ask, refuses } from '../support/revocations.mjs';
import { damage, filesWith, textOfStoredSize } from '../support/store_files.mjs';
import { Issuer } from '../support/tokens.mjs';
import { completeHistory } from '../support/waits.mjs';
import { Wire } from '../support/wire.mjs';

const DRAWINGS = Array.from({ length: 15 }, (_, i) => `drawing_${i}`);

async function backUp(cluster, name = 'backup') {
  const folder = path.join(cluster.folder, name);
  await asAdmin(cluster, 0, 'backup', cluster.nodes[0].http, folder);
  return folder;
}

const restore = (cluster, code, folder, ...options) => asAdmin(cluster, code, 'restore', folder, cluster.nodes[0].http, ...options);
const permanently = ({ origin, seq }) => ({ [origin]: [[seq, seq]], [`${origin.split('~')[1]}~expunged`]: [[seq, seq]] });

/** Waits until all nodes, or none, warn of lost disks. The warning never fails `status --wait`. */
async function expectWarning(cluster, warns) {
  for (const node of cluster.nodes) await until(`${node.id} knows`, async () => Boolean((await node.status()).disk_loss) === warns);
  const { stdout } = await asAdmin(cluster, 0, 'status', cluster.nodes[0].http, '--wait', '55');
  assert.match(stdout, warns ? /^No problems now, but STROKES MAY BE MISSING/ : /^No problems\./);
}

describe('a restore into a running cluster', { concurrency: 2 }, () => {
  it('keeps what was drawn, removed and deleted since two disks were lost, and reaches open boards', async (test) => {
    const cluster = await startCluster(test);
    const [first, second, survivor] = cluster.nodes;
    for (const channel of DRAWINGS) await draw(first, channel, 'before');
    const secret = await draw(survivor, 'erased', 'a secret');
    await draw(first, 'deleted', 'gone');
    const backup = await backUp(cluster);
    const kept = await contentsOf(backup);
    await draw(survivor, 'erased', undefined, permanently(secret));
    await destroyDisks([first, second]);
    await startAll(cluster);
    await expectWarning(cluster, true);
    assert.match((await asAdmin(cluster, 0, 'status', first.http)).stdout, new RegExp(`because ws1, ws2 lost .* inkmesh restore \\S+ ${first.http} `));
    for (const channel of DRAWINGS) await draw(second, channel, 'since');
    await draw(first, 'deleted', 'since');
    await asAdmin(cluster, 0, 'delete', first.http, 'deleted', '--yes');
    const lost = [];
    for (const channel of DRAWINGS) if ((await dataIn(survivor, channel)).length === 1) lost.push(channel);
    assert.ok(lost.length > 0);
    const board = await Wire.open(survivor.ws);
    test.after(() => board.close());
    board.send({ type: 'hello', client: 'board', token: cluster.adminToken });
    await board.ask({ type: 'subscribe', id: 1, channel: lost[0] });
    await board.next('live');
    const { cursor } = await followFeed(first, {});

    // The secret of the cluster file signs the token.
    const { stderr } = await exits(0, ['restore', backup, survivor.http, '--config', cluster.configFile]);
    assert.match(stderr, new RegExp(`gave the cluster ${lost.length} stroke`));
    await expectWarning(cluster, false);
    await board.next((message) => JSON.stringify(message).includes('"before"'));
    const { changes } = await followFeed(first, cursor);
    assert.deepEqual(lost.filter((channel) => !changes.some((change) => change.channel === channel)), []);
    assert.match((await restore(cluster, 0, backup)).stderr, /needed no stroke/);
    assert.deepEqual(await contentsOf(backup), kept);

    await survivor.kill();
    for (const channel of DRAWINGS) assert.deepEqual(await dataIn(first, channel), ['before', 'since'], channel);
    assert.deepEqual(await dataIn(first, 'erased'), []);
    assert.equal((await first.get('/channels/deleted/strokes')).status, 410);
  });

  it('is not the only way to end the warning about lost disks', async (test) => {
    const cluster = await startCluster(test);
    await destroyDisks(cluster.nodes.slice(0, 2));
    // This backup begins before any node can have noticed the loss.
    const early = path.join(cluster.folder, 'early');
    await exits(5, ['backup', cluster.nodes[2].http, early], { ...SHORT_RETRIES, INKMESH_TOKEN: cluster.adminToken });
    await startAll(cluster);
    await asAdmin(cluster, 2, 'give-up', cluster.nodes[0].http, '--disk-loss');
    await expectWarning(cluster, true);
    await draw(cluster.nodes[0], 'plan', 'since');
    for (const folder of [await backUp(cluster, 'early'), await backUp(cluster)])
      assert.match((await restore(cluster, 5, folder)).stderr, /no run of this backup was complete before the disks were lost/);
    await expectWarning(cluster, true);
    await asAdmin(cluster, 0, 'give-up', cluster.nodes[0].http, '--disk-loss', '--yes');
    await expectWarning(cluster, false);
  });

  it("ends that warning with a lost node's old store, but with no folder that cannot have the strokes", async (test) => {
    const [cluster, other] = await Promise.all([startCluster(test), startCluster(test, { nodes: 1 })]);
    const [first, second, survivor] = cluster.nodes;
    const copyOf = async (node, name) => {
      await node.stop();
      await cp(node.dataFolder, path.join(cluster.folder, name), { recursive: true });
      await startAll(cluster);
      return path.join(cluster.folder, name);
    };
    const early = await copyOf(first, 'early');
    for (const channel of DRAWINGS) await draw(first, channel, 'before');
    const old = await copyOf(first, 'old');
    const surviving = await copyOf(survivor, 'surviving');
    await destroyDisks([first, second]);
    await startAll(cluster);
    await expectWarning(cluster, true);
    const refilled = await copyOf(second, 'refilled');
    for (const [folder, reason] of [[surviving, /a store of ws3/], [refilled, /from after a loss/], [early, /an early copy/]]) {
      const { stderr } = await restore(cluster, 5, folder);
      assert.match(stderr, reason);
      assert.match(stderr, /inkmesh give-up \S+ --disk-loss/);
    }
    await draw(other.nodes[0], 'foreign', 'stroke');
    assert.match((await restore(cluster, 0, await backUp(other), '--yes')).stderr, /the warning about lost disks stays/);
    await expectWarning(cluster, true);

    assert.match((await restore(cluster, 0, old)).stderr, /the warning about lost disks has ended/);
    await expectWarning(cluster, false);
    for (const channel of DRAWINGS) assert.deepEqual(await dataIn(survivor, channel), ['before'], channel);
  });

  it('fills an empty cluster without a question, and continues after a kill', async (test) => {
    const cluster = await startCluster(test);
    const [node] = cluster.nodes;
    const large = Array.from({ length: 60 }, () => textOfStoredSize(45_000));
    for (const data of large) await draw(node, 'large', data);
    const image = randomBytes(200_000);
    const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' };
    assert.equal((await fetch(`${node.http}/channels/large/files`, { method: 'POST', body: image, headers })).status, 201);
    const revocation = { sub: 'eve', before: inSeconds(60), until: inSeconds(7200) };
    assert.equal((await ask(node, '/revocations', cluster.adminToken, revocation)).status, 201);
    const backup = await backUp(cluster);
    await destroyDisks(cluster.nodes);
    await startAll(cluster);

    const killed = new Child(inkmesh, ['restore', backup, node.http], { env: { INKMESH_TOKEN: cluster.adminToken } });
    await until('the first strokes have arrived', async () => (await node.status()).store.strokes > 0, undefined, 1);
    await killed.stop('SIGKILL');
    assert.match((await restore(cluster, 0, backup, '--yes')).stderr, /its next backup needs a new folder/);
    assert.deepEqual(await dataIn(node, 'large'), large);
    const file = await fetch(`${node.http}/channels/large/files/${createHash('sha256').update(image).digest('hex')}`, { headers });
    assert.ok(image.equals(Buffer.from(await file.arrayBuffer())));
    await refuses(node, cluster.issuer.token({ '*': 'read' }, { sub: 'eve' }));
  });

  it('says what a folder of another cluster would do, and changes nothing without a confirmation', async (test) => {
    const [other, live] = await Promise.all([1, 2].map(() => startCluster(test, { nodes: 1 })));
    for (const channel of ['shared', 'doomed']) await draw(other.nodes[0], channel, other.nodes[0].http);
    await asAdmin(other, 0, 'delete', other.nodes[0].http, 'doomed', '--yes');
    const backup = await backUp(other);
    // These are so new that only the write-ahead log has them.
    for (const channel of ['shared', 'doomed']) await draw(live.nodes[0], channel, live.nodes[0].http);
    const { stdout } = await restore(live, 2, backup);
    assert.match(stdout, /existing ones: shared\n- DELETE .*: doomed\n/);
    for (const channel of ['shared', 'doomed']) assert.deepEqual(await dataIn(live.nodes[0], channel), [live.nodes[0].http]);
    const reader = (await Issuer.create(other.folder, 'k2')).token({ '*': 'admin' });
    await exits(1, ['restore', backup, live.nodes[0].http, '--yes', '--token', reader]);
    await exits(1, ['restore', backup, live.nodes[0].http, '--yes', '--token', live.issuer.token({ '*': 'write' })]);
    await restore(live, 0, backup, '--yes');
    assert.equal((await dataIn(live.nodes[0], 'shared')).length, 2);
  });

  it('takes the store of a killed node with its write-ahead log, but no permanently removed stroke', async (test) => {
    const [old, cluster] = await Promise.all([1, 2].map(() => startCluster(test, { nodes: 1, timerScale: 1 })));
    const [node] = old.nodes;
    const temporary = path.join(cluster.folder, 'temporary');
    await mkdir(temporary);
    const run = (code) => exits(code, ['restore', node.dataFolder, cluster.nodes[0].http], { INKMESH_TOKEN: cluster.adminToken, TMPDIR: temporary });
    assert.match((await run(2)).stderr, /a node that runs/);
    await draw(node, 'plan', undefined, permanently(await draw(node, 'plan', 'a secret')));
    await draw(node, 'plan', 'only in the log');
    await node.kill();
    const kept = await contentsOf(node.dataFolder);
    await cp(node.dataFolder, path.join(temporary, 'inkmesh-restore-killed'), { recursive: true });
    await run(0);
    assert.deepEqual([await contentsOf(node.dataFolder), await readdir(temporary)], [kept, []]);
    assert.deepEqual(await dataIn(cluster.nodes[0], 'plan'), ['only in the log']);
    assert.deepEqual(await filesWith(cluster.nodes[0].dataFolder, ['a secret']), []);
  });

  it('takes what is intact of a damaged backup, and another generation fills the hole', async (test) => {
    const cluster = await startCluster(test, { nodes: 1 });
    const [node] = cluster.nodes;
    const drawn = Array.from({ length: 12 }, (_, i) => `stroke ${i} ${textOfStoredSize(45_000)}`);
    for (const data of drawn) await draw(node, 'plan', data);
    await draw(node, 'whole', 'intact');
    const intact = await backUp(cluster);
    const damaged = path.join(cluster.folder, 'damaged');
    await cp(intact, damaged, { recursive: true });
    await damage({ dataFolder: damaged }, ['stroke 0 '], ['data.mdb']);
    await destroyDisks([node]);
    await startAll(cluster);
    assert.match((await restore(cluster, 5, damaged)).stderr, /STROKES MAY BE MISSING in plan, because .* is damaged/);
    const saved = await dataIn(node, 'plan');
    assert.deepEqual([saved.includes(drawn[0]), saved.at(-1), await dataIn(node, 'whole')], [false, drawn.at(-1), ['intact']]);
    await restore(cluster, 0, intact, '--yes');
    assert.deepEqual(await dataIn(node, 'plan'), drawn);
  });

  it('takes the stores of every release', async (test) => {
    for (const release of releases) {
      const cluster = await startCluster(test, { nodes: 1 });
      const stores = path.join(cluster.folder, 'stores');
      await unpack(path.join(release.folder, 'stores.tar.xz'), stores);
      for (const id of await readdir(stores)) await restore(cluster, 0, path.join(stores, id), '--yes');
      for (const [channel, { cursor }] of Object.entries((await release.json('seen.json')).channels)) {
        const restored = (await completeHistory(cluster.nodes[0], channel)).cursor;
        assert.deepEqual(Object.keys(cursor).filter((origin) => !(restored[origin] >= cursor[origin])), [], `${release.name} ${channel}`);
      }
      await cluster.nodes[0].stop();
    }
  });
});
