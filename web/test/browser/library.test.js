// open() in an empty page, with a real node: what the browser keeps, and what the network does. INKMESH_BIN is the program of the node.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import WebSocket from 'ws';
import { Cluster } from '../../../tests/e2e/support/cluster.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { Editor, InkmeshClient } from '../../packages/client/inkmesh.js';
import { Fixture, deadAddress, storedPublishes, when } from './fixture.mjs';

const fixture = new Fixture(); // serves the page and the library, also while the node is down
const OFFLINE = [`ws://${await deadAddress()}/ws`];
let cluster;
let context;

before(async () => {
  await fixture.start();
  cluster = await Cluster.start({ nodes: 1 });
});
after(async () => {
  await fixture.stop();
  await cluster?.stop();
});
beforeEach(async () => (context = await fixture.newContext()));
afterEach(() => context.close());

async function startNode() {
  cluster.nodes[0].start();
  await cluster.ready();
}

/** Opens a drawing in a new tab, or again after a reload. `received` counts the strokes that nodes have sent. */
async function open(channel, options = {}, page) {
  const tab = page ?? (await fixture.openEmpty({ context }));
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
async function hide(page) {
  await page.evaluate(() => drawing.client.emit('hidden'));
  await storedPublishes(page);
}

async function reload(page, channel, options) {
  await page.reload();
  return open(channel, options, page);
}

const shows = (page) => page.evaluate(() => [...drawing.strokes, ...drawing.waiting].map(({ data }) => data));
const received = (page) => page.evaluate(() => received);
/** Waits until nodes have sent everything and confirmed all changes. */
const allStored = (page) =>
  when(page, () => drawing.subscription.state === 'live' && !drawing.client.state.waiting && !drawing.waiting.length);

/** What a client without a storage gets. */
async function fresh(channel) {
  const client = new InkmeshClient({ urls: cluster.urls, WebSocket });
  const editor = new Editor(client, channel);
  await editor.subscription.once('live');
  client.close();
  return editor.strokes.map(({ data }) => data);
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
  await when(page, () => changes > 0); // the application paints
  await page.evaluate(() => drawing.draw('e'));
  await allStored(page);
  assert.equal(await received(page), 1);
  assert.deepEqual(await fresh('drawing_reload'), ['c', 'd', 'e']);
});

test('without any node, a drawing opens, is changed, and merges later', async () => {
  const page = await open('drawing_offline');
  await page.evaluate(() => drawing.draw(1, 2, 3));
  await allStored(page);
  await cluster.nodes[0].kill();
  await page.evaluate(() => {
    drawing.erase([drawing.strokes[0]]);
    drawing.draw(4);
  });
  await when(page, () => drawing.subscription.state !== 'live' && drawing.client.state.unkept === 0);
  await storedPublishes(page);
  for (let i = 0; i < 2; ++i) {
    await reload(page, 'drawing_offline');
    assert.deepEqual(await shows(page), [2, 3, 4]);
  }
  await startNode();
  await allStored(page);
  assert.deepEqual(await shows(page), [2, 3, 4]);
  assert.deepEqual(await fresh('drawing_offline'), [2, 3, 4]);
});

test('two tabs of a drawing share the copy; an old tab does no harm', async () => {
  const one = await open('drawing_tabs');
  const two = await open('drawing_tabs');
  await one.evaluate(() => drawing.draw('one'));
  await two.evaluate(() => drawing.draw('two'));
  for (const page of [one, two]) await when(page, () => drawing.strokes.length === 2);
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
  await when(page, () => drawing.subscription.state === 'deleted');
  assert.deepEqual(await shows(page), []);
  await storedPublishes(page);
  await cluster.nodes[0].kill();
  await reload(page, 'drawing_deleted');
  assert.deepEqual(await shows(page), []);
  await startNode();
});

test('each user has copies of their own; with a token and no user there is none', async () => {
  const drawn = { ann: ['ann'], undefined: [] };
  const page = await fixture.openEmpty({ context });
  for (const user of ['ann', undefined]) {
    const options = { user, token: 'any' }; // this node wants no token
    await reload(page, 'drawing_users', options);
    await page.evaluate((name) => drawing.draw(name), String(user));
    await allStored(page);
    await hide(page);
    await reload(page, 'drawing_users', { ...options, urls: OFFLINE });
    assert.deepEqual((await shows(page)).slice(0, 1), drawn[user]);
  }
  await reload(page, 'drawing_users', { user: 'bob', token: 'any', urls: OFFLINE });
  assert.deepEqual(await shows(page), []);
});

