// What teams meet when they replace the Redis adapter: deploys, hanging nodes, large answers, and back ends in other languages.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:https';
import { after, before, test } from 'node:test';
import { projectRoot, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import { run, sleep, until } from '../../../tests/e2e/support/process.mjs';
import { Relay } from '../../../tests/e2e/support/relay.mjs';
import { makeCertificate, startWithTokens } from '../../../tests/e2e/support/tokens.mjs';
import { Wire } from '../../../tests/e2e/support/wire.mjs';
import { Client } from '../../packages/server/index.js';
import { Emitter } from '../../packages/socketio/index.js';
import { Application, arrived } from './application.mjs';
import { adapters } from './releases.mjs';

let cluster, issuer;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{}', 3));
});
after(() => cluster?.stop());

/** Two servers at two nodes, and a client at the second. */
async function twoServers(t) {
  const application = new Application();
  application.options.token = issuer.token({ [application.channel]: 'write' });
  t.after(() => application.stop());
  const [a, b] = await application.serveAll(cluster.nodes.slice(0, 2));
  return { application, a, b, client: await application.connect(b) };
}

/** Runs a server that closes during an HTTP request. `ending` is the rest of its program. */
function runClosingServer({ channel, options }, ending) {
  const source = `import { once } from 'node:events';
    import { createServer, get } from 'node:http';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { Server } from 'socket.io';
    import { createAdapter } from './packages/socketio/index.js';
    const adapter = createAdapter({ discover: '${cluster.nodes[2].http}', channel: '${channel}', token: '${options.token}', requestsTimeout: 60000 });
    const http = createServer().listen(0, '127.0.0.1');
    const io = new Server(http, { adapter });
    console.log(adapter.state, await adapter.ready.then(() => adapter.state));
    get({ host: '127.0.0.1', port: http.address().port, agent: false }, (answer) => answer.resume());
    const [, response] = await once(http, 'request');
    sleep(200).then(() => io.emit('event', 'request') && response.end());
    ${ending}`;
  return run(process.execPath, ['--input-type=module', '-e', source], { cwd: `${projectRoot}/web` });
}

test('what a server sends during and after io.close() arrives, and its process ends', async (t) => {
  const { application, client } = await twoServers(t);
  const late = await runClosingServer(
    application,
    `await io.close();
     await sleep(300);
     io.emit('event', adapter.state);
     io.emit('event', (await io.fetchSockets()).length);`,
  );
  assert.deepEqual([late.code, late.stdout, late.stderr], [0, 'connecting connected\n', '']);
  await arrived([client], 1);
  assert.deepEqual(client.got.splice(0), ['request', 'closed', 1]);

  const hasty = await runClosingServer(application, `io.close(() => io.emit('event', 'too late') && process.exit());`);
  await arrived([client], 'request');
  assert.match(hasty.stderr, /may miss the last events/);

  await runClosingServer(application, `io.emit('event', 'own way'); await io.of('/').adapter.close(); process.exit();`);
  await arrived([client], 'own way');
});

test('a server that has closed counts again when it gets the adapter again', async (t) => {
  const { application, a, b } = await twoServers(t);
  await b.close();
  await application.acquainted([a]);
  b.adapter(b.adapter()).on('ask', (answer) => answer('here'));
  await application.acquainted([a, b]);
  assert.deepEqual(await a.serverSideEmitWithAck('ask'), ['here']);
});

