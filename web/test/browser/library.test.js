// open() in an empty page, with real nodes: what the browser keeps, and what the network does. INKMESH_BIN is the program of the nodes.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { build } from 'esbuild';
import { Cluster } from '../../../tests/e2e/support/cluster.mjs';
import { launch } from './fixture.mjs';

const PAGE = 'http://localhost/'; // an address at which Web Locks exist. No server is behind it
let cluster;
let browser;
let library;
let context;

before(
  async () => {
    const options = { entryPoints: [new URL('../../client/inkmesh.js', import.meta.url).pathname], format: 'esm' };
    library = (await build({ ...options, bundle: true, write: false })).outputFiles[0].text;
    cluster = await Cluster.start({ nodes: 2 });
    browser = await launch();
  },
  { timeout: 120_000 },
);
after(async () => {
  await browser?.close();
  await cluster?.stop();
});
beforeEach(async () => (context = await newContext()));
afterEach(() => context.close());

async function newContext() {
  const fresh = await browser.newContext();
  await fresh.route(`${PAGE}**`, (route) =>
    route.request().url() === PAGE
      ? route.fulfill({ contentType: 'text/html', body: '<!doctype html>' })
      : route.fulfill({ contentType: 'text/javascript', body: library }),
  );
  return fresh;
}

/** Opens a drawing in a new tab, or again after a reload. `received` counts the strokes that nodes have sent. */
async function open(channel, options = {}, page) {
  const tab = page ?? (await context.newPage());
  if (!page) await tab.goto(PAGE);
  await tab.evaluate(
    async ([name, settings]) => {
      const { open: openDrawing } = await import('/inkmesh.js');
      window.received = 0;
      window.changes = 0;
      const { token } = settings;
      window.drawing = await openDrawing(name, { ...settings, ...(token ? { token: () => token } : {}) });
      window.drawing.subscription.on('strokes', (strokes) => (window.received += strokes.length));
      window.drawing.on('changed', () => ++window.changes);
    },
    [channel, { urls: cluster.urls, ...options }],
  );
  return tab;
}

/** Hides a page and waits until the browser has its copy of the drawing. What a page writes at its very end may be lost. */
const hide = (page) =>
  page.evaluate(async () => {
    drawing.client.emit('hidden');
    const finished = (request) =>
      new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
    const opened = indexedDB.open('inkmesh');
    await finished(opened);
    await finished(opened.result.transaction('copies').objectStore('copies').count()); // it waits for changes of the copies
    opened.result.close();
  });

async function reload(page, channel, options) {
  await page.reload();
  return open(channel, options, page);
}

const shows = (page) => page.evaluate(() => [...drawing.strokes, ...drawing.waiting].map(({ data }) => data));
const received = (page) => page.evaluate(() => received);
/** Waits until nodes have sent everything and confirmed all changes. */
const allStored = (page) =>
  page.waitForFunction(
    () => drawing.subscription.state === 'live' && !drawing.client.state.waiting && !drawing.waiting.length,
  );

async function fresh(channel) {
  const other = await newContext();
  const page = await other.newPage();
  await page.goto(PAGE);
  await open(channel, {}, page);
  await allStored(page);
  const strokes = await shows(page);
  await other.close();
  return strokes;
}

test('a reload asks only for what is new, and removed strokes do not come back', async () => {
  const page = await open('drawing_reload');
  await page.evaluate(() => {
    drawing.draw('a', 'b', 'c', 'd');
    drawing.erase([drawing.waiting[1]]);
  });
  await allStored(page);
  await page.evaluate(() => drawing.erase([drawing.strokes[0]]));
  await allStored(page);
  assert.deepEqual(await shows(page), ['c', 'd']);
  await hide(page);
  await reload(page, 'drawing_reload');
  assert.deepEqual(await shows(page), ['c', 'd'], 'at once');
  await allStored(page);
  assert.deepEqual([await shows(page), await received(page)], [['c', 'd'], 0]);
  await page.waitForFunction(() => changes > 0); // the application paints
  await page.evaluate(() => drawing.draw('e'));
  await allStored(page);
  assert.equal(await received(page), 1);
  assert.deepEqual(await fresh('drawing_reload'), ['c', 'd', 'e']);
});

test('without any node, a drawing opens, is changed, and merges later', async () => {
  const page = await open('drawing_offline');
  await page.evaluate(() => drawing.draw(1, 2, 3));
  await allStored(page);
  for (const node of cluster.nodes) await node.kill();
  await page.evaluate(() => {
    drawing.erase([drawing.strokes[0]]);
    drawing.draw(4);
  });
  for (let i = 0; i < 2; ++i) {
    await reload(page, 'drawing_offline');
    assert.deepEqual(await shows(page), [2, 3, 4]);
  }
  for (const node of cluster.nodes) node.start();
  await allStored(page);
  assert.deepEqual(await shows(page), [2, 3, 4]);
  assert.deepEqual(await fresh('drawing_offline'), [2, 3, 4]);
});

test('two tabs of a drawing share the copy; an old tab does no harm', async () => {
  const one = await open('drawing_tabs');
  const two = await open('drawing_tabs');
  await one.evaluate(() => drawing.draw('one'));
  await two.evaluate(() => drawing.draw('two'));
  for (const page of [one, two]) await page.waitForFunction(() => drawing.strokes.length === 2);
  await two.evaluate(() => drawing.client.close()); // it saves its copy
  await one.evaluate(() => drawing.erase([drawing.strokes.find(({ data }) => data === 'two')]));
  await allStored(one);
  await one.close({ runBeforeUnload: false });
  await reload(two, 'drawing_tabs');
  await allStored(two);
  assert.deepEqual(await shows(two), ['one']);
});

