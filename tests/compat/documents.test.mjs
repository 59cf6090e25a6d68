// Documents of Yjs in a cluster that is being upgraded: people at old and new nodes edit together, and all nodes store for each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { Person, sameText } from '../e2e/support/yjs_people.mjs';
import { inkmeshReleased, latest, withoutReleased } from './released.mjs';
import { readDocument, request } from './scene.mjs';

describe(`documents beside nodes of ${latest.name}`, { skip: withoutReleased }, () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.create({ nodes: 3 });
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
