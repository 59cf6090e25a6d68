// Documents of Yjs in a cluster that is being upgraded: people at old and new nodes edit together, and all nodes store for each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { docOf, fetchUpdate, nested, noise } from '../e2e/support/yjs_documents.mjs';
import { HocuspocusPerson, Person, sameText } from '../e2e/support/yjs_people.mjs';
import { inkmeshReleased, latest } from './released.mjs';
import { readDocument, request } from './scene.mjs';

describe(`documents beside nodes of ${latest.name}`, () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.create({ nodes: 3, timerScale: 5 });
    // Each document has two homes, so at least one of them is a released node.
    for (const node of cluster.nodes.slice(1)) node.program = inkmeshReleased;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
  });
  after(() => cluster?.stop());

  it('people at old and new nodes edit together, and a new node that lost its disk gets the document back', async () => {
    const people = await Promise.all([0, 1, 2].map((at) => new Person(cluster, at, 'plan', { roams: false }).synced()));
    let text = '';
    for (let i = 0; i < 12; ++i) {
      text += `edit ${i} `;
      people[i % 3].write(`edit ${i} `);
      await sameText(people, (found) => found === text);
    }
    people.forEach((person) => person.leave());

    await cluster.nodes[0].kill();
    await cluster.nodes[0].removeData();
    cluster.nodes[0].start();
    await cluster.ready();
    await readDocument(cluster, 0, 'plan', text);
  });

  /** The document as a back end gets it from each of these nodes, once it has this text. */
  const copiesAt = (places, room, text) => Promise.all(places.map((at) => until(`node ${at} has the text of ${room}`, async () => {
    const doc = docOf(await fetchUpdate(cluster.nodes[at], room));
    assert.equal(doc.getText('text').toString(), text);
    return doc;
  }, undefined, 250)));

  /** The author makes edits that are worth a merge, and leaves. Resolves when its node has merged. */
  async function typeAndLeave(author, at) {
    const merges = async () => (await cluster.nodes[at].status()).documents.merges;
    const earlier = await merges();
    for (let i = 0; i < 12; ++i) {
      author.write('.');
      await author.saved();
    }
    author.leave();
    await until('a merge', async () => (await merges()) > earlier, undefined, 100);
    return author.text.toString();
  }

  it('edits that a new node has joined and merged are whole at released nodes', async () => {
    const author = await new HocuspocusPerson(cluster, 0, 'joined').synced();
    const watcher = await new Person(cluster, 1, 'joined', { roams: false }).synced();
    // More edits than a node stores one by one, and fewer than make a released node merge.
    for (let i = 0; i < 350; ++i) {
      author.write('ab');
      if (i % 3 === 0) author.text.delete(i, 1);
    }
    await sameText([author, watcher]);
    const text = await typeAndLeave(author, 0);
    watcher.leave();
    await copiesAt([0, 1, 2], 'joined', text);
  });

  it('a value of many strokes reaches people at released nodes', async () => {
    const author = await new HocuspocusPerson(cluster, 0, 'large').synced();
    const watcher = await new Person(cluster, 1, 'large', { roams: false }).synced();
    const photo = noise(1_000_000);
    author.doc.getMap('values').set('photo', photo);
    author.write('a caption');
    await sameText([author, watcher]);
    await author.saved();
    const [copy] = await copiesAt([2], 'large', 'a caption');
    for (const doc of [watcher.doc, copy]) assert.equal(Buffer.compare(doc.getMap('values').get('photo'), photo), 0);
    for (const person of [author, watcher]) person.leave();
  });

  it('a deep value outlasts merges of both releases', async () => {
    const designer = await new HocuspocusPerson(cluster, 0, 'deep').synced();
    designer.doc.getMap('values').set('tree', nested(65));
    const first = await typeAndLeave(designer, 0);
    const author = await new HocuspocusPerson(cluster, 1, 'deep').synced();
    await sameText([author], (found) => found === first);
    for (const copy of await copiesAt([0, 1], 'deep', await typeAndLeave(author, 1))) assert.deepEqual(copy.getMap('values').get('tree'), nested(65));
  });

  for (const [title, open, deleting] of [['a released', 0, 1], ['a new', 1, 0]]) {
    it(`a document that is deleted at ${title} node is deleted at the others`, async () => {
      const room = `gone${open}`;
      const person = await new Person(cluster, open, room, { roams: false }).synced();
      person.write('secret');
      const stopped = person.stopped();
      assert.equal((await request(`${cluster.nodes[deleting].http}/documents/${room}`, 'DELETE')).status, 200);
      assert.equal(await stopped, 4410);
      person.leave();
    });
  }
});
