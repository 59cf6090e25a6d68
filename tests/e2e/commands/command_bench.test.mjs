// inkmesh bench, through the shipped HAProxy with TLS and tokens, and through a proxy that changes what passes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { after, before, it } from 'node:test';
import WebSocket, { WebSocketServer } from 'ws';
import { startCluster, startHaproxy } from '../support/balancer.mjs';
import { inkmesh } from '../support/cluster.mjs';
import { listAll } from '../support/listings.mjs';
import { Child, run, until } from '../support/process.mjs';
import { makeCertificate, requireTokens } from '../support/tokens.mjs';
import { reloadAll } from '../support/waits.mjs';
import { Wire } from '../support/wire.mjs';

const PER_ADDRESS = 8;
const SMALL = ['--people', '6', '--seconds', '1'];
// The second one only begins like the names of a run.
const REAL = ['drawing_real', 'inkmesh-bench:0123456789ab-notes'];

let cluster;
let balancer;
let url;
let env;
before(async () => {
  cluster = await startCluster({ perAddress: PER_ADDRESS, prepare: async (created) => {
    await requireTokens(created);
    created.settings.trusted_proxies = '[127.0.0.2]';
  } });
  // So the command's own address, 127.0.0.1, is not that of a trusted proxy.
  balancer = await startHaproxy(cluster, 'haproxy.cfg', (text) => text.replace('balance leastconn', '$&\n    source 127.0.0.2'));
  url = `https://${balancer.address}`;
  env = { SSL_CERT_FILE: cluster.certificate.certificate, INKMESH_TOKEN: cluster.adminToken };
  const file = path.join(cluster.folder, 'stroke.jsonl');
  await writeFile(file, '"real"\n');
  for (const channel of REAL) assert.equal((await run(inkmesh, ['draw', url, channel, file], { env })).code, 0);
});
after(async () => {
  await balancer?.child.stop();
  await cluster?.stop();
});

const bench = (options, more = {}) => run(inkmesh, ['bench', ...options], { env: { ...env, ...more } });

async function measure(options, wantedCode = 0, more = {}) {
  const { code, stdout, stderr } = await bench([...options, '--json', '--yes'], more);
  assert.equal(code, wantedCode, stderr + stdout);
  return JSON.parse(stdout);
}

const drawings = async () => (await listAll(cluster.nodes[0], '/channels')).map(({ channel }) => channel).sort();
const onlyRealDrawings = () => until('only the real drawings are left', async () => String(await drawings()) === String(REAL));

/** Starts a run that lasts until it is ended, and waits for strokes in both of its drawings. */
async function startLongRun(address = url) {
  await onlyRealDrawings();
  const child = new Child(inkmesh, ['bench', address, '--people', '6', '--seconds', '600', '--yes'], { env });
  await until('the run draws', async () => {
    assert.ok(child.running, child.stderr);
    return (await drawings()).length === REAL.length + 2;
  });
  return child;
}

const withoutClients = () => until('nobody is connected', async () =>
  (await Promise.all(cluster.nodes.map((node) => node.status()))).every(({ connections }) => connections === 0));

/**
 * A proxy in front of the first node. `change` gets each message for a client, and a function that sends one. `hellos` collects the first
 * message of each client.
 */
async function startProxy(test, change = (text, send) => send(text), server = http.createServer()) {
  const [node] = cluster.nodes;
  const hellos = [];
  server.on('request', (request, response) => {
    request.pipe(http.request(node.http + request.url, { method: request.method, headers: request.headers, agent: false }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }).on('error', () => response.destroy()));
  });
  new WebSocketServer({ server }).on('connection', (client) => {
    const upstream = new WebSocket(node.ws, ['inkmesh.v1']);
    const opened = new Promise((resolve) => upstream.once('open', resolve));
    client.once('message', (bytes) => hellos.push(JSON.parse(bytes)));
    client.on('message', (bytes) => opened.then(() => upstream.send(String(bytes))));
    // In fragments, as some proxies send.
    upstream.on('message', (bytes) => change(String(bytes), (text) => {
      client.send(text.slice(0, 5), { fin: false });
      client.send(text.slice(5));
    }));
    for (const [one, other] of [[client, upstream], [upstream, client]]) one.on('error', () => {}).on('close', () => other.terminate());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => server.close());
  return { url: `http://127.0.0.1:${server.address().port}`, hellos };
}