test('the copy of a deleted drawing goes, also if it was deleted meanwhile', async () => {
  const page = await open('drawing_deleted');
  await page.evaluate(() => drawing.draw('secret'));
  await allStored(page);
  await page.evaluate(() => drawing.client.close());
  await fetch(`${cluster.nodes[0].http}/channels/drawing_deleted`, { method: 'DELETE' });
  await reload(page, 'drawing_deleted');
  await page.waitForFunction(() => drawing.subscription.state === 'deleted');
  assert.deepEqual(await shows(page), []);
  for (const node of cluster.nodes) await node.kill();
  await reload(page, 'drawing_deleted');
  assert.deepEqual(await shows(page), []);
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
});

test('each user has copies of their own; with a token and no user there is none', async () => {
  const drawn = { ann: ['ann'], undefined: [] };
  for (const user of ['ann', undefined]) {
    const options = { user, token: 'any' }; // these nodes want no token
    const page = await open('drawing_users', options);
    await page.evaluate((name) => drawing.draw(name), String(user));
    await allStored(page);
    await hide(page);
    await page.close();
    const offline = { ...options, urls: ['ws://127.0.0.1:9/ws'] };
    const again = await open('drawing_users', offline);
    assert.deepEqual((await shows(again)).slice(0, 1), drawn[user]);
    await again.close();
  }
  const bob = await open('drawing_users', { user: 'bob', token: 'any', urls: ['ws://127.0.0.1:9/ws'] });
  assert.deepEqual(await shows(bob), []);
});

test('of many drawings the browser keeps the last 20', async () => {
  // The page keeps a copy of its own drawing, at some time.
  const page = await open('drawing_of_the_page');
  const shown = await page.evaluate(async (urls) => {
    const { open: openDrawing } = await import('/inkmesh.js');
    const visit = async (i, nodes) => {
      const one = await openDrawing(`drawing_kept${i}`, { urls: nodes });
      const strokes = one.strokes.length;
      if (nodes === urls) {
        one.draw(i);
        await one.once('arrived');
      }
      one.client.close();
      return strokes;
    };
    for (let i = 0; i < 25; ++i) await visit(i, urls);
    const offline = ['ws://127.0.0.1:9/ws'];
    return [await visit(0, offline), await visit(24, offline)];
  }, cluster.urls);
  assert.deepEqual(shown, [0, 1]);
});

test('a database that is missing, dies or is full costs the copy, not the drawing', async () => {
  const breaks = {
    missing: () => (IDBFactory.prototype.open = () => { throw new DOMException('no', 'SecurityError'); }), // prettier-ignore
    silent: () => (IDBFactory.prototype.open = () => new EventTarget()),
    dies: () => setTimeout(() => (IDBDatabase.prototype.transaction = () => { throw new DOMException('gone', 'InvalidStateError'); }), 500), // prettier-ignore
    full: () => (IDBObjectStore.prototype.put = () => { throw new DOMException('full', 'QuotaExceededError'); }), // prettier-ignore
  };
  for (const [name, damage] of Object.entries(breaks)) {
    const page = await context.newPage();
    await page.addInitScript(damage);
    await page.goto(PAGE);
    await open(`drawing_${name}`, {}, page);
    await page.waitForTimeout(600);
    await page.evaluate(() => drawing.draw('kept'));
    await allStored(page);
    await page.evaluate(() => drawing.client.close());
    assert.deepEqual(await fresh(`drawing_${name}`), ['kept'], name);
    await page.close();
  }
});

test('a page that is shown again checks its connection, and one whose network is back connects at once', async () => {
  const page = await open('drawing_wake');
  await allStored(page);
  await context.setOffline(true);
  for (const node of cluster.nodes) await node.kill();
  const offline = page.evaluate(() => drawing.client.once('offline'));
  assert.equal(await offline, true);
  const back = page.evaluate(() => drawing.client.once('offline'));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await context.setOffline(false); // the event `online`
  assert.equal(await back, false);
  await allStored(page);
  const pinged = page.evaluate(() => {
    const { send } = WebSocket.prototype;
    return new Promise((resolve) => {
      WebSocket.prototype.send = function (text) {
        send.call(this, text);
        if (text.includes('ping')) resolve(performance.now() - shown);
      };
      const shown = performance.now();
      document.dispatchEvent(new Event('visibilitychange'));
    });
  });
  assert.ok((await pinged) < 100);
});

test('what was drawn without a network is sent later, also if the page shows another drawing then', async () => {
  const page = await open('drawing_left');
  await allStored(page);
  for (const node of cluster.nodes) await node.kill();
  await page.evaluate(() => drawing.draw('on a train'));
  await page.evaluate(() => drawing.client.close());
  await open('drawing_next', {}, page);
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await allStored(page);
  assert.deepEqual(await fresh('drawing_left'), ['on a train']);
});

test('a closed client connects again; others see the name and colour of a person, and when they change', async () => {
  const ann = await open('drawing_people', { presence: true, name: 'Ann', color: '#e5383b' });
  const bob = await open('drawing_people', { presence: true });
  const sees = (name, color) =>
    bob.waitForFunction(
      (wanted) => drawing.subscription.present.some((person) => `${person.name} ${person.color}` === wanted),
      `${name} ${color}`,
    );
  await sees('Ann', '#e5383b');
  await ann.evaluate(() => drawing.client.rename({ name: 'Anne', color: '#00aa55' }));
  await sees('Anne', '#00aa55');
  await ann.evaluate(() => drawing.client.close());
  await bob.waitForFunction(() => drawing.subscription.total === 1);
  await ann.evaluate(() => drawing.draw('while closed'));
  await ann.evaluate(() => drawing.client.connect());
  await bob.waitForFunction(() => drawing.strokes.length === 1);
  await sees('Anne', '#00aa55');
});
