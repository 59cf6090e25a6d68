// The board's page adds to Excalidraw: room for everything in small windows, the keyboard, links, and a memory.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, allHold, sameScene, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let cluster;
let http;
let browser;
let ann;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [{ http }] = cluster.nodes;
  browser = await launch();
  ann = await open('page');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = async (board, options) => (await BoardWindow.lean(browser, options)).show(http, board);
const stateOf = (window, ...names) => window.page.evaluate((wanted) => {
  const appState = globalThis.inkmesh.excalidraw.getAppState();
  return wanted.map((name) => appState[name]);
}, names);

it('without a pointer: a shape, a text in it, and the next shape', async () => {
  const { keyboard } = ann.page;
  await keyboard.press('d');
  await keyboard.press('Enter');
  await keyboard.press('Enter');
  await ann.type('begin');
  await keyboard.press('Escape');
  await keyboard.press('Control+ArrowRight');
  await keyboard.up('Control');
  const scene = await sameScene([ann]);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['arrow', 'diamond', 'diamond', 'text']);
});

it('has no tools that cannot work', async () => {
  const trigger = ann.page.locator('.App-toolbar__extra-tools-trigger');
  await trigger.click();
  const tools = ann.page.locator('.App-toolbar__extra-tools-dropdown .dropdown-menu-item:visible');
  await tools.first().waitFor();
  assert.deepEqual(await tools.locator('.dropdown-menu-item__text').allTextContents(), ['Frame tool', 'Laser pointer']);
  await trigger.click();
  assert.deepEqual(ann.errors, []);
});

it('a reload keeps the place and the tools, and another board only the tools', async () => {
  const names = ['scrollX', 'scrollY', 'zoom', 'currentItemStrokeColor'];
  await ann.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({
    appState: { scrollX: 321, scrollY: 123, zoom: { value: 0.5 }, currentItemStrokeColor: '#e03131' },
  }));
  await ann.pass();
  await ann.reload();
  assert.deepEqual(await stateOf(ann, ...names), [321, 123, { value: 0.5 }, '#e03131']);
  await ann.show(http, 'other');
  assert.deepEqual(await stateOf(ann, ...names), [0, 0, { value: 1 }, '#e03131']);
});

// The board opens after 1 s also without its node. On a slow machine the test may prove less, but it does not fail.
it('a tool that is chosen while the board opens stays chosen', async () => {
  const window = await BoardWindow.lean(browser);
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await window.page.routeWebSocket(/\/ws$/, async (socket) => {
    const early = [];
    socket.onMessage((message) => early.push(message));
    await released;
    const node = socket.connectToServer();
    socket.onMessage((message) => node.send(message));
    for (const message of early) node.send(message);
  });
  await window.page.route(/\/welcome\?/, (route) => route.abort());
  await window.show(http, 'opening', { wait: false });
  await window.page.getByTestId('toolbar-ellipse').waitFor({ state: 'attached' });
  await window.page.keyboard.press('o');
  await until('the tool', async () => (await stateOf(window, 'activeTool'))[0].type === 'ellipse');
  release();
  await window.live();
  assert.equal((await stateOf(window, 'activeTool'))[0].type, 'ellipse');
  await window.context.close();
});

it('a name that is too long is cut, and does not keep its person away', async () => {
  await ann.page.click('#avatars');
  await ann.page.getByLabel('Your name').fill('王'.repeat(60));
  await ann.page.keyboard.press('Enter');
  const names = async () => (await ann.state()).people.map(({ name }) => name);
  await until('the new name', async () => (await names()).includes('王'.repeat(33)));
  await ann.reload();
});

it('opens with nonsense in the memory', async () => {
  const tools = { currentItemOpacity: {}, currentItemBackgroundColor: null };
  const views = { 'board other': { x: 'a', y: null, scale: 'b' } };
  const values = { 'inkmesh.view': JSON.stringify({ tools }), 'inkmesh.views': JSON.stringify(views) };
  await ann.page.goto(`${http}/readyz`);
  await ann.page.evaluate((items) => void Object.assign(localStorage, items), values);
  await ann.show(http, 'other');
  await ann.draw('r', [900, 500], [1000, 600]);
  await allHold([ann], 1);
  await ann.reload();
  await ann.holds(1);
  await ann.leave();
});

it('everything has room from the width of a small tablet on, and nothing moves while people draw', async () => {
  const [bob] = await Promise.all([open('room'), ann.show(http, 'room')]);
  const boxes = async () => {
    await until('both are shown', async () => (await bob.page.locator('#avatars .avatar').count()) === 2);
    await bob.painted();
    return bob.page.evaluate(() => [
      '.App-toolbar', '#share', '.sidebar-trigger', '.mark',
    ].map((name) => document.querySelector(name).getBoundingClientRect()).map(({ left, right }) => [left, right]));
  };
  for (const width of [740, 801, 951, 1_280]) {
    await bob.page.setViewportSize({ width, height: 800 });
    await until('the editor has the size', async () => (await stateOf(bob, 'width'))[0] === width);
    const before = await boxes();
    await bob.draw('r', [width - 200, 300], [width - 100, 400]);
    await bob.saved();
    const after = await boxes();
    assert.ok(after.every(([left, right]) => left >= 0 && right <= width), `${width}: ${after}`);
    assert.deepEqual(after.slice(0, 3), before.slice(0, 3));
  }
  await Promise.all([ann.leave(), bob.close()]);
});

it('on a phone, the page speaks the language of the browser', async () => {
  const phone = await open('phone', { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true, locale: 'de-AT' });
  await phone.add(shape('box'));
  await until('the mark', async () => (await phone.page.locator('.mark').getAttribute('title')) === 'auf 1 Knoten gespeichert');
  await phone.page.getByTestId('main-menu-trigger').click();
  await phone.page.getByText('Neue Tafel').waitFor();
  assert.deepEqual(phone.errors, []);
  await phone.close();
});
