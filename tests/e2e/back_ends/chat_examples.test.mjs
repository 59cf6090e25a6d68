// The manual's chats in Chromium, on a slow line and while nodes are killed.
import assert from 'node:assert/strict';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startCluster, startHaproxy } from '../support/balancer.mjs';
import { launch, watch } from '../support/browser.mjs';
import { Cluster, httpGet, projectRoot } from '../support/cluster.mjs';
import { pageOf, publish, request } from '../support/plain.mjs';
import { Child, freePort, sleep, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { deleteChannel, eventually } from '../support/waits.mjs';
import { PYTHON } from './libraries.mjs';

const MARKUP = '</li><img src=x onerror="document.title=1"><b hx-get="/" hx-trigger="load">Größe &amp; 墨</b>';
const example = (name) => path.join(projectRoot, 'docs/examples', name);

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser?.close());

/** Two people with a window each. */
class Windows {
  /** The messages that both must show. */
  expected = [];

  static async open(test, url) {
    const windows = new Windows();
    windows.pages = [];
    windows.watched = [];
    for (let n = 0; n < 2; ++n) {
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      test.after(() => page.close());
      windows.pages.push(page);
      windows.watched.push(watch(page));
      await page.goto(url);
    }
    return windows;
  }

  /** Types a message, without waiting for it. */
  async type(person, text) {
    const input = this.pages[person].locator('form input');
    await input.fill(text);
    await input.press('Enter');
    this.expected.push(text);
  }

  async show(expected = this.expected, pages = this.pages) {
    for (const page of pages) await eventually('the messages', async () => assert.deepEqual(await page.locator('#messages li').allTextContents(), expected));
  }

  async say(person, text) {
    await this.type(person, text);
    await this.show();
  }

  /** The first person types key by key, without a pause between the messages. */
  async typeOn(...texts) {
    await this.pages[0].locator('form input').pressSequentially(texts.join('\n') + '\n', { delay: 20 });
    this.expected.push(...texts);
  }

  /** Waits until the first person sees these messages as unsent. */
  showUnsent(...texts) {
    const read = (items) => items.map((item) => item.textContent + (item.querySelector('input')?.value ?? ''));
    return eventually('the unsent messages', async () =>
      assert.deepEqual(await this.pages[0].locator('#unsent > *').evaluateAll(read), texts.map((text) => `Not sent yet: ${text}`)));
  }

  asksBeforeClosing() {
    return this.pages[0].evaluate(() => {
      const event = new Event('beforeunload', { cancelable: true });
      globalThis.onbeforeunload(event);
      return event.defaultPrevented;
    });
  }

  async checkHarmless() {
    for (const page of this.pages) assert.deepEqual([await page.locator('li *, img, b').count(), await page.title()], [0, 'Chat']);
    for (const { elsewhere, errors } of this.watched) assert.deepEqual([elsewhere.filter((url) => url !== this.pages[0].url()), errors], [[], []]);
  }
}

/** Kills each node in turn, so that every stream and every first attempt loses its node. */
async function chatWhileNodesDie(cluster, windows) {
  for (const node of cluster.nodes) {
    await windows.type(0, `as ${node.id} dies`);
    await node.kill();
    await windows.show();
    await windows.say(1, `without ${node.id}`);
    node.start();
    await cluster.ready();
  }
}

/** Types while nothing can be sent: between `stop()` and `start()`. */
async function typeDuringOutage(windows, stop, start) {
  await stop();
  await windows.typeOn('unsent', 'unsent', 'also unsent');
  await windows.pages[0].keyboard.type('half a');
  await windows.showUnsent('unsent', 'unsent', 'also unsent');
  assert.ok(await windows.asksBeforeClosing());
  await start();
  await windows.showUnsent();
  assert.equal(await windows.pages[0].inputValue('form input'), 'half a');
  assert.ok(!await windows.asksBeforeClosing());
}

/** Each POST takes 400 ms, and every third answer is lost. Then all nodes are down. The channel must store each message once, in order. */
async function typeOnBadLine(cluster, windows, channel, textOf = (data) => data) {
  let posts = 0;
  await windows.pages[0].route(({ pathname }) => /\/(strokes)?$/.test(pathname), async (route) => {
    if (route.request().method() !== 'POST') return route.continue();
    const response = await route.fetch().catch(() => undefined);
    await sleep(400);
    return response && ++posts % 3 !== 1 ? route.fulfill({ response }) : route.abort();
  });
  await windows.typeOn('one', 'the second message', 'three', 'three', 'and a fifth');
  await windows.showUnsent();
  await windows.show();
  await typeDuringOutage(windows, () => Promise.all(cluster.nodes.map((node) => node.kill())), () => {
    for (const node of cluster.nodes) node.start();
    return cluster.ready();
  });
  await windows.show();
  const { strokes } = await cluster.nodes[0].history(channel);
  assert.deepEqual(strokes.sort((a, b) => a.ts - b.ts).map(({ data }) => textOf(data)), windows.expected);
}

