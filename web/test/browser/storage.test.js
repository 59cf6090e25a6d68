// Browsers whose storage is missing, slow, full or dies: people draw, and nothing is lost.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { keepToasts, stallDatabase } from '../../../tests/e2e/support/browser.mjs';
import { Fixture, allKept, deadAddress, draw, scribble, showsAll, state, when } from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start());
after(() => fixture.stop());

const LINE = [[300, 300], [400, 350], [500, 300]]; // prettier-ignore

/** Faults of the storage, as functions that run in the page before its own scripts. */
const FAULTS = {
  missing: () => {
    const refuse = () => {
      throw new DOMException('The operation is insecure.', 'SecurityError');
    };
    for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
      Object.defineProperty(window, name, { get: refuse });
  },
  'not opened': () => {
    IDBFactory.prototype.open = () => new EventTarget();
  },
  full: () => {
    const refuse = () => {
      throw new DOMException('The quota has been exceeded.', 'QuotaExceededError');
    };
    IDBObjectStore.prototype.put = refuse;
    Storage.prototype.setItem = refuse;
  },
  'not answering': () => {
    for (const name of ['onsuccess', 'onerror']) Object.defineProperty(IDBRequest.prototype, name, { set: () => {} });
  },
};

/** Faults in the middle of a session. */
const LATER = {
  'closed by the browser': () => {
    IDBDatabase.prototype.transaction = () => {
      throw new DOMException('The database connection is closing.', 'InvalidStateError');
    };
  },
  'not answering any more': () => {
    for (const name of ['oncomplete', 'onabort', 'onerror']) {
      Object.defineProperty(IDBTransaction.prototype, name, { set: () => {} });
    }
  },
};

// These mostly wait for the library to give up on the storage.
describe('with a faulty storage', { concurrency: 3 }, () => {
  for (const [fault, install] of Object.entries(FAULTS)) {
    test(`the storage is ${fault}`, async () => {
      const context = await fixture.newContext();
      await context.addInitScript(install);
      const board = fault.replaceAll(' ', '_');
      const page = await fixture.open(0, board, { context });
      await scribble(page, LINE);
      await showsAll(page, 1);
      await page.reload();
      await when(page, () => window.inkmesh?.board.state().strokes === 1);
      await scribble(page, LINE);
      await showsAll(page, 2);
      assert.deepEqual(page.faults, []);
      await context.close();
    });
  }

  for (const [fault, install] of Object.entries(LATER)) {
    test(`the storage is ${fault}: all strokes are sent`, async () => {
      const page = await fixture.open(0, fault.replaceAll(' ', '_'));
      await draw(page, LINE);
      await showsAll(page, 1);
      await page.evaluate(install);
      await page.evaluate((line) => {
        window.inkmesh.client.on('storage_failed', () => (window.hasFailed = true));
        // More than the 64 publishes that may be outstanding.
        for (let i = 0; i < 100; ++i) window.inkmesh.board.draw({}, line);
      }, LINE);
      await when(page, () => window.hasFailed);
      await showsAll(page, 101);
      assert.deepEqual((await state(page)).violations, []);
      await page.context().close();
    });
  }
});

/** Tries to close a page whose line no node has acknowledged. That must fail, and succeed after the acknowledgement. */
async function asksUntilSaved(page) {
  const asked = page.waitForEvent('dialog');
  await page.close({ runBeforeUnload: true });
  const dialog = await asked;
  assert.equal(dialog.type(), 'beforeunload');
  await dialog.dismiss();
  fixture.cluster.acking = true;
  await showsAll(page, 1);
  page.on('dialog', () => assert.fail('the page asks although all is saved'));
  const closed = page.waitForEvent('close');
  await page.close({ runBeforeUnload: true });
  await closed;
  await page.context().close();
}

test('the page asks before it loses what only it has: the storage has failed', async () => {
  const page = await fixture.open(0, 'asks');
  await keepToasts(page);
  await page.evaluate(LATER['closed by the browser']);
  fixture.cluster.acking = false;
  await scribble(page, LINE);
  await page.locator('#toast', { hasText: 'cannot store' }).waitFor();
  await asksUntilSaved(page);
});

test('the page asks before it loses what only it has: there is no storage', async () => {
  const context = await fixture.newContext();
  await context.addInitScript(FAULTS.missing);
  const page = await fixture.open(0, 'asks_too', { context });
  fixture.cluster.acking = false;
  await scribble(page, LINE);
  await asksUntilSaved(page);
});

test('a storage that answers late gives back earlier lines and keeps new ones', async () => {
  const page = await fixture.open(0, 'late');
  fixture.cluster.acking = false;
  await draw(page, LINE);
  await allKept(page);
  await page.goto('about:blank');
  const answer = await stallDatabase(await fixture.openEmpty({ context: page.context() }), 'inkmesh');
  await fixture.open(0, 'late', { page });
  await draw(page, LINE);
  assert.equal((await state(page)).unkept, 1);
  await answer();
  await when(page, () => {
    const { waiting, unkept } = window.inkmesh.board.state();
    return waiting === 2 && !unkept;
  });
  fixture.cluster.acking = true;
  await showsAll(page, 2);
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('the storage of an earlier release is replaced', async () => {
  const page = await fixture.openEmpty();
  await page.evaluate(
    () =>
      new Promise((resolve, reject) => {
        const request = indexedDB.open('inkmesh', 1);
        request.onupgradeneeded = () => ['ops', 'outbox'].forEach((name) => request.result.createObjectStore(name));
        request.onsuccess = () => resolve(request.result.close());
        request.onerror = () => reject(request.error);
      }),
  );
  await fixture.open(0, 'earlier', { page });
  fixture.cluster.acking = false;
  await scribble(page, LINE);
  await when(page, () => {
    const { waiting, unkept } = window.inkmesh.board.state();
    return waiting === 1 && !unkept;
  });
  await page.reload();
  await when(page, () => window.inkmesh?.board.state().waiting === 1);
  fixture.cluster.acking = true;
  await showsAll(page, 1);
  await page.context().close();
});

describe('while no node answers', () => {
  let urls;
  let page;

  before(async () => {
    urls = [`ws://${await deadAddress()}/ws`];
  });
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

  const drawStroke = (data) => page.evaluate((stroke) => void drawing.draw(stroke), data);
  const keeps = (count) => when(page, (most) => drawing.client.state.unkept === most, count);

  async function afterReload() {
    await page.reload();
    await openDrawing();
    return page.evaluate(() => drawing.waiting.map(({ data }) => data));
  }

  test('the database is closed: later strokes are there after a reload', async () => {
    await drawStroke('before');
    await keeps(0);
    await page.evaluate(() => databases.forEach((database) => database.close()));
    await drawStroke('after');
    await keeps(0);
    assert.deepEqual(await page.evaluate(() => failures), []);
    assert.deepEqual(await afterReload(), ['before', 'after']);
  });

  test("the site's data is cleared: what waits is written again", async () => {
    await drawStroke('before');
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
    await drawStroke('before');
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
    await drawStroke('one');
    await drawStroke('two');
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
    await drawStroke('large');
    await when(page, () => failures.includes('QuotaExceededError'));
    assert.equal(await page.evaluate(() => drawing.client.state.unkept), 1);
    await page.evaluate(() => (window.isFull = false));
    await keeps(0);
    assert.deepEqual(await afterReload(), ['large']);
  });
});
