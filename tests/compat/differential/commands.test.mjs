// Commands, key files and cluster files, with other spellings of their values: README.md.
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, httpGet } from '../../e2e/support/cluster.mjs';
import { Child, PATIENCE_MS, freePort, run, until } from '../../e2e/support/process.mjs';
import { Issuer, makeCertificate } from '../../e2e/support/tokens.mjs';
import { docWith, updateOf } from '../../e2e/support/yjs_documents.mjs';
import { withoutReleased } from '../released.mjs';
import { allSides, comparable, compare, correction, releasedNames } from './programs.mjs';

// ---- corrected results -------------------------------------------------------------------------------------------------

const exitsWith = (code) => ({ error }) => error?.startsWith(`${code} `);
const wrongUnit = correction('seconds and milliseconds were taken for microseconds', exitsWith(2));
const noCopy = correction('a drawing was deleted without the copy that the command asked for', exitsWith(2));
const uselessToken = correction('the command made a token that every node refuses', exitsWith(2));
const harmfulDifference = correction('the check passed, although one node refuses valid tokens or accepts revoked ones', exitsWith(4));

// ---- commands ----------------------------------------------------------------------------------------------------------

const SCENE = JSON.stringify({ type: 'excalidraw', version: 2, elements: [] });
const NO_SERVICE = '#!/bin/sh\necho 0\n';
const HISTORY = '/channels/{name}/strokes';
const URLS = ['{url}', '{url}/', '{address}', 'ws://{address}/ws'];
const SWITCHES = [[], ['--quiet', '--stay'], ['-q', '--token', '{token}']];
const withStroke = (side, name) => side.publish(name);
const nothing = () => '';
const withoutAuthors = (text) => text.replace(/"(client|op)":("[^"]*"|\d+)/g, '');
/** Spellings that the shell's `printf`, `date` and `wc` produce. */
const numbers = (option, number) => [`0${number}`, `+${number}`, ` ${number}`, `0x${number.toString(16)}`].map((text) => [option, text]);

function claimsOf(token) {
  const { iat, exp, ...claims } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString());
  return { ttl: exp - iat, ...claims };
}

/**
 * `parts` has the spellings of each part of the command line, in which `{name}` is a new channel or file. `prepare()` fills that, and
 * `effect` reads it afterwards. `shown()` gets the output without its times and origins, and returns the part that must be equal.
 */
