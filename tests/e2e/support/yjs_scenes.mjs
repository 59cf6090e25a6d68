// Scenes with crowds and large documents of Yjs. Tests play them small, and bench/goals at full size. Each throws if a result is wrong.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { sleep, until } from './process.mjs';
import { Person, sameText, yjsAddress } from './yjs_people.mjs';

/** @typedef {import('./cluster.mjs').Cluster} Cluster */
/** An edit of a text: at this place so many letters go, and others come. @typedef {[number, number, string]} Edit */

/** The largest value among the statuses of all nodes. @param {Cluster} cluster @param {(status: any) => number} value */
export const mostOf = async (cluster, value) => Math.max(...(await Promise.all(cluster.nodes.map((node) => node.status()))).map(value));

/** Waits until no node has a document open. @param {Cluster} cluster */
export const documentsClosed = (cluster) => until('all documents are closed', async () => (await mostOf(cluster, (status) => status.documents.open)) === 0);

/** Waits until a node has noticed that it reaches no other one. @param {Cluster['nodes'][0]} node */
export const isAlone = (node) =>
  until(`${node.id} is alone`, async () => (await node.status()).peers.every((/** @type {any} */ peer) => peer.state !== 'up'));

/** Counts the bytes that a person gets on all later connections. @param {Person} person */
export function countBytes({ provider }) {
  const counted = { bytes: 0 };
  provider.on('status', ({ status }) => {
    if (status === 'connecting') provider.ws?.addEventListener('message', ({ data }) => void (counted.bytes += data.byteLength));
  });
  return counted;
}

/** People at all nodes open a text and see each other, and every tenth one writes. @param {Cluster} cluster @param {number} count */
export async function crowdWrites(cluster, count) {
  const people = Array.from({ length: count }, (_, i) => new Person(cluster, i, 'crowd', { name: `person ${i}`, roams: false }));
  await Promise.all(people.map((person) => person.synced()));
  const authors = people.slice(0, count / 10);
  for (let round = 0; round < 5; ++round) {
    for (const person of authors) person.text.insert(0, 'x');
    await sleep(200);
  }
  await sameText(people, (text) => text.length === 5 * authors.length);
  await until('all names', () => people.every((person) => person.others().length === count - 1));
  for (const person of people) person.leave();
}

/**
 * Images reach a person at the second node one by one, and a newcomer at the third one all at once.
 * @param {Cluster} cluster @param {number} count @param {number} imageBytes
 */
export async function largeDocumentOpens(cluster, count, imageBytes) {
  const [author, reader] = await Promise.all([0, 1].map((node) => new Person(cluster, node, 'images').synced()));
  for (let i = 0; i < count; ++i) {
    author.doc.getMap('images').set(`${i}`, new Uint8Array(randomBytes(imageBytes)));
    await until('the image', () => reader.doc.getMap('images').has(`${i}`));
  }
  const late = await new Person(cluster, 2, 'images').synced();
  await until('all images', () => late.doc.getMap('images').size === count);
  assert.deepEqual(Buffer.from(Y.encodeStateVector(late.doc)), Buffer.from(Y.encodeStateVector(author.doc)));

  // A person who returns with all that gets next to nothing.
  const counted = countBytes(late);
  late.provider.disconnect();
  author.write('x');
  late.provider.connect();
  await sameText([author, late], (all) => all === 'x');
  assert.ok(counted.bytes < 10_000, `${counted.bytes} bytes`);
  for (const person of [author, reader, late]) person.leave();
}

/**
 * Calls `replace`, which sends `bytes` in place of earlier ones, until the documents of each node take less than half of all that was sent.
 * A merge begins when a document has grown, so what comes during one may stay until the next.
 * @param {Cluster} cluster @param {{ bytes: number, rounds?: number }} size `rounds`: at least so many
 * @param {(round: number) => Promise<unknown>} replace
 */
export async function replaceUntilMerged(cluster, { bytes, rounds = 12 }, replace) {
  for (let round = 1; round <= rounds + 40; ++round) {
    await replace(round);
    if (round < rounds) continue;
    await sleep(1_500);
    if ((await mostOf(cluster, (status) => status.documents.bytes)) < (round * bytes) / 2) return;
  }
  assert.fail('the document keeps what was replaced');
}

