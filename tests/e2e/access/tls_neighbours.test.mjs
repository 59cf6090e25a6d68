// Clients with TLS: tokens that are signed with RSA, records in pieces, and small fragments.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash, createSign, generateKeyPairSync, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { freePort, sleep } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';
import { secureRequest, uploadSlowly } from './scenarios.mjs';

let cluster;
let node;
let ca;
const signers = [];

before(async () => {
  cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1 } });
  const files = await makeCertificate(cluster.folder);
  ca = await readFile(files.certificate);
  cluster.settings.tls = files;
  const keys = [];
  for (const id of ['k1', 'k2', 'unlisted']) {
    const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
    signers.push(pair.privateKey);
    const file = path.join(cluster.folder, `${id}.pem`);
    await writeFile(file, pair.publicKey.export({ type: 'spki', format: 'pem' }));
    if (id !== 'unlisted') keys.push(`{id: ${id}, algorithm: RS256, public_key_file: "${file}"}`);
  }
  cluster.settings.auth = { keys: `[${keys}]`, anonymous: '{"*": write}' };
  [node] = cluster.nodes;
  const admin = await freePort();
  node.settings.admin = `127.0.0.1:${admin}`;
  node.http = `http://127.0.0.1:${admin}`;
  await cluster.writeConfig();
  node.start();
  await node.ready();
});
after(() => cluster?.stop());

/** A token without `kid`. */
function token(signer, header = {}) {
  const encoded = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const exp = Math.floor(Date.now() / 1000) + 600;
  const text = `${encoded({ alg: 'RS256', ...header })}.${encoded({ aud: 'inkmesh', exp, channels: { '*': 'write' } })}`;
  return `${text}.${createSign('sha256').update(text).sign(signer).toString('base64url')}`;
}

const request = (options, body) => secureRequest({ port: node.port, ca, ...options }, body);

it('a token without the id of its key is tried with each listed one', async () => {
  for (const [signer, status] of [[2, 401], [0, 200], [1, 200]]) {
    const answer = await request({ path: '/channels/a/strokes', headers: { authorization: `Bearer ${token(signers[signer])}` } });
    assert.equal(answer.status, status, answer.body.toString());
  }
});

it('access tokens of OAuth are accepted, and tokens with unknown extensions refused', async () => {
  const status = async (header) => {
    const headers = { authorization: `Bearer ${token(signers[0], header)}` };
    return (await request({ path: '/channels/a/strokes', headers })).status;
  };
  assert.equal(await status({ typ: 'at+jwt' }), 200);
  assert.equal(await status({ typ: 'application/AT+JWT', kid: 'k1' }), 200);
  assert.equal(await status({ typ: 'JWT', crit: ['exp2'], exp2: 1 }), 401);
});

it('an upload over a slow line arrives whole', async () => {
  const { file, name } = await uploadSlowly(node, 50_000);
  assert.ok((await request({ path: `/channels/slow/files/${name}` })).body.equals(file));
});

it('a slow reader that wants small fragments gets every byte', async () => {
  const file = randomBytes(6_000_000);
  const name = createHash('sha256').update(file).digest('hex');
  assert.ok((await request({ method: 'PUT', path: `/channels/images/files/${name}` }, file)).status < 300);
  const client = spawn('openssl', ['s_client', '-quiet', '-maxfraglen', '512', '-connect', `127.0.0.1:${node.port}`],
    { stdio: ['pipe', 'pipe', 'ignore'] });
  client.stdin.write(`GET /channels/images/files/${name} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
  const parts = [];
  for await (const part of client.stdout) {
    parts.push(part);
    if (parts.length < 100) await sleep(10);
  }
  const answer = Buffer.concat(parts);
  const body = answer.subarray(answer.indexOf('\r\n\r\n') + 4);
  assert.equal(body.length, file.length);
  assert.ok(body.equals(file));
});
