// Tokens and names that an application changes while a board is open, and people who may only read.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { App } from '../support/board_apps.mjs';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { drop } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { sleep, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let app;
let cluster;
let issuer;
let browser;
before(async () => {
  [app, { cluster, issuer }, browser] = await Promise.all([App.start(), startWithTokens('{drawing_open: write}'), launch()]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

const open = (board, query = '', options = {}) =>
  BoardWindow.open(browser, app.http, board, { query: `&kind=plain&node=${cluster.nodes[0].http}${query}`, ...options });
const set = (window, settings) => window.page.evaluate((more) => globalThis.set(more), settings);
const asked = (window) => window.page.evaluate(() => globalThis.asked);
const file = (elements) => Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements }));

it('a token that arrives later opens the board, and the next one keeps it open and its undo', async () => {
  const window = await open('late', '', { wait: false });
  await until('no access yet', async () => (await window.state())?.connection === 'refused');
  await set(window, { token: issuer.token({ drawing_late: 'write' }) });
  await window.live();
  await window.draw('r', [300, 300], [400, 400]);
  await window.saved();
  await set(window, { token: issuer.token({ drawing_late: 'write' }, { sub: 'ann', name: 'Ann' }) });
  await until('the name of the new token', async () => (await window.state()).people.some(({ name }) => name === 'Ann'));
  assert.equal((await window.scene()).length, 1);
  await window.page.keyboard.press('Control+z');
  await until('undone', async () => (await window.scene()).length === 0);
  await window.saved();
  assert.deepEqual(window.errors, []);
  await window.close();
});

it('the latest function for tokens is called when a token is needed, and another function alone asks for none', async () => {
  const first = issuer.token({ drawing_function: 'write' }, { ttl: 60 });
  const window = await open('function', `&function&token=${first}`);
  await set(window, { isShown: true }); // renders again
  assert.deepEqual(await asked(window), [first]);
  const second = issuer.token({ drawing_function: 'write' }, { name: 'Zoe' });
  await set(window, { token: second });
  assert.deepEqual(await asked(window), [first]);
  await until('the next token is needed', async () => (await asked(window)).length > 1, 60_000);
  assert.deepEqual((await asked(window)).slice(0, 2), [first, second]);
  assert.equal((await window.state()).connection, 'live');
  await window.close();
});

it('a person who may only read sees no tools, and a dropped file changes nothing', async () => {
  const ann = await open('read', `&token=${issuer.token({ drawing_read: 'write' })}`);
  await ann.draw('r', [300, 300], [400, 400]);
  await ann.saved();
  const watching = { // notices tools that are there for a moment only
    newContext: async (options) => {
      const context = await browser.newContext(options);
      await context.addInitScript(() => new MutationObserver(() => {
        if (document.querySelector('.App-toolbar')) globalThis.hadTools = true;
      }).observe(document, { childList: true, subtree: true }));
      return context;
    },
  };
  const query = `&kind=plain&node=${cluster.nodes[1].http}&token=`;
  for (const more of ['', '&function']) {
    const token = issuer.token({ 'drawing_*': 'read' }, { sub: 'bob' });
    const bob = await BoardWindow.open(watching, app.http, 'read', { query: query + token + more });
    await sameScene([ann, bob]);
    const place = () => bob.page.evaluate(() => {
      const { scrollX, scrollY, viewBackgroundColor } = globalThis.inkmesh.excalidraw.getAppState();
      return [scrollX, scrollY, viewBackgroundColor];
    });
    const before = await place();
    await drop(bob, 'other.excalidraw', file([{ ...JSON.parse((await ann.scene())[0]), id: 'other', x: 5_000, version: 9 }]));
    await sleep(1_000);
    assert.deepEqual(await place(), before);
    await sameScene([ann, bob]);
    assert.equal(await bob.page.evaluate(() => globalThis.hadTools), undefined);
    assert.deepEqual([(await bob.state()).error, bob.errors], [undefined, []]);
    await bob.close();
  }
  await ann.close();
});
