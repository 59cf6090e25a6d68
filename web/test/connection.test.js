import assert from 'node:assert/strict';
import { test } from 'node:test';
import { URLS, createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';

test('sends hello with the subprotocol, and is connected after welcome', async () => {
  const { network, client } = await createClient();
  assert.deepEqual(network.last.protocols, ['inkmesh.v1']);
  assert.deepEqual(network.last.sent[0], { type: 'hello', client: 'ann' });
  assert.equal(client.state.phase, 'connected');
  assert.equal(client.state.node, network.last.nodeId);
  client.close();
});

test('the name and the colour of a person are sent with hello, and when they change', async () => {
  const { network, clock, client } = await createClient({ name: 'Ann', color: '#e5383b' });
  assert.deepEqual(network.last.sent[0], { type: 'hello', client: 'ann', name: 'Ann', color: '#e5383b' });
  client.rename({ name: 'Anne' });
  await clock.advance(100);
  assert.deepEqual(network.last.sent[0], { type: 'hello', client: 'ann', name: 'Anne' });
  client.close();
});

test('one event says that there has been no connection for 5 s, another one that there is one again', async () => {
  const { network, clock, client } = await createClient();
  const news = [];
  client.on('offline', (isOffline) => news.push([clock.now(), isOffline]));
  for (let i = 0; i < 5; ++i) {
    network.last.die(1006);
    await clock.advance(2_000);
  }
  assert.deepEqual(news, [], 'a change of the node is no news');
  for (const url of URLS) network.kill(url);
  await clock.advance(60_000);
  assert.deepEqual(news, [[15_000, true]]);
  network.set(URLS[0], 'up');
  await clock.advance(15_000);
  assert.deepEqual(
    news.map(([, isOffline]) => isOffline),
    [true, false],
  );
  client.close();
});

test('when its node dies, the client is connected to another within 100 ms', async () => {
  const { network, clock, client } = await createClient();
  const { url, node } = client.state;
  await clock.advance(10_000);
  network.kill(url);
  await settle();
  assert.equal(client.state.phase, 'waiting');
  await clock.advance(100);
  assert.equal(client.state.phase, 'connected');
  assert.notEqual(client.state.node, node);
  client.close();
});

test('when two of three nodes die, the client is connected to the third within 200 ms', async () => {
  const { network, clock, client } = await createClient();
  await clock.advance(10_000);
  const left = URLS.find((url) => url !== client.state.url);
  for (const url of URLS) if (url !== left) network.kill(url);
  await clock.advance(200);
  assert.equal(client.state.phase, 'connected');
  assert.equal(client.state.url, left);
  client.close();
});

test('an attempt without an answer ends after 700 ms', async () => {
  const { network, clock, client } = await createClient();
  await clock.advance(10_000);
  const [dead, ...others] = [client.state.url, ...URLS.filter((url) => url !== client.state.url)];
  for (const url of others) network.set(url, 'hang');
  network.kill(dead);
  await clock.advance(100);
  assert.equal(client.state.phase, 'connecting');
  const hanging = network.last;
  await clock.advance(690);
  network.set(dead, 'up');
  for (const url of others) network.set(url, 'up');
  await clock.advance(200);
  assert.equal(hanging.readyState, 3);
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('the first attempt of all has a longer time limit', async () => {
  const { clock, client, network } = await createClient({
    prepare: (net) => URLS.forEach((url) => net.set(url, 'hang')),
  });
  await clock.advance(2_900);
  assert.equal(network.attempts.length, 1);
  await clock.advance(200);
  assert.equal(network.attempts.length, 2);
  client.close();
});

test('a node that accepts the connection but sends no welcome is abandoned', async () => {
  const { network, clock, client } = await createClient();
  await clock.advance(10_000);
  network.kill(client.state.url);
  await settle();
  const count = network.attempts.length;
  const original = network.WebSocket.prototype.send;
  network.WebSocket.prototype.send = () => {};
  await clock.advance(80 + 700);
  network.WebSocket.prototype.send = original;
  await clock.advance(200);
  assert.ok(network.attempts.length > count + 1);
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('an idle connection is pinged ever more rarely, down to every 24 s', async () => {
  const { network, clock, client } = await createClient();
  await clock.advance(60_000);
  const pings = network.last.of('ping').length;
  await clock.advance(240_000);
  assert.equal(network.last.of('ping').length, pings + 10);
  client.close();
});

test('a silent node is abandoned within 3 s when somebody draws', async () => {
  const { network, clock, client } = await createClient();
  await clock.advance(100_000);
  const hung = network.last;
  hung.answers = false;
  client.signal('drawing', { x: 1 });
  await clock.advance(2_600);
  assert.equal(hung.readyState, 3);
  assert.equal(client.state.phase, 'connected');
  assert.notEqual(network.last, hung);
  client.close();
});

test('any message shows that the node is alive', async () => {
  const { network, clock, client } = await createClient();
  const socket = network.last;
  socket.answers = false;
  for (let i = 0; i < 20; ++i) {
    await clock.advance(500);
    socket.take({ type: 'signal', channel: 'c', client: 'bob', data: 1 });
  }
  await settle();
  assert.equal(network.last, socket);
  assert.equal(socket.of('ping').length, 0);
  client.close();
});

test('after the page slept, it pings again before it abandons its node', async () => {
  const { network, clock, client } = await createClient();
  const socket = network.last;
  socket.answers = false;
  await clock.advance(800);
  assert.equal(socket.of('ping').length, 1);
  clock.sleep(60_000);
  await clock.advance(0);
  assert.equal(socket.of('ping').length, 2);
  socket.take({ type: 'pong' });
  await clock.advance(1_000);
  assert.equal(network.last, socket);
  client.close();
});

test('a busy page reads waiting messages before it abandons its node', async () => {
  const { network, clock, client } = await createClient();
  const socket = network.last;
  socket.answers = false;
  await clock.advance(760);
  assert.equal(socket.of('ping').length, 1);
  clock.sleep(1_700); // the timer is due and runs before the socket's messages
  clock.setTimeout(() => socket.take({ type: 'pong' }), 1);
  await clock.advance(300);
  assert.equal(network.last, socket);
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('a client that was sent away does not return while another node can be reached', async () => {
  const { network, clock, client } = await createClient();
  const left = client.state.url;
  network.last.take({ type: 'goaway', retry_ms: 300 });
  for (let i = 0; i < 10; ++i) {
    await clock.advance(60_000);
    assert.equal(client.state.phase, 'connected');
    assert.notEqual(client.state.url, left);
    network.last.die(1006);
  }
  await clock.advance(100);
  for (const url of URLS) if (url !== left) network.kill(url);
  await clock.advance(1_000);
  assert.equal(client.state.url, left, 'no other one is left');
  client.close();
});

test('of nodes that have all sent the client away, as in a rolling restart, the first one is next', async () => {
  const { network, clock, client } = await createClient();
  const visited = [];
  for (let i = 0; i < 6; ++i) {
    visited.push(client.state.url);
    network.last.take({ type: 'goaway', retry_ms: 300 });
    await clock.advance(2_000);
  }
  assert.deepEqual([...visited.slice(0, 3)].sort(), URLS);
  assert.deepEqual(visited.slice(3), visited.slice(0, 3));
  client.close();
});

test('while no node answers, attempts become rare, and a returning node is found within 15 s', async () => {
  const { network, clock, client } = await createClient();
  for (const url of URLS) network.kill(url);
  await clock.advance(60_000);
  const before = network.attempts.length;
  await clock.advance(60_000);
  const perMinute = network.attempts.length - before;
  assert.ok(perMinute >= 12 && perMinute <= 30, `${perMinute} attempts a minute`);
  network.set(URLS[1], 'up');
  await clock.advance(15_000);
  assert.equal(client.state.url, URLS[1]);
  client.close();
});

test('a node that accepts and drops connections is not called in a busy loop', async () => {
  const { network, clock, client } = await createClient();
  const count = network.attempts.length;
  for (let i = 0; i < 600; ++i) {
    network.open.forEach((socket) => socket.die(1006));
    await clock.advance(100);
  }
  assert.ok(network.attempts.length - count < 60, `${network.attempts.length - count} attempts in a minute`);
  client.close();
});

test('stay: only the first address is used', async () => {
  const { network, clock, client } = await createClient({ stay: true });
  await clock.advance(10_000);
  network.last.die(1006);
  await clock.advance(500);
  assert.equal(client.state.phase, 'connected');
  assert.deepEqual([...new Set(network.attempts.map(({ url }) => url))], [URLS[0]]);
  client.close();
});

test('hurry: connects at once', async () => {
  const { network, clock, client } = await createClient();
  for (const url of URLS) network.kill(url);
  await clock.advance(30_000);
  for (const url of URLS) network.set(url, 'up');
  while (client.state.phase !== 'waiting') await clock.advance(10);
  client.hurry();
  await settle();
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('after 1013 (try again later), the client waits 5 s', async () => {
  const { network, clock, client } = await createClient();
  network.last.die(1013);
  const count = network.attempts.length;
  await clock.advance(4_900);
  assert.equal(network.attempts.length, count);
  await clock.advance(1_000);
  assert.equal(network.attempts.length, count + 1);
  client.close();
});

test('close stops all timers and sockets', async () => {
  const { network, clock, client } = await createClient();
  client.subscribe('drawing_a');
  client.publish('drawing_a', 1);
  await settle();
  client.close();
  assert.equal(client.state.phase, 'stopped');
  assert.equal(clock.timers, 0);
  assert.equal(network.open.length, 0);
});

test('a line whose answers take 5 s for unknown reasons: the client becomes patient, and stays so', async () => {
  const { network, clock, client } = await createClient();
  for (let i = 0; i < 300; ++i) {
    const socket = network.last;
    socket.answers = socket.sent.length === 0; // the welcome comes at once
    if (socket.of('ping').length > (socket.answered ?? 0)) {
      socket.answered = socket.of('ping').length;
      clock.setTimeout(() => socket.take({ type: 'pong' }), 5_000);
    }
    await clock.advance(500);
  }
  assert.equal(network.attempts.length, 2);
  client.close();
});

test('while a large drawing arrives, a node may be silent for 30 s, but not longer', async () => {
  const { network, clock, client } = await createClient();
  const socket = network.last;
  const subscription = client.subscribe('drawing_a');
  await settle();
  socket.take({ type: 'subscribed', id: socket.of('subscribe')[0].id, channel: 'drawing_a', mode: 'full', cursor: {} });
  await settle();
  socket.answers = false;
  await clock.advance(30_000);
  socket.take({ type: 'strokes', channel: 'drawing_a', strokes: [] });
  await clock.advance(30_000);
  assert.equal(network.last, socket);
  assert.equal(subscription.state, 'replaying');
  await clock.advance(10_000);
  assert.notEqual(network.last, socket);
  client.close();
});

test('a line on which connecting takes 4 s: attempts get the time that they need', async () => {
  const { network, clock, client } = await createClient({
    prepare: (net) => URLS.forEach((url) => net.set(url, 'slow')),
  });
  await clock.advance(60_000);
  assert.equal(client.state.phase, 'connected');
  network.last.die(1006);
  await clock.advance(60_000);
  assert.equal(client.state.phase, 'connected');
  client.close();
});

test('without a connection, the state and the event offline say why, as far as nodes answer over HTTP', async () => {
  const full = { ready: false, reasons: ['full: the disk has no room'] };
  const answers = [
    [async () => new Response(JSON.stringify(full), { status: 503 }), /full: the disk/],
    [async () => new Response('<html>', { status: 404 }), /404/],
    [async () => Promise.reject(new TypeError('Failed to fetch')), /no answer: check address.*`origins`, connect-src/],
  ];
  for (const [fetch, reason] of answers) {
    const { clock, client } = await createClient({
      fetch,
      prepare: (net) => URLS.forEach((url) => net.set(url, 'refuse')),
    });
    const news = [];
    client.on('offline', (_, why) => news.push(why));
    await clock.advance(6_000);
    assert.match(news[0], reason);
    assert.match(client.state.reason, reason);
    client.close();
  }
});

test('in a worker, which has no document, the client connects at once when the network is back', async (t) => {
  const page = new EventTarget();
  globalThis.addEventListener = page.addEventListener.bind(page);
  t.after(() => delete globalThis.addEventListener);
  const { client, network } = await createClient({ prepare: (net) => URLS.forEach((url) => net.set(url, 'refuse')) });
  while (client.state.phase !== 'waiting') await settle();
  const { length } = network.attempts;
  page.dispatchEvent(new Event('online'));
  await settle();
  assert.ok(network.attempts.length > length);
  client.close();
});

test('an address with a slash behind the host is complete, because a proxy may lead from there to the node', async () => {
  for (const [given, used] of [
    ['ws://ws1/', 'ws://ws1/'],
    ['ws://ws1', 'ws://ws1/ws'],
  ]) {
    const { client, network } = await createClient({ urls: [given] });
    assert.equal(network.last.url, used);
    client.close();
  }
});

test('an address for which the browser throws does not delay the others, and is not tried without a pause', async () => {
  for (const allowed of [...URLS, undefined]) {
    const network = new FakeNetwork();
    let attempts = 0;
    function WebSocket(url, protocols) {
      ++attempts;
      if (url !== allowed) throw new Error('An insecure WebSocket may not be opened from a page with HTTPS');
      return new network.WebSocket(url, protocols);
    }
    const { clock, client } = await createClient({ WebSocket });
    await clock.advance(200);
    assert.equal(client.state.phase, allowed ? 'connected' : 'waiting');
    await clock.advance(60_000);
    assert.ok(attempts < 50, `${attempts} attempts`);
    client.close();
  }
});

test('a wrong path is reported as such', async () => {
  const nothing = { type: 'error', code: 'not_found', message: 'there is nothing at this address' };
  const fetch = async (url) => {
    if (!url.startsWith('http:')) throw new TypeError('Failed to fetch');
    const isThere = url === 'http://ws1/readyz' || url === 'http://ws1/status';
    return new Response(JSON.stringify(isThere ? { ready: true, nodes: [] } : nothing), {
      status: isThere ? 200 : 404,
    });
  };
  for (const options of [
    { urls: ['ws://ws1/socket'] },
    { urls: ['ws://ws1/ws/'] },
    { urls: [], discover: 'http://ws1/wrong' },
  ]) {
    const prepare = (net) => ['socket', 'ws/', 'wrong/ws'].forEach((path) => net.set(`ws://ws1/${path}`, 'refuse'));
    const { clock, client } = await createClient({ fetch, prepare, ...options });
    await clock.advance(6_000);
    assert.match(client.state.reason, /nothing at this address/);
    client.close();
  }
});
