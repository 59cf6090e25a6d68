import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeList, SENT_AWAY_MS, httpUrl, webSocketUrl } from '../packages/client/node_list.js';

const half = () => 0.5;
const urls = (list) => list.entries.map(({ url }) => url);

test('the given address comes before those that a node reports', () => {
  const list = new NodeList(['ws://127.0.0.1:8081/ws'], half);
  list.learn(
    [
      { id: 'ws1', client: '127.0.0.1:8081' },
      { id: 'ws2', client: '127.0.0.1:8082' },
    ],
    'http://127.0.0.1:8081',
  );
  assert.deepEqual(urls(list), ['ws://127.0.0.1:8081/ws', 'ws://127.0.0.1:8082/ws']);
  assert.equal(list.entries[0].id, 'ws1');
  assert.equal(list.ranked[0].url, 'ws://127.0.0.1:8081/ws');
});

test('an https page connects with wss', () => {
  const list = new NodeList(['wss://a.example/ws'], half);
  list.learn([{ id: 'ws2', client: 'b.example:443' }], 'https://a.example');
  assert.equal(urls(list)[1], 'wss://b.example/ws');
});

test('nodes behind a load balancer report its URL, with its scheme and path', () => {
  const list = new NodeList(['ws://10.0.0.7:8081/ws'], half);
  const client = 'https://draw.example.org/draw';
  list.learn([{ id: 'ws1', client }, { id: 'ws2', client }], 'http://10.0.0.7:8081'); // prettier-ignore
  assert.deepEqual(urls(list), ['ws://10.0.0.7:8081/ws', 'wss://draw.example.org/draw/ws']);
  assert.equal(list.entries[1].id, undefined, 'it is no single node');
  for (const base of [client, `${client}/`, `${client}?board=a#b`]) {
    assert.equal(webSocketUrl(base), 'wss://draw.example.org/draw/ws');
  }
});

test('an address without a protocol or a path gets them; a whole one stays as it is', () => {
  for (const host of ['127.0.0.1:8081', 'localhost:8081', 'ws1:8081', '[::1]:8081']) {
    for (const address of [host, `http://${host}`, `ws://${host}`]) {
      for (const keepsPath of [false, true]) assert.equal(webSocketUrl(address, keepsPath), `ws://${host}/ws`);
    }
  }
  for (const whole of ['wss://h/', 'wss://h/socket', 'wss://h/draw/ws?key=a/b'])
    assert.equal(webSocketUrl(whole, true), whole);
});

test('an address can be written as people copy it', () => {
  const ends = ['', '/', '/status', '/status?a=b', '/?board=a/b#c', '/pad?board=a', '/encrypted#key=a', ' \n'];
  for (const keepsPath of [false, true]) {
    const given = ['https://h/draw', ' HTTPS://H:443/draw'].flatMap((start) => ends.map((end) => start + end));
    for (const address of [...given, ' WSS://h/draw/ws ', new URL('https://h/draw')])
      assert.equal(webSocketUrl(address, keepsPath), 'wss://h/draw/ws', address);
    assert.equal(webSocketUrl(' [::1]:8081/draw', keepsPath), 'ws://[::1]:8081/draw/ws');
    for (const host of ['ws', 'status']) assert.equal(webSocketUrl(`http://${host}`, keepsPath), `ws://${host}/ws`);
  }
  assert.equal(webSocketUrl('https://h/ws?key=a', true), 'wss://h/ws?key=a');
});

test('the path of a load balancer may have the name of a page', () => {
  for (const path of ['/pad', '/ws', '/status/'])
    assert.equal(webSocketUrl(`https://h${path}`), `wss://h${path.replace(/\/$/, '')}/ws`);
  const list = new NodeList(['ws://a/ws'], half);
  list.learn([{ id: 'ws1', client: 'https://h/status' }], 'http://a');
  assert.equal(list.entries[1].url, 'wss://h/status/ws');
});

