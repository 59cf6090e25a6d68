// docs/openapi.yaml is valid, and agrees with real answers. tests/wiring/routes_test.cpp holds it to the table of routes.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Validator } from '@seriousme/openapi-schema-validator';
import * as Y from 'yjs';
import { exits } from '../support/backups.mjs';
import { Cluster } from '../support/cluster.mjs';
import {
  answerMistakes, call, description, exercised, mistakes, operationNamed, operations, requestMistakes, send, webhooks,
} from '../support/openapi.mjs';
import { freePorts, until } from '../support/process.mjs';
import { PROXY_PROOF, invite, writeProxySecret } from '../support/sign_in.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

const LISTS = ['listChanges', 'listDrawings', 'listDocuments', 'listConnections'];
const FILE = Buffer.from('test');
const FILE_NAME = createHash('sha256').update(FILE).digest('hex');
const yDocument = new Y.Doc();
yDocument.getText().insert(0, 'text');
const UPDATE = Buffer.from(Y.encodeStateAsUpdate(yDocument));
/** A value for each parameter of a path, and for each required one. */
const SAMPLES = { channel: 'sample', client: 'ann', op: 1, id: 'card', name: FILE_NAME, room: 'sample', file: 'pad', nodes: ['ws9'] };

/** @param {number} seconds From now. */
const timeIn = (seconds) => new Date(Date.now() + seconds * 1000).toISOString().replace(/\.\d+/, '');
/** @param {number} op */
const stroke = (op) => ({ client: 'ann', op, data: { op } });

/** A correct request for an operation. @param {any} operation */
function sampleOf({ operationId, parameters }) {
  const bodies = {
    publishStroke: stroke(1), storeFile: FILE, storeNamedFile: FILE, updateDocument: UPDATE, revokeTokens: { jti: 'a', until: timeIn(60) },
    readForBackup: FILE, makeLink: { channel: 'sample', right: 'read' }, sendSignal: { data: 1 },
    showCode: { channel: 'sample', code: 'SAMPLE-1', link: '/' }, openCode: { code: 'SAMPLE-2' },
    setShape: { fields: {} }, updateShape: { fields: {} }, changeShapes: { changes: [] },
  };
  return { given: Object.fromEntries(parameters.filter(({ required }) => required).map(({ name }) => [name, SAMPLES[name]])), body: bodies[operationId] };
}

/**
 * Starts a cluster whose first node has an admin address.
 *
 * @param {Parameters<typeof Cluster.create>[0]} options
 * @param {(cluster: Cluster) => Promise<void>} [prepare] Changes its settings.
 */
