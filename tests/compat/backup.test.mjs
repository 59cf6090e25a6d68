// Stores that were upgraded in place are backed up whole, although the change feed of 0.3.0 has no entries for files and revocations.
import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { countsIn, exits, restore, startAll } from '../e2e/support/backups.mjs';
import { byPaintingOrder, drawn } from '../e2e/support/checker.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { freePort } from '../e2e/support/process.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';
import { passAsOriginals } from './in_place.mjs';
import { inkmeshReleased, latest, unpack, withoutReleased } from './released.mjs';
import { STORAGE, call, fileName, read, readDocument, readHistory } from './scene.mjs';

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

it(`a backup of the stores of ${latest.name} restores what clients saw then`, async (test) => {
  const seen = await latest.json('seen.json');
  const cluster = await Cluster.create({ timerScale: 10, settings: { replicas: 2, ack: 2, storage: STORAGE } });
  test.after(() => cluster.stop());
  await unpack(path.join(latest.folder, 'stores.tar.xz'), path.join(cluster.folder, 'data'));
  await passAsOriginals(cluster, seen.fileIds);
  await startAll(cluster);
  const folder = path.join(cluster.folder, 'backup');
  await exits(0, ['backup', cluster.nodes[0].http, folder]);
  assert.equal((await countsIn(folder)).revocations, seen.revocations.length);

  const restored = await Cluster.create({ nodes: 1, prefix: 'new', timerScale: 10 });
  test.after(() => restored.stop());
  const [node] = restored.nodes;
  await restore(folder, node);
  await startAll(restored);
  for (const [channel, then] of Object.entries(seen.channels)) {
    const now = await read(node, channel);
    assert.deepEqual([now.cursor, pictureOf(now)], [then.cursor, pictureOf(then)], channel);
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
});

for (const [name, { program, prepare, atClient, atAdmin }] of Object.entries({
  'an old node': {
    program: inkmeshReleased,
    atClient: /too old/,
    atAdmin: /too old/,
  },
  'a node with auth': {
    program: inkmesh,
    prepare: requireTokens,
    atClient: /--token/,
    atAdmin: /client address, and --token/,
  },
})) {
  it(`a backup that ${name} refuses names the cause at both addresses`, { skip: withoutReleased }, async (test) => {
    const cluster = await Cluster.create({
      nodes: 1,
      timerScale: 10,
      prepare,
    });
    test.after(() => cluster.stop());
    const [node] = cluster.nodes;
    node.program = program;
    node.settings.admin = `127.0.0.1:${await freePort()}`;
    await cluster.writeConfig();
    await startAll(cluster);
    const refusalAt = async (url) =>
      (await exits(1, ['backup', url, path.join(cluster.folder, 'backup')], cluster.env)).stderr;
    assert.match(await refusalAt(node.http), atClient);
    assert.match(await refusalAt(`http://${node.settings.admin}`), atAdmin);
  });
}
