import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from './support/client_fixture.mjs';

const NODES = [
  { id: 'ws1', client: 'ws1:8081' },
  { id: 'ws2', client: 'ws2:8082' },
];

/** A fetch() that answers /status and records the requested addresses. */
function statusOf(nodes, asked = []) {
  return Object.assign(
    async (url) => {
      asked.push(url);
      const answer = nodes();
      if (!answer) throw new TypeError('failed to fetch');
      return { ok: true, url, json: async () => ({ nodes: answer }) };
    },
    { asked },
  );
}

test('connects to the given address at once, and learns the other nodes from /status', async () => {
  const fetch = statusOf(() => NODES);
  const { client, network } = await createClient({ urls: [], discover: 'http://ws1:8081', fetch });
  assert.equal(network.attempts[0].url, 'ws://ws1:8081/ws');
  assert.deepEqual(fetch.asked, ['http://ws1:8081/status']);
  const nodes = client.nodes.map(({ url, id }) => ({ url, id }));
  assert.deepEqual(nodes, [
    { url: 'ws://ws1:8081/ws', id: 'ws1' },
    { url: 'ws://ws2:8082/ws', id: 'ws2' },
  ]);
  client.close();
});

test('with stay, it does not ask for other nodes', async () => {
  const fetch = statusOf(() => NODES);
  const { client } = await createClient({ urls: [], discover: 'http://balancer', fetch, stay: true });
  assert.deepEqual(fetch.asked, []);
  assert.deepEqual(
    client.nodes.map(({ url }) => url),
    ['ws://balancer/ws'],
  );
  client.close();
});

test('if /status fails, it is requested again after the next connection', async () => {
  let nodes;
  const fetch = statusOf(() => nodes);
  const { client, network, clock } = await createClient({ urls: [], discover: 'http://ws1:8081', fetch });
  assert.equal(client.nodes.length, 1);
  nodes = NODES;
  network.last.die(1006);
  await clock.advance(5_000);
  network.last.die(1006);
  await clock.advance(1_000);
  assert.equal(client.nodes.length, 2);
  client.close();
});

test('changes to a node from /status', async () => {
  const fetch = statusOf(() => NODES);
  const { client, network, clock } = await createClient({ urls: [], discover: 'http://ws1:8081', fetch });
  network.kill('ws://ws1:8081/ws');
  await clock.advance(100);
  assert.equal(client.state.url, 'ws://ws2:8082/ws');
  client.close();
});

/** Gives the test a browser's storage, and returns a function that loads a page while the nodes in `running` answer. */
function inBrowser(t, localStorage) {
  const kept = new Map();
  localStorage ??= { getItem: (key) => kept.get(key) ?? null, setItem: (key, value) => kept.set(key, value) };
  globalThis.window = { localStorage };
  t.after(() => delete globalThis.window);
  const load = async (running, options) => {
    const requests = [];
    const fetch = async (url, { headers }) => {
      const { hostname } = new URL(url);
      requests.push({ hostname, headers });
      if (!running[hostname]) throw new TypeError('failed to fetch');
      return { ok: true, url, json: async () => ({ ...running[hostname], strokes: [], before: null }) };
    };
    const page = await createClient({ urls: [], discover: 'http://ws1:8081', fetch, fallback: false, ...options });
    t.after(() => page.client.close());
    for (const { id, client } of THREE) if (!running[id]) page.network.kill(`ws://${client}/ws`);
    await page.clock.advance(20_000);
    const at = page.client.state.phase === 'connected' ? new URL(page.client.state.url).hostname : undefined;
    return { ...page, requests, at, tried: new Set(page.network.attempts.map(({ url }) => new URL(url).hostname)) };
  };
  return { kept, load };
}

const THREE = [...NODES, { id: 'ws3', client: 'ws3:8083' }];
const OURS = { cluster_id: 'a1', nodes: THREE };
const THEIRS = { cluster_id: 'b2', nodes: THREE };

test('a reloaded page finds any node that runs, for its connection and for HTTP', async (t) => {
  const { load } = inBrowser(t);
  await load({ ws1: OURS });
  for (const id of ['ws2', 'ws3', 'ws2']) {
    const { at, client } = await load({ [id]: OURS });
    assert.equal(at, id);
    assert.deepEqual((await client.page('drawing_a', { last: 1 })).strokes, []);
  }
  assert.equal((await load({ ws2: OURS }, { discover: 'http://ws3:8083' })).at, undefined);
});

test('a page that was reloaded while all nodes were down finds the first that starts', async (t) => {
  const { load } = inBrowser(t);
  await load({ ws1: OURS });
  const running = {};
  const { clock, client } = await load(running);
  running.ws3 = OURS;
  await clock.advance(10_000);
  assert.equal(client.nodes.length, 3);
});

test('a remembered address of another cluster gets no connection and no token', async (t) => {
  const { load } = inBrowser(t);
  await load({ ws1: OURS });
  for (const ws3 of [undefined, OURS]) {
    const { at, tried, requests } = await load({ ws2: THEIRS, ws3 }, { token: 'secret' });
    assert.equal(at, ws3 && 'ws3');
    assert.ok(!tried.has('ws2'));
    assert.ok(!requests.some(({ hostname, headers }) => hostname === 'ws2' && headers));
  }
});

test('a cluster that had no id yet is recognized by its addresses', async (t) => {
  const { load } = inBrowser(t);
  await load({ ws1: { ...OURS, cluster_id: '' } });
  assert.equal((await load({ ws2: { cluster_id: '', nodes: NODES } })).at, undefined);
  assert.equal((await load({ ws2: OURS })).at, 'ws2');
  assert.equal((await load({ ws2: THEIRS })).at, undefined);
  assert.equal((await load({ ws2: { ...THEIRS, cluster_id: '' } })).at, undefined);
  assert.equal((await load({ ws2: { nodes: THREE } })).at, 'ws2', 'a node that is not upgraded yet');
});

test('the memory follows a cluster that has shrunk, moved or been replaced', async (t) => {
  const { load } = inBrowser(t);
  await load({ ws1: { ...OURS, nodes: NODES } });
  assert.equal((await load({ ws2: { ...OURS, nodes: THREE.slice(1) } })).at, 'ws2');
  assert.equal((await load({ ws3: { ...OURS, nodes: THREE.slice(2) } })).at, 'ws3');
  assert.equal((await load({ ws1: THEIRS })).at, 'ws1');
  assert.equal((await load({ ws2: THEIRS, ws3: OURS })).at, 'ws2');
});

test('with stay, nothing is remembered or recalled', async (t) => {
  const { load, kept } = inBrowser(t);
  await load({ ws1: OURS }, { stay: true });
  assert.equal(kept.size, 0);
  await load({ ws1: OURS });
  assert.equal((await load({ ws2: OURS }, { stay: true })).at, undefined);
});

test('a storage that is forbidden, full or damaged changes nothing else', async (t) => {
  const fail = () => assert.fail('forbidden');
  for (const getItem of [fail, () => '{', () => '{"urls":7}', () => '{"urls":[7]}']) {
    const { load } = inBrowser(t, { getItem, setItem: fail });
    assert.equal((await load({ ws1: OURS })).client.nodes.length, 3);
    assert.equal((await load({ ws2: OURS })).at, undefined);
  }
});
