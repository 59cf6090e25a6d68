// Each route answers each method and each kind of caller as route_answers.txt has it, on both addresses. Programs depend on which refusal
// comes first, so this covers wrong methods, wrong names and missing rights in every combination.
//
// After adding a route, add its path here and run the test with INKMESH_REWRITE=1. The file must then have only new lines.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import { it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { PATIENCE_MS, freePorts } from '../e2e/support/process.mjs';
import { PROXY_PROOF, writeProxySecret } from '../e2e/support/sign_in.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';

const FILE = new URL('route_answers.txt', import.meta.url);
const HASH = 'a'.repeat(64);

/** NAME is a drawing that no other request uses, and HASH the name of a file. */
const PATHS = [
  '/channels/NAME', '/channels/NAME/strokes', '/channels/NAME/strokes/ann/1', '/channels/NAME/strokes/ann/x', '/channels/NAME/events',
  '/channels/NAME/signals', '/channels/NAME/freeze', '/channels/NAME/unfreeze', '/channels/NAME/files', '/channels/NAME/files/HASH', '/channels/NAME/files/x', '/channels/NAME/other', '/channels/NAME/',
  '/channels/NAME/shapes', '/channels/NAME/shapes/card', '/channels/NAME/shapes/',
  '/channels/NAME/%73trokes', '/channels/', '/channels/a%20b/strokes', '/channels/%zz/strokes', '/channels/NAME/strokes?x_limit',
  '/documents/NAME', '/documents/NAME/strokes/ann/1', '/documents/NAME#b', '/documents/%zz', '/documents/', '/document-history/NAME', '/document-history/NAME?at=1',
  '/changes', '/channels', '/documents', '/connections', '/backup', '/revocations', '/links', '/sign-in', '/sign-in?a', '/sign-in/renew',
  '/sign-out', '/access', '/welcome', '/healthz', '/readyz', '/status', '/status?node=ws9', '/metrics', '/verify', '/give-up',
  '/ws', '/yjs', '/yjs/NAME', '/', '/?board=NAME', '/pad', '/assets/none.js', '/inkmesh-none.tgz', '/nothing', '/%6detrics', '/status/',
];

const REQUESTS = {
  ...Object.fromEntries(['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'].map((method) => [method, { method }])),
  preflight: { method: 'OPTIONS', headers: { 'access-control-request-method': 'POST' } },
  huge: { method: 'POST', headers: { 'content-length': String(2 ** 30) } },
  upgrade: {
    method: 'GET',
    headers: { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': `${'A'.repeat(22)}==` },
  },
};

const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });

/** name -> (issuer) => how the caller differs from one without a token at the client address. */
const CALLERS = {
  nobody: () => ({}),
  page: () => ({ headers: { origin: 'https://other.example' } }),
  proxied: () => ({ headers: { 'x-forwarded-for': '192.0.2.1' } }),
  vouched: () => ({ headers: { ...PROXY_PROOF, 'x-user': 'ann' } }),
  invalid: () => bearer('invalid'),
  reader: (issuer) => bearer(issuer.token({ 'drawing*': 'read', 'yjs:drawing*': 'read' })),
  writer: (issuer) => bearer(issuer.token({ 'drawing*': 'write' }, { rooms: { 'drawing*': 'write' } })),
  owner: (issuer) => bearer(issuer.token({ 'drawing*': 'admin' }, { rooms: { 'drawing*': 'admin' } })),
  admin: (issuer) => bearer(issuer.token({ '*': 'admin' })),
  in_query: (issuer) => ({ query: `token=${issuer.token({ '*': 'admin' })}` }),
  operator: () => ({ isAtAdminAddress: true }),
  operators_page: () => ({ isAtAdminAddress: true, headers: { origin: 'https://other.example' } }),
};

const CLUSTERS = {
  open: { callers: ['nobody', 'page', 'proxied', 'invalid', 'operator', 'operators_page'] },
  tokens: { auth: {}, callers: ['nobody', 'page', 'invalid', 'reader', 'writer', 'owner', 'admin', 'in_query', 'operator'] },
  anonymous: { auth: { anonymous: '{"*": read}' }, callers: ['nobody', 'invalid'] },
  invitations: { auth: { anonymous: '{"*": write}', sign_in: '{key: k1}' }, callers: ['nobody', 'owner'] },
  proxy: { auth: { sign_in: '{key: k1, user_header: X-User}' }, callers: ['nobody', 'page', 'vouched', 'owner', 'operator'] },
};
const COLUMNS = Object.entries(CLUSTERS).flatMap(([cluster, { callers }]) => callers.map((caller) => `${cluster}.${caller}`));

