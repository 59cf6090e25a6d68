// Properties of every operation in docs/openapi.yaml: equal spellings get equal answers, caches are told what to do, and a request
// is understood or refused.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { operationNamed, operations } from '../support/openapi.mjs';
import { invite } from '../support/sign_in.mjs';
import { Issuer } from '../support/tokens.mjs';
import { docWith, updateOf } from '../support/yjs_documents.mjs';
import { exchange } from './http_spellings.mjs';

const SPELLINGS = 12;
const FILE = 'long enough to be compressed '.repeat(100);
const BODIES = {
  publishStroke: JSON.stringify({ client: 'ann', op: 1, data: FILE }),
  setShape: JSON.stringify({ fields: { x: 1 } }),
  updateShape: JSON.stringify({ fields: { x: 1 } }),
  changeShapes: JSON.stringify({ changes: [] }),
  storeFile: FILE,
  storeNamedFile: FILE,
  updateDocument: updateOf(docWith('a', 'b')),
  revokeTokens: JSON.stringify({ jti: 'lost', until: '2200-01-01T00:00:00Z' }),
  sendSignal: JSON.stringify({ data: 1 }),
  readForBackup: 'internal',
  makeLink: JSON.stringify({ channel: 'plan', right: 'read' }),
  showCode: JSON.stringify({ channel: 'plan', code: 'BCDFGHJKL', link: '/' }),
  openCode: JSON.stringify({ code: 'short' }),
};
const QUERIES = {
  readHistory: ['since=0'],
  followDrawing: ['once=1', 'wait=0'],
  readWelcome: ['client=ann'],
  listChanges: ['prefix=pl'],
  listDocuments: ['prefix=team%207'],
  giveUpNodes: ['nodes=ws9'],
  readBoardPage: ['board=plan'],
};
/** These succeed only for `inkmesh backup`, after the loss of a node, or while a code is shown. */
const FAILURES = { readForBackup: 400, giveUpNodes: 409, openCode: 400 };
const REDIRECTS = ['returnFromLogin', 'returnFromLogout'];
const TAKE_ANY_NAME = [...REDIRECTS, 'checkHealth', 'checkReadiness', 'readBoardPage', 'readStaticFile', 'readAsset'];
/** Their bodies differ between two identical calls. Each removal is a new stroke. */
const VOLATILE = [
  'removeStroke',
  'readStatus',
  'readMetrics',
  'readDiskCheck',
  'startDiskCheck',
  'listChanges',
  'listConnections',
  'makeLink',
  'renewSignIn',
  'readWelcome',
];
const HANDSHAKE = {
  connection: ['keep-alive', 'upgrade'],
  upgrade: ['websocket'],
  'sec-websocket-version': '13',
  'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
};

