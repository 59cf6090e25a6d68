// What a browser keeps for times without a network, behind a proxy that removes ETags and may ask people to log in.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { launch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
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
  await page.evaluate(async () => (await caches.open(`inkmesh ${location.origin}/`)).put('boards?door=1', new Response('kept by release 0.4.0')));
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
