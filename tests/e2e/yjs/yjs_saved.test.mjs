// Documents of Yjs with the clients of Hocuspocus: they know when an edit is saved.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, before, it } from 'node:test';
import { HocuspocusProviderWebsocket } from '@hocuspocus/provider';
import * as provider3 from 'hocuspocus-provider3';
import WebSocket from 'ws';
import { Cluster } from '../support/cluster.mjs';
import { sleep } from '../support/process.mjs';
import { HocuspocusPerson, Person, sameText, yjsAddress } from '../support/yjs_people.mjs';
import { isAlone } from '../support/yjs_scenes.mjs';

// Release 2 needs this when it is loaded, and Node.js 18 does not have it.
globalThis.crypto ??= /** @type {any} */ (webcrypto);
const provider2 = await import('hocuspocus-provider2');

let cluster;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
});
after(() => cluster?.stop());

const leave = (...people) => people.forEach((person) => person.leave());

it('people with all releases of the client edit one document with those of y-websocket', async () => {
  const savers = [undefined, provider3, provider2].map((release, node) => new HocuspocusPerson(cluster, node, 'plan', { release }));
  const other = new Person(cluster, 1, 'plan');
  const people = [...savers, other];
  await Promise.all(people.map((person) => person.synced()));
  people.forEach((person, i) => person.write(String(i)));
  await sameText(people, (text) => text.length === 4);
  await Promise.all(savers.map((person) => person.saved()));
  leave(...savers);
  other.leave();
});

it('a connection carries many documents, and closes each for itself', async () => {
  const socket = new HocuspocusProviderWebsocket({ url: yjsAddress(cluster, 1), WebSocketPolyfill: WebSocket });
  const rooms = Array.from({ length: 30 }, (_, i) => `room ${i}`);
  const people = rooms.map((room) => new HocuspocusPerson(cluster, 1, room, { socket }));
  await Promise.all(people.map((person) => person.synced()));
  people.forEach((person, i) => person.write(`text ${i}`));
  await Promise.all(people.map((person) => person.saved()));
  people[0].provider.destroy();
  people[1].write('!');
  const other = await new HocuspocusPerson(cluster, 2, 'room 1').synced();
  await sameText([people[1], other], (text) => text === 'text 1!');
  other.leave();
  leave(...people);
});

it('"saved" is true: what was saved is there after all nodes were killed', async () => {
  const ann = await new HocuspocusPerson(cluster, 0, 'kept').synced();
  ann.write('a sentence');
  await ann.saved();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  ann.leave();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const bob = await new HocuspocusPerson(cluster, 1, 'kept').synced();
  await sameText([bob], (text) => text === 'a sentence');
  await bob.saved();
  bob.leave();
});

it('at a node that is cut off nothing is saved, and people see each other', async () => {
  const [ann, bob] = await Promise.all([0, 0].map((node) => new HocuspocusPerson(cluster, node, 'split').synced()));
  await Promise.all([ann.saved(), bob.saved()]);
  const links = cluster.between([cluster.nodes[0]]);
  for (const relay of links) relay.cut();
  await isAlone(cluster.nodes[0]);
  ann.write('alone');
  await sameText([ann, bob], (text) => text === 'alone');
  await sleep(1_000);
  assert.ok(ann.provider.unsyncedChanges > 0);
  for (const relay of links) relay.heal();
  await ann.saved();
  leave(ann, bob);
});

it('"saved" is true for a client whose node lost its disk before', async () => {
  const [first, second, third] = cluster.nodes;
  const ann = await new HocuspocusPerson(cluster, 0, 'burnt').synced();
  await ann.saved();
  const links = cluster.between([first]);
  for (const relay of links) relay.cut();
  ann.write('a sentence');
  await sleep(500);
  assert.ok(ann.provider.unsyncedChanges > 0);
  await first.kill();
  await first.removeData();
  ann.socket.configuration.url = yjsAddress(cluster, 1);
  await ann.saved();
  ann.leave();
  await second.kill();
  const bob = await new HocuspocusPerson(cluster, cluster.nodes.indexOf(third), 'burnt').synced();
  await sameText([bob], (text) => text === 'a sentence');
  bob.leave();
  for (const relay of links) relay.heal();
  for (const node of [first, second]) node.start();
  await cluster.ready();
});
