// Commands trust the certificates that curl trusts, and keep their time limits. INKMESH_TEST_LIBCURL names another libcurl.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import https from 'node:https';
import os from 'node:os';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inkmesh } from '../support/cluster.mjs';
import { WITH_LIBCURL, makeChain } from '../support/libcurl.mjs';
import { run } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const ENV = { ...WITH_LIBCURL, SSL_CERT_FILE: undefined, SSL_CERT_DIR: undefined, CURL_CA_BUNDLE: undefined, no_proxy: '*' };
let folder, chain, server, url;
let requests = 0;

before(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-libcurl-'));
  chain = await makeChain(folder);
  // A path that begins with a number gets a header of so many bytes.
  server = https.createServer({ cert: await readFile(chain.certificate), key: await readFile(chain.key) }, (request, response) => {
    ++requests;
    response.writeHead(404, { padding: 'x'.repeat(parseInt(request.url.slice(1)) || 1) }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `https://127.0.0.1:${server.address().port}`;
});

after(async () => {
  server?.close();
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