test('of many drawings the browser keeps the last 20', async () => {
  // The page keeps a copy of its own drawing, at some time.
  const page = await open('drawing_of_the_page');
  const shown = await page.evaluate(
    async ([urls, offline]) => {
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
      return [await visit(0, offline), await visit(24, offline)];
    },
    [cluster.urls, OFFLINE],
  );
  assert.deepEqual(shown, [0, 1]);
});

test('a database that is missing, dies or is full costs the copy, not the drawing', async () => {
  const breaks = {
    missing: () => (IDBFactory.prototype.open = () => { throw new DOMException('no', 'SecurityError'); }), // prettier-ignore
    silent: () => (IDBFactory.prototype.open = () => new EventTarget()),
    dies: () => (IDBDatabase.prototype.transaction = () => { throw new DOMException('gone', 'InvalidStateError'); }), // prettier-ignore
    full: () => (IDBObjectStore.prototype.put = () => { throw new DOMException('full', 'QuotaExceededError'); }), // prettier-ignore
  };
  const page = await fixture.openEmpty({ context });
  for (const [name, damage] of Object.entries(breaks)) {
    const apply = () => page.evaluate(`void (${damage})()`);
    await page.reload();
    if (name !== 'dies') await apply();
    await open(`drawing_${name}`, {}, page);
    if (name === 'dies') await apply();
    await page.evaluate(() => drawing.draw('kept'));
    await allStored(page);
    await page.evaluate(() => drawing.client.close());
    assert.deepEqual(await fresh(`drawing_${name}`), ['kept'], name);
  }
});

test('a page that is shown again checks its connection, and one whose network is back connects at once', async () => {
  const page = await open('drawing_wake');
  await allStored(page);
  await page.evaluate(() => void drawing.client.on('offline', (isOffline) => (window.isOffline = isOffline)));
  await context.setOffline(true);
  await cluster.nodes[0].kill();
  await when(page, () => window.isOffline);
  await startNode();
  await context.setOffline(false); // the event `online`
  await when(page, () => !window.isOffline);
  await allStored(page);
  // While a ping is on its way, the client sends no other.
  await until('the event itself sends a ping', () =>
    page.evaluate(() => {
      const { send } = window.WebSocket.prototype;
      let isPinged = false;
      window.WebSocket.prototype.send = function (text) {
        send.call(this, text);
        isPinged ||= text.includes('ping');
      };
      document.dispatchEvent(new Event('visibilitychange'));
      window.WebSocket.prototype.send = send;
      return isPinged;
    }),
  );
});

test('what was drawn without a network is sent later, also if the page shows another drawing then', async () => {
  const page = await open('drawing_left');
  await allStored(page);
  await cluster.nodes[0].kill();
  await page.evaluate(() => drawing.draw('on a train'));
  await page.evaluate(() => drawing.client.close());
  await open('drawing_next', {}, page);
  await startNode();
  await until('the node has the stroke', async () => (await fresh('drawing_left')).length > 0);
  await allStored(page);
  assert.deepEqual(await fresh('drawing_left'), ['on a train']);
});

test('a closed client connects again; others see the name and colour of a person, and when they change', async () => {
  const ann = await open('drawing_people', { presence: true, name: 'Ann', color: '#e5383b' });
  const bob = await open('drawing_people', { presence: true });
  const sees = (name, color) =>
    when(
      bob,
      (wanted) => drawing.subscription.present.some((person) => `${person.name} ${person.color}` === wanted),
      `${name} ${color}`,
    );
  await sees('Ann', '#e5383b');
  await ann.evaluate(() => drawing.client.rename({ name: 'Anne', color: '#00aa55' }));
  await sees('Anne', '#00aa55');
  await ann.evaluate(() => drawing.client.close());
  await when(bob, () => drawing.subscription.total === 1);
  await ann.evaluate(() => drawing.draw('while closed'));
  await ann.evaluate(() => drawing.client.connect());
  await when(bob, () => drawing.strokes.length === 1);
  await sees('Anne', '#00aa55');
});
