// Tokens and names that an application changes while a board is open, and people who may only read.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { App, set } from '../support/board_apps.mjs';
import { BoardWindow, post, shape } from '../support/board.mjs';
import { drop } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let app;
let cluster;
let issuer;
let browser;
let window;
before(async () => {
  [app, { cluster, issuer }, browser] = await Promise.all([App.start(), startWithTokens('{drawing_open: write}'), launch()]);
  window = await BoardWindow.create(browser);
  // Notices tools that are there for a moment only.
  await window.context.addInitScript(() => new MutationObserver(() => {
    if (document.querySelector('.App-toolbar')) globalThis.hadTools = true;
  }).observe(document, { childList: true, subtree: true }));
});
afterEach(() => window.leave());
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

const open = (board, query = '', wait = true) =>
  window.show(app.http, board, { query: `&kind=plain&node=${cluster.nodes[0].http}${query}`, wait });
const asked = () => window.page.evaluate(() => globalThis.asked);
const file = (elements) => Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements }));

it('a token that arrives later opens the board, and the next one keeps it open and its undo', async () => {
  await open('late', '', false);
  await until('no access yet', async () => (await window.state())?.connection === 'refused');
  await set(window, { token: issuer.token({ drawing_late: 'write' }) });
  await window.live();
  await window.add(shape('box'));
  await window.saved();
  await set(window, { token: issuer.token({ drawing_late: 'write' }, { sub: 'ann', name: 'Ann' }) });
  await until('the name of the new token', async () => (await window.state()).people.some(({ name }) => name === 'Ann'));
  assert.equal((await window.scene()).length, 1);
  await window.page.keyboard.press('Control+z');
  await window.holds(0);
  await window.saved();
});

it('a person who may only read sees no tools, and a dropped file changes nothing', async () => {
  const authorization = `Bearer ${issuer.token({ drawing_read: 'write' })}`;
  await post(cluster.nodes[0], 'drawing_read', { data: { e: shape('box', { index: 'a0' }) } }, { authorization });
  for (const more of ['', '&function']) {
    await open('read', `&token=${issuer.token({ 'drawing_*': 'read' }, { sub: 'bob' })}${more}`);
    const scene = await window.holds(1);
    const place = () => window.page.evaluate(() => {
      const { scrollX, scrollY, viewBackgroundColor } = globalThis.inkmesh.excalidraw.getAppState();
      return [scrollX, scrollY, viewBackgroundColor];
    });
    await window.pass();
    const before = await place();
    await drop(window, 'other.excalidraw', file([shape('other', { x: 5_000, version: 9 })]));
    await window.pass(1_000); // the editor would have read the file
    assert.deepEqual([await place(), await window.elements()], [before, scene]);
    assert.equal(await window.page.evaluate(() => globalThis.hadTools), undefined);
    assert.equal((await window.state()).error, undefined);
  }
});

// The last one: a profile keeps its clock.
it('the latest function for tokens is called when a token is needed, and another function alone asks for none', async () => {
  await window.page.clock.install();
  const first = issuer.token({ drawing_function: 'write' }, { ttl: 3_600 });
  await open('function', `&function&token=${first}`);
  await set(window, { isShown: true }); // renders again
  assert.deepEqual(await asked(), [first]);
  const second = issuer.token({ drawing_function: 'write' }, { name: 'Zoe' });
  await set(window, { token: second });
  assert.deepEqual(await asked(), [first]);
  await until('the next token is needed', async () => {
    await window.page.clock.fastForward('50:00');
    return (await asked()).length > 1;
  }, undefined, 250);
  assert.deepEqual((await asked()).slice(0, 2), [first, second]);
  await window.live();
});
