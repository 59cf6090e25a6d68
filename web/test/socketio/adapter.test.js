// inkmesh-socketio on real nodes.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Server } from 'socket.io';
import { Cluster } from '../../../tests/e2e/support/cluster.mjs';
import { freePort, until } from '../../../tests/e2e/support/process.mjs';
import { Relay } from '../../../tests/e2e/support/relay.mjs';
import { startWithTokens } from '../../../tests/e2e/support/tokens.mjs';
import { Emitter } from '../../packages/socketio/index.js';
import { Application, arrived } from './application.mjs';
import { sendDuringKills } from './kills.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ timerScale: 10 });
});
after(() => cluster?.stop());

/** A test with a server at each node, and a client at each server. */
function withServers(title, options, run) {
  test(title, async () => {
    const application = new Application(options);
    try {
      const servers = await application.serveAll(cluster.nodes);
      const clients = await Promise.all(servers.map((io) => application.connect(io)));
      await run({ application, servers, clients });
    } finally {
      await application.stop();
    }
    assert.deepEqual(application.errors, []);
  });
}

withServers('rooms, exceptions and local events', {}, async ({ servers: [a], clients }) => {
  a.in([clients[0].id, clients[1].id]).socketsJoin('room');
  a.to('room').emit('event', 'room');
  a.except('room').emit('event', 'others');
  a.local.emit('event', 'local');
  a.to(clients[2].id).compress(false).emit('event', 'one');
  a.socketsLeave('room');
  a.to('room').emit('event', 'empty');
  a.emit('event', 'end');
  await arrived(clients, 'end');
  assert.deepEqual(
    clients.map(({ got }) => got.join()),
    ['room,local,end', 'room,end', 'others,one,end'],
  );
  a.in(clients[1].id).disconnectSockets();
  await until('the client is disconnected', () => !clients[1].connected);
  assert.equal((await a.fetchSockets()).length, 2);
});

withServers('each call with `local` stays at its server', {}, async ({ application, servers: [a, b], clients }) => {
  const second = await application.connect(a);
  const own = new Set([clients[0].id, second.id]);
  const socket = a.sockets.sockets.get(second.id);
  a.socketsJoin('room');
  for (const selection of [a.local, a.of('/').local, a.in('room').local, a.local.timeout(1).in('room'), socket.local])
    assert.deepEqual(await selection.allSockets(), own);
  assert.deepEqual(await a.local.in(clients[1].id).allSockets(), new Set());
  assert.deepEqual(new Set((await a.local.in('room').fetchSockets()).map(({ id }) => id)), own);
  assert.equal((await a.in('room').allSockets()).size, 4);
  assert.deepEqual(await new Server().local.allSockets(), new Set(), 'other adapters still work');

  a.local.socketsJoin('here');
  assert.deepEqual(await a.in('here').allSockets(), own);
  a.local.socketsLeave('room');
  a.local.volatile.emit('event', 'local');
  a.local.disconnectSockets();
  assert.deepEqual(await a.in('room').allSockets(), new Set([clients[1].id, clients[2].id]));
  b.emit('event', 'end');
  await arrived([clients[1]], 'end');
  assert.deepEqual(clients[1].got, ['end']);
});

withServers('values and bursts arrive unchanged', {}, async ({ servers: [a], clients: [own, other] }) => {
  const values = [
    { files: [randomBytes(200_000), new Uint16Array([1, 2, 3]).subarray(1), new ArrayBuffer(2)], at: new Date(0) },
    `half \ud83d, a line\nbreak, ${'😀"'.repeat(40_000)}`,
    Array.from({ length: 100 }).reduce((inner) => [inner], 'deep'),
    ...Array.from({ length: 1_000 }, (_, i) => i),
    'end',
  ];
  for (const value of values) a.emit('event', value);
  await arrived([own, other], 'end');
  assert.equal(other.got.length, values.length);
  assert.deepEqual(other.got, own.got);
});

withServers('acknowledgements of clients and servers', {}, async ({ servers, clients }) => {
  const [a, b, c] = servers;
  clients.forEach((client, i) => client.on('ask', (answer) => answer(Buffer.from([i]))));
  const numbers = (answers) => answers.map(([number]) => number).sort();
  assert.deepEqual(numbers(await a.timeout(60_000).emitWithAck('ask')), [0, 1, 2]);
  assert.deepEqual(numbers(await a.local.timeout(60_000).emitWithAck('ask')), [0]);
  assert.deepEqual(await a.to('empty').timeout(60_000).emitWithAck('ask'), []);
  await assert.rejects(a.local.timeout(50).emitWithAck('ignored'), /timed out/);

  b.sockets.sockets.get(clients[1].id).data = { name: 'Ann' };
  const [remote] = await a.in(clients[1].id).fetchSockets();
  assert.deepEqual([remote.data, [...remote.rooms]], [{ name: 'Ann' }, [clients[1].id]]);
  assert.equal(remote.handshake.address, '127.0.0.1');
  assert.deepEqual(await remote.timeout(60_000).emitWithAck('ask'), Buffer.from([1]));

  const told = [];
  servers.forEach((io, i) => io.on('tell', (text) => told.push(text + i)).on('add', (n, answer) => answer(n + i)));
  a.serverSideEmit('tell', 'server ');
  assert.deepEqual((await a.serverSideEmitWithAck('add', 10)).sort(), [11, 12]);
  assert.deepEqual(told.sort(), ['server 1', 'server 2']);

  await c.close();
  assert.deepEqual(await a.serverSideEmitWithAck('add', 10), [11]);
});

