// Documents of Yjs on a cluster of three nodes, with the clients of y-websocket from npm.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { HocuspocusPerson, Person, sameText } from '../support/yjs_people.mjs';
import { isAlone } from '../support/yjs_scenes.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
});
after(() => cluster?.stop());

/** A node that may be behind lets people wait for an empty document for at least so long. */
const EMPTY_WAIT_MS = 5_000;

/** Repeats a request that a node may answer with 503 while it misses its peers. */
const answered = (status, url, request) => until(`${status} from ${url}`, async () => (await fetch(url, request)).status === status);

const leave = (...people) => people.forEach((person) => person.leave());

it('people at three nodes edit one document, and see each other', async () => {
  const ann = await new Person(cluster, 0, 'plan', { name: 'Ann' }).synced();
  const bob = await new Person(cluster, 1, 'plan', { name: 'Bob', old: true }).synced();
  const cem = await new Person(cluster, 2, 'plan', { name: 'Cem' }).synced();
  await until('everybody sees the two others', () => [ann, bob, cem].every((person) => person.others().length === 2));
  for (let i = 0; i < 20; ++i) [ann, bob, cem].forEach((person, who) => person.write('abc'[who]));
  const text = await sameText([ann, bob, cem], (all) => all.length === 60);
  assert.deepEqual([...text].sort().join(''), 'a'.repeat(20) + 'b'.repeat(20) + 'c'.repeat(20));

  const late = await new Person(cluster, 1, 'plan').synced();
  assert.equal(late.text.toString(), text);
  await until('a newcomer sees all names', () => late.others().length === 3);
  ann.leave();
  await until('her cursor vanishes', () => cem.others().join() === 'Bob');
  await until('his neighbour sees him', () => late.others().includes('Bob'));
  const lost = Date.now();
  bob.lose();
  await until('his cursor vanishes at his node', () => !late.others().includes('Bob'));
  assert.ok(Date.now() - lost > 2_000, 'he could have come back');
  await until('his cursor vanishes elsewhere', () => cem.others().length === 0);
  leave(bob, cem, late);
});

it('a document outlives all nodes, and people come back by themselves', async () => {
  const people = [0, 1, 2].map((node) => new Person(cluster, node, 'kept', { name: `p${node}` }));
  await Promise.all(people.map((person) => person.synced()));
  people[0].write('before ');
  await sameText(people, (text) => text === 'before ');

  await cluster.nodes[0].kill();
  people[0].write('offline ');
  people[1].write('online ');
  await sameText(people, (text) => text.length === 'before offline online '.length);
  await until('her cursor is back', () => people[2].others().join() === 'p0,p1');
  cluster.nodes[0].start();
  await cluster.ready();

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  people[2].write('dark ');
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const text = await sameText(people, (all) => all.includes('dark'));
  leave(...people);
  const late = await new Person(cluster, 0, 'kept').synced();
  await sameText([late], (all) => all === text);
  late.leave();
});

it('people on both sides of a partition go on, and their edits merge', async () => {
  const people = [0, 1, 2].map((node) => new Person(cluster, node, 'split', { roams: false }));
  await Promise.all(people.map((person) => person.synced()));
  people[0].write('x');
  await sameText(people, (text) => text === 'x');
  const elsewhere = await new Person(cluster, 1, 'template', { roams: false }).synced();
  const links = cluster.between([cluster.nodes[0]]);
  for (const relay of links) relay.cut();
  await isAlone(cluster.nodes[0]);
  const friend = await new Person(cluster, 0, 'split', { roams: false }).synced();
  for (let i = 0; i < 50; ++i) people.forEach((person, who) => person.write('abc'[who]));
  await sameText([people[0], friend], (text) => text.length === 51);
  await sameText([people[1], people[2]], (text) => text.length === 101);

  // Apps write a template into a document that is empty. This one is empty only here.
  elsewhere.write('template');
  const opened = performance.now();
  const hasty = new Person(cluster, 0, 'template', { roams: false });
  const saver = new HocuspocusPerson(cluster, 0, 'template');
  const firstSights = [hasty, saver].map(async (person) => {
    await person.synced();
    return { text: person.text.toString(), ms: performance.now() - opened };
  });
  await until('both are at the node', async () =>
    (await (await fetch(`${cluster.nodes[0].http}/status?channel=yjs:template`)).json()).channel.subscribers === 2);
  await sleep(1_500); // time for a wrong answer

  for (const relay of links) relay.heal();
  for (const { text, ms } of await Promise.all(firstSights)) assert.ok(text === 'template' || ms > EMPTY_WAIT_MS, `empty after ${ms} ms`);
  await sameText([hasty, saver], (text) => text === 'template');
  await sameText([...people, friend], (text) => text.length === 151);
  leave(...people, friend, elsewhere, hasty, saver);
});

it('an image of 2 MB arrives, while others type', async () => {
  const [ann, bob] = [new Person(cluster, 0, 'image'), new Person(cluster, 1, 'image')];
  await Promise.all([ann.synced(), bob.synced()]);
  const image = randomBytes(2_000_000);
  ann.doc.getMap('files').set('cat', new Uint8Array(image));
  bob.write('typed ');
  await until('the image', () => bob.doc.getMap('files').get('cat') !== undefined);
  assert.ok(Buffer.from(/** @type {Uint8Array} */ (bob.doc.getMap('files').get('cat'))).equals(image));
  const late = await new Person(cluster, 2, 'image').synced();
  await until('the image at the third node', () => late.doc.getMap('files').has('cat'));
  assert.ok(Buffer.from(/** @type {Uint8Array} */ (late.doc.getMap('files').get('cat'))).equals(image));
  await sameText([ann, bob, late], (text) => text === 'typed ');
  leave(ann, bob, late);
});

it('any text can name a room', async () => {
  const rooms = ['a', 'a b', 'a/b', 'план', '计划', 'x'.repeat(300), 'A'];
  const people = rooms.map((room) => new Person(cluster, 0, room));
  await Promise.all(people.map((person) => person.synced()));
  people.forEach((person, i) => person.write(`room ${i}`));
  for (const [i, room] of rooms.entries()) {
    const other = new Person(cluster, 1, encodeURIComponent(room));
    await sameText([people[i], other], (text) => text === `room ${i}`);
    other.leave();
  }
  leave(...people);
});

it('a deleted document is gone for good, and its people do not bring it back', async () => {
  const people = [0, 1].map((node) => new Person(cluster, node, 'gone'));
  await Promise.all(people.map((person) => person.synced()));
  people[0].write('secret');
  await sameText(people, (text) => text === 'secret');
  const stopped = Promise.all(people.map((person) => person.stopped()));
  await answered(200, `${cluster.nodes[2].http}/channels/yjs:gone`, { method: 'DELETE' });
  assert.deepEqual(await stopped, [4410, 4410]);
  const late = new Person(cluster, 2, 'gone');
  assert.equal(await late.stopped(), 4410);
  leave(...people, late);
});

it('drawings may have such names, too', async () => {
  const drawing = `${cluster.nodes[0].http}/channels/yjs:plan/strokes`;
  await answered(201, drawing, { method: 'POST', body: JSON.stringify({ client: 'ann', op: 1, data: { x: 1 } }) });
  const strokes = await until('the stroke', async () => {
    const history = await cluster.nodes[1].history('yjs:plan');
    return history.strokes.length > 0 && history.strokes;
  });
  assert.deepEqual(strokes.map((stroke) => stroke.data), [{ x: 1 }]);
  const late = await new Person(cluster, 2, 'plan').synced();
  await sameText([late], (text) => text.length === 60);
  late.leave();
});
