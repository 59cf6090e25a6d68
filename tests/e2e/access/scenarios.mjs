// What the tests of access share with each other and with the workloads in bench/goals.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import https from 'node:https';
import net from 'node:net';
import path from 'node:path';
import { Canary } from '../support/canary.mjs';
import { keygen } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

/** Nodes accept a token for so long after its end, because clocks differ. */
const CLOCK_TOLERANCE_S = 60;

export async function metric(node, name) {
  return (await node.metrics()).find((sample) => sample.name === `inkmesh_${name}`).value;
}

/** Sends SIGHUP, and waits until the node uses its files. */
export async function reload(node) {
  const count = () => node.child.stderr.split('were read again and are in use').length;
  const before = count();
  node.reload();
  await until(`${node.id} has read its files`, () => count() > before);
}

// ---- tokens ---------------------------------------------------------------------------------------------------------

/** Opens a connection and sends its hello. */
export async function sayHello(node, token, client = 'tab') {
  const wire = await Wire.open(node.ws);
  wire.send({ type: 'hello', client, ...(token && { token }) });
  return wire;
}

/** Connects `count` clients with one token that expires soon. If the machine is too slow for that, the next token lasts longer. */
async function connectShortly(node, issuer, count) {
  for (let validS = 3; ; validS *= 2) {
    const token = issuer.token({ expiring: 'write' }, { ttl: validS - CLOCK_TOLERANCE_S });
    const clients = await Promise.all(Array.from({ length: count }, async (_, i) => {
      const wire = await sayHello(node, token, `c${i}`);
      return { wire, answer: await wire.next(({ type }) => type === 'welcome' || type === 'error') };
    }));
    const refusal = clients.find(({ answer }) => answer.type === 'error')?.answer;
    if (!refusal) return clients.map(({ wire }) => wire);
    assert.equal(refusal.message, 'the token has expired');
    assert.ok(validS < CLOCK_TOLERANCE_S, 'a valid token is refused');
    for (const { wire } of clients) wire.terminate();
  }
}

/** The tokens of `count` clients expire in the same second, while another one draws. Returns its longest wait for an ack in ms. */
export async function expireTogether(node, issuer, count) {
  const author = await sayHello(node, issuer.token({ expiring: 'write' }));
  const clients = await connectShortly(node, issuer, count);
  const answers = [];
  await until('all are closed', async () => {
    const areClosed = clients.every((each) => each.closeCode !== undefined);
    const op = answers.length + 1;
    const begin = performance.now();
    const { type } = await author.ask({ type: 'publish', id: op, channel: 'expiring', op, data: 1 });
    answers.push({ type, tookMs: performance.now() - begin });
    return areClosed;
  });
  assert.deepEqual(answers.filter(({ type }) => type !== 'ack'), []);
  assert.deepEqual([...new Set(clients.map((each) => each.closeCode))], [4401]);
  assert.equal(author.closeCode, undefined);
  await author.close();
  return Math.max(...answers.map(({ tookMs }) => tookMs));
}

// ---- TLS ------------------------------------------------------------------------------------------------------------

/** An HTTPS request to 127.0.0.1. `options` has `port` and `ca`. */
export function secureRequest(options, body) {
  return new Promise((resolve, reject) => {
    const sent = https.request({ host: '127.0.0.1', agent: false, ...options }, (answer) => {
      const parts = [];
      answer.on('data', (part) => parts.push(part));
      answer.on('end', () => resolve({ status: answer.statusCode, body: Buffer.concat(parts) }));
    }).on('error', reject);
    sent.end(body);
  });
}