test('requests, answers and volatile events reach no disk, and large answers leave room for events', async (t) => {
  const { application, a, b, client } = await twoServers(t);
  const secret = `secret${randomBytes(150_000).toString('hex')}`;
  await application.connect(b, '/', { secret });
  b.on('ask', (text, answer) => answer(text));
  client.on('ask', (answer) => answer('secret of a client'));
  const fetches = Array.from({ length: 150 }, (_, i) => a.emit('event', i) && a.except(`room${i % 10}`).fetchSockets());
  for (const sockets of await Promise.all(fetches)) assert.ok(sockets[1].handshake.auth.secret === secret);
  assert.deepEqual(await a.serverSideEmitWithAck('ask', 'secret request'), ['secret request']);
  assert.deepEqual(await a.to(client.id).timeout(60_000).emitWithAck('ask'), ['secret of a client']);
  const emitter = new Emitter({ discover: cluster.nodes[2].http, ...application.options });
  for (let i = 0; i < 100; ++i) emitter.volatile.emit('event', `secret ${i}`);
  await emitter.close();
  await arrived([client], 'secret 99');
  assert.equal(client.got.length, 250);
  const backEnd = new Client(cluster.nodes[0].http, { token: application.options.token });
  const stored = JSON.stringify((await backEnd.history(application.channel)).strokes);
  assert.match(stored, /event\W+149/);
  assert.doesNotMatch(stored, /secret/);
});

test('volatile events skip a server without their room, until a socket joins it', async (t) => {
  const { a, b, client } = await twoServers(t);
  const seen = t.mock.method(b.of('/').adapter, 'hasAny');
  for (let i = 0; i < 5; ++i) {
    a.to('room').volatile.emit('event', 'unwanted');
    await a.fetchSockets();
  }
  assert.ok(seen.mock.calls.filter(({ arguments: [rooms] }) => rooms).length < 5);
  b.sockets.sockets.get(client.id).join('room');
  await a.fetchSockets();
  a.to('room').volatile.emit('event', 'wanted');
  await arrived([client], 'wanted');
});

test('a back end posts events over HTTP, and a misspelled field sends nothing', async (t) => {
  const { application, client } = await twoServers(t);
  const post = async (op, data) => {
    const url = `${cluster.nodes[2].http}/channels/${application.channel}/strokes`;
    const headers = { authorization: `Bearer ${application.options.token}` };
    assert.ok(
      (await fetch(url, { method: 'POST', headers, body: JSON.stringify({ client: 'billing', op, data }) })).ok,
    );
  };
  await post(1, { event: 'event', args: ['for everybody'], room: 'other' });
  await post(2, { event: 'event', args: ['for everybody'], rooms: [] });
  await post(3, { event: 'event', args: ['other room'], rooms: ['other'] });
  for (let i = 0; i < 2; ++i) await post(4, { event: 'event', args: [{ id: 7 }], rooms: [client.id] });
  await post(5, { event: 'event', args: ['end'], namespace: '/' });
  await arrived([client], 'end');
  assert.deepEqual(client.got, [{ id: 7 }, 'end']);
  assert.match(application.errors.join(), /billing\w{12} has posted with op 1 is not delivered.*found "room"/);
});

test('a request gets the clients of a server whose node hangs, and leaves out one that cannot fail over', async (t) => {
  const { application, a, client } = await twoServers(t);
  const bound = await application.serve(cluster.nodes[1], { stay: true });
  const stranded = await application.connect(bound);
  await application.acquainted(application.servers);
  cluster.nodes[1].pause();
  try {
    a.emit('event', 'meanwhile');
    await arrived([client], 'meanwhile');
    assert.deepEqual(await a.allSockets(), new Set([client.id]));
    assert.match(application.errors.join(), new RegExp(`${bound.of('/').adapter.uid}, last seen at the node ws2`));
  } finally {
    cluster.nodes[1].resume();
  }
  await arrived([stranded], 'meanwhile');
  await application.acquainted(application.servers);
  assert.deepEqual(await a.allSockets(), new Set([client.id, stranded.id]));
});