/** The status, the headers that tell a client what to do next, and the error. Of other bodies, only what tells the two statuses apart. */
function describeAnswer({ statusCode, headers }, body) {
  const names = ['content-type', 'allow', 'location', 'www-authenticate', 'access-control-allow-origin'];
  const parts = [statusCode, ...names.filter((name) => name in headers).map((name) => `${name}: ${headers[name]}`)];
  if (body.startsWith('{')) {
    const { code, message, store } = JSON.parse(body);
    if (statusCode >= 400) parts.push(`${code}: ${message.replace(/(?<=is for operators: ).*/, 'PATHS')}`);
    if (store) parts.push('with the store');
  }
  return parts.join(' | ');
}

function ask(options) {
  return new Promise((resolve, reject) => {
    const request = http.request({ host: '127.0.0.1', signal: AbortSignal.timeout(PATIENCE_MS), ...options });
    const leave = (response, socket) => {
      resolve(describeAnswer(response, ''));
      socket.destroy();
    };
    request.on('error', reject).on('upgrade', leave).on('response', (response) => {
      if (response.headers['content-type']?.startsWith('text/event-stream')) return leave(response, request);
      const chunks = [];
      return response.on('data', (chunk) => chunks.push(chunk)).on('end', () => resolve(describeAnswer(response, Buffer.concat(chunks).toString())));
    }).end();
  });
}

/** Adds the answers of one cluster's callers to `rows`: 'PATH REQUEST' -> column -> answer. */
async function askCluster(name, rows) {
  const { auth, callers } = CLUSTERS[name];
  const [adminPort] = await freePorts(1);
  const cluster = await Cluster.start({
    nodes: 1,
    prepare: async (made) => {
      made.settings.auth = 'none';
      await writeProxySecret(made.folder);
      if (auth) await requireTokens(made);
      if (auth) Object.assign(made.settings.auth, auth);
      made.settings.trusted_proxies = '[127.0.0.1]';
      made.nodes[0].settings.admin = `127.0.0.1:${adminPort}`;
    },
  });
  let drawings = 0;
  const askAs = async (caller) => {
    const { headers, query, isAtAdminAddress } = CALLERS[caller](cluster.issuer);
    const port = isAtAdminAddress ? adminPort : cluster.nodes[0].port;
    const agent = new http.Agent({ keepAlive: true });
    for (const [row, answers] of rows) {
      const [pattern, kind] = row.split(' ');
      const drawing = `drawing${++drawings}x`;
      const path = pattern.replace('NAME', drawing).replace('HASH', HASH) + (query ? `${pattern.includes('?') ? '&' : '?'}${query}` : '');
      const { method, headers: own } = REQUESTS[kind];
      const answer = await ask({ agent, port, path, method, headers: { 'accept-encoding': 'identity', ...headers, ...own } });
      answers.set(`${name}.${caller}`, answer.replaceAll(drawing, 'NAME'));
    }
    agent.destroy();
  };
  try {
    await Promise.all(callers.map(askAs));
  } finally {
    await cluster.stop();
  }
}

/** A line for each row with a number for each column, and a line for each number. Recorded answers keep their numbers. */
function fileOf(rows, recorded) {
  const numbers = new Map(recorded.map((answer, number) => [answer, number]));
  const numberOf = (answer) => numbers.get(answer) ?? numbers.set(answer, numbers.size).get(answer);
  const lines = [...rows].map(([row, answers]) => `${row.padEnd(42)}${COLUMNS.map((column) => String(numberOf(answers.get(column))).padStart(4)).join('')}`);
  return [`# ${COLUMNS.join(' ')}`, ...lines, '', ...[...numbers].map(([answer, number]) => `${number} = ${answer}`), ''].join('\n');
}

it('each route answers each method and caller as recorded', async () => {
  const rows = new Map(PATHS.flatMap((path) => Object.keys(REQUESTS).map((kind) => [`${path} ${kind}`, new Map()])));
  for (const name of Object.keys(CLUSTERS)) await askCluster(name, rows);

  const lines = (await readFile(FILE, 'utf8')).split('\n');
  const recorded = lines.filter((line) => /^\d/.test(line)).map((line) => line.slice(line.indexOf(' = ') + 3));
  if (process.env.INKMESH_REWRITE) {
    await writeFile(FILE, fileOf(rows, recorded));
    return;
  }
  const table = lines.filter((line) => line.startsWith('/')).map((line) => line.split(/ +/));
  assert.deepEqual(table.map(([path, kind]) => `${path} ${kind}`), [...rows.keys()]);
  const changes = table.flatMap(([path, kind, ...numbers]) => COLUMNS.flatMap((column, i) => {
    const answer = rows.get(`${path} ${kind}`).get(column);
    return answer === recorded[numbers[i]] ? [] : [`${kind} ${path} by ${column}\n  was ${recorded[numbers[i]]}\n  is  ${answer}`];
  }));
  assert.ok(changes.length === 0, `${changes.length} answers have changed:\n${changes.slice(0, 40).join('\n')}`);
});
