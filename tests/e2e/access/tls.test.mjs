// Clients with TLS: pages, WebSockets, slow readers, half-open handshakes, renewed certificates, and the PROXY protocol.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { once } from 'node:events';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import { fileURLToPath } from 'node:url';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Canary } from '../support/canary.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { freePorts, run, sleep, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

let cluster;
let node;
let files;
let ca;

before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  files = await makeCertificate(cluster.folder);
  ca = await readFile(files.certificate);
  cluster.settings.tls = files;
  cluster.settings.trusted_proxies = '[127.0.0.9]';
  const ports = await freePorts(2);
  cluster.nodes.forEach((each, i) => {
    each.settings.admin = `127.0.0.1:${ports[i]}`;
    // For readiness and status.
    each.http = `http://127.0.0.1:${ports[i]}`;
  });
  await cluster.writeConfig();
  for (const each of cluster.nodes) each.start();
  await cluster.ready();
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

const get = (path) => new Promise((resolve, reject) => {
  https.get({ host: '127.0.0.1', port: node.port, path, ca, agent: false }, (answer) => {
    const parts = [];
    answer.on('data', (part) => parts.push(part));
    answer.on('end', () => resolve({ status: answer.statusCode, body: Buffer.concat(parts), socket: answer.socket }));
  }).on('error', reject);
});

async function open(options = {}) {
  const socket = new WebSocket(`wss://127.0.0.1:${node.port}/ws`, ['inkmesh.v1'], { ca, ...options });
  const messages = [];
  let notify = () => {};
  socket.on('message', (bytes) => {
    messages.push(JSON.parse(bytes));
    notify();
  });
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
  return {
    socket,
    messages,
    send: (message) => socket.send(JSON.stringify(message)),
    async next(type) {
      for (;;) {
        const at = messages.findIndex((message) => message.type === type);
        if (at >= 0) return messages.splice(at, 1)[0];
        await new Promise((resolve) => { notify = resolve; });
      }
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
  const strokes = 400;
  for (let op = 1; op <= strokes; ++op) {
    author.send({ type: 'publish', id: op, channel: 'long', op, data: `${op}`.padEnd(20_000, 'x') });
    await author.next('ack');
  }
  const reader = await open();
  reader.send({ type: 'subscribe', id: 1, channel: 'long' });
  const seen = [];
  for (let i = 0; seen.length < strokes; ++i) {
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

it('half-open handshakes and garbage delay nobody', async () => {
  const plain = { ...node, ws: `wss://127.0.0.1:${node.port}/ws` };
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
  const canary = await Canary.start(plain, plain);
  const flooder = fileURLToPath(new URL('../support/flooder.mjs', import.meta.url));
  const flood = await run(process.execPath, [flooder, 'half_open', `${node.port}`, '12', '10000']);
  const { opened } = JSON.parse(flood.stdout);
  await canary.stop({ maxMs: 500 });
  delete process.env.NODE_TLS_REJECT_UNAUTHORIZED;
  assert.ok(opened > 10_000, `${opened} were opened`);
  assert.ok(node.running);
});

it('a client that asks for new keys without an end is cut off', async () => {
  const client = spawn('openssl', ['s_client', '-connect', `127.0.0.1:${node.port}`, '-tls1_3'], { stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = new Promise((resolve) => client.once('exit', resolve));
  client.stdin.on('error', () => {});
  let asked = 0;
  // Each K at the begin of a line asks for new keys.
  for (; client.exitCode === null && asked < 1_000; ++asked) {
    client.stdin.write('K\n');
    await sleep(5);
  }
  client.kill();
  await ended;
  assert.ok(asked > 50 && asked < 1_000, `${asked} times`);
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
  await run('cp', [renewed.key, files.key]);
  await run('cp', [renewed.certificate, files.certificate]);
  process.kill(node.pid, 'SIGHUP');
  await until('the new certificate is shown', async () => await subject() === 'renewed');
  ca = await readFile(files.certificate);
  wire.send({ type: 'ping' });
  await wire.next('pong');
  wire.socket.close();
});

it('status says that the certificate of a node is not accepted', async () => {
  // The second node still has the former one.
  const status = await run(inkmesh, ['status', `https://127.0.0.1:${node.port}`], { env: { SSL_CERT_FILE: files.certificate } });
  assert.match(status.stdout, /- ws2: .* certificate is not accepted: self-signed certificate/);
  assert.doesNotMatch(status.stdout, /No problems/);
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

  // The files are read again while the proxy has not sent anything.
  const socket = net.connect({ port: node.port, host: '127.0.0.1', localAddress: '127.0.0.9' });
  await once(socket, 'connect');
  for (let i = 0; i < 3; ++i) {
    process.kill(node.pid, 'SIGHUP');
    await sleep(100);
  }
  const secure = tls.connect({ socket, ca, host: '127.0.0.1' });
  await once(secure, 'secureConnect');
  secure.destroy();
});
