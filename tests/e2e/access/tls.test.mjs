// Clients with TLS: pages, WebSockets, slow lines, tokens that are signed with RSA, half-open handshakes, a renewed certificate, and
// the PROXY protocol.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash, createSign, generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import tls from 'node:tls';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { frame, opcode } from '../support/attack.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { PATIENCE_MS, freePorts, run, sleep, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';
import { reload, secureRequest, uploadSlowly } from './scenarios.mjs';

const HANDSHAKES = 64;
const KEY_UPDATES_MAX = 100; // kKeyUpdatesMax in src/server/transport.cpp

let cluster;
let node;
let files;
let ca;
const signers = [];

before(async () => {
  // No connection ends because it is idle.
  cluster = await Cluster.create({ nodes: 2, settings: { limits: { handshakes: HANDSHAKES, idle_ms: 3_600_000 } } });
  files = await makeCertificate(cluster.folder);
  ca = await readFile(files.certificate);
  cluster.settings.trusted_proxies = '[127.0.0.9]';
  const keys = [];
  for (const id of ['k1', 'k2', 'unlisted']) {
    const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
    signers.push(pair.privateKey);
    const file = path.join(cluster.folder, `${id}.pem`);
    await writeFile(file, pair.publicKey.export({ type: 'spki', format: 'pem' }));
    if (id !== 'unlisted') keys.push(`{id: ${id}, algorithm: RS256, public_key_file: "${file}"}`);
  }
  cluster.settings.auth = { keys: `[${keys}]`, anonymous: '{"*": write}' };
  const ports = await freePorts(2);
  cluster.nodes.forEach((each, i) => {
    each.settings.admin = `127.0.0.1:${ports[i]}`;
    // For readiness and status.
    each.http = `http://127.0.0.1:${ports[i]}`;
  });
  cluster.settings.tls = await makeCertificate(cluster.folder, 'untrusted');
  cluster.nodes[1].configFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'ws2.yaml'));
  cluster.settings.tls = files;
  await cluster.writeConfig();
  for (const each of cluster.nodes) each.start();
  await cluster.ready();
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

const request = (options, body) => secureRequest({ port: node.port, ca, ...options }, body);
const get = (target) => request({ path: target });

/** A token without `kid`. */
function token(signer) {
  const encoded = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const exp = Math.floor(Date.now() / 1000) + 600;
  const text = `${encoded({ alg: 'RS256' })}.${encoded({ aud: 'inkmesh', exp, channels: { '*': 'write' } })}`;
  return `${text}.${createSign('sha256').update(text).sign(signer).toString('base64url')}`;
}

async function open(options = {}) {
  const socket = new WebSocket(`wss://127.0.0.1:${node.port}/ws`, ['inkmesh.v1'], { ca, ...options });
  const messages = [];
  socket.on('message', (bytes) => messages.push(JSON.parse(bytes)));
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
  return {
    socket,
    messages,
    send: (message) => socket.send(JSON.stringify(message)),
    async next(type) {
      const message = await until(type, () => messages.find((each) => each.type === type), undefined, 5);
      messages.splice(messages.indexOf(message), 1);
      return message;
    },
  };
}

it('pages and WebSockets are encrypted', async () => {
  const page = await get('/');
  assert.equal(page.status, 200);
  assert.match(page.body.toString(), /<html/i);
  const wire = await open();
  wire.send({ type: 'publish', id: 1, channel: 'a', op: 1, data: 'x'.repeat(60_000) });
  assert.equal((await wire.next('ack')).seq, 1);
  assert.equal(JSON.parse((await get('/channels/a/strokes')).body).strokes[0].data.length, 60_000);
  wire.socket.close();
});