it('measures an idle cluster without a question, and deletes only its own drawings', async () => {
  await withoutClients();
  const { code, stdout, stderr } = await bench([url, ...SMALL]);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^6 people in groups of 3 drew 5 strokes a second each, for 1 s\./);
  assert.match(stdout, /\ndelivery( +[\d.]+ m?s){5}\nacknowledgement /);
  assert.match(stdout, / m?s +\d+ +#{40}\n/);
  assert.match(stdout, /All \d+ deliveries, with those of the warm-up, came once and in order/);
  assert.match(stderr, /deleted its 2 drawings/);
  await onlyRealDrawings();
});

it('draws nothing with an unknown certificate, a weak token, or a rate over the limit', async () => {
  const deletions = async () => (await cluster.nodes[0].status()).deletions.channels;
  const earlier = await deletions();
  for (const [options, more, message] of [
    [[], { SSL_CERT_FILE: '' }, /its certificate is not accepted/],
    [[], { INKMESH_TOKEN: cluster.issuer.token({ '*': 'write' }) }, /could not delete the benchmark's drawings/],
    [[], { INKMESH_TOKEN: cluster.issuer.token({ '*': 'admin' }, { ttl: 90 }) }, /The token would expire/],
    [['--rate', '201'], {}, /limits\.publish_per_s/],
  ]) {
    const { code, stdout, stderr } = await bench([url, ...SMALL, '--yes', ...options], more);
    assert.equal(code, 1, stderr);
    assert.match(stdout + stderr, message);
  }
  assert.equal(await deletions(), earlier);
});

it("checks the issuer and the name of the certificate on each person's connection", async (test) => {
  const read = async ({ certificate, key }) => ({ cert: await readFile(certificate), key: await readFile(key) });
  const misnamed = { ...cluster.certificate, certificate: path.join(cluster.folder, 'misnamed.pem') };
  await run('openssl', ['req', '-x509', '-key', misnamed.key, '-subj', '/CN=other.example.org', '-out', misnamed.certificate]);
  const own = await read(cluster.certificate);
  const trusted = path.join(cluster.folder, 'trusted.pem');
  await writeFile(trusted, [own.cert, await readFile(misnamed.certificate)]);
  for (const [files, host, reason] of [
    [await makeCertificate(cluster.folder, 'stranger'), '127.0.0.1', /self.signed/],
    [misnamed, '127.0.0.1', /IP address mismatch/],
    [misnamed, 'localhost', /hostname mismatch/i],
  ]) {
    const later = await read(files);
    const server = https.createServer(own);
    // The command's last request before people connect.
    server.on('request', (request) => request.url === '/welcome' && server.setSecureContext(later));
    await startProxy(test, undefined, server);
    const { failure } = await measure([`https://${host}:${server.address().port}`, ...SMALL], 1, { SSL_CERT_FILE: trusted });
    assert.match(failure, /a connection did not open: no TLS connection: its certificate is not accepted/);
    assert.match(failure, reason);
  }
});

it('asks before it loads a cluster that is in use, or whose status it cannot read', async () => {
  const person = await Wire.open(cluster.nodes[2].ws, { hello: 'ann', token: cluster.adminToken });
  const used = await bench([url, ...SMALL]);
  person.socket.terminate();
  assert.equal(used.code, 2);
  assert.match(used.stderr, /The cluster is in use[^]*--yes answers the question/);
  const unknown = await bench([url, ...SMALL], { INKMESH_TOKEN: cluster.issuer.token({ 'inkmesh-bench:*': 'admin' }) });
  assert.equal(unknown.code, 2);
  assert.match(unknown.stderr, /The cluster may be in use/);
});

it('finds the cluster in its folder, and gives people a token for nothing but their drawings', async (test) => {
  const proxy = await startProxy(test);
  const folder = path.join(cluster.folder, 'draw.example.org');
  await mkdir(path.join(folder, 'versions'), { recursive: true });
  await copyFile(cluster.issuer.file, path.join(folder, path.basename(cluster.issuer.file)));
  await writeFile(path.join(folder, 'cluster.yaml'), cluster.yaml((node, role) => node[`${role}Port`])
    .replace(/client: (\S+)/g, `client: {listen: "$1", advertise: "${proxy.url}"}`));
  const result = await measure([folder, '--people', '3', '--seconds', '1'], 0, { INKMESH_TOKEN: '' });
  const [{ people, strokes, latency_us: latency, ack_latency_us: acks }] = result.steps;
  assert.deepEqual([result.ok, people, latency.count, acks.count], [true, 3, 3 * strokes, strokes]);
  assert.equal(latency.histogram.reduce((sum, { count }) => sum + count, 0), latency.count);
  const rights = proxy.hellos.map(({ token }) => JSON.stringify(JSON.parse(Buffer.from(token.split('.')[1], 'base64url')).channels));
  assert.deepEqual([...new Set(rights)].map((text) => text.replace(/[0-9a-f]{12}/, 'RUN')),
    ['{"inkmesh-bench:*":"admin"}', '{"inkmesh-bench:RUN-*":"write"}']);
});

for (const [fault, times] of [['lost', 0], ['repeated', 2]]) {
  it(`fails with exit code 6 if a stroke is ${fault}`, async (test) => {
    let changed = false;
    const proxy = await startProxy(test, (text, send) => {
      const changes = !changed && text.startsWith('{"type":"stroke');
      changed ||= changes;
      for (let i = 0; i < (changes ? times : 1); i++) send(text);
    });
    const result = await measure([proxy.url, '--people', '3', '--seconds', '1'], 6);
    assert.deepEqual(Object.keys(result.deliveries).filter((key) => result.deliveries[key] > 0), ['checked', fault]);
    assert.deepEqual([result.ok, result.drawings], [false, { deleted: 1, left: 0 }]);
  });
}

it('a ramp ends at the latency limit', async (test) => {
  const proxy = await startProxy(test, (text, send) => setTimeout(send, 60, text));
  const result = await measure([proxy.url, '--ramp', '--limit', '50', '--people', '3', '--seconds', '1'], 1);
  assert.equal(result.people, 0);
  assert.ok(result.steps.every((step) => step.overloaded || step.latency_us.p50 > 50_000));
  assert.match(result.bottleneck.kind, /cluster|generator|network/);
});

it('a ramp names the limit for one address, and needs no more drawings than its largest step', async () => {
  await withoutClients();
  const result = await measure([url, '--ramp', '--limit', '60000', '--people', '12', '--seconds', '1']);
  assert.deepEqual([result.bottleneck.kind, result.bottleneck.setting], ['limit', 'limits.connections_per_address']);
  assert.deepEqual(result.steps.slice(0, 2).map(({ people }) => people), [12, 18]);
  assert.ok(result.people >= 18 && result.people <= 3 * PER_ADDRESS, `${result.people} people`);
  assert.equal(result.at_least, true);
  assert.deepEqual(result.drawings, { deleted: result.people / 3, left: 0 });
});

it('at a trusted address, each person counts as an address', async () => {
  cluster.settings.trusted_proxies = '[127.0.0.2, 127.0.0.1/32]';
  await cluster.writeConfig();
  await reloadAll(cluster.nodes);
  assert.equal((await measure([url, '--people', '36', '--seconds', '1', '--rate', '1'])).people, 36);
});

it('names the limit of its own descriptors', async () => {
  const options = ['bench', url, '--people', '300', '--yes', '--json'];
  const { code, stdout, stderr } = await run('prlimit', ['--nofile=64', inkmesh, ...options], { env });
  assert.equal(code, 1, stderr);
  assert.equal(JSON.parse(stdout).bottleneck.setting, 'ulimit -n');
});

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  it(`deletes its drawings after ${signal}`, async () => {
    const child = await startLongRun();
    child.process.kill(signal);
    assert.deepEqual(await child.exited, { code: 1, signal: null }, child.stderr);
    assert.match(child.stderr, /interrupted[^]*deleted its 2 drawings/);
    await onlyRealDrawings();
  });
}

it('deletes the drawings of a run that was killed, but not those of one that runs', async () => {
  const child = await startLongRun();
  assert.match((await bench([url, '--clean'])).stderr, /no earlier run has left drawings/);
  await child.stop('SIGKILL');
  await withoutClients();
  assert.match((await bench([url, ...SMALL, '--yes'])).stderr, /deleted 2 drawings of earlier runs/);
  await onlyRealDrawings();
});

it('uses all nodes if it is given one, and deletes its drawings when that node dies', async () => {
  await withoutClients();
  const node = cluster.nodes[2];
  const child = await startLongRun(node.http);
  for (const one of cluster.nodes) assert.equal((await one.status()).subscriptions, 2);
  await node.kill();
  assert.deepEqual(await child.exited, { code: 1, signal: null }, child.stderr);
  assert.match(child.stderr, /ended early[^]*deleted its 2 drawings/);
  assert.equal(child.stdout, 'The run has failed.\n');
  node.start();
  await cluster.ready();
  await onlyRealDrawings();
});
