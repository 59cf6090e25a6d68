// The cluster behind HAProxy with deploy/haproxy.cfg: all clients use one address. When a client's node is killed, the client
// reconnects through the same address to another node and gets the strokes that it missed.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { checkAddressesCount, startCluster, startHaproxy } from '../support/balancer.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { httpGet } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

const CHANNEL = 'drawing_balanced';

let cluster;
let proxy;
let address;

before(async () => {
  cluster = await startCluster();
  ({ child: proxy, address } = await startHaproxy(cluster));
});
after(async () => {
  await proxy?.stop();
  await cluster?.stop();
});

it('spreads clients over all nodes', async () => {
  const checker = new Checker();
  const clients = [];
  const nodes = new Set();
  // The node with the fewest clients gets the next one, as soon as HAProxy has found it ready.
  await until('each node has a client', async () => {
    const client = new Client({ urls: [`wss://${address}/ws`], name: `spread_${clients.length}`, watch: checker });
    client.on('connected', ({ node }) => nodes.add(node));
    clients.push(client);
    await client.subscribe('spread');
    return nodes.size === cluster.nodes.length;
  });
  await Promise.all(clients.map((client) => client.publish('spread', client.name)));
  await checker.finish(cluster.nodes);
  for (const client of clients) await client.close();
});

it('clients of a killed node reconnect and get the strokes that they missed', async () => {
  const checker = new Checker();
  const clients = Array.from({ length: 6 }, (_, i) => new Client({ urls: [`wss://${address}/ws`], name: `lb_${i}`, watch: checker }));
  for (const client of clients) await client.subscribe(CHANNEL);
  const state = { stopping: false };
  const drawing = clients.map(async (client) => {
    for (let i = 0; !state.stopping; ++i) {
      await client.publish(CHANNEL, { by: client.name, i });
      await sleep(100);
    }
  });
  const drawOn = () => {
    const before = checker.acks;
    return until('the clients draw on', () => checker.acks >= before + 2 * clients.length);
  };
  await drawOn();
  const victimId = clients[0].welcome.node;
  const victim = cluster.node(victimId);
  const moved = clients.filter((client) => client.welcome.node === victimId);
  await victim.kill();
  await until('its clients are on other nodes', () =>
    moved.every((client) => client.connected && client.welcome.node !== victimId));
  await drawOn();
  victim.start();
  await victim.ready();
  await until('HAProxy sends clients to the restarted node again', async () => {
    const probe = new Client({ urls: [`wss://${address}/ws`] });
    await until('connected', () => probe.connected);
    const { node } = probe.welcome;
    await probe.close();
    return node === victimId;
  });
  state.stopping = true;
  await Promise.all(drawing);
  const result = await checker.finish(cluster.nodes);
  assert.equal(result.acks, result.published);
  for (const client of clients) await client.close();
});

it('clients of a stopped node move to another one', async () => {
  const checker = new Checker();
  const client = new Client({ urls: [`wss://${address}/ws`], name: 'drained', watch: checker });
  await client.subscribe('drawing_drained');
  const before = client.welcome.node;
  const acks = Array.from({ length: 10 }, (_, i) => client.publish('drawing_drained', { i }));
  await cluster.node(before).stop();
  await until('the client is on another node', () => client.connected && client.welcome.node !== before);
  await Promise.all(acks);
  for (let i = 0; i < 10; ++i) {
    const answer = await httpGet(`https://${address}/healthz`);
    assert.equal(answer.status, 200);
  }
  cluster.node(before).start();
  await cluster.ready();
  await checker.finish(cluster.nodes);
  await client.close();
});

it('nodes count clients by their own addresses', () => checkAddressesCount(`wss://${address}/ws`));

it('passes on the longest cursor that the manual promises', async () => {
  const cursor = Object.fromEntries(Array.from({ length: 18_000 }, (_, i) => [`ws1~${String(i).padStart(8, '0')}`, 142]));
  const answer = await httpGet(`https://${address}/channels/old/strokes?cursor=${encodeURIComponent(JSON.stringify(cursor))}`);
  assert.equal(answer.status, 200, answer.text);
});

it('serves the pages below a path, also without the slash at its end', async (test) => {
  const below = await startHaproxy(cluster, 'haproxy.cfg', (text) => text.replaceAll('# http-request', 'http-request'));
  test.after(() => below.child.stop());
  const get = (target) => fetch(`https://${below.address}${target}`, { redirect: 'manual' });
  for (const query of ['', '?board=demo']) {
    const answer = await get(`/draw${query}`);
    assert.deepEqual([answer.status, answer.headers.get('location')], [301, `/draw/${query}`]);
  }
  assert.match(await (await get('/draw/?board=demo')).text(), /<html/i);
  assert.equal((await get('/draw/draw')).status, 404, 'only the first part of the path is taken away');
});

it('passes on connections whose TLS ends at the nodes, with the addresses of the clients', async (test) => {
  const encrypted = await startCluster({ tls: true });
  test.after(() => encrypted.stop());
  // As the file explains: the lines `disabled` move from the last two sections to the two before them.
  const balancer = await startHaproxy(encrypted, 'haproxy.cfg', (text) => text.replaceAll('    disabled\n', '')
    .replace(/^(frontend clients|backend nodes)$/gm, '$1\n    disabled'));
  test.after(() => balancer.child.stop());
  const client = new Client({ urls: [`wss://${balancer.address}/ws`] });
  await client.subscribe(CHANNEL);
  await client.publish(CHANNEL, 'encrypted');
  await client.close();
  await checkAddressesCount(`wss://${balancer.address}/ws`);
});
