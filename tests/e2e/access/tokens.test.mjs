// Clients with tokens: what they may do, how a token is renewed, expires and is revoked, and what an operator reloads.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { freePorts, run, until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';
import { expireTogether, reload, sayHello } from './scenarios.mjs';

let cluster;
let node;
let issuer;

before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"demo_*": read}' };
  const ports = await freePorts(2);
  cluster.nodes.forEach((each, i) => {
    each.adminPort = ports[i];
    each.settings.admin = `127.0.0.1:${ports[i]}`;
  });
  await cluster.writeConfig();
  for (const each of cluster.nodes) each.start();
  [node] = cluster.nodes;
  await Promise.all(cluster.nodes.map((each) => each.ready()));
  await until('the nodes see each other', async () => (await admin('/status')).json.peers.every((peer) => peer.state === 'up'));
});
after(() => cluster?.stop());

async function request(path, { token, port = node.port, ...options } = {}) {
  const headers = { connection: 'close', ...(token && { authorization: `Bearer ${token}` }) };
  const answer = await fetch(`http://127.0.0.1:${port}${path}`, { ...options, headers });
  const text = await answer.text();
  let json;
  try {
    json = JSON.parse(text);
  } catch {
    // /metrics is no JSON.
  }
  return { status: answer.status, headers: answer.headers, text, json };
}
const admin = (path) => request(path, { port: node.adminPort });

const connect = (token) => sayHello(node, token);

it('a token gives rights on channels, and strokes name its user', async () => {
  const author = await connect(issuer.token({ drawing_1: 'write' }, { name: 'Ann "A"', color: '#e5383b' }));
  const welcome = await author.next('welcome');
  assert.match(welcome.client, /^tab.{12}$/);
  assert.ok(welcome.token_expires_in_s > 3000 && welcome.token_expires_in_s <= 3600);
  const reader = await Wire.open(cluster.nodes[1].ws);
  reader.send({ type: 'hello', client: 'tab', token: issuer.token({ 'drawing_*': 'read' }, { sub: 'bob' }) });
  assert.notEqual((await reader.next('welcome')).client, welcome.client);
  await reader.ask({ type: 'subscribe', id: 1, channel: 'drawing_1' });
  await author.ask({ type: 'subscribe', id: 1, channel: 'drawing_1' });
  assert.equal((await author.ask({ type: 'publish', id: 2, channel: 'drawing_1', op: 1, data: 1 })).type, 'ack');
  const [stroke] = await reader.strokes('drawing_1', 1);
  assert.equal(stroke.user, 'ann');
  assert.equal(stroke.client, welcome.client);
  // A signal is lost if the nodes are not linked at that moment.
  const signal = await until('a signal arrives', () => {
    author.send({ type: 'signal', channel: 'drawing_1', data: 'here' });
    return reader.received.find(({ type }) => type === 'signal');
  });
  assert.equal(signal.user, 'ann');
  await until('both are present', async () => {
    const { clients } = await reader.ask({ type: 'presence', id: 3, channel: 'drawing_1' });
    const ann = clients.find((each) => each.user === 'ann');
    return clients.length === 2 && ann?.name === 'Ann "A"' && ann.color === '#e5383b';
  });
  for (const [asked, text] of [
    [{ type: 'publish', id: 4, channel: 'drawing_1', op: 1, data: 1 }, /may not write drawing_1 with this token/],
    [{ type: 'subscribe', id: 5, channel: 'other' }, /may not read other with this token/],
  ]) {
    const refused = await reader.ask(asked);
    assert.equal(refused.code, 'forbidden');
    assert.match(refused.message, text);
  }
  await Promise.all([author.close(), reader.close()]);
});

