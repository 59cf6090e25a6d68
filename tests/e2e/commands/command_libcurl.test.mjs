// Commands trust the certificates that curl trusts, keep their time limits, and name a proxy only if it has failed.
// INKMESH_TEST_LIBCURL names another libcurl.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { after, before, describe, it } from 'node:test';
import { Doc, encodeStateAsUpdate } from 'yjs';
import { Cluster, inkmesh, temporaryFolder } from '../support/cluster.mjs';
import { WITH_LIBCURL, makeChain } from '../support/libcurl.mjs';
import { freePort, run } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const ENV = { ...WITH_LIBCURL, SSL_CERT_FILE: undefined, SSL_CERT_DIR: undefined, CURL_CA_BUNDLE: undefined, no_proxy: '*' };
const SITE = 'node.invalid:8443';
const servers = [];
let folder, chain, tls, url;
let requests = 0;

async function listen(server) {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

before(async () => {
  folder = await temporaryFolder();
  chain = await makeChain(folder);
  tls = { cert: await readFile(chain.certificate), key: await readFile(chain.key) };
  // A path that begins with a number gets a header of so many bytes.
  const server = https.createServer(tls, (request, response) => {
    ++requests;
    response.writeHead(404, { padding: 'x'.repeat(parseInt(request.url.slice(1)) || 1) }).end();
  });
  url = `https://127.0.0.1:${await listen(server)}`;
});

after(async () => {
  for (const server of servers) server.close();
  await rm(folder, { recursive: true });
});

it('requests and WebSockets trust the same authorities as curl', async () => {
  const hashed = path.join(folder, 'hashed');
  await mkdir(hashed);
  await copyFile(chain.intermediate, path.join(hashed, 'intermediate.pem'));
  await run('openssl', ['rehash', hashed]);
  const other = await makeCertificate(folder);
  for (const [variables, refusal] of [
    [{ SSL_CERT_FILE: chain.root }],
    [{ SSL_CERT_FILE: chain.intermediate }],
    [{ SSL_CERT_DIR: hashed }],
    [{ CURL_CA_BUNDLE: chain.intermediate }],
    [{ SSL_CERT_FILE: other.certificate }, /certificate is not accepted: .*SSL_CERT_FILE can name/],
    [{ SSL_CERT_FILE: path.join(folder, 'missing.pem') }, /SSL_CERT_FILE must name a file with certificates/],
    [{ CURL_CA_BUNDLE: chain.key }, /CURL_CA_BUNDLE must name a file with certificates/],
  ]) {
    for (const [program, ...words] of [['curl', '-qsS', url], [inkmesh, 'list', url], [inkmesh, 'tail', url, 'drawing_a', '--live']]) {
      requests = 0;
      const { stderr } = await run(program, words, { env: { ...ENV, ...variables } });
      assert.equal(requests > 0, !refusal, `${words[0]} with ${JSON.stringify(variables)}: ${stderr}`);
      if (refusal && program === inkmesh) assert.match(stderr, refusal);
    }
  }
});

it('the limit for the headers of an answer is named', async () => {
  for (const [bytes, told] of [[65_000, /not the client address/], [66_000, /larger than 64 KiB/], [200_000, /larger than 64 KiB/]]) {
    const { stderr } = await run(inkmesh, ['list', `${url}/${bytes}`], { env: { ...ENV, SSL_CERT_FILE: chain.root } });
    assert.match(stderr, told);
  }
});

it('requests and WebSockets end although the name server never answers', async () => {
  const resolver = path.join(folder, 'silent_resolver.so');
  const built = await run('cc', ['-shared', '-fPIC', '-o', resolver, fileURLToPath(new URL('silent_resolver.c', import.meta.url))]);
  assert.equal(built.code, 0, built.stderr);
  const silent = 'http://silent.invalid';
  await Promise.all([['status', silent], ['tail', silent, 'drawing_a', '--live']].map(async (words) => {
    const { code, stderr } = await run(inkmesh, words, { env: { ...ENV, LD_PRELOAD: resolver } });
    assert.equal(code, 1, stderr);
    assert.match(stderr, /no answer in time from the name server/);
  }));
});

// No name is looked up: these proxies lead to the test's own servers.
describe('behind a proxy', () => {
  const command = (words, variables) => run(inkmesh, words, { env: { ...ENV, no_proxy: 'other.invalid', ...variables } });

  /** The messages of a command that sends a request, and of one that opens a WebSocket. */
  async function messagesOf(variables, url = `https://${SITE}`) {
    const results = [await command(['list', url], variables), await command(['tail', url, 'drawing_a', '--live'], variables)];
    return results.map(({ stderr }) => stderr);
  }

  /** A handler for CONNECT. */
  const tunnelTo = (port) => (request, socket) => {
    const target = net.connect(port, '127.0.0.1', () => socket.write('HTTP/1.1 200 Connected\r\n\r\n'));
    for (const end of [socket, target]) end.on('error', () => { socket.destroy(); target.destroy(); });
    socket.pipe(target).pipe(socket);
  };
  const answering = (status) => http.createServer((request, response) => response.writeHead(status).end())
    .on('connect', (request, socket) => socket.on('error', () => socket.destroy()).end(`HTTP/1.1 ${status} No\r\n\r\n`));

  it('a proxy that fails is named, without its password', async () => {
    const [encrypted, forbidding, asking] = [await listen(https.createServer(tls)), await listen(answering(403)), await listen(answering(407))];
    const closed = await freePort();
    for (const [scheme, address, reason, variables = {}, url = undefined] of [
      ['https', `127.0.0.1:${encrypted}`, /its certificate is not accepted: .*SSL_CERT_FILE can name/],
      ['https', `localhost:${encrypted}`, /Use an address that the certificate names/, { SSL_CERT_FILE: chain.root }],
      ['https', `127.0.0.1:${forbidding}`, /no TLS connection/],
      ['http', `127.0.0.1:${forbidding}`, /it answers CONNECT with HTTP status 403/],
      ['http', `127.0.0.1:${asking}`, /it wants a valid password/],
      ['http', `127.0.0.1:${asking}`, /it wants a valid password/, {}, `http://${SITE}`],
      ['http', `127.0.0.1:${closed}`, /Connection refused/],
      ['socks5h', `127.0.0.1:${forbidding}`, /SOCKS/],
    ]) {
      const proxy = `${scheme}://ann:hunter2@${address}/`;
      for (const message of await messagesOf({ https_proxy: proxy, http_proxy: proxy, ...variables }, url)) {
        assert.ok(message.includes(`the proxy ${address}: `), message);
        assert.match(message, reason);
        assert.doesNotMatch(message, /hunter2|node\.invalid:8443: /);
      }
    }
  });

  it('a node whose certificate is refused behind a sound proxy is named', async () => {
    await mkdir(path.join(folder, 'other'));
    const other = await makeChain(path.join(folder, 'other'));
    const site = await listen(https.createServer({ cert: await readFile(other.certificate), key: await readFile(other.key) }));
    const proxy = await listen(https.createServer(tls).on('connect', tunnelTo(site)));
    for (const message of await messagesOf({ https_proxy: `https://127.0.0.1:${proxy}`, SSL_CERT_FILE: chain.root })) {
      // Within a proxy's TLS connection, libcurl 7.88 loses the reason.
      assert.match(message, /^inkmesh: node\.invalid:8443: (its certificate is not accepted|no TLS connection)/);
    }
  });

  it('a request whose Expect is refused is sent once more without it', async (test) => {
    const cluster = await Cluster.start({ nodes: 1, settings: { auth: 'none', replicas: 1, ack: 1 } });
    test.after(() => cluster.stop());
    const [node] = cluster.nodes;
    const posts = [];
    const proxy = http.createServer((request, response) => {
      if (request.method === 'POST') posts.push('plain');
      const { pathname, search } = new URL(request.url);
      request.pipe(http.request(node.http + pathname + search, { method: request.method, headers: request.headers },
        (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))));
    }).on('connect', tunnelTo(node.port)).on('checkContinue', (request, response) => {
      posts.push('expect');
      response.writeHead(417, { connection: 'close' }).end();
    });
    const document = new Doc();
    document.getText('text').insert(0, 'x'.repeat(20_000));
    const file = path.join(folder, 'notes.yjs');
    await writeFile(file, encodeStateAsUpdate(document));
    const { code, stderr } = await command(['import', `http://${SITE}`, 'yjs/notes', file], { http_proxy: `http://127.0.0.1:${await listen(proxy)}` });
    assert.equal(code, 0, stderr);
    assert.deepEqual(posts, ['expect', 'plain']);
  });
});
