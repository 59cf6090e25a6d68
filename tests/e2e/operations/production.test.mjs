// docs/operating/production.md, by_hand.md and whiteboard.md, with their commands as they stand, on machines with real nodes, firewalls and HAProxy.
// The script `machines` takes the place of apt, ssh, scp, systemd and Certbot. It needs root, namespaces and mounts: without them, the test
// is skipped.
import assert from 'node:assert/strict';
import { chmod, copyFile, link, mkdir, readFile, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { inkmesh, projectRoot, temporaryFolder } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { prefixOf } from '../support/sign_in.mjs';

const [BALANCER, STRANGER, WS1, WS2, WS3, WS4] = [2, 3, 7, 8, 9, 10].map((host) => `10.0.0.${host}`);
/** Of a second cluster. Each machine 10.0.0.N also has the address fd00::N. */
const SMALL = [17, 18, 19].map((host) => `10.0.0.${host}`);
const SCHOOL = '10.0.0.20';
const NAMESPACES = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** Each look starts several processes. */
const LOOK_EVERY_MS = 300;

const readPage = (name) => readFile(path.join(projectRoot, 'docs/operating', name), 'utf8');
const { version } = JSON.parse(await readFile(path.join(projectRoot, 'package.json'), 'utf8'));
const blocksOf = (text) => [...text.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, code]) => code);
const blocks = blocksOf(await readPage('production.md') + await readPage('by_hand.md'));
const unused = new Set(blocks);

if ((await run('unshare', [...NAMESPACES, 'ip', 'link', 'add', 'name', 'lan', 'type', 'bridge'])).code !== 0) {
  console.log('Skipped: this machine does not allow namespaces and bridges.');
  process.exit(77);
}

let folder;
let env;
let lab;
let labPid;

/** The page's only code block that contains `text`. */
function block(text) {
  const found = blocks.filter((code) => code.includes(text));
  assert.equal(found.length, 1, `code blocks with "${text}"`);
  unused.delete(found[0]);
  return found[0];
}

const attempt = (machine, script) =>
  run('nsenter', ['--target', labPid, '--net', '--pid', '--mount', '--root', 'ssh', '-t', `root@${machine}`, script], { env, timeoutMs: 180_000 });

async function on(machine, script) {
  const { code, stdout, stderr } = await attempt(machine, script);
  assert.equal(code, 0, script + stdout + stderr);
  return stdout;
}

async function refused(machine, script, message) {
  const { code, stderr } = await attempt(machine, script);
  assert.equal(code, 1, stderr);
  assert.match(stderr, message);
}

const eventually = (machine, script) => until(script, async () => await on(machine, script) || true, undefined, LOOK_EVERY_MS);
/** The lines of `inkmesh init` that install its folders. */
const printedLines = (output) => output.match(/(?<=^  )(scp|sh) .*\n/gm).join('');
const addServer = () => block('10.0.0.10').split('\n')[0];
const strokes = (output) => output.split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));

before(async () => {
  folder = await temporaryFolder();
  await chmod(folder, 0o755);
  const inLab = (name) => path.join(folder, name);
  await mkdir(inLab('bin'));
  await mkdir(inLab('share/inkmesh'), { recursive: true });
  await copyFile(path.join(projectRoot, 'deploy/cluster.yaml'), inLab('share/inkmesh/cluster.yaml'));
  // The service's user may be unable to enter the build folder.
  await link(inkmesh, inLab('bin/inkmesh')).catch(() => copyFile(inkmesh, inLab('bin/inkmesh')));
  const script = path.join(projectRoot, 'tests/e2e/operations/machines');
  for (const tool of ['apt', 'certbot', 'scp', 'ssh', 'systemctl']) await symlink(script, inLab(`bin/${tool}`));
  env = {
    LAB: folder, DEPLOY: path.join(projectRoot, 'deploy'), PATH: `${inLab('bin')}:${process.env.PATH}:/usr/sbin`,
    SSL_CERT_FILE: inLab('ca.pem'), CURL_CA_BUNDLE: inLab('ca.pem'), no_proxy: '*',
  };
  lab = new Child('unshare', [...NAMESPACES, script, 'boot', BALANCER, STRANGER, WS1, WS2, WS3, WS4, SCHOOL, ...SMALL], { env });
  await until('the machines run', () => lab.stdout.includes('booted') || lab.exit);
  assert.ok(lab.running, lab.stderr);
  labPid = (await run('pgrep', ['-P', String(lab.pid)])).stdout.trim();
});

