// The JavaScript library on real nodes with tokens: rights that change while a page is open, and presence states.
import assert from 'node:assert/strict';
import { randomUUID, webcrypto as crypto } from 'node:crypto';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { connect } from '../../../web/packages/client/inkmesh.js';
import { encrypted, newKey } from '../../../web/packages/encrypted/index.js';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { ask } from '../support/revocations.mjs';
import { requireTokens } from '../support/tokens.mjs';

let cluster;
const clients = [];

before(async () => (cluster = await Cluster.start({ nodes: 3, prepare: requireTokens })));
after(() => {
  for (const client of clients) client.close();
  return cluster?.stop();
});

/** A page whose back end signs for the needed channels of `rights`, which the test changes. */
async function pageOf(sub, rights, options) {
  const granted = (channels) => Object.fromEntries(channels.filter((one) => rights[one]).map((one) => [one, rights[one]]));
  const token = ({ channels }) => cluster.issuer.token(granted(channels), { sub });
  const client = await connect({ discover: cluster.nodes[0].http, WebSocket, token, ...options });
  clients.push(client);
  await until('a connection', () => client.state.node);
  return client;
}

const stored = (board, ...data) =>
  until(`${data} is stored`, () => !board.client.state.waiting && `${board.strokes.map((one) => one.data)}` === `${data}`);

/** A class of WebSockets whose handshakes fail. */
class Blocked extends WebSocket {
  constructor(url, protocols) {
    super(`${url}/blocked`, protocols);
  }
}

for (const [transport, options] of [['websocket', {}], ['http', { WebSocket: Blocked, fallback: true }]]) {
  it(`a user makes a board, and uses it with the client that she has: ${transport}`, async () => {
    const rights = {};
    const client = await pageOf('ann', rights, options);
    assert.equal(client.state.transport, transport);
    const channel = randomUUID();
    rights[channel] = 'read';
    const board = await client.open(channel);
    await until('it is open', () => board.subscription.state === 'live');
    board.draw('refused');
    assert.equal((await board.once('refused')).code, 'forbidden');
    rights[channel] = 'write';
    const hash = await client.upload(channel, new Blob(['image']));
    for (const card of ['a', 'b', 'c']) board.draw(card);
    await stored(board, 'a', 'b', 'c');
    assert.equal(await (await client.download(channel, hash)).text(), 'image');
    await assert.rejects(client.deleteChannel(channel), { code: 'forbidden' });
  });
}

it('a user has more boards than a token holds, and 100 of them open', async () => {
  const channels = Array.from({ length: 130 }, () => randomUUID());
  const client = await pageOf('ann', Object.fromEntries(channels.map((channel) => [channel, 'write'])));
  const failures = [];
  for (const event of ['token_failed', 'refused', 'unauthorized']) client.on(event, () => failures.push(event));
  for (const some of [channels.slice(0, 100), channels.slice(100)]) {
    const boards = await Promise.all(some.map((channel) => client.open(channel)));
    for (const board of boards) board.draw('card');
    for (const board of boards) await stored(board, 'card');
    for (const board of boards) board.close();
  }
  await Promise.all(channels.map((channel) => client.publish(channel, 'closed').acked));
  const pages = await Promise.all(channels.map((channel) => client.page(channel, { last: 5 })));
  assert.deepEqual([failures, new Set(pages.map(({ strokes }) => strokes.length))], [[], new Set([2])]);
});

it('a user whose tokens are revoked because she has lost one board keeps the other one', async () => {
  const rights = { kept: 'write', lost: 'write' };
  const client = await pageOf('cleo', rights);
  const [kept, lost] = [await client.open('kept'), await client.open('lost')];
  await until('both are open', () => [kept, lost].every(({ subscription }) => subscription.state === 'live'));
  delete rights.lost;
  const refusal = lost.once('refused');
  await ask(cluster.nodes[0], '/revocations', cluster.adminToken, { sub: 'cleo', before: new Date().toISOString() });
  await until('the connection ends', () => !client.state.node);
  kept.draw('meanwhile');
  assert.equal((await refusal).code, 'forbidden');
  await stored(kept, 'meanwhile');
});

it('a reader gets encrypted presence states, also after a flood of signals, a new name and the death of a node', async () => {
  const key = await newKey({ crypto });
  const boardOf = async (name, right, node) => {
    const options = { name, discover: cluster.nodes[node].http, layer: encrypted(key, { crypto }) };
    return (await pageOf(undefined, { room: right }, { ...options, token: cluster.issuer.token({ room: right }, { sub: null }) })).open('room');
  };
  const ann = await boardOf('Ann', 'write', 1);
  ann.setPresence({ editing: 'card 7' });
  const bob = await boardOf('Bob', 'read', 2);
  const sees = (text) => until(text, () => `${bob.people.map(({ name, presence }) => `${name} ${presence.editing}`)}` === text);
  await sees('Ann card 7');
  for (let i = 0; i < 500; ++i) ann.client.signal('room', i);
  ann.setPresence({ editing: 'card 8' });
  await sees('Ann card 8');
  ann.client.rename({ name: 'Anna' });
  await sees('Anna card 8');
  await cluster.node(bob.client.state.node).kill();
  ann.setPresence({ editing: 'card 9' });
  await sees('Anna card 9');
  ann.client.close();
  await sees('');
});
