// inkmesh list and inkmesh changes.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

const ODD_ROOM = 'x\u001b[2J\n\u009b\u202e\u2066\\é😀';
const ODD_ROOM_SHOWN = 'yjs/x\\u001b[2J\\u000a\\u009b\\u202e\\u2066\\\\é😀';
const UNSAFE = /(?!\n)[\p{Cc}\p{Bidi_Control}]/u;

/** @typedef {{code: number, stdout: string, stderr: string}} Result */

/** @param {string[]} args */
const tool = (...args) => run(inkmesh, args, { env: { INKMESH_TOKEN: '' } });
/** @param {{stdout: string}} result */
const linesOf = ({ stdout }) => stdout.split('\n').slice(0, -1);
/** @param {{stdout: string}} result */
const entriesOf = (result) => linesOf(result).map((line) => JSON.parse(line));
/** The distinct names behind the times. @param {{stdout: string}} result */
const namesOf = (result) => [...new Set(linesOf(result).map((line) => line.replace(/^.*?\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ {2}/, '')))];
/** @param {string} channel */
const idOf = (channel) => createHash('sha256').update(channel).digest('hex').slice(0, 32);

/**
 * Runs a command that must end with this code.
 *
 * @param {number} code
 * @param {string[]} args
 * @returns {Promise<Result>}
 */
async function ends(code, ...args) {
  const result = await tool(...args);
  assert.equal(result.code, code, `${args.join(' ')}: ${result.stderr}`);
  assert.doesNotMatch(result.stdout + result.stderr, UNSAFE);
  return result;
}

/**
 * Starts a cluster whose first node has an admin address.
 *
 * @param {Cluster} cluster
 * @returns {Promise<string>} That address.
 */
async function startWithAdmin(cluster) {
  const [port] = await freePorts(1);
  cluster.nodes[0].settings.admin = `127.0.0.1:${port}`;
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  return `http://127.0.0.1:${port}`;
}

/**
 * Starts an HTTP server for one test.
 *
 * @param {import('node:test').TestContext} test
 * @param {http.RequestListener} listener
 * @returns {Promise<string>} Its address.
 */
