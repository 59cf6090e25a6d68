// Today's nodes open copies of the stores of each released format, and clients see what they saw then: before the background upgrade,
// and after it.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { needsUpgrade, releases, unpack } from './released.mjs';
import { call, fileName, metric, read, readDocument, readHistory, request, STORAGE } from './scene.mjs';
import { PACKING, startWithoutUpgrade, upgraded } from './upgrade_steps.mjs';

const covers = (removes, { origin, seq }) => (removes?.[origin] ?? []).some(([first, last]) => first <= seq && seq <= last);

/** The strokes that are on the drawing, by number. */
function drawn(strokes) {
  const left = strokes.filter((stroke) => 'data' in stroke && !strokes.some(({ removes }) => covers(removes, stroke)));
  return left.map(({ first, removes, duplicate, ...stroke }) => stroke).sort((a, b) => a.ts - b.ts);
}

/** Each number after the cursor `from` up to `to` comes once and in order. Removed strokes may have become gaps since. */
function assertEachOnce(strokes, from, to, where) {
  const at = { ...from };
  for (const { origin, first, seq } of strokes) {
    const next = (at[origin] ?? 0) + 1;
    assert.ok((first ?? seq) <= next && next <= seq, `${where}: ${origin} ${first ?? seq} to ${seq} came, ${next} was expected`);
    at[origin] = seq;
  }
  assert.deepEqual(at, to, where);
}

const isAfter = (cursor) => ({ origin, seq }) => seq > (cursor[origin] ?? 0);

