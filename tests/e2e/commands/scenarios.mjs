// What the tests of the commands share with each other and with bench/goals/commands.mjs.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import net from 'node:net';
import tls from 'node:tls';
import { until } from '../support/process.mjs';

/** The strokes of a channel, as soon as the node knows that none is missing. */
export function completeHistory(node, channel) {
  return until(`${node.id} has all of ${channel}`, async () => {
    const { strokes, complete } = await node.history(channel);
    return complete && strokes;
  });
}

/** Publishes a stroke with `count` texts that look like the names of files. */
export async function nameMissingFiles(node, channel, count) {
  const data = Array.from({ length: count }, () => randomBytes(32).toString('hex'));
  const body = JSON.stringify({ client: 'ann', op: 1, data });
  const { status } = await fetch(`${node.http}/channels/${channel}/strokes`, { method: 'POST', body, headers: { connection: 'close' } });
  assert.equal(status, 201);
}

/** A server with TLS behind a relay that stops in the middle of the answer's record. `files`: its certificate and key. */
export async function stallingServer(files) {
  const passedMax = 6_000; // more than the handshake, and less than the answer
  const [key, cert] = await Promise.all([readFile(files.key), readFile(files.certificate)]);
  const server = tls.createServer({ key, cert }, (socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.write(`HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n${'x'.repeat(9000)}`));
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  const relay = net.createServer((client) => {
    const node = net.connect(server.address().port, '127.0.0.1');
    let passed = 0;
    for (const socket of [client, node]) socket.on('error', () => {});
    client.on('data', (data) => node.write(data));
    node.on('data', (data) => {
      if (passed < passedMax) client.write(data.subarray(0, passedMax - passed));
      passed += data.length;
    });
    client.on('close', () => node.destroy());
  });
  await new Promise((resolve) => { relay.listen(0, '127.0.0.1', resolve); });
  const close = () => {
    relay.close();
    server.close();
  };
  return { url: `https://127.0.0.1:${relay.address().port}`, close };
}

/** A line to a node that passes on only the first 4,000 bytes of each connection: an import gets stuck after a few strokes. */
export async function stallingLine(node) {
  const relay = net.createServer((near) => {
    const far = net.connect(node.port, '127.0.0.1');
    let left = 4_000;
    near.on('data', (data) => {
      if (left > 0) far.write(data.subarray(0, left));
      left -= data.length;
    });
    far.pipe(near);
    far.on('error', () => near.destroy());
    near.on('error', () => {}).on('close', () => far.destroy());
  });
  await new Promise((resolve) => { relay.listen(0, '127.0.0.1', resolve); });
  return { url: `http://127.0.0.1:${relay.address().port}`, close: () => relay.close() };
}
