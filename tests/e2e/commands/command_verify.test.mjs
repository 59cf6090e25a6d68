// inkmesh verify and its HTTP calls, at nodes that want tokens.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { damage, textOfStoredSize } from '../support/store_files.mjs';
import { requireTokens } from '../support/tokens.mjs';

let cluster;
let issuer;
let adminPort;
before(async () => {
  [adminPort] = await freePorts(1);
  const prepare = async (created) => {
    await requireTokens(created);
    created.settings.auth.anonymous = '{"*": write}';
    created.nodes[0].settings.admin = `127.0.0.1:${adminPort}`;
  };
  cluster = await Cluster.start({ nodes: 2, prepare });
  ({ issuer } = cluster);
});
after(() => cluster?.stop());

const verify = (token, ...options) => run(inkmesh, ['verify', cluster.nodes[0].http, ...options], { env: { INKMESH_TOKEN: token } });
const ask = (method, target, rights) => fetch(`${cluster.nodes[0].http}${target}`, {
  method, headers: { connection: 'close', ...(rights && { authorization: `Bearer ${issuer.token(rights)}` }) },
});

async function publish(node, channel, op, data) {
  const request = { method: 'POST', body: JSON.stringify({ client: 'ann', op, data }), headers: { connection: 'close' } };
  return (await fetch(`${node.http}/channels/${channel}/strokes`, request)).status;
}

it('an administrator starts the check of the disk and sees its progress', async () => {
  const before = Date.now() * 1000;
  assert.equal((await ask('POST', '/verify')).status, 401);
  assert.equal((await ask('GET', '/verify', { '*': 'write' })).status, 403);
  const started = await ask('POST', '/verify', { '*': 'admin' });
  assert.equal(started.status, 202);
  const members = ['running', 'asked', 'began', 'checked_bytes', 'all_bytes', 'whole', 'damaged', 'repaired', 'waiting', 'lost', 'node'];
  assert.deepEqual(Object.keys(await started.json()), members);
  const ended = await until('the check has ended', async () => {
    const progress = await (await ask('GET', '/verify', { '*': 'admin' })).json();
    return progress.whole >= before && progress;
  });
  assert.deepEqual([ended.damaged, ended.repaired, ended.waiting, ended.lost], [0, 0, 0, 0]);
});

it('the address for operators has the check, too', async () => {
  const answer = await fetch(`http://127.0.0.1:${adminPort}/verify`, { headers: { connection: 'close' } });
  assert.equal(answer.status, 200);
  assert.equal(typeof (await answer.json()).running, 'boolean');
  assert.equal((await fetch(`http://127.0.0.1:${adminPort}/verify`, { method: 'POST' })).status, 202);
});

it('the command needs the right admin', async () => {
  const without = await verify('');
  assert.equal(without.code, 1);
  assert.match(without.stderr, /wants a valid token with the right admin: --token names it/);
  const writer = await verify(issuer.token({ '*': 'write' }));
  assert.equal(writer.code, 1);
  assert.match(writer.stderr, /it needs the right admin on \*/);
});

it('starts the check and leaves it to the node', async () => {
  const { code, stderr } = await verify(issuer.token({ '*': 'admin' }), '--no-wait');
  assert.equal(code, 0, stderr);
  assert.match(stderr, /the node checks its stored strokes/);
});

it('waits for the end of the check, and shows how far it is', async () => {
  const [node] = cluster.nodes;
  const data = textOfStoredSize(45_000);
  for (let op = 1; op <= 10; ++op) {
    assert.equal(await publish(node, 'checked', op, data), 201);
  }
  const { code, stderr } = await verify(issuer.token({ '*': 'admin' }));
  assert.equal(code, 0, stderr);
  assert.match(stderr, /everything on the node's disk is undamaged/);
});

it('tells of a damaged stroke, waits for the other node, and ends when that has repaired it', async () => {
  const [node, ...others] = cluster.nodes;
  assert.equal(await publish(node, 'damaged', 1, `marked ${'x'.repeat(3_000)}`), 201);
  await node.stop(); // then the stroke is in the file that is changed here
  node.start();
  await Promise.all(cluster.nodes.map((each) => each.ready()));
  for (const other of others) await other.stop();
  await damage(node, ['marked x'], ['data.mdb']);
  const token = issuer.token({ '*': 'admin' });
  const untilItWaits = async () => {
    const command = new Child(inkmesh, ['verify', node.http], { env: { INKMESH_TOKEN: token } });
    await until('it waits for the repair', () => command.stderr.includes('1 damaged stroke left to repair'));
    return command;
  };
  const left = await untilItWaits();
  assert.equal((await left.stop('SIGINT')).code, 1);
  assert.match(left.stderr, /stopped watching\. The check has ended, and the node continues with the repairs/);

  const found = await untilItWaits();
  for (const other of others) other.start();
  assert.equal((await found.exited).code, 0, found.stderr);
  assert.match(found.stderr, /returned 1 damaged record\. Everything is repaired, and nothing is lost/);
  assert.match((await verify(token)).stderr, /everything on the node's disk is undamaged/);
});