const COMMANDS = [
  {
    command: 'status',
    parts: { url: URLS, wait: [['--check'], ['--wait', '55'], ...numbers('--wait', 55), '--wait=00'], more: [[], '--one', '--details'] },
    shown: nothing,
  },
  { command: 'status', parts: { url: URLS, json: ['--json'] }, shown: (text) => JSON.parse(text).node },
  {
    command: 'tail',
    parts: {
      url: URLS,
      channel: ['drawing_fixed', '{url}/?board=fixed'],
      start: [[], ['--cursor', '{}'], ['--cursor', ''], ['--since', '00'], ...numbers('--since', 1), ...wrongUnit(['--since', '1798761600000'])],
      once: ['--once'],
      switches: SWITCHES,
    },
  },
  { command: 'export', parts: { url: URLS, channel: ['drawing_fixed', 'yjs/fixed'], output: [[], ['--output', '']], switches: SWITCHES } },
  {
    command: 'draw',
    parts: {
      url: ['{url}'],
      channel: ['{name}'],
      file: ['{folder}/lines.jsonl', '{folder}/list.json', '{folder}/empty', '{folder}/exported.jsonl'],
      options: [[], ['--client', ''], ['--client', 'ann', '--rate', '0100'], ['--rate', '1e3']],
    },
    effect: HISTORY,
  },
  {
    command: 'import',
    parts: { url: ['{url}'], channel: ['{name}'], file: ['{folder}/exported.jsonl', '{folder}/plan.excalidraw'], switches: SWITCHES },
    effect: HISTORY,
  },
  { command: 'import', parts: { url: ['{url}'], room: ['yjs/{name}'], file: ['{folder}/plan.yjs'] }, effect: '/documents/{name}' },
  {
    command: 'clear',
    parts: { url: ['{url}'], channel: ['{name}'], yes: ['--yes', '-y', '--yes=true'], switches: SWITCHES },
    prepare: withStroke,
    effect: `${HISTORY}?removed=1`,
  },
  {
    command: 'delete',
    parts: { url: ['{url}'], channel: ['{name}'], yes: ['--yes', '-y'], copy: [[], ['--export', '{folder}/{name}'], ...noCopy(['--export', ''])] },
    prepare: withStroke,
    effect: HISTORY,
  },
  {
    command: 'list',
    parts: { url: URLS, prefix: ['--prefix=drawing_fix', '--prefix=yjs/fix'], json: [[], '--json'], kind: [[], '--drawings', '--documents'] },
  },
  {
    command: 'list',
    parts: { url: ['{url}'], kind: ['--connections'], user: [[], ['--user', ''], '--user=bob'], channel: [[], ['--channel', '']] },
    // The connections of earlier commands may still be closing.
    shown: (text) => text.split(/\s+/, 4),
  },
  {
    command: 'changes',
    parts: {
      url: ['{url}'],
      prefix: ['--prefix=drawing_fix'],
      cursor: [[], ['--cursor', '{}'], ['--cursor-file', '{folder}/{name}'], ['--cursor-file', '']],
      json: [[], '--json'],
    },
    // Deletions pass every prefix, and reach the feed a moment later.
    shown: (text) => text.split('\n').filter((line) => !line.includes('deleted')),
  },
  {
    command: 'token',
    parts: {
      key: [['--key', '{folder}/k1.secret']],
      rights: [['--channel', 'drawing_*=write'], ['--channel', 'a=read', 'yjs/b=admin']],
      ttl: [[], '--ttl=90s', '--ttl=100000d'],
      user: [[], ['--user', '', '--name', 'Ann', '--kid', '', '--jti', ''], ...uselessToken(['--user', 'u'.repeat(129)])],
    },
    shown: claimsOf,
  },
  {
    command: 'token',
    parts: {
      signing: [[], ['--key', '{folder}/k1.secret', '--audience', 'inkmesh', '--ttl', '1h'], ['--key', '']],
      check: [['--check', '{token}', '--config', '{folder}/cluster.yaml']],
    },
  },
  {
    command: 'revoke',
    parts: {
      url: ['{url}'],
      tokens: [['--jti', '{name}'], ['--user', '{name}'], ['--user', '', '--jti', '{name}']],
      before: ['--before=2020-01-01T00:00:00Z', '--before=2020-01-01', '--before=2020-01-01 01:00:00+01:00'],
      until: ['--until=2200-01-01T00:00:00Z', '--until=30d'],
      json: [[], '--json'],
    },
  },
  { command: 'verify', parts: { url: ['{url}'], wait: ['--no-wait', '--quiet'] }, shown: nothing },
  { command: 'keygen', parts: { node: ['{name}'], folder: [[], ['--folder', '{folder}/']] }, shown: nothing },
  {
    command: 'restart',
    parts: { node: ['ws1'], turn: [[], ...numbers('--turn', 30)], patience: [[], ['--give-up', '00'], ...numbers('--give-up', 1)] },
  },
  { command: 'check', parts: { file: ['{folder}/cluster.yaml'], node: [[], ['--node', ''], ['-n', 'ws1', '--may-leave']], quiet: [[], '-q'] }, shown: nothing },
  { command: 'backup', parts: { url: ['{url}'], folder: ['{folder}/backup', '{folder}/backup/'], quiet: ['--quiet'] } },
  {
    command: 'restore',
    parts: { folder: ['{folder}/backup'], config: [['--config', '{folder}/{name}.yaml']], node: ['--node=ws1'] },
    prepare: async (side, name) =>
      writeFile(path.join(side.folder, `${name}.yaml`), (await readFile(side.cluster.configFile, 'utf8')).replace('/data/', `/${name}/`)),
    shown: nothing,
  },
  {
    command: 'init',
    parts: {
      name: ['draw.example.org', 'draw.example.org/'],
      servers: [['10.0.0.7', '10.0.0.8', '10.0.0.9'], [], ['10.0.0.9', '10.0.0.10']],
      balancer: [[], '--balancer=10.0.0.7'],
    },
    shown: (text) => text.split('\n').filter((line) => /^(Created|Updated|  scp) /.test(line)),
  },
  {
    command: 'invite',
    parts: { name: ['Ms Lee', 'lee@staff.example.org', '李老师'], config: [['--config', '{folder}/sign_in.yaml'], ['-c', 'sign_in.yaml']] },
    shown(text) {
      const claims = claimsOf(text.trim().split('#sign-in=')[1]);
      delete claims.channels[`yjs:${Object.keys(claims.rooms)[0]}`]; // 1.0 has added it, for the history of her texts
      return claims;
    },
  },
];

