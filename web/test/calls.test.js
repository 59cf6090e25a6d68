import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOME, json, openPage } from './support/fake_page.mjs';

const OTHER = 'https://ws2.school.test/';
const NODES = [
  { id: 'ws1', client: 'https://school.test/draw' },
  { id: 'ws2', client: 'ws2.school.test' },
];

/** A page that knows the other node. After its `only(alive)`, no other address answers. */
async function withNodes(address) {
  const page = openPage(address);
  const calls = await page.load('calls.js');
  page.answer = () => json(200, { nodes: NODES });
  await calls.learnOtherNodes();
  const only = (alive) => {
    page.requests.length = 0;
    page.answer = (url) => (url.startsWith(alive) ? json(200, {}) : Promise.reject(new TypeError('no network')));
  };
  return { page, only, ...calls };
}

test('a call has the token and the body', async () => {
  const { page, callNodes } = await withNodes();
  page.answer = (url, { method, headers, body }) => json(201, [url, method, headers.authorization, body]);
  const answer = await callNodes('POST', 'links', { token: 't', body: '{}' });
  assert.deepEqual(await answer.json(), [`${HOME}links`, 'POST', 'Bearer t', '{}']);
});

test('calls fail over to another node, stay there, and come back when that one dies', async () => {
  const { page, only, callNodes } = await withNodes();
  only(OTHER);
  await callNodes('GET', 'a');
  await callNodes('GET', 'b');
  assert.deepEqual(page.requests, [`${HOME}a`, `${OTHER}a`, `${OTHER}b`]);
  only(HOME);
  await callNodes('GET', 'c');
  assert.deepEqual(page.requests, [`${OTHER}c`, `${HOME}c`]);
});

test('behind a load balancer, calls use no other address, and are repeated', async () => {
  const { page, callNodes } = await withNodes('boards?stay=1');
  const answers = [new Response('<html>', { status: 502 }), json(200, {})];
  page.answer = () => answers.shift();
  await callNodes('GET', 'a');
  assert.deepEqual(page.requests, [`${HOME}a`, `${HOME}a`]);
});

test('a refusal is final, whatever its body is', async () => {
  const { page, callNodes } = await withNodes();
  for (const [answer, error] of [
    [json(429, { code: 'rate_limited', message: 'later' }), { code: 'rate_limited', status: 429, message: /later/ }],
    [new Response('<html>', { status: 404 }), { code: 'refused', status: 404, message: /HTTP 404/ }],
    [json(403, null), { code: 'refused', status: 403 }],
  ]) {
    page.requests.length = 0;
    page.answer = () => answer;
    await assert.rejects(callNodes('GET', 'a'), error);
    assert.equal(page.requests.length, 1);
  }
});

test('without patience or without a network, each address is asked once', async () => {
  const { page, only, callNodes } = await withNodes();
  only('nothing');
  page.answer = () => json(503, { code: 'unavailable', message: 'starting' });
  await assert.rejects(callNodes('GET', 'a', { patienceMs: 0 }), { code: 'unavailable', message: /starting/ });
  assert.equal(page.requests.length, 2);
  only('nothing');
  navigator.onLine = false;
  await assert.rejects(callNodes('GET', 'a'), { code: 'unavailable' });
  assert.equal(page.requests.length, 2);
});

test('the other nodes are asked for again after a failure', async () => {
  const page = openPage();
  const { learnOtherNodes } = await page.load('calls.js');
  assert.deepEqual(await learnOtherNodes(), []);
  page.answer = () => json(200, { nodes: NODES });
  assert.deepEqual(await learnOtherNodes(), [OTHER]);
});