test('the callbacks for a silent client of another server end with their request, and not before', async (t) => {
  const application = new Application();
  t.after(() => application.stop());
  const [a, b] = await application.serveAll(cluster.nodes.slice(0, 2));
  const [silent, talking] = [await application.connect(b), await application.connect(b)];
  const unanswered = [];
  silent.on('ask', (answer) => unanswered.push(answer));
  talking.on('ask', (answer) => answer('at once'));
  const patient = a.timeout(60_000).emitWithAck('ask');
  const [remote] = await a.in(silent.id).fetchSockets();
  const hasty = [a.timeout(50), a.to(silent.id).timeout(50), a.volatile.timeout(50), remote.timeout(50), remote];
  await Promise.allSettled(hasty.map((selection) => new Promise((resolve) => selection.emit('ask', resolve))));
  a.emit('event', 'end');
  await arrived([silent], 'end');
  assert.ok(unanswered.length >= hasty.length, 'only the volatile event may be dropped');
  const { acks } = b.sockets.sockets.get(silent.id);
  await until('only the open request has a callback', () => acks.size === 1);
  unanswered[0]('late');
  assert.deepEqual((await patient).sort(), ['at once', 'late']);
});

test('a new server finds all sockets at once, also at a node where the channel is not open', async (t) => {
  const application = new Application();
  t.after(() => application.stop());
  const servers = await application.serveAll(cluster.nodes.slice(0, 2));
  const clients = await Promise.all(servers.map((io) => application.connect(io)));
  const sockets = await (await application.serve(cluster.nodes[2])).fetchSockets();
  assert.deepEqual(sockets.map(({ id }) => id).sort(), clients.map(({ id }) => id).sort());
});

withServers(
  'dynamic namespaces, which some servers do not have',
  { server: { cleanupEmptyChildNamespaces: true } },
  async ({ application, servers, clients }) => {
    const [a, b] = servers;
    for (const io of servers) io.of(/^\/team-\d$/);
    const [first, other] = await Promise.all(['/team-1', '/team-2'].map((name) => application.connect(b, name)));
    first.on('ask', (answer) => answer('here'));
    assert.deepEqual(await a.of('/team-1').timeout(60_000).emitWithAck('ask'), ['here']);
    first.disconnect();
    await until('the namespace is closed', () => !b._nsps.has('/team-1'));
    assert.deepEqual(await a.of('/team-1').fetchSockets(), []);

    const second = await application.connect(b, '/team-1');
    a.of('/team-1').emit('event', 'team');
    for (const name of ['/team-2', '/']) a.of(name).emit('event', 'end');
    await arrived([other, clients[1]], 'end');
    await arrived([second], 'team');
    assert.deepEqual([other.got, clients[1].got], [['end'], ['end']]);
  },
);

/** Breaks a client's connection, and waits until its server has noticed. */
async function interrupt(client, io) {
  const { id } = client;
  client.io.engine.close();
  await until('the socket is gone', () => !io.sockets.sockets.has(id) && !client.connected);
}

async function reconnect(client, io) {
  client.io.uri = io.url;
  client.connect();
  await until('the client is connected again', () => client.connected);
}

