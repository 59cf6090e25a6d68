// Commands when something else ends or stalls: the node, or the reader of their output.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import tls from 'node:tls';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

let cluster;
let files;
let env;
before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  files = await makeCertificate(cluster.folder);
  env = { SSL_CERT_FILE: files.certificate };
  cluster.settings.tls = files;
  const ports = await freePorts(2);
  cluster.nodes.forEach((node, i) => {
    node.secure = `https://127.0.0.1:${node.port}`;
    node.settings.admin = `127.0.0.1:${ports[i]}`;
    node.http = `http://127.0.0.1:${ports[i]}`;
  });
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
});
after(() => cluster?.stop());

/** The strokes of a channel, as `inkmesh tail` prints them. */
async function strokes(node, channel) {
  const { code, stdout, stderr } = await run(inkmesh, ['tail', node.secure, channel, '--once'], { env });
  if (code !== 0) throw new Error(stderr);
  return stdout.split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

it('inkmesh draw over https continues at another node when its node is killed', async () => {
  const count = 1_500;
  const file = path.join(cluster.folder, 'strokes.jsonl');
  await writeFile(file, Array.from({ length: count }, (_, n) => `{"n":${n}}\n`).join(''));
  const [first, second] = cluster.nodes;
  const drawing = new Child(inkmesh, ['draw', second.secure, 'tls', file], { env });
  await until('a part is drawn', async () => (await strokes(first, 'tls')).length > 20);
  await second.kill();
  await until('the command is at the other node', () => drawing.stderr.includes('connected to ws1'));
  second.start();
  const exit = await drawing.exited;
  assert.deepEqual(exit, { code: 0, signal: null }, drawing.stderr);
  await cluster.ready();
  const numbers = new Set((await strokes(first, 'tls')).map(({ data }) => data.n));
  assert.equal(numbers.size, count);
});

/** A server with TLS behind a relay that passes on only the first `bytes` of its answer. */
async function stalling(bytes) {
  const [key, cert] = await Promise.all([readFile(files.key), readFile(files.certificate)]);
  const server = tls.createServer({ key, cert }, (socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.write(`HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n${'x'.repeat(9000)}`));
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  const relay = net.createServer((client) => {
    const node = net.connect(server.address().port, '127.0.0.1');
    let passed = 0;
    let isAnswer = false;
    for (const socket of [client, node]) socket.on('error', () => {});
    client.on('data', (data) => {
      isAnswer ||= data[0] === 23; // the first record of application data ends the handshake
      node.write(data);
    });
    node.on('data', (data) => {
      const part = isAnswer ? data.subarray(0, Math.max(0, bytes - passed)) : data;
      if (isAnswer) passed += part.length;
      if (part.length > 0) client.write(part);
    });
    client.on('close', () => node.destroy());
  });
  await new Promise((resolve) => { relay.listen(0, '127.0.0.1', resolve); });
  return { url: `https://127.0.0.1:${relay.address().port}`, close: () => { relay.close(); server.close(); } };
}

it('inkmesh status ends in time at a node that stops within a TLS record, and does not spin meanwhile', async () => {
  const node = await stalling(2_000);
  const begin = performance.now();
  const { code, stderr } = await run('sh', ['-c', '"$0" status "$1"; code=$?; times >&2; exit $code', inkmesh, node.url], { env });
  node.close();
  assert.equal(code, 1, stderr);
  assert.match(stderr, /no answer in time/);
  assert.ok(performance.now() - begin < 8_000, 'the deadline is 5 s');
  const [, user, system] = /\n0m[\d.]+s 0m[\d.]+s\n0m([\d.]+)s 0m([\d.]+)s/.exec(stderr);
  assert.ok(Number(user) + Number(system) < 1, `${user} s and ${system} s of CPU`);
});

it('a command whose reader has ended ends as all programs do, without a message', async () => {
  const [node] = cluster.nodes;
  const piped = await run('bash', ['-c', 'set -o pipefail; "$0" tail "$1" tls --once --quiet | head -n 1', inkmesh, node.secure], { env });
  assert.equal(piped.code, 141);
  assert.equal(piped.stdout.trim().split('\n').length, 1);
  assert.equal(piped.stderr, '');
  const full = await run('sh', ['-c', '"$0" status "$1" > /dev/full', inkmesh, node.http]);
  assert.equal(full.code, 1);
  assert.match(full.stderr, /standard output cannot be written: No space left on device/);
});
