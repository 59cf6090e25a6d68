// HTTP routes and WebSocket messages, with harmless extras and other spellings: README.md.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Wire } from '../../e2e/support/wire.mjs';
import { docWith, updateOf } from '../../e2e/support/yjs_documents.mjs';
import { withoutReleased } from '../released.mjs';
import { allSides, comparable, compare, correction, releasedNames } from './programs.mjs';

// ---- corrected results -------------------------------------------------------------------------------------------------

const isRefused = ({ error }) => /^400 /.test(error);
const trialRun = correction('a trial run was carried out', isRefused);
const lifetime = correction('what should expire was stored permanently', isRefused);
const condition = correction('a write ignored its condition', isRefused);
const filter = correction('a deletion ignored its filter, and deleted everything', isRefused);
const permanence = correction('a deletion that should be reversible was permanent', isRefused);
const partOfDrawing = correction('a deletion of some strokes, or a trial run, deleted the drawing', ({ error }) => /does not support/.test(error));
const replacement = correction('an update that should replace a document was merged into it', isRefused);
const otherMethod = correction('the call asked for another method, which was not carried out', isRefused);
const otherRoom = correction('the call went to the room whose name ends before the #', isRefused);
const wrongUnit = correction('seconds and milliseconds were taken for microseconds', isRefused);
const quotedTag = correction('0.4.0 did not recognize an ETag in further quotes, unlike 0.3.0', ({ status }) => status === 304);
const readCondition = correction('a read ignored its condition', ({ status, error }) => status === 304 || /^412 /.test(error));
const otherPage = correction('a read that asked for another page got the first one', isRefused);
const recipient = correction('a signal for some clients reached all', ({ received, error }) => /not a list/.test(error) || received.length === 0);

// ---- extras ------------------------------------------------------------------------------------------------------------

const FILE = 'test';
const HASH = createHash('sha256').update(FILE).digest('hex');
const UPDATE = Buffer.from(updateOf(docWith('a', 'b')));
const PAST = 'Wed, 01 Jan 2020 00:00:00 GMT';

const QUERIES = [
  '',
  '_=1798761600000&t=1&t=2&nocache&0.731',
  'utm_source=mail&gclid=1&request_id=7&reason=cleanup',
  '&&empty=&=nameless',
  'format=xml&version=2&mode=sync&sort=ts&order=asc&first_name=Ann',
  'force&confirm=yes&by=ann&expires_in_days=',
  'start_ms=1798761600000&dry_run=false&expected_status=200',
  'cursors=1&dato=2&limits=3&nodez=4',
  Array.from({ length: 150 }, (_, i) => `x${i}=1`).join('&'),
  'a=b#fragment',
];
const READ_QUERIES = [...QUERIES, 'limit=100&page=1&offset=0', 'channel=other&user=ann&until=8898761600000000', 'dry_run=1&ttl=60'];
const WRITE_QUERIES = [...QUERIES, ...trialRun('dry_run=1', 'dryRun', 'validate-only=true'), ...condition('if_version=3')];
const STORE_QUERIES = [...WRITE_QUERIES, 'user=ann&channel=other&limit=1', ...lifetime('ttl=60')];
const DELETE_QUERIES = [...WRITE_QUERIES, 'dry_run=FALSE&soft=None&permanent=true', ...permanence('permanent=false'),
  ...filter('before=1798761600', 'older_than=', 'client=ann', 'stroke_id=1'), ...condition('if_unmodified_since=2020-01-01')];

