// The single sign-on of docs/operating/whiteboard.md, with its lines in the shipped files of a real nginx and a real HAProxy. A small
// server stands in for oauth2-proxy: its cookie is the user's name.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { askOverHttp2, startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { projectRoot } from '../support/cluster.mjs';
import { PROXY_PROOF, claimsOf, prefixOf, writeProxySecret } from '../support/sign_in.mjs';
import { requireTokens } from '../support/tokens.mjs';

const page = await readFile(path.join(projectRoot, 'docs/operating/whiteboard.md'), 'utf8');
const blockOf = (language) => new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'ms').exec(page)[1];
const FORGED = { 'x-forwarded-email': 'head@staff.example.org' };
const SPELLINGS = [
  '/sign-in', '/%73ign-in', '/sign-in?a', '/sign-in#/../a', '//sign-in', '/a/../sign-in', '/Sign-In', '/sign-in/', '/sign-in;a', '/draw/sign-in',
  '/draw/%73ign-in', '/draw/sign-in%0a', '/draw/sign-in%20HTTP/1.1%0d%0aa:', 'https://127.0.0.1/sign-in', '/oauth2/../sign-in',
];

let cluster;
let login;

function answerAsLogin(request, response) {
  const { pathname, searchParams } = new URL(request.url, 'http://login');
  const user = /user=(\S+)/.exec(request.headers.cookie ?? '')?.[1];
  const back = (cookie) => response.writeHead(302, { location: searchParams.get('rd'), 'set-cookie': cookie }).end();
  if (pathname === '/oauth2/auth') return response.writeHead(user ? 202 : 401, user && { 'x-auth-request-email': user }).end();
  if (pathname === '/oauth2/start') return back('user=lee@staff.example.org');
  if (pathname === '/oauth2/sign_out') return back('user=');
  if (!user) return response.writeHead(302, { location: `/oauth2/start?rd=${pathname}` }).end();
  const headers = { ...request.headers, 'x-forwarded-email': user };
  const upstream = http.request({ port: cluster.nodes[0].port, host: '127.0.0.1', method: request.method, path: request.url, headers, agent: false });
  upstream.on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
  return request.pipe(upstream);
}

before(async () => {
  login = http.createServer(answerAsLogin);
  await once(login.listen(0, '127.0.0.1'), 'listening');
  cluster = await startCluster({
    perAddress: 100,
    prepare: async (unstarted) => {
      await requireTokens(unstarted);
      await writeProxySecret(unstarted.folder);
      const [secret] = Object.values(PROXY_PROOF);
      await writeFile(path.join(unstarted.folder, 'inkmesh-secret.map'), `secret ${secret}\n`);
      await writeFile(path.join(unstarted.folder, 'inkmesh-secret.conf'), /echo "(proxy_set_header .*)" >/.exec(page)[1].replace(/\$\(.*\)/, secret));
      unstarted.settings.auth.sign_in = blockOf('yaml').split('sign_in: ')[1].trim();
    },
  });
});
after(async () => {
  login?.close();
  await cluster?.stop();
});

/** Unlike fetch(), this sends the target as it is. */
async function send(address, method, target, headers, body) {
  const [host, port] = address.split(':');
  const [answer] = await once(https.request({ host, port, method, path: target, headers, agent: false }).end(body), 'response');
  return { status: answer.statusCode, headers: answer.headers, text: Buffer.concat(await answer.toArray()).toString() };
}

/** Follows redirects as a browser does. Returns where they end, and the cookie. */
async function open(address, target, cookie = '') {
  const { status, headers } = await send(address, 'GET', target.split('#')[0], { cookie });
  if (status !== 302) return { status, target, cookie };
  const { pathname, search, hash } = new URL(headers.location, `https://${address}${target}`);
  return open(address, pathname + search + hash, headers['set-cookie']?.[0] ?? cookie);
}

async function requireNoForgery(address) {
  for (const target of SPELLINGS) {
    const { status, text } = await send(address, 'POST', target, FORGED);
    assert.ok(status >= 300 && !text.includes('eyJ'), `${target}: ${status} ${text}`);
    // A balancer may also refuse by resetting the stream or the connection.
    const answer = await askOverHttp2(address, { ':method': 'POST', ':path': target, ...FORGED }).catch((error) => error);
    assert.ok(answer.status >= 300 || answer.code?.startsWith('ERR_HTTP2_'), `${target} over HTTP/2: ${answer.status ?? answer}`);
  }
}

const localized = (text) =>
  text.replace('127.0.0.1:4180', `127.0.0.1:${login.address().port}`).replace(/\/etc\/\w+(?=\/inkmesh-secret)/, cluster.folder);
const withoutRefusal = (text) => text.replace(/location = \/sign-in \{[^}]*\}|.*\{ path \/sign-in \}/, '');
const BALANCERS = {
  nginx: [startNginx, (text) => text.replace(/location = \/sign-in \{[^}]*\}/, () => localized(blockOf('nginx')))],
  HAProxy: [startHaproxy, (text) => {
    const [rules, backend] = localized(blockOf('haproxy')).split('\n\n');
    return `${text.replace(/.*\{ path \/sign-in \}/, rules)}\n${backend}`;
  }],
};

for (const [name, [start, addLogin]] of Object.entries(BALANCERS)) {
  it(`nobody can claim a name behind ${name}, even if it passes a visitor's headers on`, async (test) => {
    const { child, address } = await start(cluster, undefined, withoutRefusal);
    test.after(() => child.stop());
    await requireNoForgery(address);
    assert.match((await send(address, 'POST', '/sign-in', FORGED)).text, /must also send the text of proxy\.secret/);
  });

  it(`behind ${name}, a teacher signs in and out, and her guests need no login`, async (test) => {
    const { child, address } = await start(cluster, undefined, addLogin);
    test.after(() => child.stop());
    await requireNoForgery(address);
    const { cookie, ...arrived } = await open(address, '/sign-in');
    assert.deepEqual(arrived, { status: 200, target: '/boards#signed-in' });

    const own = { cookie, origin: `https://${address}`, ...FORGED };
    const { token } = JSON.parse((await send(address, 'POST', '/sign-in', own)).text);
    assert.equal(claimsOf(token).sub, 'lee@staff.example.org');
    assert.equal((await send(address, 'POST', '/sign-in', { ...own, origin: 'https://other.example.org' })).status, 403);

    const channel = `drawing_${prefixOf(token)}${name}`;
    const link = await send(address, 'POST', '/links', { authorization: `Bearer ${token}` }, JSON.stringify({ channel, right: 'read' }));
    const guest = { authorization: `Bearer ${JSON.parse(link.text).token}` };
    assert.equal((await send(address, 'GET', `/channels/${channel}/strokes`, guest)).status, 200);
    assert.deepEqual(await open(address, '/sign-out', cookie), { status: 200, target: '/boards', cookie: 'user=' });
  });
}
