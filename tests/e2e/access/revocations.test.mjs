// POST /revocations and `inkmesh revoke` on three nodes: open connections, nodes that are down or cut off, and restarts.
import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import { Raw } from '../support/attack.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { ask, inSeconds, refuses, send, takes } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { logged, reloadAll } from '../support/waits.mjs';
import { LATEST, leave, openPage } from '../support/yjs_pages.mjs';
import { sayHello } from './scenarios.mjs';

let cluster;
let issuer;
let admin;
let ws1;
let ws2;
let ws3;

before(async () => {
  cluster = await Cluster.create({ relayed: true });
  [ws1, ws2, ws3] = cluster.nodes;
  issuer = await Issuer.create(cluster.folder);
  admin = issuer.token({ '*': 'admin' }, { sub: 'back end' });
  for (const node of cluster.nodes) {
    await appendFile(node.configFile, `auth: {keys: [${issuer.yaml}]}\n`);
    node.start(node === ws2 ? ['--threads', '2'] : []);
  }
  await Promise.all(cluster.nodes.map((node) => node.ready()));
});
after(() => cluster?.stop());

const tokenOf = (sub, claims) => issuer.token({ '*': 'write' }, { sub, ...claims });
const ofUser = (sub) => ({ sub, before: inSeconds(600) });
const status = async (node) => JSON.parse((await ask(node, '/status', admin)).text);

async function revoke(node, body) {
  const answer = await ask(node, '/revocations', admin, body);
  assert.equal(answer.status, 201, answer.text);
  return JSON.parse(answer.text);
}

async function connect(node, token) {
  const wire = await until(`${node.id} accepts clients`, () => sayHello(node, token));
  await wire.next('welcome');
  return wire;
}

it("one call ends a user's connections and documents at all nodes, and nobody else's", async () => {
  const token = tokenOf('eve');
  const wires = await Promise.all(cluster.nodes.map((node) => connect(node, token)));
  const other = await connect(ws2, tokenOf('ann'));
  const pages = LATEST.map((client) => openPage(client, ws2, 'plan', { token }));
  await Promise.all(pages.map((page) => page.saved()));
  assert.equal((await ask(ws1, '/revocations', token, ofUser('ann'))).status, 403);

  const answer = await revoke(ws1, ofUser('eve'));
  assert.equal(answer.sub, 'eve');
  assert.ok(answer.copies >= 2);
  assert.equal(await takes(ws1, token), false, 'in force here before the answer');
  for (const wire of wires) assert.deepEqual(await wire.closed, { code: 4401, reason: 'the token was revoked [token_revoked]' });
  await Promise.all(pages.map((page) => page.refused(/revoked/)));
  leave(...pages);
  await other.drained();
  for (const node of cluster.nodes) {
    assert.equal(await takes(node, token), false);
    assert.equal((await status(node)).revocations, 1);
  }
  assert.match((await ask(ws3, '/metrics', admin)).text, /^inkmesh_revocations 1$/m);
  await reloadAll([ws3]);
  assert.equal(await takes(ws3, token), false);
});

it('a request whose body arrives after the revocation is refused', async () => {
  const body = '{"client":"slow","op":1,"data":1}';
  const raw = await Raw.connect(ws1.port);
  await raw.write(`POST /channels/slow/strokes HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${tokenOf('slow')}\r\n` +
    `Expect: 100-continue\r\nContent-Length: ${body.length}\r\n\r\n`);
  assert.equal((await raw.httpHead()).status, 100);
  await revoke(ws1, ofUser('slow'));
  await raw.write(body);
  assert.equal((await raw.httpHead()).status, 401);
  raw.destroy();
});

it('each revocation is a line of the log, with its caller', async () => {
  for (let n = 0; n < 8; ++n) await revoke(ws1, { jti: `device${n}` });
  for (let n = 0; n < 8; ++n) await logged(ws1, new RegExp(`tokens were revoked jti=device${n} .*caller="back end"`));
});

it('the command ends all links of a drawing, and a link that is made afterwards works', async () => {
  const link = async (right) =>
    (await run(inkmesh, ['token', '--key', issuer.file, '--jti', 'links:7', '--channel', `drawing_7=${right}`])).stdout.trim();
  const links = [await link('read'), await link('write')];
  assert.equal(await takes(ws2, links[0]), true);
  const command = (...words) => run(inkmesh, ['revoke', ws2.http, '--token', admin, ...words]);
  const done = await command('--jti', 'links:7', '--until', '1h', '--json');
  const fresh = tokenOf('guest', { jti: 'links:7' });
  assert.equal(done.code, 0, done.stderr);
  assert.match(done.stderr, /^Warning: --until has no effect.*\n$/);
  assert.equal(JSON.parse(done.stdout).jti, 'links:7');
  for (const old of links) assert.equal(await takes(ws2, old), false);
  assert.equal(await takes(ws2, fresh), true);
  const { code, stderr } = await command('--user', 'Gus@example.org');
  assert.deepEqual({ code, stderr }, { code: 0, stderr: '' }, 'without single sign-on, there is no warning');
  assert.equal(await takes(ws2, tokenOf('GUS@example.org', { iat: 1 })), false);
  assert.equal((await command('--until', '1h')).code, 2);
  assert.match((await command('--user', 'hal', '--until', '2020-01-01', '--json')).stdout, /"until":"9999-/);
});

it('a node that is cut off takes no revocation, and applies those of the others when it is back', async () => {
  const wire = await connect(ws3, tokenOf('far'));
  for (const relay of cluster.between([ws3])) relay.cut();
  await until('ws3 is alone', async () => (await status(ws3)).peers.every((peer) => peer.state === 'down'));
  assert.equal((await send(ws3, '/revocations', admin, ofUser('ann'))).status, 503);
  await revoke(ws1, ofUser('far'));
  for (const relay of cluster.between([ws3])) relay.heal();
  assert.equal((await wire.closed).code, 4401);
  assert.equal(await takes(ws3, tokenOf('ann')), true);
});

it('a node that was down learns of a revocation, also with a new disk', async () => {
  await Promise.all([ws3.kill(), refuses(ws2, tokenOf('far'))]);
  await ws3.removeData();
  await revoke(ws1, ofUser('missed'));
  ws3.start();
  for (const sub of ['missed', 'eve']) await refuses(ws3, tokenOf(sub));
});

it('after a kill of all nodes, one that starts alone has the revocations', async () => {
  await revoke(ws1, ofUser('last'));
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  ws1.start();
  for (const sub of ['last', 'missed', 'eve']) assert.equal(await takes(ws1, tokenOf(sub)), false, sub);
  assert.equal(await takes(ws1, tokenOf('ann', { jti: 'device3' })), false);
  assert.equal(await takes(ws1, tokenOf('ann')), true);
});
