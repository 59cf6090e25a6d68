// Jest with jsdom runs the CommonJS files in a context of their own, which lacks TextEncoder, fetch, streams, IndexedDB and more.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import vm from 'node:vm';
import { bundle } from '../pack.mjs';
import { settle } from './support/fake_clock.mjs';
import { FakeNetwork } from './support/fake_socket.mjs';

/** Of the globals that the libraries use, those that jest-environment-jsdom 30 has. */
const GLOBALS = {
  AbortController,
  Blob,
  Buffer,
  URL,
  URLSearchParams,
  clearTimeout,
  console,
  performance,
  process,
  queueMicrotask,
  setTimeout,
};

/** @param {string} name An entry of the package. */
async function load(name) {
  const module = { exports: /** @type {any} */ ({}) };
  const source = await bundle(name, 'cjs');
  vm.runInNewContext(source, { ...GLOBALS, module, require: createRequire(import.meta.url) });
  return module.exports;
}

/** @param {import('node:test').TestContext} context @param {object} [options] */
async function openDrawing(context, options) {
  const network = new FakeNetwork();
  const settings = { urls: ['ws://ws1/ws'], WebSocket: network.WebSocket, ...options };
  const drawing = await (await load('inkmesh')).open('drawing_a', settings);
  context.after(() => drawing.client.close());
  await settle();
  return { network, drawing, client: drawing.client };
}

test('the other entries can be loaded', async () => {
  assert.ok((await load('encrypted')).encrypted && (await load('history')).readHistory);
});

test('a drawing opens and draws, and sizes count in UTF-8', async (context) => {
  const { network, drawing, client } = await openDrawing(context, { dataBytesMax: 16 });
  const longest = 'a%41ä墨😀a';
  drawing.draw(longest);
  await settle();
  assert.equal(network.last.of('publish')[0].data, longest);
  assert.throws(() => client.signal('drawing_a', `${longest}a`), { message: /17 bytes of 16/ });
  assert.throws(() => client.signal('drawing_a', '\ud83d'.repeat(3)), { message: /20 bytes of 16/ });
});

test('calls over HTTP need only the option fetch, and name it if there is none', async (context) => {
  const page = { strokes: [], before: null, complete: true };
  const { client } = await openDrawing(context, { fetch: async () => new Response(JSON.stringify(page)) });
  assert.deepEqual(await client.page('drawing_a', { last: 1 }), page);
  const without = await openDrawing(context);
  await assert.rejects(without.client.deleteChannel('drawing_a'), { code: 'unavailable', message: /fetch/ });
});

test('the library for back ends takes a Buffer as its secret, and reads answers', async (context) => {
  const server = http.createServer((_, response) => response.end('{"channel":"墨"}')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const { Client } = await load('server');
  const mesh = new Client(`http://127.0.0.1:${port}`, { secret: Buffer.alloc(32, 'a'), retryMs: 0 });
  context.after(() => {
    mesh.close();
    server.close();
  });
  assert.equal((await mesh.publish('a', 1)).channel, '墨');
});
