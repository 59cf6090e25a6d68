// Text that a command quotes from a server, a file or an argument cannot control the terminal.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { serve } from './fixed_answer.mjs';

const RAW = 'é\u001b[2J\u009b\u202e!';
const ESCAPED = 'é\\u001b[2J\\u009b\\u202e!';

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
});
after(() => cluster?.stop());

async function assertEscapes(...words) {
  const { stdout, stderr } = await run(inkmesh, words, { cwd: cluster.folder });
  const output = stdout + stderr;
  assert.ok(output.includes(ESCAPED), JSON.stringify({ words, output }));
  assert.doesNotMatch(output, /(?!\n)[\p{Cc}\u202e]/u);
  return stdout;
}

it("a server's error", async (t) => {
  const url = await serve(t, 500, { code: 'internal', message: RAW });
  await assertEscapes('status', url);
  await assertEscapes('status', url, '--check');
  await assertEscapes('verify', url);
  await assertEscapes('list', await serve(t, 400, { code: 'bad_request', message: RAW }));
});

it("a node's status", async (t) => {
  const url = await serve(t, 200, { ...(await cluster.nodes[0].status()), version: RAW, problems: [RAW] });
  await assertEscapes('status', url);
  await assertEscapes('status', url, '--details');
  assert.equal(JSON.parse(await assertEscapes('status', url, '--json')).version, RAW);
});

it('a path in the report of a success', async () => {
  await assertEscapes('keygen', 'ws2', '--folder', await mkdtemp(path.join(cluster.folder, RAW)));
  await assertEscapes('check', await cluster.writeList(cluster.nodes, path.join(cluster.folder, `${RAW}.yaml`)));
});

it('a path in a warning', async () => {
  const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  await writeFile(path.join(cluster.folder, `${RAW}.key`), btoa(pem));
  await assertEscapes('token', '--key', `${RAW}.key`, '--channel', 'drawing_a=read');
});

it('a cluster file', async () => {
  cluster.settings.key_file = `"${ESCAPED}"`;
  await assertEscapes('check', await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'other.yaml')), '--node', 'ws1');
});

it('the names of files, rooms, commands and options', async () => {
  const { http } = cluster.nodes[0];
  await writeFile(path.join(cluster.folder, RAW), 'no drawing');
  await assertEscapes('import', http, 'drawing_a', RAW);
  await assertEscapes('export', http, `yjs/${RAW}`, '--output', 'room.yjs');
  await assertEscapes(RAW);
  await assertEscapes('status', http, `--${RAW}`);
});
