// Webhooks of two real nodes. The receivers are on loopback, and check signatures with the library of Standard Webhooks.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { chmod, readFile, readdir, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { text as bodyOf } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { receiver } from '../fixtures/webhook_receiver.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { WITH_LIBCURL, makeChain } from '../support/libcurl.mjs';
import { run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const IN_URL = 'key-in-the-url';
const newSecret = () => `whsec_${randomBytes(32).toString('base64')}`;
const secrets = [newSecret(), newSecret()];
const receivers = [];
let cluster, ws1, secretFile, main, unlisted;
let op = 0;

/** `trouble`, if set, is a request listener that answers in place of the receiver. */
class Receiver {
  secret = secrets[0];
  trouble = undefined;
  connections = 0;
  attempts = []; // {id, url}
  calls = []; // the `data` of those that were accepted

  static async start(tls) {
    const self = new Receiver();
    const listener = (request, response) => {
      self.attempts.push({ id: request.headers['webhook-id'], url: request.url });
      (self.trouble ?? self.accept)(request, response);
    };
    self.server = tls ? https.createServer(tls, listener) : http.createServer(listener);
    self.server.on('connection', () => ++self.connections);
    await once(self.server.listen(0, '127.0.0.1'), 'listening');
    self.url = `${tls ? 'https' : 'http'}://127.0.0.1:${self.server.address().port}`;
    receivers.push(self);
    return self;
  }

  accept = (request, response) => receiver(this.secret, async (data) => void this.calls.push(data))(request, response);

  changes(node, from = 0) {
    return this.calls.slice(from).filter((call) => call.node === node.id).flatMap((call) => call.changes);
  }

  /** Waits until each node has reported the channel in a call from number `from` on. */
  hears(channel, from = 0) {
    return until(`both nodes report ${channel}`,
      () => cluster.nodes.every((node) => this.changes(node, from).some((change) => change.channel === channel)));
  }
}

const hook = (id, to, more = {}) => ({ id, url: `${to.url}/in?key=${IN_URL}`, secret_file: secretFile, every_s: 1, ...more });
const mainHook = (more) => hook('main', main, { prefix: 'drawing_', ...more });
const statusOf = async (id) => (await ws1.status()).webhooks.find((each) => each.id === id);
const failsWith = (id, pattern) => until(`${id} fails with ${pattern}`, async () => pattern.test((await statusOf(id)).error));
const writeSecrets = (...list) => writeFile(secretFile, `${list.join('\n')}\n`, { mode: 0o600 });

async function reload(...hooks) {
  cluster.settings.webhooks = JSON.stringify(hooks);
  await cluster.writeConfig();
  for (const node of cluster.nodes) {
    const ids = async () => (await node.status()).webhooks.map(({ id }) => id).join();
    node.reload();
    await until(`${node.id} has the webhooks`, async () => await ids() === hooks.map(({ id }) => id).join());
  }
}

async function send(method, target, body) {
  await until(`${method} ${target}`, async () => {
    const answer = await fetch(ws1.http + target, { method, body, headers: { 'content-type': 'application/json', connection: 'close' } });
    await answer.text();
    return answer.ok;
  });
}
const draw = (channel) => send('POST', `/channels/${channel}/strokes`, JSON.stringify({ client: 'anna', op: ++op, data: {} }));

async function webhookThreads() {
  const folder = `/proc/${ws1.pid}/task`;
  const names = await Promise.all((await readdir(folder)).map((task) => readFile(`${folder}/${task}/comm`, 'utf8')));
  return names.filter((name) => name === 'webhook\n').length;
}

before(async () => {
  main = await Receiver.start();
  unlisted = await Receiver.start();
  const proxy = unlisted.url;
  const env = { ...WITH_LIBCURL, http_proxy: proxy, https_proxy: proxy, all_proxy: proxy, no_proxy: '', NO_PROXY: '' };
  cluster = await Cluster.start({ nodes: 2, timerScale: 20, env });
  [ws1] = cluster.nodes;
  secretFile = path.join(cluster.folder, 'hook.secret');
  await writeSecrets(secrets[0]);
});

after(async () => {
  await cluster?.stop();
  for (const { server } of receivers) {
    server.close();
    server.closeAllConnections();
  }
});

it('a node without webhooks has neither their thread nor libcurl', async () => {
  assert.equal(await webhookThreads(), 0);
  assert.doesNotMatch(readFileSync(`/proc/${ws1.pid}/maps`, 'utf8'), /libcurl/);
});

it('a new webhook gets what exists, and then changes within its prefix', async () => {
  await draw('drawing_old');
  await reload(mainHook());
  await main.hears('drawing_old');
  await draw('chat');
  await draw('drawing_new');
  await main.hears('drawing_new');
  assert.equal(main.changes(ws1).at(-1).version, (await ws1.page('drawing_new')).version);
  assert.deepEqual(main.changes(ws1).map(({ channel }) => channel), ['drawing_old', 'drawing_new']);
  assert.deepEqual(main.calls.filter((call) => call.node === 'ws1').map((call) => call.reset), [true, undefined]);
  assert.equal(main.attempts[0].url, `/in?key=${IN_URL}`);
});

it('a call is repeated with its id and body after errors, cut connections and redirects', async () => {
  const bodies = new Map(); // id -> the different bodies
  const failing = (answer) => async (request, response) => {
    let body = '';
    for await (const text of request) body += text;
    const id = request.headers['webhook-id'];
    bodies.set(id, (bodies.get(id) ?? new Set()).add(body));
    answer(response);
  };
  const from = main.attempts.length;
  main.trouble = failing((response) => response.writeHead(410).end(IN_URL));
  await draw('drawing_retried');
  await failsWith('main', /status 410/);
  await until('both nodes have called', () => bodies.size === 2);
  main.trouble = failing((response) => response.destroy());
  await failsWith('main', /closed|reset/);
  main.trouble = failing((response) => response.writeHead(307, { location: `${unlisted.url}/?${IN_URL}` }).end());
  await failsWith('main', /status 307.*no redirects/);
  assert.doesNotMatch(JSON.stringify(await ws1.status()), new RegExp(IN_URL));
  const metrics = (await ws1.metrics()).filter(({ labels }) => labels.webhook === 'main');
  assert.ok(metrics.find(({ name }) => name === 'inkmesh_webhook_failures_total').value >= 3);
  assert.ok(metrics.some(({ name }) => name === 'inkmesh_webhook_failing_seconds'));

  main.trouble = undefined;
  await main.hears('drawing_retried');
  assert.deepEqual([...bodies.values()].map((different) => different.size), [1, 1]);
  assert.equal(new Set(main.attempts.slice(from).map(({ id }) => id)).size, 2);
  await until('the error is gone', async () => (await statusOf('main')).error === '');
});

it('a receiver gets the pause that it asks for, up to a limit that is named, and until a reload', async () => {
  const times = new Map(); // id -> when its calls came
  main.trouble = (request, response) => {
    const id = request.headers['webhook-id'];
    times.set(id, [...times.get(id) ?? [], performance.now()]);
    const [status, seconds] = times.get(id).length === 1 ? [429, 20] : [503, 86_400];
    response.writeHead(status, { 'Retry-After': seconds }).end();
  };
  await draw('drawing_paused');
  await failsWith('main', /status 503.*Retry-After.*60 minutes/);
  await until('both nodes have called twice', () => [...times.values()].flat().length === 4);
  // The timers run 20 times faster.
  for (const [first, second] of times.values()) assert.ok(second - first >= 1000, `the pause was ${second - first} ms`);
  main.trouble = undefined;
  await reload(mainHook());
  await main.hears('drawing_paused');
});

it('a 2xx counts although its body never ends', async () => {
  const { failures } = await statusOf('main');
  let delivered; // by ws1 before this call. It has one call at a time, so the last test's is counted by then
  main.trouble = async (request, response) => {
    if (/"ws1".*drawing_long_answer/.test(await bodyOf(request))) delivered = (await statusOf('main')).delivered;
    response.writeHead(200).write('x'.repeat(5000));
  };
  await draw('drawing_long_answer');
  await until('the call counts', async () => (await statusOf('main')).delivered > delivered);
  assert.equal((await statusOf('main')).failures, failures);
  main.trouble = undefined;
});

it('a killed node repeats the call that had no answer, and nothing before it', async () => {
  const held = [];
  main.trouble = (request, response) => request.on('data', (bytes) => held.push({ response, text: String(bytes) }));
  await draw('drawing_killed');
  await until('ws1 calls', () => held.some(({ text }) => /"ws1".*drawing_killed/.test(text)));
  await ws1.kill();
  const from = main.calls.length;
  main.trouble = undefined;
  for (const { response } of held) response.destroy();
  ws1.start();
  await cluster.ready();
  await main.hears('drawing_killed', from);
  assert.deepEqual(main.changes(ws1, from).map(({ channel }) => channel), ['drawing_killed']);
  assert.ok(main.calls.slice(from).every((call) => !call.reset));
});

it('a restored node reports all that it has, with reset', async () => {
  await ws1.stop();
  const from = main.calls.length;
  ws1.start(['--restored']);
  await cluster.ready();
  await until('ws1 reports an old drawing', () => main.changes(ws1, from).some(({ channel }) => channel === 'drawing_old'));
  assert.equal(main.calls.slice(from).find((call) => call.node === 'ws1').reset, true);
});

// After the restarts, because a start rewrites a small store with deleted strokes, which then lists all drawings again.
it('a deletion is reported with the id of its drawing', async () => {
  const { id } = main.changes(ws1).find(({ channel }) => channel === 'drawing_new');
  await send('DELETE', '/channels/drawing_new');
  await until('both nodes report it', () => cluster.nodes.every((node) => main.changes(node).some(({ deleted }) => deleted)));
  assert.deepEqual(main.changes(ws1).at(-1), { id, deleted: true });
});

it('with two secrets in the file, receivers with either accept the calls', async () => {
  const from = main.calls.length;
  main.secret = secrets[1];
  await draw('drawing_rotated');
  await failsWith('main', /status 401/);
  const before = (await ws1.status()).webhook_secrets.main;
  await writeSecrets(...secrets);
  await reload(mainHook());
  await main.hears('drawing_rotated');
  await until('the nodes show the same new fingerprint', async () => {
    const [first, second] = await Promise.all(cluster.nodes.map(async (node) => (await node.status()).webhook_secrets.main));
    return first === second && first !== before;
  });
  main.secret = secrets[0];
  await draw('drawing_old_secret');
  await main.hears('drawing_old_secret');
  assert.deepEqual(main.changes(ws1, from).map(({ channel }) => channel), ['drawing_rotated', 'drawing_old_secret']);
});

it('a wrong secret file fails inkmesh check and a reload, and the old secrets stay in use', async () => {
  const check = () => run(inkmesh, ['check', cluster.configFile, '--node', 'ws1']);
  assert.match((await check()).stdout, /sends the names of changed drawings to 127.0.0.1:\d+ without TLS \(webhook main\)/);
  await chmod(secretFile, 0o644);
  assert.match((await check()).stderr, /webhook main: .*hook.secret: every user/);
  await chmod(secretFile, 0o600);
  await writeSecrets(secrets[0].slice('whsec_'.length));
  const { code, stderr } = await check();
  assert.equal(code, 2);
  assert.match(stderr, /webhook main: .*hook.secret: expected one or two secrets/);
  ws1.reload();
  await until('the reload fails', async () => /webhook main/.test((await ws1.status()).problems.join()));
  await draw('drawing_after_mistake');
  await main.hears('drawing_after_mistake');
  await writeSecrets(secrets[0]);
});

it('another prefix begins at the start of the feed', async () => {
  const from = main.calls.length;
  await reload(mainHook({ prefix: '' }));
  await main.hears('chat', from);
  assert.equal(main.calls.find((call) => call.changes.some(({ channel }) => channel === 'chat')).reset, true);
});

it('a certificate is accepted only if an authority of ca_file has signed it', async () => {
  const files = await makeChain(cluster.folder);
  const other = await makeCertificate(cluster.folder, 'other');
  const secure = await Receiver.start({ cert: await readFile(files.certificate), key: await readFile(files.key) });
  await reload(hook('system', secure), hook('other', secure, { ca_file: other.certificate, insecure: true }));
  await failsWith('system', /certificate is not accepted/);
  await failsWith('other', /certificate is not accepted/);
  assert.deepEqual(secure.attempts, []);
  const bundle = path.join(cluster.folder, 'bundle.pem');
  await writeFile(bundle, (await readFile(other.certificate, 'utf8')).repeat(150) + await readFile(files.intermediate, 'utf8'));
  await reload(hook('other', secure, { ca_file: bundle }));
  await secure.hears('chat');
});

it('a receiver that hangs delays neither strokes, other webhooks, a reload nor the stop', async () => {
  const hanging = await Receiver.start();
  const lastedMs = [];
  hanging.trouble = (request, response) => {
    const began = performance.now();
    response.on('close', () => lastedMs.push(performance.now() - began));
  };
  await reload(hook('hanging', hanging), mainHook());
  await until('both nodes call', () => hanging.attempts.length >= 2);
  assert.equal(await webhookThreads(), 2);
  await draw('drawing_beside');
  await main.hears('drawing_beside');
  await reload(hook('renamed', hanging));
  await until('both nodes call again', () => hanging.attempts.length >= 4);
  await until('the former threads have ended', async () => await webhookThreads() === 1);
  assert.deepEqual(await ws1.stop(), { code: 0, signal: null });
  await until('the reload has ended two calls, and the stop one', () => lastedMs.length >= 3);
  // Had anything waited for a call, that call would have reached its time limit of 15 s.
  assert.ok(Math.max(...lastedMs) < 14_000, `the calls lasted ${lastedMs} ms`);
});

it('the target of the redirects and the proxy of the environment have heard nothing, and no log has a secret', async () => {
  assert.equal(unlisted.connections, 0);
  for (const node of cluster.nodes) {
    const log = await node.log();
    assert.match(log, /a webhook has failed/);
    for (const secret of [IN_URL, ...secrets.map((each) => each.slice('whsec_'.length))]) assert.ok(!log.includes(secret));
  }
});