describe('the rules of HTTP', () => {
  const values = {
    channel: 'plan',
    room: 'team 7/plan',
    op: 1,
    id: 'a card',
    name: createHash('sha256').update(FILE).digest('hex'),
    file: 'boards',
  };
  let cluster, token, invitation, asset;

  /** Sends a correct request for an operation, with these changes. */
  function ask(id, { given, query = QUERIES[id] ?? [], headers, body = BODIES[id] ?? '', method, seed } = {}) {
    const operation = operationNamed(id);
    const own = { deleteDrawing: { channel: 'gone' }, deleteDocument: { room: 'gone' }, readAsset: { file: asset } }[
      id
    ];
    const path = operation.route.replace(/\{(\w+)\}/g, (_, name) =>
      encodeURIComponent({ ...values, ...own, ...given }[name]),
    );
    const all = {
      authorization: `Bearer ${id === 'renewSignIn' ? invitation : token}`,
      'content-type': 'text/plain',
      ...(operation.responses[101] && HANDSHAKE),
      ...headers,
    };
    return exchange(
      cluster.nodes[0].http,
      { method: method ?? operation.method, path, query, headers: all, body: Buffer.from(body) },
      seed,
    );
  }

  async function assertRefused(id, changes, status, cause) {
    const { status: actual, body } = await ask(id, changes);
    assert.equal(actual, status, `${cause}: ${body.slice(0, 200)}`);
    assert.ok(JSON.parse(body).message.includes(cause), body);
    assert.ok(!body.includes(token.slice(-20)), 'the error has the token');
  }

  before(async () => {
    cluster = await Cluster.create({ nodes: 1 });
    const issuer = await Issuer.create(cluster.folder);
    cluster.settings.auth = { keys: `[${issuer.yaml}]`, sign_in: '{key: k1}' };
    token = issuer.token({ '*': 'admin' }, { rooms: { '*': 'admin' } });
    await cluster.writeConfig();
    cluster.nodes[0].start();
    await cluster.nodes[0].ready();
    invitation = (await invite(cluster, 'ann')).token;
    for (const id of ['publishStroke', 'storeFile', 'updateDocument']) assert.equal((await ask(id)).status, 201);
    assert.equal((await ask('setShape')).status, 200);
    values.client = JSON.parse((await ask('readHistory')).body).strokes[0].client;
    asset = /assets\/([\w.-]+)/.exec((await ask('readStaticFile')).body)[1];
  });
  after(() => cluster?.stop());

  for (const [index, { operationId: id, method, tags, requestBody, responses }] of operations.entries()) {
    // A proxy guards this path by its text, so it has one spelling only. access/sign_in.test.mjs checks that.
    if (id === 'signInByProxy') continue;
    const isStatic = tags.includes('pages') || id === 'readFile';
    const comparable = ({ status, headers, body }) => ({
      status,
      headers: { ...headers, date: '', ...(VOLATILE.includes(id) && { 'content-length': '' }) },
      body: VOLATILE.includes(id) ? '' : body,
    });

    it(`${id}: equal spellings get equal answers`, async () => {
      const { status, headers: first } = await ask(id);
      assert.ok(id in FAILURES ? status === FAILURES[id] : status < 300 || REDIRECTS.includes(id), `status ${status}`);
      const variants = [
        { 'accept-encoding': ['br', 'gzip;q=0.5'], origin: 'https://app.example.org' },
        { 'accept-encoding': ['gzip;q=0', 'br'] },
        { 'if-none-match': ['"a,b"', first.etag ?? '"c"'] },
        { authorization: 'Bearer wrong', accept: ['text/html', 'application/xhtml+xml'] },
      ];
      let seed = index * 1000;
      for (const headers of variants) {
        // A node that is short of CPU may skip compression. Pages are stored compressed, so they still show how the header is read.
        const mayCompress = headers === variants[0] && !tags.includes('pages');
        const answerTo = async (changes) => {
          const answer = comparable(await ask(id, changes));
          if (mayCompress) Object.assign(answer.headers, { 'content-encoding': '', 'content-length': '' });
          return answer;
        };
        const expected = await answerTo({ headers });
        for (let i = 0; i < SPELLINGS; ++i)
          assert.deepEqual(await answerTo({ headers, seed: ++seed }), expected, `seed ${seed}`);
      }
    });

    it(`${id}: every status tells caches what to do`, async () => {
      const headerSets = [
        { authorization: 'Bearer wrong' },
        { 'if-none-match': '*' },
        { 'if-match': '"a"' },
        { 'sec-websocket-key': 'a' },
      ];
      for (const changes of [
        { given: { channel: 'gone', room: 'gone', file: 'none' } },
        { given: { name: 'a'.repeat(64), op: 9, file: 'inkmesh-client.tgz' } },
        ...[method, 'PATCH', 'PURGE', 'OPTIONS'].map((other) => ({ method: other })),
        ...headerSets.map((headers) => ({ headers })),
      ]) {
        const { status, headers } = await ask(id, changes);
        if (status === 101) continue;
        const mayBeKept = isStatic && [200, 304].includes(status) && changes.method !== 'OPTIONS';
        assert.match(headers['cache-control'], mayBeKept ? /^no-cache$|immutable$/ : /^no-store(, no-transform)?$/, `status ${status}`);
        assert.match(headers.vary, /^Accept-Encoding, Origin(, Accept)?$/, `status ${status}`);
      }
    });

    if (responses[101]) continue;

    it(`${id}: conditions are evaluated, or refused if they could matter`, async () => {
      await assertRefused(id, { headers: { 'x-http-method-override': method === 'DELETE' ? 'GET' : 'DELETE' } }, 400, 'Override');
      if (method !== 'GET') {
        const { status } = await ask(id);
        const isFile = ['storeFile', 'storeNamedFile'].includes(id);
        const hasVersions = /(Document|Shapes?)$/.test(id);
        for (const [name, value, matters] of [
          ['If-Match', '"a"', !isFile],
          ['If-Match', '*', false],
          ['If-Match', '', method === 'DELETE'],
          ['If-None-Match', '*', hasVersions || method === 'DELETE'],
          ['If-None-Match', '"a"', hasVersions],
          ['If-Unmodified-Since', new Date().toUTCString(), !isFile],
        ]) {
          const changes = { headers: { [name]: value } };
          if (matters) await assertRefused(id, changes, 400, name);
          else assert.equal((await ask(id, changes)).status, status, `${name}: ${value}`);
        }
        return;
      }
      const plain = await ask(id);
      assert.deepEqual(comparable(await ask(id, { method: 'HEAD' })), { ...comparable(plain), body: '' });
      if (REDIRECTS.includes(id)) return assert.equal((await ask(id, { headers: { 'if-none-match': '*' } })).status, 302);
      if (id === 'followDrawing') return assert.equal((await ask(id, { headers: { 'if-none-match': '*' } })).status, 200);
      const { etag = '*' } = plain.headers;
      const unchanged = await ask(id, { headers: { 'if-none-match': ['"a"', etag] } });
      assert.deepEqual([unchanged.status, unchanged.body, unchanged.headers.etag], [304, '', plain.headers.etag]);
      assert.equal((await ask(id, { headers: { 'if-none-match': '"a"', 'if-match': '*' } })).status, 200);
      assert.equal((await ask(id, { headers: { 'if-match': etag } })).status, 200);
      assert.equal((await ask(id, { headers: { 'if-match': '"a"' } })).status, plain.headers.etag ? 412 : 200);
    });

    it(`${id}: free names and cache busters change nothing`, async () => {
      const query = [...(QUERIES[id] ?? []), '_=1798761600000', '0.731', 'x_order=asc', 'x-trace'];
      assert.deepEqual(comparable(await ask(id, { query })), comparable(await ask(id)));
    });

    if (TAKE_ANY_NAME.includes(id)) continue;

    it(`${id}: an unknown name is refused`, async () => {
      await assertRefused(id, { query: [`dryRun=${token}`] }, 400, 'unknown parameter dryRun');
      await assertRefused(id, { query: [`dry_run[${token}`] }, 400, 'name not shown');
      if (!requestBody && method !== 'GET') await assertRefused(id, { body: '{"dry_run":true}' }, 400, 'the body has dry_run');
      if (requestBody?.content?.['application/json']) await assertRefused(id, { body: '{"dry_run":true}' }, 400, 'unknown field dry_run');
    });
  }

  it('a conditional write changes nothing', async () => {
    const given = { room: values.room };
    const { body } = await ask('readDocument');
    await ask('deleteDocument', { given, headers: { 'if-match': 'W/"0000000000000000"' } });
    await ask('updateDocument', { body: updateOf(docWith('c', 'd')), headers: { 'if-none-match': '*' } });
    assert.equal((await ask('readDocument')).body, body);
  });

  it('the largest bodies work in chunks, and one byte more names the limit', async () => {
    const given = { channel: 'files'.padEnd(128, 'x') };
    const stroke = JSON.stringify({
      client: 'c'.repeat(52),
      op: Number.MAX_SAFE_INTEGER,
      data: 'x'.repeat(65_534),
      retry: true,
    });
    for (const [id, body, limit] of [
      ['publishStroke', stroke.padEnd(96 << 10), '96KiB'],
      ['storeFile', 'x'.repeat(10 << 20), '10MiB'],
    ]) {
      assert.equal((await ask(id, { given, body, seed: 1 })).status, 201);
      for (const seed of [1, 2, 3]) await assertRefused(id, { given, body: `${body} `, seed }, 413, limit);
    }
  });
});