const snippetsOf = async (name) => Array.from((await readFile(path.join(projectRoot, 'docs/apps', name), 'utf8')).matchAll(/^```html\n(.*?)^```/gms), ([, html]) => html);
const snippet = async () => (await snippetsOf('events.md'))[0];

for (const [name, read] of [['chat.html', () => readFile(example('chat.html'), 'utf8')], ['the chat of events.md', snippet]]) {
  it(`${name} keeps what is typed on a slow line and without a node`, async (test) => {
    const cluster = await Cluster.start({ nodes: 1, prepare: async (created) => {
      await requireTokens(created);
      created.settings.auth.anonymous = '{chat: write}';
    } });
    test.after(() => cluster.stop());
    const file = path.join(cluster.folder, 'chat.html');
    await writeFile(file, (await read()).replace(/http:\/\/127\.0\.0\.1:808[123]/g, cluster.nodes[0].http));
    await typeOnBadLine(cluster, await Windows.open(test, pathToFileURL(file).href), 'chat');
  });
}

it('the chat with htmx keeps what is typed on a slow line and without a node', async (test) => {
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  const cluster = await Cluster.start({ nodes: 1, prepare: async (created) => {
    await requireTokens(created);
    created.settings.auth.anonymous = '{html_chat: read}';
    created.settings.origins = `["${origin}"]`;
  } });
  test.after(() => cluster.stop());
  const env = { INKMESH_TOKEN: cluster.issuer.token({ html_chat: 'write' }), no_proxy: '127.0.0.1' };
  const backEnd = new Child(PYTHON, [example('htmx_chat.py'), cluster.nodes[0].http, String(port)], { cwd: path.join(projectRoot, 'tests/e2e'), env });
  test.after(() => backEnd.stop());
  await until('the back end serves the page', () => httpGet(origin));
  const body = new URLSearchParams({ text: 'a', key: '"><img src=x>' });
  assert.equal((await fetch(origin, { method: 'POST', body })).status, 400, 'a key is checked');
  const windows = await Windows.open(test, origin);
  await typeOnBadLine(cluster, windows, 'html_chat', (data) => data.replace(/<.*?>/g, ''));

  // The manual's snippets, for htmx 4 and for htmx 2.
  const [page] = windows.pages;
  const [today, old] = await snippetsOf('htmx.md');
  const scripts = ['htmx2/dist/htmx.min.js', 'htmx-ext-sse/sse.js'].map((file) => `<script src="node_modules/${file}"></script>`);
  await page.route('**/node_modules/**', (route) => route.fulfill({ path: path.join(projectRoot, 'tests/e2e', new URL(route.request().url()).pathname) }));
  for (const html of [today, scripts.join('') + old]) {
    await page.goto(`${origin}/empty`);
    await page.setContent(html.replace('http://127.0.0.1:8081', cluster.nodes[0].http));
    await eventually('the list', async () => assert.deepEqual(await page.locator('li').allTextContents(), windows.expected));
  }
});

it("Socket.IO's chat keeps what is typed while its server hangs and is replaced", async (test) => {
  const cluster = await Cluster.start({ nodes: 1 });
  const servers = [];
  test.after(async () => {
    await Promise.all(servers.map((server) => server.stop('SIGKILL')));
    await cluster.stop();
  });
  const web = path.join(projectRoot, 'web');
  const file = path.join(cluster.folder, 'chat.mjs');
  const source = await readFile(path.join(web, 'packages/socketio/example/chat.mjs'), 'utf8');
  await writeFile(file, source.replace("'inkmesh-socketio'", `'${pathToFileURL(path.join(web, 'packages/socketio/index.js'))}'`));
  await symlink(path.join(web, 'node_modules'), path.join(cluster.folder, 'node_modules'));
  const port = await freePort();
  const start = () => {
    servers.push(new Child(process.execPath, [file, String(port), cluster.nodes[0].http]));
    return until('the server listens', () => servers.at(-1).stdout.includes(String(port)));
  };
  await start();
  const windows = await Windows.open(test, `http://127.0.0.1:${port}`);
  await windows.typeOn('Hello');
  await windows.showUnsent();
  await typeDuringOutage(windows, () => process.kill(servers[0].pid, 'SIGSTOP'), () => servers[0].stop('SIGKILL').then(start));
  const shown = await windows.pages[0].locator('#messages li').allTextContents();
  assert.deepEqual(shown.filter((text) => !text.startsWith('Somebody')).reverse(), windows.expected);
});

