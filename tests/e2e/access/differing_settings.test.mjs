// One server disagrees with the others on whether a request is accepted. `inkmesh status` names it, through a load balancer.
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { Splitter } from '../support/splitter.mjs';
import { Issuer } from '../support/tokens.mjs';

const newPublicKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey;
const providerKey = newPublicKey();

let cluster;
let odd;
let issuer;
let balancer;
let common;

/** An entry of auth.keys, with a file of its own. */
function keyEntry(id, algorithm, contents) {
  const file = path.join(cluster.folder, randomBytes(8).toString('hex'));
  writeFileSync(file, contents, { mode: 0o600 });
  return `{id: ${id}, algorithm: ${algorithm}, ${algorithm === 'HS256' ? 'secret_file' : 'public_key_file'}: "${file}"}`;
}
const provider = (key = providerKey, format = 'pem') => keyEntry('idp', 'ES256', key.export({ type: 'spki', format }));
const auth = (changes) => ({ auth: { ...common.auth, ...changes } });
const keys = (...entries) => auth({ keys: `[${entries}]` });
const otherSecret = () => keys(keyEntry('k1', 'HS256', randomBytes(32).toString('hex')), provider());

/** Gives these nodes the common settings with some changes. It does not wait for the reload, whose log line is rate-limited. */
async function apply(nodes, changes) {
  cluster.settings = { ...common, ...changes };
  for (const node of nodes) {
    node.configFile = path.join(cluster.folder, `${node.id}.yaml`);
    renameSync(await cluster.writeList(cluster.nodes), node.configFile);
    if (node.running) node.reload();
  }
}

before(async () => {
  cluster = await Cluster.create();
  odd = cluster.nodes[2];
  issuer = await Issuer.create(cluster.folder);
  // Two of three requests reach the odd node, and so does the first one of each command.
  balancer = await Splitter.listen(({ number }) => (number % 3 === 2 ? cluster.nodes[0] : odd));
  const yaml = cluster.yaml.bind(cluster);
  cluster.yaml = (...given) => yaml(...given).replace(/client: (\S+)/g, `client: {listen: "$1", advertise: "${balancer.http}"}`);
  common = {
    ...cluster.settings,
    auth: { keys: `[${issuer.yaml}, ${provider()}]`, revoked: '[{jti: a}, {sub: b}]' },
    origins: '["https://a.example", "https://b.example"]',
  };
  await apply(cluster.nodes, {});
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
});
after(async () => {
  await balancer?.close();
  await cluster?.stop();
});

/** Waits until all nodes answer, and the only difference is of this `kind` and matches `expected`; without it, until there is none. */
function reports(kind, expected, signer = issuer) {
  return until(`the status is ${expected ?? 'ok'}`, async () => {
    balancer.count = 0;
    const { code, stdout } = await run(inkmesh, ['status', balancer.http, '--check', '--json', '--token', signer.token({ '*': 'admin' })]);
    const { problems, notes, unknown } = JSON.parse(stdout);
    const differences = [...problems, ...notes.filter((note) => /differs? between nodes/.test(note))];
    assert.deepEqual([code, unknown, differences.length], [kind === 'problem' ? 4 : 0, [], expected ? 1 : 0], [...differences, ...unknown].join('\n'));
    if (expected) assert.match(differences[0], expected);
    return stdout;
  });
}

const jwks = (...all) => keyEntry('idp', 'ES256', JSON.stringify({ keys: all.map((key) => key.export({ format: 'jwk' })) }));
const DIFFERENCES = [
  ['another secret', 'problem', 'token key k1', otherSecret],
  ['another public key', 'problem', 'token key idp', () => keys(issuer.yaml, provider(newPublicKey()))],
  ['another audience', 'problem', 'setting auth.audience', () => auth({ audience: 'staging' })],
  ['no auth', 'problem', 'setting auth', () => ({ auth: 'none' })],
  ['a revocation of the administrator', 'problem', 'setting auth.revoked', () => auth({ revoked: '[{jti: a}, {sub: ann}]' })],
  ['a missing key', 'note', 'token key k1', () => keys(provider())],
  ['a newer JWKS', 'note', 'token key idp', () => keys(issuer.yaml, jwks(newPublicKey(), providerKey))],
  ['anonymous rights', 'note', 'setting auth.anonymous', () => auth({ anonymous: '{"demo_*": read}' })],
  ['fewer origins', 'note', 'setting origins', () => ({ origins: '["https://a.example"]' })],
  ['a trusted proxy', 'note', 'setting trusted_proxies', () => ({ trusted_proxies: '[127.0.0.2]' })],
  ['a rule for documents', 'note', 'setting documents', () => ({ documents: '[{rooms: "*", keep_deleted: true}]' })],
  ['a lower limit', 'note', 'setting limits.document_message', () => ({ limits: { document_message: '1MiB' } })],
];

for (const [title, kind, subject, changes] of DIFFERENCES) {
  it(`a node with ${title} is named in a ${kind}`, async () => {
    await apply([odd], changes());
    const printed = await reports(kind, new RegExp(`^The ${subject} differs .*ws3 has \\w+; ws1, ws2 have \\w+\\)`));
    assert.ok(!printed.includes(issuer.secret.slice(0, 12)));
  });
}

it('another order, path, line end, key format or capacity is no difference', async () => {
  await apply([odd], {
    auth: { keys: `[${provider(providerKey, 'der')}, ${keyEntry('k1', 'HS256', `${issuer.secret}\r\n`)}]`, revoked: '[{sub: b}, {jti: a}]' },
    origins: '["https://b.example", "https://a.example"]',
    limits: { connections: 500 },
  });
  await reports();
});

it('an address that leads only to the odd node names it, and shows no fingerprint', async () => {
  await apply([odd], otherSecret());
  await reports('problem', /token key k1/);
  const { code, stdout } = await run(inkmesh, ['status', odd.http, '--check', '--token', issuer.token({ '*': 'admin' })]);
  assert.equal(code, 5);
  assert.match(stdout, /the token keys or auth settings of ws3 differ/);
  assert.deepEqual(Object.keys(await odd.status()), ['node', 'epoch', 'cluster_id', 'nodes']);
});

it('a node that lacks the new key of another node is named in a note', async () => {
  const [first] = cluster.nodes;
  await apply(cluster.nodes, {});
  first.settings.key = `[${cluster.keyOf(first.id)}, ${cluster.keyOf('next')}]`;
  await apply(cluster.others(odd), {});
  await reports('note', /^The listed keys of the node ws1 differ .*ws3 has \w+; ws1, ws2 have \w+\)/);
  await apply([odd], {});
  await reports();
});

it('each step of a key rotation is a note for --check, and --wait ends when all nodes have taken it', async () => {
  const wait = (seconds, signer) => run(inkmesh, ['status', balancer.http, '--wait', seconds, '--token', signer.token({ '*': 'admin' })]);
  const next = await Issuer.create(cluster.folder, 'k2');
  await apply([odd], keys(issuer.yaml));
  for (const [step, unfinished, signer] of [
    [keys(issuer.yaml, next.yaml), /token key k2 .*ws3 has none/, issuer],
    [keys(next.yaml), /token key k1 .*ws1, ws2 have none/, next],
  ]) {
    await apply(cluster.others(odd), step);
    await reports('note', unfinished, signer);
    const early = await wait('0', signer);
    assert.equal(early.code, 4, early.stdout);
    assert.match(early.stdout, unfinished);
    await apply([odd], step);
    assert.equal((await wait('60', signer)).code, 0);
    await reports(undefined, undefined, signer);
  }
});
