// A TLS handshake costs a node no more processor time than it costs nginx.
//
// Both have the same certificate and the same client, and take turns. Each connection makes a full handshake of TLS 1.3, gets a session
// ticket, and asks for /healthz. The client names its group for the key exchange, because the default depends on the machine's settings
// of OpenSSL. Browsers use X25519.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import tls from 'node:tls';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { Child, freePort, run, until } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const NGINX = process.env.NGINX_BIN ?? '/usr/sbin/nginx';
const ROUNDS = 10;
const AT_ONCE = 10;
const RATIO_MAX = 1.2;
const RSA = ['rsa:2048'];
const ECDSA = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
/** `handshakes`: of one server in one round. */
const CASES = [
  { name: 'RSA-2048, X25519', newKey: RSA, group: 'X25519', handshakes: 150 },
  { name: 'ECDSA P-256, X25519', newKey: ECDSA, group: 'X25519', handshakes: 150 },
  { name: 'ECDSA P-256, P-384', newKey: ECDSA, group: 'P-384', handshakes: 30 },
];

/** @typedef {{certificate: string, key: string}} Files */
/** @typedef {{port: number, pid: number}} Contestant */

/**
 * @param {string} folder
 * @param {string[]} newKey what follows `openssl req -newkey`
 * @returns {Promise<Files>}
 */
async function makeCertificate(folder, newKey) {
  const files = { certificate: path.join(folder, 'tls.pem'), key: path.join(folder, 'tls.key') };
  const made = await run('openssl', ['req', '-x509', '-newkey', ...newKey, '-nodes', '-days', '2', '-subj', '/CN=localhost',
    '-keyout', files.key, '-out', files.certificate]);
  assert.equal(made.code, 0, made.stderr);
  return files;
}

/**
 * Starts nginx as one process, without a log of requests.
 * @param {string} folder
 * @param {Files} files
 * @param {number} port
 * @returns {Promise<Child>}
 */
async function startNginx(folder, files, port) {
  const file = path.join(folder, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${folder};`);
  await writeFile(file, `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr;
    events {}
    http {
      access_log off; ${temporary.join(' ')}
      server {
        listen 127.0.0.1:${port} ssl;
        ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate ${files.certificate}; ssl_certificate_key ${files.key};
        return 200 ok;
      }
    }`);
  return new Child(NGINX, ['-e', 'stderr', '-c', file]);
}

/**
 * Makes one connection, and waits for its end.
 * @param {number} port
 * @param {tls.SecureContext} secureContext
 * @returns {Promise<boolean>} true; throws if the answer is wrong
 */
async function visit(port, secureContext) {
  const socket = tls.connect({ host: '127.0.0.1', port, secureContext, servername: 'localhost' });
  let answer = '';
  socket.on('data', (bytes) => { answer += bytes; });
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
  await once(socket, 'close');
  assert.match(answer, /^HTTP\/1.1 200/);
  return true;
}

/**
 * @param {number} pid
 * @returns {Promise<number>} the processor time that its threads have used, in ms
 */
async function processorMs(pid) {
  const threads = await readdir(`/proc/${pid}/task`);
  const texts = await Promise.all(threads.map((thread) => readFile(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')));
  return texts.reduce((ns, text) => ns + Number.parseInt(text, 10), 0) / 1e6;
}

/**
 * @param {Contestant} server
 * @param {tls.SecureContext} client
 * @param {number} handshakes
 * @returns {Promise<number>} the server's processor time for each, in ms
 */
async function measure(server, client, handshakes) {
  const before = await processorMs(server.pid);
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (let made = 0; made < handshakes; made += AT_ONCE) await visit(server.port, client);
  }));
  return (await processorMs(server.pid) - before) / handshakes;
}

/**
 * @param {number[]} values
 * @returns {number}
 */
function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

/**
 * Reports the figures of one case.
 * @param {typeof CASES[number]} kind
 */
async function compare({ name, newKey, group, handshakes }) {
  const cluster = await Cluster.create({ nodes: 1 });
  let child;
  try {
    const [node] = cluster.nodes;
    const files = await makeCertificate(cluster.folder, newKey);
    cluster.settings.tls = files;
    await cluster.writeConfig();
    node.start();
    const port = await freePort();
    child = await startNginx(cluster.folder, files, port);
    const client = tls.createSecureContext({ ca: await readFile(files.certificate), ecdhCurve: group, minVersion: 'TLSv1.3' });
    const ours = { port: node.port, pid: node.pid, ms: /** @type {number[]} */ ([]) };
    const nginx = { port, pid: child.pid, ms: /** @type {number[]} */ ([]) };
    for (const server of [ours, nginx]) {
      await until('the server answers', () => visit(server.port, client));
      await measure(server, client, handshakes);
    }
    for (let round = 0; round < ROUNDS; ++round) {
      for (const server of round % 2 === 0 ? [ours, nginx] : [nginx, ours]) server.ms.push(await measure(server, client, handshakes));
    }
    figure(`${name}: processor time of a handshake`, median(ours.ms), 'ms', { atMost: RATIO_MAX * median(nginx.ms) });
    figure(`${name}: to nginx`, median(ours.ms.map((ms, round) => ms / nginx.ms[round])), 'times', { atMost: RATIO_MAX });
  } finally {
    await child?.stop();
    await cluster.stop();
  }
}

if (existsSync(NGINX)) {
  for (const kind of CASES) await compare(kind);
} else {
  console.log(`${NGINX} is not installed`);
}