it('chat.html continues when nodes are killed, scrolls back, and shows text as text', async (test) => {
  const cluster = await Cluster.start({ settings: { origins: '["null"]' } }); // the page is a file
  test.after(() => cluster.stop());
  const [ws1, ws2] = cluster.nodes;
  const old = Array.from({ length: 110 }, (_, n) => `old ${n}`);
  for (const [n, data] of old.entries()) await publish(cluster.nodes[n % 3], 'chat', { data });
  const file = path.join(cluster.folder, 'chat.html');
  const source = await readFile(example('chat.html'), 'utf8');
  await writeFile(file, source.replace(/http:\/\/127\.0\.0\.1:808([123])/g, (_, node) => cluster.nodes[node - 1].http));
  const windows = await Windows.open(test, pathToFileURL(file).href);
  const [ann, bob] = windows.pages;
  windows.expected = old.slice(-50);
  await windows.show();

  await until('bob sees that ann is typing', async () => {
    await ann.fill('input', 'a');
    await ann.fill('input', '');
    return bob.locator('#typing').isVisible();
  }, undefined, 200);
  await windows.say(0, MARKUP);

  // The node stores this message, but its answer is lost.
  await bob.route('**/strokes', async (route) => {
    const call = route.request();
    await request(ws1, 'chat/strokes', { body: call.postData(), headers: { 'idempotency-key': call.headers()['idempotency-key'] } });
    await route.abort();
  }, { times: 1 });
  await windows.say(1, 'answer lost');
  await windows.say(1, 'after the retry');
  await chatWhileNodesDie(cluster, windows);

  await ws1.kill();
  for (const from of [10, 0]) {
    await ann.click('#older');
    await windows.show([...old.slice(from, 60), ...windows.expected], [ann]);
  }
  assert.ok(await ann.locator('#older').isHidden());
  await windows.checkHarmless();

  const { strokes: [newest] } = await pageOf(ws2, 'chat', 'last=1&plain=1');
  await publish(ws2, 'chat', { removes: removesOf(newest) });
  await windows.show(windows.expected.slice(-51, -1));
  await deleteChannel(ws2, 'chat');
  await ann.getByText('status 410').waitFor();
});

it('the chat with htmx continues when nodes are killed, and no text becomes markup', async (test) => {
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  const prepare = async (created) => {
    await requireTokens(created);
    created.settings.auth.anonymous = '{html_chat: read}';
    created.settings.origins = `["${origin}"]`;
  };
  const cluster = await startCluster({ perAddress: 100, prepare });
  const children = [];
  test.after(async () => {
    await Promise.all(children.map((child) => child.stop()));
    await cluster.stop();
  });
  const balancer = await startHaproxy(cluster);
  const token = cluster.issuer.token({ html_chat: 'write' });
  const env = { INKMESH_TOKEN: token, SSL_CERT_FILE: cluster.certificate.certificate, no_proxy: '127.0.0.1' };
  const options = { cwd: path.join(projectRoot, 'tests/e2e'), env };
  children.push(balancer.child, new Child(PYTHON, [example('htmx_chat.py'), `https://${balancer.address}`, String(port)], options));
  await until('the back end serves the page', () => httpGet(origin));

  const windows = await Windows.open(test, origin);
  await windows.say(0, 'Hello');
  await windows.say(1, MARKUP);
  assert.equal((await request(cluster.nodes[0], 'html_chat/strokes', { body: { data: MARKUP } })).status, 401, 'a visitor cannot bypass the back end');
  await chatWhileNodesDie(cluster, windows);

  // The balancer answers 503 to a stream that resumes, and to the first one of a page.
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await windows.pages[1].reload();
  await Promise.all(windows.pages.map((page) => page.waitForEvent('requestfailed')));
  assert.equal(await windows.pages[1].textContent('#messages'), '');
  const removeFirst = async () => {
    const { strokes: [first] } = await pageOf(cluster.nodes[0], 'html_chat', 'last=100&plain=1');
    await publish(cluster.nodes[0], 'html_chat', { removes: removesOf(first) }, { authorization: `Bearer ${token}` });
    windows.expected.shift();
  };
  // The streams continue only after a removal.
  let release;
  const released = new Promise((resolve) => (release = resolve));
  for (const page of windows.pages) await page.route(/\/events\?/, (route) => released.then(() => route.continue()));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await removeFirst();
  release();
  await windows.say(0, 'after the outage');

  await removeFirst();
  await windows.show();
  await windows.say(1, 'after the removal');
  await windows.checkHarmless();
});
