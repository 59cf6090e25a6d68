// Crowds, large documents and clients that sleep, with the clients from npm. bench/goals/large_documents.mjs has larger ones.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import * as Y from 'yjs';
import { Raw, frame, opcode } from '../support/attack.mjs';
import { Cluster } from '../support/cluster.mjs';
import { Child, memoryMib, sanitized, until } from '../support/process.mjs';
import { startTextCanary } from '../support/text_canary.mjs';
import { postUpdate } from '../support/yjs_documents.mjs';
import { HocuspocusPerson, Person, sameText, yjsAddress } from '../support/yjs_people.mjs';
import { countBytes, crowdWrites, documentsClosed, imageIsReplaced, largeDocumentOpens, replaceUntilMerged } from '../support/yjs_scenes.mjs';

const SLEEPER = fileURLToPath(new URL('../support/yjs_sleeper.mjs', import.meta.url));
const CROWD = 30;
const IMAGE_BYTES = 1_000_000;

/** @type {Cluster[]} */
const clusters = [];
after(() => Promise.all(clusters.map((cluster) => cluster.stop())));

/** A node reports the memory of all its documents together, so cases that look at it have a cluster of their own. */
async function start(nodes, limits = {}) {
  const cluster = await Cluster.start({ nodes, timerScale: 5, settings: { limits: { publish_per_s: 1000, ...limits } } });
  clusters.push(cluster);
  return cluster;
}

describe('three nodes', () => {
  /** @type {Cluster} */
  let cluster;
  before(async () => {
    cluster = await start(3, { document_message: '10MiB' });
  });

  it('people who leave them at once leave one copy of their board', async () => {
    const people = await Promise.all([0, 1, 2].map((node) => new HocuspocusPerson(cluster, node, 'meeting').synced()));
    for (let shape = 0; shape < 90; ++shape) people[shape % 3].doc.getMap('shapes').set(String(shape), new Uint8Array(randomBytes(40_000)));
    await until('all shapes', () => people.every(({ doc }) => doc.getMap('shapes').size === 90));
    await Promise.all(people.map((person) => person.saved()));
    const watcher = await new Person(cluster, 1, 'meeting', { roams: false }).synced();
    people.forEach((person) => person.leave());
    // Each node may merge, and so make a copy. It closes the document after that, and a later edit follows its merge.
    for (const node of cluster.others(cluster.nodes[1])) {
      await until(`${node.id} closes the document`, async () => (await node.status()).documents.open === 0);
      const doc = new Y.Doc();
      doc.getMap('marks').set(node.id, true);
      await until('a later edit is stored', async () => (await postUpdate(node, 'meeting', Y.encodeStateAsUpdate(doc))).status === 201);
      await until('it arrives', () => watcher.doc.getMap('marks').has(node.id));
    }
    // The node also keeps the whole document for newcomers.
    await until('one copy', async () => (await cluster.nodes[1].status()).documents.bytes < 2.5 * 90 * 40_000);
    watcher.leave();
  });

  it(`${CROWD} people have a text open and see each other, and some write`, () => crowdWrites(cluster, CROWD));

  it('a document of 5 MB opens at another node, and others write on meanwhile', async () => {
    const canary = await startTextCanary(cluster, 'beside');
    await largeDocumentOpens(cluster, 2, 2_500_000);
    await canary.stop();
  });

  it('a client that returns a day later gets only what it missed, and brings what it did', async () => {
    const traveller = await new Person(cluster, 0, 'travel').synced();
    const home = await new HocuspocusPerson(cluster, 1, 'travel').synced();
    home.text.insert(0, 'A long text. '.repeat(20_000));
    await sameText([traveller, home], (text) => text.length > 100_000);
    const counted = countBytes(traveller);
    traveller.provider.disconnect();
    traveller.text.insert(0, 'Written on the way. ');
    // So many edits are merged, and the last person leaves.
    for (let i = 0; i < 900; ++i) {
      home.text.insert(home.text.length, 'y');
      if (i % 3 === 0) home.text.delete(100, 1);
      if (i % 100 === 0) await home.saved();
    }
    const stayed = home.text.toString();
    const other = await new Person(cluster, 2, 'travel').synced();
    await sameText([home, other]);
    await home.saved();
    for (const person of [home, other]) person.leave();
    await documentsClosed(cluster);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    traveller.provider.connect();
    const late = await new Person(cluster, 2, 'travel').synced();
    await sameText([traveller, late], (text) => text === `Written on the way. ${stayed}`);
    assert.ok(counted.bytes < 50_000, `${counted.bytes} bytes`);
    for (const person of [traveller, late]) person.leave();
  });

  it('a message over the limit stops a client for good, but not at a node that may be behind', async () => {
    const closeCode = async () => {
      const raw = await Raw.webSocket(cluster.nodes[0].port, { path: '/yjs/limit' });
      await raw.write(frame(opcode.binary, '', { length: 11 << 20 }));
      return raw.closeCode().finally(() => raw.destroy());
    };
    await until('4413', async () => (await closeCode()) === 4413);
    await cluster.nodes[2].kill();
    await until('1013', async () => (await closeCode()) === 1013);
  });
});

