// The recipe of docs/apps/cookies.md: its nginx lines in a real nginx, its handler in an app, and the clients from npm.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { EventSource } from 'eventsource';
import WebSocket from 'ws';
import { InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { startCluster, startNginx } from '../support/balancer.mjs';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch, watch } from '../support/browser.mjs';
import { projectRoot } from '../support/cluster.mjs';
import { entriesOf } from '../support/events.mjs';
import { saved } from '../support/pages.mjs';
import { endAllOpen, freePort, sleep, until, whileOpen } from '../support/process.mjs';
import { Relay } from '../support/relay.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { docWith, updateOf } from '../support/yjs_documents.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, itWith, openPage } from '../support/yjs_pages.mjs';

const APP = 'https://app.example.org';
const page = await readFile(path.join(projectRoot, 'docs/apps/cookies.md'), 'utf8');
const blocksOf = (language) => [...page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms'))].map(([, text]) => text).join('');

/** The app's session store. Nodes accept a token for 60 s after its expiry, so a short one lasts about 6 s. */
const SESSIONS = `
  export const sessions = new Map();
  export function userOf(request) {
    const session = sessions.get(request.headers.cookie);
    if (session?.isLoggedIn) return session;
    if (session) ++session.refusals;
  }
  export const lifetimeOf = (user) => (user.hasShortTokens ? { exp: Math.floor(Date.now() / 1000) - 54 } : {});`;

let cluster;
let recipe;
let sessions;
let app;
let nginx;
/** The address of the nodes for the app's pages. */
let draw;

function replaced(text, changes) {
  for (const [from, to] of changes) {
    assert.notEqual(text.replace(from, ''), text, `the text must have ${from}`);
    text = text.replace(from, () => to);
  }
  return text;
}

async function importText(name, text) {
  await writeFile(path.join(cluster.folder, name), text);
  return import(pathToFileURL(path.join(cluster.folder, name)).href);
}

const outageFile = () => path.join(cluster.folder, 'outage');
/** While that file exists, no node answers a client. The files of pages still load, as they would from a service worker. */
const outage = () => `if (-f ${outageFile()}) { rewrite ^/draw/(ws|yjs|welcome|status|readyz)$ /outage last; }
  location = /outage { return 503; }`;

before(async () => {
  cluster = await startCluster({ perAddress: 100, prepare: requireTokens });
  ({ sessions } = await importText('sessions.mjs', SESSIONS));
  recipe = await importText('recipe.mjs', replaced(blocksOf('js'), [
    ['inkmesh-client/server', pathToFileURL(path.join(projectRoot, 'web/packages/server/index.js')).href],
    ['http://127.0.0.1:8081', cluster.nodes[0].http],
    ['token.secret', cluster.issuer.file],
    ['{ userOf }', '{ lifetimeOf, userOf }'],
    ["'write' }", "'write', 'drawing_*': 'write' }"], // boards
    ['ttlS: 300', '...lifetimeOf(user)'],
  ]));
  app = http.createServer(recipe.inkmeshToken);
  await once(app.listen(0, '127.0.0.1'), 'listening');
  const lines = replaced(blocksOf('nginx'), [['127.0.0.1:3000', `127.0.0.1:${app.address().port}`]]);
  // The server of an app that caches all it may, and has none of the shipped file's settings for proxying. /readyz is for startNginx().
  const server = `large_client_header_buffers 4 512k; proxy_cache all; proxy_cache_valid any 1h; ${lines}
    ${outage()}
    location = /readyz { proxy_cache off; proxy_pass http://nodes; } } }`;
  nginx = await startNginx(cluster, 'nginx.conf', (text) => replaced(text, [
    ['user www-data;', process.getuid() === 0 ? 'user root;' : ''],
    ['upstream nodes', `proxy_cache_path ${cluster.folder}/cache keys_zone=all:1m; upstream nodes`],
    [/client_max_body_size.*/s, server],
  ]));
  draw = `https://${nginx.address}/draw`;
});
after(async () => {
  endAllOpen();
  await nginx?.child.stop();
  app?.close();
  await cluster?.stop();
});

/** Logs a new user in. `headers` are those that her browser sends. */
function logIn(settings) {
  const id = `u${sessions.size}`;
  const user = { id, name: 'Ann', team: 7, isLoggedIn: true, refusals: 0, headers: { cookie: `session=${id}`, origin: new URL(draw).origin }, ...settings };
  sessions.set(user.headers.cookie, user);
  return user;
}

const ask = (headers, target, options) => fetch(draw + target, { ...options, headers });
const stroke = (data) => ({ method: 'POST', body: JSON.stringify({ client: data, op: 1, data }) });
const socketUrl = (target) => draw.replace('http', 'ws') + target;

// Each kind of client joins a channel or room as a user. It can `write` a word, tells which `words` it has and how many `connections` it
// has had, and keeps the `refusals` that it has reported.

function joinYjs(client, name, user) {
  const opened = openPage(client, { http: draw }, name, { ws: { headers: user.headers }, params: { x_user: user.id } });
  let connections = 0;
  opened.provider.on('status', ({ status }) => (connections += status === 'connected'));
  return {
    write: (word) => opened.values.set(word, true),
    words: () => [...opened.values.keys()],
    connections: () => connections,
    refusals: opened.refusals,
  };
}

function joinWithLibrary(name, user) {
  class WithCookie extends WebSocket {
    /** With constants of its own, the library treats this class like a browser's WebSocket, and not like a wrapper. */
    static OPEN = WebSocket.OPEN;

    constructor(url, protocols) {
      super(url, protocols, { headers: user.headers });
    }
  }
  const withCookie = (url, options) => fetch(url, { ...options, headers: { ...options?.headers, ...user.headers } });
  const client = new InkmeshClient({ urls: [socketUrl('/ws')], WebSocket: WithCookie, fetch: withCookie });
  whileOpen(() => client.close());
  const [words, refusals, welcomes] = [new Set(), [], new Set()];
  client.on('state', () => client.state.phase === 'connected' && welcomes.add(client._connection.welcome));
  client.on('unauthorized', ({ message }) => refusals.push(message));
  client.subscribe(name).on('strokes', (strokes) => strokes.forEach(({ data }) => words.add(data)));
  return {
    write: (word) => client.publish(name, word),
    words: () => [...words],
    connections: () => welcomes.size,
    refusals,
    connect: () => client.connect(),
  };
}

function joinWithEventSource(name, user) {
  const withCookie = (url, options) => fetch(url, { ...options, headers: { ...options.headers, ...user.headers } });
  const source = new EventSource(`${draw}/channels/${name}/events`, { fetch: withCookie });
  whileOpen(() => source.close());
  const [words, refusals] = [[], []];
  let connections = 0;
  source.onopen = () => ++connections;
  source.onmessage = (event) => words.push(...entriesOf(JSON.parse(event.data)).map(({ data }) => data));
  source.onerror = ({ code }) => source.readyState === source.CLOSED && refusals.push(code);
  return { words: () => words, connections: () => connections, refusals };
}

const CLIENTS = [...ALL_CLIENTS, 'library', 'EventSource'];

/** The user joins a new channel or room, and gets a first word from a colleague whose token lasts. */
async function meet(client, user) {
  const name = `team7:${user.id}`;
  const isYjs = ALL_CLIENTS.includes(client);
  const colleague = isYjs ? joinYjs('provider-4.8', name, logIn()) : joinWithLibrary(name, logIn());
  const own = isYjs ? joinYjs(client, name, user) : (client === 'library' ? joinWithLibrary : joinWithEventSource)(name, user);
  const written = [];
  const write = (writer, word) => {
    written.push(word);
    writer.write(word);
  };
  const allArrive = () => until('both have all words', () => {
    for (const one of [own, colleague]) assert.deepEqual(one.words().sort(), [...written].sort(), `refusals: ${one.refusals}`);
    return true;
  });
  write(colleague, 'first');
  await allArrive();
  return { own, colleague, write, allArrive };
}

/** Both write until the user is on her next connection, and lose nothing. */
async function writeUntilReconnect({ own, colleague, write, allArrive }) {
  const connections = own.connections();
  let count = 0;
  await until('the next connection', async () => {
    write(colleague, `theirs ${++count}`);
    if (own.write) write(own, `own ${count}`);
    await sleep(200);
    return own.connections() > connections;
  });
  write(colleague, 'last');
  await allArrive();
  assert.deepEqual(own.refusals, []);
}

describe('open connections', { concurrency: true }, () => {
  itWith(CLIENTS, 'when the token expires, the app is asked again and nothing is lost', async (client) => {
    const user = logIn({ hasShortTokens: true });
    const meeting = await meet(client, user);
    user.hasShortTokens = false;
    await writeUntilReconnect(meeting);
  });

  itWith(CLIENTS, 'after a revocation, the app is asked again and nothing is lost', async (client) => {
    const user = logIn();
    await Promise.all([writeUntilReconnect(await meet(client, user)), recipe.askAgain(user)]);
  });

  itWith(CLIENTS, 'after a logout nothing arrives, and edits wait for the next login', async (client) => {
    const user = logIn({ hasShortTokens: true });
    const { own, colleague, write, allArrive } = await meet(client, user);
    Object.assign(user, { isLoggedIn: false, hasShortTokens: false });
    // The library also calls the app beside an open connection, so only its own report shows that the connection has ended.
    const isYjs = ALL_CLIENTS.includes(client);
    await until('the client is refused', () => (isYjs ? user.refusals > 0 : own.refusals.length > 0));
    assert.match(own.refusals.join(), isYjs ? /^$/ : /401/);
    if (client === 'EventSource') return; // it has closed permanently
    write(colleague, 'secret');
    write(own, 'unsaved');
    const { refusals } = user;
    own.connect?.();
    await until('the client tries again', () => user.refusals > refusals);
    assert.deepEqual([own.words().includes('secret'), colleague.words().includes('unsaved')], [false, false]);
    user.isLoggedIn = true;
    await until('the client is back', () => {
      if (own.refusals.splice(0).length > 0) own.connect();
      return own.words().includes('secret');
    });
    await allArrive();
  });

  itWith([...ALL_CLIENTS, 'EventSource'], 'a user who has left the team is refused', async (client) => {
    const user = logIn();
    const { own } = await meet(client, user);
    user.team = 8;
    await recipe.askAgain(user);
    await until('a refusal', () => own.refusals.length > 0);
    assert.match(`${own.refusals[0]}`, /may not read|^403$/);
  });

  itWith(ALL_CLIENTS, 'if another user logs in at the browser, edits wait for their author', async (client) => {
    const [ann, bob] = [logIn({ id: `ann+é&${client}@example.org` }), logIn()];
    const room = `team7:${bob.id}`;
    const own = await openPage(client, { http: draw }, room, { ws: { headers: ann.headers }, params: { x_user: ann.id } }).synced();
    const stored = async () => (await ask(bob.headers, `/documents/${room}`)).text();
    let attempts = 0;
    sessions.set(ann.headers.cookie, { ...bob, get isLoggedIn() { return ++attempts; } });
    own.breakConnection();
    own.write('SECRET');
    await until('the client has tried twice', () => attempts >= 2);
    assert.doesNotMatch(await stored(), /SECRET/);
    sessions.set(ann.headers.cookie, ann);
    await until("Ann's edit is stored", async () => (await stored()).includes('SECRET'));
  });

  itWith(HOCUSPOCUS, 'a placeholder for a token is refused', (client) =>
    openPage(client, { http: draw }, 'team7:plan', { ws: { headers: logIn().headers }, token: 'cookie' }).refused(/no JSON Web Token/));
});

describe('pages in a browser that users share', () => {
  /** So long that the history records the text before its deletion, also offline. */
  let network;
  let browser;
  before(async () => {
    const port = await freePort();
    network = await Relay.listen(port, Number(nginx.address.split(':')[1]));
    browser = await launch(`--host-resolver-rules=MAP ${new URL(APP).host} 127.0.0.1:${port}`, '--no-proxy-server');
  });
  after(async () => {
    await browser?.close();
    await network?.close();
  });

  async function cut() {
    await writeFile(outageFile(), '');
    network.reset();
  }
  const heal = () => rm(outageFile(), { force: true });
  const useSession = (context, { id }) => context.addCookies([{ name: 'session', value: id, url: APP }]);

  /** Ann and Bob have a new text, and one browser profile, in which Ann is logged in. */
  async function share(t) {
    t.after(heal);
    const [ann, bob] = [logIn(), logIn({ name: 'Bob' })];
    const room = `team7:${ann.id}`;
    const context = await browser.newContext({ ignoreHTTPSErrors: true });
    t.after(() => context.close());
    const tab = await context.newPage();
    const { errors } = watch(tab);
    const editor = tab.getByLabel('Text', { exact: true });
    const logInAs = (user) => useSession(context, user);
    await logInAs(ann);
    return {
      ann, bob, tab, errors, logInAs,
      open: () => tab.goto(`${APP}/draw/text?room=${room}&stay`),
      shows: (text) => editor.filter({ hasText: text }).waitFor(),
      /** Waits until the page has a user, and is saved. */
      async savedAsUser() {
        await tab.waitForFunction(() => globalThis.inkmesh?.proxyUser && globalThis.inkmesh.provider.synced);
        await saved(tab);
      },
      async write(word) {
        await editor.press('Control+End');
        await tab.keyboard.insertText(word);
        await tab.waitForFunction(() => dispatchEvent(new Event('beforeunload', { cancelable: true })));
      },
      stored: async () => (await ask(bob.headers, `/documents/${room}`)).text(),
      async authors() {
        const { versions } = await (await ask(bob.headers, `/document-history/${room}`)).json();
        return versions.map(({ user }) => user);
      },
    };
  }

  for (const when of ['closed', 'open', 'opened offline'])
    it(`a text's unsaved edits wait for their author if the user changes while the page is ${when}`, async (t) => {
      const { ann, bob, tab, errors, logInAs, open, shows, savedAsUser, write, stored, authors } = await share(t);
      await open();
      await savedAsUser();
      await write('Agenda');
      await saved(tab);
      await cut();
      await write(' SECRET');
      if (when !== 'open') await tab.goto('about:blank');
      if (when === 'opened offline') {
        await open();
        await shows('Agenda SECRET');
        await write(' SECRET');
      }
      await logInAs(bob);
      await heal();
      if (when === 'closed') await open();
      await savedAsUser();
      assert.equal(await tab.evaluate(() => globalThis.inkmesh.editor.getText()), 'Agenda');
      await write(' Minutes');
      await until("Bob's edit is stored", async () => (await stored()).includes('Minutes'));
      assert.doesNotMatch(await stored(), /SECRET/);
      assert.equal(await tab.getByRole('dialog').count(), 0);

      await logInAs(ann);
      network.reset();
      await until("Ann's edit is stored", async () => (await stored()).includes('SECRET'));
      await shows(/(?=.*SECRET).*Minutes/);
      assert.deepEqual((await authors()).slice(-2), [bob.id, ann.id]);
      assert.deepEqual(errors, []);
    });

  it('the first user takes over the copy of a text from before any user was known', async (t) => {
    const { tab, open, shows, savedAsUser, write, stored } = await share(t);
    await cut();
    await open();
    await write('Early');
    await heal();
    await savedAsUser();
    await shows('Early');
    assert.match(await stored(), /Early/);
    const names = await tab.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));
    assert.match(names.filter((name) => name.startsWith('inkmesh-text')).join(), /^[^,]* suffix \w+$/);
  });

  it('without storage, a text reloads only once', async (t) => {
    const { tab, open, savedAsUser } = await share(t);
    await tab.addInitScript(() => {
      for (const name of ['localStorage', 'indexedDB'])
        Object.defineProperty(globalThis, name, { get() { throw new DOMException('blocked', 'SecurityError'); } });
    });
    let loads = 0;
    tab.on('request', (request) => (loads += request.isNavigationRequest()));
    await open();
    await savedAsUser();
    assert.equal(loads, 2);
  });

  it('each user has her own cards on the start page, and her own opened files', async (t) => {
    const { ann, bob, tab, logInAs, open, savedAsUser } = await share(t);
    const showsCards = async (count) => {
      await tab.goto(`${APP}/draw/boards?stay`);
      await tab.locator(count > 0 ? '#own .card' : '#own .note:not(:empty)').first().waitFor();
      assert.equal(await tab.locator('.card').count(), count);
    };
    await open();
    await savedAsUser();
    await showsCards(1);
    await logInAs(bob);
    await showsCards(0);

    // The board's page never loads, so the file stays in the browser.
    const elements = [shape('secret')];
    const buffer = Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements }));
    const isBoard = ({ searchParams }) => searchParams.has('board');
    await tab.route(isBoard, (route) => route.fulfill({ contentType: 'text/html', body: '' }));
    await tab.locator('#board-file').setInputFiles({ name: 'plan.excalidraw', mimeType: 'application/json', buffer });
    await tab.waitForURL(isBoard);
    const board = tab.url();
    await tab.unroute(isBoard);
    const shapes = () => tab.evaluate(() => globalThis.inkmesh.excalidraw.getSceneElements().length);
    const openBoard = async () => {
      await tab.goto(board);
      await tab.waitForFunction(() => globalThis.inkmesh?.state.connection === 'live' && globalThis.inkmesh.excalidraw);
      await saved(tab);
    };
    await logInAs(ann);
    await showsCards(1);
    await openBoard();
    assert.equal(await shapes(), 0);
    await logInAs(bob);
    await showsCards(1);
    await openBoard();
    await until('the file is added', async () => (await shapes()) === 1);
  });

  it("a board's unsent image waits for its user", async (t) => {
    const [ann, bob] = [logIn(), logIn({ name: 'Bob' })];
    const window = await BoardWindow.lean(browser, { ignoreHTTPSErrors: true });
    t.after(() => window.context.close());
    const openAs = async (user) => {
      await window.page.goto('about:blank');
      await useSession(window.context, user);
      await window.show(`${APP}/draw`, ann.id, { query: '&stay' });
    };
    const isKept = async () => (await window.kept('inkmesh-images')).length === 1;
    await openAs(ann);
    await window.context.route('**/files', (route) => route.abort());
    const dataURL = `data:image/svg+xml;base64,${btoa('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>')}`;
    await window.page.evaluate((file) => globalThis.inkmesh.excalidraw.addFiles([file]), { id: 'photo', dataURL, mimeType: 'image/svg+xml' });
    await window.add(shape('image', { type: 'image', fileId: 'photo', scale: [1, 1], status: 'pending' }));
    await until('it is kept', isKept);
    await window.page.goto('about:blank');
    await window.context.unroute('**/files');

    await openAs(bob);
    await window.add(shape('box'));
    await saved(window.page);
    assert.deepEqual(await window.page.evaluate(() => Object.keys(globalThis.inkmesh.excalidraw.getFiles())), []);
    assert.ok(await isKept());
    await openAs(ann);
    await until('it is stored', async () => !(await isKept()));
  });
});

