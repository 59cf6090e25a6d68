// What a browser keeps for times without a network, behind a proxy that removes ETags and may ask people to log in.
// And how a page that comes from there finds the nodes that still run.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { newKey } from '../../../web/packages/encrypted/key.js';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, httpGet, projectRoot } from '../support/cluster.mjs';
import { startDev } from '../support/dev.mjs';
import { rename, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { invite, startWithSignIn } from '../support/sign_in.mjs';
import { Splitter } from '../support/splitter.mjs';

const LOGIN = '<!doctype html><title>Log in</title><script src="assets/login.js"></script>';
const passing = () => false;

/** Makes the node's pages and styles those of the release `release`. `intercept` may answer a request instead. */
class Proxy extends Splitter {
  release = 1;
  intercept = passing;

  async forward(request, response) {
    const url = new URL(request.url.replace(/-release\d/, ''), this.http);
    if (this.intercept(url, response)) return;
    if (url.pathname === '/login') return void response.writeHead(200, { 'content-type': 'text/html' }).end(LOGIN);
    const { status, headers, text } = await httpGet(node.http + url.pathname + url.search);
    const type = headers.get('content-type');
    response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' });
    response.end(type.includes('html') ? text.replace(/\.css"/, `-release${this.release}.css"`) : text);
  }
}

let cluster, node, browser, proxy, page;
/** What the current page has failed to keep. */
const warnings = [];

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1 }), launch()]);
  [node] = cluster.nodes;
  proxy = await Proxy.listen(() => node);
  page = await (await browser.newContext({ deviceScaleFactor: 0.25, serviceWorkers: 'allow' })).newPage();
  page.on('console', (message) => message.text().includes('not kept for offline use') && warnings.push(message.text()));
});
after(async () => {
  await browser?.close();
  await proxy?.close();
  await cluster?.stop();
});

/** Opens a page with other properties of the proxy. The last page is left first, because it may still be filling the cache. */
async function open(target, changes = {}) {
  await page.goto('about:blank');
  Object.assign(proxy, changes);
  warnings.length = 0;
  return page.goto(`${proxy.http}/${target}`);
}
const redirect = (response, location) => response.writeHead(302, { location }).end();
const unreachable = (_, response) => response.destroy();

/** The kept pages and styles, each with the release that it belongs to. Fails if something of the proxy is kept. */
async function kept() {
  const entries = await page.evaluate(async () => {
    await navigator.serviceWorker.ready;
    const cache = await caches.open(`inkmesh ${location.origin}/`);
    return Promise.all((await cache.keys()).map(async (key) => {
      const text = /\/assets\/.*js$/.test(key.url) ? '' : await (await cache.match(key)).text();
      return [key.url.slice(location.origin.length), /-release(\d)/.exec(key.url + text)?.[1], text.includes('<title>Log in')];
    }));
  });
  assert.deepEqual(entries.filter(([, , isLogin]) => isLogin), []);
  return entries.filter(([path]) => !/(js|svg)$/.test(path)).map(([path, release]) => `${path.replace(/-.*/, '')} ${release ?? ''}`.trim()).sort();
}

const keeps = (...wanted) => until('the pages are kept', async () => {
  assert.deepEqual(await kept(), wanted.sort());
  return true;
});

it('without sign-in, the bare address opens its board offline', async () => {
  await open('');
  await keeps('/ 1', '/assets/board 1', '/boards 1', '/assets/boards 1');
  await open('', { intercept: unreachable });
  await page.locator('canvas.interactive').waitFor();
});

it('a login page or a redirect replaces no page and is not kept as a file', async () => {
  const answers = [(response) => redirect(response, '/login'), (response) => response.writeHead(200, { 'content-type': 'text/html' }).end(LOGIN)];
  for (const answer of answers) {
    for (const guarded of [/^\/boards$/, /^\/assets\/boards-/]) {
      const intercept = ({ pathname }, response) => guarded.test(pathname) && answer(response);
      await open('pad', { release: 2, intercept });
      await until('the attempt has failed', () => warnings.length > 0);
      await keeps('/ 1', '/assets/board 1', '/boards 1', '/assets/boards 1');
    }
  }
});

const UPGRADED = ['/ 2', '/assets/board 2', '/boards 2', '/assets/boards 2', '/pad 2', '/assets/pad 2'];

it('after an upgrade that turns sign-in on, the start page replaces all kept pages, and adds the pad that had failed', async () => {
  await page.evaluate(async () => (await caches.open(`inkmesh ${location.origin}/`)).put('boards?door=1', new Response('neither a page nor one of its files')));
  const intercept = ({ pathname, searchParams }, response) => pathname === '/' && !searchParams.has('board') && redirect(response, 'boards?door=1');
  await open('', { intercept });
  await keeps(...UPGRADED, '/door');
});

it('with sign-in, the bare address leads to the start page offline, boards open, and calls are not answered', async () => {
  const answer = await open('?stay=1', { intercept: unreachable });
  assert.equal(answer.url(), `${proxy.http}/boards?door=1&stay=1`);
  await page.locator('#search').waitFor({ state: 'attached' });
  for (const path of ['sign-in', 'sign-out', 'links', 'access']) await assert.rejects(page.evaluate((call) => fetch(call), path), /Failed to fetch/);
  await open('?board=plan');
  await page.locator('canvas.interactive').waitFor();
});

it('when sign-in is turned off again, the bare address is a board again', async () => {
  await open('boards', { intercept: passing });
  await keeps(...UPGRADED);
});

/** The request for the copy of the text page. The page itself is opened with a query. */
const isCopyOfText = ({ pathname, search }) => pathname === '/text' && !search;

it('an editor that is left before it is kept is kept by the next page', async () => {
  let held;
  await open('text?room=left', { intercept: (url, response) => isCopyOfText(url) && (held = response) });
  await until('the download has begun', () => held);
  await open('boards', { intercept: passing });
  held.destroy();
  await keeps(...UPGRADED, '/text 2', '/assets/text 2');
});

it('a download that fails is repeated while the page stays open', async () => {
  await page.evaluate(async () => (await caches.open(`inkmesh ${location.origin}/`)).delete('text'));
  let requests = 0;
  await open('text?room=stays', { intercept: (url, response) => isCopyOfText(url) && requests++ === 0 && response.writeHead(429).end() });
  await until('the download is repeated', () => requests > 1);
  await keeps(...UPGRADED, '/text 2', '/assets/text 2');
});

// ---- finding the cluster again --------------------------------------------------------------------------------------

/** A browser profile that has seen no page yet. */
async function newcomer(test) {
  await page.goto('about:blank');
  const window = await BoardWindow.create(browser, { serviceWorkers: 'allow' });
  test.after(() => window.context.close());
  return window;
}

const isKept = (tab) => until('the page is kept', () => tab.evaluate(async () => {
  await navigator.serviceWorker.ready;
  return Boolean(await caches.match(location.pathname, { ignoreVary: true }));
}));
const button = (tab, name) => tab.getByRole('button', { name, exact: true });
const padState = (tab, what, wanted) => until(what, async () => wanted(await tab.evaluate(() => globalThis.inkmesh?.board.state())));
const scribble = (tab) => tab.evaluate(() => globalThis.inkmesh.board.draw({ width: 4 }, [[100, 100], [150, 130]]));

it("the README's demo works with a reload after each step", async (test) => {
  const { dev, urls } = await startDev(cluster.folder, 'demo');
  test.after(() => dev.stop());
  const board = await newcomer(test);
  const mesh = await board.context.newPage();
  await mesh.goto(`${urls[0]}/mesh`);
  await isKept(mesh);
  await board.show(urls[0], 'demo');
  await isKept(board.page);
  for (const [i, id] of ['ws1', 'ws2'].entries()) {
    await button(board.page, `Kill ${id}`).click();
    await button(board.page, `Start ${id}`).waitFor();
    await board.reload();
    await board.draw('r', [400 + 150 * i, 300], [500 + 150 * i, 400]);
    await board.holds(i + 1);
    if (id === 'ws1') await board.saved(); // one node alone acknowledges nothing
  }
  // A reload would not bring a font of the dead node, so the page does not ask for one.
  await Promise.all([
    board.page.waitForEvent('requestfailed', (request) => request.url().endsWith('/healthz')),
    board.page.evaluate(() => document.fonts.add(new FontFace('late', 'url(late.woff2)')).load('9px late').catch(() => {})),
  ]);
  await mesh.reload();
  await mesh.locator('#nodes').getByText('ws3').first().waitFor();
  await mesh.close();
  assert.equal(await board.page.getByText('cannot be loaded').count(), 0);

  await board.page.setViewportSize({ width: 640, height: 800 }); // half of a laptop's screen
  await button(board.page, 'Kill ws3').dblclick();
  await button(board.page, 'Start ws3').waitFor();
  await board.page.reload();
  for (const id of ['ws2', 'ws3']) await button(board.page, `Start ${id}`).click();
  await board.live();
  await board.saved();
  await board.show(urls[1], 'demo');
  await board.holds(2);
  assert.deepEqual(board.errors, []);
});

it("the README's app finds another node after a reload", async (test) => {
  const three = await startWithSignIn({ nodes: 3, anonymous: '{dots: write}' });
  test.after(() => three.stop());
  const [ws1, ws2] = three.nodes;
  const [, app] = /^```html\n(.*?)^```/ms.exec(await readFile(join(projectRoot, 'README.md'), 'utf8'));
  const file = join(three.folder, 'dots.html');
  // The page cannot start without the library, so that comes from a node that stays.
  await writeFile(file, app.replace(/http:[^']+(?=\/inkmesh.js)/, ws1.http).replace('http://127.0.0.1:8082', ws2.http));
  const window = await newcomer(test);
  await window.page.goto(pathToFileURL(file).href);
  await window.page.waitForFunction(() => localStorage.length > 0);
  await ws2.kill();
  await window.page.reload();
  await window.page.waitForFunction(() => globalThis.onkeydown);
  await window.drag([100, 100], [110, 110]);
  await until('the dot is stored', async () => (await ws1.history('dots')).strokes.length > 0);
});

for (const [fault, fail] of [['is dead', (home) => home.kill()], ['hangs', (home) => home.pause()]]) {
  it(`with sign-in, every page works from the cache while its node ${fault}`, async (test) => {
    const three = await startWithSignIn({ nodes: 3 });
    const [home] = three.nodes;
    test.after(() => home.kill().then(() => three.stop()));
    const { link, prefix } = await invite(three, 'Ann');
    const { page: tab, errors } = await newcomer(test);
    await tab.goto(`${home.http}/boards${new URL(link).hash}`);
    await tab.waitForFunction(() => localStorage.getItem('inkmesh.session'));
    const pages = [`?board=${prefix}a`, `pad?board=${prefix}b`, `text?room=${prefix}c`, `encrypted?board=${prefix}d#key=${await newKey()}`];
    for (const address of pages) {
      await tab.goto(`${home.http}/${address}`);
      await isKept(tab);
    }
    await fail(home);
    const renewedAt = () => tab.evaluate(() => JSON.parse(localStorage.getItem('inkmesh.session')).renewedAt);
    await tab.evaluate(() => localStorage.setItem('inkmesh.session', JSON.stringify({ ...JSON.parse(localStorage.getItem('inkmesh.session')), renewedAt: 0 })));
    await tab.goto(`${home.http}/boards`);
    await until('the token is renewed', async () => await renewedAt() > 0);
    for (const [i, address] of pages.entries()) {
      await tab.goto(`${home.http}/${address}`);
      await saved(tab);
      await rename(tab, `Title ${i}`);
      await saved(tab);
    }
    await tab.goto(`${home.http}/boards`);
    const phone = (await newcomer(test)).page;
    await phone.goto(`${three.nodes[1].http}/boards${new URL(link).hash}`);
    await until('her list has reached another browser', async () => {
      await phone.evaluate(() => dispatchEvent(new Event('focus')));
      return (await titles(phone)).includes('Title 2');
    }, undefined, 500);
    assert.deepEqual(errors, []);
  });
}

it("a closed tab's work reaches its own cluster, and not another one at a remembered address", async (test) => {
  const ours = await startWithSignIn({ nodes: 3, anonymous: '{"drawing_*": write}' });
  test.after(() => ours.stop());
  const { context, page: first } = await newcomer(test);
  const address = `${ours.nodes[0].http}/pad?board=plan`;
  await first.goto(address);
  await saved(first);
  await isKept(first);
  await Promise.all(ours.nodes.map((one) => one.kill()));
  await scribble(first);
  await padState(first, 'the stroke is kept', (state) => state.waiting === 1 && !state.unkept);
  await first.close();

  const { dev, urls: [theirs] } = await startDev(ours.folder, 'theirs', { nodes: 1, port: Number(new URL(ours.nodes[1].http).port) });
  test.after(() => dev.stop());
  const tab = await context.newPage();
  const asked = new Set();
  tab.on('websocket', (socket) => socket.url().includes(new URL(theirs).host) && asked.add(socket.url()));
  tab.on('request', (request) => request.url().startsWith(theirs) && asked.add(request.url()));
  await tab.goto(address);
  await until('the page has asked, and keeps trying', async () => asked.size > 0 && (await tab.evaluate(() => globalThis.inkmesh?.board.state().failures)) > 3);
  assert.deepEqual([...asked], [`${theirs}/status`]);
  await dev.stop();

  for (const one of ours.nodes.slice(1)) one.start();
  await until('the stroke is stored', async () => (await ours.nodes[2].history('drawing_plan')).strokes.length === 1);
});
