// Tokens for documents of Yjs: who may open a room, who may write, and how connections end.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, it } from 'node:test';
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider';
import WebSocket from 'ws';
import { sleep, until, whileOpen } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';

let cluster;
let issuer;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{"yjs:public": write}'));
});
after(() => cluster?.stop());

const withRooms = (rooms, more = {}) => issuer.token({}, { rooms, ...more });
const person = (room, token, more = {}) => new Person(cluster, 0, room, { roams: false, params: token ? { token } : {}, ...more });
const closeCode = ({ provider }) => new Promise((resolve) => {
  provider.on('connection-close', (event) => resolve(event?.code));
});

/** Sends a ping, and waits for its answer. */
function roundTrip(socket) {
  socket.ping();
  return once(socket, 'pong');
}

it('a token names rooms as the app does, and readers get everything but change nothing', async () => {
  const writer = await person('team 7/plan', withRooms({ 'team 7/*': 'write' }, { sub: 'ann' }), { name: 'Ann' }).synced();
  const reader = await person('team 7/plan', withRooms({ 'team 7/plan': 'read' }, { sub: 'bob' }), { name: 'Bob' }).synced();
  writer.write('text');
  await sameText([writer, reader], (text) => text === 'text');
  await until('the reader sees her', () => reader.others().join() === 'Ann');
  reader.write('!');
  // The node has read the reader's edit when it answers the ping behind it.
  await roundTrip(reader.provider.ws);
  writer.write('.');
  await until('her next letter', () => reader.text.toString().includes('.'));
  const late = await person('team 7/plan', withRooms({ 'team 7/plan': 'read' })).synced();
  for (const { text } of [writer, late]) assert.equal(text.toString(), 'text.');
  assert.deepEqual(writer.others(), []);
  const open = await person('public').synced();
  [writer, reader, late, open].forEach((one) => one.leave());
});

it('strangers get a code that stops them for good, and an expired token one that does not', async () => {
  for (const [token, code] of [
    [undefined, 4403],
    ['wrong', 4401],
    [withRooms({ other: 'write' }), 4403],
    [withRooms({ secret: 'write' }, { ttl: -120 }), 4501],
  ]) {
    const stranger = person('secret', token);
    assert.equal(await closeCode(stranger), code, String(token));
    assert.equal(stranger.provider.shouldConnect, code === 4501);
    stranger.leave();
  }
});

it('Hocuspocus clients get messages, and keep their connection', async () => {
  const socket = new HocuspocusProviderWebsocket({ url: `${cluster.nodes[1].http.replace('http', 'ws')}/yjs`, WebSocketPolyfill: WebSocket });
  whileOpen(() => socket.destroy());
  const open = (name, token) => {
    const events = [];
    const provider = new HocuspocusProvider({
      websocketProvider: socket,
      name,
      token,
      onAuthenticated: ({ scope }) => events.push(scope),
      onAuthenticationFailed: ({ reason }) => events.push(reason),
    });
    provider.attach();
    return { provider, events };
  };
  const writer = open('plan', withRooms({ plan: 'write' }));
  await until('synced and saved', () => writer.provider.isSynced && writer.provider.unsyncedChanges === 0);
  const reader = open('news', withRooms({ news: 'read' }));
  const stranger = open('secret', withRooms({ plan: 'write' }));
  await until('answers', () => reader.events.length === 1 && stranger.events.length === 1);
  assert.deepEqual(writer.events, ['read-write']);
  assert.deepEqual(reader.events, ['readonly']);
  assert.match(stranger.events[0], /may not read/);
  await until('the reader is synced', () => reader.provider.isSynced && reader.provider.unsyncedChanges === 0);
  reader.provider.document.getText('text').insert(0, 'mine');
  await sleep(300);
  assert.equal(reader.provider.unsyncedChanges, 1);
  assert.equal(socket.status, 'connected');
  [writer, reader, stranger].forEach(({ provider }) => provider.destroy());
  socket.destroy();
});

/** A Hocuspocus client on a connection of its own, and the reasons for which it was refused. */
async function provider(name, token) {
  const socket = new HocuspocusProviderWebsocket({ url: `${cluster.nodes[0].http.replace('http', 'ws')}/yjs`, WebSocketPolyfill: WebSocket });
  const refusals = [];
  const onAuthenticationFailed = ({ reason }) => refusals.push(reason);
  const client = new HocuspocusProvider({ websocketProvider: socket, name, token, onAuthenticationFailed });
  client.attach();
  await until('synced and saved', () => client.isSynced && client.unsyncedChanges === 0);
  return { client, socket, refusals, end: () => [client, socket].forEach((one) => one.destroy()) };
}

/** The owner writes, and the other client must not get it. */
async function assertShutOut(room, { client, socket, refusals, end }) {
  try {
    await until('it is refused', () => refusals.length > 0);
    const owners = await Promise.all([0, 1].map(() => person(room, withRooms({ [room]: 'write' })).synced()));
    owners[0].write('secret');
    await sameText(owners, (text) => text === 'secret');
    // All that the node has sent to the client arrives before this answer.
    await roundTrip(socket.webSocket);
    owners.forEach((owner) => owner.leave());
    assert.equal(client.document.getText('text').toString(), '');
  } finally {
    end();
  }
}

it('a new token without the room ends the reading', async () => {
  let rooms = /** @type {Record<string, string>} */ ({ minutes: 'read' });
  const reader = await provider('minutes', () => withRooms(rooms));
  rooms = { other: 'read' };
  await reader.client.sendToken();
  await assertShutOut('minutes', reader);
});

it('narrower rights for clients without a token reach those that are connected', async () => {
  const stranger = await provider('public');
  cluster.settings.auth.anonymous = '{"yjs:other": read}';
  await cluster.writeConfig();
  for (const node of cluster.nodes) process.kill(node.pid, 'SIGHUP');
  await assertShutOut('public', stranger);
});