withServers(
  'connection state recovery at another server, and at one that starts after all others have stopped',
  { server: { connectionStateRecovery: { skipMiddlewares: false } } },
  async ({ application, servers, clients: [client, witness] }) => {
    const [a, b, c] = servers;
    const { id } = client;
    const socket = a.sockets.sockets.get(id);
    socket.join('room');
    socket.data.name = 'Ann';
    client.on('ask', (answer) => answer('here'));
    assert.equal(await socket.emitWithAck('ask'), 'here');
    await until('the client has an offset', () => {
      c.emit('event', 'before');
      return client._lastOffset?.includes('.');
    });
    c.emit('event', 'last');
    await arrived([client], 'last');
    client.got.length = 0;

    await interrupt(client, a);
    a.to('room').emit('event', Buffer.from('a'));
    a.to('other room').emit('event', 'other room');
    a.except('room').emit('event', 'except');
    a.volatile.emit('event', 'volatile');
    a.of('/other').emit('event', 'other namespace');
    a.emit('event', 'a');
    await arrived([witness], 'a');
    b.to(id).emit('event', 'b');
    b.use((_, next) => {
      b.emit('event', 'middleware');
      setImmediate(next);
    });
    await reconnect(client, b);
    assert.deepEqual([client.recovered, client.id, b.sockets.sockets.get(id).data], [true, id, { name: 'Ann' }]);
    c.to('room').emit('event', 'after');
    await arrived([client], 'after');
    assert.deepEqual(client.got.splice(0), [Buffer.from('a'), 'a', 'b', 'middleware', 'after']);

    // A session that is in use cannot be taken a second time.
    const copy = await application.connect(b, '/', { pid: client._pid, offset: client._lastOffset });
    assert.notEqual(copy.id, id);
    await arrived([client], 'middleware');
    client.got.length = 0;

    await Promise.all(servers.map((io) => io.close()));
    const emitter = new Emitter({ discover: cluster.nodes[0].http, ...application.options });
    emitter.to('room').emit('event', 'while all were down');
    emitter.disconnectSockets();
    await emitter.close();
    const late = await application.serve(cluster.nodes[2]);
    await until('the client has noticed', () => !client.connected);
    await reconnect(client, late);
    late.emit('event', 'end');
    await arrived([client], 'end');
    assert.deepEqual([client.recovered, client.got], [true, ['while all were down', 'end']]);
  },
);

withServers(
  'a socket without rooms recovers',
  { server: { connectionStateRecovery: {} } },
  async ({ servers: [a, b], clients: [client] }) => {
    a.socketsLeave(client.id);
    await until('the client has an offset', () => a.emit('event', 'before') && client._lastOffset?.includes('.'));
    await interrupt(client, a);
    a.emit('event', 'missed');
    await reconnect(client, b);
    assert.equal(client.recovered, true);
    await arrived([client], 'missed');
  },
);

withServers('an emitter', {}, async ({ application, servers, clients }) => {
  const told = new Promise((resolve) => servers[2].on('tell', resolve));
  servers[0].of('/admin');
  const admin = await application.connect(servers[0], '/admin');
  const emitter = new Emitter({ urls: cluster.urls, ...application.options });
  emitter.in(clients[0].id).in(clients[1].id).socketsJoin('room');
  emitter.to('room').except(clients[0].id).emit('event', 'room');
  emitter.of('admin').emit('event', 'admin');
  emitter.serverSideEmit('tell', 'servers');
  emitter.emit('event', 'end');
  assert.throws(() => emitter.emit('event', () => {}), /no acknowledgements/);
  await emitter.close();
  assert.throws(() => emitter.emit('event'), /closed/);
  await arrived(clients, 'end');
  await arrived([admin], 'admin');
  assert.deepEqual([await told, ...clients.map(({ got }) => got.join())], ['servers', 'end', 'room,end', 'end']);
});

test('old events leave the nodes and their history, also those of a process that is gone, without a rewrite', async (t) => {
  const { channel, options, errors } = new Application();
  const [node] = cluster.nodes;
  const stored = async () => JSON.stringify((await node.page(channel, '?removed=1')).strokes);
  const emit = async (text) => {
    const emitter = new Emitter({ discover: node.http, ...options, retention: 1_000 });
    emitter.emit('event', text);
    await emitter.flush();
    return emitter;
  };
  await (await emit('apple')).close();
  await (await emit('banana')).close();

  const emitter = await emit('cherry');
  t.after(() => emitter.close());
  await until('the events are gone', async () => !/apple|banana|cherry/.test(await stored()));
  await until('the store has deleted them', async () => (await node.status()).deletions.strokes >= 3);
  assert.doesNotMatch(await stored(), /apple|banana|cherry/);
  for (const one of cluster.nodes) assert.equal((await one.status()).store.deleted_since, 0);
  assert.deepEqual(errors, []);
});

test('the longest retention counts, also if its server sends nothing or has gone', async (t) => {
  const application = new Application();
  t.after(() => application.stop());
  const [node, other] = cluster.nodes;
  const io = await application.serve(other, { retention: 900_000 });
  await application.acquainted([io]);
  const emitter = new Emitter({ discover: node.http, ...application.options });
  // More than a page of the history.
  for (let i = 0; i < 12; ++i) emitter.emit('event', 'x'.repeat(60_000));
  await emitter.close();
  const stored = async () => (await node.history(application.channel)).strokes;
  await until('the server names its retention', async () => JSON.stringify(await stored()).includes('900000'));
  await io.close();
  const newest = Math.max(...(await stored()).map(({ ts }) => ts));
  await until('the events are a second old', () => 1_000 * Date.now() > newest + 1e6);

  const hasty = new Emitter({ discover: node.http, ...application.options, retention: 1_000 });
  hasty.emit('event', 'last');
  await hasty.close(); // waits for its removal
  assert.deepEqual(
    (await stored()).filter((stroke) => !stroke.data),
    [],
  );
  assert.deepEqual(application.errors, []);
});

