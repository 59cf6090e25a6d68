// Tokens of Yjs clients that are late, refused or replaced, and rights that change. A client is never synced without the document, and its
// edits arrive as soon as it may write.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { ask, inSeconds } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { reloadAll } from '../support/waits.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, LATEST, Y_WEBSOCKET, itWith, leave, openPage, sharedSocket } from '../support/yjs_pages.mjs';

/** The releases that have `sendToken()`. */
const RENEWING = ['provider-3.4', 'provider-4.8'];

let cluster;
let node;
let issuer;

const token = (right, claims) => issuer.token({}, { rooms: { '*': right }, ...claims });
const expired = () => token('write', { ttl: -120 });
const bearer = (text) => ({ headers: { authorization: `Bearer ${text}` } });

/** A writer who has saved "plan" in the room. */
async function ownerOf(room) {
  const owner = openPage('provider-4.8', node, room, { token: token('write', { sub: 'owner' }) });
  await owner.saved();
  owner.write('plan');
  return owner.saved();
}

/** The page gets the document, was never synced or saved without it, and edits go both ways. */
async function assertTakesPart(page, owner) {
  await page.saved();
  assert.deepEqual(page.claims.filter((text) => !text.includes('plan')), []);
  await owner.shows(page.text.toString());
  owner.write(' from the owner');
  await page.shows(owner.text.toString());
  page.write(' from the page');
  await owner.shows(page.text.toString());
  await page.saved();
  leave(page, owner);
}

/** The node has answered all that the page has sent, if the page has got an edit that the owner made afterwards. */
async function settle(page, owner) {
  await page.roundTrip();
  const mark = Math.random();
  owner.values.set('mark', mark);
  await owner.saved();
  await until('a later edit of the owner', () => page.values.get('mark') === mark);
}

/** The page is refused for this reason, and does not get what the owner writes afterwards. */
async function assertShutOut(client, page, owner, reason) {
  await page.refused(reason);
  owner.write(' secret');
  await owner.saved();
  if (HOCUSPOCUS.includes(client)) await page.roundTrip();
  assert.equal(page.text.toString(), 'plan', client);
}

/** A message for Hocuspocus begins with the length of its room's name, and the name. */
function isSyncStep1(client, data) {
  const bytes = new Uint8Array(data);
  const start = HOCUSPOCUS.includes(client) ? 1 + bytes[0] : 0;
  return bytes[start] === 0 && bytes[start + 1] === 0;
}

/** Holds back what the socket's first connection sends after a Close message. Resolves at that Close, with a function that sends the rest. */
function stallAfterClose(socket) {
  const CLOSE = 7;
  return new Promise((resolve) => socket.on('open', function stall() {
    socket.off('open', stall);
    const { webSocket } = socket;
    const send = webSocket.send.bind(webSocket);
    webSocket.send = (bytes) => {
      send(bytes);
      if (bytes[1 + bytes[0]] !== CLOSE) return;
      const held = [];
      webSocket.send = (later) => held.push(later);
      resolve(() => {
        webSocket.send = send;
        for (const later of held) send(later);
      });
    };
  }));
}

async function revoke(jti) {
  const answer = await ask(node, '/revocations', issuer.token({ '*': 'admin' }), { jti, until: inSeconds(3_600) });
  assert.ok(answer.status < 300, JSON.stringify(answer));
}

async function setAuth(settings) {
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, ...settings };
  await cluster.writeConfig();
  if (node.running) await reloadAll([node]);
}

