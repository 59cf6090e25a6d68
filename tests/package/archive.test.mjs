// The portable archive in a root folder without any library, shell or file of OpenSSL. The test has a network of its own,
// so that it can be the name server. INKMESH_ARCHIVE names the archive; without it, the test collects one from the build.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { copyFile, mkdir, readFile, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import https from 'node:https';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { httpGet, projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { Child, run, until } from '../e2e/support/process.mjs';
import { build } from './packages.mjs';

if (!process.env.INKMESH_IN_OWN_NETWORK) {
  const unshare = ['--user', '--map-root-user', '--net', '--mount', 'sh', '-ec', 'ip link set lo up && exec "$@"', 'sh'];
  if (spawnSync('unshare', [...unshare, 'true'], { stdio: 'inherit' }).status !== 0) {
    console.log('Skipped: this machine does not allow namespaces');
    process.exit(77);
  }
  const env = { ...process.env, INKMESH_IN_OWN_NETWORK: '1' };
  process.exit(spawnSync('unshare', [...unshare, process.execPath, ...process.execArgv, process.argv[1]], { stdio: 'inherit', env }).status ?? 1);
}

/** A colon separates the folders of a search path. */
const HOME = '/opt/ink mesh:1';
/** Where Fedora has its authorities, and Debian's OpenSSL does not look. */
const AUTHORITIES = '/etc/pki/tls/certs/ca-bundle.crt';
const MOUNTS = ['/proc', '/dev/null'];

let root;

/** @param {string} command @param {string[]} args */
async function succeeds(command, args, options = {}) {
  const { code, stdout, stderr } = await run(command, args, options);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

/** @param {string} file @param {string} text */
async function write(file, text) {
  await mkdir(path.dirname(root + file), { recursive: true });
  await writeFile(root + file, text, { mode: 0o600 });
}

/** The arguments of `env` that run the archive's program in the root folder, without any variable but those for the tests. */
const inside = (/** @type {string[]} */ ...args) => ['-i', 'INKMESH_TEST_TIMER_SCALE=10', '/usr/sbin/chroot', root, '/bin/inkmesh', ...args];
const inkmesh = (/** @type {string[]} */ ...args) => succeeds('env', inside(...args));

/** A name server at 127.0.0.1 that gives this address to each name. */
async function startNameServer() {
  const socket = dgram.createSocket('udp4');
  socket.on('message', (query, { port, address }) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const wantsIpv4 = question.readUInt16BE(question.length - 4) === 1;
    const head = [query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(wantsIpv4), 0, 0, 0, 0];
    const answer = wantsIpv4 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1] : [];
    socket.send(Buffer.from([...head, ...question, ...answer]), port, address);
  });
  await once(socket.bind(53, '127.0.0.1'), 'listening');
  return socket;
}

before(async () => {
  root = await temporaryFolder();
  if (process.env.INKMESH_ARCHIVE) {
    await mkdir(root + HOME, { recursive: true });
    await succeeds('tar', ['--extract', '--strip-components=1', '--file', path.resolve(process.env.INKMESH_ARCHIVE)], { cwd: root + HOME });
  } else {
    await succeeds(path.join(projectRoot, 'deploy/release/archive'), [build, '/', root + HOME]);
  }
  for (const folder of ['bin', 'proc']) await mkdir(path.join(root, folder));
  await symlink(`${HOME}/bin/inkmesh`, `${root}/bin/inkmesh`);
  await write('/dev/null', '');
  await write('/etc/hosts', '127.0.0.1 localhost ws1.test\n');
  for (const place of MOUNTS) await succeeds('mount', ['--rbind', place, root + place]);
});
after(async () => {
  for (const place of MOUNTS) await succeeds('umount', ['--lazy', root + place]);
  await rm(root, { recursive: true });
});

it('`inkmesh dev` starts three nodes, which serve the board and share a stroke', async () => {
  const dev = new Child('env', inside('dev', '--nodes', '3'));
  try {
    await inkmesh('status', 'http://127.0.0.1:8081', '--wait', '50');
    assert.match((await httpGet('http://127.0.0.1:8082/?board=demo')).text, /<html/);
    await write('/stroke.json', '{"from":"the archive"}\n');
    await inkmesh('draw', 'http://127.0.0.1:8081', 'demo', '/stroke.json');
    await until('ws3 has the stroke', async () => (await httpGet('http://127.0.0.1:8083/channels/demo/strokes')).text.includes('the archive'));
    const { pid } = JSON.parse((await httpGet('http://127.0.0.1:8081/status')).text);
    assert.equal(await readFile(`/proc/${pid}/comm`, 'utf8'), 'inkmesh\n');
    assert.ok((await readFile(`/proc/${pid}/cmdline`, 'utf8')).includes(`${HOME}/bin/inkmesh\0`), 'pidof finds it');
  } catch (error) {
    assert.fail(`${error.message}\n${dev.stdout}${dev.stderr}`);
  } finally {
    await dev.stop();
  }
  assert.equal(dev.exit.code, 0, dev.stderr);
});