/** One image is replaced again and again. @param {Cluster} cluster @param {{ bytes: number, rounds?: number }} size */
export async function imageIsReplaced(cluster, size) {
  const [author, reader] = await Promise.all([0, 1].map((node) => new Person(cluster, node, 'replaced').synced()));
  await replaceUntilMerged(cluster, size, (round) => {
    author.doc.getMap('images').set('logo', new Uint8Array(size.bytes).fill(round));
    return until('the image', () => /** @type {any} */ (reader.doc.getMap('images').get('logo'))?.[0] === round);
  });
  const copy = await until('a copy', async () => {
    const answer = await fetch(`${cluster.nodes[1].http}/documents/replaced`);
    return answer.status === 200 && answer.arrayBuffer();
  });
  assert.ok(copy.byteLength < 2 * size.bytes);
  for (const person of [author, reader]) person.leave();
}

/** Somebody types, corrects mistakes, and continues at other places. The same each time. @param {number} count */
export function typedEdits(count) {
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

/**
 * Opens a document with a client that does not read what it gets. Resolves with the time in ms until sync step 2 has arrived.
 * @param {string} address
 * @returns {Promise<number>}
 */
function receive(address) {
  const began = performance.now();
  const socket = new WebSocket(address);
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.on('close', (code) => reject(new Error(`closed with ${code}`)));
    socket.on('open', () => socket.send(Uint8Array.of(0, 0, 1, 0)));
    socket.on('message', (/** @type {Buffer} */ message) => {
      if (message[0] !== 0 || message[1] !== 1) return;
      resolve(performance.now() - began);
      socket.close();
    });
  });
}

/**
 * A person who has a part of a document returns. Resolves with the bytes of all messages until the client is synced, and its text.
 * @param {Cluster} cluster @param {string} room @param {Uint8Array} known an update
 */
async function returns(cluster, room, known) {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, known);
  const person = new Person(cluster, 0, room, { doc, roams: false });
  let bytes = 0;
  /** @type {any} */ (person.provider.ws).on('message', (/** @type {ArrayBuffer} */ message) => (bytes += message.byteLength));
  await person.synced();
  const text = person.text.toString();
  person.leave();
  return { bytes, text };
}

/**
 * A text is typed letter by letter and merged. After a restart of all nodes it is opened again.
 * @param {Cluster} cluster with a `publish_per_s` that lets the edits through
 * @param {Edit[]} edits
 */
export async function longText(cluster, edits) {
  const room = 'paper';
  const author = await new Person(cluster, 0, room, { roams: false }).synced();
  for (const [i, [place, deleted, inserted]] of edits.entries()) {
    if (deleted > 0) author.text.delete(place, deleted);
    if (inserted !== '') author.text.insert(place, inserted);
    if (i % 200 === 0) await until('the node reads', () => author.provider.ws?.bufferedAmount < 50_000, undefined, 1);
  }
  const earlier = Y.encodeStateAsUpdate(author.doc);
  author.text.insert(Math.floor(author.text.length / 2), 'ten letter');
  const text = author.text.toString();
  const reader = await new Person(cluster, 1, room).synced();
  await until('all edits', () => reader.text.toString() === text, 120_000, 100);
  for (const person of [author, reader]) person.leave();

  await documentsClosed(cluster);
  await until('merged edits leave the disks', async () => (await mostOf(cluster, (status) => status.store.strokes)) < 100, 120_000, 250);
  // The store reports its size later than its number of strokes.
  const storeBytes = await until('the stores are small', async () => {
    const bytes = await mostOf(cluster, (status) => status.store.used_bytes);
    return bytes < 500_000 && bytes;
  });

  await Promise.all(cluster.nodes.map((node) => node.stop()));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const receivedMs = await receive(`${yjsAddress(cluster, 0)}/${room}`);
  const rest = await returns(cluster, room, earlier);
  assert.equal(rest.text, text);
  const began = performance.now();
  const late = new Person(cluster, 2, room);
  await until('the whole text', () => late.text.length === text.length, undefined, 1);
  const builtMs = performance.now() - began;
  assert.equal(late.text.toString(), text);
  late.leave();
  return { storeBytes, receivedMs, builtMs, bytesForTenLetters: rest.bytes };
}
