// What goes wrong around a board: a change that does not leave the page, a lost event of the mouse, a file over the drawing.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { drop, images, inserted, png } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (i, board) => BoardWindow.open(browser, cluster.nodes[i].http, board);
const mark = (window) => window.page.locator('.mark').textContent();

it('a change that does not reach the client within 5 s is called not saved, and handed over again', async () => {
  const window = await open(0, 'overdue');
  await window.page.evaluate(() => {
    const { client } = globalThis.inkmesh;
    const { publish } = client;
    client.publish = () => { throw new TypeError('broken'); };
    globalThis.repair = () => { client.publish = publish; };
  });
  await window.draw('r', [300, 300], [400, 400]);
  await until('the mark says so', async () => (await mark(window)) === 'not saved', 15_000);
  assert.equal((await window.state()).overdue, 1);
  await window.page.evaluate(() => globalThis.repair());
  await window.saved();
  await until('the mark is good again', async () => (await mark(window)).startsWith('saved'));
  const other = await open(1, 'overdue');
  assert.equal((await sameScene([window, other])).length, 1);
  for (const one of [window, other]) await one.close();
});

it('a shape in progress, an empty text and a refused one are not overdue', async () => {
  const window = await open(0, 'progress');
  const { mouse, keyboard } = window.page;
  await keyboard.press('t');
  await mouse.click(700, 300);
  await keyboard.press('Escape');
  await window.page.evaluate(() => {
    const { excalidraw } = globalThis.inkmesh;
    const text = { id: 'long', type: 'text', text: 'x'.repeat(70_000), x: 0, y: 0, width: 9, height: 9, version: 1, versionNonce: 1 };
    excalidraw.updateScene({ elements: [...excalidraw.getSceneElementsIncludingDeleted(), text] });
  });
  await keyboard.press('r');
  await mouse.move(300, 300);
  await mouse.down();
  await mouse.move(400, 400, { steps: 3 });
  await sleep(7_000);
  const { overdue, error } = await window.state();
  assert.deepEqual([overdue, /too large|65|64/.test(error)], [0, true], error);
  await mouse.up();
  await until('stored', async () => (await window.state()).waiting === 0);
  assert.match((await window.state()).error, /too large|65|64/, 'the text is still not stored');
  await window.close();
});

it('a line has ended if the button was released in another window', async () => {
  const [ann, bob] = [await open(0, 'released'), await open(1, 'released')];
  const session = await ann.context.newCDPSession(ann.page);
  const move = (type, x, y, buttons) =>
    session.send('Input.dispatchMouseEvent', { type, x, y, buttons, button: type === 'mousePressed' ? 'left' : 'none', clickCount: 1 });
  await ann.page.keyboard.press('p');
  await move('mouseMoved', 300, 300, 0);
  await move('mousePressed', 300, 300, 1);
  for (const x of [340, 380, 420]) await move('mouseMoved', x, 320, 1);
  for (const x of [800, 850, 900]) await move('mouseMoved', x, 600, 0); // the pointer comes back without a button
  await ann.saved();
  const [line] = await sameScene([ann, bob]);
  assert.ok(line.width <= 121 && line.height <= 21, `${line.width} x ${line.height}`);
  await ann.draw('r', [500, 300], [600, 400]);
  assert.equal((await sameScene([ann, bob])).length, 2);
  for (const window of [ann, bob]) await window.close();
});

it('a line that a phone interrupts is stored as far as it was drawn', async () => {
  const window = await BoardWindow.open(browser, cluster.nodes[0].http, 'touch', { hasTouch: true });
  const session = await window.context.newCDPSession(window.page);
  const touch = (type, ...touchPoints) => session.send('Input.dispatchTouchEvent', { type, touchPoints });
  await window.page.keyboard.press('p');
  await touch('touchStart', { x: 300, y: 300 });
  for (const x of [340, 380, 420]) await touch('touchMove', { x, y: 320 });
  await touch('touchCancel');
  await window.saved();
  const other = await open(1, 'touch');
  const [line] = await sameScene([window, other]);
  assert.deepEqual([line.type, Math.round(line.width)], ['freedraw', 120]);
  for (const one of [window, other]) await one.close();
});

it('after a file was dropped on the board, a copy has the images of everybody', async () => {
  const [ann, bob] = [await open(0, 'copy'), await open(1, 'copy')];
  await drop(bob, 'photo.png', png(40, 30));
  const hash = await inserted(bob);
  await until('ann has it', async () => (await images(ann)).includes(hash), 30_000);
  const shape = { id: 'shape', type: 'rectangle', x: 20, y: 20, width: 50, height: 50, version: 1, versionNonce: 1 };
  await drop(ann, 'other.excalidraw', Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements: [shape] })));
  await until('the shape is here', async () => (await bob.scene()).length === 2, 20_000);
  const scene = await sameScene([ann, bob]);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['image', 'rectangle']);
  await until('the image is in the copy', async () => (await images(ann)).includes(hash), 5_000);
  for (const window of [ann, bob]) await window.close();
});

it('a change that waits is counted once, however often its element was changed', async () => {
  const window = await open(1, 'count');
  for (const node of cluster.nodes) node.pause(); // the page does not notice at once, and goes on sending
  await window.draw('r', [300, 300], [400, 400]);
  for (let i = 0; i < 3; ++i) {
    await until('it is handed over', () => window.page.evaluate(() => globalThis.inkmesh.client.waiting.length > 0));
    await sleep(300);
    await window.page.keyboard.press('ArrowRight');
  }
  await until('several are sent', () => window.page.evaluate(() => globalThis.inkmesh.client.waiting.length > 1));
  await until('one is counted', async () => (await window.state()).waiting === 1, 3_000);
  for (const node of cluster.nodes) node.resume();
  await window.saved();
  await window.close();
});

it("after the page's own node is gone, the menu works, and its links lead to another node", async () => {
  const window = await open(0, 'orphan');
  const { page } = window;
  await page.waitForFunction(() => [...document.fonts].every(({ status }) => status === 'loaded'));
  await sleep(3_000); // on a slow machine, scripts may come after the fonts
  await window.draw('r', [300, 300], [400, 400]);
  await window.saved();
  await cluster.nodes[0].kill();
  await until('another node', async () => {
    const { connection, node } = await window.state();
    return connection === 'live' && node !== cluster.nodes[0].id;
  }, 20_000);
  const choose = async (name) => {
    await page.getByTestId('main-menu-trigger').click();
    return page.getByText(name, { exact: true });
  };
  const links = await (await choose('New board')).evaluate((entry) =>
    [...entry.closest('.dropdown-menu-container').querySelectorAll('a')].map(({ href }) => href));
  assert.equal(links.length, 3);
  for (const link of links) assert.equal((await fetch(link)).status, 200, link);
  await page.getByText('History', { exact: true }).click();
  await page.getByRole('dialog', { name: 'History' }).getByText('new: 1').waitFor();
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('.notice').count(), 0);
  await page.evaluate(() => dispatchEvent(new Event('part_missing'))); // one that it could not load in time
  await page.getByRole('button', { name: 'Reload' }).click();
  await page.waitForURL((url) => url.origin !== cluster.nodes[0].http);
  await window.live();
  await until('the drawing', async () => (await window.scene()).length === 1);
  await window.close();
});
