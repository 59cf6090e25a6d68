// Certificates that cannot work are refused at the start, by `inkmesh check` and on a reload.
import assert from 'node:assert/strict';
import { open, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import tls from 'node:tls';
import { afterEach, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { freePort, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

let cluster;
afterEach(() => cluster?.stop());

async function create() {
  cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1 } });
  const [node] = cluster.nodes;
  const admin = await freePort();
  node.settings.admin = `127.0.0.1:${admin}`;
  node.http = `http://127.0.0.1:${admin}`;
  const rsa = { certificate: path.join(cluster.folder, 'rsa.pem'), key: path.join(cluster.folder, 'rsa.key') };
  const made = await run('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=rsa',
    '-keyout', rsa.key, '-out', rsa.certificate]);
  assert.equal(made.code, 0, made.stderr);
  return { node, rsa, curve: await makeCertificate(cluster.folder) };
}

async function startWithCurve() {
  const { node, rsa, curve } = await create();
  cluster.settings.tls = curve;
  await cluster.writeConfig();
  node.start();
  await node.ready();
  return { node, rsa, curve };
}

const refusal = /tls\.key is not the private key of the first certificate in \S+rsa\.pem/;

it('a key of another kind prevents the start, and check names both files', async () => {
  const { node, rsa, curve } = await create();
  cluster.settings.tls = { certificate: rsa.certificate, key: curve.key };
  await cluster.writeConfig();
  const check = await run(inkmesh, ['check', cluster.configFile]);
  assert.notEqual(check.code, 0);
  assert.match(check.stdout + check.stderr, refusal);
  node.start();
  await until('the node ends', () => !node.running);
  assert.notEqual(node.child.exit.code, 0);
  assert.match(node.child.stderr, refusal);
});

it('after a reload with a wrong key the old certificate stays in use', async () => {
  const { node, rsa, curve } = await startWithCurve();
  const subject = () => new Promise((resolve, reject) => {
    const socket = tls.connect({ port: node.port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().subject.CN);
      socket.destroy();
    });
    socket.on('error', reject);
  });
  assert.equal(await subject(), 'tls');
  cluster.settings.tls = { certificate: rsa.certificate, key: curve.key };
  await cluster.writeConfig();
  process.kill(node.pid, 'SIGHUP');
  await until('the operator is told', async () => refusal.test(await readFile(node.logFile, 'utf8')));
  assert.equal(await subject(), 'tls');
  cluster.settings.tls = rsa;
  await cluster.writeConfig();
  process.kill(node.pid, 'SIGHUP');
  await until('the new certificate is in use', async () => await subject() === 'rsa');
});

it('a reload is repeated if the key of its certificate arrives right after the node has read the old one', async () => {
  const { node, rsa, curve } = await startWithCurve();
  // A named pipe tells the test when the node reads the key.
  const oldKey = await readFile(curve.key);
  assert.equal((await run('mkfifo', [`${curve.key}.pipe`])).code, 0);
  await rename(`${curve.key}.pipe`, curve.key);
  await rename(rsa.certificate, curve.certificate);
  process.kill(node.pid, 'SIGHUP');
  const pipe = await open(curve.key, 'w');
  await rename(rsa.key, curve.key);
  await pipe.writeFile(oldKey);
  await pipe.close();
  await until('the reload succeeds', async () => /were read again and are in use/.test(await readFile(node.logFile, 'utf8')));
});
