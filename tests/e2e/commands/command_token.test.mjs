// inkmesh token: what it signs works at a node, and --check gives the same verdict as the node.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { httpGet, inkmesh } from '../support/cluster.mjs';
import { PATIENCE_MS, run } from '../support/process.mjs';
import { Issuer, startWithTokens } from '../support/tokens.mjs';

let cluster;
let issuer;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{}', 1));
});
after(() => cluster?.stop());

const sign = (key, ...options) => run(inkmesh, ['token', '--key', key, ...options]);
const check = (token, file = cluster.configFile) => run(inkmesh, ['token', '--check', token, '--config', file]);
const readWith = (token) => httpGet(`${cluster.nodes[0].http}/channels/drawing_a/strokes`, PATIENCE_MS, token);

async function save(name, content) {
  const file = path.join(cluster.folder, name);
  await writeFile(file, content, { mode: 0o600 });
  return file;
}

it('--check lists the user, the id and the rights of a token that the node accepts', async () => {
  const made = await sign(issuer.file, '--user', 'ann', '--jti', 'link 7', '--channel', 'drawing_*=read', '--channel', 'yjs/notes=write');
  const token = made.stdout.trim();
  assert.equal((await readWith(token)).status, 200);
  const { code, stdout, stderr } = await check(token);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^Accepted\. It expires in 3\d{3} s\.\nUser: ann\nId \(jti\): "link 7"\nread: drawing_\*\nwrite: yjs\/notes\n$/);
  assert.match(stderr, /Nodes may know a revocation/);
});

it('--check refuses a token for the same reason as the node', async () => {
  const rights = { '*': 'read' };
  const stranger = await Issuer.create(cluster.folder, 'other');
  const tokens = [
    issuer.token(rights, { ttl: -120 }), issuer.token(rights, { aud: 'other' }), issuer.token(rights, { exp: undefined }),
    issuer.token({ '*': 'owner' }), stranger.token(rights), issuer.token(rights).slice(0, -8), 'nonsense',
  ];
  for (const token of tokens) {
    const { status, text } = await readWith(token);
    assert.equal(status, 401, text);
    const { code, stdout, stderr } = await check(token);
    assert.deepEqual([code, stdout, stderr], [1, '', `Refused: ${JSON.parse(text).message}.\n`]);
  }
});

it("--check does not pass a token's control characters to the terminal", async () => {
  const text = 'a\u001b[2J\u009b\nadmin: *';
  for (const claims of [{ sub: text }, { jti: text }, { aud: text }, { rooms: { [text]: 'read' } }, { channels: { [text]: 'read' } }]) {
    const { stdout, stderr } = await check(issuer.token({}, claims));
    assert.match(stdout + stderr, /^(Accepted|Refused)/);
    assert.doesNotMatch(stdout + stderr, /(?!\n)\p{Cc}|^admin/mu, JSON.stringify(claims));
  }
});

it('--check tells that a cluster needs no tokens', async () => {
  const file = await save('open.yaml', 'nodes: [{id: ws1, client: "127.0.0.1:1", gossip: "127.0.0.1:2", mesh: "127.0.0.1:3"}]\n');
  const { code, stderr } = await check(issuer.token({}), file);
  assert.equal(code, 2);
  assert.match(stderr, /open\.yaml has no auth/);
});

it('a channel without a known right is refused', async () => {
  for (const channel of ['drawing_a', 'drawing_a=', 'drawing_a=owner']) {
    const { code, stdout, stderr } = await sign(issuer.file, '--channel', channel);
    assert.deepEqual([code, stdout], [2, '']);
    assert.match(stderr, /expected CHANNEL=read, =write or =admin/);
  }
});

it('a public key is refused, and a private key that is still in base64 gets a warning', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const refused = await sign(await save('public.pem', publicKey.export({ type: 'spki', format: 'pem' })), '--channel', 'a=read');
  assert.deepEqual([refused.code, refused.stdout], [1, '']);
  assert.match(refused.stderr, /public\.pem: .*private key/);
  const encoded = Buffer.from(privateKey.export({ type: 'pkcs8', format: 'pem' })).toString('base64');
  const warned = await sign(await save('encoded', encoded), '--channel', 'a=read');
  assert.match(warned.stderr, /is used as a secret for HS256.*base64 -d/);
});