test('HTTP addresses: beside the WebSocket, or below a path that is none', () => {
  const expected = {
    'ws://ws1/ws': 'http://ws1/status',
    'wss://h/draw/ws': 'https://h/draw/status',
    'wss://h/ws?key=a/b': 'https://h/status',
    'ws://h/socket': 'http://h/socket/status',
  };
  for (const [url, address] of Object.entries(expected)) assert.equal(httpUrl(url, 'status'), address);
});

test('IPv6 addresses, and nodes that report a wildcard address', () => {
  const list = new NodeList(['ws://h/ws'], half);
  list.learn(
    [
      { id: 'a', client: '[2001:db8::7]:8081' },
      { id: 'b', client: '0.0.0.0:8082' },
      { id: 'c', client: '[::]:8083' },
    ],
    'http://h.example:8081',
  );
  assert.deepEqual(urls(list).slice(1), [
    'ws://[2001:db8::7]:8081/ws',
    'ws://h.example:8082/ws',
    'ws://h.example:8083/ws',
  ]);
});

test('an address that is no longer reported is removed, the given address is not', () => {
  const list = new NodeList(['ws://h:1/ws'], half);
  list.learn([{ id: 'a', client: 'h:2' }], 'http://h:1');
  list.learn([{ id: 'b', client: 'h:3' }], 'http://h:1');
  assert.deepEqual(urls(list), ['ws://h:1/ws', 'ws://h:3/ws']);
});

test('a failure counts for all addresses of a node', () => {
  const list = new NodeList(['ws://localhost:1/ws'], half);
  list.learn(
    [
      { id: 'a', client: '127.0.0.1:1' },
      { id: 'b', client: '127.0.0.1:2' },
    ],
    'http://localhost:1',
  );
  list.entries[0].id = 'a';
  list.failed(list.entries[0], 5);
  assert.equal(list.ranked[0].id, 'b');
});

test('addresses are tried in turn, the oldest failure first', () => {
  const list = new NodeList(['ws://a/ws', 'ws://b/ws', 'ws://c/ws'], half);
  const tried = [];
  for (let now = 1; now <= 6; ++now) {
    const entry = list.ranked[0];
    tried.push(entry.url);
    list.failed(entry, now);
  }
  assert.deepEqual(tried.slice(0, 3), tried.slice(3));
  assert.equal(new Set(tried).size, 3);
});

test('a node that has sent the client away comes last until another one cannot be reached', () => {
  const list = new NodeList(['ws://a/ws', 'ws://b/ws'], half);
  const [a, b] = list.entries;
  list.failed(a, SENT_AWAY_MS + 10);
  for (const time of [20, 30]) {
    list.failed(b, time);
    assert.equal(list.ranked[0], b, 'it has only lost a connection');
  }
  list.failed(b, 40, true);
  assert.equal(list.ranked[0], a);
});

test('an address that is learned later counts as failed if its node has', () => {
  const list = new NodeList(['ws://localhost:1/ws'], half);
  list.entries[0].id = 'a';
  list.failed(list.entries[0], 5);
  const nodes = ['a', 'b'].map((id, i) => ({ id, client: `127.0.0.1:${i + 1}` }));
  list.learn(nodes, 'http://127.0.0.1:2');
  assert.equal(list.ranked[0].id, 'b');
});

test('clients of a dead node spread over the other nodes', () => {
  const nodes = Array.from({ length: 5 }, (_, i) => ({ id: `n${i}`, client: `h:${i + 1}` }));
  const chosen = new Set();
  for (let i = 0; i < 100; ++i) {
    const list = new NodeList(['ws://h:1/ws']);
    list.learn(nodes, 'http://h:1');
    list.failed(list.entries[0], 1);
    chosen.add(list.ranked[0].id);
  }
  assert.deepEqual([...chosen].sort(), ['n1', 'n2', 'n3', 'n4']);
});

test('a list without addresses throws', () => {
  assert.throws(() => new NodeList([]), TypeError);
});
