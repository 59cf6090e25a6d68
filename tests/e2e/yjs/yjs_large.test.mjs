// Crowds, large documents and clients that sleep, with the clients from npm.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { Child, memoryMib, patience, sleep, until } from '../support/process.mjs';
import { startTextCanary } from '../support/text_canary.mjs';
import { HocuspocusPerson, Person, sameText, yjsAddress } from '../support/yjs_people.mjs';

const SLEEPER = path.join(path.dirname(fileURLToPath(import.meta.url)), '../support/yjs_sleeper.mjs');
const CROWD = 200;
const IMAGE_BYTES = 5_000_000;

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ settings: { limits: { publish_per_s: 1000, idle_ms: 2_000 } } });
});
after(() => cluster?.stop());

/** The bytes that a person gets from now on. @param {Person} person */
function count(person) {
  const counted = { bytes: 0 };
  const { provider } = person;
  provider.on('status', ({ status }) => {
    if (status === 'connecting') provider.ws?.addEventListener('message', ({ data }) => void (counted.bytes += data.byteLength));
  });
  return counted;
}

// All of them are in one process, so it is their clients that take the time.
it(`${CROWD} people have a text open and see each other, and some write`, async () => {
  const people = Array.from({ length: CROWD }, (_, i) => new Person(cluster, i % 3, 'crowd', { name: `person ${i}`, roams: false }));
  await Promise.all(people.map((person) => person.synced(60_000)));
  const authors = people.slice(0, 20);
  for (let round = 0; round < 5; ++round) {
    for (const person of authors) person.text.insert(0, 'x');
    await sleep(200);
  }
  await sameText(people, (text) => text.length === 5 * authors.length, 60_000);
  await until('all names', () => people.every((person) => person.others().length === CROWD - 1), 60_000);
  for (const person of people) person.leave();
});

it('a document of 20 MB opens at another node, and others write on meanwhile', async () => {
  const author = await new Person(cluster, 0, 'images').synced();
  const images = author.doc.getMap('images');
  const text = await startTextCanary(cluster, 'beside');
  await sleep(1_000);
  const quiet = text.summary();
  /** @type {number[]} */
  const times = [];
  const reader = await new Person(cluster, 1, 'images').synced();
  for (let i = 0; i < 4; ++i) {
    const begin = performance.now();
    images.set(`${i}`, new Uint8Array(randomBytes(IMAGE_BYTES)));
    await until('the image', () => reader.doc.getMap('images').has(`${i}`), 60_000, 5);
    times.push(Math.round(performance.now() - begin));
  }
  const begin = performance.now();
  const late = await new Person(cluster, 2, 'images').synced(60_000);
  const opened = performance.now() - begin;
  const busy = text.summary();
  console.log(`# images of 5 MB after ${times} ms, 20 MB opened in ${opened.toFixed(0)} ms, ` +
    `letters elsewhere p50 ${quiet.median.toFixed(1)} -> ${busy.median.toFixed(1)}, max ${busy.max.toFixed(0)} ms`);
  assert.deepEqual(Buffer.from(Y.encodeStateVector(late.doc)), Buffer.from(Y.encodeStateVector(author.doc)));
  await text.stop();

  // Who returns with all that gets next to nothing.
  const counted = count(late);
  late.provider.disconnect();
  author.write('x');
  late.provider.connect();
  await sameText([author, late], (all) => all === 'x');
  assert.ok(counted.bytes < 10_000, `${counted.bytes} bytes`);
  for (const person of [author, reader, late]) person.leave();
});

it('a client that sleeps costs little memory, and gets what it missed', async () => {
  const [node] = cluster.nodes;
  const author = await new Person(cluster, 0, 'asleep').synced();
  const sleeper = new Child(process.execPath, [SLEEPER, `${node.http.replace('http', 'ws')}/yjs`, 'asleep']);
  author.write('x');
  await until('the first letter', () => sleeper.stdout.includes('1 letters'));
  sleeper.process.kill('SIGSTOP');
  const images = author.doc.getMap('images');
  const before = await memoryMib(node.pid);
  // Each image replaces the last one, so the document has only one of them.
  for (let i = 0; i < 10; ++i) {
    images.set('image', new Uint8Array(randomBytes(1_000_000)));
    for (let letter = 0; letter < 100; ++letter) author.write('x');
    await sleep(100);
  }
  const grown = (await memoryMib(node.pid)) - before;
  await until('the node gives the client up', async () => (await node.status()).documents.people === 1, 20_000);
  sleeper.process.kill('SIGCONT');
  await until('all that it missed', () => sleeper.stdout.includes('1001 letters, 1000000 bytes'), 30_000);
  console.log(`# while it slept, the node's memory grew by ${grown.toFixed(0)} MiB`);
  assert.ok(grown < 100 * patience);
  await sleeper.stop('SIGKILL');
  author.leave();
});