const HEADERS = [
  {},
  { 'cache-control': 'no-cache', pragma: 'no-cache', 'idempotency-key': '7', prefer: 'return=minimal' },
  { 'if-match': '*' },
  { 'if-modified-since': PAST, range: 'bytes=0-1' },
  { expect: '202-accepted' },
];
const READ_HEADERS = [
  ...HEADERS,
  { 'if-none-match': '"other"', 'if-unmodified-since': PAST, 'x-http-method-override': 'get' },
  { 'if-match': '' },
];
const UNTAGGED_HEADERS = [...READ_HEADERS, { 'if-match': `"${HASH}"` }, ...readCondition({ 'if-none-match': '*' })];
const CONDITIONS = [{ 'if-match': 'W/"0000000000000000"' }, { 'if-unmodified-since': PAST }];
const POST_HEADERS = [
  ...HEADERS,
  { 'if-match': '', 'if-none-match': '' },
  { 'x-http-method-override': 'PUT' },
  ...otherMethod({ 'x-http-method-override': 'DELETE' }),
];
const IDEMPOTENT_HEADERS = [...POST_HEADERS, { 'if-none-match': '*' }, { 'if-none-match': '"other"' }, ...condition(...CONDITIONS)];
const FILE_HEADERS = [...POST_HEADERS, { 'if-none-match': '*' }, { 'if-none-match': `"${HASH}"` }, ...CONDITIONS];
const DELETE_HEADERS = [...HEADERS, ...condition(...CONDITIONS, { 'if-match': '' }, { 'if-none-match': '*' })];

const UNUSED_BODIES = ['', '{}', 'null', '{"reason":"cleanup","dry_run":false,"before":null}', 'confirm=yes', 'text'];
const DELETE_BODIES = [...UNUSED_BODIES, '{"id":"1f","channel":"a","ts":1,"version":"2e"}', ...filter('{"before":5}', '{"where":{"n":1}}', '[1,2]', 'seq=1')];

/** Further fields of a JSON object. */
const FIELDS = [
  '',
  ',"origin":"ws9~00000000","seq":4,"ts":1798761600000000,"user":"bob"',
  ',"date":"today","ops":2,"removed":true,"retries":1,"clients":[]',
  ',"expires_at":"2200-01-01","expected_reply":true,"if_needed":1,"meta":{"ttl":1}',
  ',"ttl":null,"dry_run":false,"extra":1,"extra":2',
];
const stroke = (fields = '') => `{"client":"ann","op":2,"data":{"n":2}${fields}}`;
const STROKES = [
  ...FIELDS.map(stroke),
  stroke(',"type":"stroke","channel":"drawing_other"'),
  stroke(',"retry":null,"removes":{}'),
  stroke(',"ttl":-1,"if_match":"*"'),
  stroke(',"data":"the last one counts"'),
  `\uFEFF${stroke(',"retry":true')}\r\n`,
  ...trialRun(stroke(',"dry_run":true')),
  ...lifetime(stroke(',"ttl":60')),
];

// ---- routes ------------------------------------------------------------------------------------------------------------

const READ = { query: READ_QUERIES, headers: UNTAGGED_HEADERS, body: ['', '{"limit":1}'] };
const LIST = { ...READ, query: QUERIES };
const DELETE = { query: DELETE_QUERIES, headers: DELETE_HEADERS, body: DELETE_BODIES };
const HISTORY = '/channels/{name}/strokes';
const DOCUMENT = '/documents/{name}';
const withStroke = (side, name) => side.publish(name);
const withDocument = (side, name) => side.post(`/documents/${name}`, UPDATE);
const nothing = () => '';
const PAGES = ['', 'boards', 'encrypted', 'mesh', 'pad', 'text', 'inkmesh.js', 'inkmesh.py', 'licenses.txt', 'offline.js'];
const PACKAGES = ['client', 'excalidraw', 'socketio'].map((name) => `inkmesh-${name}.tgz`);

/**
 * `target` has the spellings of a call, in which `{name}` is a new channel or room. `prepare()` fills that, and `effect` reads it afterwards.
 * `shown()` gets an answer without its times and origins, and returns the part that must be equal.
 */