it('nodes with host names, keys and TLS call a webhook, whatever modules the machine configures', async (context) => {
  await write('/etc/resolv.conf', 'nameserver 127.0.0.1\n');
  await write('/etc/nsswitch.conf', 'hosts: foreign\n');
  await write('/usr/lib/ssl/openssl.cnf', 'config_diagnostics = 1\nopenssl_conf = all\n[all]\nproviders = list\n[list]\nforeign = one\n[one]\nactivate = 1\n');
  const nameServer = await startNameServer();
  context.after(() => nameServer.close());

  await succeeds('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=test', '-keyout', 'tls.key', '-out', 'tls.pem',
    '-addext', 'subjectAltName=DNS:ws1.test,DNS:ws2.test,DNS:app.test'], { cwd: root });
  const calls = [];
  const app = https.createServer({ key: await readFile(`${root}/tls.key`), cert: await readFile(`${root}/tls.pem`) }, (request, response) => {
    request.on('data', (bytes) => calls.push(bytes)).on('end', () => response.end());
  });
  await once(app.listen(8443, '127.0.0.1'), 'listening');
  context.after(() => app.close().closeAllConnections());

  const entries = [];
  for (const n of [1, 2]) {
    const [key] = /^key: .*/m.exec(await inkmesh('keygen', `ws${n}`, '--folder', '/etc'));
    entries.push(`  - {id: ws${n}, client: "ws${n}.test:700${n}", gossip: "ws${n}.test:710${n}", mesh: "ws${n}.test:720${n}", ${key}}`);
  }
  await write('/hook.secret', `whsec_${randomBytes(32).toString('base64')}\n`);
  await write('/cluster.yaml', `nodes:
${entries.join('\n')}
key_file: /etc/{node}.key
auth: none
storage: {path: "/stores/{node}"}
tls: {certificate: /tls.pem, key: /tls.key}
webhooks: [{id: app, url: "https://app.test:8443/", secret_file: /hook.secret, every_s: 1}]
`);
  await write(AUTHORITIES, '');
  await copyFile(`${root}/tls.pem`, root + AUTHORITIES);
  const nodes = ['ws1', 'ws2'].map((id) => new Child('env', inside('node', '--config', '/cluster.yaml', '--node', id)));
  try {
    await inkmesh('status', 'https://ws1.test:7001', '--wait', '50');
    await write('/stroke.json', '{"over":"TLS"}\n');
    await inkmesh('draw', 'https://ws1.test:7001', 'drawing_named', '/stroke.json');
    assert.match(await inkmesh('export', 'https://ws2.test:7002', 'drawing_named'), /"over":"TLS"/);
    await until('the webhook reports the drawing', () => Buffer.concat(calls).includes('drawing_named'));

    await rm(root + AUTHORITIES);
    const untrusted = await run('env', inside('export', 'https://ws2.test:7002', 'drawing_named'));
    assert.equal(untrusted.code, 1);
    assert.match(untrusted.stderr, /SSL_CERT_FILE/);
    const hash = await succeeds('openssl', ['x509', '-noout', '-hash', '-in', `${root}/tls.pem`]);
    await write(`/etc/ssl/certs/${hash.trim()}.0`, await readFile(`${root}/tls.pem`, 'utf8'));
    await inkmesh('export', 'https://ws2.test:7002', 'drawing_named');
  } catch (error) {
    assert.fail(`${error.message}\n${nodes.map(({ stderr }) => stderr).join('')}`);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
  assert.deepEqual(nodes.map(({ exit }) => exit.code), [0, 0]);
});

it('has the licenses and names the sources of its libraries', async () => {
  const docs = `${root}${HOME}/share/doc/inkmesh`;
  const copyright = await readFile(`${docs}/copyright`, 'utf8');
  const sources = (await readFile(`${docs}/library_sources.txt`, 'utf8')).trim().split('\n');
  for (const source of sources) assert.ok(copyright.includes(`, from ${source.replace('=', ' ')}\n`), source);
  const libraries = await readdir(`${root}${HOME}/lib/inkmesh`);
  for (const [library, source] of [['libc.so', 'glibc'], ['libzmq.so', 'zeromq3'], ['libcurl.so', 'curl'], ['libgnutls.so', 'gnutls28']]) {
    assert.ok(libraries.some((name) => name.startsWith(library)), library);
    assert.ok(sources.some((line) => line.startsWith(`${source}=`)), source);
  }
  for (const words of ['GNU LESSER GENERAL PUBLIC LICENSE', 'from websocketpp ', 'HarfBuzz']) assert.ok(copyright.includes(words), words);
});

it('the launcher says what to do if it is taken out of its folder', async () => {
  await rename(`${root}${HOME}/bin/inkmesh`, `${root}/bin/inkmesh`);
  const { code, stderr } = await run('env', inside('--version'));
  assert.equal(code, 127);
  assert.match(stderr, /cannot find .*lib\/inkmesh.* make a symbolic link/);
});
