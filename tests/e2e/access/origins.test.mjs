// Requests as browsers at other addresses, proxies and load balancers send them.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Raw } from '../support/attack.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { freePort, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

const APP = 'https://app.example.org';

let open;
let closed;
before(async () => {
  [open, closed] = await Promise.all([
    Cluster.start({ nodes: 1, settings: { auth: 'none', replicas: 1, ack: 1 } }),
    Cluster.start({ nodes: 1, settings: { auth: 'none', replicas: 1, ack: 1, origins: `["${APP}"]` } }),
  ]);
});
after(() => Promise.all([open?.stop(), closed?.stop()]));

/** The status and headers of the answer to a request. */
async function answerTo(cluster, request, body = '') {
  const raw = await Raw.connect(cluster.nodes[0].port);
  await raw.write(`${request}\r\n\r\n${body}`);
  const answer = await raw.httpHead();
  raw.destroy();
  return answer;
}
const get = (path, ...headers) => [`GET ${path} HTTP/1.1`, 'Host: node.example:8081', ...headers].join('\r\n');
const upgrade = (...headers) => get('/ws', 'Upgrade: websocket', 'Connection: Upgrade', 'Sec-WebSocket-Version: 13',
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==', ...headers);

describe('pages at other origins', () => {
  const strangers = ['https://evil.example', 'null', `${APP}:8443`, `${APP}.evil.example`, 'http://app.example.org',
    'https://APP.example.org'];

  it('may use a cluster without a list', async () => {
    const answer = await answerTo(open, get('/status', 'Origin: https://any.example'));
    assert.equal(answer.status, 200);
    assert.match(answer.head, /access-control-allow-origin: https:\/\/any\.example\r\n/i);
    assert.equal((await answerTo(open, upgrade('Origin: https://any.example'))).status, 101);
  });

  it('may use a cluster that lists them, others get 403', async () => {
    for (const [origin, status, upgraded] of [[APP, 200, 101], ['http://node.example:8081', 200, 101],
      ...strangers.map((stranger) => [stranger, 403, 403])]) {
      const answer = await answerTo(closed, get('/status', `Origin: ${origin}`));
      assert.equal(answer.status, status, origin);
      assert.equal(/access-control-allow-origin/i.test(answer.head), status === 200, origin);
      assert.equal((await answerTo(closed, upgrade(`Origin: ${origin}`))).status, upgraded, origin);
    }
    assert.equal((await answerTo(closed, get('/status'))).status, 200, 'no browser');
  });

  it('are told which requests they may send', async () => {
    const ask = (origin) => answerTo(closed, ['OPTIONS /channels/d/strokes HTTP/1.1', 'Host: x', `Origin: ${origin}`,
      'Access-Control-Request-Method: POST', 'Access-Control-Request-Headers: authorization'].join('\r\n'));
    const answer = await ask(APP);
    assert.equal(answer.status, 204);
    assert.match(answer.head, /access-control-allow-methods: .*POST/i);
    assert.match(answer.head, /access-control-allow-headers: .*authorization/i);
    assert.equal((await ask('https://evil.example')).status, 403);
  });
});

describe('a cluster file without auth', () => {
  const HANDSHAKE = 'Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==';
  const OWN = 'Host: localhost';
  let local;
  let admin;
  before(async () => {
    admin = { nodes: [{ port: await freePort() }] };
    local = await Cluster.start({ nodes: 1, prepare: ({ nodes }) => (nodes[0].settings.admin = `127.0.0.1:${admin.nodes[0].port}`) });
  });
  after(() => local?.stop());

  it('refuses other sites, other host names and proxies on every route and socket', async () => {
    const strangers = [`${OWN}\r\nOrigin: ${APP}`, `${OWN}\r\nOrigin: null`, 'Host: rebound.example', `${OWN}\r\nX-Forwarded-For: 127.0.0.1`];
    const lines = ['GET /', 'GET /status', 'GET /readyz', 'GET /nothing', 'OPTIONS /', 'GET /channels/d/strokes', 'GET /channels/d/events',
      'POST /channels/d/strokes', 'DELETE /channels/d', 'DELETE /documents/d', 'POST /backup'];
    for (const headers of strangers) {
      const requests = lines.map((line) => `${line} HTTP/1.1\r\n${headers}`);
      for (const path of ['/ws', '/yjs', '/yjs/d']) requests.push(`GET ${path} HTTP/1.1\r\n${headers}\r\n${HANDSHAKE}`);
      for (const request of requests) assert.equal((await answerTo(local, request)).status, 403, request);
      assert.equal((await answerTo(admin, `GET /status HTTP/1.1\r\n${headers}`)).status, 403, headers);
    }
    const refused = await fetch(`${local.nodes[0].http}/channels/d`, { method: 'DELETE', headers: { via: '1.1 proxy' } });
    assert.match(await refused.text(), /no proxy.*auth: none.*"problem":"local_only"/);
  });

  it('serves programs and pages on its machine, also after a link from another site', async () => {
    for (const headers of [OWN, `${OWN}\r\nOrigin: http://localhost:5173`, `${OWN}\r\nSec-Fetch-Site: cross-site`]) {
      assert.equal((await answerTo(local, `GET /channels/d/strokes HTTP/1.1\r\n${headers}`)).status, 200, headers);
      assert.equal((await answerTo(local, `GET /ws HTTP/1.1\r\n${headers}\r\n${HANDSHAKE}`)).status, 101, headers);
    }
    assert.equal((await answerTo(admin, `GET /metrics HTTP/1.1\r\n${OWN}`)).status, 200);
  });

  it('disconnects the strangers that auth: none had let in', async () => {
    const [node] = local.nodes;
    const reload = async (status) => {
      await local.writeConfig();
      node.reload();
      const ask = () => answerTo(local, get('/healthz')).catch(() => ({})); // the reload may end this connection too
      await until(`strangers get ${status}`, async () => (await ask()).status === status);
    };
    local.settings.auth = 'none';
    await reload(200);
    const wire = await Wire.open(node.ws, { hello: 'stranger', headers: { Origin: APP } });
    delete local.settings.auth;
    await reload(403);
    await wire.closed;
  });
});

describe('proxies and load balancers', () => {
  it('a handshake with Content-Length: 0 is accepted', async () => {
    assert.equal((await answerTo(open, upgrade('Content-Length: 0'))).status, 101);
  });

  it('OPTIONS answers like /readyz', async () => {
    assert.equal((await answerTo(open, 'OPTIONS / HTTP/1.0\r\nHost: x')).status, 200);
  });

  it('a client that waits for 100 Continue gets it before it sends the body', async () => {
    const body = JSON.stringify({ client: 'curl', op: 1, data: 'x'.repeat(2_000) });
    const raw = await Raw.connect(open.nodes[0].port);
    await raw.write(['POST /channels/c/strokes HTTP/1.1', 'Host: x', 'Expect: 100-continue',
      `Content-Length: ${body.length}`, '', ''].join('\r\n'));
    assert.equal((await raw.httpHead()).status, 100);
    await raw.write(body);
    assert.equal((await raw.httpHead()).status, 201);
    raw.destroy();
  });
});

it('half an emoji becomes a character that every parser reads', async () => {
  const [node] = open.nodes;
  const wire = await Wire.open(node.ws, { hello: 'cut' });
  wire.send('{"type":"publish","id":1,"channel":"cut","op":1,"data":{"label":"ready \\ud83d"}}');
  await wire.next('ack');
  await wire.close();
  const { text } = await httpGet(`${node.http}/channels/cut/strokes`);
  assert.ok(text.includes('"data":{"label":"ready \\ufffd"}'), text);
});
