// The limits that take too long to reach for largest_values.test.mjs. Each test has two nodes with tokens and default limits.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { afterEach, beforeEach, it } from 'node:test';
import * as encoding from 'lib0/encoding';
import WebSocket from 'ws';
import { until, whileOpen } from '../support/process.mjs';
import { takes } from '../support/revocations.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { eventually, reloadAll } from '../support/waits.mjs';
import { docWith, noise, updateOf } from '../support/yjs_documents.mjs';
import { openPage } from '../support/yjs_pages.mjs';
import { Y, yjsAddress } from '../support/yjs_people.mjs';

const KiB = 1024;
const MiB = 1024 * KiB;
const DEFLATE = { perMessageDeflate: true };

let cluster, issuer, token, first, second;

beforeEach(async () => {
  ({ cluster, issuer } = await startWithTokens('{}'));
  token = cluster.adminToken = issuer.token({ '*': 'admin' });
  [first, second] = cluster.nodes;
  await cluster.ready();
});
afterEach(() => cluster.stop());

/** Calls `make` with each number below `count`, 200 at a time. */
async function many(count, make) {
  const results = [];
  for (let done = 0; done < count; done += 200)
    results.push(...(await Promise.all(Array.from({ length: Math.min(200, count - done) }, (_, i) => make(done + i)))));
  return results;
}

async function restart(node, { losesDisk = false } = {}) {
  await node.kill();
  if (losesDisk) await node.removeData();
  node.start();
  await cluster.ready();
}

/** The status and text of the first answer other than 503. Much cheaper than fetch(). */
function post(node, target, body) {
  return until(`an answer to ${target}`, async () => {
    const request = http.request(node.http + target, { method: 'POST', headers: { authorization: `Bearer ${token}` } });
    const [answer] = await once(request.end(body), 'response');
    const text = `${answer.statusCode} ${await textOf(answer)}`;
    assert.notEqual(answer.statusCode, 503, text);
    return text;
  });
}

async function openSocket(url, options) {
  const socket = new WebSocket(url, options);
  whileOpen(() => socket.terminate());
  await once(socket, 'open');
  return socket;
}

const putNumbers = (encoder, ...numbers) => numbers.forEach((number) => encoding.writeVarUint(encoder, number));

it('1,000 people in a room at two nodes; one more is told the limit, can edit, and appears when another leaves', async () => {
  const awarenessOf = (client, clock) => encoding.encode((message) => {
    putNumbers(message, 1);
    encoding.writeVarUint8Array(message, encoding.encode((entries) => {
      putNumbers(entries, 1, client, clock);
      encoding.writeVarString(entries, JSON.stringify({ user: { name: `person ${client}` } }));
    }));
  });
  const watcher = await openPage('y-websocket-3.1', first, 'hall', { token, name: 'Ann', ws: DEFLATE }).synced();
  // Plain sockets, because 999 providers would decode a million states.
  const people = await many(999, async (i) => {
    const socket = await openSocket(`${yjsAddress(cluster, i)}/hall?token=${token}`, { perMessageDeflate: false });
    let clock = 0;
    const renew = () => socket.send(awarenessOf(i + 1, (clock += 100)));
    const timer = setInterval(renew, 15_000);
    socket.on('close', () => clearInterval(timer));
    socket.on('message', (bytes) => (socket.hasEdit ||= bytes.includes('from the door')));
    socket.send(Uint8Array.of(0, 0, 1, 0)); // sync step 1 of an empty document
    renew();
    socket.send(Uint8Array.of(0, 1, 2, 0, 0)); // and its step 2
    return socket;
  });
  await until('all are present', () => watcher.provider.awareness.getStates().size === 1_000);

  const late = await openPage('provider-4.8', first, 'hall', { token, name: 'Late', ws: DEFLATE }).saved();
  assert.match(await until('a warning', () => late.stateless[0]), /limit of 1000 states/);
  await until('the late person sees all others', () => late.others().split(',').length === 1_000);
  late.write('from the door');
  await until('all have the edit', () => people.every(({ hasEdit }) => hasEdit));
  people[1].close();
  await until('one has left', () => !watcher.provider.awareness.getStates().has(2));
  late.provider.awareness.setLocalStateField('cursor', 1);
  await until('the late person is present', () => watcher.others().includes('Late'));
});

it('5,000 documents on a socket are edited, and read on one socket after a restart of another node; one more is refused', async () => {
  const roomOf = (i) => `${i}`.padEnd(1_000, '/');
  // A plain socket that speaks Hocuspocus, because the provider's queue takes quadratic time while it is disconnected.
  async function openRooms(node, editOf) {
    const socket = await openSocket(yjsAddress(cluster, node), { perMessageDeflate: false });
    const rooms = { saved: new Set(), read: new Set(), refusals: [] };
    const send = (i, types, bytes) => socket.send(encoding.encode((message) => {
      encoding.writeVarString(message, roomOf(i));
      putNumbers(message, ...types);
      encoding.writeVarUint8Array(message, bytes);
    }));
    socket.on('message', (bytes) => {
      const [i, message] = [parseInt(bytes.subarray(2, 8)), bytes.subarray(1_002)];
      const is = (type, subtype) => message[0] === type && message[1] === subtype;
      if (is(0, 0)) send(i, [0, 1], editOf(i)); // sync steps 1 and 2
      if (is(8, 1)) rooms.saved.add(i);
      if (is(2, 1)) rooms.refusals.push(`${i}: ${message}`);
      if (message.includes(`text ${i}.`)) rooms.read.add(i);
    });
    for (let i = 0; i <= 5_000; ++i) {
      send(i, [2, 0], Buffer.from(token));
      send(i, [0, 0], Uint8Array.of(0));
    }
    await until('a refusal', () => rooms.refusals.length > 0);
    assert.match(rooms.refusals[0], /^5000: .*limits\.documents_per_connection is 5000/s);
    return rooms;
  }
  const { saved } = await openRooms(0, (i) => updateOf(docWith('text', `text ${i}.`)));
  await eventually('all are saved', () => assert.equal(saved.size, 5_000));
  await restart(second);
  const { read } = await openRooms(1, () => Uint8Array.of(0, 0));
  await eventually('all are read', () => assert.equal(read.size, 5_000));
});