/** Uploads a file over a line of 1 Mbit/s, on which each TLS record arrives in pieces, and returns it with its name. */
export async function uploadSlowly(node, bytes) {
  const [pieceBytes, pauseMs] = [1_250, 10];
  const line = net.createServer({ noDelay: true }, async (near) => {
    const far = net.connect({ port: node.port, host: '127.0.0.1', noDelay: true });
    far.pipe(near);
    far.on('error', () => near.destroy());
    try {
      for await (const chunk of near) {
        for (let at = 0; at < chunk.length; at += pieceBytes) {
          far.write(chunk.subarray(at, at + pieceBytes));
          await sleep(pauseMs);
        }
      }
    } catch {
      // The request reports a broken connection.
    }
    far.end();
  });
  await new Promise((resolve) => { line.listen(0, '127.0.0.1', resolve); });
  try {
    const file = randomBytes(bytes);
    const ca = await readFile(node.cluster.settings.tls.certificate);
    const { status, body } = await secureRequest({ port: line.address().port, ca, method: 'POST', path: '/channels/slow/files' }, file);
    assert.equal(status, 201, body.toString());
    return { file, name: JSON.parse(body).file };
  } finally {
    line.close();
  }
}

// ---- keys of nodes --------------------------------------------------------------------------------------------------

/** Strangers call the mesh address of ws1, while people draw. Returns the summary of the canary. */
export async function meetStrangers(cluster) {
  const [a, b, c] = cluster.nodes;
  const isUp = async () => (await a.status()).peers.find((peer) => peer.id === c.id).state === 'up';
  const canary = await Canary.start(a, b);
  await c.stop();
  await until('ws3 is down for the others', async () => !(await isUp()));

  // A process with another key under a listed id.
  const listed = { key: cluster.keyOf(c.id), file: cluster.settings.key_file };
  const folder = path.join(cluster.folder, 'stranger');
  c.settings.key = await keygen(c.id, folder);
  cluster.settings.key_file = `"${folder}/{node}.key"`;
  c.configFile = path.join(cluster.folder, 'stranger.yaml');
  await writeFile(c.configFile, cluster.yaml((node, role) => node[`${role}Port`]));
  c.settings.key = listed.key;
  cluster.settings.key_file = listed.file;
  const refused = await metric(a, 'mesh_refused_total');
  c.start();
  await until('the stranger is refused again and again', async () => await metric(a, 'mesh_refused_total') >= refused + 3);
  await until('the operator is told', async () => /connection to the mesh address was refused/.test(await a.log()));
  assert.equal(await isUp(), false);
  await c.kill();

  // Bytes without a handshake, and handshakes that never end.
  const sockets = Array.from({ length: 300 }, (_, i) => {
    const socket = net.connect({ port: a.meshPort, host: '127.0.0.1', localAddress: '127.0.0.2' });
    socket.on('error', () => {});
    if (i % 2) socket.write(Buffer.alloc(500, i));
    return socket.resume();
  });
  try {
    await canary.delivers(3);
    await until('the node has closed them all', () => sockets.every((socket) => socket.destroyed));
  } finally {
    for (const socket of sockets) socket.destroy();
  }
  const summary = await canary.stop();

  c.configFile = undefined;
  c.start();
  await cluster.ready();
  return summary;
}

/** Replaces the key of ws1, while people draw at the other nodes. Returns the summary of the canary. */
export async function replaceKey(cluster) {
  const [a, b, c] = cluster.nodes;
  const canary = await Canary.start(b, c, 'key_replaced');
  const next = path.join(cluster.folder, 'next');
  const [before, after] = [cluster.keyOf(a.id), await keygen(a.id, next)];
  const list = async (keys) => {
    a.settings.key = keys;
    await cluster.writeConfig();
    await Promise.all(cluster.nodes.map(reload));
  };
  await list(`[${before}, ${after}]`);
  await a.stop();
  await copyFile(path.join(next, 'ws1.key'), path.join(cluster.folder, 'keys', 'ws1.key'));
  a.start();
  await cluster.ready();
  await list(after);
  const renewed = await Canary.start(a, b, 'key_in_use');
  await renewed.delivers(10);
  await renewed.stop();
  await cluster.ready();
  return canary.stop();
}