withServers('allSockets() and allRooms() see all servers', {}, async ({ servers: [a, b], clients }) => {
  const ids = clients.map(({ id }) => id);
  // fetchSockets() could not send this.
  const socket = b.sockets.sockets.get(ids[1]);
  socket.data = { socket };
  a.in(ids.slice(0, 2)).socketsJoin('user');
  assert.deepEqual(await a.in('user').allSockets(), new Set(ids.slice(0, 2)));
  assert.deepEqual(await a.allSockets(), new Set(ids));
  assert.deepEqual(await a.of('/').adapter.allRooms(), new Set([...ids, 'user']));
});

test('a server that was cut off for longer than the retention reports it', async (t) => {
  const [node] = cluster.nodes;
  const application = new Application({ adapter: { retention: 1_000 } });
  const port = await freePort();
  const relay = await Relay.listen(port, node.port);
  t.after(() => application.stop().finally(() => relay.close()));
  const io = await application.serve({ http: `http://127.0.0.1:${port}` }, { stay: true });
  await application.acquainted([io]);
  relay.cut();
  const emitter = new Emitter({ discover: node.http, ...application.options });
  t.after(() => emitter.close());
  emitter.emit('event', 'missed');
  await emitter.flush();
  await until('it is gone', async () => !JSON.stringify(await node.page(application.channel)).includes('missed'));
  relay.heal();
  await until('the loss is reported', () => application.errors.some((text) => text.includes('cut off for longer')));
});

test("while nodes are killed, each client gets each event once, in its sender's order", async () => {
  const { events } = await sendDuringKills(cluster, { kills: 2, everyMs: 20 });
  assert.ok(events > 0);
});

test('a cluster with tokens', async (t) => {
  const { cluster: guarded, issuer } = await startWithTokens('{}');
  const application = new Application();
  t.after(() => application.stop().finally(() => guarded.stop()));
  const token = (right) => issuer.token({ [application.channel]: right });
  const a = await application.serve(guarded.nodes[0], { token: token('write') });
  const b = await application.serve(guarded.nodes[1], { token: async () => token('write') });
  await application.acquainted([a, b]);
  const client = await application.connect(b);
  a.emit('event', 'hello');
  await arrived([client], 'hello');
  assert.equal((await a.fetchSockets()).length, 1);
  assert.deepEqual(application.errors, []);

  const reported = (pattern) => until(`${pattern}`, () => application.errors.some((text) => pattern.test(text)));
  const reader = await application.serve(guarded.nodes[0], { token: token('read'), requestsTimeout: 50 });
  reader.emit('event', 'forbidden');
  await reported(/refuse events for the channel.*forbidden/);

  const stranger = await application.serve(guarded.nodes[0], { requestsTimeout: 50 });
  const own = await application.connect(stranger);
  stranger.emit('event', 'own');
  await arrived([own], 'own');
  await reported(/refuse the option `token`: /);
  await assert.rejects(stranger.fetchSockets(), /no list of the others.*refuse the option `token`/);

  let isValid = false;
  const late = await application.serve(guarded.nodes[0], { token: () => (isValid ? token('write') : 'invalid') });
  await until(
    'its token is refused',
    () => application.errors.filter((text) => text.includes('`token`: ')).length === 2,
  );
  isValid = true;
  late.emit('event', 'with a later token');
  await arrived([client], 'with a later token');
});

test('with only `write`, old events are reported until a process with `admin` removes them', async (t) => {
  const { cluster: guarded, issuer } = await startWithTokens('{}');
  const { channel, options, errors } = new Application({ adapter: { retention: 1_000 } });
  const emitters = [];
  t.after(() => Promise.all(emitters.map((one) => one.close())).finally(() => guarded.stop()));
  const [node] = guarded.nodes;
  const emitWith = (right) => {
    emitters.push(new Emitter({ discover: node.http, ...options, token: issuer.token({ [channel]: right }) }));
    emitters.at(-1).emit('event', `sent with ${right}`);
  };
  emitWith('write');
  await until('the remedy is named', () => errors.some((text) => /pile up.*`admin` on socket\.io/.test(text)));
  emitWith('admin');
  const headers = { authorization: `Bearer ${issuer.token({ [channel]: 'admin' })}` };
  await until('the event is gone', async () => {
    const answer = await fetch(`${node.http}/channels/${channel}/strokes?removed=1`, { headers });
    return answer.ok && !(await answer.text()).includes('sent with write');
  });
});
