// What has reached a node's machine is stored, also if the client is gone before the node reads it. Each client sends while the node's process
// is stopped, and then resets its connection. tests/server/arrived_test.cpp has the other ways to end, and TLS.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { Raw, frame, opcode } from '../support/attack.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { resetSocket } from '../support/reset.mjs';
import { freeze } from '../support/waits.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';

/** More than the burst of ten seconds that `publish_per_s` allows, and few enough bytes for the first TCP window. */
const COUNT = 230;
const PUBLISH_PER_S = 20;
const numbers = Array.from({ length: COUNT }, (_, index) => index + 1);

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, settings: { limits: { publish_per_s: PUBLISH_PER_S } } });
});
after(() => cluster.stop());

/** Sends the parts and resets the connection. `path`: of a WebSocket; without one the parts are HTTP requests. */
async function sendAndVanish(parts, path, node = cluster.nodes[0]) {
  const raw = await Raw.connect(Number(new URL(node.http).port));
  if (path !== undefined) await raw.upgrade({}, path);
  try {
    await freeze(node);
    assert.ok(await raw.write(Buffer.concat(parts)));
    resetSocket(raw.socket);
    await raw.ended;
  } finally {
    node.resume();
  }
}

const publish = (op) => frame(opcode.text, JSON.stringify({ type: 'publish', id: op, channel: 'json', op, data: op }));
const allStrokesIn = (channel) => until('all strokes', async () => (await cluster.nodes[0].history(channel)).strokes.length === COUNT);

it('edits of a Yjs client', async () => {
  const doc = new Y.Doc();
  const frames = [];
  // A sync message with an update, whose length fits into one byte.
  doc.on('update', (update) => frames.push(frame(opcode.binary, Buffer.from([0, 2, update.length, ...update]))));
  for (const number of numbers) doc.getArray('rows').push([number]);
  await sendAndVanish(frames, '/yjs/rows');
  await until('all rows', async () => {
    const stored = new Y.Doc();
    const answer = await fetch(`${cluster.nodes[0].http}/documents/rows`);
    Y.applyUpdate(stored, new Uint8Array(await answer.arrayBuffer()));
    return stored.getArray('rows').length === COUNT;
  });
});

it('publishes of a JSON client, also those over its rate', async () => {
  await sendAndVanish(numbers.map(publish), '/ws');
  await allStrokesIn('json');
});

it('pipelined POSTs', async () => {
  const post = (op) => {
    const body = JSON.stringify({ client: 'ann', op, data: op });
    return Buffer.from(`POST /channels/http/strokes HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  };
  await sendAndVanish(numbers.map(post));
  await allStrokesIn('http');
});

it('edits and publishes that wait for the rate when the node is stopped', async () => {
  const slow = await Cluster.start({ nodes: 1, settings: { limits: { publish_per_s: 1 } } });
  try {
    const [node] = slow.nodes;
    const writer = await new Person(slow, 0, 'pasted').synced();
    // These are 45 strokes, of which the rate allows 10 at once.
    writer.write('x'.repeat(2_000_000));
    await until('the node has begun to store them', async () => (await node.status()).store.strokes > 0);
    writer.leave();
    await sendAndVanish(numbers.map(publish), '/ws', node);
    await node.stop();
    node.start();
    await node.ready();
    assert.equal((await node.history('json')).strokes.length, COUNT);
    const reader = await new Person(slow, 0, 'pasted').synced();
    await sameText([reader], (text) => text.length === 2_000_000);
  } finally {
    await slow.stop();
  }
});