it('a client that returns a day later gets only what it missed, and brings what it did', async () => {
  const traveller = await new Person(cluster, 0, 'travel').synced();
  const home = await new Person(cluster, 1, 'travel').synced();
  home.text.insert(0, 'A long text. '.repeat(20_000));
  await sameText([traveller, home], (text) => text.length > 100_000);
  const counted = count(traveller);
  traveller.provider.disconnect();
  traveller.text.insert(0, 'Written on the way. ');
  // So many edits are merged several times, and the last person leaves.
  for (let i = 0; i < 3_000; ++i) {
    home.text.insert(home.text.length, 'y');
    if (i % 3 === 0) home.text.delete(100, 1);
    if (i % 20 === 0) await sleep(20);
  }
  const stayed = home.text.toString();
  await sleep(2_000);
  home.leave();
  await until('the document is closed', async () => (await cluster.nodes[1].status()).documents.open === 0, 30_000, 500);
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  traveller.provider.connect();
  const other = await new Person(cluster, 2, 'travel').synced();
  const text = await sameText([traveller, other], (all) => all.length > stayed.length, 30_000);
  assert.equal(text, `Written on the way. ${stayed}`);
  console.log(`# of ${text.length} letters, it got ${counted.bytes} bytes`);
  assert.ok(counted.bytes < 50_000);
  for (const person of [traveller, other]) person.leave();
});

it('an image that is replaced again and again does not fill the document', async () => {
  const author = await new Person(cluster, 0, 'replaced').synced();
  const reader = await new Person(cluster, 1, 'replaced').synced();
  for (let round = 0; round < 15; ++round) {
    author.doc.getMap('images').set('logo', new Uint8Array(IMAGE_BYTES).fill(round));
    await until('the image', () => /** @type {any} */ (reader.doc.getMap('images').get('logo'))?.[0] === round, 60_000);
  }
  const copy = await fetch(`${cluster.nodes[2].http}/documents/replaced`);
  assert.equal(copy.status, 200);
  assert.ok((await copy.arrayBuffer()).byteLength < 2 * IMAGE_BYTES);
  [author, reader].forEach((one) => one.leave());
});

/** The memory of all open documents at a node. @param {number} node */
const documentBytes = async (node) => (await cluster.nodes[node].status()).documents.bytes;

it('nor does a preview that is replaced together with other edits', async () => {
  const author = await new HocuspocusPerson(cluster, 0, 'previews').synced();
  for (let round = 0; round < 36; ++round) {
    author.doc.transact(() => {
      author.doc.getMap('images').set('preview', new Uint8Array(2_000_000).fill(round));
      author.write('saved\n');
    });
    await author.saved(30_000);
  }
  author.leave();
});

it('nor does a back end that sends the whole document after each change', async () => {
  const doc = new Y.Doc();
  doc.getMap('images').set('photo', new Uint8Array(randomBytes(2_000_000)));
  for (let round = 0; round < 36; ++round) {
    doc.getText('text').insert(0, 'x');
    const answer = await fetch(`${cluster.nodes[0].http}/documents/posted`, { method: 'POST', body: Buffer.from(Y.encodeStateAsUpdate(doc)) });
    assert.equal(answer.status, 201, `POST ${round}`);
  }
  const reader = await new Person(cluster, 1, 'posted').synced();
  assert.equal(reader.text.length, 36);
  reader.leave();
});

it('people who leave three nodes at once leave one copy of their board', async () => {
  await until('no document is open', async () => (await documentBytes(1)) === 0, 60_000, 500);
  const people = await Promise.all([0, 1, 2].map((node) => new HocuspocusPerson(cluster, node, 'meeting').synced()));
  for (let shape = 0; shape < 90; ++shape) people[shape % 3].doc.getMap('shapes').set(String(shape), new Uint8Array(randomBytes(40_000)));
  await until('all shapes', () => people.every(({ doc }) => doc.getMap('shapes').size === 90));
  await Promise.all(people.map((person) => person.saved()));
  const watcher = await new Person(cluster, 1, 'meeting').synced();
  people.forEach((person) => person.leave());
  await sleep(4_000);
  // The node also keeps the whole document for newcomers.
  await until('one copy', async () => (await documentBytes(1)) < 2.5 * 90 * 40_000, 20_000, 500);
  watcher.leave();
});

it('a page that reads a large document from its own storage while it connects goes on', async () => {
  const author = await new HocuspocusPerson(cluster, 0, 'cached').synced();
  for (const name of ['a', 'b', 'c']) author.doc.getMap('images').set(name, new Uint8Array(randomBytes(4_000_000)));
  await author.saved(30_000);
  const page = new Person(cluster, 0, 'cached', { roams: false });
  await new Promise((resolve) => page.provider.on('status', ({ status }) => status === 'connected' && resolve(status)));
  Y.applyUpdate(page.doc, Y.encodeStateAsUpdate(author.doc));
  page.write('typed');
  await sameText([author, page], (text) => text === 'typed', 30_000);
  [author, page].forEach((one) => one.leave());
});

it('a message over the limit stops a client for good, but not at a node that may be behind', async () => {
  const closeCode = () => new Promise((resolve) => {
    const socket = new WebSocket(`${yjsAddress(cluster, 0)}/limit`, { perMessageDeflate: false });
    socket.on('open', () => socket.send(Buffer.alloc(11 << 20))).on('close', resolve).on('error', () => {});
  });
  await until('4413', async () => (await closeCode()) === 4413, 30_000, 500);
  await cluster.nodes[2].kill();
  await until('1013', async () => (await closeCode()) === 1013, 30_000, 500);
});
