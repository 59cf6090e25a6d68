// What the browser keeps of a drawing when it closes the database in the middle of a session. No node answers.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { Fixture, deadAddress, when } from './fixture.mjs';

const fixture = new Fixture();
const urls = [`ws://${await deadAddress()}/ws`];
let page;

before(() => fixture.start());
after(() => fixture.stop());
afterEach(() => page.context().close());
beforeEach(async () => {
  const context = await fixture.newContext();
  await context.addInitScript(() => {
    window.databases = [];
    const { open } = IDBFactory.prototype;
    IDBFactory.prototype.open = function (...values) {
      const request = open.apply(this, values);
      request.addEventListener('success', () => window.databases.push(request.result));
      return request;
    };
  });
  page = await fixture.openEmpty({ context });
  await openDrawing();
});

async function openDrawing() {
  await page.evaluate(
    async (options) => {
      const { open } = await import('/inkmesh.js');
      window.drawing = await open('drawing_a', options);
      window.failures = [];
      window.drawing.client.on('storage_failed', ({ name }) => window.failures.push(name));
    },
    { urls },
  );
}

const draw = (data) => page.evaluate((stroke) => void drawing.draw(stroke), data);
const keeps = (count) => when(page, (most) => drawing.client.state.unkept === most, count);

async function afterReload() {
  await page.reload();
  await openDrawing();
  return page.evaluate(() => drawing.waiting.map(({ data }) => data));
}

test('the database is closed: later strokes are there after a reload', async () => {
  await draw('before');
  await keeps(0);
  await page.evaluate(() => databases.forEach((database) => database.close()));
  await draw('after');
  await keeps(0);
  assert.deepEqual(await page.evaluate(() => failures), []);
  assert.deepEqual(await afterReload(), ['before', 'after']);
});

test("the site's data is cleared: what waits is written again", async () => {
  await draw('before');
  await keeps(0);
  const session = await page.context().newCDPSession(page);
  // The library hears of it first, and counts the stroke as not kept from then on.
  await page.evaluate(() => databases.at(-1).addEventListener('close', () => (window.isClosed = true)));
  await session.send('Storage.clearDataForOrigin', { origin: new URL(page.url()).origin, storageTypes: 'indexeddb' });
  await when(page, () => window.isClosed);
  await keeps(0);
  assert.deepEqual(await afterReload(), ['before']);
});

test('another page deletes the database, and is not blocked', async () => {
  await draw('before');
  await keeps(0);
  await page.evaluate(
    () => new Promise((resolve) => (indexedDB.deleteDatabase('inkmesh').onsuccess = () => resolve())),
  );
  await keeps(0);
  assert.deepEqual(await afterReload(), ['before']);
});

test('the database cannot be opened again: an event and the state say so', async () => {
  await page.evaluate(() => {
    databases.forEach((database) => database.close());
    IDBFactory.prototype.open = () => {
      throw new DOMException('no', 'UnknownError');
    };
  });
  await draw('one');
  await draw('two');
  await when(page, () => failures.length > 0);
  assert.deepEqual(await page.evaluate(() => [failures[0], drawing.client.state.unkept]), ['UnknownError', 2]);
});

test('the space is used up: the state says so, until there is space again', async () => {
  await page.evaluate(() => {
    const { put } = IDBObjectStore.prototype;
    window.isFull = true;
    IDBObjectStore.prototype.put = function (...values) {
      if (window.isFull) throw new DOMException('no space', 'QuotaExceededError');
      return put.apply(this, values);
    };
  });
  await draw('large');
  await when(page, () => failures.includes('QuotaExceededError'));
  assert.equal(await page.evaluate(() => drawing.client.state.unkept), 1);
  await page.evaluate(() => (window.isFull = false));
  await keeps(0);
  assert.deepEqual(await afterReload(), ['large']);
});