for (const [release, isUpgraded] of releases.flatMap((each) => (needsUpgrade(each) ? [[each, false], [each, true]] : [[each, false]]))) {
  const seen = await release.json('seen.json');
  const exported = path.join(release.folder, 'exported.jsonl');
  const when = needsUpgrade(release) ? `, ${isUpgraded ? 'after' : 'before'} their upgrade,` : '';

  describe(`the stores of ${release.name}${when}`, () => {
    let cluster;

    before(async () => {
      cluster = await Cluster.create({ timerScale: 10, settings: { replicas: 2, ack: 2, storage: STORAGE, log_level: 'debug' } });
      await unpack(path.join(release.folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
      for (const node of cluster.nodes) await (isUpgraded ? node.start() : startWithoutUpgrade(node));
      await cluster.ready();
      if (isUpgraded) await Promise.all(cluster.nodes.map(upgraded));
    });
    after(() => cluster?.stop());

    const drawings = () => Object.entries(seen.channels);
    const whole = () => until('histories are complete', async () => {
      for (const node of cluster.nodes) {
        if ((await node.status()).needs_resync) return false;
        for (const [channel] of drawings()) if (!(await node.page(channel)).complete) return false;
      }
      return true;
    });

    async function assertSeen() {
      for (const node of cluster.nodes) {
        for (const [channel, { strokes, cursor }] of drawings()) {
          const now = await read(node, channel);
          assertEachOnce(now.strokes, {}, cursor, `${node.id} ${channel}`);
          assert.deepEqual(drawn(now.strokes), drawn(strokes), `${node.id} ${channel}`);
        }
      }
    }

    it('are opened as copies, and become complete', async () => {
      for (const node of cluster.nodes) assert.match(await node.log(), /the store's files were copied/, node.id);
      await whole();
      for (const node of cluster.nodes) {
        await until(`${node.id} has no problems`, async () => {
          const { forks, damaged_records: damaged, problems, problem_codes: codes } = await node.status();
          // The deletions of then become overdue, and a node whose upgrade is held back cannot rewrite its store.
          const unexpected = problems.filter((_, at) => isUpgraded || codes[at] !== 'deleted_bytes_remain');
          assert.deepEqual([forks, damaged, unexpected], [0, 0, []]);
          return true;
        });
      }
    });

    it('get a new index if they are older than 0.3.0, and all records are intact', async () => {
      await Promise.all(cluster.nodes.map(async (node) => {
        if (!seen.clusterId) assert.match(await node.log(), /builds the index of its store/, node.id);
        await request(`${node.http}/verify`, 'POST');
        const { damaged, lost } = await until(`${node.id} has checked its store`, async () => {
          const { verify } = await node.status();
          return verify.whole > 0 && !verify.running && !verify.asked && verify;
        });
        assert.deepEqual([damaged, lost], [0, 0], node.id);
      }));
    });

    it('have every stroke once and in order, with its author, time and text', assertSeen);

    it('have all their drawings, documents and deletions in the change feed', async () => {
      const { changes } = await followFeed(cluster.nodes[0], {});
      const drawnOn = drawings().filter(([, { cursor }]) => Object.keys(cursor).length > 0).map(([channel]) => channel);
      assert.deepEqual(drawnOn.filter((channel) => !changes.some((entry) => entry.channel === channel)), []);
      assert.deepEqual(Object.keys(seen.documents ?? {}).filter((room) => !changes.some((entry) => entry.room === room)), []);
      const deletions = new Set(changes.filter(({ deleted }) => deleted).map(({ id }) => id));
      assert.ok(deletions.size >= seen.deleted.length + (seen.deletedRooms ?? []).length);
    });

    it('give readers of then exactly the rest', async () => {
      for (const [i, { channel, cursor }] of seen.cursors.entries()) {
        const { strokes, cursor: end } = seen.channels[channel];
        const node = cluster.nodes[i % 3];
        const rest = drawn(strokes).filter(isAfter(cursor));
        const overHttp = await read(node, channel, cursor);
        assertEachOnce(overHttp.strokes, cursor, end, `${channel} over HTTP`);
        assert.deepEqual(drawn(overHttp.strokes), rest, channel);
        const reader = new Client({ urls: [node.ws] });
        const subscription = await reader.subscribe(channel, { cursor });
        await until(`${channel} has come`, () => Object.entries(end).every(([origin, seq]) =>
          cursor[origin] === seq || subscription.strokes.some((stroke) => stroke.origin === origin && stroke.seq === seq)));
        assertEachOnce(subscription.strokes, cursor, end, `${channel} over WebSocket`);
        assert.deepEqual(drawn(subscription.strokes), rest.map((stroke) => ({ ...stroke, data: JSON.parse(stroke.data) })), channel);
        await reader.close();
      }
    });

    if (seen.histories) {
      it('have the history of removed strokes, without what was removed for good', async () => {
        const withoutGaps = (strokes) => strokes.filter(({ first }) => first === undefined).sort((a, b) => a.ts - b.ts);
        for (const [at, node] of cluster.nodes.entries()) {
          // Each node has its own: it could get the answers below from the others.
          assert.ok(await metric(node, 'store_history_strokes') >= seen.historyStrokes[at], node.id);
          for (const [channel, strokes] of Object.entries(seen.histories)) {
            assert.deepEqual(withoutGaps((await readHistory(node, channel)).strokes), withoutGaps(strokes), `${node.id} ${channel}`);
          }
        }
      });
    }

    if (seen.documents) {
      it('have the documents of Yjs, and nothing of deleted ones', async () => {
        for (const [at, node] of cluster.nodes.entries()) {
          for (const [room, { text, delta }] of Object.entries(seen.documents)) {
            assert.deepEqual(await readDocument(cluster, at, room, text), delta, `${node.id} ${room}`);
          }
          for (const room of seen.deletedRooms) assert.equal((await request(`${node.http}/documents/${room}`)).status, 410, node.id);
        }
      });
    }

    it('know the publishes of then', async () => {
      for (const [i, { channel, body, ...first }] of seen.retries.entries()) {
        const answer = await call(cluster.nodes[i % 3], 'POST', `${channel}/strokes`, { body: `${body.slice(0, -1)},"retry":true}` });
        const isDrawn = drawn(seen.channels[channel].strokes).some(({ origin, seq }) => origin === first.origin && seq === first.seq);
        const { copies, ...again } = JSON.parse(answer.text);
        if (isDrawn || !again.removed) assert.deepEqual([answer.status, again], [201, { channel, ...first, duplicate: true }], body);
        else assert.deepEqual([answer.status, again], [200, { channel, removed: true }], body);
      }
    });

    it('have the images, byte for byte', { skip: seen.files.length === 0 && 'that release had no images' }, async () => {
      for (const { channel, name, type } of seen.files) {
        for (const node of cluster.nodes) {
          const { status, headers, bytes } = await call(node, 'GET', `${channel}/files/${name}`);
          assert.deepEqual([status, fileName(bytes), headers.get('content-type')], [200, name, type], node.id);
        }
      }
    });

    it('show nothing of deleted drawings', { skip: seen.deleted.length === 0 && 'that release could not delete' }, async () => {
      for (const node of cluster.nodes) {
        for (const channel of seen.deleted) {
          for (const [method, address] of [['GET', `${channel}/strokes`], ['POST', `${channel}/strokes`], ['GET', `${channel}/files/${seen.deletedFile}`]]) {
            const { status, text } = await call(node, method, address, method === 'POST' ? { body: '{"client":"ann","op":1,"data":1}' } : {});
            assert.deepEqual([status, JSON.parse(text).code], [410, 'deleted'], `${node.id} ${method} ${address}`);
          }
        }
      }
    });

    it('share drawings that were exported then', { skip: !existsSync(exported) && 'that release could not export' }, async () => {
      const [node] = cluster.nodes;
      const { code, stderr } = await run(inkmesh, ['import', node.http, 'drawing_imported', exported]);
      assert.equal(code, 0, stderr);
      const texts = ({ strokes }) => drawn(strokes).map(({ data }) => data);
      const now = texts(await read(node, 'drawing_imported'));
      assert.deepEqual(now, texts(seen.channels.drawing_exported));
      const { image } = JSON.parse(now.at(-1));
      assert.equal(fileName((await call(node, 'GET', `drawing_imported/files/${image}`)).bytes), image);
    });

    it('take new strokes, and are the same after a restart', async () => {
      const author = new Client({ urls: cluster.urls });
      await author.publish('drawing_new', { since: 'today' });
      await author.close();
      for (const node of cluster.nodes) {
        assert.equal(PACKING.test(await node.log()), isUpgraded);
        if (isUpgraded) assert.equal((await node.stop()).code, 0);
        else await node.kill();
      }
      for (const node of cluster.nodes) node.start();
      await cluster.ready();
      await whole();
      await assertSeen();
    });
  });
}