const ROUTES = [
  {
    method: 'GET',
    target: [
      '/channels/fixed/strokes',
      ...['since=0', 'since=007', 'since=1&since=1', 'cursor=%7B%7D', 'cursor={}', 'removed=1', 'removed=true', 'removed=0&removed=1']
        .map((query) => `/channels/fixed/strokes?${query}`),
      '/channels/%66ixed/strokes',
      ...wrongUnit('/channels/fixed/strokes?since=1798761600', '/channels/fixed/strokes?since=1798761600000'),
      ...otherPage(...['offset=2', 'page=2', 'until=1500000000000000'].map((query) => `/channels/fixed/strokes?${query}`)),
    ],
    ...READ,
  },
  { method: 'HEAD', target: ['/channels/fixed/strokes', `/channels/fixed/files/${HASH}`], ...READ },
  { method: 'OPTIONS', target: ['/channels/fixed/strokes'], query: QUERIES, headers: [...HEADERS, ...CONDITIONS] },
  { method: 'POST', target: [HISTORY], query: STORE_QUERIES, headers: IDEMPOTENT_HEADERS, body: STROKES, effect: HISTORY },
  {
    method: 'POST',
    target: ['/channels/open_{name}/strokes'],
    query: ['', 'token=of-a-gateway', 'access_token=1'],
    headers: [{ authorization: undefined }],
    body: [stroke()],
    effect: '/channels/open_{name}/strokes',
  },
  {
    method: 'DELETE',
    target: ['/channels/{name}/strokes/{author}/1', '/channels/{name}/strokes/{author}/01'],
    query: [...WRITE_QUERIES, 'client=ann&op=1'],
    headers: [...DELETE_HEADERS, { 'if-none-match': '"other"' }],
    body: [...UNUSED_BODIES, stroke(FIELDS[1])],
    prepare: withStroke,
    effect: `${HISTORY}?removed=1`,
  },
  { method: 'DELETE', target: ['/channels/{name}'], ...DELETE, prepare: withStroke, effect: HISTORY },
  ...[['POST', '/channels/{name}/files'], ['PUT', `/channels/{name}/files/${HASH}`]].map(([method, target]) => ({
    method,
    target: [target],
    query: [...STORE_QUERIES, 'name=cat.png&overwrite=true'],
    headers: FILE_HEADERS,
    body: [FILE],
    effect: `/channels/{name}/files/${HASH}`,
  })),
  { method: 'GET', target: [`/channels/fixed/files/${HASH}`], ...READ },
  {
    method: 'GET',
    target: ['/documents/fixed', '/documents/%66ixed', ...otherRoom('/documents/fixed#2')],
    ...READ,
    headers: [...READ_HEADERS, { 'if-match': '{etag}' }, { 'if-none-match': '{etag}' }, ...quotedTag({ 'if-none-match': '"{etag}"' }),
      ...readCondition({ 'if-match': '"other"' })],
  },
  {
    method: 'POST',
    target: [DOCUMENT],
    query: [...STORE_QUERIES, 'replace=false', ...replacement('replace=true')],
    headers: [...POST_HEADERS, ...condition(...CONDITIONS, { 'if-none-match': '*' })],
    body: [UPDATE, Buffer.concat([UPDATE, Buffer.from('\r\n')])],
    effect: DOCUMENT,
  },
  { method: 'DELETE', target: [DOCUMENT, ...otherRoom(`${DOCUMENT}#2`)], ...DELETE, prepare: withDocument, effect: DOCUMENT },
  { method: 'GET', target: ['prefix=fix', 'prefix=fix&limit=010&after=', 'prefix=fix&prefix=fix'].map((query) => `/channels?${query}`), ...LIST },
  { method: 'GET', target: ['/documents?prefix=fix', '/documents?limit=&prefix=%66ix'], ...LIST },
  {
    method: 'GET',
    target: ['/changes?prefix=fix', '/changes?prefix=fix&cursor=', '/changes?prefix=fix&cursor=now'],
    ...LIST,
    // Deletions pass every prefix, and reach the feed a moment later.
    shown: (text) => JSON.parse(text).changes.flatMap(({ channel }) => channel ?? []).sort(),
  },
  { method: 'GET', target: ['/connections', '/connections?user=&channel=', '/connections?room=fixed'], ...LIST },
  {
    method: 'POST',
    target: ['/revocations'],
    query: WRITE_QUERIES,
    headers: IDEMPOTENT_HEADERS,
    body: [
      '{"jti":"{name}","until":"2200-01-01T00:00:00Z"}',
      '{"jti":"{name}","sub":null,"before":null,"until":"2200-01-01 01:00:00.000+01:00"}',
      '{"sub":"{name}","before":"2020-01-01T00:00:00Z","until":"2200-01-01"}',
      ...wrongUnit('{"sub":"{name}","before":"1970-01-21T19:39:21Z","until":"2200-01-01"}'),
    ],
    revokes: true,
  },
  {
    method: 'GET',
    target: ['/status', '/status?node=ws1&node=ws9', '/status?channel=fixed&channel=', '/status?node='],
    ...READ,
    shown: (text) => JSON.parse(text).node,
  },
  {
    method: 'GET',
    target: ['', '&last=2', '&since=0', '&cursor=%7B%7D', '&live=1'].map((start) => `/channels/fixed/events?once=1&wait=0${start}`),
    query: QUERIES,
    headers: [...HEADERS, { 'last-event-id': '{}' }, { 'last-event-id': '' }],
    // 1.0 has added `before`.
    shown: (text) => text.replace(/,"before":(null|"[^"]*")/, '').split('\n').filter((line) => /^(data|id):/.test(line)),
  },
  { method: 'GET', target: ['/access', '/access?channel=open_1', '/access?room=fixed'], query: QUERIES, headers: HEADERS },
  { method: 'GET', target: ['/welcome'], query: QUERIES, headers: HEADERS, shown: (text) => ({ ...JSON.parse(text), client: '' }) },
  { method: 'GET', target: ['/healthz', '/readyz'], ...READ },
  { method: 'GET', target: ['/metrics'], ...READ, shown: nothing },
  { method: 'GET', target: ['/verify'], ...READ, shown: nothing },
  { method: 'POST', target: ['/verify'], query: READ_QUERIES, headers: IDEMPOTENT_HEADERS, body: UNUSED_BODIES, shown: nothing },
  { method: 'GET', target: [...PAGES, ...PACKAGES].map((name) => `/${name}`), query: QUERIES, headers: READ_HEADERS, shown: nothing },
  {
    method: 'POST',
    target: ['/give-up?nodes=ws2', '/give-up?nodes=ws2,ws2', '/give-up?nodes=ws2&nodes=ws2'],
    query: WRITE_QUERIES,
    headers: IDEMPOTENT_HEADERS,
    body: UNUSED_BODIES,
    shown: nothing,
    needsLostNode: true,
  },
];

async function callRoute(side, route, { target, query, headers, body = '' }, name) {
  const filled = (text) => text.replaceAll('{name}', name).replace('{author}', side.author).replace('{etag}', side.etag);
  const full = filled(target) + (query === '' ? '' : `${target.includes('?') ? '&' : '?'}${query}`);
  const sent = {
    headers: Object.fromEntries(Object.entries(headers).map(([key, value]) => [key, value && filled(value)])),
    body: typeof body === 'string' ? filled(body) : body,
  };
  await route.prepare?.(side, name);
  const { status, headers: answered, text } = await side.request(route.method, full, sent);
  const call = `${route.method} ${full.slice(0, 200)} ${JSON.stringify(sent.headers)} ${typeof body === 'string' ? sent.body : '(bytes)'}`;
  if (status >= 400) return { call, error: `${status} ${text}` };
  const { shown = String } = route;
  const outcome = { call, status, type: answered['content-type'], body: text === '' ? '' : shown(comparable(text)) };
  if (route.effect) outcome.effect = await side.stored(filled(route.effect));
  if (route.revokes) {
    const authorization = `Bearer ${side.issuer.token({ '*': 'read' }, { sub: name, jti: name, iat: 1 })}`;
    outcome.effect = (await side.request('GET', '/channels/fixed/strokes', { headers: { authorization } })).status;
  }
  return outcome;
}

// ---- messages ----------------------------------------------------------------------------------------------------------

/** Each is a JSON object without its end. The sender and a second client have subscribed to the channel, which has one stroke. */
const MESSAGES = {
  publish: ['"op":2,"data":1', '"op":2,"data":null,"retry":true,"client":"other","to":"bob"', '"op":2,"data":1,"data":2,"since":"x"'],
  signal: [
    '"data":1',
    ...['null', '""', '{"x":1,"y":2}', '[1,2]', '7', '"the whole class"'].map((to) => `"data":1,"key":"at","to":${to}`),
    ...recipient('"data":1,"to":"somebody"', '"data":1,"to":[ "somebody"]'),
  ],
  subscribe: ['"live":false', '"since":0,"to":1', '"cursor":{}', '"live":true'],
  unsubscribe: ['"cursor":null'],
  presence: ['"data":null'],
  delete: [
    '"reason":"cleanup"',
    '"client":"ann","op":0,"since":0,"cursor":{},"removes":null,"data":""',
    ...partOfDrawing('"op":1', '"removes":{"ws1~a":[[1,1]]}', '"before":5', '"dry_run":true', '"permanent":false'),
  ],
  token: ['"token":"{token}"'],
  ping: ['"data":1'],
};

async function sendMessage(side, type, { fields, extra }, name) {
  await side.publish(name);
  const wires = [];
  for (const client of ['bob', 'ann']) {
    const wire = await Wire.open(`${side.node.ws}?v=1`);
    wire.send(`{"type":"hello","client":"${client}","token":"${side.token}"${extra}}`);
    await wire.next('welcome');
    if (type !== 'subscribe' || client === 'bob') {
      wire.send({ type: 'subscribe', id: 1, channel: name });
      await wire.next('live');
    }
    wires.push(wire);
  }
  const [reader, sender] = wires;
  const call = `{"type":"${type}","id":2,"channel":"${name}",${fields}${extra}}`;
  sender.send(call.replace('{token}', side.token));
  // A signal has no answer. It is delivered before a later stroke is stored.
  if (type === 'signal') sender.send({ type: 'publish', id: 2, channel: name, op: 2, data: 0 });
  const answer = await sender.next(({ id, type: own }) => id === 2 || own === 'pong');
  if (answer.type === 'ack') await reader.next(({ op }) => op === 2);
  for (const wire of wires) wire.socket.terminate();
  if (answer.type === 'error') return { call, error: answer.text };
  return {
    call,
    answer: comparable(answer.text),
    received: reader.received.filter((message) => message.type === 'signal').map(({ text }) => text),
    effect: await side.stored(`/channels/${name}/strokes`),
  };
}

// ---- tests -------------------------------------------------------------------------------------------------------------

describe('routes and messages give the results of the releases', { skip: withoutReleased }, () => {
  const sides = allSides();
  const sidesWithLoss = allSides();

  before(async () => {
    await Promise.all(sides.map(async (side) => {
      await side.start(1);
      for (const op of [1, 2, 3]) await side.publish('fixed', op);
      await side.post('/channels/fixed/files', FILE);
      await withDocument(side, 'fixed');
      side.author = (await side.node.page('fixed')).strokes[0].client;
      side.etag = (await side.request('GET', '/documents/fixed')).headers.etag;
    }));
    await Promise.all(sidesWithLoss.map(async (side) => {
      await side.start(2);
      await side.loseSecondNode();
    }));
  });
  after(() => Promise.all([...sides, ...sidesWithLoss].map((side) => side.stop())));

  for (const route of ROUTES) {
    const { method, target, query, headers, body = [''] } = route;
    it(`${method} ${target[0]}`, async (t) => {
      const count = await compare(route.needsLostNode ? sidesWithLoss : sides, { target, query, headers, body }, (side, values, name) =>
        callRoute(side, route, values, name));
      t.diagnostic(`${count} results compared`);
    });
  }

  for (const [type, fields] of Object.entries(MESSAGES)) {
    it(`the message ${type}`, () => compare(sides, { fields, extra: FIELDS }, (side, values, name) => sendMessage(side, type, values, name)));
  }

  it('every route of the releases is among these', async () => {
    const shape = (method, target) =>
      `${method} ${target.split('?')[0].replace(/^\/(channels|documents)\/[^/]+/, '/$1/NAME').replace(/\/(files|strokes)\/.+/, '/$1/NAME')}`;
    const called = ROUTES.flatMap(({ method, target }) => target.map((each) => shape(method, each.value ?? each)));
    const released = await releasedNames(/^http (\w+ \S+).* -> 2\d\d\b/gm);
    assert.ok(released.length > 20);
    assert.deepEqual(released.filter((each) => !called.includes(shape(...each.split(' ')))), []);
  });
});