test('a listener or a client that does not acknowledge is a timeout, as with Redis', async (t) => {
  const { application, a, b, client } = await twoServers(t);
  const hasty = await application.serve(cluster.nodes[0], { requestsTimeout: 500 });
  await application.acquainted(application.servers);
  a.on('ask', (answer) => answer('a'));
  b.on('ask', () => {});
  const errorOf = (call) => call.then(() => undefined).catch((error) => error);
  // On a busy machine, the servers can be too slow for this limit.
  const error = await until('a call fails', async () => {
    const found = await errorOf(hasty.serverSideEmitWithAck('ask'));
    return found?.responses.length === 1 && found;
  });
  const message = `timeout reached: missing 1 responses, of ${b.of('/').adapter.uid}`;
  assert.deepEqual([error.message, error.responses], [message, ['a']]);
  await until('a call fails', () => errorOf(hasty.to(client.id).timeout(500).emitWithAck('ignored')));
});

test('a request does not fail if a failover has used up its time', async (t) => {
  const { application, client } = await twoServers(t);
  const relay = await Relay.listen(0, cluster.nodes[0].port);
  t.after(() => relay.close());
  const http = `http://127.0.0.1:${relay.server.address().port}`;
  const asker = await application.serve({ http }, { stay: true, requestsTimeout: 1_000 });
  await application.acquainted(application.servers);
  relay.cut();
  const asking = asker.allSockets();
  await sleep(1_200);
  relay.heal();
  assert.deepEqual(await asking, new Set([client.id]));
  await asker.close();
});

test('a server that starts alone while a node is down waits for servers that may be failing over', async (t) => {
  const application = new Application();
  const { channel, options } = application;
  options.token = issuer.token({ [channel]: 'write' });
  const watcher = await Wire.open(cluster.urls[0], { hello: 'watcher', token: options.token });
  t.after(() => Promise.all([watcher.close(), application.stop()]));
  await watcher.ask({ type: 'subscribe', id: 1, channel });
  cluster.nodes[1].pause();
  try {
    const presence = { type: 'presence', id: 2, channel };
    await until('the node is missed', async () => (await watcher.ask(presence)).unreachable);
    const began = performance.now();
    const io = await application.serve(cluster.nodes[0]);
    await io.adapter().ready;
    assert.ok(performance.now() >= began + 3_000);
    assert.deepEqual(await io.fetchSockets(), []);
    assert.match(application.errors.join(), /started without ws2\. Requests leave out/);
  } finally {
    cluster.nodes[1].resume();
  }
});

test('servers that start just after a node began to hang find the clients of its server', async (t) => {
  const application = new Application();
  application.options.token = issuer.token({ [application.channel]: 'write' });
  t.after(() => application.stop());
  const old = await application.serve(cluster.nodes[2]);
  await old.adapter().ready;
  const client = await application.connect(old);
  cluster.nodes[2].pause();
  try {
    const urls = [cluster.urls[0]];
    const started = await Promise.all([1, 2].map(() => application.serve({}, { urls })));
    for (const ids of await Promise.all(started.map((io) => io.allSockets()))) assert.deepEqual([...ids], [client.id]);
  } finally {
    cluster.nodes[2].resume();
  }
});

test('servers whose token has no `sub` find each other', async (t) => {
  const application = new Application();
  application.options.token = issuer.token({}, { sub: null, channels: { [application.channel]: 'admin' } });
  t.after(() => application.stop());
  const [a, b] = await Promise.all(cluster.nodes.slice(0, 2).map((node) => application.serve(node)));
  await Promise.all([a, b].map((io) => io.adapter().ready));
  const client = await application.connect(b);
  assert.deepEqual(
    (await a.fetchSockets()).map(({ id }) => id),
    [client.id],
  );
});

test('a server of the last release reaches the clients of a current one, also with requests', async (t) => {
  const { application, a, b, client } = await twoServers(t);
  const old = await application.serve(cluster.nodes[2], {}, adapters.last);
  await application.acquainted(application.servers);
  for (const one of [a, b, client]) one.on('ask', (answer) => answer('here'));
  old.emit('event', 'old');
  await arrived([client], 'old');
  assert.equal((await old.fetchSockets())[0].id, client.id);
  assert.deepEqual(await old.serverSideEmitWithAck('ask'), ['here', 'here']);
  assert.deepEqual(await old.timeout(60_000).emitWithAck('ask'), ['here']);
});

