// Five nodes with 100,000 drawings and documents are backed up during kills, lose all disks, and are restored as three new nodes.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { destroyDisks, restore } from '../../tests/e2e/support/backups.mjs';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { Child, run, sleep } from '../../tests/e2e/support/process.mjs';
import { Wire } from '../../tests/e2e/support/wire.mjs';
import { docOf, docWith, fetchUpdate, postUpdate, updateOf } from '../../tests/e2e/support/yjs_documents.mjs';
import { figure } from './figure.mjs';

const ENTRIES = Number(process.env.ENTRIES ?? 100_000);
const LONG_S = 1_800;

/** Every twentieth entry is a document. @param {number} entry */
const isDocument = (entry) => entry % 20 === 0;
/** @param {any} stroke */
const textOf = ({ origin, seq, ts, client, data }) => `${origin} ${seq} ${ts} ${client} ${data}`;
/** @param {string} text */
const say = (text) => console.log(`${(performance.now() / 1000).toFixed(1)} s: ${text}`);

/** For each entry its acknowledged strokes as texts, or the keys of its document. */
const acknowledged = Array.from({ length: ENTRIES }, () => /** @type {string[]} */ ([]));
let writes = 0;

/** @type {any} */
const cluster = await Cluster.create({ nodes: 5, settings: { limits: { publish_per_s: 100_000 } } });
/** @type {any} */
const restored = await Cluster.create({ nodes: 3, prefix: 'new' });
const folder = path.join(cluster.folder, 'backup');

/** @param {(entry: number) => Promise<void>} action */
async function forAllEntries(action) {
  let next = 0;
  await Promise.all(
    Array.from({ length: 200 }, async () => {
      while (next < ENTRIES) await action(next++);
    }),
  );
}

/** @param {Client[]} authors @param {number} entry */
async function write(authors, entry) {
  const data = ++writes;
  const at = randomInt(authors.length);
  if (isDocument(entry)) {
    assert.equal(
      (await postUpdate(cluster.nodes[at], `room_${entry}`, updateOf(docWith(String(data), 1)))).status,
      201,
    );
    acknowledged[entry].push(String(data));
  } else {
    const ack = await authors[at].publish(`drawing_${entry}`, data);
    acknowledged[entry].push(textOf({ ...ack, client: authors[at].name, data }));
  }
}

/** What a restored node has of an entry, in the form of `acknowledged`. @param {Wire[]} readers @param {number} entry @returns {Promise<string[]>} */
async function read(readers, entry) {
  const at = entry % readers.length;
  if (isDocument(entry))
    return [
      ...docOf(await fetchUpdate(restored.nodes[at % 3], `room_${entry}`))
        .getMap('values')
        .keys(),
    ];
  const channel = `drawing_${entry}`;
  /** @type {any} */
  const reader = readers[at];
  reader.send({ type: 'subscribe', id: entry, channel });
  const strokes = [];
  for (;;) {
    const message = await reader.next((/** @type {any} */ next) => next.channel === channel || next.id === entry);
    assert.notEqual(message.type, 'error', message.text);
    strokes.push(...(message.type === 'stroke' ? [message] : (message.strokes ?? [])));
    if (message.type === 'live' && message.complete) reader.send({ type: 'unsubscribe', id: entry, channel });
    if (message.type === 'unsubscribed') return strokes.map(textOf);
  }
}

/** Kills one node after the other until the backup ends, beginning with the one that it talks to. */
async function backUpDuringKills() {
  const backup = new Child(inkmesh, ['backup', cluster.nodes[0].http, folder]);
  let kills = 0;
  for (await sleep(500); backup.running; await sleep(1_000)) {
    const node = cluster.nodes[kills++ % cluster.nodes.length];
    await node.kill();
    await sleep(1_000);
    node.start();
    await node.ready(LONG_S * 1000);
  }
  assert.equal((await backup.exited).code, 0, backup.stderr);
  assert.ok(kills > 0, 'the backup ended before the first kill');
  say(`the backup has ended after ${kills} kills\n${backup.stderr}`);
}

/** @param {any} which a cluster */
async function start({ nodes }) {
  for (const node of nodes) node.start();
  await nodes[0].ready(LONG_S * 1000);
  const { code, stdout } = await run(inkmesh, ['status', nodes[0].http, '--wait', String(LONG_S)], {
    timeoutMs: 2_000 * LONG_S,
  });
  assert.equal(code, 0, stdout);
}

let isDrawing = true;
try {
  await start(cluster);
  const authors = Array.from(cluster.urls, (_, at) => new Client({ urls: cluster.urls, start: at }));
  await forAllEntries((entry) => write(authors, entry));
  const people = Array.from({ length: 20 }, async () => {
    for (; isDrawing; await sleep(100)) await write(authors, randomInt(ENTRIES));
  });
  await sleep(2_000);
  const expected = acknowledged.map((texts) => [...texts]);
  say(`the backup begins after ${expected.flat().length} acknowledged writes`);
  await backUpDuringKills();
  isDrawing = false;
  await Promise.all(people);
  await Promise.all(authors.map((author) => author.close()));

  await destroyDisks(cluster.nodes);
  say(`all disks are destroyed after ${writes} writes`);
  for (const node of restored.nodes) await restore(folder, node);
  await start(restored);
  say('three new nodes report no problem');
  const readers = await Promise.all(
    Array.from({ length: 9 }, (_, i) => Wire.open(restored.urls[i % 3], { hello: `reader${i}` })),
  );
  let missing = 0;
  await forAllEntries(async (entry) => {
    const found = await read(readers, entry);
    missing += expected[entry].filter((text) => !found.includes(text)).length;
  });
  figure('writes from before the backup that are missing or changed', missing, 'writes', { atMost: 0 });
  assert.equal(missing, 0);
} finally {
  isDrawing = false;
  await restored.stop();
  await cluster.stop();
}
