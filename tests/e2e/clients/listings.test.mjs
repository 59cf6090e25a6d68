// The change feed, lists, connections and versions on real nodes, and who may ask for them.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import net from 'node:net';
import { after, before, describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { followFeed, getJson, listAll } from '../support/listings.mjs';
import { freePorts, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { completeHistory, deleteChannel, eventually } from '../support/waits.mjs';
import { docWith, postUpdate, updateOf } from '../support/yjs_documents.mjs';
import { HocuspocusPerson, Person } from '../support/yjs_people.mjs';

const PATHS = ['/changes', '/channels', '/documents', '/connections'];
const idOf = (channel) => createHash('sha256').update(channel).digest('hex').slice(0, 32);

/** The status of the answer to these exact bytes. */
function statusOf(port, bytes) {
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1', () => socket.write(bytes));
    socket.on('error', reject).once('data', (answer) => {
      socket.destroy();
      resolve(Number(answer.toString().split(' ')[1]));
    });
  });
}

describe('a cluster without auth', () => {
  let cluster, ws1, ws2, ws3, adminPort, author;

  before(async () => {
    cluster = await Cluster.create({ settings: { auth: 'none', trusted_proxies: '[127.0.0.1]' }, timerScale: 10 });
    [ws1, ws2, ws3] = cluster.nodes;
    [adminPort] = await freePorts(1);
    ws1.settings.admin = `127.0.0.1:${adminPort}`;
    await cluster.writeConfig();
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    author = new Client({ urls: [ws1.ws], name: 'author' });
  });
  after(() => cluster?.stop());

  it('has each acknowledged change in the feed of any node, with the version that a read returns', async () => {
    const channels = Array.from({ length: 30 }, (_, i) => `plan_${i}`);
    await Promise.all([...channels, 'other'].map((channel) => author.publish(channel, 1)));
    const first = await followFeed(ws2, {}, { prefix: 'plan_', limit: 9 });
    assert.deepEqual(new Set(first.changes.map(({ channel }) => channel)), new Set(channels));

    await author.publish('plan_7', 2);
    await deleteChannel(ws3, 'plan_8');
    const { changes } = await followFeed(ws3, first.cursor);
    await completeHistory(ws2, 'plan_7');
    const { version } = await ws2.page('plan_7');
    assert.ok(changes.some((entry) => entry.id === idOf('plan_7') && entry.version === version));
    assert.deepEqual(changes.find(({ deleted }) => deleted), { id: idOf('plan_8'), deleted: true });
    await eventually('the list has the others', async () => {
      const listed = await listAll(ws1, '/channels', { prefix: 'plan_', limit: 4 });
      assert.deepEqual(listed.map(({ channel }) => channel), channels.filter((name) => name !== 'plan_8').sort());
    });
  });

  it('lists documents by their rooms, whatever these are called', async () => {
    const rooms = ['team 7/план', 'team 7/"\\\n\u001b[2J<b>', 'team 8/a'];
    for (const room of [...rooms, 'x'.repeat(200)]) assert.equal((await postUpdate(ws1, room, updateOf(docWith('a', 'b')))).status, 201);
    const roomsIn = (entries) => new Set(entries.filter((entry) => 'room' in entry).map(({ room }) => room));
    assert.deepEqual(roomsIn(await listAll(ws2, '/documents', { limit: 1 })), new Set([...rooms, null]));
    assert.deepEqual(roomsIn(await listAll(ws2, '/documents', { prefix: 'team 7/' })), new Set(rooms.slice(0, 2)));
    assert.deepEqual(roomsIn((await followFeed(ws3, {}, { prefix: 'team 8' })).changes), new Set([rooms[2], null]));
  });

  it('answers 304 for a document that has not changed, at any node', async () => {
    const get = (node, tag) => until('a complete answer', async () => {
      const answer = await fetch(`${node.http}/documents/cached`, { headers: tag ? { 'if-none-match': tag } : {} });
      const bytes = (await answer.arrayBuffer()).byteLength;
      return (answer.status === 410 || answer.headers.get('inkmesh-complete') === 'true') && [answer.status, answer.headers.get('etag'), bytes > 0];
    });
    await postUpdate(ws1, 'cached', updateOf(docWith('a', 'b')));
    const [, tag] = await get(ws1);
    const [{ version }] = await listAll(ws1, '/documents', { prefix: 'cached' });
    assert.equal(tag, `W/"${version}"`);
    for (const node of cluster.nodes) assert.deepEqual(await get(node, `"0", ${tag}`), [304, tag, false]);
    await postUpdate(ws2, 'cached', updateOf(docWith('c', 'd')));
    const [status, newTag, hasBody] = await get(ws3, tag);
    assert.ok(status === 200 && hasBody && newTag !== tag);
    await deleteChannel(ws3, 'yjs:cached');
    assert.equal((await get(ws3, newTag))[0], 410);
  });

  it('lists the connections of all kinds of clients', async () => {
    const reader = new Client({ urls: [ws2.ws], name: 'reader' });
    for (let i = 0; i < 12; ++i) await reader.subscribe(`open_${i}`);
    const people = await Promise.all([new Person(cluster, 0, 'a room').synced(), new HocuspocusPerson(cluster, 2, 'a room').synced()]);
    await eventually('all nodes answer', async () => {
      const [{ open, ...connection }] = (await getJson(ws1, '/connections', { channel: 'open_9' })).connections;
      assert.deepEqual([connection, open.length], [{ node: 'ws2', client: 'reader', open_count: 12 }, 10]);
      const { connections } = await getJson(ws2, '/connections', { room: 'a room' });
      const rooms = [{ channel: 'yjs:a:20room', room: 'a room' }];
      assert.deepEqual(connections.map((one) => [one.node, one.open]), [['ws1', rooms], ['ws3', rooms]]);
      const { total, complete } = await getJson(ws3, '/connections');
      assert.deepEqual([total, complete], [4, true]);
    });
    for (const person of people) person.leave();
  });

  it('says what is wrong with a query', async () => {
    const cases = {
      '/changes?cursor=7': /cursor must be/,
      '/changes?cursor={"ws1~00000000":1,"ws1~00000001":1}': /cursor must be/,
      '/changes?since=7': /unknown parameter since.*cursor, prefix, limit/,
      '/changes?limit=0': /1 to 1000/,
      '/channels?prefix=plan_*': /without a \*/,
      '/channels?after=%00': /after must be/,
      '/documents?prefix=a&prefix=b': /prefix twice/,
      '/documents?prefix=%zz': /percent-encoding/,
      '/connections?channel=a&room=b': /not both/,
      '/connections?user=%0a': /control characters/,
    };
    for (const [target, message] of Object.entries(cases)) {
      const answer = await fetch(ws1.http + target);
      assert.equal(answer.status, 400, target);
      assert.match((await answer.json()).message, message, target);
    }
  });

  it('gives names only to its own machine and at the admin address, and never to other pages', async () => {
    const own = 'Host: localhost\r\n';
    const cases = [
      // Headers, and the status at the client address and at the admin address.
      [own, 200, 200],
      ['Host: [::1]:80\r\nSec-Fetch-Site: same-origin\r\n', 200, 200],
      [`${own}X-Forwarded-For: 127.0.0.1\r\n`, 403, 200],
      [`${own}Forwarded: for=192.0.2.1\r\n`, 403, 200],
      [`${own}Connection: upgrade\r\n`, 403, 200],
      ['Host: 192.0.2.1\r\n', 403, 200],
      ['Host: ws1:9000\r\n', 403, 200],
      ['Host: rebound.example.org\r\n', 403, 403],
      ['Host: localhost.example.org\r\n', 403, 403],
      [`${own}Origin: http://localhost:3000\r\n`, 403, 403],
      [`${own}Origin: null\r\n`, 403, 403],
      [`${own}Sec-Fetch-Site: cross-site\r\n`, 403, 403],
    ];
    for (const path of PATHS) {
      for (const [headers, ...expected] of cases) {
        const request = `GET ${path} HTTP/1.1\r\n${headers}\r\n`;
        assert.deepEqual([await statusOf(ws1.port, request), await statusOf(adminPort, request)], expected, request);
      }
      assert.equal(await statusOf(ws1.port, `GET ${path} HTTP/1.0\r\n${own}\r\n`), 403);
      for (const variant of [`${path}#a`, `${path}/`, `/${path}`, `http://localhost${path}`]) {
        assert.ok(await statusOf(ws1.port, `GET ${variant} HTTP/1.1\r\n${own}Via: 1.1 proxy\r\n\r\n`) >= 400, variant);
      }
    }
    // Version 2 of the PROXY protocol, for a client at 127.0.0.1.
    const proxied = Buffer.from('0d0a0d0a000d0a515549540a2111000c7f0000017f00000100010002', 'hex');
    assert.equal(await statusOf(ws1.port, Buffer.concat([proxied, Buffer.from(`GET /changes HTTP/1.1\r\n${own}\r\n`)])), 403);
  });

  it('keeps cursors over kills, and says when too many nodes are down', async () => {
    const { cursor } = await followFeed(ws1, {});
    await author.publish('before_the_kill', 1);
    await Promise.all([ws2.kill(), ws3.kill()]);
    assert.equal((await getJson(ws1, '/changes', { cursor })).complete, false);
    await ws1.kill();
    for (const node of cluster.nodes) node.start();
    const { changes, reset } = await followFeed(ws3, cursor);
    assert.ok(changes.some(({ channel }) => channel === 'before_the_kill'));
    assert.equal(reset, false);
  });
});

it('with auth, listings need admin on all channels, also on the same machine', async (t) => {
  const { cluster, issuer } = await startWithTokens('{"*": write}');
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const headersOf = (channels) => ({ authorization: `Bearer ${issuer.token(channels)}`, 'x-forwarded-for': '192.0.2.1' });
  for (const path of PATHS) {
    assert.equal((await fetch(node.http + path)).status, 401, path);
    for (const channels of [{ '*': 'write' }, { 'plan*': 'admin' }]) {
      assert.equal((await fetch(node.http + path, { headers: headersOf(channels) })).status, 403, path);
    }
    await until(`${path} answers`, async () => (await fetch(node.http + path, { headers: headersOf({ '*': 'admin' }) })).ok);
  }
  await new Person(cluster, 1, 'plan', { params: { token: issuer.token({}, { sub: 'Анна', rooms: { plan: 'write' } }) } }).synced();
  await eventually('the user is found', async () => {
    const answer = await fetch(`${node.http}/connections?user=${encodeURIComponent('Анна')}`, { headers: headersOf({ '*': 'admin' }) });
    assert.deepEqual((await answer.json()).connections.map(({ user, open }) => [user, open[0].room]), [['Анна', 'plan']]);
  });
});
