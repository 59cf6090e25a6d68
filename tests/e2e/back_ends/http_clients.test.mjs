// Back ends without our libraries: standard and generated HTTP clients, with their default settings. Each program in http_clients
// takes a node's address, its own name and a file with a Yjs update, makes the same calls, and prints each answer as one line.
import assert from 'node:assert/strict';
import { cp, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';
import { PYTHON, textOf } from './libraries.mjs';

const NUMBERS = Array.from({ length: 1_200 }, (_, n) => n);
const TEXT = 'Größe 墨 '.repeat(500);

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, prepare: requireTokens });
  await cp(path.join(projectRoot, 'tests/e2e/back_ends/http_clients'), cluster.folder, { recursive: true });
  const document = new Y.Doc();
  document.getText('t').insert(0, TEXT);
  await writeFile(path.join(cluster.folder, 'update'), Y.encodeStateAsUpdate(document));
  // Both nodes number strokes, so the cursor has two origins.
  const wires = await Promise.all(cluster.nodes.map((node) => Wire.open(node.ws, { hello: node.id, token: cluster.adminToken })));
  for (let first = 0; first < NUMBERS.length; first += 100) {
    const answers = await Promise.all(NUMBERS.slice(first, first + 100)
      .map((n) => wires[n % 2].ask({ type: 'publish', id: n, channel: 'long', op: n + 1, data: n })));
    assert.deepEqual(answers.filter(({ type }) => type !== 'ack'), []);
  }
  await Promise.all(wires.map((wire) => wire.close()));
});
after(() => cluster.stop());

async function outputOf(program, ...args) {
  const GOCACHE = path.join(process.env.INKMESH_BUILD ?? cluster.folder, 'go-cache');
  const env = { INKMESH_TOKEN: cluster.adminToken, no_proxy: '127.0.0.1', GOTOOLCHAIN: 'local', GOCACHE };
  const { code, stdout, stderr } = await run(program, args, { cwd: cluster.folder, env, timeoutMs: 600_000 });
  assert.equal(code, 0, stdout.slice(-3_000) + stderr);
  return stdout;
}

async function check(name, ...command) {
  const headers = { authorization: `Bearer ${cluster.adminToken}` };
  const output = await outputOf(...command, cluster.nodes[0].http, name, 'update');
  const answers = output.split('\n').filter(Boolean).map((line) => JSON.parse(line));
  const pagesOf = (field) => answers.filter((answer) => field in answer).map((answer) => answer[field]);
  const room = `${name} plan/ä`;

  const { strokes } = await cluster.nodes[1].history(name);
  assert.deepEqual(strokes.map(({ op, data }) => [op, data]), [[1, '墨'], [2, '墨']]);

  assert.ok(pagesOf('strokes').length > 1);
  assert.deepEqual(pagesOf('strokes').flat().map(({ data }) => data).sort((a, b) => a - b), NUMBERS);

  const [now, ...feed] = pagesOf('changes');
  assert.deepEqual(now, []);
  assert.ok(feed.length > 1);
  assert.deepEqual(new Set(feed.flat().map((entry) => entry.room ?? entry.channel)), new Set([name, room]));

  assert.deepEqual(pagesOf('entries').flat().map((entry) => entry.room), [room]);
  const stored = await fetch(`${cluster.nodes[1].http}/documents/${encodeURIComponent(room)}`, { headers });
  assert.equal(textOf(Buffer.from(await stored.arrayBuffer()).toString('base64')), TEXT);
}

describe('standard clients', () => {
  it('Python: urllib', () => check('python', PYTHON, 'standard.py'));
  it('Go: net/http', () => check('go', 'go', 'run', 'standard.go'));
  it('Java: java.net.http', () => check('java', 'java', '-XX:TieredStopAtLevel=1', 'Standard.java'));
});

describe('clients that are generated from openapi.yaml, and type-checked', () => {
  before(async () => {
    const api = path.join(projectRoot, 'docs/openapi.yaml');
    await symlink(path.join(projectRoot, 'tests/e2e/node_modules'), path.join(cluster.folder, 'node_modules'));
    await outputOf('node_modules/.bin/openapi-ts', '--input', api, '--output', 'generated');
    await outputOf('node_modules/.bin/openapi-typescript', api, '--output', 'schema.d.ts');
    await outputOf('node_modules/.bin/tsc', ...'--strict --skipLibCheck --module node16 --target es2022 --types node hey_api.ts openapi_fetch.ts'.split(' '));
  });

  it('@hey-api/openapi-ts', () => check('hey', process.execPath, 'hey_api.js'));
  it('openapi-typescript with openapi-fetch', () => check('fetch', process.execPath, 'openapi_fetch.js'));
});