after(async () => {
  await lab?.stop('SIGKILL');
  await rm(folder, { recursive: true, force: true });
});

it('two commands set up three servers and a balancer, and so do the printed lines', async () => {
  for (const server of [WS1, WS2, WS3]) await on(server, block(`./inkmesh_${version}_amd64.deb`));
  await on(BALANCER, block('certbot haproxy'));
  // As in the stock file of Fedora.
  await on(BALANCER, "printf 'frontend main\\n  bind *:5000\\nbackend app\\n  server app1 127.0.0.1:5001\\n' >>/etc/haproxy/haproxy.cfg");
  await on(WS1, 'nft add table inet mine');
  const [init, apply] = block('--balancer').split('\n');
  assert.equal(printedLines(await on(WS1, init)), block('scp -r'));
  await on(WS1, block('scp -r'));
  assert.equal(await on(WS2, 'grep -rlFf /etc/inkmesh/token.secret . || true; ls ws2/*.key 2>/dev/null || true'), '');
  assert.match(await on(WS2, block('--wait 120')), /^No problems/m);
  assert.match(await on(WS1, apply), /Nothing to do[^]*No problems/);

  assert.equal(await on(WS1, 'nft list tables | sort'), 'table inet inkmesh\ntable inet mine\n');
  assert.equal(await on(WS2, 'cd /etc/inkmesh; stat -c "%n %a %U:%G" *'),
    ['cluster.yaml', 'firewall.nft', 'token.secret', 'ws2.key'].map((name) => `${name} 640 root:inkmesh\n`).join(''));
  assert.equal(await on(BALANCER, 'stat -c %a /etc/haproxy/draw.example.org.pem'), '600\n');
});

it('a publish needs a token', async () => {
  assert.deepEqual(strokes(await on(WS1, block('inkmesh draw'))).map(({ data }) => data.t), ['pen']);
  // On a busy machine all nodes can be late for a health check, and HAProxy then answers 503 itself.
  await eventually(STRANGER, `curl -si https://draw.example.org/channels/drawing_demo/strokes --json '{"client":"test","op":1,"data":1}' | grep '^HTTP/.* 401'`);
});

it('the firewall admits only the servers, the balancer, and what the operator adds', async () => {
  assert.match(await on(WS1, `inkmesh status http://${WS2}:11081`), /ws3/);
  await on(WS1, `inkmesh backup http://${WS2}:8081 backup`);
  // A counter behind the rules shows what they let through, without a wait for an answer that never comes.
  await on(WS2, `nft 'add table inet seen; add set inet seen ports { typeof ip saddr . tcp dport; flags dynamic; }
    add chain inet seen input { type filter hook input priority 10; }; add rule inet seen input add @ports { ip saddr . tcp dport }'`);
  const admitted = async (machine) => {
    await on(machine, `for port in 8081 9081 11081 10081; do curl -s --max-time 0.3 http://${WS2}:$port >/dev/null || true; done
      curl -s http://${WS2}:22 || [ $? = 7 ]`);
    const seen = await on(WS2, 'nft list set inet seen ports');
    return [22, 8081, 9081, 10081, 11081].filter((port) => new RegExp(`${machine} \\. ${port}\\b`).test(seen));
  };
  assert.deepEqual(await admitted(STRANGER), [22]);
  await on(BALANCER, `curl -sf http://${WS2}:8081/healthz`);
  assert.deepEqual(await admitted(BALANCER), [22, 8081]);
  await on(WS2, block('firewall-vpn.nft').replace('vpn0', 'eth0'));
  await on(STRANGER, `curl -sf http://${WS2}:11081/metrics`);
});

it('on a server, the commands of an operator need no token, and the status no address', async () => {
  assert.match(await on(WS3, 'inkmesh status'), /3 of 3 nodes answered/);
  assert.equal(await on(WS3, `url=https://draw.example.org
    inkmesh export $url drawing_demo -q | inkmesh import $url drawing_copy -q
    inkmesh list $url | grep -c drawing_
    inkmesh delete $url drawing_copy --yes -q >/dev/null`), '2\n');
});

