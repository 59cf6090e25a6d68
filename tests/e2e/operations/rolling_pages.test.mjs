// While a cluster is upgraded, a load balancer sends the requests of one page to nodes of two releases. Each page opens, whichever node
// answers which request.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { BoardWindow } from '../support/board.mjs';
import { Window, launch, watch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { inkmeshReleased as released, withoutReleased as skip } from '../../compat/released.mjs';
import { Splitter } from '../support/splitter.mjs';

const isPage = ({ path }) => ['/', '/pad', '/mesh'].includes(path);
const REFERENCE = /(?:["'(]|\.\/)((?:assets\/)?(?:fonts\/)?[\w./-]+-?[\w-]*\.(?:js|css|woff2|svg))/g;

let cluster;
let older;
let newer;
let browser;

before(async () => {
  if (skip) return;
  cluster = await Cluster.create({ nodes: 2 });
  [older, newer] = cluster.nodes;
  older.program = released;
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const WAYS = {
  'the page comes from the new node, everything else from the old one': (request) => (isPage(request) ? newer : older),
  'the page comes from the old node, everything else from the new one': (request) => (isPage(request) ? older : newer),
  'only the first answer comes from the new node': ({ number }) => (number === 0 ? newer : older),
  'only the first answer comes from the old node': ({ number }) => (number === 0 ? older : newer),
  'the nodes take turns': ({ number }) => [newer, older][number % 2],
  'the old node has no styles for the new page': ({ path }) => (path.endsWith('.css') ? older : newer),
};

for (const [name, choose] of Object.entries(WAYS)) {
  test(`the board opens in the person's language when ${name}`, { skip }, async (context) => {
    const splitter = await Splitter.listen(choose);
    context.after(() => splitter.close());
    const window = await BoardWindow.open(browser, splitter.http, 'split', { query: '&stay=1', locale: 'de-DE' });
    await window.draw('r', [300, 300], [400, 400]);
    await window.saved();
    await until('German texts', () => window.page.evaluate(() => /auf \d Knoten gespeichert/.test(document.body.textContent)));
    assert.deepEqual([window.errors, window.elsewhere], [[], []]);
    await window.close();
  });
}

test('the pad and the cluster page open when the page and its scripts come from different nodes', { skip }, async (context) => {
  for (const [pages, others] of [[newer, older], [older, newer]]) {
    const splitter = await Splitter.listen((request) => (isPage(request) ? pages : others));
    context.after(() => splitter.close());
    const pad = await Window.open(browser, splitter.http, 'split', { query: '&stay=1' });
    assert.deepEqual([pad.errors, pad.elsewhere], [[], []]);
    await pad.close();
    const mesh = await browser.newPage();
    const { errors } = watch(mesh);
    await mesh.goto(`${splitter.http}/mesh`);
    await mesh.waitForSelector('#cluster:not([hidden]) #nodes li');
    assert.deepEqual(errors, []);
    await mesh.close();
  }
});

test('the address that people share has no trace of that', { skip }, async (context) => {
  const splitter = await Splitter.listen((request) => (isPage(request) ? newer : older));
  context.after(() => splitter.close());
  const window = await BoardWindow.open(browser, splitter.http, 'split', { query: '&stay=1#token=' });
  assert.ok(splitter.requests.some(({ url }) => url.includes('whole=1')), 'the page was loaded as a whole');
  assert.ok(!window.page.url().includes('whole'), window.page.url());
  await window.close();
});

test('a new node has each file of the pages of the release before, with the same content', { skip }, async () => {
  const waiting = ['', 'pad', 'mesh'];
  const seen = new Set(waiting);
  for (const file of waiting) {
    const [before, now] = await Promise.all([older, newer].map((node) => fetch(`${node.http}/${file}`)));
    const text = await before.text();
    if (file.startsWith('assets/')) {
      assert.equal(now.status, 200, file);
      assert.equal(await now.text(), text, file);
      assert.match(now.headers.get('cache-control'), /immutable/, file);
    }
    for (const [, name] of text.matchAll(REFERENCE)) {
      const path = name.startsWith('assets/') ? name : `assets/${name.replace(/^\.?\//, '')}`;
      if (seen.has(path)) continue;
      seen.add(path);
      if ((await fetch(`${older.http}/${path}`, { method: 'HEAD' })).status === 200) waiting.push(path);
    }
  }
  assert.ok(waiting.length > 100, `${waiting.length} files`);
});

test('files are the same without compression, and no cache keeps the answer that one is missing', { skip }, async () => {
  const path = /assets\/main-\w+\.js/.exec((await httpGet(`${older.http}/`)).text)[0];
  const [packed, plain] = await Promise.all(['gzip', 'identity'].map(async (encoding) => {
    const answer = await fetch(`${newer.http}/${path}`, { headers: { 'accept-encoding': encoding } });
    assert.equal(answer.headers.get('content-encoding'), encoding === 'gzip' ? 'gzip' : null);
    return answer.text();
  }));
  assert.equal(plain, packed);
  const missing = await httpGet(`${newer.http}/assets/main-00000000.js`);
  assert.deepEqual([missing.status, missing.headers.get('cache-control')], [404, 'no-store']);
});

/** Opens a board for a person who speaks German. The texts are parts that the page loads later. `isMissing`: of the n-th request. */
async function openInGerman(context, isMissing) {
  let parts = 0;
  const splitter = await Splitter.listen(({ path }) =>
    (/\/de-DE/.test(path) && isMissing(parts++) ? { port: 1 } : newer)); // nothing listens there
  context.after(() => splitter.close());
  const window = await BoardWindow.open(browser, splitter.http, 'later', { query: '&stay=1', locale: 'de-DE', wait: false });
  await window.page.waitForFunction(() => globalThis.inkmesh?.excalidraw);
  await window.live();
  return window;
}

test('a page asks several times for a part that it loads later', { skip }, async (context) => {
  const window = await openInGerman(context, (number) => number < 3);
  await until('German texts', () => window.page.evaluate(() => document.body.textContent.includes('verbunden')));
  assert.equal(await window.page.locator('.notice').count(), 0);
  await window.close();
});

test('a page says that it must be loaded again when no node has one of its parts any more', { skip }, async (context) => {
  let isGone = true;
  const window = await openInGerman(context, () => isGone);
  await window.page.waitForSelector('.notice button');
  isGone = false;
  await window.page.click('.notice button');
  await until('German texts', () => window.page.evaluate(() => document.body.textContent.includes('verbunden')));
  await window.close();
});
