// docs/operating/production.md, with its cluster file, its commands and deploy/haproxy.cfg. Only addresses, ports and paths are replaced.
// The test takes the place of apt, runuser, systemd and Certbot. It sets up no firewall, but checks that no step needs a port that the page closes.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { Cluster, inkmesh, projectRoot } from '../support/cluster.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const haproxy = process.env.HAPROXY_BIN ?? '/usr/sbin/haproxy';
const page = await readFile(path.join(projectRoot, 'docs/operating/production.md'), 'utf8');
const { version } = JSON.parse(await readFile(path.join(projectRoot, 'package.json'), 'utf8'));

/** The page's only code block that contains `text`. */
function block(text) {
  const found = [...page.matchAll(/^```\w*\n(.*?)^```$/gms)].map(([, code]) => code).filter((code) => code.includes(text));
  assert.equal(found.length, 1, `code blocks with "${text}"`);
  return found[0];
}

/** Returns a function that replaces the page's addresses with loopback ports, and its paths with the cluster's folder. */
async function localizer(cluster) {
  const balancer = `127.0.0.1:${await freePort()}`;
  const ports = new Map();
  for (const [i, node] of cluster.nodes.entries()) {
    const host = `10.0.0.${7 + i}`;
    ports.set(`${host}:8081`, node.port).set(`${host}:9081`, node.gossipPort).set(`${host}:10081`, node.meshPort);
    ports.set(`${host}:9090`, await freePort());
  }
  return (text) => text
    .replace(/10\.0\.0\.\d+:\d+/g, (address) => `127.0.0.1:${ports.get(address) ?? assert.fail(`unknown address ${address}`)}`)
    .replaceAll('10.0.0.2', '127.0.0.1')
    .replaceAll('https://draw.example.org', `https://${balancer}`)
    .replaceAll('bind :443', `bind ${balancer}`)
    .replace(/\/etc\/(inkmesh|haproxy|letsencrypt\/live\/draw\.example\.org)|\/var\/lib\/inkmesh/g, cluster.folder)
    .replaceAll('/usr/share/doc/inkmesh/examples', path.join(projectRoot, 'deploy'));
}

/** The Debian package of each program. Null: every Debian server has it. */
const PACKAGES = {
  apt: null, cat: null, cd: null, echo: null, export: null, runuser: null, sed: null, systemctl: null, umask: null,
  curl: 'curl', inkmesh: `./inkmesh_${version}_amd64.deb`, openssl: 'openssl', scp: 'openssh-client',
};

it('the page installs each program and service before it uses it', () => {
  const installed = new Set([null]);
  const used = new Set();
  for (const [, language, lines, inline] of page.matchAll(/^```(\w*)\n(.*?)^```$|(?:[Rr]un|as in)\s`(.*?)`/gms)) {
    const script = language === 'sh' ? lines : inline ?? '';
    for (const command of script.replace(/'.*?'|\\\n/g, '').split(/[\n;|()]|&&/)) {
      const [program, verb, ...rest] = command.trim().split(/ +/);
      if (program === '' || program.includes('=')) continue;
      if (program === 'apt' && verb === 'install') for (const name of rest) installed.add(name);
      const needed = program === 'systemctl' && verb === 'restart' ? rest[0] : PACKAGES[program];
      assert.ok(installed.has(needed), `not installed: ${command}`);
      used.add(needed);
    }
  }
  for (const name of ['curl', 'nftables', 'haproxy']) assert.ok(used.has(name), name);
});

it("commands use a node's own address only on its server, where the firewall lets them through", () => {
  assert.match(block('table inet'), /priority 0;\s+iif lo accept/);
  const uses = [...page.matchAll(/http:\/\/10\.0\.0\.(\d+)/g)];
  assert.ok(uses.length > 0);
  for (const { 1: host, index } of uses) {
    assert.equal(page.slice(0, index).match(/On (each|the) [\w ]*?(server|balancer)/g).at(-1), `On the ${['first', 'second', 'third'][host - 7]} server`);
  }
});