it('clients without a valid token are closed with 4401 and the reason', async () => {
  const forged = `${issuer.token({ '*': 'admin' }).slice(0, -4)}AAAA`;
  for (const [token, reason, problem = 'token_invalid'] of [
    [issuer.token({ a: 'read' }, { ttl: -61 }), 'the token has expired', 'token_expired'],
    [issuer.token({ a: 'read' }, { aud: 'other' }), 'the token\'s audience (aud) is not "inkmesh"'],
    [forged, 'the token\'s signature does not fit the node\'s key'],
    ['hello', 'this is no JSON Web Token'],
  ]) {
    const wire = await connect(token);
    const error = await wire.next('error');
    assert.deepEqual([error.code, error.message, error.problem], ['unauthorized', reason, problem]);
    assert.deepEqual(await wire.closed, { code: 4401, reason: `${reason} [${problem}]` });
  }
  const anonymous = await connect();
  assert.equal((await anonymous.next('welcome')).token_expires_in_s, undefined);
  assert.equal((await anonymous.ask({ type: 'subscribe', id: 1, channel: 'demo_1' })).type, 'subscribed');
  const denied = await anonymous.ask({ type: 'subscribe', id: 2, channel: 'drawing_1' });
  assert.deepEqual([denied.code, denied.problem], ['forbidden', 'right_needs_token']);
  await anonymous.close();
});

it('a new token changes the rights of an open connection', async () => {
  const wire = await connect(issuer.token({ drawing_2: 'write', drawing_3: 'read' }));
  await wire.next('welcome');
  for (const channel of ['drawing_2', 'drawing_3']) await wire.ask({ type: 'subscribe', id: 1, channel });
  const renewed = await wire.ask({ type: 'token', id: 7, token: issuer.token({ drawing_2: 'read' }, { ttl: 60 }) });
  assert.ok(renewed.type === 'token' && renewed.token_expires_in_s <= 60);
  const ended = await wire.next('error');
  assert.deepEqual([ended.code, ended.channel], ['forbidden', 'drawing_3']);
  assert.equal((await wire.ask({ type: 'publish', id: 8, channel: 'drawing_2', op: 1, data: 1 })).code, 'forbidden');
  const other = await wire.ask({ type: 'token', id: 9, token: issuer.token({ drawing_2: 'write' }, { sub: 'bob' }) });
  assert.deepEqual([other.type, other.code], ['error', 'unauthorized']);
  assert.equal((await wire.ask({ type: 'unsubscribe', id: 10, channel: 'drawing_2' })).type, 'unsubscribed');
  await wire.close();
});

it('clients whose tokens expire in the same second are closed, and others draw on', () => expireTogether(node, issuer, 50));

it('HTTP takes the same tokens', async () => {
  const strokes = '/channels/drawing_5/strokes';
  const post = (token) => request(strokes, { token, method: 'POST', body: JSON.stringify({ client: 'bot', op: 1, data: 1 }) });
  assert.equal((await post()).status, 401);
  assert.equal((await post()).headers.get('www-authenticate'), 'Bearer');
  assert.equal((await post(issuer.token({ drawing_5: 'read' }))).status, 403);
  assert.equal((await post('x')).status, 401);
  assert.equal((await post(issuer.token({ drawing_5: 'write' }))).status, 201);
  const page = await request(strokes, { token: issuer.token({ 'drawing_*': 'read' }) });
  assert.equal(page.json.strokes[0].user, 'ann');
  assert.match(page.json.strokes[0].client, /^bot.{12}$/);
});

it('only administrators see the status and the metrics', async () => {
  assert.deepEqual(Object.keys((await request('/status')).json).sort(), ['cluster_id', 'epoch', 'node', 'nodes']);
  assert.equal((await request('/metrics')).status, 401);
  assert.equal((await request('/metrics', { token: issuer.token({ '*': 'write' }) })).status, 403);
  const token = issuer.token({ '*': 'admin' });
  assert.equal((await request('/metrics', { token })).status, 200);
  assert.equal((await request('/status', { token })).json.ready, true);
  for (const path of ['/healthz', '/readyz']) assert.equal((await request(path)).status, 200);
  for (const path of ['/metrics', '/status', '/healthz', '/readyz']) assert.equal((await admin(path)).status, 200, path);
  assert.equal((await admin('/channels/drawing_5/strokes')).status, 404);
  await assert.rejects(Wire.open(`ws://127.0.0.1:${node.adminPort}/ws`));
  const page = { headers: { origin: 'http://evil.example' } };
  assert.equal((await fetch(`http://127.0.0.1:${node.adminPort}/status`, page)).status, 403, 'a page in an operator\'s browser');
});

