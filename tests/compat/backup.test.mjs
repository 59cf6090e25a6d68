// Today's program restores and continues the backups of each release. Stores that were upgraded in place are backed up whole, although the
// change feed of 0.3.0 has no entries for files and revocations.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { copiedBy, countsIn, exits, restore, startAll } from '../e2e/support/backups.mjs';
import { byPaintingOrder, drawn } from '../e2e/support/checker.mjs';
import { Cluster } from '../e2e/support/cluster.mjs';
import { freePort, run } from '../e2e/support/process.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';
import { passAsOriginals } from './in_place.mjs';
import { format4, latest, releases, unpack } from './released.mjs';
import { STORAGE, call, fileName, read, readDocument, readHistory } from './scene.mjs';

/** A backup drops history by the calendar, and the kept stores get older every day. */
const KEEP_HISTORY = '[{channels: "*", history_days: 36500}]';

/** Gaps have no time to sort by. */
const pictureOf = ({ strokes }) =>
  drawn(strokes.map((stroke) => ({ ts: 0, ...stroke }))).map(({ origin, seq, ts, client, user, op, data }) => ({
    origin,
    seq,
    ts,
    client,
    user,
    op,
    data,
  }));
const withoutGaps = (strokes) => strokes.filter(({ first }) => first === undefined).sort(byPaintingOrder);

/** A new cluster from the backup shows what clients saw then, up to these `cursors` for the drawings that have one. */
async function assertRestores(test, folder, seen, cursors = {}) {
  assert.equal((await countsIn(folder)).revocations, seen.revocations.length);
  const restored = await Cluster.create({ nodes: 1, prefix: 'new', timerScale: 10 });
  test.after(() => restored.stop());
  const [node] = restored.nodes;
  await restore(folder, node);
  await startAll(restored);
  for (const [channel, then] of Object.entries(seen.channels)) {
    const now = await read(node, channel);
    const cursor = cursors[channel] ?? then.cursor;
    const strokes = then.strokes.filter(({ origin, seq }) => seq <= (cursor[origin] ?? 0));
    assert.deepEqual([now.cursor, pictureOf(now)], [cursor, pictureOf({ strokes })], channel);
  }
  for (const [channel, strokes] of Object.entries(seen.histories))
    assert.deepEqual(withoutGaps((await readHistory(node, channel)).strokes), withoutGaps(strokes), channel);
  for (const [room, { text, delta }] of Object.entries(seen.documents))
    assert.deepEqual(await readDocument(restored, 0, room, text), delta, room);
  assert.ok(seen.files.length > 0);
  for (const { channel, name, type } of seen.files) {
    const { bytes, headers } = await call(node, 'GET', `${channel}/files/${name}`);
    assert.deepEqual([fileName(bytes), headers.get('content-type')], [name, type]);
  }
  for (const channel of seen.deleted)
    assert.equal((await call(node, 'GET', `${channel}/strokes`)).status, 410, channel);
}

// Earlier stores have no change feed and no revocations. restore_running.test.mjs reads them as archives.
for (const release of releases.filter(({ name }) => name >= format4.name)) {
  const seen = await release.json('seen.json');
  const keptBackup = path.join(release.folder, 'backup.tar.xz');

  it(`the stores of ${release.name} are backed up whole, and a backup of then continues`, async (test) => {
    const settings = { replicas: 2, ack: 2, storage: STORAGE, keep: KEEP_HISTORY };
    const cluster = await Cluster.create({ timerScale: 10, settings });
    test.after(() => cluster.stop());
    const folder = path.join(cluster.folder, 'backup');
    const isKept = existsSync(keptBackup);
    if (isKept) {
      await unpack(keptBackup, folder);
      await assertRestores(test, folder, seen, seen.backedUp);
    }
    await unpack(path.join(release.folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
    await passAsOriginals(cluster, seen.fileIds);
    await startAll(cluster);
    const copied = copiedBy(await exits(0, ['backup', cluster.nodes[0].http, folder]));
    await assertRestores(test, folder, seen);
    if (!isKept) return;
    assert.ok(copied < seen.channels.drawing_pen.strokes.length, `it copies only the new strokes, not ${copied}`);
    if (release.name !== latest.name) return;
    const { code, stderr } = await run(latest.program, ['backup', cluster.nodes[0].http, folder]);
    assert.equal(code, 0, `that release continues it too: ${stderr}`);
  });
}

it('a backup that a node with auth refuses names the cause at both addresses', async (test) => {
  const cluster = await Cluster.create({ nodes: 1, timerScale: 10, prepare: requireTokens });
  test.after(() => cluster.stop());
  const [node] = cluster.nodes;
  node.settings.admin = `127.0.0.1:${await freePort()}`;
  await cluster.writeConfig();
  await startAll(cluster);
  const refusalAt = async (url) => (await exits(1, ['backup', url, path.join(cluster.folder, 'backup')], cluster.env)).stderr;
  assert.match(await refusalAt(node.http), /--token/);
  assert.match(await refusalAt(`http://${node.settings.admin}`), /client address, and --token/);
});