it('a browser that uses http:// is told to use https://', async () => {
  const answer = await fetch(`http://127.0.0.1:${node.port}/`);
  assert.equal(answer.status, 400);
  assert.match(await answer.text(), /https:\/\//);
  const socket = net.connect(node.port, '127.0.0.1');
  socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  socket.resume();
  await once(socket, 'end'); // throws if the connection is reset
});

it('a slow reader gets a long history without a gap', async () => {
  const author = await open();
  const strokes = 130;
  for (let op = 1; op <= strokes; ++op) {
    author.send({ type: 'publish', id: op, channel: 'long', op, data: `${op}`.padEnd(60_000, 'x') });
    await author.next('ack');
  }
  const reader = await open();
  reader.send({ type: 'subscribe', id: 1, channel: 'long' });
  const seen = [];
  for (let i = 0; seen.length < strokes; ++i) {
    assert.equal(reader.socket.readyState, WebSocket.OPEN);
    reader.socket.pause();
    await sleep(i < 20 ? 30 : 0);
    reader.socket.resume();
    await sleep(5);
    for (const message of reader.messages.splice(0)) {
      if (message.type === 'stroke') seen.push(message.seq);
      if (message.type === 'strokes') seen.push(...message.strokes.map((stroke) => stroke.seq));
    }
  }
  assert.deepEqual(seen, Array.from({ length: strokes }, (_, i) => i + 1));
  author.socket.close();
  reader.socket.terminate();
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

it('an upload over a slow line arrives whole', async () => {
  const { file, name } = await uploadSlowly(node, 50_000);
  assert.ok((await request({ path: `/channels/slow/files/${name}` })).body.equals(file));
});

it('a token without the id of its key is tried with each listed one', async () => {
  for (const [signer, status] of [[2, 401], [0, 200], [1, 200]]) {
    const answer = await request({ path: '/channels/a/strokes', headers: { authorization: `Bearer ${token(signers[signer])}` } });
    assert.equal(answer.status, status, answer.body.toString());
  }
});

it('half-open handshakes and garbage are closed, and keep nobody out', async () => {
  const early = await open();
  const begins = ['', 'GET /ws HTTP/1.1\r\nHost: x\r\nUpgrade: websock', Buffer.from('160301', 'hex')];
  const sockets = Array.from({ length: 5 * HANDSHAKES }, (_, i) => {
    const socket = net.connect({ port: node.port, host: '127.0.0.1', localAddress: '127.0.0.2' });
    socket.on('error', () => {});
    socket.write(begins[i % begins.length]);
    return socket.resume();
  });
  await until('all have connected', () => sockets.every((socket) => !socket.connecting));
  const late = await open();
  for (const [i, wire] of [early, late].entries()) {
    wire.send({ type: 'publish', id: 1, channel: `beside_${i}`, op: 1, data: 1 });
    await wire.next('ack');
    wire.socket.close();
  }
  await until('the node has closed them all', () => sockets.every((socket) => socket.destroyed));
});

it('a client that asks for new keys without an end is cut off', async (test) => {
  const client = spawn('openssl', ['s_client', '-connect', `127.0.0.1:${node.port}`, '-tls1_3']);
  test.after(() => client.kill());
  const output = { stdout: '', stderr: '' };
  for (const name of Object.keys(output)) client[name].on('data', (bytes) => { output[name] += bytes; });
  client.stdin.on('error', () => {});
  const hasEnded = () => client.exitCode !== null || client.signalCode !== null;
  const asked = () => output.stderr.split('KEYUPDATE').length - 1;
  // A K asks for new keys, if it is the first byte that openssl reads at once.
  const askUpTo = async (count) => {
    while (asked() < count && !hasEnded()) {
      const before = asked();
      client.stdin.write('K\n');
      await until('openssl has asked', () => asked() > before || hasEnded(), undefined, 2);
    }
  };
  // As a WebSocket, the connection has no deadline.
  client.stdin.write(['GET /ws HTTP/1.1', 'Host: x', 'Upgrade: websocket', 'Connection: Upgrade', 'Sec-WebSocket-Version: 13',
    'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==', '', ''].join('\r\n'));
  await until('the handshake', () => output.stdout.includes('HTTP/1.1 101'));
  await askUpTo(KEY_UPDATES_MAX / 4);
  client.stdin.write(frame(opcode.text, '{"type":"ping"}'));
  await until('a few requests do no harm', () => output.stdout.includes('"pong"'));
  await askUpTo(2 * KEY_UPDATES_MAX);
  await until('it is cut off', hasEnded);
});

it('a renewed certificate is taken without closing a connection', async () => {
  const wire = await open();
  const subject = () => new Promise((resolve, reject) => {
    const socket = tls.connect({ port: node.port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().subject.CN);
      socket.destroy();
    });
    socket.on('error', reject);
  });
  assert.equal(await subject(), 'tls');
  const renewed = await makeCertificate(cluster.folder, 'renewed');
  await copyFile(renewed.key, files.key);
  await copyFile(renewed.certificate, files.certificate);
  process.kill(node.pid, 'SIGHUP');
  await until('the new certificate is shown', async () => await subject() === 'renewed');
  ca = await readFile(files.certificate);
  wire.send({ type: 'ping' });
  await wire.next('pong');
  wire.socket.close();
});

it('status says that the certificate of a node is not accepted', async () => {
  const env = { SSL_CERT_FILE: files.certificate };
  const { code, stdout } = await run(inkmesh, ['status', `https://127.0.0.1:${cluster.nodes[1].port}`, '--check'], { env });
  assert.equal(code, 5);
  assert.match(stdout, /^Cannot tell\.[^]* certificate is not accepted: self-signed certificate/);
});

it('a trusted proxy names the client with the PROXY protocol', async () => {
  const header = Buffer.concat([Buffer.from('0d0a0d0a000d0a515549540a2111000c', 'hex'),
    Buffer.from([203, 0, 113, 7, 127, 0, 0, 1, 0x12, 0x34, 0, 80])]);
  const status = (localAddress, first) => new Promise((resolve, reject) => {
    const socket = net.connect({ port: node.port, host: '127.0.0.1', localAddress });
    socket.on('error', reject);
    if (first) socket.write(first);
    const secure = tls.connect({ socket, ca, host: '127.0.0.1' });
    secure.on('error', reject);
    secure.write('GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n');
    secure.once('data', (answer) => resolve(answer.toString().slice(9, 12)));
  });
  assert.equal(await status('127.0.0.9', header), '200');
  assert.equal(await status('127.0.0.9'), '200', 'the header is not required');
  await assert.rejects(status('127.0.0.8', header), 'others may not send it');

  // The files are read again while the proxy has not sent anything. On a busy machine the handshake's deadline may come first.
  await until('a handshake after a reload', async () => {
    const socket = net.connect({ port: node.port, host: '127.0.0.1', localAddress: '127.0.0.9' });
    socket.on('error', () => {});
    await once(socket, 'connect');
    for (let i = 0; i < 3; ++i) await reload(node);
    if (socket.destroyed) return false;
    const secure = tls.connect({ socket, ca, host: '127.0.0.1' });
    await once(secure, 'secureConnect', { signal: AbortSignal.timeout(PATIENCE_MS) }).finally(() => secure.destroy());
    return true;
  });
});
