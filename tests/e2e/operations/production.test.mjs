// docs/operating/production.md, with its cluster file, its commands and deploy/haproxy.cfg. Only addresses, ports and paths are replaced.
// The test takes the place of apt, sudo, systemd and Certbot, and sets up no firewall.
import assert from 'node:assert/strict';
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { Cluster, inkmesh, projectRoot } from '../support/cluster.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const haproxy = process.env.HAPROXY_BIN ?? '/usr/sbin/haproxy';
const page = await readFile(path.join(projectRoot, 'docs/operating/production.md'), 'utf8');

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

it('the production example accepts a publish over TLS with a token, and refuses one without', async (test) => {
  const cluster = await Cluster.create();
  test.after(() => cluster.stop());
  const inFolder = (name) => path.join(cluster.folder, name);
  const local = await localizer(cluster);

  const { certificate, key } = await makeCertificate(cluster.folder, 'fullchain');
  await rename(key, inFolder('privkey.pem'));
  await mkdir(inFolder('bin'));
  await symlink(path.resolve(inkmesh), inFolder('bin/inkmesh'));
  const env = { PATH: `${inFolder('bin')}:${process.env.PATH}`, SSL_CERT_FILE: certificate, CURL_CA_BUNDLE: certificate, no_proxy: '*' };
  const shell = async (commands) => {
    const { code, stdout, stderr } = await run('sh', ['-ec', local(commands)], { cwd: cluster.folder, env });
    assert.equal(code, 0, commands + stdout + stderr);
    return stdout;
  };

  let clusterFile = local(block('key_file:'));
  for (const { id } of cluster.nodes) {
    const line = await shell(block('inkmesh keygen').replace('ws1', id));
    clusterFile = clusterFile.replace('key: "ed25519:..."', line.trim());
  }
  await shell(block('openssl rand'));
  await writeFile(cluster.configFile, clusterFile);
  for (const node of cluster.nodes) {
    await shell(block('inkmesh check').replace('sudo -u inkmesh ', '').replace('ws1', node.id));
    node.start();
  }
  await shell(block('inkmesh status http://'));

  await shell(block('haproxy.cfg'));
  await writeFile(inFolder('haproxy.cfg'), local(await readFile(inFolder('haproxy.cfg'), 'utf8')));
  const balancer = new Child(haproxy, ['-db', '-f', inFolder('haproxy.cfg')]);
  test.after(() => balancer.stop());

  const printed = await shell(block('inkmesh draw'));
  const strokes = printed.split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
  assert.deepEqual(strokes.map(({ user, data }) => [user, data.t]), [['ann', 'pen']]);

  // On a busy machine all nodes can be late for a health check, and HAProxy then answers 503 itself.
  const status = await until('a node answers the publish without a token', async () => {
    const [, code] = (await shell(block('curl'))).split(' ');
    return code !== '503' && code;
  });
  assert.equal(status, '401');
});