describe('tokens of Yjs clients', () => {
  before(async () => {
    cluster = await Cluster.create({ nodes: 1 });
    [node] = cluster.nodes;
    issuer = await Issuer.create(cluster.folder);
    await setAuth({});
    node.start();
    await node.ready();
  });
  after(() => cluster?.stop());

  describe('in a cluster without anonymous clients', { concurrency: true }, () => {
    for (const [kind, first, reason] of [
      ['an expired', expired, /expired/],
      ['a wrong', () => 'wrong', /token/i],
      ['no', () => undefined, /token/i],
      ['a function that fails to fetch its', () => () => Promise.reject(new Error('offline')), /offline/],
      ["another room's", () => issuer.token({}, { rooms: { other: 'write' } }), /may not read.* \[right_missing\]$/],
    ]) {
      itWith(HOCUSPOCUS, `a page that starts with ${kind} token gets the whole document with the next one`, async (client) => {
        const room = `${kind} ${client}`;
        const owner = await ownerOf(room);
        const page = openPage(client, node, room, { token: first() });
        await page.refused(reason);
        await page.roundTrip();
        assert.deepEqual(page.claims, []);
        await page.enterAgain(token('write'));
        await assertTakesPart(page, owner);
        assert.deepEqual(page.closes, []);
      });
    }

    itWith(Y_WEBSOCKET, 'a stranger gets a close code that stops it, and an expired token one that does not', async (client) => {
      for (const [given, code] of [['wrong', 4401], [issuer.token({}, { rooms: { other: 'write' } }), 4403], [expired(), 4501]]) {
        const page = openPage(client, node, `secret-${client}`, { token: given });
        await until('the connection ends', () => page.closes.length > 0);
        assert.equal(page.closes[0].code, code);
        page.leave();
      }
    });

    itWith(LATEST, 'a token names rooms as the app does, and a reader sees writers without being seen', async (client) => {
      const room = `team 7/${client}`;
      const owner = await ownerOf(room);
      const open = (name, rooms) => openPage(client, node, room, { name, token: issuer.token({}, { sub: name, rooms }) }).saved();
      const [writer, reader] = [await open('Ann', { 'team 7/*': 'write' }), await open('Bob', { [room]: 'read' })];
      await until('the reader sees the writer', () => reader.others() === 'Ann');
      await settle(reader, owner);
      await settle(writer, owner);
      assert.equal(writer.others(), '');
      if (HOCUSPOCUS.includes(client)) assert.deepEqual([writer, reader].map((page) => page.provider.authorizedScope), ['read-write', 'readonly']);
      await assertTakesPart(writer, owner);
      reader.leave();
    });

    itWith(RENEWING, 'a new token without the room ends the reading', async (client) => {
      const owner = await ownerOf(`minutes ${client}`);
      const page = await openPage(client, node, `minutes ${client}`, { token: token('read') }).saved();
      await page.enterAgain(issuer.token({}, { rooms: { other: 'read' } }));
      await assertShutOut(client, page, owner, /may not read/);
      leave(page, owner);
    });

    itWith(HOCUSPOCUS, 'a page rejoins from the handler that is told of its expired token', async (client) => {
      const owner = await ownerOf(`at once ${client}`);
      const page = openPage(client, node, `at once ${client}`, { token: expired() });
      const rejoin = () => page.enterAgain(token('write'));
      page.provider.on('authenticationFailed', () => (RENEWING.includes(client) ? rejoin() : setTimeout(rejoin)));
      await assertTakesPart(page, owner);
    });

    itWith(ALL_CLIENTS, 'what was typed while the token had expired arrives with the next one', async (client) => {
      const room = `meanwhile-${client}`;
      const owner = await ownerOf(room);
      const page = openPage(client, node, room, { token: expired() });
      await until('the page is told', () => page.refusals.length > 0 || page.closes.some(({ code }) => code === 4501));
      page.write('typed');
      await page.enterAgain(token('write'));
      await until('its text', () => owner.text.toString().includes('typed'));
      await assertTakesPart(page, owner);
    });

    for (const [kind, edit, result] of [
      ['an insertion', (page) => page.write('!'), 'plan! more'],
      ['a deletion', (page) => page.text.delete(0, 1), 'lan more'],
    ]) {
      itWith(RENEWING, `${kind} of a reader is not saved, and arrives with its later text when it may write`, async (client) => {
        const room = `${kind} ${client}`;
        const owner = await ownerOf(room);
        const page = await openPage(client, node, room, { token: token('read') }).saved();
        edit(page);
        await settle(page, owner);
        assert.equal(page.provider.unsyncedChanges, 1);
        assert.equal(owner.text.toString(), 'plan');
        await page.enterAgain(token('write'));
        page.write(' more');
        await page.saved();
        await owner.shows(result);
        leave(page, owner);
      });
    }

    itWith(RENEWING, 'a writer that may only read for a while loses nothing', async (client) => {
      const owner = await ownerOf(`for a while ${client}`);
      const page = await openPage(client, node, `for a while ${client}`, { token: token('write') }).saved();
      page.write(' 1');
      await page.enterAgain(token('read'));
      page.write(' 2');
      await settle(page, owner);
      assert.ok(page.provider.unsyncedChanges > 0);
      await owner.shows('plan 1');
      await page.enterAgain(token('write'));
      await owner.shows('plan 1 2');
      await assertTakesPart(page, owner);
    });

    itWith(['provider-2.15', ...Y_WEBSOCKET], 'a reader learns that its edits are dropped, and brings them as a writer', async (client) => {
      const room = `reader-${client}`;
      const owner = await ownerOf(room);
      const page = await openPage(client, node, room, { token: token('read') }).saved();
      for (const letter of '12') page.write(letter);
      await settle(page, owner);
      if (Y_WEBSOCKET.includes(client)) assert.equal(page.denials, 1);
      else assert.equal(page.provider.unsyncedChanges, 2);
      assert.equal(owner.text.toString(), 'plan');
      if (Y_WEBSOCKET.includes(client)) {
        page.provider.params = { token: token('write') };
        page.provider.disconnect();
        page.provider.connect();
      } else {
        await page.enterAgain(token('write'));
      }
      await owner.shows('plan12');
      await assertTakesPart(page, owner);
    });

    // Other clients have 5 s for their first message. The other cases run meanwhile. bench/goals/late_tokens.mjs waits for the limit of 60 s.
    itWith(HOCUSPOCUS, 'a token function may take 6 s', async (client) => {
      const owner = await ownerOf(`slow ${client}`);
      const page = openPage(client, node, `slow ${client}`, { token: () => sleep(6_000).then(() => token('write')) });
      await assertTakesPart(page, owner);
      assert.deepEqual(page.closes, []);
    });

    itWith(HOCUSPOCUS, 'a token that expires in an open room is replaced without help from the app', async (client) => {
      const owner = await ownerOf(`expiring ${client}`);
      let fetched = 0;
      // Nodes accept a token for 60 s after its expiry, to allow for clock skew.
      const page = openPage(client, node, `expiring ${client}`, { token: () => token('write', { ttl: ++fetched === 1 ? -54 : 3_600 }) });
      await page.saved();
      await until('the client fetches another token', () => fetched > 1);
      await assertTakesPart(page, owner);
      assert.deepEqual(page.closes.map(({ code }) => code), RENEWING.includes(client) ? [] : [4501]);
    });

    // React does this in its strict mode.
    for (const [kind, tokenOf] of [['at hand', () => token('write')], ['fetched', () => () => sleep(50).then(() => token('write'))]]) {
      itWith(HOCUSPOCUS, `a provider is created, destroyed and created again while its socket connects, token ${kind}`, async (client) => {
        const room = `strict ${kind} ${client}`;
        const owner = await ownerOf(room);
        const socket = sharedSocket(client, node);
        openPage(client, node, room, { socket, token: tokenOf(), name: 'first' }).leave();
        const page = await openPage(client, node, room, { socket, token: tokenOf(), name: 'second' }).saved();
        await until('only the second one is present', () => owner.others() === 'second');
        await assertTakesPart(page, owner);
      });
    }

    itWith(RENEWING, "edits arrive if a token ends between a replaced provider's Close and the new provider's answer", async (client) => {
      const room = `outlived ${client}`;
      const owner = await ownerOf(room);
      let current = token('write', { jti: client });
      const socket = sharedSocket(client, node);
      const stalled = stallAfterClose(socket);
      const settings = { socket, token: () => current };
      openPage(client, node, room, settings).leave();
      const page = openPage(client, node, room, settings);
      let calls = 0;
      const witness = openPage(client, node, `beside ${room}`, { socket, token: () => ++calls && current });
      const resume = await stalled;
      await page.roundTrip();
      current = token('write');
      const before = calls;
      await revoke(client);
      await until('the node asks for another token', () => calls > before);
      page.write('typed');
      resume();
      await until('the connection ends', () => page.closes.length > 0);
      assert.equal(page.closes[0].code, 1013, 'the provider itself would give up only on a connection that is silent for 30 s');
      await assertTakesPart(page, owner);
      witness.leave();
    });

    itWith(HOCUSPOCUS, 'a user whose tokens are revoked because he has lost one room keeps the other one', async (client) => {
      const [sub, kept, lost] = [`user of ${client}`, `kept ${client}`, `lost ${client}`];
      const [owner, otherOwner] = [await ownerOf(kept), await ownerOf(lost)];
      let rooms = { [kept]: 'write', [lost]: 'write' };
      const settings = { socket: sharedSocket(client, node), token: () => issuer.token({}, { sub, rooms }) };
      const [page, other] = [await openPage(client, node, kept, settings).saved(), await openPage(client, node, lost, settings).saved()];
      const witness = await openPage('y-websocket-3.1', node, lost, { token: settings.token() }).saved();
      rooms = { [kept]: 'write' };
      await ask(node, '/revocations', issuer.token({ '*': 'admin' }), { sub, before: new Date().toISOString() });
      await witness.refused(/revoked/);
      await page.roundTrip();
      other.write(' too late');
      otherOwner.write(' secret');
      page.write(' meanwhile');
      await other.refused(/may not read/);
      assert.deepEqual([other.text.toString(), otherOwner.text.toString()], ['plan too late', 'plan secret']);
      await owner.shows('plan meanwhile');
      await assertTakesPart(page, owner);
      assert.deepEqual([page.refusals, RENEWING.includes(client) ? page.closes : []], [[], []]);
      leave(other, otherOwner, witness);
    });

    itWith(ALL_CLIENTS, 'a back end sends its token as Authorization: Bearer', async (client) => {
      const owner = await ownerOf(`header-${client}`);
      await assertTakesPart(openPage(client, node, `header-${client}`, { ws: bearer(token('write')) }), owner);
    });

    itWith(ALL_CLIENTS, 'a token in the header is checked, and gives way to the one of the client', async (client) => {
      const room = `two-${client}`;
      const owner = await ownerOf(room);
      const stranger = openPage(client, node, room, { ws: bearer('wrong') });
      await stranger.refused(/token/i);
      stranger.leave();
      await assertTakesPart(openPage(client, node, room, { ws: bearer('wrong'), token: token('write') }), owner);
    });

    itWith(ALL_CLIENTS, 'a client that comes back with the same revoked header is refused', async (client) => {
      const jti = `same header ${client}`;
      const page = await openPage(client, node, `same-${client}`, { ws: bearer(token('write', { jti })) }).saved();
      await revoke(jti);
      await page.refused(/revoked/);
      assert.equal(page.closes.filter(({ code }) => code === 4501).length, 1);
      page.leave();
    });

    itWith(HOCUSPOCUS, "the end of the header's token matters only when a room needs it", async (client) => {
      const jti = `idle header ${client}`;
      const owner = await ownerOf(jti);
      const ws = bearer(token('write', { jti }));
      const socket = sharedSocket(client, node, ws);
      const own = await openPage(client, node, `beside ${jti}`, { socket, token: token('write') }).saved();
      const witness = await openPage(client, node, `witness ${jti}`, { token: ws.headers.authorization.split(' ')[1] }).saved();
      await revoke(jti);
      await witness.refused(/revoked/);
      await own.roundTrip();
      assert.deepEqual(own.closes, []);

      Object.assign(ws, bearer(token('write')));
      const page = openPage(client, node, jti, { socket });
      await assertTakesPart(page, owner);
      assert.deepEqual([own.closes.map(({ code }) => code), own.refusals, page.refusals], [[4501], [], []]);
      leave(own, witness);
    });

    itWith(HOCUSPOCUS, "a token in the socket's address counts for the rooms that send none", async (client) => {
      const room = `query ${client}`;
      const owner = await ownerOf(room);
      const socket = sharedSocket(client, node, undefined, `?token=${token('write')}`);
      await openPage(client, node, `other ${room}`, { socket, token: 'wrong' }).refused(/token/i);
      await assertTakesPart(openPage(client, node, room, { socket }), owner);
    });
  });

  // This client does not reconnect, so its handshake must not wait behind all the pages above.
  it('the Authorization header also serves a client of drawings', async () => {
    const socket = new WebSocket(node.ws, 'inkmesh.v1', bearer(issuer.token({ drawing: 'write' })));
    await once(socket, 'open');
    socket.send(JSON.stringify({ type: 'hello' }));
    const [answer] = await once(socket, 'message');
    socket.terminate();
    assert.equal(JSON.parse(answer).type, 'welcome', String(answer));
  });

  describe('after a reload', () => {
    /** A page with each client, in a room of its own with an owner. */
    const openAll = (name, settings) => Promise.all(ALL_CLIENTS.map(async (client) => {
      const owner = await ownerOf(`${name}-${client}`);
      return { client, owner, page: await openPage(client, node, `${name}-${client}`, settings).saved() };
    }));

    it('edits of anonymous clients are kept back while they may only read, and arrive when they may write', async () => {
      await setAuth({ anonymous: '{"yjs:open*": write}' });
      const rooms = await openAll('open');
      // A node asks a client for its state when it changes its rights.
      const asked = new Set();
      for (const { client, page } of rooms) page.webSocket.on('message', (data) => isSyncStep1(client, data) && asked.add(client));
      await setAuth({ anonymous: '{"yjs:open*": read}' });
      await until('all clients are asked', () => asked.size === rooms.length);
      await Promise.all(rooms.map(async ({ client, owner, page }) => {
        page.write(' typed');
        await settle(page, owner);
        assert.equal(owner.text.toString(), 'plan', client);
        assert.ok(Y_WEBSOCKET.includes(client) ? page.denials === 1 : page.provider.unsyncedChanges > 0, client);
      }));
      await setAuth({ anonymous: '{"yjs:open*": write}' });
      await Promise.all(rooms.map(async ({ client, owner, page }) => {
        await owner.shows('plan typed');
        assert.deepEqual(page.closes, [], client);
        await assertTakesPart(page, owner);
      }));
    });

    it('anonymous clients that may no longer read get nothing more', async () => {
      await setAuth({ anonymous: '{"yjs:public*": write}' });
      const rooms = await openAll('public');
      await setAuth({ anonymous: '{"yjs:other": read}' });
      await Promise.all(rooms.map(async ({ client, owner, page }) => {
        await assertShutOut(client, page, owner, /may not (read|open)/);
        if (Y_WEBSOCKET.includes(client)) assert.equal(page.closes[0].code, 4403, client);
        leave(page, owner);
      }));
      const late = openPage('y-websocket-3.1', node, 'public');
      await late.refused(/may not read/);
      assert.equal(late.closes[0].code, 4403);
      late.leave();
    });

    it('clients with a revoked token are told, get nothing more, and catch up with another token', async () => {
      const rooms = await openAll('revoked', { token: token('write', { jti: 'lost' }) });
      await setAuth({ revoked: '[{jti: lost}]' });
      await Promise.all(rooms.map(async ({ client, owner, page }) => {
        await assertShutOut(client, page, owner, /revoked/);
        await page.enterAgain(token('write'));
        await page.shows('plan secret');
        await assertTakesPart(page, owner);
      }));
    });

    it("a proxy's own token in the header does not lock anonymous clients out", async () => {
      await setAuth({ anonymous: '{"yjs:open*": write}' });
      const rooms = await openAll('open-proxy', { ws: bearer('of.another.service') });
      await Promise.all(rooms.map(({ owner, page }) => assertTakesPart(page, owner)));
    });
  });
});
