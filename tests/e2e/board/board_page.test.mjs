// The board's page adds to Excalidraw: room for everything in small windows, the keyboard, links, and a memory.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

let cluster;
let browser;
let ann;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
  ann = await open('page');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (board, options) => BoardWindow.open(browser, cluster.nodes[0].http, board, options);
const stateOf = (window, ...names) => window.page.evaluate((wanted) => {
  const appState = globalThis.inkmesh.excalidraw.getAppState();
  return wanted.map((name) => appState[name]);
}, names);

it('without a pointer: a shape, a text in it, and the next shape', async () => {
  const { keyboard } = ann.page;
  await keyboard.press('d');
  await keyboard.press('Enter');
  await keyboard.press('Enter');
  await keyboard.type('begin');
  await keyboard.press('Escape');
  await keyboard.press('Control+ArrowRight');
  await keyboard.up('Control');
  const scene = await sameScene([ann]);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['arrow', 'diamond', 'diamond', 'text']);
});

it('opens with nonsense in the memory', async () => {
  const { http } = cluster.nodes[0];
  const tools = { currentItemOpacity: {}, currentItemBackgroundColor: null };
  const value = JSON.stringify({ tools, place: { board: 'page', at: { scrollX: 'a', scrollY: null, zoom: { value: 'b' } } } });
  const storageState = { cookies: [], origins: [{ origin: http, localStorage: [{ name: 'inkmesh.view', value }] }] };
  const window = await open('page', { storageState });
  await window.draw('r', [900, 500], [1000, 600]);
  await sameScene([window, ann]);
  assert.deepEqual(window.errors, []);
  await window.close();
});

it('a reload keeps the place and the tools, and another board only the tools', async () => {
  const names = ['scrollX', 'scrollY', 'zoom', 'currentItemStrokeColor'];
  await ann.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({
    appState: { scrollX: 321, scrollY: 123, zoom: { value: 0.5 }, currentItemStrokeColor: '#e03131' },
  }));
  await ann.page.reload();
  await ann.live();
  assert.deepEqual(await stateOf(ann, ...names), [321, 123, { value: 0.5 }, '#e03131']);
  await ann.page.goto(`${cluster.nodes[1].http}/?board=other`);
  await ann.page.goto(`${cluster.nodes[0].http}/?board=other`);
  await ann.live();
  assert.deepEqual(await stateOf(ann, ...names), [0, 0, { value: 1 }, '#e03131']);
});

it('a name that is too long is cut, and does not keep its person away', async () => {
  const window = await open('page');
  window.page.once('dialog', (dialog) => dialog.accept('王'.repeat(60)));
  await window.page.getByTestId('main-menu-trigger').click();
  await window.page.getByText('Your name').click();
  const names = async () => (await window.state()).people.map(({ name }) => name);
  await until('the new name', async () => (await names()).includes('王'.repeat(33)));
  await window.page.reload();
  await window.live();
  await window.close();
});

it('everything has room from the width of a small tablet on, and nothing moves while people draw', async () => {
  const bob = await open('room');
  for (const width of [740, 801, 951, 1_280]) {
    const window = await open('room', { viewport: { width, height: 800 } });
    const boxes = () => window.page.evaluate(() => [
      '.App-toolbar', '.collab-button', '.sidebar-trigger', '.mark',
    ].map((name) => document.querySelector(name).getBoundingClientRect()).map(({ left, right }) => [left, right]));
    await until('both are shown', async () => (await window.page.locator('.CollabButton-collaborators').textContent()) === '2');
    await sleep(200); // the editor measures how many faces have room
    const before = await boxes();
    await window.draw('r', [width - 200, 300], [width - 100, 400]);
    await window.saved();
    const after = await boxes();
    assert.ok(after.every(([left, right]) => left >= 0 && right <= width), `${width}: ${after}`);
    assert.deepEqual(after.slice(0, 3), before.slice(0, 3));
    await window.close();
  }
  await bob.close();
});

it('on a phone, the mark can be read above a drawing', async () => {
  const phone = await open('phone', { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true });
  const background = await phone.page.locator('.on-phone').evaluate((place) => getComputedStyle(place).backgroundColor);
  assert.equal(background, 'rgb(255, 255, 255)');
  await phone.close();
});

it('speaks the language of the browser', async () => {
  const window = await open('language', { locale: 'de-AT' });
  await window.draw('r', [600, 300], [700, 400]);
  const mark = () => window.page.locator('.mark').textContent();
  await until('the mark', async () => /^auf [23] Knoten gespeichert$/.test(await mark()));
  await window.page.getByTestId('main-menu-trigger').click();
  assert.equal(await window.page.getByText('Neue Tafel').count(), 1);
  assert.deepEqual(window.errors, []);
  await window.close();
});

it('has no tools that cannot work', async () => {
  await ann.page.locator('.App-toolbar__extra-tools-trigger').click();
  const tools = ann.page.locator('.App-toolbar__extra-tools-dropdown .dropdown-menu-item:visible');
  assert.deepEqual(await tools.locator('.dropdown-menu-item__text').allTextContents(), ['Frame tool', 'Laser pointer']);
  assert.deepEqual(ann.errors, []);
});