it('a document within 1 % of 64 MiB opens at a node that has lost its disk; more is refused until content is deleted', async () => {
  const images = Array.from({ length: 8 }, () => noise(8 * MiB - 64 * KiB));
  for (const [i, image] of images.entries()) assert.match(await post(first, '/documents/album', updateOf(docWith(`${i}`, image))), /^201/);
  await restart(second, { losesDisk: true });
  const page = openPage('provider-4.8', second, 'album', { token, ws: DEFLATE });
  await until('all images arrive', () => page.values.size === images.length);
  for (const [i, image] of images.entries()) assert.equal(Buffer.compare(page.values.get(`${i}`), image), 0);
  page.write('a caption');
  await page.saved();
  const beyond = updateOf(docWith('beyond', noise(512 * KiB)));
  assert.match(await post(second, '/documents/album', beyond), /^413 .*limits\.document \(64MiB\)/);
  page.values.delete('0');
  await page.saved();
  assert.match(await post(second, '/documents/album', beyond), /^201/);
});

it('a document with 900,000 ranges opens after a restart, and each refusal names its limit', async () => {
  /** Deletes every other clock of one client. */
  const sieve = (ranges) => encoding.encode((update) => {
    putNumbers(update, 0, 1, 7, ranges);
    for (let i = 0; i < ranges; ++i) putNumbers(update, 2 * i, 1);
  });
  const doc = Object.assign(new Y.Doc(), { clientID: 7 });
  doc.getText('text').insert(0, 'ab'.repeat(1_000_001));
  for (const update of [updateOf(doc), sieve(899_998), updateOf(docWith('last', 1))])
    assert.match(await post(first, '/documents/sieve', update), /^201/);
  await restart(second);
  // Decoding the update costs less than applying it.
  const copy = await until('a complete copy', async () => {
    const answer = await fetch(`${second.http}/documents/sieve`, { headers: { authorization: `Bearer ${token}` } });
    const bytes = new Uint8Array(await answer.arrayBuffer());
    return answer.headers.get('inkmesh-complete') === 'true' && bytes;
  });
  assert.equal(Y.decodeUpdate(copy).ds.clients.get(7).length, 899_998);
  assert.match(await post(second, '/documents/sieve', copy), /^20[01]/, 'a returning client sends all deletions');
  for (const update of [updateOf(docWith('beyond', 1)), sieve(1_000_000)])
    assert.match(await post(second, '/documents/sieve', update), /^413 .*too many separate deletions.*900,000/);
  assert.match(await post(second, '/documents/sieve', sieve(1_000_001)), /^413 .*1,000,000/);
});

it('1,000,000 revocations hold after a restart and a lost disk; one more is refused, but a repeat is not', async () => {
  const revoke = (node, i) => post(node, '/revocations', JSON.stringify({ jti: `t${i}` }));
  const tokenOf = (i) => issuer.token({ '*': 'read' }, { jti: `t${i}` });
  await many(1_000_000, async (i) => assert.match(await revoke(cluster.nodes[i % 2], i), /^201/));
  await restart(first);
  await restart(second, { losesDisk: true });
  for (const node of [second, first]) {
    for (const i of [999_999, 999_998, 500_000, 1, 0]) assert.equal(await takes(node, tokenOf(i)), false, `${node.id} takes ${i}`);
    assert.match(await revoke(node, 1_000_000), /^429 .*1000000 users and ids have a revocation/);
    assert.equal(await takes(node, tokenOf(1_000_000)), true);
    assert.match(await revoke(node, 0), /^201/);
  }
});

it('10,000 connections of one address behind a proxy get a stroke from another node; one more is told the limit', async () => {
  cluster.settings.trusted_proxies = '[127.0.0.1]';
  await cluster.writeConfig();
  await reloadAll(cluster.nodes);
  const headers = { 'x-forwarded-for': '127.0.0.2' };
  let readers = 0;
  await many(10_000, async (i) => {
    const socket = await openSocket(first.ws, { headers, perMessageDeflate: false });
    socket.on('message', (bytes) => (readers += bytes.includes('"to all"') ? 1 : 0));
    socket.send(JSON.stringify({ type: 'hello', client: `c${i}`, token }));
    socket.send(JSON.stringify({ type: 'subscribe', id: 1, channel: 'stadium' }));
  });
  const [, refusal] = await once(new WebSocket(first.ws, { headers }), 'unexpected-response');
  assert.match(`${refusal.statusCode} ${await textOf(refusal)}`, /^429 .*limits\.connections_per_address/);
  assert.match(await post(second, '/channels/stadium/strokes', JSON.stringify({ client: 'ann', op: 1, data: 'to all' })), /^201/);
  await until('all have the stroke', () => readers === 10_000);

  cluster.settings.limits = { connections: 10_000 };
  await cluster.writeConfig();
  await reloadAll([first]);
  await until('other addresses are refused, too', async () => /limits\.connections /.test((await first.get('/channels')).text));
});
