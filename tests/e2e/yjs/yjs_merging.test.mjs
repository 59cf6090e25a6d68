// Nodes merge the edits of a document of Yjs, so that it stays small, also while three people type at three nodes.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';
import { documentsClosed, longText, mostOf, typedEdits } from '../support/yjs_scenes.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ timerScale: 5, settings: { limits: { publish_per_s: 1000 } } });
});
after(() => cluster?.stop());

it('1,500 edits become a few strokes, and no letter is lost', async () => {
  const people = [0, 1, 2].map((node) => new Person(cluster, node, 'long'));
  await Promise.all(people.map((person) => person.synced()));
  for (let i = 0; i < 500; ++i) {
    people.forEach((person, who) => person.text.insert(Math.floor(person.text.length / 2), 'abc'[who]));
    if (i % 10 === 0) await sleep(20);
  }
  const text = await sameText(people, (all) => all.length === 1_500);
  await until('merges', async () => (await mostOf(cluster, (status) => status.documents.merges)) > 0);
  people.forEach((person) => person.leave());

  await until('the merged strokes leave the disks', async () => (await mostOf(cluster, (status) => status.store.strokes)) < 100, 120_000, 250);
  const late = await new Person(cluster, 1, 'long').synced();
  await sameText([late], (all) => all === text);
  late.leave();
});

it('a document of some megabytes is merged and opened, too', async () => {
  const author = await new Person(cluster, 0, 'images').synced();
  const images = author.doc.getMap('images');
  for (let i = 0; i < 8; ++i) {
    images.set(`image ${i % 4}`, new Uint8Array(500_000).fill(i));
    for (let letter = 0; letter < 100; ++letter) author.write('x');
    await sleep(100);
  }
  const reader = await new Person(cluster, 2, 'images').synced();
  await sameText([author, reader], (text) => text.length === 800);
  for (const person of [author, reader]) person.leave();
  await documentsClosed(cluster);
  const late = await new Person(cluster, 1, 'images').synced();
  await sameText([late], (text) => text.length === 800);
  for (let i = 4; i < 8; ++i) {
    const image = /** @type {Uint8Array} */ (late.doc.getMap('images').get(`image ${i % 4}`));
    assert.ok(image.length === 500_000 && image.every((byte) => byte === i));
  }
  late.leave();
});

// bench/goals/long_text.mjs measures how soon a longer text opens.
it('a long session stays small, and after a restart a person gets only what is new', async (test) => {
  // The sizes of whole stores are checked, so these have no other document.
  const empty = await Cluster.start({ nodes: 2, timerScale: 5, settings: { limits: { publish_per_s: 100_000 } } });
  test.after(() => empty.stop());
  const { bytesForTenLetters } = await longText(empty, typedEdits(5_000));
  assert.ok(bytesForTenLetters < 300, `${bytesForTenLetters} bytes`);
});
