// Changed files of a running node: what a reload applies, and what becomes of mistakes.
import assert from 'node:assert/strict';
import { copyFile, open, writeFile } from 'node:fs/promises';
import path from 'node:path';
import tls from 'node:tls';
import { after, before, it } from 'node:test';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

let cluster;
let node;
let files;

before(async () => {
  cluster = await Cluster.create({ nodes: 1 });
  [node] = cluster.nodes;
  files = await makeCertificate(cluster.folder);
  const [port] = await freePorts(1);
  node.settings.admin = `127.0.0.1:${port}`;
  node.http = `http://127.0.0.1:${port}`;
  cluster.settings.tls = files;
  await cluster.writeConfig();
  node.start();
  await cluster.ready();
});
after(() => cluster?.stop());

const reload = () => process.kill(node.pid, 'SIGHUP');
const failed = async () => (await node.metrics()).find(({ name }) => name === 'inkmesh_reload_failed').value;
const subject = () => new Promise((resolve, reject) => {
  const socket = tls.connect({ port: node.port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
    resolve(socket.getPeerCertificate().subject.CN);
    socket.destroy();
  });
  socket.on('error', reject);
});

it('a reload before the node has read its file does not end it', async () => {
  // The file is a pipe: the node waits in the middle of its start until somebody writes to it.
  const [client, gossip, mesh] = await freePorts(3);
  const pipe = path.join(cluster.folder, 'pipe.yaml');
  await run('mkfifo', [pipe]);
  const text = `nodes: [{id: ws9, client: "127.0.0.1:${client}", gossip: "127.0.0.1:${gossip}", mesh: "127.0.0.1:${mesh}",
    key: ${cluster.keyOf('ws9')}}]\nkey_file: ${cluster.settings.key_file}\n`;
  const child = new Child(inkmesh, ['node', '--config', pipe, '--node', 'ws9'], { cwd: cluster.folder, dieWithParent: false });
  try {
    const file = await open(pipe, 'w'); // returns when the node has opened it, too
    process.kill(child.pid, 'SIGHUP');
    await file.writeFile(text);
    await file.close();
    await until('the node has started', () => child.stderr.includes('node started'));
    await writeFile(pipe, text); // the reload reads the file as well
    await until('the files were read again', () => child.stderr.includes('were read again and are in use'));
    assert.equal((await httpGet(`http://127.0.0.1:${client}/healthz`)).status, 200);
  } finally {
    await child.stop();
  }
});

it('a mistake in the file is a problem until a reload succeeds', async () => {
  assert.equal(await failed(), 0);
  cluster.settings.origins = '["https://app.example.org/"]';
  await cluster.writeConfig();
  reload();
  await until('the metric says so', async () => await failed() === 1);
  const status = await node.status();
  assert.match(status.problems.join('\n'), /ws1 could not apply the changed settings.*cluster\.yaml:\d+: origins\[0\]: expected an origin/);
  assert.match(status.reload_failure, /origins\[0\]/);
  assert.match((await run(inkmesh, ['status', node.http])).stdout, /continues with the old ones/);

  cluster.settings.origins = '["https://app.example.org", capacitor://localhost, null]';
  cluster.settings.storage.commit_interval_ms = 7;
  await cluster.writeConfig();
  reload();
  await until('the reload has succeeded', async () => await failed() === 0);
  const after = await node.status();
  assert.doesNotMatch(after.problems.join('\n'), /could not apply/);
  assert.equal(after.reload_failure, '');
  assert.deepEqual(after.needs_restart, ['storage.commit_interval_ms']);
  delete cluster.settings.storage.commit_interval_ms;
});

it('a mistake in the cluster file does not keep a renewed certificate away', async () => {
  assert.equal(await subject(), 'tls');
  await writeFile(cluster.configFile, 'nodes: [}');
  const renewed = await makeCertificate(cluster.folder, 'renewed');
  await copyFile(renewed.key, files.key);
  await copyFile(renewed.certificate, files.certificate);
  reload();
  await until('the new certificate is shown', async () => await subject() === 'renewed');
  await until('the reload has failed', async () => await failed() === 1);
  await cluster.writeConfig();
  reload();
  await until('the reload has succeeded', async () => await failed() === 0);
});

it('a reload that failed because of a key is made up for when the right pair is there', async () => {
  const logged = node.child.stderr.length;
  const logs = (pattern) => until(`${pattern} in the log`, () => pattern.test(node.child.stderr.slice(logged)));
  cluster.settings.origins = '["https://other.example.org"]';
  await cluster.writeConfig();
  await copyFile((await makeCertificate(cluster.folder, 'wrong')).key, files.key);
  reload();
  await until('the reload has failed', async () => await failed() === 1);
  await logs(/the files were not read again/);
  await logs(/the changed certificate cannot be used/);
  assert.match((await node.status()).problems.join('\n'), /is not the private key of the first certificate/);
  const right = await makeCertificate(cluster.folder, 'right');
  await copyFile(right.key, files.key);
  await copyFile(right.certificate, files.certificate);
  await until('the problem has ended', async () => await failed() === 0);
  await until('the new certificate is shown', async () => await subject() === 'right');
  assert.doesNotMatch((await node.status()).problems.join('\n'), /could not apply/);
  await logs(/changed_settings=origins/); // the rest of the reload took place, too
});

it('log_format is applied', async () => {
  const logged = node.child.stderr.length;
  cluster.settings.log_format = 'json';
  await cluster.writeConfig();
  reload();
  const line = await until('the reload is logged in JSON', () => node.child.stderr.slice(logged).split('\n')
    .filter((text) => text.startsWith('{')).map((text) => JSON.parse(text)).find((each) => 'changed_settings' in each));
  assert.deepEqual(Object.keys(line).slice(0, 4), ['ts', 'level', 'node', 'msg']);
  assert.match(line.ts, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
  assert.deepEqual([line.level, line.node, line.changed_settings], ['info', 'ws1', 'log_format']);
});