/** Runs a side's program. `words` may have lists and placeholders. */
async function runCommand(side, words, name) {
  const values = { name, url: side.node.http, address: `127.0.0.1:${side.node.port}`, folder: side.folder, token: side.token };
  const flat = words.flat();
  const filled = flat.map((word) => word.replace(/\{(\w+)\}/g, (_, key) => values[key]));
  const env = { INKMESH_TOKEN: side.token, PATH: `${side.folder}:${process.env.PATH}` };
  const { code, stdout, stderr } = await run(side.program, filled, { env, cwd: side.folder });
  const call = `inkmesh ${flat.map((word) => `'${word}'`).join(' ')}`;
  return code === 0 ? { call, stdout } : { call, error: `${code} ${stderr}${stdout}` };
}

async function callCommand(side, { command, prepare, effect, shown = String }, values, name) {
  await prepare?.(side, name);
  const { call, error, stdout } = await runCommand(side, [command, ...Object.values(values)], name);
  if (error) return { call, error };
  const stored = effect && withoutAuthors(await side.stored(effect.replace('{name}', name)));
  return { call, stdout: shown(comparable(stdout)), stored, wroteFile: existsSync(path.join(side.folder, name)) };
}

/** Waits until a started program serves `url`, asks `probe()`, and stops the program. */
async function whileServing(child, url, probe = () => ({})) {
  try {
    await until(`${url} is ready`, async () => !child.running || (await httpGet(`${url}/readyz`)).status === 200);
    if (!child.running) return { error: `${child.exit.code} ${child.stderr}` };
    return { ...(await probe()), code: (await child.stop()).code };
  } finally {
    await child.stop();
  }
}

// ---- key files and cluster files ---------------------------------------------------------------------------------------

const newPair = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
const signer = newPair();
const pem = (key) => key.export({ type: 'spki', format: 'pem' });
const jwk = (key, more) => ({ ...key.export({ format: 'jwk' }), ...more });
const jwks = (...keys) => JSON.stringify({ keys });
const OWN_PEM = pem(signer.publicKey);
const OWN_JWK = jwk(signer.publicKey, { kid: 'idp' });
const OTHER = newPair().publicKey;
const HUNDRED = Array.from({ length: 100 }, (_, i) => jwk(OTHER, { kid: `other${i}` }));
const CUT_OFF = pem(OTHER).slice(0, 100);
const PKCS7 = '-----BEGIN PKCS7-----\nMCcGCSqGSIb3DQEHAqAaMBgCAQExADALBgkqhkiG9w0BBwGgAKEAMQA=\n-----END PKCS7-----\n';
const SECRET = 's'.repeat(40);

/** [description, contents, algorithm] */
const KEY_FILES = [
  ['PEM', OWN_PEM],
  ['PEM with a comment and CRLF', `# our provider\n${OWN_PEM}`.replaceAll('\n', '\r\n')],
  ['101 keys in PEM', OWN_PEM + pem(OTHER).repeat(100)],
  ['a JWKS with 101 keys', jwks(OWN_JWK, ...HUNDRED)],
  ['a JWKS with keys of other kinds', jwks({ kty: 'OKP', crv: 'Ed25519', x: 'AA' }, { kty: 'EC' }, jwk(OTHER, { use: 'enc' }), OWN_JWK)],
  ['PEM beside a key that is cut off', OWN_PEM + CUT_OFF],
  ['PEM beside a PKCS#7 bundle', PKCS7 + OWN_PEM],
  ['PEM beside a key for SSH', `${OWN_PEM}-----BEGIN SSH2 PUBLIC KEY-----\nAAAAB3NzaC1yc2E=\n-----END SSH2 PUBLIC KEY-----\n`],
  ['a quoted secret', `"${SECRET}"\r\n`, 'HS256'],
  ['a JWKS with 101 secrets', jwks(...Array(101).fill({ kty: 'oct', k: Buffer.from(SECRET).toString('base64url') })), 'HS256'],
];
const CLAIMS = [{}, { scope: 'openid', email: null, nested: { a: [1] } }, { aud: ['other', 'inkmesh'], iat: 1.5 }, { name: null, jti: null }];
const SETTINGS = [{}, { limits: { connections: 500, memory: '256MiB' }, trusted_proxies: '[]' }, { origins: '["https://a.example"]', log_level: 'debug' }];

function tokenFor(alg, claims) {
  const encoded = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const text = `${encoded({ alg, kid: 'idp' })}.${encoded({ aud: 'inkmesh', exp: 7e9, sub: 'ann', channels: { '*': 'read' }, ...claims })}`;
  const signature = alg === 'HS256'
    ? createHmac('sha256', SECRET).update(text).digest()
    : sign('sha256', Buffer.from(text), { key: signer.privateKey, dsaEncoding: 'ieee-p1363' });
  return `${text}.${signature.toString('base64url')}`;
}