it('SIGHUP takes rights away from clients without a token', async () => {
  const guest = await connect();
  await guest.next('welcome');
  assert.equal((await guest.ask({ type: 'subscribe', id: 1, channel: 'demo_1' })).type, 'subscribed');
  const before = cluster.settings.auth.anonymous;
  cluster.settings.auth.anonymous = '{"other_*": read}';
  await cluster.writeConfig();
  await reload(node);
  const ended = await guest.next('error');
  assert.deepEqual([ended.code, ended.channel], ['forbidden', 'demo_1']);
  assert.equal((await guest.ask({ type: 'subscribe', id: 2, channel: 'demo_2' })).code, 'forbidden');
  cluster.settings.auth.anonymous = before;
  await cluster.writeConfig();
  await reload(node);
  await guest.close();
});

it('SIGHUP revokes tokens, and a broken file changes nothing', async () => {
  const revoked = await connect(issuer.token({ a: 'read' }, { sub: 'eve' }));
  const other = await connect(issuer.token({ a: 'read' }, { sub: 'ann' }));
  await Promise.all([revoked.next('welcome'), other.next('welcome')]);
  cluster.settings.auth.revoked = '[{sub: eve}]';
  cluster.settings.storage.commit_interval_ms = 7;
  await cluster.writeConfig();
  process.kill(node.pid, 'SIGHUP');
  assert.deepEqual(await revoked.closed, { code: 4401, reason: 'the token was revoked [token_revoked]' });
  await until('the log names the changes', async () => {
    const log = await node.log();
    assert.match(log, /were read again.*changed_settings="?auth\.revoked/);
    return /take effect only when the node is restarted.*commit_interval_ms/.test(log);
  });
  delete cluster.settings.storage.commit_interval_ms;

  await writeFile(cluster.configFile, 'nodes: [}');
  process.kill(node.pid, 'SIGHUP');
  await until('the mistake is in the log', async () => /nothing has changed.*cluster\.yaml:1/.test(await node.log()));
  assert.equal((await other.ask({ type: 'subscribe', id: 1, channel: 'a' })).type, 'subscribed');
  await cluster.writeConfig();
  await other.close();
});

it('the command line copies a drawing with a token, and says which right is missing', async () => {
  const author = await connect(issuer.token({ drawing_2: 'write' }));
  await author.next('welcome');
  for (const op of [1, 2, 3]) await author.ask({ type: 'publish', id: op, channel: 'drawing_2', op, data: op });
  await author.close();
  const file = path.join(cluster.folder, 'drawing_2.jsonl');
  const tool = (token, ...args) => run(inkmesh, args, { env: { INKMESH_TOKEN: token } });
  const exported = await tool(issuer.token({ drawing_2: 'read' }), 'export', node.http, 'drawing_2', '-o', file);
  assert.equal(exported.code, 0, exported.stderr);
  const refused = await tool(issuer.token({ copy_2: 'read' }), 'import', node.http, 'copy_2', file);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /forbidden: .*may not write copy_2/);
  const writer = issuer.token({ copy_2: 'write' }, { sub: 'bob' });
  for (const added of [3, 0]) {
    const imported = await tool(writer, 'import', node.http, 'copy_2', file);
    assert.equal(imported.code, 0, imported.stderr);
    assert.match(imported.stderr, new RegExp(`added ${added} strokes`));
  }
});