async function serve(test, listener) {
  const server = http.createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

describe('without auth', () => {
  let cluster;
  let url;
  let admin;
  let ops = 0;

  /** @param {string} method @param {string} route @param {string | Uint8Array} [body] */
  async function change(method, route, body) {
    const answer = await fetch(url + route, { method, body, headers: { connection: 'close' } });
    assert.ok(answer.ok, await answer.text());
  }
  /** @param {string} channel */
  const draw = (channel) => change('POST', `/channels/${channel}/strokes`, JSON.stringify({ client: 'ann', op: ++ops, data: 1 }));
  /**
   * A proxy in front of the first node.
   *
   * @param {import('node:test').TestContext} test
   * @param {string} query Appended to each request's.
   * @param {Record<string, string>} [headers]
   */
  const proxy = (test, query, headers) => serve(test, (request, response) => {
    http.get(url + request.url + query, { headers, agent: false }, (answer) => answer.pipe(response.writeHead(answer.statusCode)));
  });

  before(async () => {
    cluster = await Cluster.create({ nodes: 2, settings: { auth: 'none', replicas: 1, ack: 1 } });
    admin = await startWithAdmin(cluster);
    await cluster.ready();
    url = cluster.nodes[0].http;
    await Promise.all(['drawing_a', 'drawing_b', 'team'].map(draw));
    const text = new Y.Doc();
    text.getText().insert(0, 'text');
    for (const room of ['team 7/plan', ODD_ROOM]) await change('POST', `/documents/${encodeURIComponent(room)}`, Y.encodeStateAsUpdate(text));
    await until('the feed is complete', async () => (await tool('changes', url)).code === 0);
  });
  after(() => cluster?.stop());
  const ALL = ['drawing_a', 'drawing_b', 'team', 'yjs/team 7/plan', ODD_ROOM_SHOWN];

  it('list prints drawings and documents, also at the admin address and page by page', async (test) => {
    for (const address of [url, admin, await proxy(test, '&limit=1')]) {
      const result = await ends(0, 'list', address);
      assert.deepEqual([namesOf(result), linesOf(result).length], [ALL, ALL.length]);
    }
    const entries = entriesOf(await ends(0, 'list', url, '--json'));
    assert.deepEqual(entries.map(({ room, channel }) => room ?? channel), ['drawing_a', 'drawing_b', 'team', 'team 7/plan', ODD_ROOM]);
  });

  it('list selects by kind and prefix', async () => {
    const names = async (/** @type {string[]} */ ...options) => namesOf(await ends(0, 'list', url, ...options));
    assert.deepEqual(await names('--drawings'), ALL.slice(0, 3));
    assert.deepEqual(await names('--documents'), ALL.slice(3));
    assert.deepEqual(await names('--prefix', 'team'), ['team', 'yjs/team 7/plan']);
    assert.deepEqual(await names('--prefix', 'team 7/'), ['yjs/team 7/plan']);
    assert.deepEqual(await names('--prefix', 'yjs/team'), ['yjs/team 7/plan']);
    assert.match((await ends(0, 'list', url, '--prefix', 'drawing_*')).stderr, /no wildcard/);
  });

  it('wrong options end with 2', async () => {
    const wrong = [['list', '--drawings', '--documents'], ['list', '--user', 'ann'], ['list', '--drawings', '--prefix', 'a b'],
      ['list', '--prefix', 'a'.repeat(129)], ['changes', '--cursor', '7'], ['changes', '--cursor', '{"ws1":"x"}'],
      ['changes', '--cursor-file', cluster.folder]];
    for (const [command, ...options] of wrong) assert.equal((await ends(2, command, url, ...options)).stdout, '');
  });

  it('list shows connections', async () => {
    const wires = await Promise.all(cluster.nodes.map((node) => Wire.open(node.ws, { hello: `at_${node.id}` })));
    await wires[1].ask({ type: 'subscribe', id: 1, channel: 'drawing_a' });
    assert.match((await ends(0, 'list', admin, '--connections')).stdout, /^NODE +CLIENT +USER +OPEN\nws1 +at_ws1\nws2 +at_ws2 +drawing_a\n$/);
    const selected = async (/** @type {string} */ name) => entriesOf(await ends(0, 'list', url, '--connections', '--json', '--channel', name));
    assert.deepEqual((await selected('drawing_a')).map(({ client }) => client), ['at_ws2']);
    assert.deepEqual(await selected('yjs/team 7/plan'), []);
    await Promise.all(wires.map((wire) => wire.close()));
  });

  it('a 403 says where to run the command', async (test) => {
    const address = await proxy(test, '', { via: '1.1 proxy' });
    for (const command of ['list', 'changes']) assert.match((await ends(1, command, address)).stderr, /Run the command on the node's own machine.*admin address/);
  });

  it('changes prints all pages, and continues after the cursor that it has printed', async (test) => {
    const all = await ends(0, 'changes', await proxy(test, '&limit=1'));
    assert.deepEqual(namesOf(all).sort(), ALL);
    assert.deepEqual(namesOf(await ends(0, 'changes', admin, '--prefix', 'yjs/team')), ['yjs/team 7/plan']);
    await draw('drawing_c');
    const later = await ends(0, 'changes', url, '--prefix', 'drawing_', '--cursor', /--cursor '(.*)'/.exec(all.stderr)[1]);
    assert.deepEqual(namesOf(later), ['drawing_c']);
    const reset = await ends(0, 'changes', url, '--json', '--cursor', '{"ws1~aaaaaaaa":1}');
    assert.deepEqual(entriesOf(reset)[0], { reset: true });
    assert.ok(entriesOf(reset).some(({ room }) => room === ODD_ROOM));
    assert.match(reset.stderr, /does not know the cursor/);
  });

  it('a cursor file advances only over printed lines, and belongs to one prefix', async () => {
    const file = path.join(cluster.folder, 'cursor');
    const args = ['changes', url, '--prefix', 'drawing_b', '--cursor-file', file];
    await ends(1, 'changes', `${url}/mistyped`, '--cursor-file', file);
    await assert.rejects(readFile(file), { code: 'ENOENT' });
    const unprinted = await run('sh', ['-c', 'exec "$0" "$@" >/dev/full', inkmesh, ...args]);
    assert.match(unprinted.stderr, /standard output cannot be written/);
    assert.deepEqual(namesOf(await ends(0, ...args)), ['drawing_b']);
    await change('DELETE', '/channels/drawing_c');
    assert.ok(linesOf(await ends(0, ...args)).includes(`${idOf('drawing_c')}  deleted`));
    assert.doesNotMatch((await ends(0, ...args)).stdout, /drawing_b/);
    assert.match((await ends(2, 'changes', url, '--cursor-file', file)).stderr, /has the cursor for --prefix "drawing_b"/);
    await writeFile(file, 'notes');
    assert.match((await ends(2, ...args)).stderr, /not a cursor file/);
    assert.equal(await readFile(file, 'utf8'), 'notes');
    assert.equal((await ends(1, 'changes', url, '--cursor-file', path.join(cluster.folder, 'none/cursor'))).stdout, '');
  });

  it('--follow outlasts a restart of its node', async (test) => {
    const [node] = cluster.nodes;
    const follower = new Child(inkmesh, ['changes', url, '--follow', '--prefix', 'live_']);
    test.after(() => follower.stop());
    await draw('live_1');
    await until('the first change', () => namesOf(follower).includes('live_1'));
    await node.kill();
    await until('a warning', () => follower.stderr.includes('keeps trying'));
    node.start();
    await cluster.ready();
    await draw('live_2');
    await until('the second change', () => namesOf(follower).includes('live_2'));
    assert.equal((await follower.stop('SIGINT')).code, 0);
    assert.match(follower.stderr, /answers again[^]*--cursor '\{"ws1~/);
  });

  it('an incomplete result ends with 5', async () => {
    await cluster.nodes[1].kill();
    assert.match((await ends(5, 'list', url, '--drawings')).stderr, /may be incomplete/);
    assert.match((await ends(5, 'list', url, '--connections')).stderr, /may be missing/);
    assert.match((await ends(5, 'changes', url)).stderr, /may be missing/);
  });
});

it('with auth, the commands need admin on * at a client address', async (test) => {
  const cluster = await Cluster.create({ nodes: 1 });
  test.after(() => cluster.stop());
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  const admin = await startWithAdmin(cluster);
  const [{ http: url, ws }] = cluster.nodes;
  const user = 'ann\u202egnp.exe';
  const weak = issuer.token({ 'drawing_*': 'admin' }, { sub: user });
  const token = issuer.token({ '*': 'admin' });
  assert.match((await ends(1, 'list', url)).stderr, /wants a valid token/);
  assert.match((await ends(1, 'changes', url, '--token', weak)).stderr, /the right admin on \*/);
  assert.match((await ends(1, 'list', admin)).stderr, /Use the node's client address/);
  await ends(0, 'changes', url, '--token', token);
  const wire = await Wire.open(ws);
  wire.send({ type: 'hello', client: 'tab', token: weak });
  await wire.next('welcome');
  const connections = ['list', url, '--token', token, '--connections', '--user'];
  assert.match((await ends(0, ...connections, user)).stdout, / ann\\u202egnp\.exe\n/);
  assert.equal(entriesOf(await ends(0, ...connections, user, '--json'))[0].user, user);
  assert.equal((await ends(0, ...connections, 'bob', '--json')).stdout, '');
});

it('a busy node is asked again, and a cut or foreign answer is no success', async (test) => {
  const answers = [];
  const url = await serve(test, (request, response) => {
    const [status, body] = answers.shift();
    response.writeHead(status).end(JSON.stringify(body));
  });
  const page = (/** @type {string | null} */ next, /** @type {boolean} */ complete) => [200, { entries: [], after: next, more: next !== null, complete }];
  answers.push([503, {}], page('a', false), page(null, true));
  await ends(5, 'list', url, '--drawings');
  answers.push(page('a', true), page('a', true));
  assert.match((await ends(1, 'list', url)).stderr, /does not advance/);
  answers.push([200, { connections: [], total: 201, complete: true }]);
  assert.match((await ends(5, 'list', url, '--connections')).stderr, /0 of 201 connections/);
  answers.push([200, 'a login page']);
  assert.match((await ends(1, 'changes', url)).stderr, /does not answer as a node/);
  answers.push([500, { message: 'odd\u001b[2J' }]);
  assert.match((await ends(1, 'changes', url)).stderr, /status 500 \(odd\\u001b/);
  assert.deepEqual(answers, []);
});
