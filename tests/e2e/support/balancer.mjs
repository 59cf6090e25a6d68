// For the tests of load balancers: a cluster behind a file of deploy/, and what must work through each balancer.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http2 from 'node:http2';
import path from 'node:path';
import WebSocket from 'ws';
import { Cluster, httpGet, projectRoot } from './cluster.mjs';
import { Child, PATIENCE_MS, freePort, run, until } from './process.mjs';
import { makeCertificate } from './tokens.mjs';

const nginx = process.env.NGINX_BIN ?? '/usr/sbin/nginx';
const haproxy = process.env.HAPROXY_BIN ?? '/usr/sbin/haproxy';

// The certificates of these tests sign themselves.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';

/**
 * Starts three nodes that trust the balancer, and take one connection of each client address. `tls`: it ends at the nodes. `prepare`
 * gets the cluster before its nodes start.
 */
export async function startCluster({ tls = false, perAddress = 1, prepare = () => {} } = {}) {
  const cluster = await Cluster.create({
    settings: { auth: 'none', trusted_proxies: '[127.0.0.1]', limits: { connections_per_address: perAddress } },
  });
  cluster.certificate = await makeCertificate(cluster.folder);
  if (tls) {
    cluster.settings.tls = cluster.certificate;
    for (const node of cluster.nodes) node.http = `https://127.0.0.1:${node.port}`;
  }
  await prepare(cluster);
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  return cluster;
}

/**
 * Writes a file of deploy/, or another one with an absolute path, into the cluster's folder, with a free port for 443 and the ports
 * of the nodes. `changes`: further texts and their replacements.
 */
async function writeShipped(name, cluster, changes) {
  const port = await freePort();
  let text = await readFile(path.resolve(projectRoot, 'deploy', name), 'utf8');
  const replace = (from, to) => {
    assert.ok(text.includes(from), `${name} must have "${from}"`);
    text = text.replaceAll(from, to);
  };
  for (const [from, to] of changes(port)) replace(from, to);
  // Files of earlier releases have no redirect. Only root may use HAProxy's jail.
  text = text.replace(/(?<=^ +(bind|listen) ):?80\b/m, `127.0.0.1:${await freePort()}`);
  if (process.getuid() !== 0) text = text.replace(/^ +(user|group|chroot) .*\n/gm, '');
  cluster.nodes.forEach((node, i) => replace(`127.0.0.1:${8081 + i}`, `127.0.0.1:${node.port}`));
  const file = path.join(cluster.folder, `${port}-${path.basename(name)}`);
  await writeFile(file, text);
  return { file, port };
}

async function reachesNode(child, address) {
  await until(`${child.name} reaches a ready node`, async () => {
    if (!child.running) throw new Error(`it ended: ${JSON.stringify(child.exit)} ${child.stderr}`);
    return (await httpGet(`https://${address}/readyz`)).status === 200;
  });
  return { child, address };
}

/** Starts nginx with the shipped file, which `edit` may change. Returns its process and its address, "127.0.0.1:PORT". */
export async function startNginx(cluster, name = 'nginx.conf', edit = (text) => text) {
  const { certificate, key } = cluster.certificate;
  const { file, port } = await writeShipped(name, cluster, (free) => [
    ['listen 443 ', `listen 127.0.0.1:${free} `],
    ['/etc/nginx/draw.example.org.pem', certificate],
    ['/etc/nginx/draw.example.org.key', key],
    ['/run/nginx.pid', `${cluster.folder}/${free}-nginx.pid`],
    ['/var/log/nginx/', `${cluster.folder}/nginx-`],
  ]);
  await writeFile(file, edit(await readFile(file, 'utf8')));
  const check = await run(nginx, ['-t', '-c', file]);
  assert.equal(check.code, 0, check.stdout + check.stderr);
  return reachesNode(new Child(nginx, ['-c', file, '-g', 'daemon off;']), `127.0.0.1:${port}`);
}

/** Starts HAProxy with the shipped file, which `edit` may change. Returns its process and its address, "127.0.0.1:PORT". */
export async function startHaproxy(cluster, name = 'haproxy.cfg', edit = (text) => text) {
  const both = path.join(cluster.folder, 'both.pem');
  const { file, port } = await writeShipped(name, cluster, (free) => [
    ['bind :443', `bind 127.0.0.1:${free}`],
    ['/etc/haproxy/draw.example.org.pem', both],
  ]);
  const { certificate, key } = cluster.certificate;
  await writeFile(both, await readFile(certificate, 'utf8') + await readFile(key, 'utf8'));
  // On a busy machine all nodes may be late for their checks at once, and HAProxy would cut off every client.
  const patient = (await readFile(file, 'utf8')).replace(/timeout check \S+/, `timeout check ${PATIENCE_MS}ms`);
  await writeFile(file, edit(patient));
  const check = await run(haproxy, ['-c', '-f', file]);
  assert.equal(check.code, 0, check.stdout + check.stderr);
  const child = new Child(haproxy, ['-db', '-f', file], { logFile: path.join(cluster.folder, 'haproxy.log') });
  return reachesNode(child, `127.0.0.1:${port}`);
}

/** Checks that nodes count clients by their own addresses, not by the balancer's. */
export async function checkAddressesCount(url, nodes = 3) {
  const sockets = [];
  const connect = (localAddress) => new Promise((resolve) => {
    const socket = new WebSocket(url, ['inkmesh.v1'], { localAddress, headers: { 'X-Forwarded-For': '192.0.2.1' } });
    sockets.push(socket);
    socket.once('open', () => resolve(true)).once('error', () => resolve(false));
  });
  for (const address of ['127.0.0.2', '127.0.0.3']) {
    let connected = 0;
    for (let i = 0; i < 3 * nodes; ++i) connected += await connect(address);
    assert.ok(connected >= 1 && connected <= nodes, `${connected} of ${3 * nodes} connections from ${address}`);
  }
  for (const socket of sockets) socket.terminate();
}

/**
 * Sends a request over HTTP/2, as browsers do. Resolves when the head of the response has come.
 * @param {string} address of a balancer, "127.0.0.1:PORT"
 * @param {import('node:http2').OutgoingHttpHeaders} headers
 */
export async function askOverHttp2(address, headers) {
  const session = http2.connect(`https://${address}`, { maxSendHeaderBlockLength: 1 << 20 });
  const stream = session.request(headers, { endStream: true }).setEncoding('utf8');
  // Before the head, an error rejects this call. After it, a balancer resets the stream of a dead node, and `ended` tells of that.
  for (const emitter of [session, stream]) emitter.on('error', () => {});
  const ended = new Promise((resolve) => stream.once('close', resolve)).then(() => session.destroy());
  const [head] = await once(stream, 'response');
  const answer = { head, status: head[':status'], text: '', ended, settings: session.remoteSettings };
  stream.on('data', (text) => (answer.text += text));
  return answer;
}
