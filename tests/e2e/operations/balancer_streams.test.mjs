// Event streams and long polls behind both files of deploy/, over HTTP/2 as browsers use it.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { askOverHttp2, startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { launch } from '../support/browser.mjs';
import { EventStream } from '../support/events.mjs';
import { PATIENCE_MS, until, within } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';

/** The longest cursor that the manual promises. */
const OLD = JSON.stringify(Object.fromEntries(Array.from({ length: 18_000 }, (_, i) => [`ws1~${String(i).padStart(8, '0')}`, 142])));

let cluster;
let token;
let browser;
/** By name, with `child` and `address`. */
const balancers = {};

before(async () => {
  cluster = await startCluster({ perAddress: 100, prepare: requireTokens });
  token = cluster.issuer.token({ '*': 'write' }, { rooms: { '*': 'write' } });
  // No time limit may end a stream in place of its node's death.
  balancers.nginx = await startNginx(cluster, undefined, (text) => text.replace('proxy_read_timeout 15s', 'proxy_read_timeout 1h'));
  balancers.HAProxy = await startHaproxy(cluster, undefined, (text) =>
    text.replaceAll(' 60s', ' 1h').replace('# log /dev/log', 'log stdout format raw').replace('# log-format', 'log-format'));
  browser = await launch();
});
after(async () => {
  await browser?.close();
  for (const { child } of Object.values(balancers)) await child.stop();
  await cluster?.stop();
});

const events = (channel, query = '') => `/channels/${channel}/events?token=${token}${query}`;

/** Runs in a page. Resolves when a stroke from a WebSocket has reached more streams than a browser has HTTP/1.1 connections. */
async function publishToTenStreams({ channel, target, token: own }) {
  const next = (source, type) => new Promise((resolve, reject) => {
    source.onmessage = ({ data }) => JSON.parse(data).type === type && resolve(JSON.parse(data));
    source.onerror = () => reject(new Error(`${source.url} has failed`));
  });
  const sources = Array.from({ length: 10 }, () => new EventSource(target));
  await Promise.all(sources.map((source) => next(source, 'live')));
  const socket = new WebSocket(`wss://${location.host}/ws`);
  const refusal = next(socket, 'error').then(({ message }) => Promise.reject(new Error(message)));
  socket.onopen = () => {
    socket.send(JSON.stringify({ type: 'hello', token: own }));
    socket.send(JSON.stringify({ type: 'publish', id: 1, channel, op: 1, data: 'news' }));
  };
  return Promise.race([refusal, Promise.all(sources.map(async (source) => (await next(source, 'stroke')).data))]);
}

for (const name of ['nginx', 'HAProxy']) {
  it(`behind ${name}, a page has ten streams and a WebSocket`, async (test) => {
    const page = await browser.newPage({ ignoreHTTPSErrors: true });
    test.after(() => page.close());
    await page.goto(`https://${balancers[name].address}/healthz`);
    const received = page.evaluate(publishToTenStreams, { channel: name, target: events(name), token });
    assert.deepEqual(await within(PATIENCE_MS, received), Array(10).fill('news'));
    const { settings } = await askOverHttp2(balancers[name].address, { ':path': '/healthz' });
    assert.equal(settings.enableConnectProtocol, false, 'WebSockets have connections of their own');
  });

  it(`behind ${name}, an old drawing resumes over both versions of HTTP`, async () => {
    const { address } = balancers[name];
    const poll = events('old', '&once=1&wait=0');
    for (const [target, headers] of [[poll, { 'last-event-id': OLD }], [`${poll}&cursor=${encodeURIComponent(OLD)}`, {}]]) {
      const answer = await askOverHttp2(address, { ':path': target, ...headers });
      await answer.ended;
      assert.match(answer.text, /"type":"live"/);
      assert.equal(answer.head['x-accel-buffering'], 'no', 'for an nginx in front of the balancer');
      assert.match(await (await fetch(`https://${address}${target}`, { headers })).text(), /"type":"live"/);
    }
  });
}

it('streams end when their nodes die, and no log shows a token', async () => {
  const ends = [];
  for (const { address } of Object.values(balancers)) {
    const stream = await askOverHttp2(address, { ':path': events('last'), referer: `https://app.example.org/?token=${token}` });
    await until('the stream is live', () => stream.text.includes('"live"'));
    const older = await EventStream.open(`https://${address}${events('last')}`);
    assert.equal(older.status, 200);
    ends.push(stream.ended, older.ended);
  }
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await within(PATIENCE_MS, Promise.all(ends), 'a stream has outlived its node');

  for (const { address } of Object.values(balancers)) {
    assert.ok((await askOverHttp2(address, { ':path': events('last') })).status >= 502);
    for (const target of ['/yjs', '/yjs/room', '/draw/yjs/room'])
      await new Promise((resolve) => new WebSocket(`wss://${address}${target}?token=${token}`).on('error', resolve));
  }
  const read = (file) => readFile(path.join(cluster.folder, file), 'utf8');
  for (const file of ['nginx-access.log', 'haproxy.log'])
    await until(`${file} has the last request`, async () => /\/channels\/last\/events.*\/draw\/yjs\/room/s.test(await read(file)));
  for (const file of ['nginx-access.log', 'nginx-error.log', 'haproxy.log']) assert.ok(!(await read(file)).includes(token.slice(0, 60)), file);
});
