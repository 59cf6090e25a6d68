// Clients on bad lines, beside others: TLS records in pieces, refused tokens, slow uploads, and small fragments.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash, createSign, generateKeyPairSync, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import https from 'node:https';
import net from 'node:net';
import path from 'node:path';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Cluster } from '../support/cluster.mjs';
import { freePort, sanitized, sleep } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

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

function request(options, body) {
  return new Promise((resolve, reject) => {
    const sent = https.request({ host: '127.0.0.1', port: node.port, ca, agent: false, ...options }, (answer) => {
      const parts = [];
      answer.on('data', (part) => parts.push(part));
      answer.on('end', () => resolve({ status: answer.statusCode, body: Buffer.concat(parts) }));
    }).on('error', reject);
    sent.end(body);
  });
}

/** Forwards to the node, `bytes` at a time with a pause of `pauseMs` between them. Returns the port. */
async function slowLine(bytes, pauseMs) {
  const server = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: node.port, host: '127.0.0.1', noDelay: true });
    far.pipe(near);
    for (const socket of [near, far]) socket.on('error', () => far.destroy() && near.destroy());
    let last = Promise.resolve();
    near.on('end', () => last.then(() => far.end()));
    near.on('data', (chunk) => {
      near.pause();
      last = (async () => {
        for (let at = 0; at < chunk.length; at += bytes) {
          far.write(chunk.subarray(at, at + bytes));
          await sleep(pauseMs);
        }
        near.resume();
      })();
    });
  });
  server.unref();
  return new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(server.address().port)));
}

/** The processor time of the node in ms. */
async function processorMs() {
  const fields = (await readFile(`/proc/${node.pid}/stat`, 'utf8')).split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

it('a refused token does not end the connection of another client', async () => {
  const port = await slowLine(20, 2);
  const clients = await Promise.all(Array.from({ length: 8 }, async (_, i) => {
    const socket = new WebSocket(`wss://127.0.0.1:${port}/ws`, ['inkmesh.v1'], { ca });
    await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
    socket.on('close', () => { socket.ended = true; });
    return { socket, i };
  }));
  const answers = Promise.all(clients.map(({ socket }) => new Promise((resolve) => {
    let left = 20;
    socket.on('message', () => { if (--left === 0) resolve(); });
    socket.on('close', resolve);
  })));
  let sending = true;
  const tokens = (async () => {
    const statuses = new Set();
    while (sending) {
      for (const [signer, status] of [[2, 401], [0, 200], [1, 200]]) {
        const headers = { authorization: `Bearer ${token(signers[signer])}` };
        const answer = await request({ path: '/channels/a/strokes', headers });
        assert.equal(answer.status, status, answer.body.toString());
        statuses.add(answer.status);
      }
    }
    return statuses;
  })();
  for (let n = 0; n < 20; ++n) {
    for (const { socket } of clients) socket.send(JSON.stringify({ type: 'ping' }));
    await sleep(30);
  }
  await answers;
  sending = false;
  assert.deepEqual([...await tokens].sort(), [200, 401]);
  assert.deepEqual(clients.filter(({ socket }) => socket.ended).map(({ i }) => i), []);
  for (const { socket } of clients) socket.terminate();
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

it('an upload over a slow line takes no more processor time than the bytes need', async () => {
  const port = await slowLine(1_250, 10); // 1 Mbit/s
  const file = randomBytes(500_000);
  const before_ms = await processorMs();
  const begin = Date.now();
  const answer = await request({ port, method: 'POST', path: '/channels/slow/files' }, file);
  const used = await processorMs() - before_ms;
  assert.ok(answer.status === 200 || answer.status === 201, answer.body.toString());
  assert.ok(Date.now() - begin > 3_000, 'the line was not slow');
  assert.ok(used < (sanitized ? 2_000 : 400), `${used} ms of ${Date.now() - begin} ms`);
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
