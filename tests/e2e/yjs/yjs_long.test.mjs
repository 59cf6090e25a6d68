// A text that was typed letter by letter stays small on every disk, and opens at once. Prints what was measured.
//
//     INKMESH_TRACE=automerge-paper.json.gz node yjs_long.test.mjs      a session from github.com/josephg/editing-traces instead
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { patience, until } from '../support/process.mjs';
import { Person } from '../support/yjs_people.mjs';

const room = 'paper';

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ settings: { limits: { publish_per_s: 100_000 } } });
});
after(() => cluster?.stop());

/** An edit of a text: at this place so many letters go, and others come. @typedef {[number, number, string]} Edit */

/** Somebody types, corrects mistakes, and continues at other places. The same each time. @returns {Edit[]} */
function session(count = 20_000) {
  let seed = 1;
  /** @param {number} below */
  const random = (below) => {
    seed = (seed * 48271) % 2147483647;
    return seed % below;
  };
  /** @type {Edit[]} */
  const edits = [];
  let length = 0;
  let place = 0;
  while (edits.length < count) {
    if (random(100) === 0) place = random(length + 1);
    if (place > 0 && random(5) === 0) {
      edits.push([--place, 1, '']);
      --length;
    } else {
      edits.push([place++, 0, 'etaoin shrdlu'[random(13)]]);
      ++length;
    }
  }
  return edits;
}

/** @param {string} file @returns {Promise<Edit[]>} */
async function recorded(file) {
  const { txns } = JSON.parse(gunzipSync(await readFile(file)).toString());
  return txns.flatMap((/** @type {{ patches: Edit[] }} */ one) => one.patches);
}

/** @param {(status: any) => number} value the largest one of all nodes */
const most = async (value) => Math.max(...(await Promise.all(cluster.nodes.map((node) => node.status()))).map(value));

/**
 * Opens the document with a client that does not read what it gets. Resolves with the time in ms, and the bytes of sync step 2.
 * @param {string} address
 * @returns {Promise<{ ms: number, update: Uint8Array }>}
 */
function receive(address) {
  const began = performance.now();
  const socket = new WebSocket(`${address.replace('http', 'ws')}/yjs/${room}`);
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.on('open', () => socket.send(Uint8Array.of(0, 0, 1, 0)));
    socket.on('message', (/** @type {Buffer} */ message) => {
      if (message[0] !== 0 || message[1] !== 1) return;
      const ms = performance.now() - began;
      let head = 2;
      while (message[head++] > 127);
      socket.close();
      resolve({ ms, update: message.subarray(head) });
    });
  });
}

/**
 * A person who has this much of the document returns. Resolves with the bytes of all messages until the client is synced, and its text.
 * @param {Uint8Array} known an update
 */
async function returns(known) {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, known);
  const person = new Person(cluster, 0, room, { doc });
  let bytes = 0;
  /** @type {any} */ (person.provider.ws).on('message', (/** @type {ArrayBuffer} */ message) => (bytes += message.byteLength));
  await person.synced();
  const text = person.text.toString();
  person.leave();
  return { bytes, text };
}

it('a long session stays small, and opens at once after a restart', async () => {
  const edits = process.env.INKMESH_TRACE ? await recorded(process.env.INKMESH_TRACE) : session();
  const author = await new Person(cluster, 0, room).synced();
  const socket = /** @type {any} */ (author.provider.ws);
  for (const [i, [place, deleted, inserted]] of edits.entries()) {
    if (deleted > 0) author.text.delete(place, deleted);
    if (inserted !== '') author.text.insert(place, inserted);
    if (i % 200 === 0) await until('the node reads', () => socket.bufferedAmount < 50_000, 60_000, 1);
  }
  const earlier = Y.encodeStateAsUpdate(author.doc);
  author.text.insert(Math.floor(author.text.length / 2), 'ten letter');
  const text = author.text.toString();
  const reader = await new Person(cluster, 1, room).synced(60_000);
  await until('all edits', () => reader.text.toString() === text, 120_000, 500);
  for (const person of [author, reader]) person.leave();

  await until('the document is closed', async () => (await most((status) => status.documents.open)) === 0, 60_000, 500);
  await until('merged edits leave the disks', async () => (await most((status) => status.store.strokes)) < 100, 120_000, 500);
  const used = await most((status) => status.store.used_bytes);
  console.log(`# ${edits.length} edits: ${used} bytes in a store`);
  assert.ok(used < 500_000, `${used} bytes`);

  for (const node of cluster.nodes) await node.stop();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const first = await receive(cluster.nodes[0].http);
  const again = await receive(cluster.nodes[0].http);
  const rest = await returns(earlier);
  const began = performance.now();
  const late = await new Person(cluster, 2, room).synced();
  const ms = performance.now() - began;
  console.log(`# ${first.update.length} bytes after ${first.ms.toFixed()} ms, again after ${again.ms.toFixed()} ms, in a client ` +
    `after ${ms.toFixed()} ms; ${rest.bytes} bytes for ten letters`);
  assert.equal(late.text.toString(), text);
  assert.equal(rest.text, text);
  assert.ok(rest.bytes < 300, `${rest.bytes} bytes`);
  assert.ok(first.ms < 1_000 * patience, `${first.ms} ms`);
  assert.ok(ms < 3_000 * patience, `${ms} ms`);
  late.leave();
});
