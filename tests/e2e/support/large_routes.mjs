// For each row of the table of routes: a request with a large body or answer, or the reason why it has none.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import * as Y from 'yjs';
import { eventually } from './waits.mjs';
import { postUpdate } from './yjs_documents.mjs';

/** Clients ask for this many different files, documents and drawings, so that they cannot all share one answer. */
const VARIANTS = 8;
const MIB = 1 << 20;

/**
 * @typedef {{ path: string, body?: Buffer }} LargeRequest
 * @typedef {{ files: { name: string, bytes: Buffer }[], updates: Buffer[], step: Buffer, text: string, asset: string }} Contents
 * @typedef {{ request: (contents: Contents, variant: number) => LargeRequest, status?: number, isEndless?: boolean }} LargeRoute
 */

/** @param {unknown} value */
const json = (value) => Buffer.from(JSON.stringify(value));
/** @param {string} path `#` stands for the variant @returns {LargeRoute} */
const reads = (path) => ({ request: (_, n) => ({ path: path.replace('#', `${n}`) }) });
/** @param {string} path @param {(contents: Contents, variant: number) => Buffer} body @param {number} status @returns {LargeRoute} */
const sends = (path, body, status) => ({ request: (contents, n) => ({ path, body: body(contents, n) }), status });

/** @type {Record<string, LargeRoute>} */
const LARGE = {
  'GET /channels/{channel}/strokes': reads('/channels/shapes_#/strokes'),
  'POST /channels/{channel}/strokes': sends('/channels/posted/strokes', ({ text }) => json({ data: text }), 201),
  'GET /channels/{channel}/events': { ...reads('/channels/shapes_#/events'), isEndless: true },
  'POST /channels/{channel}/files': sends('/channels/images/files', ({ files }, n) => files[n].bytes, 201),
  'GET /channels/{channel}/files/{name}': { request: ({ files }, n) => ({ path: `/channels/images/files/${files[n].name}` }) },
  'PUT /channels/{channel}/files/{name}': {
    request: ({ files }, n) => ({ path: `/channels/copies/files/${files[n].name}`, body: files[n].bytes }),
    status: 201,
  },
  'GET /channels/{channel}/shapes': reads('/channels/shapes_#/shapes'),
  'POST /channels/{channel}/shapes': sends('/channels/steps/shapes', ({ step }) => step, 200),
  'GET /channels/{channel}/shapes/{id}': reads('/channels/shapes_#/shapes/0-0'),
  'PUT /channels/{channel}/shapes/{id}': sends('/channels/shapes_0/shapes/0-0', ({ text }) => json({ fields: { text } }), 200),
  'PATCH /channels/{channel}/shapes/{id}': sends('/channels/shapes_0/shapes/0-0', ({ text }) => json({ fields: { text } }), 200),
  'GET /documents/*': reads('/documents/room_#'),
  'POST /documents/*': { request: ({ updates }, n) => ({ path: `/documents/room_${n}`, body: updates[n] }), status: 201 },
  'GET /document-history/*': reads(`/document-history/room_#?at=${Number.MAX_SAFE_INTEGER}`),
  'GET /changes': reads('/changes'),
  'GET /channels': reads('/channels'),
  'GET /documents': reads('/documents'),
  'GET /connections': reads('/connections'),
  'GET /channels/{channel}/files': reads('/channels/images/files'),
  // Only the command can write a valid question.
  'POST /backup': sends('/backup', ({ files }) => files[0].bytes.subarray(0, 2 * MIB), 400),
  'GET /status': reads('/status'),
  'GET /metrics': reads('/metrics'),
  'GET /*': { request: ({ asset }) => ({ path: asset }) },
};

/** The floods of flooder.mjs cover these. */
const WEBSOCKETS = ['GET /ws', 'GET /yjs/*', 'GET /yjs'];
/** A valid request and its answer have a few KiB. The server treats a longer body as it does that of a stroke. */
const SMALL = [
  'DELETE /channels/{channel}/strokes/{client}/{op}', 'POST /channels/{channel}/signals', 'DELETE /channels/{channel}',
  'POST /channels/{channel}/freeze', 'POST /channels/{channel}/unfreeze', 'GET /welcome', 'GET /healthz', 'GET /readyz', 'GET /verify',
  'POST /verify', 'POST /give-up', 'DELETE /channels/{channel}/files/{name}', 'DELETE /channels/{channel}/shapes/{id}', 'DELETE /documents/*',
  'DELETE /document-history/*', 'POST /revocations', 'POST /links', 'POST /codes', 'POST /codes/open', 'POST /sign-in/renew', 'GET /sign-in',
  'POST /sign-in', 'GET /sign-out', 'GET /access',
];

/** The routes with a large body or answer, by method and pattern. Throws if the table of routes has a row that this file lacks. */
export function largeRoutes() {
  const table = readFileSync(new URL('../../../src/wiring/routes.cpp', import.meta.url), 'utf8');
  const rows = new Set([...table.matchAll(/^ +\{"([A-Z]+)", +"(\S+)",/gm)].map(([, method, pattern]) => `${method} ${pattern}`));
  assert.deepEqual(new Set([...Object.keys(LARGE), ...WEBSOCKETS, ...SMALL]), rows, 'list each route in tests/e2e/support/large_routes.mjs');
  return Object.entries(LARGE);
}

/**
 * Stores files of 10 MiB, documents of 8 MiB and drawings with 6 MB of shapes.
 * @param {{ http: string }} node
 * @returns {Promise<Contents>}
 */
export async function storeLargeContents(node) {
  /** @param {string} path @param {Buffer} body */
  const post = (path, body) => eventually(`${path} is stored`, async () => {
    const answer = await fetch(node.http + path, { method: 'POST', body: new Uint8Array(body) });
    assert.ok(answer.ok, await answer.text());
  });
  const text = 'x'.repeat(50_000);
  /** @param {number} round @param {number} variant */
  const step = (round, variant) => json({ changes: Array.from({ length: 40 }, (_, i) => ({ method: 'PUT', id: `${round}-${i}`, fields: { text, variant } })) });
  /** @type {Contents} */
  const contents = { files: [], updates: [], step: step(0, 0), text, asset: '/?whole=1' };
  for (let n = 0; n < VARIANTS; ++n) {
    const bytes = randomBytes(10 * MIB);
    contents.files.push({ name: createHash('sha256').update(bytes).digest('hex'), bytes });
    await post('/channels/images/files', bytes);
    const doc = new Y.Doc();
    for (let i = 0; i < 8; ++i) doc.getMap('images').set(`${i}`, new Uint8Array(bytes.subarray(i * MIB, (i + 1) * MIB)));
    contents.updates.push(Buffer.from(Y.encodeStateAsUpdate(doc)));
    assert.equal((await postUpdate(node, `room_${n}`, contents.updates[n])).status, 201);
    for (let round = 0; round < 3; ++round) await post(`/channels/shapes_${n}/shapes`, step(round, n));
  }
  return contents;
}

/** The request of the client with this number. @param {LargeRoute} route @param {Contents} contents @param {number} client */
export const requestOf = (route, contents, client) => route.request(contents, client % VARIANTS);
