// Documents of Yjs in a cluster that is being upgraded: nodes of the last release store them like files of drawings, and delete them.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { Person, sameText } from '../e2e/support/yjs_people.mjs';
import { inkmeshReleased, latest, withoutReleased } from './released.mjs';

describe(`documents beside nodes of ${latest.name}`, { skip: withoutReleased }, () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.create({ nodes: 3 });
    // The released nodes are most, so they are homes of every document.
    for (const node of cluster.nodes.slice(1)) node.program = inkmeshReleased;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
  });
  after(() => cluster?.stop());

  it('released nodes keep a document, and give it back to a node that lost its disk', async () => {
    const texts = Array.from({ length: 6 }, (_, i) => `text ${i}`);
    const people = texts.map((_, i) => new Person(cluster, 0, `room ${i}`, { roams: false }));
    await Promise.all(people.map((person) => person.synced()));
    people.forEach((person, i) => person.write(texts[i]));
    const lags = async () => (await cluster.nodes[0].status()).peers.some((peer) => peer.lag_strokes > 0);
    await until('all is stored', async () => !(await lags()));
    people.forEach((person) => person.leave());

    await cluster.nodes[0].kill();
    await cluster.nodes[0].removeData();
    cluster.nodes[0].start();
    await cluster.ready();
    for (const [i, text] of texts.entries()) {
      const reader = await new Person(cluster, 0, `room ${i}`, { roams: false }).synced(20_000);
      await sameText([reader], (found) => found === text);
      reader.leave();
    }
  });

  it('a document that is deleted at a released node is deleted', async () => {
    const person = await new Person(cluster, 0, 'gone', { roams: false }).synced();
    person.write('secret');
    const stopped = person.stopped();
    const answer = await fetch(`${cluster.nodes[1].http}/channels/yjs:gone`, { method: 'DELETE' });
    assert.equal(answer.status, 200);
    assert.equal(await stopped, 4410);
    person.leave();
  });
});