it('each route needs the cookie and a page of the app, whatever Authorization the client sends', async () => {
  const { headers } = logIn();
  const handshake = (sent, target) => new Promise((resolve, reject) => {
    const socket = new WebSocket(socketUrl(target), { headers: sent }).on('error', reject);
    const end = ({ statusCode }) => {
      resolve(statusCode);
      setImmediate(() => socket.terminate());
    };
    socket.on('upgrade', end).on('unexpected-response', (_, response) => end(response));
  });
  const statuses = (sent) => Promise.all([
    ...['/ws', '/yjs', '/yjs/team7:plan'].map((target) => handshake(sent, target)),
    ...[['/channels/team7:chat/events?once=1&wait=0'], ['/channels/team7:chat/strokes', stroke('hello')], ['/documents/team7:plan']]
      .map(async (call) => (await ask(sent, ...call)).status),
  ]);
  const admin = { authorization: `Bearer ${cluster.adminToken}` };
  assert.deepEqual(await statuses({ ...headers, authorization: 'Bearer wrong' }), [101, 101, 101, 200, 201, 200]);
  assert.deepEqual(await statuses(admin), Array(6).fill(401));
  assert.deepEqual(await statuses({ cookie: headers.cookie }), [101, 101, 101, 200, 201, 200], 'a page may send no origin to itself');
  const own = headers.origin;
  for (const origin of ['https://other.example.org', `${own}.other.example`, `${own}0`, own.replace('//', '//a.'), own.replace('https', 'http'), 'null'])
    assert.deepEqual(await statuses({ ...headers, origin }), Array(6).fill(403), origin);
  assert.equal((await ask({ ...headers, ...admin }, '/channels/team8:chat/strokes')).status, 403);
  assert.equal((await ask(headers, '/sign-in', { method: 'POST' })).status, 409);
  assert.equal((await fetch(`https://${nginx.address}/inkmesh-token`, { headers })).status, 404);
});

