// What goes wrong around a board: a change that does not leave the page, a lost event of the mouse, a file over the drawing.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, shape, storedElements } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

const OVERDUE_MS = 6_100; // a change is overdue after 5 s, and the page looks once a second

let cluster;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
  [ann, bob] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser, { hasTouch: true })];
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const show = (window, board) => window.show(cluster.nodes[0].http, board);
/** Waits until another node has so many elements of a board, and returns them. */
const stored = (board, count) => until(`${count} elements are stored`, async () => {
  const elements = await storedElements(cluster.nodes[1], board);
  return elements.length === count && elements;
});
const mark = (window) => window.page.locator('.mark').textContent();

it('the mark tells whether changes are safe', async () => {
  await show(ann, 'mark');
  const shows = (text) => until(String(text), async () => text.test(await mark(ann)));
  await ann.add(shape('first'));
  await ann.page.getByTitle(/^saved on [23] nodes$/).getByText(/^saved$/).waitFor();
  await ann.disconnect();
  await shows(/^offline$/);
  await ann.add(shape('second', { x: 450 }), shape('third', { x: 600 }));
  for (const y of [299, 298]) { // of an element, only the last version waits
    await ann.handedOver();
    await ann.change('third', { y });
  }
  await ann.handedOver();
  await shows(/^offline: 2 changes waiting$/);
  await ann.connect();
  await ann.page.getByTitle(/^saved on [23] nodes$/).getByText(/^saved$/).waitFor();
  await stored('mark', 3);
});

it('a change that does not reach the client within 5 s is called not saved, and handed over again', async () => {
  const window = await show(ann, 'overdue');
  await window.page.evaluate(() => {
    const { _outbox: outbox } = globalThis.inkmesh.client;
    outbox.add = () => { throw new TypeError('broken'); };
    globalThis.repair = () => delete outbox.add;
  });
  await window.draw('r', [300, 300], [400, 400]);
  await until('the mark says so', async () => (await mark(window)) === 'not saved');
  assert.equal((await window.state()).overdue, 1);
  await window.page.evaluate(() => globalThis.repair());
  await window.saved();
  await until('the mark is good again', async () => (await mark(window)).startsWith('saved'));
  await stored('overdue', 1);
});

it('a shape in progress, an empty text and a refused one are not overdue', async () => {
  const window = await show(ann, 'progress');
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
  await mouse.move(400, 400);
  await until('the text is refused', async () => (await window.state()).error);
  await window.pass(OVERDUE_MS);
  await window.handedOver();
  const { overdue, error } = await window.state();
  assert.deepEqual([overdue, /too large|65|64/.test(error)], [0, true], error);
  await mouse.up();
  await until('stored', async () => (await window.state()).waiting === 0);
  assert.match((await window.state()).error, /too large|65|64/, 'the text is still not stored');
});

it('a line has ended if the button was released in another window', async () => {
  await show(ann, 'released');
  const session = await ann.context.newCDPSession(ann.page);
  const move = (type, x, y, buttons) =>
    session.send('Input.dispatchMouseEvent', { type, x, y, buttons, button: type === 'mousePressed' ? 'left' : 'none', clickCount: 1 });
  await ann.page.keyboard.press('p');
  await move('mouseMoved', 300, 300, 0);
  await move('mousePressed', 300, 300, 1);
  for (const x of [340, 380, 420]) await move('mouseMoved', x, 320, 1);
  for (const x of [800, 850, 900]) await move('mouseMoved', x, 600, 0); // the pointer comes back without a button
  await ann.saved();
  const [line] = await stored('released', 1);
  assert.ok(line.width <= 121 && line.height <= 21, `${line.width} x ${line.height}`);
  await ann.draw('r', [500, 300], [600, 400]);
  await stored('released', 2);
});