/** Writes the files of a new node, and passes its cluster to `use()`. */
async function withFiles([, contents, algorithm = 'ES256'], settings, use) {
  const cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1, ...settings } });
  try {
    const file = path.join(cluster.folder, 'token.key');
    await writeFile(file, contents, { mode: 0o600 });
    cluster.settings.auth = { keys: `[{id: idp, algorithm: ${algorithm}, ${algorithm === 'HS256' ? 'secret' : 'public_key'}_file: "${file}"}]` };
    await cluster.writeConfig();
    return await use(cluster);
  } finally {
    await cluster.stop();
  }
}

function checkFiles(side, { keyFile, claims, settings }) {
  const [description, , algorithm = 'ES256'] = keyFile;
  const call = `inkmesh check and token --check with ${description}, ${JSON.stringify(settings)} and the claims ${JSON.stringify(claims)}`;
  return withFiles(keyFile, settings, async ({ configFile }) => {
    const { error } = await runCommand(side, ['check', configFile, '--node', 'ws1']);
    if (error) return { call, error };
    const checked = await runCommand(side, ['token', '--check', tokenFor(algorithm, claims), '--config', configFile]);
    return { call, error: checked.error, stdout: comparable(checked.stdout ?? '') };
  });
}

function startNode(side, { options }) {
  return withFiles(['', jwks(OWN_JWK, ...HUNDRED)], {}, async ({ nodes: [node] }) => {
    Object.assign(node, { program: side.program }).start(options);
    const read = async () => ({ status: (await httpGet(`${node.http}/channels/a/strokes`, PATIENCE_MS, tokenFor('ES256', {}))).status });
    return { call: `inkmesh node ${options.join(' ')} with a JWKS of 101 keys`, ...(await whileServing(node.child, node.http, read)) };
  });
}

/** What the cluster file of ws2 has in place of that of ws1. `{k1}`, `{k2}` and `{wrong}` are entries of auth.keys. */
const DIFFERENCES = [
  {},
  { trusted_proxies: '[10.0.0.2]' },
  { origins: '["https://a.example"]', documents: '[{rooms: "a*", stateless: true}]' },
  { limits: { document_message: '1MiB', channels_per_connection: 50 } },
  { auth: { anonymous: '{"demo_*": read}' } },
  { auth: { keys: '[{k1}, {k2}]' } },
  ...harmfulDifference({ auth: { keys: '[{wrong}]' } }, { auth: { audience: 'staging' } }, { auth: { revoked: '[{jti: lost}]' } }),
];

async function checkWithDifference(side, { difference }) {
  const { cluster } = side;
  const [common, node] = [cluster.settings, cluster.nodes[1]];
  const k2 = await Issuer.create(side.folder, 'k2');
  const entries = { k1: side.issuer.yaml, k2: k2.yaml, wrong: k2.yaml.replace('id: k2', 'id: k1') };
  cluster.settings = { ...common, ...difference, auth: { ...common.auth, ...difference.auth } };
  cluster.settings.auth.keys = cluster.settings.auth.keys.replace(/\{(\w+)\}/g, (_, id) => entries[id]);
  node.configFile = await cluster.writeList(cluster.nodes, path.join(side.folder, 'ws2.yaml'));
  cluster.settings = common;
  assert.equal((await node.stop()).code, 0);
  node.start();
  await node.ready();
  // Not with --wait, which would use all its time for a difference that fails the check.
  const outcome = await until('the restart is over', async () => {
    const { call, error, stdout } = await runCommand(side, ['status', '{url}', '--check', '--json']);
    const { problems, unknown } = JSON.parse(stdout ?? error.slice(2));
    const isOver = unknown.length === 0 && problems.every((text) => text.includes('differs between nodes'));
    return isOver && { call, ...(error && { error: `${error[0]} ${problems}` }) };
  });
  return { ...outcome, call: `${outcome.call}, where ws2 has ${JSON.stringify(difference)}` };
}

// ---- tests -------------------------------------------------------------------------------------------------------------

