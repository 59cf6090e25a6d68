// Refused requests and tokens are counted by reason, and many refused tokens are reported, without letting a stranger fail a check.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { Issuer, requireTokens } from '../support/tokens.mjs';

const RIGHTS = { drawing_a: 'read' };

let cluster;
let node;

const read = (token) => httpGet(`${node.http}/channels/drawing_a/strokes`, undefined, token);

/** The counters of refusals that `act` has raised, as {'http unauthorized': 1, 'token expired': 1}. */
async function raisedBy(act) {
  const counters = async () => (await node.metrics()).filter(({ name }) => /^inkmesh_(refusals|tokens_refused)_total$/.test(name));
  const earlier = await counters();
  await act();
  const raised = (await counters()).map(({ labels, value }, i) => [`${labels.request ?? 'token'} ${labels.reason}`, value - earlier[i].value]);
  return Object.fromEntries(raised.filter(([, count]) => count !== 0));
}

/** Sends the messages one after the other, and waits for the answer to each. */
async function converse(messages) {
  const socket = new WebSocket(node.ws, ['inkmesh.v1']);
  await once(socket, 'open');
  for (const message of messages) {
    socket.send(JSON.stringify(message));
    await once(socket, 'message');
  }
  socket.terminate();
}

before(async () => {
  cluster = await Cluster.start({ nodes: 1, prepare: requireTokens });
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

it('counts each refused token once, by its reason', async () => {
  const { issuer } = cluster;
  const stranger = await Issuer.create(cluster.folder, 'other');
  const tokens = {
    missing: undefined,
    malformed: 'garbage',
    signature: stranger.token(RIGHTS),
    claims: issuer.token(RIGHTS, { aud: 'another app' }),
    expired: issuer.token(RIGHTS, { ttl: -1000 }),
  };
  for (const [reason, token] of Object.entries(tokens)) {
    assert.deepEqual(await raisedBy(() => read(token)), { 'http unauthorized': 1, [`token ${reason}`]: 1 });
    assert.deepEqual(await raisedBy(() => converse([{ type: 'hello', token }])), { 'message unauthorized': 1, [`token ${reason}`]: 1 });
  }
  const yjs = () => once(new WebSocket(`ws://127.0.0.1:${node.port}/yjs/room?token=${tokens.signature}`), 'close');
  assert.deepEqual(await raisedBy(yjs), { 'message unauthorized': 1, 'token signature': 1 });
});

it('counts what the server and the core refuse, and no probe', async () => {
  const messages = [
    { type: 'hello', token: cluster.issuer.token(RIGHTS) },
    { type: 'publish', id: 1, channel: 'drawing_a', op: 1, data: 1 },
    { type: 'unsubscribe', id: 2, channel: 'drawing_a' },
    { type: 'nonsense' },
  ];
  assert.deepEqual(await raisedBy(() => converse(messages)), { 'message forbidden': 1, 'message conflict': 1, 'message bad_request': 1 });
  assert.deepEqual(await raisedBy(() => once(new WebSocket(`${node.ws}/nowhere`), 'error')), { 'upgrade not_found': 1 });
  assert.deepEqual(await raisedBy(() => httpGet(`${node.http}/metrics`)), {});
});

it('garbage is not worth a word', async () => {
  for (let i = 0; i < 30; ++i) await read(`garbage${i}`);
  assert.ok(!(await node.status()).note_codes.includes('tokens_refused'));
});

it('says that the back end still signs with the old secret, and fails no check for it', async () => {
  const old = cluster.issuer;
  const signedBefore = old.token(RIGHTS, { iat: Math.floor(Date.now() / 1000) - 5 });
  cluster.adminToken = (await Issuer.create(cluster.folder)).token({ '*': 'admin' });
  node.reload();
  await until('the node has the new secret', async () => (await read(cluster.adminToken)).status === 200);
  await sleep(1000); // `iat` has whole seconds

  assert.deepEqual(await raisedBy(() => read(signedBefore)), { 'http unauthorized': 1, 'token signature': 1 });
  const signAndRead = () => Promise.all(Array.from({ length: 12 }, () => read(old.token(RIGHTS))));
  assert.deepEqual(await raisedBy(signAndRead), { 'http unauthorized': 12, 'token removed_key': 12 });
  const note = /12 were signed with a key after its removal/;
  const { code, stdout } = await run(inkmesh, ['status', node.http, '--check'], { env: { INKMESH_TOKEN: cluster.adminToken } });
  assert.equal(code, 0);
  assert.match(stdout.replace(/\s+/g, ' '), note);
  await until('the log says it', async () => /\d+ were signed with a key after its removal/.test(await node.log()));
});