it('a line that a phone interrupts is stored as far as it was drawn', async () => {
  const window = await show(bob, 'touch');
  const session = await window.context.newCDPSession(window.page);
  const touch = (type, ...touchPoints) => session.send('Input.dispatchTouchEvent', { type, touchPoints });
  await window.page.keyboard.press('p');
  await Promise.all([touch('touchStart', { x: 300, y: 300 }), touch('touchMove', { x: 340, y: 320 })]); // no long press
  for (const x of [380, 420]) await touch('touchMove', { x, y: 320 });
  await touch('touchCancel');
  await window.saved();
  const [line] = await stored('touch', 1);
  assert.deepEqual([line.type, Math.round(line.width)], ['freedraw', 120]);
});

it('after a file was dropped on the board, a copy has the images of everybody', async () => {
  await Promise.all([show(ann, 'copy'), show(bob, 'copy')]);
  await drop(bob, 'photo.png', png(40, 30));
  const hash = await inserted(bob);
  await showsImage(ann, hash);
  await drop(ann, 'other.excalidraw', Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements: [shape('shape')] })));
  await bob.holds(2);
  const scene = await allHold([ann, bob], 2);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['image', 'rectangle']);
  await showsImage(ann, hash);
});

it('a change that waits is counted once, however often its element was changed', async () => {
  await show(ann, 'count');
  await ann.page.evaluate(() => { // publishes get lost on their way, so later versions wait behind the first
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function losing(text) {
      if (globalThis.isRepaired || JSON.parse(text).type !== 'publish') send.call(this, text);
    };
  });
  await ann.add(shape('box'));
  let x = 300;
  await until('several wait', async () => {
    await ann.change('box', { x: ++x });
    await ann.handedOver();
    return ann.page.evaluate(() => globalThis.inkmesh.client.waiting.length > 1);
  });
  assert.equal((await ann.state()).waiting, 1);
  await ann.page.evaluate(() => (globalThis.isRepaired = true));
  await ann.saved();
});

it("after the page's own node is gone, the menu works, and its links lead to another node", async () => {
  const window = await BoardWindow.open(browser, cluster.nodes[0].http, 'orphan');
  const { page } = window;
  await until('the page has loaded its fonts and its later parts', () => page.evaluate(async () => {
    const parts = [...document.querySelectorAll('link[rel=later]')].map(({ href }) => href);
    const hasFonts = [...document.fonts].every(({ status }) => status === 'loaded');
    return hasFonts && parts.every((href) => performance.getEntriesByName(href).length > 0) && Boolean(await import(parts.at(-1)));
  }), undefined, 250);
  await window.add(shape('box'));
  await window.saved();
  for (const node of cluster.nodes.slice(1)) {
    await until(`${node.id} has it`, async () => (await storedElements(node, 'orphan')).length === 1);
  }
  await cluster.nodes[0].kill();
  await until('another node', async () => {
    const { connection, node } = await window.state();
    return connection === 'live' && node !== undefined && node !== cluster.nodes[0].id;
  });
  const choose = async (name) => {
    await page.getByTestId('main-menu-trigger').click();
    return page.getByText(name, { exact: true });
  };
  const entry = await choose('New board');
  await until('the links lead to a node', async () => {
    const links = await entry.evaluate((one) => [...one.closest('.dropdown-menu-container').querySelectorAll('a')].map(({ href }) => href));
    assert.equal(links.length, 2);
    for (const link of links) assert.equal((await httpGet(link)).status, 200, link);
    return true;
  });
  await page.getByText('History', { exact: true }).click();
  await page.getByRole('dialog', { name: 'History' }).getByText('1 shape added').waitFor();
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('.notice').count(), 0);
  await page.evaluate(() => dispatchEvent(new Event('part_missing'))); // one that it could not load in time
  await page.getByRole('button', { name: 'Reload' }).click();
  await page.waitForURL((url) => url.origin !== cluster.nodes[0].http);
  await window.live();
  await window.holds(1);
  assert.deepEqual([window.errors, window.elsewhere], [[], []]);
  await window.close();
});
