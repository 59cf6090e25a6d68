// The HTTP calls for operators: the check of the disk, and HEAD wherever there is GET.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { freePorts, until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';

let cluster;
let issuer;
let node;
let adminPort;

before(async () => {
  cluster = await Cluster.create({ nodes: 1 });
  issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{}' };
  [node] = cluster.nodes;
  [adminPort] = await freePorts(1);
  node.settings.admin = `127.0.0.1:${adminPort}`;
  await cluster.writeConfig();
  node.start();
  await node.ready();
});
after(() => cluster?.stop());

const ask = (method, target, rights, body) => fetch(`${node.http}${target}`, {
  method, body, headers: { connection: 'close', ...(rights && { authorization: `Bearer ${issuer.token(rights)}` }) },
});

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

it('HEAD has the headers of GET', async () => {
  const rights = { '*': 'admin' };
  const stroke = JSON.stringify({ client: 'c', op: 1, data: 'x'.repeat(1000) });
  assert.equal((await ask('POST', '/channels/a/strokes', rights, stroke)).status, 201);
  const { file } = await (await ask('POST', '/channels/a/files', rights, 'bytes')).json();
  for (const target of ['/', '/healthz', '/readyz', '/status', '/metrics', '/verify', '/channels/a/strokes', `/channels/a/files/${file}`]) {
    const [head, get] = [await ask('HEAD', target, rights), await ask('GET', target, rights)];
    assert.deepEqual([head.status, head.headers.get('content-type')], [get.status, get.headers.get('content-type')], target);
    assert.equal(await head.text(), '', target);
    if (target.startsWith('/channels')) assert.equal(head.headers.get('content-length'), get.headers.get('content-length'), target);
  }
});
