// The basic case: nine clients in one drawing, three of them on each node.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Checker, drawn } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

const CHANNEL = 'drawing_abc123';
const NAMES = ['ann', 'bob', 'cleo', 'dan', 'eve', 'finn', 'gus', 'hana', 'ivo'];
const STROKES = 30;

let cluster;
before(async () => {
  cluster = await Cluster.start();
});
after(() => cluster?.stop());

it('all clients see all strokes once, in order, and the same picture', async () => {
  const checker = new Checker();
  const people = NAMES.map((name, i) => new Client({ urls: [cluster.urls[Math.floor(i / 3)]], name, watch: checker }));
  for (const person of people) await person.subscribe(CHANNEL);
  people.forEach((person, i) => assert.equal(person.welcome.node, `ws${1 + Math.floor(i / 3)}`));

  const present = await until('all nine are present', async () => {
    const { clients } = await people[8].request({ type: 'presence', channel: CHANNEL });
    return clients.length === 9 && clients;
  });
  assert.deepEqual(present.map(({ client, node }) => `${client}@${node}`).sort(),
    NAMES.map((name, i) => `${name}@ws${1 + Math.floor(i / 3)}`));

  const pointers = new Set();
  people[0].on('signal', ({ client }) => pointers.add(client));
  await Promise.all(people.map(async (person, who) => {
    const acks = [];
    for (let i = 0; i < STROKES; ++i) {
      person.signal(CHANNEL, { pointer: [i, who] });
      acks.push(person.publish(CHANNEL, { pen: who, points: Array.from({ length: 12 }, (_, k) => [i + k, who * 50 + k]) }));
      await sleep(5);
    }
    await Promise.all(acks);
  }));
  const { strokes, copies } = await checker.finish(cluster.nodes);
  assert.deepEqual([strokes, copies], [9 * STROKES, 0]);
  // Signals may be lost, so people go on moving their pointers.
  await until('a signal of each other person has arrived', () => {
    for (const person of people) person.signal(CHANNEL, { pointer: [0, 0] });
    return pointers.size === 8;
  });

  const picture = (strokesSeen) => drawn(strokesSeen).map(({ client, op, data }) => [client, op, data.pen]);
  const pictures = people.map((person) => picture(person.subscriptions.get(CHANNEL).strokes));
  for (const other of pictures.slice(1)) assert.deepEqual(other, pictures[0]);

  // The history over HTTP gives the same picture.
  for (const node of cluster.nodes) assert.deepEqual(picture((await node.history(CHANNEL)).strokes), pictures[0]);
  for (const person of people) await person.close();
});