test('a server that hangs makes the requests of its own namespaces fail, and no others', async (t) => {
  const { application, a, b } = await twoServers(t);
  const hasty = await application.serve(cluster.nodes[0], { requestsTimeout: 500 });
  const relay = await Relay.listen(0, cluster.nodes[2].port);
  t.after(() => relay.close());
  const hanging = await application.serve({ http: `http://127.0.0.1:${relay.server.address().port}` }, { stay: true });
  await application.acquainted(application.servers);
  for (const io of application.servers) io.on('ask', (answer) => answer('here'));
  for (const io of [a, b, hasty]) io.of('/other');
  hanging.of('/late');
  await hanging.serverSideEmitWithAck('ask');
  const client = await application.connect(b, '/other');
  client.on('ask', (answer) => answer('here'));
  relay.stall();
  try {
    await Promise.all([
      assert.rejects(hasty.in('room').fetchSockets(), new RegExp(hanging.of('/').adapter.uid)),
      assert.rejects(hasty.of('/late').fetchSockets(), /timeout reached/),
      assert.rejects(hasty.serverSideEmitWithAck('ask'), /timeout reached/),
      assert.rejects(a.to('room').timeout(500).emitWithAck('ask'), /timed out/),
      // On a busy machine, the other servers can be too slow for these limits.
      until('the sockets are found', async () => (await hasty.of('/other').allSockets()).has(client.id)),
      until('the client acknowledges', async () => (await a.of('/other').timeout(500).emitWithAck('ask')).length === 1),
    ]);
  } finally {
    relay.heal();
    await hanging.close();
  }
});

test('the adapter of the last release still works, and its sessions and events are recovered after a deploy', async (t) => {
  const old = adapters.last;
  const application = new Application({ server: { connectionStateRecovery: {} } });
  application.options.token = issuer.token({ [application.channel]: 'write' });
  t.after(() => application.stop());
  const [a, b] = await Promise.all(cluster.nodes.slice(0, 2).map((node) => application.serve(node, {}, old)));
  await application.acquainted([a, b]);
  const client = await application.connect(b);
  await until('the client has an offset', () => a.emit('event', 'before') && client._lastOffset?.includes('.'));
  assert.equal((await a.fetchSockets()).length, 1);
  await b.close();
  a.emit('event', 'missed');
  await a.close();

  const io = await application.serve(cluster.nodes[2]);
  await until('the client has noticed', () => !client.connected);
  client.io.uri = io.url;
  client.connect();
  await arrived([client], 'missed');
  assert.equal(client.recovered, true);
  const emitter = new old.Emitter({ discover: cluster.nodes[0].http, ...application.options });
  emitter.emit('event', 'emitter');
  await emitter.close();
  await arrived([client], 'emitter');
});

test('the error of TLS is reported with its remedy, for each address', async (t) => {
  const folder = await temporaryFolder();
  const { certificate, key } = await makeCertificate(folder);
  const untrusted = createServer({ cert: await readFile(certificate), key: await readFile(key) }).listen(
    0,
    '127.0.0.1',
  );
  t.after(() => rm(folder, { recursive: true }).then(() => untrusted.close()));
  await once(untrusted, 'listening');
  const urls = [untrusted.address().port, cluster.nodes[0].port].map((port) => `https://127.0.0.1:${port}`);
  const errors = [];
  const emitter = new Emitter({ urls, requestsTimeout: 1, onError: ({ message }) => errors.push(message) });
  emitter.emit('event');
  const reasons = /\(self.signed certificate\), wss:.*\(.+\)\. Set NODE_EXTRA_CA_CERTS/s;
  try {
    await until('it is reported', () => errors.length > 0);
    await until('flush() has both reasons', () => emitter.flush().catch(({ message }) => reasons.test(message)));
    assert.match(errors[0], /no node answers at wss:/);
    assert.doesNotMatch(errors[0], /connect-src/);
  } finally {
    await assert.rejects(emitter.close(), /not stored/);
  }
});
