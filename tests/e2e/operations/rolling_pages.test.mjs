// While a cluster is upgraded, a load balancer sends the requests of one page to nodes of two releases. Each page opens, whichever node
// answers which request.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { BoardWindow } from '../support/board.mjs';
import { Window, launch, watch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { PATIENCE_MS, until } from '../support/process.mjs';
import { inkmeshReleased as released } from '../../compat/released.mjs';
import { Splitter } from '../support/splitter.mjs';

const isPage = ({ path }) => ['/', '/pad', '/mesh', '/encrypted'].includes(path);

/**
 * Stands in front of a node, and gives each script and style of its pages a name that the other release does not have. Those that are
 * the same in both releases would hide a bug.
 */
class Renamer extends Splitter {
  async forward(request, response) {
    const own = `assets/${this.choose().id}/`;
    request.url = request.url.replace(own, 'assets/');
    const { pathname: path, searchParams } = new URL(request.url, this.http);
    if (request.method !== 'GET' || !isPage({ path }) || searchParams.has('whole')) return super.forward(request, response);
    const { status, headers, text } = await httpGet(`${this.choose().http}${request.url}`, PATIENCE_MS);
    response.writeHead(status, { 'content-type': headers.get('content-type') });
    return response.end(text.replace(/(href|src)="assets\//g, `$1="${own}`));
  }
}

let cluster;
let older;
let newer;
let today;
let gone;
let browser;

before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  [, today] = cluster.nodes;
  cluster.nodes[0].program = released;
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  older = await Renamer.listen(() => cluster.nodes[0]);
  newer = await Renamer.listen(() => today);
  gone = await Splitter.listen(() => today);
  gone.forward = (_, response) => response.writeHead(404, { 'cache-control': 'no-store' }).end();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await older?.close();
  await newer?.close();
  await gone?.close();
  await cluster?.stop();
});

const speaksGerman = (window) => until('German texts', () => window.page.evaluate(() => /verbunden|gespeichert/.test(document.querySelector('.mark')?.textContent)));

/** Who answers a request. In each case the page must be loaded again as one file. */
const WAYS = {
  'the page comes from the new node, everything else from the old one': (request) => (isPage(request) ? newer : older),
  'the page comes from the old node, everything else from the new one': (request) => (isPage(request) ? older : newer),
  'only the first answer comes from the new node': ({ number }) => (number === 0 ? newer : older),
  'only the first answer comes from the old node': ({ number }) => (number === 0 ? older : newer),
  'the nodes take turns': ({ number }) => [newer, older][number % 2],
  'the old node has no styles for the new page': ({ path }) => (path.endsWith('.css') ? older : newer),
};

for (const [name, choose] of Object.entries(WAYS)) {
  test(`the board opens in the person's language when ${name}`, async (context) => {
    const splitter = await Splitter.listen(choose);
    context.after(() => splitter.close());
    const window = await BoardWindow.open(browser, splitter.http, 'split', { query: '&stay=1#token=', locale: 'de-DE', wait: false });
    await until('the page is loaded as a whole', () => window.page.evaluate(() => !document.querySelector('script[src]')));
    await window.live();
    await speaksGerman(window);
    assert.ok(splitter.requests.some(({ url }) => url.includes('whole=1')));
    assert.ok(!window.page.url().includes('whole'), `the address that people share has no trace of that: ${window.page.url()}`);
    assert.deepEqual([window.errors, window.elsewhere], [[], []]);
    await window.close();
  });
}

test('the pad, an encrypted board and the cluster page open when the page and its scripts come from different nodes', async (context) => {
  for (const [pages, others] of [[newer, older], [older, newer]]) {
    const splitter = await Splitter.listen((request) => (isPage(request) ? pages : others));
    context.after(() => splitter.close());
    const pad = await Window.open(browser, splitter.http, 'split', { query: '&stay=1' });
    assert.deepEqual([pad.errors, pad.elsewhere], [[], []]);
    await pad.close();
    const board = await BoardWindow.create(browser);
    await board.visit(`${splitter.http}/encrypted?stay=1#new=empty`);
    await board.draw('r', [400, 300], [500, 400]);
    await board.saved();
    const { strokes } = await today.history(`drawing_u::${new URL(board.page.url()).searchParams.get('board')}`);
    assert.deepEqual([strokes.map(({ data }) => Object.keys(data)), board.elsewhere], [[['sealed']], []]);
    await board.close();
    const mesh = await browser.newPage();
    const { errors } = watch(mesh);
    await mesh.goto(`${splitter.http}/mesh`);
    await mesh.waitForSelector('#cluster:not([hidden]) #nodes li');
    assert.deepEqual(errors, []);
    await mesh.close();
  }
});

test('files are the same without compression, and no cache keeps the answer that one is missing', async () => {
  const path = /assets\/main-\w+\.js/.exec((await httpGet(`${today.http}/`)).text)[0];
  const [packed, plain] = await Promise.all(['gzip', 'identity'].map(async (encoding) => {
    const answer = await fetch(`${today.http}/${path}`, { headers: { 'accept-encoding': encoding } });
    assert.equal(answer.headers.get('content-encoding'), encoding === 'gzip' ? 'gzip' : null);
    return answer.text();
  }));
  assert.equal(plain, packed);
  const missing = await httpGet(`${today.http}/assets/main-00000000.js`);
  assert.deepEqual([missing.status, missing.headers.get('cache-control')], [404, 'no-store']);
});

// The German texts are parts that the page loads later.
test('a page asks several times for a part, and offers to load again when no node has it any more', async (context) => {
  let missing = Infinity; // so many further requests fail
  const splitter = await Splitter.listen(({ path }) => (/\/de-DE/.test(path) && missing-- > 0 ? gone : today));
  context.after(() => splitter.close());
  const window = await BoardWindow.open(browser, splitter.http, 'later', { query: '&stay=1', locale: 'de-DE', wait: false });
  await window.page.waitForSelector('.notice button');
  await window.live();

  missing = 3;
  await Promise.all([window.page.waitForEvent('load'), window.page.click('.notice button')]);
  await speaksGerman(window);
  assert.ok(missing < 0);
  assert.equal(await window.page.locator('.notice').count(), 0);
  await window.close();
});

// Some browsers never request an address again after its import has failed. Here that holds in every browser.
test('each script that a page loads later arrives although its first address keeps failing', async (context) => {
  const pages = await Promise.all(['/', '/pad'].map(async (path) => (await httpGet(today.http + path)).text));
  const atOnce = pages.join().replace(/<link rel="later"[^>]*>/g, '');
  const isLater = (path) => /^\/assets\/.*\.js$/.test(path) && !atOnce.includes(path.slice(1));
  const splitter = await Splitter.listen(({ path, query }) => (isLater(path) && !query ? gone : today));
  context.after(() => splitter.close());
  const board = await BoardWindow.open(browser, splitter.http, 'retried', { query: '&stay=1', locale: 'de-DE' });
  await speaksGerman(board);
  await until('the file dialogs', () => splitter.requests.some(({ url, status }) => url.includes('/file-save-') && status === 200));
  assert.equal(await board.page.locator('.notice').count(), 0);
  await board.close();

  const pad = await Window.open(browser, splitter.http, 'retried', { query: '&stay=1' });
  await pad.page.getByRole('button', { name: 'History' }).click();
  await pad.page.getByRole('dialog').waitFor();
  assert.deepEqual([board.errors, pad.errors], [[], []]);
  await pad.close();
});
