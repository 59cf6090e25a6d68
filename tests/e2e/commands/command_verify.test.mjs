// inkmesh verify and its HTTP calls, and commands without a URL and a token, at nodes that want tokens.
import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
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

it('beside the folder of `inkmesh init`, commands need neither a URL nor a token', async () => {
  const cwd = path.join(cluster.folder, 'laptop');
  const folder = path.join(cwd, 'renamed');
  await mkdir(folder, { recursive: true });
  const file = await readFile(cluster.configFile, 'utf8');
  const [, secret] = /secret_file: *"?([^\s",}]+)/.exec(file);
  const ownSecret = path.join(folder, path.basename(secret));
  await copyFile(secret, ownSecret);
  await writeFile(path.join(folder, 'cluster.yaml'), file.replace(secret, `/missing/${path.basename(secret)}`));
  await writeFile(path.join(folder, 'versions'), '');
  await writeFile(path.join(cwd, 'strokes'), '{"n":1}\n');
  async function command(words, code = 0) {
    const answer = await run(inkmesh, words.split(' '), { cwd });
    assert.equal(answer.code, code, `${words}: ${answer.stderr}`);
    return answer.stdout + answer.stderr;
  }
  assert.match(await command('status'), /2 of 2 nodes answered/);
  assert.match(await command('draw own:1 strokes'), /^Cluster: http:\/\/127\.0\.0\.1:\d+, from .*renamed$/m);
  await command('export own:1 --output copy');
  await command('import own_copy copy');
  assert.match(await command('tail --once own_copy'), /"n":1/);
  assert.match(await command('list renamed --prefix own_'), /own_copy/);
  assert.match(await command(`list ${cluster.nodes[1].http} --prefix own_`), /own_copy/);
  assert.match(await command('delete own_copy --yes'), /^Cluster: [^]*deleted own_copy/);
  assert.match(await command('verify --no-wait'), /checking ws1[^]*checking ws2/);
  assert.match(await command('give-up ws9 --yes', 1), /does not wait for ws9/);
  await command('backup ../saved');

  assert.match(await command('list --token wrong', 1), /valid token/);
  assert.match(await command(`list http://localhost:${cluster.nodes[1].port}`, 1), /token/);
  assert.match(await command('delete  own:1 --yes', 2), /URL: the value is empty/);
  assert.match(await command('delete https://other.example/?board=own --yes', 2), /CHANNEL is required/);
  assert.match(await command('backup renamed', 2), /found the folder of inkmesh init/);

  await rm(ownSecret);
  assert.match(await command('status'), /2 of 2 nodes answered/, 'an admin address needs no token');
  assert.match(await command('list', 1), /has no secret with which to sign/);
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