it('the status falls back to an admin address while the nodes lack the key of the file', async () => {
  assert.match(await on(WS3, `cp -p /etc/inkmesh/token.secret kept.secret; openssl rand -hex 32 >/etc/inkmesh/token.secret
    inkmesh status || true; cp -p kept.secret /etc/inkmesh/token.secret`), /3 of 3 nodes answered/);
});

it('a node is found by its address', async () => {
  assert.match(await on(WS3, 'inkmesh check /etc/inkmesh/cluster.yaml'), /is correct\. This is the server of ws3\./);
  assert.match(await on(WS3, 'sed s/{node}.key/absent.key/ /etc/inkmesh/cluster.yaml >other.yaml; inkmesh check other.yaml --quiet 2>&1'),
    /^Warning: ws3 would not start as this user: .*absent\.key/);
});

it('HAProxy gets a renewed certificate', async () => {
  await on(BALANCER, 'certbot certonly --standalone --cert-name draw.example.org --domain draw.example.org; /etc/letsencrypt/renewal-hooks/deploy/*');
  // HAProxy has port 80 by now.
  assert.equal(await on(BALANCER, 'grep port /etc/letsencrypt/renewal/draw.example.org.conf'), 'http01_port = 8402\n');
  assert.equal(await on(BALANCER, `mkdir /etc/letsencrypt/renewal-hooks/pre; touch /etc/letsencrypt/renewal-hooks/pre/stop_haproxy; sh balancer/install >/dev/null
    grep -c port /etc/letsencrypt/renewal/draw.example.org.conf || rm -r /etc/letsencrypt/renewal-hooks/pre`), '0\n', 'with such a hook, Certbot keeps port 80');
  await eventually(STRANGER, 'curl -sf https://draw.example.org/healthz');
});

it('install refuses the folder of another server, and keeps edits and secrets', async () => {
  await refused(WS1, 'sh draw.example.org/ws2/install', /this folder is for the server with the address 10\.0\.0\.8/);
  await on(WS1, 'echo "# mine" >>/etc/inkmesh/cluster.yaml');
  await refused(WS1, 'sh ws1/install', /cluster\.yaml has changes that this folder lacks/);
  await on(WS1, 'cp /etc/inkmesh/cluster.yaml draw.example.org');
  await on(BALANCER, 'echo "# mine" >>/etc/haproxy/haproxy.cfg');
  await refused(BALANCER, 'sh balancer/install', /haproxy\.cfg has changes that this folder lacks/);
  await refused(BALANCER, `cd /etc/haproxy; mv haproxy.cfg edited; trap 'mv edited haproxy.cfg' EXIT; cp haproxy.cfg.original haproxy.cfg; sh $OLDPWD/balancer/install`,
    /HAProxy serves something else/);
  await on(BALANCER, `cp /etc/haproxy/haproxy.cfg ../${WS1}/draw.example.org`);

  const secrets = () => on(WS3, 'cat /etc/inkmesh/ws3.key /etc/inkmesh/token.secret');
  const installed = await secrets();
  await refused(WS3, 'echo other | tee ws3/ws3.key >ws3/token.secret; sh ws3/install', /correct the errors above/);
  assert.equal(await secrets(), installed);
  await refused(WS3, 'cp -p /etc/inkmesh/token.secret kept; openssl rand -hex 32 >/etc/inkmesh/token.secret; sh ws3/install', /has never had/);
  await on(WS3, 'cp -p kept /etc/inkmesh/token.secret');
});

it('adding a server from the wrong place harms no cluster', async () => {
  const { code, stderr } = await attempt(WS2, addServer());
  assert.equal(code, 2);
  assert.match(stderr, /already belongs to the cluster draw\.example\.org/);
  await on(WS2, `${stderr.slice(stderr.indexOf('mkdir'))}inkmesh init draw.example.org | grep 'with 3 nodes'`);

  // A machine without a node cannot know.
  await on(WS4, block('nftables'));
  const [node, balancer] = printedLines(await on(STRANGER, `inkmesh init draw.example.org ${WS4} --balancer ${BALANCER}`)).split('\n');
  await on(STRANGER, node);
  await refused(STRANGER, balancer, /this balancer serves another cluster/);
});

