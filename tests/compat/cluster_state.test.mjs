// What stores have beside drawings since 0.3.0: revocations, the change feed and the cluster id. Since 0.5.0 also notices of permanent removals.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { until } from '../e2e/support/process.mjs';
import { takes } from '../e2e/support/revocations.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { passAsOriginals } from './in_place.mjs';
import { ONE_HOME } from './notice_scene.mjs';
import { needsUpgrade, releases, releasesWith, unpack } from './released.mjs';
import { STORAGE } from './scene.mjs';
import { upgraded } from './upgrade_steps.mjs';

const kept = await Promise.all(releases.map(async (release) => ({ ...release, seen: await release.json('seen.json') })));
const withState = kept.filter(({ seen }) => seen.clusterId);
assert.ok(withState.length > 0);

for (const { name, folder, seen } of withState) {
  for (const isInPlace of [true, false]) {
    describe(`the stores of ${name}, ${isInPlace ? 'upgraded in place' : 'copied to other addresses'},`, () => {
      let cluster;
      let issuer;
      before(async () => {
        cluster = await Cluster.create({ timerScale: 10, settings: { replicas: 2, ack: 2, storage: STORAGE } });
        issuer = await Issuer.create(cluster.folder);
        cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"*": admin}' };
        await cluster.writeConfig();
        await unpack(path.join(folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
        if (isInPlace) await passAsOriginals(cluster, seen.fileIds);
        for (const node of cluster.nodes) node.start();
        await cluster.ready();
        if (needsUpgrade({ name })) await Promise.all(cluster.nodes.map(upgraded));
      });
      after(() => cluster?.stop());

      it('refuse the revoked tokens, and no others', async () => {
        assert.ok(seen.revocations.length >= 3);
        for (const node of cluster.nodes) {
          const accepts = (claims) => takes(node, issuer.token({ '*': 'write' }, claims));
          assert.equal(await accepts({ sub: 'ann', jti: 'other', iat: 1 }), true, node.id);
          for (const { before: time, ...claims } of seen.revocations) {
            const iat = Math.floor((time ? Date.parse(time) : Date.now()) / 1000);
            const accepted = [await accepts({ ...claims, iat: iat - 1 }), await accepts({ ...claims, iat })];
            assert.deepEqual(accepted, [false, time !== undefined], `${node.id} ${JSON.stringify(claims)}`);
          }
        }
      });

      it(isInPlace ? 'keep their cluster id' : 'found a cluster of their own', async () => {
        await until('all nodes have the right id', async () => {
          const [id, ...others] = await Promise.all(cluster.nodes.map(async (node) => (await node.status()).cluster_id));
          return id !== '' && others.every((other) => other === id) && (id === seen.clusterId) === isInPlace;
        });
      });

      it(isInPlace ? 'continue the feed at the cursors of then' : 'reset the readers of the feed', async () => {
        assert.ok(seen.feedReaders.length >= 2);
        for (const [at, { cursor, unread }] of seen.feedReaders.entries()) {
          const { changes, reset } = await followFeed(cluster.nodes[at], cursor);
          const channels = changes.map(({ channel }) => channel);
          assert.equal(reset, !isInPlace);
          assert.deepEqual(unread.filter((channel) => !channels.includes(channel)), []);
          assert.equal(channels.includes('drawing_given'), !isInPlace, 'a drawing that has not changed since');
        }
      });
    });
  }
}

for (const release of releasesWith('notice.json')) {
  it(`a node that was down during a permanent removal of ${release.name} deletes its extra copy of the stroke`, async (test) => {
    const { fileIds } = await release.json('notice.json');
    const cluster = await Cluster.create({ timerScale: 10, settings: ONE_HOME });
    test.after(() => cluster.stop());
    await unpack(path.join(release.folder, 'notice.tar.xz'), path.join(cluster.folder, 'data'));
    await passAsOriginals(cluster, fileIds);
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    // Nobody reads the drawing, so only the notice can tell ws3.
    await until('ws3 has deleted the stroke', async () => (await cluster.nodes[2].status()).deletions.strokes > 0);
  });
}