it('the production example accepts a publish over TLS with a token, and refuses one without', async (test) => {
  const cluster = await Cluster.create();
  test.after(() => cluster.stop());
  const inFolder = (name) => path.join(cluster.folder, name);
  const local = await localizer(cluster);

  const { certificate, key } = await makeCertificate(cluster.folder, 'fullchain');
  await rename(key, inFolder('privkey.pem'));
  await mkdir(inFolder('bin'));
  await symlink(path.resolve(inkmesh), inFolder('bin/inkmesh'));
  await writeFile(inFolder('bin/runuser'), '#!/bin/sh -e\n[ "$1 $2 $3" = "-u inkmesh --" ]\nshift 3\nexec "$@"\n', { mode: 0o755 });
  await writeFile(inFolder('bin/systemctl'), '#!/bin/sh -e\n[ "$1 $2" = "enable --now" ]\ntouch "$3.started"\n', { mode: 0o755 });
  const env = { PATH: `${inFolder('bin')}:${process.env.PATH}`, SSL_CERT_FILE: certificate, CURL_CA_BUNDLE: certificate, no_proxy: '*' };
  const shell = async (commands) => {
    const { code, stdout, stderr } = await run('sh', ['-ec', local(commands)], { cwd: cluster.folder, env });
    assert.equal(code, 0, commands + stdout + stderr);
    return stdout;
  };

  let clusterFile = local(block('key_file:'));
  for (const { id } of cluster.nodes) {
    const line = await shell(`NODE=${id}\n${block('inkmesh keygen')}`);
    clusterFile = clusterFile.replace('key: "ed25519:..."', line.trim());
  }
  await shell(block('openssl rand'));
  await writeFile(cluster.configFile, clusterFile);
  const waiting = new Child('sh', ['-ec', `exec ${local(block(':9090 --wait'))}`], { env });
  test.after(() => waiting.stop());
  for (const [at, node] of cluster.nodes.entries()) {
    await shell(`NODE=${node.id}\n${block('inkmesh check')}`);
    assert.ok(existsSync(inFolder(`inkmesh@${node.id}.started`)));
    node.start();
    const missing = cluster.nodes.slice(at + 1).map(({ id }) => id).join(', ');
    const oneLine = new RegExp(`ended:\\n- .* waiting for ${missing}, which is normal .*\\n$`);
    if (missing) await until(`one line says that ${missing} must start`, () => oneLine.test(waiting.stderr));
  }
  assert.equal((await waiting.exited).code, 0, waiting.stderr);
  assert.match(waiting.stdout, /^No problems/);

  await shell(block('haproxy.cfg'));
  await writeFile(inFolder('haproxy.cfg'), local(await readFile(inFolder('haproxy.cfg'), 'utf8')));
  const balancer = new Child(haproxy, ['-db', '-f', inFolder('haproxy.cfg')]);
  test.after(() => balancer.stop());

  const printed = await shell(block('inkmesh draw'));
  const strokes = printed.split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
  assert.deepEqual(strokes.map(({ user, data }) => [user, data.t]), [['ann', 'pen']]);

  // On a busy machine all nodes can be late for a health check, and HAProxy then answers 503 itself.
  const status = await until('a node answers the publish without a token', async () => {
    const [, code] = (await shell(block('curl -i'))).split(' ');
    return code !== '503' && code;
  });
  assert.equal(status, '401');

  // The advice for a node that does not answer must lead to the page's command.
  assert.match(await shell(block('--one')), /Only ws2 was asked/);
  await cluster.node('ws2').stop();
  const ask = block('inkmesh draw').split('\n').slice(0, 2).join('\n').replace(' --wait 120', '');
  await until('the advice', async () => /- ws2: .*inkmesh status URL --one on its own server, with its admin address/.test(await shell(ask)));
});