it('a server is added to the running cluster', async () => {
  await on(WS1, 'cp -r ws1 old');
  const { stderr } = await attempt(WS1, printedLines(await on(WS1, addServer())).match(/.*ws4\/install/)[0]);
  assert.match(stderr, /this server belongs to another cluster/);
  await on(WS4, stderr.slice(stderr.indexOf('systemctl')));
  assert.match(await on(WS1, block('10.0.0.10')), /reload HAProxy/, 'its file was edited there, so nobody knows what it runs');
  assert.match(await on(WS4, block('--wait 120')), /^No problems[^]*ws4/m);
  await on(WS4, 'grep "# mine" /etc/inkmesh/cluster.yaml');
  await on(BALANCER, 'grep "# mine" /etc/haproxy/haproxy.cfg; grep "server ws4 10.0.0.10:8081" /etc/haproxy/haproxy.cfg');
  await refused(WS1, 'sh old/install', /has changes that this folder lacks/);
});

it('a removed server retires through the firewall, and HAProxy is not reloaded', async () => {
  const worker = await on(BALANCER, 'pgrep -nx haproxy');
  await on(WS1, printedLines(await on(WS1, "sed -i '/id: ws2/,+5d' draw.example.org/cluster.yaml; inkmesh init draw.example.org")));
  assert.equal(await on(BALANCER, 'pgrep -nx haproxy'), worker);
  assert.match(await on(WS2, 'inkmesh retire 2>&1'), /ws2 is retired[^]*\/etc\/inkmesh still has/);
  await on(WS1, block('--wait 120'));
  assert.equal(strokes(await on(WS1, block('inkmesh draw'))).length, 2);
});

it('one server with TLS grows to three, with host names and IPv6', async () => {
  const [first] = SMALL;
  for (const server of SMALL) await on(server, block('nftables'));
  await on(first, printedLines(await on(first, 'inkmesh init small.example.org small1')));
  await on(first, block('--wait 120') + block('inkmesh draw'));
  const lines = printedLines(await on(first, 'inkmesh init small.example.org small2 fd00::19'));
  // Nothing listens there, so the check does not wait for the firewall's silence.
  await on(first, 'cp -r small.example.org/ws2 ws2 && sed -i "s/\\[.*\\]/[::1]/" ws2/joins');
  await refused(first, `scp -r ws2 root@${SMALL[1]}: && ssh -t root@${SMALL[1]} sh ws2/install`, /Install the other servers' folders first/);
  await on(first, lines);
  assert.match(await on(SMALL[2], block('--wait 120')), /^No problems[^]*ws3/m);
  assert.equal(strokes(await on(SMALL[2], block('inkmesh draw'))).length, 2);
});

it('a school goes from an empty server to the first class link', async () => {
  const commands = blocksOf(await readPage('whiteboard.md'));
  // single_sign_on.test.mjs uses the line for nginx.
  const [install, invite, revoke, ofAdmin, ...more] = commands.filter((code) => !code.includes('inkmesh-secret.conf'));
  assert.deepEqual(more, []);
  assert.ok(install.includes(`inkmesh_${version}_amd64.deb`));
  const output = await on(SCHOOL, `echo ${SCHOOL} draw.example.org >/etc/hosts; HOME=$PWD\n${install.trimEnd()} --yes`);
  assert.match(output, /No problems/);

  const [, token] = /^https:\/\/draw\.example\.org\/boards#sign-in=(\S+)\n$/.exec(await on(SCHOOL, invite));
  const channel = `drawing_${prefixOf(token)}maths`;
  const curl = (bearer, target) => `curl -s -H 'Authorization: Bearer ${bearer}' https://draw.example.org/${target}`;
  const { token: ofClass } = JSON.parse(await on(SCHOOL, `${curl(token, 'links')} -d '${JSON.stringify({ channel, right: 'write' })}'`));
  const draw = `${curl(ofClass, `channels/${channel}/strokes`)} -d '{"client":"pupil","op":1,"data":1}'`;
  assert.match(await on(SCHOOL, draw), /"seq":1/);
  assert.match(await on(SCHOOL, curl((await on(SCHOOL, ofAdmin)).trim(), 'channels')), /maths/);
  await on(SCHOOL, revoke);
  assert.match(await on(SCHOOL, draw), /the token was revoked/);
});

it('every command of the pages was run', () => assert.deepEqual([...unused], []));
