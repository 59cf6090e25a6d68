// Invitations, links and a proxy's user header on three real nodes. tests/services/tokens/sign_in_routes_test.cpp has the same with clocks that
// differ, news that comes late, and years that pass.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { seeded } from '../../../web/test/support/fake_room.mjs';
import { inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { refuses, takes } from '../support/revocations.mjs';
import { PROXY_PROOF, claimsOf, invite, makeLink, post, prefixOf, revokePerson, startWithSignIn } from '../support/sign_in.mjs';
import { Wire } from '../support/wire.mjs';
import { LATEST, leave, openPage } from '../support/yjs_pages.mjs';
import { sayHello } from './scenarios.mjs';

const SEEDS = Number(process.env.INKMESH_SEEDS ?? 2);
const RIGHTS = ['none', 'read', 'write', 'admin'];

let cluster;
let ws1;
let ws2;
let ws3;

before(async () => {
  cluster = await startWithSignIn({ nodes: 3, userHeader: 'X-User' });
  [ws1, ws2, ws3] = cluster.nodes;
});
after(() => cluster?.stop());

/** Unlike fetch(), this sends any header. */
async function request(node, method, target, { token, body, headers } = {}) {
  const all = { ...(token && { authorization: `Bearer ${token}` }), ...headers };
  const sent = http.request({ host: '127.0.0.1', port: node.port, method, path: target, headers: all, agent: false });
  const [answer] = await once(sent.end(body), 'response');
  return { status: answer.statusCode, headers: answer.headers, text: Buffer.concat(await answer.toArray()).toString() };
}

async function connect(node, token) {
  const wire = await sayHello(node, token);
  await wire.next('welcome');
  return wire;
}

it('a reset closes the connections of one link at all nodes, and of no other', async () => {
  const { token, prefix } = await invite(cluster, 'Ms Lee');
  const [channel, room] = [`drawing_${prefix}maths`, `${prefix}essay`];
  const [edit, view, ofText] = await Promise.all([
    makeLink(ws1, token, { channel, right: 'write' }), makeLink(ws2, token, { channel, right: 'read' }), makeLink(ws3, token, { room, right: 'write' }),
  ]);
  assert.doesNotMatch(JSON.stringify(claimsOf(edit)), /Lee/);
  const pupils = await Promise.all(cluster.nodes.map((node) => connect(node, edit)));
  const others = await Promise.all([view, token].map((each) => connect(ws3, each)));
  const writers = LATEST.map((client) => openPage(client, ws2, room, { token: ofText }));
  await Promise.all(writers.map((page) => page.saved()));

  const fresh = await makeLink(ws2, token, { channel, right: 'write', reset: true });
  for (const wire of pupils) assert.deepEqual(await wire.closed, { code: 4401, reason: 'the token was revoked [token_revoked]' });
  for (const wire of others) await wire.drained();
  for (const node of cluster.nodes) {
    const later = await makeLink(node, token, { channel, right: 'write' });
    assert.deepEqual(await Promise.all([edit, fresh, later, ofText].map((each) => takes(node, each))), [false, true, true, true]);
  }
  await makeLink(ws1, token, { room, right: 'write', reset: true });
  await Promise.all(writers.map((page) => page.refused(/revoked/)));
  leave(...writers);
  await Promise.all(others.map((wire) => wire.close()));
  assert.match(await ws2.log(), /a link was reset.*maths.*write.*Ms Lee/);
});

it('a guest cannot remove what the teacher draws after she has reset his link', async () => {
  const { token, prefix } = await invite(cluster, 'Ms Lee');
  const channel = `drawing_${prefix}history`;
  const draw = (op) => post(`${ws1.http}/channels/${channel}/strokes`, token, { client: 'teacher', op, data: op });
  const { origin } = await draw(1);
  const link = await makeLink(ws1, token, { channel, right: 'write' });
  const removes = { [origin]: [[2, 1_000]] };
  for (const node of [ws2, ws3]) await post(`${node.http}/channels/${channel}/strokes`, link, { client: node.id, op: 1, removes });
  await makeLink(ws1, token, { channel, right: 'write', reset: true });
  for (const op of [2, 3]) await draw(op);
  for (const node of cluster.nodes) {
    const read = async () => JSON.parse((await request(node, 'GET', `/channels/${channel}/strokes`, { token })).text);
    const { strokes } = await until('a complete history', async () => {
      const page = await read();
      return page.complete && page;
    });
    assert.deepEqual(strokes.flatMap(({ data }) => data ?? []), [1, 2, 3]);
    assert.deepEqual(strokes.filter(({ removes: named }) => named).map(({ removes: named }) => named[origin]), [undefined, undefined]);
  }
});

it('revoking a person ends her devices and links, also at a node that was down, and a new invitation has her boards', async () => {
  const first = await invite(cluster, 'bob');
  const channel = `drawing_${first.prefix}plan`;
  const renewed = (await post(`${ws2.http}/sign-in/renew`, first.token)).token;
  const link = await makeLink(ws3, renewed, { channel, right: 'read' });
  await ws3.kill();
  assert.match((await revokePerson(cluster, 'Bob')).stderr, /nobody named "Bob" has any boards/);
  assert.match((await revokePerson(cluster, 'bob')).stderr, /^Warning: with single sign-on, a browser signs in again .*\n$/);
  ws3.start();
  await ws3.ready();
  for (const node of cluster.nodes) for (const token of [first.token, renewed, link]) await refuses(node, token);

  const second = await invite(cluster, 'bob');
  assert.equal(second.prefix, first.prefix);
  assert.ok(await takes(ws3, await makeLink(ws1, second.token, { channel, right: 'read' })));
});

it('inkmesh invite asks about a name that is in use, also before her first board', async () => {
  const inviteAs = (name) => run(inkmesh, ['invite', name, '--config', cluster.configFile]);
  await invite(cluster, 'Mr Kim');
  const { token } = await post(`${ws1.http}/sign-in`, undefined, undefined, { ...PROXY_PROOF, 'x-user': 'Mr Roe' });
  await post(`${ws1.http}/channels/boards:${prefixOf(token).slice(0, -1)}/strokes`, token, { data: { kind: 'board' } });
  for (const name of ['Mr Kim', 'Mr Roe']) {
    const { code, stdout, stderr } = await inviteAs(name);
    assert.deepEqual([code, stdout], [2, ''], stderr);
    assert.match(stderr, /has been invited before, or has boards.*another name.*--yes/s);
  }
  assert.match((await inviteAs('Mr Kim (7b)')).stdout, /#sign-in=/);
});

it('with single sign-on, nobody gets a mail address as the user of a stroke, a signal or a presence', async () => {
  const { token } = await post(`${ws1.http}/sign-in`, undefined, undefined, { ...PROXY_PROOF, 'x-user': 'lee@staff.example.org' });
  const id = prefixOf(token).slice(0, -1);
  const channel = `drawing_${id}-plan`;
  const link = await makeLink(ws1, token, { channel, right: 'read' });
  const [lee, viewer] = [await connect(ws1, token), await connect(ws2, link)];
  await lee.ask({ type: 'subscribe', id: 1, channel });
  await viewer.ask({ type: 'subscribe', id: 1, channel });
  await viewer.next('live');
  await lee.ask({ type: 'publish', id: 2, op: 1, channel, data: 1 });
  assert.equal((await viewer.next('stroke')).user, id);
  lee.send({ type: 'signal', channel, data: 1 });
  assert.equal((await viewer.next('signal')).user, id);
  await until('she is present', async () => (await viewer.ask({ type: 'presence', id: ++ops, channel })).clients.some(({ user }) => user === id));
  for (const route of ['strokes', 'strokes?last=5&plain=1', 'events?once=1&wait=0']) {
    const { text } = await request(ws3, 'GET', `/channels/${channel}/${route}`, { token: link });
    assert.ok(text.includes(`"user":"${id}"`) && !text.includes('@'), text);
  }
  await post(`${ws1.http}/channels/boards:${id}/strokes`, token, { data: 1 });
  assert.match((await request(ws2, 'GET', `/channels/boards:${id}/strokes`, { token: cluster.adminToken })).text, /lee@staff/);
  await Promise.all([lee.close(), viewer.close()]);
});

it("a deletion by any route takes the title out of the owner's list and its history", async () => {
  const { token, prefix } = await invite(cluster, 'Ms Day');
  const list = `/channels/boards:${prefix.slice(0, -1)}/strokes`;
  for (const [kind, name] of [['pad', 'a'], ['text', 'b'], ['board', 'c'], ['board', 'kept']]) {
    const { origin, seq } = await post(ws1.http + list, token, { data: { kind, name: prefix + name, title: `Old ${name}` } });
    await post(ws2.http + list, token, { data: { kind, name: prefix + name, title: `New ${name}` }, removes: { [origin]: [[seq, seq]] } });
  }
  for (const target of [`/channels/drawing_${prefix}a`, `/documents/${prefix}b`])
    assert.equal((await request(ws3, 'DELETE', target, { token: cluster.adminToken })).status, 200);
  const admin = await connect(ws1, cluster.adminToken);
  const channel = `drawing_${prefix}c`;
  assert.deepEqual(await admin.ask({ type: 'delete', id: 1, channel }), { type: 'deleted', id: 1, channel });
  await admin.close();
  for (const node of cluster.nodes) {
    await until('only the titles of the other board are left', async () =>
      `${(await request(node, 'GET', `${list}?removed=1`, { token })).text.match(/(Old|New) \w+/g).sort()}` === 'New kept,Old kept');
  }
});

it('a title that outlives its deletion leaves the list after a restart', async (test) => {
  const alone = await startWithSignIn({ nodes: 1, timerScale: 100 });
  test.after(() => alone.stop());
  const [node] = alone.nodes;
  const { token, prefix } = await invite(alone, 'Ms Day');
  const list = `/channels/boards:${prefix.slice(0, -1)}/strokes`;
  for (const target of [`/channels/drawing_${prefix}a`, `/documents/${prefix}b`])
    assert.equal((await request(node, 'DELETE', target, { token })).status, 200);
  // The store then has what a crash before the cleaning leaves.
  for (const [kind, name] of [['pad', 'a'], ['text', 'b'], ['text', 'a']]) {
    const { origin, seq } = await post(node.http + list, token, { data: { kind, name: prefix + name, title: `Old ${kind}_${name}` } });
    await post(node.http + list, token, { data: { kind, name: prefix + name, title: `New ${kind}_${name}` }, removes: { [origin]: [[seq, seq]] } });
  }
  await node.kill();
  node.start();
  await node.ready();
  await until('only the titles of the other text are left', async () =>
    `${(await request(node, 'GET', `${list}?removed=1`, { token })).text.match(/(Old|New) \w+/g)?.sort()}` === 'New text_a,Old text_a');
});

it('only a writer of a channel can be a Socket.IO server there', async () => {
  const channels = { 'socket.io': 'read', own: 'write' };
  for (const sub of [null, 'eve']) {
    const wire = await Wire.open(ws1.ws);
    wire.send({ type: 'hello', client: 'socketio:abcdefgh.2', token: cluster.issuer.token(channels, { sub }) });
    const refused = await wire.ask({ type: 'subscribe', id: 1, channel: 'socket.io' });
    assert.match(`${refused.code}: ${refused.message}`, /^forbidden: .*Socket\.IO server, which needs the right write/);
    assert.equal((await wire.ask({ type: 'subscribe', id: 2, channel: 'own' })).type, 'subscribed');
    await wire.close();
  }
});

it('the user header counts only beside the proxy\'s secret, on one route, and for no page of another site', async () => {
  const headers = { ...PROXY_PROOF, 'x-user': 'eve' };
  const own = await request(ws1, 'POST', '/sign-in', { headers: { ...headers, origin: ws1.http, authorization: 'Bearer of-the-proxy' } });
  assert.deepEqual([own.status, own.headers['access-control-allow-origin'], own.headers['cache-control']], [201, undefined, 'no-store']);
  const { token } = JSON.parse(own.text);
  assert.equal(prefixOf(token), (await invite(cluster, 'eve')).prefix);
  assert.equal((await post(`${ws1.http}/sign-in/renew`, token)).status, 403);
  for (const [status, target, options] of [
    [403, '/sign-in', { headers: { 'X-User': 'eve' } }],
    [403, '/sign-in', { headers: { ...headers, 'x-inkmesh-proxy-secret': 'b8'.repeat(32) } }],
    [403, '/sign-in', { headers: { ...headers, origin: 'https://other.example.org' } }],
    [403, '/sign-in', { headers: { ...headers, origin: 'null' } }],
    [403, '/sign-in', { token }],
    [400, '/sign-in', { headers: { ...PROXY_PROOF, 'x-user': ['eve', 'bob'] } }],
    [400, '/%73ign-in', { headers }],
    [401, '/sign-in/', { headers }],
    [401, '/sign-in/renew', { headers }],
    [401, '/links', { headers, body: JSON.stringify({ channel: `drawing_${prefixOf(token)}a`, right: 'read' }) }],
  ]) {
    const answer = await request(ws1, 'POST', target, options);
    assert.equal(answer.status, status, `${target} ${JSON.stringify(options)}: ${answer.text}`);
  }
  const back = await request(ws1, 'GET', '/sign-in', { headers });
  assert.deepEqual([back.status, back.headers.location, back.text], [302, 'boards#signed-in', '']);
});

it('only the bare address leads to the start page', async () => {
  assert.equal((await request(ws1, 'GET', '/')).headers.location, 'boards?door=1');
  for (const target of ['/?board=demo', '/boards', '/pad']) assert.equal((await request(ws1, 'GET', target)).status, 200, target);
});

it('inkmesh invite says what is wrong', async () => {
  const file = path.join(cluster.folder, 'other.yaml');
  const text = await readFile(cluster.configFile, 'utf8');
  for (const [name, edited, code, message] of [
    ['ann ', text, 2, /remove the spaces/],
    ['a\nb', text, 2, /without control characters/],
    ['', text, 2, /NAME/],
    ['ann', text.replace(/,? *sign_in: \{.*?\}/, ''), 2, /has no auth\.sign_in\. Add/],
    ['ann', text.replace('key: k1', 'key: k2'), 2, /other\.yaml:\d+: auth\.sign_in\.key: expected the id of a key/],
  ]) {
    await writeFile(file, edited);
    const result = await run(inkmesh, ['invite', name, '--config', file]);
    assert.deepEqual([result.code, result.stdout], [code, ''], result.stderr);
    assert.match(result.stderr, message);
  }
});

const FILE = Buffer.from('picture');
const UPDATE = Buffer.from(Y.encodeStateAsUpdate(new Y.Doc()));
let ops = 0;
const stroke = () => JSON.stringify({ client: 'test', op: ++ops, data: 1 });

/** Calls as [needed right, method, path, body]. None of them deletes anything: a deletion with a filter gets 400 if it is allowed. */
function callsAt({ channel, room }) {
  if (room) return [['read', 'GET', `/documents/${room}`], ['write', 'POST', `/documents/${room}`, UPDATE], ['admin', 'DELETE', `/documents/${room}?before=1`]];
  const base = `/channels/${channel}`;
  return [
    ['read', 'GET', `${base}/strokes`], ['read', 'GET', `${base}/files/${createHash('sha256').update(FILE).digest('hex')}`],
    ['write', 'POST', `${base}/strokes`, stroke()], ['write', 'POST', `${base}/files`, FILE], ['admin', 'DELETE', `${base}?before=1`],
  ];
}
const OF_OPERATORS = ['GET /channels', 'GET /documents', 'GET /connections', 'GET /changes', 'GET /metrics', 'GET /verify', 'POST /revocations', 'POST /backup'];

for (let seed = 1; seed <= SEEDS; ++seed) {
  it(`no token or header gives more than it should, seed ${seed}`, async () => {
    const random = seeded(seed);
    const pick = (list) => list[Math.floor(random() * list.length)];
    const users = ['ann', 'bob'].map((name) => `${name}${seed}`);
    const invitations = await Promise.all(users.map((user) => invite(cluster, user)));
    const places = invitations.flatMap(({ prefix }, i) =>
      [{ channel: `drawing_${prefix}a` }, { channel: `drawing_${prefix}ab` }, { channel: `drawing_u::${prefix}a` }, { room: `${prefix}a` }]
        .map((asked) => ({ asked, owner: users[i] })));
    places.push({ asked: { channel: 'drawing_demo' } }, { asked: { room: 'demo' } });
    /** {token, user, place, right, isEnded}. Without `place` it is personal. */
    const held = [{ user: 'nobody' }, ...invitations.map(({ token }, i) => ({ token, user: users[i] }))];
    const rightOf = (one, place) => (one.isEnded ? 'none' : one.place ? (one.place === place && one.right) || 'none' : place.owner === one.user ? 'admin' : 'none');
    const end = async (ended) => {
      for (const one of ended) one.isEnded = true;
      for (const node of cluster.nodes) for (const { token } of ended) await refuses(node, token);
    };

    for (let step = 0; step < 120; ++step) {
      const [node, one, headers] = [pick(cluster.nodes), pick(held), { ...PROXY_PROOF, 'x-user': pick(users) }];
      const place = one.place && random() < 0.5 ? one.place : pick(places);
      const has = (right) => RIGHTS.indexOf(rightOf(one, place)) >= RIGHTS.indexOf(right);
      const about = `step ${step}: ${JSON.stringify({ ...one, token: undefined })} at ${JSON.stringify(place)}`;
      const choice = random();
      if (choice < 0.35) {
        const [right, reset] = [pick(['read', 'write']), random() < 0.3];
        const { status, token } = await post(`${node.http}/links`, one.token, { ...place.asked, right, reset }, headers);
        assert.equal(status, has('admin') ? 201 : one.isEnded || !one.token ? 401 : 403, about);
        if (token && reset) await end(held.filter((other) => other.place === place && other.right === right));
        // Until the other nodes know of a reset, they would make links that it ends.
        if (token && reset) for (const other of cluster.nodes) await until('the reset is known', async () => claimsOf(await makeLink(other, one.token, { ...place.asked, right })).iat >= claimsOf(token).iat);
        if (token) held.push({ token, user: one.user, place, right });
      } else if (choice < 0.42) {
        const { status, token } = await post(`${node.http}/sign-in/renew`, one.token, undefined, headers);
        assert.equal(status, one.isEnded || !one.token ? 401 : one.place || one.byProxy ? 403 : 201, about);
        if (token) held.push({ ...one, token });
      } else if (choice < 0.48) {
        const { token } = await post(`${node.http}/sign-in`, one.token, undefined, headers);
        held.push({ token, user: headers['x-user'], byProxy: true });
      } else if (choice < 0.5) {
        const user = pick(users);
        await revokePerson(cluster, user, node);
        await end(held.filter((other) => other.user === user));
      } else if (choice < 0.58) {
        const [method, target] = pick(OF_OPERATORS).split(' ');
        assert.ok([401, 403].includes((await request(node, method, target, { token: one.token, headers })).status), `${target}, ${about}`);
      } else if (choice < 0.7 && place.asked.channel && one.token && !one.isEnded) {
        const wire = await Wire.open(node.ws, { headers });
        wire.send({ type: 'hello', client: 'tab', token: one.token });
        const opened = await wire.ask({ type: 'subscribe', id: 1, ...place.asked });
        const published = await wire.ask({ type: 'publish', id: 2, op: ++ops, data: 1, ...place.asked });
        assert.deepEqual([opened.code, published.code], [has('read') ? undefined : 'forbidden', has('write') ? undefined : 'forbidden'], about);
        await wire.close();
      } else {
        const [needed, method, target, body] = pick(callsAt(place.asked));
        const { status } = await request(node, method, target, { token: one.token, body, headers });
        assert.equal([401, 403].includes(status), !has(needed), `${method} ${target} answers ${status}, ${about}`);
      }
    }
  });
}