describe('commands give the results of the releases', { skip: withoutReleased }, () => {
  const sides = allSides();
  const pairs = allSides();

  before(async () => {
    const update = Buffer.from(updateOf(docWith('a', 'b')));
    await Promise.all(sides.map(async (side) => {
      await side.start(1);
      for (const op of [1, 2]) await side.publish('drawing_fixed', op);
      await side.post('/documents/fixed', update);
      const files = {
        'lines.jsonl': '\uFEFF{"n":1}\r\n\r\n{"n":2}',
        'list.json': '[{"n":1},\n{"n":2}]',
        empty: '',
        'exported.jsonl': (await runCommand(side, ['export', '{url}', 'drawing_fixed'])).stdout,
        'plan.excalidraw': SCENE,
        'plan.yjs': update,
        'sign_in.yaml': (await readFile(side.cluster.configFile, 'utf8')).replace(/^auth:\n/m, '$&  sign_in: {key: k1}\n'),
        systemctl: NO_SERVICE,
      };
      for (const [name, contents] of Object.entries(files)) await writeFile(path.join(side.folder, name), contents, { mode: 0o755 });
      assert.equal((await runCommand(side, ['status', '{url}', '--wait', '55'])).error, undefined);
    }));
    await Promise.all(pairs.map((side) => side.start(2)));
  });
  after(() => Promise.all([...sides, ...pairs].map((side) => side.stop())));

  for (const each of COMMANDS) {
    it(`inkmesh ${each.command} ${Object.keys(each.parts).join(' ')}`, async (t) => {
      t.diagnostic(`${await compare(sides, each.parts, (side, values, name) => callCommand(side, each, values, name))} results compared`);
    });
  }

  it('inkmesh status --check, when settings differ between nodes', () => compare(pairs, { difference: DIFFERENCES }, checkWithDifference));

  it('inkmesh give-up', async () => {
    await Promise.all(pairs.map((side) => side.loseSecondNode()));
    await compare(pairs, { url: URLS, nodes: ['ws2', ['ws2', 'ws2']], yes: ['--yes', '-y'] }, (side, values, name) =>
      callCommand(side, { command: 'give-up', shown: (text) => /^Given up.*?:/m.exec(text)[0] }, values, name));
  });

  it('inkmesh retire, for the node that was given up', () =>
    compare(pairs, { node: ['--node=ws2'] }, async (side, { node }, name) => {
      await writeFile(path.join(side.folder, 'systemctl'), NO_SERVICE, { mode: 0o755 });
      const { call, error } = await runCommand(side, ['retire', '{url}', '--config', '{folder}/cluster.yaml', node], name);
      return { call, error, hasStore: existsSync(path.join(side.cluster.nodes[1].dataFolder, 'data.mdb')) };
    }));

  it('inkmesh check, with key files, tokens and settings', () =>
    compare(sides, { keyFile: KEY_FILES, claims: CLAIMS, settings: SETTINGS }, checkFiles));

  it('inkmesh node', () =>
    compare(sides, { options: [[], ['--threads', '01', '--log-json'], ['--threads', '+1', '--log-level', 'warning']] }, startNode));

  it('inkmesh check, with other blocks beside certificates', async () => {
    const files = await makeCertificate(sides[0].folder);
    const certificate = await readFile(files.certificate, 'utf8');
    const uses = [
      (file) => `tls: {certificate: "${file}", key: "${files.key}"}`,
      (file) => `webhooks: [{id: a, url: "https://127.0.0.1/", secret_file: "${sides[0].issuer.file}", ca_file: "${file}"}]`,
    ];
    await compare(sides, { use: uses, more: ['', PKCS7, CUT_OFF, OWN_PEM] }, async (side, { use, more }, name) => {
      const file = path.join(side.folder, name);
      await writeFile(file, certificate + more);
      await writeFile(`${file}.yaml`, `${await readFile(side.cluster.configFile, 'utf8')}${use(file)}\n`);
      const { error } = await runCommand(side, ['check', `${file}.yaml`]);
      return { call: `inkmesh check with ${use('FILE')}, where FILE ends with ${JSON.stringify(more)}`, error };
    });
  });

  it('inkmesh dev', () =>
    compare(sides, { options: [['--nodes', '1'], ['--nodes', '3', '--nodes', '01', '--replicas', '+1']] }, async (side, { options }, name) => {
      const port = await freePort([0, 1_000, 2_000]);
      const dev = new Child(side.program, ['dev', ...options, '--port', `${port}`, '--data', name], { cwd: side.folder });
      return { call: `inkmesh dev ${options.join(' ')}`, ...(await whileServing(dev, `http://127.0.0.1:${port}`)) };
    }));

  it('every command of the releases is among these', async () => {
    const called = [...COMMANDS.map(({ command }) => command), 'give-up', 'retire', 'node', 'dev'];
    assert.deepEqual((await releasedNames(/^command inkmesh (\S+)$/gm)).sort(), [...new Set(called)].sort());
  });
});