describe('a document is not filled', { concurrency: true }, () => {
  it('by an image that is replaced again and again', async () => imageIsReplaced(await start(2), { bytes: IMAGE_BYTES }));

  it('by a preview that is replaced together with other edits', async () => {
    const cluster = await start(1);
    const author = await new HocuspocusPerson(cluster, 0, 'previews').synced();
    await replaceUntilMerged(cluster, { bytes: IMAGE_BYTES }, (round) => {
      author.doc.transact(() => {
        author.doc.getMap('images').set('preview', new Uint8Array(IMAGE_BYTES).fill(round));
        author.write('saved\n');
      });
      return author.saved();
    });
    author.leave();
  });

  it('by a back end that sends the whole document after each change', async () => {
    const cluster = await start(1);
    const reader = await new Person(cluster, 0, 'posted').synced();
    const doc = new Y.Doc();
    doc.getMap('images').set('photo', new Uint8Array(randomBytes(IMAGE_BYTES)));
    await replaceUntilMerged(cluster, { bytes: IMAGE_BYTES }, (round) => {
      doc.getText('text').insert(0, 'x');
      const request = { method: 'POST', body: Buffer.from(Y.encodeStateAsUpdate(doc)) };
      return until(`POST ${round}`, async () => (await fetch(`${cluster.nodes[0].http}/documents/posted`, request)).status === 201);
    });
    await sameText([reader, { text: doc.getText('text') }]);
    reader.leave();
  });
});

describe('one node', { concurrency: true }, () => {
  it('a client that sleeps costs little memory, and gets what it missed', async () => {
    const cluster = await start(1, { idle_ms: 3_000 });
    const [node] = cluster.nodes;
    const author = await new HocuspocusPerson(cluster, 0, 'asleep').synced();
    const sleeper = new Child(process.execPath, [SLEEPER, yjsAddress(cluster, 0), 'asleep']);
    try {
      author.write('x');
      await until('the first letter', () => sleeper.stdout.includes('1 letters'));
      sleeper.process.kill('SIGSTOP');
      const memoryBefore = await memoryMib(node.pid);
      // Each image replaces the last one, so the document has only one of them.
      for (let i = 0; i < 10; ++i) {
        author.doc.getMap('images').set('image', new Uint8Array(randomBytes(IMAGE_BYTES)));
        for (let letter = 0; letter < 100; ++letter) author.write('x');
        await author.saved();
      }
      const grown = (await memoryMib(node.pid)) - memoryBefore;
      assert.ok(grown < (sanitized ? 500 : 100), `the node's memory grew by ${grown.toFixed(0)} MiB`);
      await until('the node gives the client up', async () => (await node.status()).documents.people === 1);
      sleeper.process.kill('SIGCONT');
      await until('all that it missed', () => sleeper.stdout.includes(`1001 letters, ${IMAGE_BYTES} bytes`));
    } finally {
      await sleeper.stop('SIGKILL');
    }
    author.leave();
  });

  it('a page that reads more than a message may have from its own storage while it connects goes on', async () => {
    const cluster = await start(1, { document_message: '1MiB' });
    const author = await new HocuspocusPerson(cluster, 0, 'cached').synced();
    for (const name of ['a', 'b', 'c']) author.doc.getMap('images').set(name, new Uint8Array(randomBytes(400_000)));
    await author.saved();
    const stored = Y.encodeStateAsUpdate(author.doc);
    const page = new Person(cluster, 0, 'cached', { roams: false });
    await new Promise((resolve) => page.provider.on('status', ({ status }) => status === 'connected' && resolve(status)));
    Y.applyUpdate(page.doc, stored);
    page.write('typed');
    await sameText([author, page], (text) => text === 'typed');
    [author, page].forEach((one) => one.leave());
  });
});