it('a large file, a long cursor and a long token pass, and no cache gives the file to others', async () => {
  const headers = { ...logIn({ name: 'n'.repeat(5_000) }).headers, 'content-type': 'text/plain' };
  const stored = await ask(headers, '/channels/team7:files/files', { method: 'POST', body: 'x'.repeat(2 << 20) });
  assert.equal(stored.status, 201);
  const file = `/channels/team7:files/files/${(await stored.json()).file}`;
  const loaded = await until('the node has the file', async () => ask(headers, file).then((answer) => answer.ok && answer));
  assert.equal((await loaded.text()).length, 2 << 20);
  assert.deepEqual([(await ask(logIn({ team: 8 }).headers, file)).status, (await ask({}, file)).status], [403, 401]);

  const cursor = JSON.stringify(Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`ws1~${String(i).padStart(8, '0')}`, 142])));
  assert.equal((await ask({ ...headers, 'last-event-id': cursor }, '/channels/team7:old/events?once=1&wait=0')).status, 200);
});

it('rooms whose names nginx would normalize stay apart', async () => {
  const { headers } = logIn();
  const update = updateOf(docWith('a', 'b'));
  const size = async (room) => (await (await ask(headers, `/documents/${encodeURIComponent(room)}`)).arrayBuffer()).byteLength;
  const empty = await size('team7:a/b');
  assert.equal((await ask(headers, `/documents/${encodeURIComponent('team7:a//b')}`, { method: 'POST', body: update })).status, 201);
  assert.equal(await size('team7:a/b'), empty);
  assert.ok((await size('team7:a//b')) > empty);
});