async function start(options, prepare) {
  const cluster = await Cluster.create(options);
  try {
    const [port] = await freePorts(1);
    cluster.nodes[0].settings.admin = `127.0.0.1:${port}`;
    await prepare?.(cluster);
    await cluster.writeConfig();
    for (const node of cluster.nodes) node.start();
    await (cluster.settings.auth ? cluster.nodes[0].ready() : cluster.ready());
    return { cluster, url: cluster.nodes[0].http, admin: `http://127.0.0.1:${port}` };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

describe('the file', () => {
  it('is valid OpenAPI 3.1, with valid schemas and examples', async () => {
    const validator = new Validator();
    assert.deepEqual(await validator.validate(structuredClone(description)), { valid: true });
    assert.equal(validator.version, '3.1');
    for (const [name, { examples = [] }] of Object.entries(description.components.schemas)) {
      const schema = { $ref: `#/components/schemas/${name}` };
      assert.notDeepEqual(mistakes(schema, [[]]), [], `${name} accepts an array of arrays`);
      for (const example of examples) assert.deepEqual(mistakes(schema, example), [], name);
    }
    const ids = [...operations, ...webhooks].map(({ operationId }) => operationId);
    assert.equal(new Set(ids).size, ids.length);
    for (const { route, parameters } of operations) {
      const named = [...route.matchAll(/\{(\w+)\}/g)].map((match) => match[1]);
      assert.deepEqual(parameters.filter((each) => each.in === 'path').map(({ name }) => name), named, route);
    }
  });

  it('does not fit answers with another status, header, type or field', () => {
    const right = { status: 200, headers: { 'content-type': 'application/json' }, bytes: Buffer.from('{}'), json: { ok: true } };
    const check = (/** @type {object} */ change) => answerMistakes(operationNamed('checkHealth'), { ...right, ...change }).join();
    assert.equal(check({}), '');
    assert.match(check({ status: 410 }), /status 410/);
    assert.match(check({ headers: { ...right.headers, etag: '"a"' } }), /etag/);
    assert.match(check({ headers: { 'content-type': 'text/html' } }), /text\/html/);
    assert.match(check({ json: { ok: true, more: 1 } }), /more/);
    assert.match(check({ json: {} }), /required/);
  });
});

describe('without auth', () => {
  let cluster;
  let url;
  let admin;
  before(async () => ({ cluster, url, admin } = await start({ nodes: 2, settings: { replicas: 1, ack: 1 } })));
  after(() => cluster?.stop());

  it('strokes', async () => {
    const given = { channel: 'drawing_a' };
    const { json: first } = await call(url, 'publishStroke', 201, { given, body: stroke(1) });
    assert.ok((await call(url, 'publishStroke', 201, { given, body: { ...stroke(1), retry: true } })).json.duplicate);
    await call(url, 'publishStroke', 201, { given, body: { ...stroke(2), removes: { [first.origin]: [[1, 1]] } } });
    await call(url, 'publishStroke', 409, { given, body: { ...stroke(2), data: 'other' } });
    await call(url, 'publishStroke', 400, { given, body: stroke(0), isWrong: true });
    await call(url, 'publishStroke', 400, { given: { channel: 'a b' }, body: stroke(3), isWrong: true });
    await call(url, 'publishStroke', 413, { given, body: { ...stroke(3), data: 'x'.repeat(70_000) } });
    await call(url, 'removeStroke', 201, { given: { ...given, client: 'ann', op: 2 } });
    await call(url, 'removeStroke', 404, { given: { ...given, client: 'ann', op: 9 } });
    await call(url, 'removeStroke', 400, { given: { ...given, client: 'ann', op: 0 }, isWrong: true });
    const { json: page } = await call(url, 'readHistory', 200, { given: { ...given, removed: 1 } });
    assert.equal(page.strokes.length, 3);
    assert.deepEqual((await call(url, 'readHistory', 200, { given: { ...given, cursor: page.cursor } })).json.strokes, []);
    await call(url, 'readHistory', 200, { given: { ...given, since: first.ts } });
    await call(url, 'readHistory', 200, { given: { ...given, last: 1 } });
    await call(url, 'readHistory', 400, { given: { ...given, since: 'yesterday' }, isWrong: true });
  });

  it('events', async () => {
    const given = { channel: 'drawing_a', once: 1, wait: 0 };
    const modeOf = async (start) => /"mode":"(\w+)"/.exec((await call(url, 'followDrawing', 200, { given: { ...given, ...start } })).bytes)[1];
    const starts = [{}, { cursor: { 'ws1~aaaaaaaa': 1 } }, { since: 1 }, { last: 1 }, { live: 1 }, { last: 1, 'Last-Event-ID': '{}' }];
    assert.deepEqual(await Promise.all(starts.map(modeOf)), ['full', 'delta', 'since', 'last', 'live', 'delta']);
    for (const wrong of [{ last: 10_001 }, { live: 2 }, { once: 2 }, { wait: 9 }]) {
      await call(url, 'followDrawing', 400, { given: { ...given, ...wrong }, isWrong: true });
    }
    await call(url, 'followDrawing', 400, { given: { ...given, 'Last-Event-ID': '7' } });
    assert.equal((await call(url, 'readWelcome', 200, { given: { client: 'ann' } })).json.client, 'ann');
    await call(url, 'readWelcome', 400, { given: { client: 'a b' }, isWrong: true });
  });

  it('a chat', async () => {
    const given = { channel: 'chat' };
    const keyed = { ...given, 'Idempotency-Key': 'k' };
    await call(url, 'publishStroke', 201, { given, body: { data: 'first' } });
    await call(url, 'publishStroke', 201, { given: keyed, body: { data: 'second' } });
    await call(url, 'publishStroke', 422, { given: keyed, body: { data: 'other' } });
    await call(url, 'readHistory', 200, { given: { ...given, last: 1 } });
    const { json: newest } = await call(url, 'readHistory', 200, { given: { ...given, last: 1, plain: 1 } });
    assert.equal((await call(url, 'readHistory', 200, { given: { ...given, last: 2, before: newest.before } })).json.before, null);
    await call(url, 'readHistory', 400, { given: { ...given, last: 1, offset: 1 }, isWrong: true });
    assert.match(String((await call(url, 'followDrawing', 200, { given: { ...given, plain: 1, once: 1, wait: 0 } })).bytes), /^data: second$/m);
    await call(url, 'sendSignal', 202, { given, body: { data: null, client: 'ann', key: 'typing', to: 'bob' } });
    await call(url, 'sendSignal', 400, { given, body: {}, isWrong: true });
    await call(url, 'sendSignal', 413, { given, body: { data: 'x'.repeat(70_000) } });
  });

  it('shapes', async () => {
    const channel = 'cards';
    const given = { channel, id: 'a/b' };
    await call(url, 'readShape', 404, { given });
    await call(url, 'updateShape', 404, { given, body: { fields: { x: 1 } } });
    await call(url, 'setShape', 200, { given, body: { fields: { x: 1, y: [null] } } });
    await call(url, 'setShape', 400, { given, body: { x: 1 }, isWrong: true });
    await call(url, 'setShape', 413, { given, body: { fields: { x: 'x'.repeat(70_000) } } });
    await call(url, 'updateShape', 200, { given, body: { fields: { x: 2 }, unset: ['y'] } });
    await call(url, 'readShape', 200, { given });
    await call(url, 'changeShapes', 200, { given: { channel }, body: { changes: [{ method: 'PUT', id: 'c', fields: {} }] } });
    await call(url, 'changeShapes', 404, { given: { channel }, body: { changes: [{ method: 'PATCH', id: 'd', unset: ['x'] }] } });
    assert.equal((await call(url, 'readShapes', 200, { given: { channel } })).json.shapes.length, 2);
    await call(url, 'deleteShape', 200, { given });
  });

  it('files', async () => {
    const channel = 'drawing_a';
    const named = { channel, name: FILE_NAME };
    await call(url, 'readFile', 404, { given: named });
    await call(url, 'storeFile', 201, { given: { channel }, body: FILE, headers: { 'content-type': 'text/plain' } });
    await call(url, 'storeFile', 400, { given: { channel }, isWrong: true });
    await call(url, 'storeNamedFile', 201, { given: named, body: FILE });
    await call(url, 'storeNamedFile', 400, { given: named, body: Buffer.from('other') });
    assert.deepEqual((await call(url, 'readFile', 200, { given: named })).bytes, FILE);
    await call(url, 'readFile', 400, { given: { channel, name: 'a.png' }, isWrong: true });
    assert.deepEqual((await call(url, 'listFiles', 200, { given: { channel } })).json.files.map(({ file }) => file), [FILE_NAME]);
    await call(url, 'removeFile', 200, { given: named });
    await call(url, 'readFile', 404, { given: named });
  });

  it('documents', async () => {
    const given = { room: 'team 7/plan' };
    await call(url, 'updateDocument', 201, { given, body: UPDATE });
    await call(url, 'updateDocument', 400, { given, body: Buffer.from('{"no":"update"}') });
    const { headers } = await call(url, 'readDocument', 200, { given });
    await call(url, 'readDocument', 304, { given: { ...given, 'If-None-Match': headers.etag } });
    const [{ ts }] = (await call(url, 'readDocumentHistory', 200, { given })).json.versions;
    for (const query of [{ at: ts }, { before: ts }, { recorded: 1 }]) await call(url, 'readDocumentHistory', 200, { given: { ...given, ...query } });
    await call(url, 'eraseDocumentHistory', 200, { given });
    await call(url, 'readDocumentHistory', 404, { given: { ...given, at: ts } });
    await call(url, 'readDocument', 400, { given: { room: 'r'.repeat(1001) }, isWrong: true });
  });

  it('deletions', async () => {
    for (const id of ['freezeDrawing', 'unfreezeDrawing']) await call(url, id, 200, { given: { channel: SAMPLES.channel } });
    await call(url, 'deleteDrawing', 200, { given: { channel: SAMPLES.channel } });
    await call(url, 'deleteDocument', 200, { given: { room: SAMPLES.room } });
    await call(url, 'deleteDrawing', 400, { given: { channel: 'a b' }, isWrong: true });
    for (const operation of operations.filter(({ responses }) => responses[410])) await call(url, operation.operationId, 410, sampleOf(operation));
  });

  it('lists', async () => {
    await call(url, 'publishStroke', 201, { given: { channel: 'drawing_b' }, body: stroke(1) });
    await call(url, 'updateDocument', 201, { given: { room: 'long '.repeat(100) }, body: UPDATE });
    const feed = await until('a complete feed', async () => {
      const { json } = await call(url, 'listChanges', 200);
      return json.complete && !json.more && json;
    });
    for (const isOfKind of [(entry) => entry.deleted, (entry) => entry.room, (entry) => entry.room === null]) assert.ok(feed.changes.some(isOfKind));
    await call(admin, 'listChanges', 200, { given: { cursor: feed.cursor, prefix: 'drawing_', limit: 5 } });
    assert.ok((await call(url, 'listChanges', 200, { given: { cursor: { 'ws1~aaaaaaaa': 1 } } })).json.reset);
    const { json: page } = await call(url, 'listDrawings', 200, { given: { prefix: 'drawing_', limit: 1 } });
    assert.equal((await call(url, 'listDrawings', 200, { given: { after: page.after } })).json.after, null);
    await call(url, 'listDrawings', 400, { given: { prefix: 'a*' }, isWrong: true });
    assert.equal((await call(url, 'listDocuments', 200, { given: { prefix: 'team 7' } })).json.entries[0].room, 'team 7/plan');
    await call(url, 'listDocuments', 400, { given: { limit: 1001 }, isWrong: true });
    const wire = await Wire.open(cluster.nodes[1].ws, { hello: 'ann' });
    await wire.ask({ type: 'subscribe', id: 1, channel: 'drawing_a' });
    assert.equal((await call(url, 'listConnections', 200, { given: { channel: 'drawing_a' } })).json.connections.length, 1);
    assert.equal((await call(url, 'listConnections', 200, { given: { room: 'plan', user: 'bob' } })).json.total, 0);
    await wire.close();
    for (const id of LISTS) {
      await call(url, id, 400, { given: { since: 7 }, isWrong: true });
      await call(url, id, 403, { headers: { 'x-forwarded-for': '127.0.0.1' } });
    }
  });

  it('the feed from now on', async () => {
    const read = (given) => until('a complete page', async () => {
      const { json } = await call(url, 'listChanges', 200, { given });
      return json.complete && json;
    });
    // The nodes may still be copying earlier changes, which moves the end of the feed.
    const now = await until('the cursor is that of the last page', async () => {
      const page = await read({ cursor: 'now', limit: 1 });
      return isDeepStrictEqual(page.cursor, (await read({})).cursor) && page;
    });
    assert.deepEqual(now, { changes: [], cursor: now.cursor, more: false, complete: true });
    await call(url, 'publishStroke', 201, { given: { channel: 'later' }, body: stroke(1) });
    const { changes, reset } = await read({ cursor: now.cursor });
    assert.ok(!reset && changes.some(({ channel }) => channel === 'later'));
  });

  it('backups', async (test) => {
    // The format is internal, so the request comes from the command.
    let body;
    const recorder = http.createServer(async (request, response) => {
      body = Buffer.concat(await request.toArray());
      response.writeHead(400).end();
    });
    await once(recorder.listen(0, '127.0.0.1'), 'listening');
    test.after(() => recorder.close());
    await exits(1, ['backup', `http://127.0.0.1:${recorder.address().port}`, path.join(cluster.folder, 'backup')]);
    for (const base of [url, admin]) await call(base, 'readForBackup', 200, { body });
    await call(url, 'readForBackup', 400, { body: FILE });
    await call(url, 'readForBackup', 403, { body, headers: { 'x-forwarded-for': '127.0.0.1' } });
  });

  it('reports', async () => {
    for (const base of [url, admin]) {
      for (const id of ['checkHealth', 'checkReadiness', 'readStatus', 'readMetrics', 'readDiskCheck']) await call(base, id, 200);
    }
    await call(url, 'startDiskCheck', 202);
    const { json } = await call(url, 'readStatus', 200, { given: { node: 'ws2', channel: 'drawing_a' } });
    assert.deepEqual(Object.keys(description.components.schemas.Status.properties).filter((name) => !(name in json)), []);
    await call(url, 'readStatus', 404, { given: { node: 'ws9' } });
    await call(url, 'giveUpNodes', 409, { given: { nodes: ['ws2'] } });
    await call(url, 'giveUpNodes', 400, { isWrong: true });
  });

  it('handshakes', async () => {
    const headers = { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': randomBytes(16).toString('base64') };
    for (const operation of operations.filter(({ responses }) => responses[101])) {
      const request = sampleOf(operation);
      await call(url, operation.operationId, 101, { ...request, headers });
      await call(url, operation.operationId, 400, { ...request, headers: { ...headers, 'sec-websocket-protocol': 'other' } });
      await call(url, operation.operationId, 426, request);
    }
  });

  it('pages and packages', async () => {
    const board = await call(url, 'readBoardPage', 200, { given: { board: 'plan' } });
    await call(url, 'readBoardPage', 304, { given: { 'If-None-Match': board.headers.etag } });
    await call(url, 'readAsset', 200, { given: { file: /assets\/([\w.-]+)/.exec(board.bytes.toString())[1] } });
    await call(url, 'readAsset', 404, { given: { file: 'none.js' } });
    await call(url, 'readStaticFile', 200, { given: { file: 'pad', whole: 1 } });
    await call(url, 'readStaticFile', 404, { given: { file: 'none' } });
    const { headers } = await call(url, 'readStaticFile', 302, { given: { file: 'inkmesh-client.tgz' } });
    await call(url, 'readStaticFile', 200, { given: { file: headers.location } });
  });

  it('every static file that the description names', async () => {
    const names = [...operationNamed('readStaticFile').parameters[0].description.matchAll(/`([^`]+)`/g)].map((match) => match[1]);
    assert.ok(names.includes('inkmesh.js'));
    for (const file of names) await call(url, 'readStaticFile', file.endsWith('.tgz') ? 302 : 200, { given: { file } });
  });

  it('errors that any path has', async () => {
    const publish = { given: { channel: 'drawing_a' }, body: stroke(5) };
    await call(url, 'publishStroke', 201, { ...publish, headers: { 'transfer-encoding': 'chunked' } });
    await call(url, 'publishStroke', 415, { ...publish, headers: { 'content-encoding': 'gzip' } });
    await call(admin, 'publishStroke', 404, publish);
    await call(url, 'readStaticFile', 412, { given: { file: 'inkmesh.js' }, headers: { 'if-match': '"a"' } });
    await call(url, 'checkHealth', 431, { headers: { long: 'x'.repeat(16_000) } });
    await call(url, 'checkHealth', 501, { method: 'PURGE' });
    const options = (/** @type {Record<string, string>} */ headers) => send(url, operationNamed('checkHealth'), { method: 'OPTIONS', headers });
    assert.equal((await options({ 'access-control-request-method': 'POST' })).status, 204);
    assert.deepEqual(answerMistakes(operationNamed('checkReadiness'), await options({})), ['allow is not described']);
  });

  it('each path takes exactly the described methods', async () => {
    // Handshakes get 426 for any method, and no asset has the sample's name.
    for (const operation of operations.filter(({ responses, operationId }) => !responses[101] && operationId !== 'readAsset')) {
      const methods = operations.filter(({ route }) => route === operation.route).map(({ method }) => method);
      const { headers } = await call(url, operation.operationId, 405, { ...sampleOf(operation), method: methods.includes('PATCH') ? 'POST' : 'PATCH' });
      assert.deepEqual(headers.allow.split(', ').sort(), [...methods, ...(methods.includes('GET') ? ['HEAD'] : [])].sort(), operation.route);
    }
  });

  it('revocations, links and signing in need auth', async () => {
    for (const id of ['revokeTokens', 'makeLink', 'showCode', 'openCode', 'signInByProxy', 'renewSignIn']) await call(url, id, 409, sampleOf(operationNamed(id)));
    assert.deepEqual((await call(url, 'readAccess', 200, { given: { room: 'a' } })).json, { auth: false, sign_in: 'off', anonymous: 'admin' });
  });

  it('a lost node', async () => {
    const [first, second] = cluster.nodes;
    await second.kill();
    await call(url, 'readStatus', 504, { given: { node: 'ws2' } });
    for (const id of LISTS) assert.equal((await call(url, id, 200)).json.complete, false, id);
    assert.equal((await call(url, 'listChanges', 200, { given: { cursor: 'now' } })).json.complete, false);
    await cluster.writeList([first]);
    await first.stop();
    first.start();
    await until('ws1 waits for ws2', async () => (await first.status()).list_change.missing.includes('ws2'));
    await call(url, 'giveUpNodes', 200, { given: { nodes: ['ws2'] } });
  });
});

describe('with auth', () => {
  let cluster;
  let url;
  let admin;
  let issuer;
  let token;
  before(async () => {
    ({ cluster, url, admin } = await start({ nodes: 1 }, async ({ folder, settings }) => {
      issuer = await Issuer.create(folder);
      settings.auth = { keys: `[${issuer.yaml}]`, sign_in: '{key: k1, user_header: X-User}' };
      await writeProxySecret(folder);
    }));
    token = issuer.token({ '*': 'admin' }, { rooms: { '*': 'admin' } });
  });
  after(() => cluster?.stop());

  for (const operation of operations.filter(({ responses }) => responses[401])) {
    it(`${operation.operationId} refuses a missing, wrong or weak token`, async () => {
      const request = sampleOf(operation);
      await call(url, operation.operationId, 401, request);
      await call(url, operation.operationId, 401, { ...request, token: 'wrong' });
      await call(url, operation.operationId, operation.responses[403] ? 403 : 200, { ...request, token: issuer.token({ other: 'read' }) });
    });
  }

  it('the other operations need no token', async () => {
    for (const operation of operations.filter(({ responses }) => !responses[401])) {
      const { status } = await send(url, operation, { ...sampleOf(operation), headers: { ...PROXY_PROOF, 'x-user': 'ann' } });
      assert.ok(status !== 401 && status !== 403, `${operation.operationId}: ${status}`);
    }
    assert.deepEqual(Object.keys((await call(url, 'readStatus', 200)).json), description.components.schemas.Status.required);
  });

  it('answers name the user', async () => {
    const given = { channel: 'drawing_a' };
    await call(url, 'publishStroke', 201, { token, given, body: stroke(1) });
    const [{ user, client }] = (await call(url, 'readHistory', 200, { token, given })).json.strokes;
    assert.equal(user, 'ann');
    await call(url, 'removeStroke', 201, { token, given: { ...given, client, op: 1 } });
    await call(url, 'storeFile', 201, { token, given, body: FILE });
    await call(url, 'readFile', 200, { token, given: { ...given, name: FILE_NAME } });
    const wire = await Wire.open(cluster.nodes[0].ws);
    wire.send({ type: 'hello', client: 'tab', token });
    await wire.next('welcome');
    assert.equal((await call(url, 'listConnections', 200, { token })).json.connections[0].user, 'ann');
    await wire.close();
    for (const id of [...LISTS, 'readStatus', 'readMetrics']) await call(url, id, 200, { token });
    for (const id of LISTS) await call(admin, id, 404, { token });
  });

  it('revocations', async () => {
    const before = timeIn(5);
    for (const body of [{ sub: 'bob', before }, { jti: 'links:drawing_7', before, until: timeIn(60) }, { jti: 'lost' }]) {
      const { json } = await call(url, 'revokeTokens', 201, { token, body });
      assert.deepEqual(json, { ...body, until: '9999-12-31T23:59:59Z', copies: 1 });
    }
    const wrong = [{ sub: 'bob' }, { sub: 'bob', jti: 'a', before }, { jti: 'a', befor: '' }];
    for (const body of wrong) await call(url, 'revokeTokens', 400, { token, body, isWrong: true });
  });

  it('signing in and links', async () => {
    await call(url, 'signInByProxy', 201, { headers: { ...PROXY_PROOF, 'x-user': 'lee' } });
    await call(url, 'signInByProxy', 403);
    await call(url, 'renewSignIn', 201, { token: (await invite(cluster, 'lee')).token });
    for (const id of ['returnFromLogin', 'returnFromLogout', 'readBoardPage']) await call(url, id, 302);
    exercised.add('returnFromLogin').add('returnFromLogout');
    await call(url, 'makeLink', 201, { token, body: { room: 'team 7', right: 'write', reset: true } });
    await call(url, 'makeLink', 400, { token, body: { channel: 'a', right: 'admin' }, isWrong: true });
    const link = (await call(url, 'makeLink', 201, { token, body: { channel: 'a', right: 'read' } })).json.token;
    await call(url, 'makeLink', 201, { token: (await invite(cluster, 'lee')).token, body: { link } });
    const code = 'BCDFGHJKL';
    let isOpen = false;
    const opening = call(url, 'openCode', 200, { body: { code } }).finally(() => (isOpen = true));
    await until('the code is opened', async () => (await call(url, 'showCode', 202, { token, body: { channel: 'a', code, link } })) && isOpen);
    await opening;
  });
});

it('a webhook is as described', async (test) => {
  const received = [];
  const receiver = http.createServer(async (request, response) => {
    received.push({ method: request.method, headers: request.headers, body: JSON.parse(Buffer.concat(await request.toArray()).toString()) });
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  test.after(() => receiver.close());
  const { cluster, url } = await start({ nodes: 1 }, async ({ folder, settings }) => {
    const file = path.join(folder, 'hook.secret');
    await writeFile(file, `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
    settings.webhooks = `[{id: search, url: "http://127.0.0.1:${receiver.address().port}/", secret_file: "${file}", every_s: 1}]`;
  });
  test.after(() => cluster.stop());
  await call(url, 'publishStroke', 201, { given: { channel: 'drawing_a' }, body: stroke(1) });
  await call(url, 'updateDocument', 201, { given: { room: 'plan' }, body: UPDATE });
  await call(url, 'deleteDrawing', 200, { given: { channel: 'drawing_b' } });
  await until('three entries', () => new Set(received.flatMap(({ body }) => body.data.changes.map(({ id }) => id))).size === 3);
  const [hook] = webhooks;
  for (const { method, headers, body } of received) {
    const given = Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('webhook-')));
    assert.deepEqual([method, headers['content-type'], requestMistakes(hook, { given, body })], [hook.method, 'application/json', []]);
  }
  exercised.add(hook.operationId);
});

it('every described operation has succeeded', () => {
  assert.deepEqual([...operations, ...webhooks].map(({ operationId }) => operationId).filter((id) => !exercised.has(id)), []);
});
