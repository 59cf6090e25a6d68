// The hook of inkmesh-excalidraw in other people's applications: React mounts, unmounts and hides editors as it likes, and the
// page has a strict Content-Security-Policy.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, afterEach, before, it } from 'node:test';
import { newKey } from '../../../web/packages/encrypted/index.js';
import { App, set } from '../support/board_apps.mjs';
import { BoardWindow, post, shape, storedElements, storedNow } from '../support/board.mjs';
import { drop, images, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let app;
let cluster;
let node;
let browser;
let window;
/** What React and the browser write to the console as errors. */
const complaints = [];
before(async () => {
  [app, cluster, browser] = await Promise.all([App.start(), Cluster.start({ nodes: 1 }), launch()]);
  [node] = cluster.nodes;
  window = await BoardWindow.create(browser);
  window.page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()));
});
afterEach(async () => {
  await window.page.evaluate(() => globalThis.endApp?.());
  assert.deepEqual(window.errors.splice(0), []);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

/** Starts the application. Only the first time loads the page. */
async function open(kind, { board = kind, query = '', http = node.http, wait = true } = {}) {
  const address = `${app.http}/?board=${board}&kind=${kind}&node=${http}${query}`;
  if (window.page.url() === 'about:blank') await window.page.goto(address);
  else {
    await window.page.evaluate((next) => {
      history.replaceState(null, '', next);
      globalThis.startApp();
    }, address);
  }
  if (wait) await window.live();
}

/** Waits until the node has `count` elements of the board in the page's address, and returns them. */
const stored = (count) => until(`${count} elements are stored`, async () => {
  const elements = await storedElements(node, new URL(window.page.url()).searchParams.get('board'));
  return elements.length === count && elements;
});

/** Draws a rectangle, and waits until the node has `count` elements. */
async function drawn(x, count) {
  await window.draw('r', [x, 300], [x + 60, 400]);
  await window.saved();
  await stored(count);
}

/** The same without the mouse, which makes React for development render the editor several times. */
async function added(x, count) {
  await window.add(shape(`box-${x}`, { x }));
  await window.saved();
  await stored(count);
}

for (const [kind, what] of [
  ['plain-one', 'an editor that is there from the start'],
  ['late', 'an editor that is shown only once the board is open'],
  ['own-after', "an application's own onChange and initialData behind the properties"],
  ['own-before', "an application's own onChange and initialData before the properties"],
]) {
  it(`in StrictMode, ${what}: what people draw is stored`, async () => {
    await open(kind);
    await drawn(300, 1);
    await added(500, 2);
    if (kind.startsWith('own')) assert.ok(await window.page.evaluate(() => globalThis.changes.includes(2)));
  });
}

for (const [kind, what] of [
  ['activity', 'in an <Activity>'],
  ['whole-activity', 'in an <Activity> with the hook'],
  ['again', 'that is unmounted and mounted again'],
]) {
  it(`an editor ${what}: what people draw is stored before and after, a line as far as it was drawn, and nothing vanishes`, async () => {
    await open(kind);
    complaints.length = 0;
    const showAgain = async (count) => {
      await set(window, { isShown: true });
      await window.live();
      return window.holds(count);
    };
    await window.add(shape('box'));
    await set(window, { isShown: false }); // before the change would have been stored
    await showAgain(1);
    await added(500, 2);

    const { keyboard, mouse } = window.page;
    const lineOf = (elements) => elements.find(({ type }) => type === 'freedraw');
    await keyboard.press('p');
    await mouse.move(400, 500);
    await mouse.down();
    await mouse.move(600, 550, { steps: 2 });
    await window.when('the line has followed the mouse', (elements) => Math.round(lineOf(elements)?.width) === 200);
    await window.painted();
    await set(window, { isShown: false });
    await mouse.up();
    assert.equal(Math.round(lineOf(await stored(3)).width), 200);

    await post(node, `drawing_${kind}`, { data: { e: shape('other', { x: 700, index: 'b10' }) } });
    const shown = await showAgain(4);
    await window.saved();
    const places = (elements) => elements.map(({ id, x, y, width }) => [id, x, y, width].join()).sort();
    assert.deepEqual(places(shown), places(await stored(4)));
    assert.deepEqual(complaints, []);
  });
}

it('two editors with the same properties show the same, and both are stored', async () => {
  await open('twice');
  await drawn(200, 1);
  await drawn(850, 2);
  await until('both show both', () => window.page.evaluate(() =>
    Object.values(globalThis.editors).every((editor) => editor.getSceneElements().length === 2)));
  assert.equal((await window.state()).error, undefined);
});

it('an editor that is shown again does not choose the colour of its application for everybody', async () => {
  await open('activity', { board: 'colour', query: '&own' });
  const inEditor = (color) => window.page.evaluate((chosen) => {
    const { excalidraw } = globalThis.inkmesh;
    if (chosen) excalidraw.updateScene({ appState: { viewBackgroundColor: chosen } });
    return excalidraw.getAppState().viewBackgroundColor;
  }, color);
  await inEditor('#fdf8f6');
  await window.saved();
  await set(window, { isShown: false });
  await window.page.evaluate(() => globalThis.set({ isShown: true }));
  for (let i = 0; i < 5; ++i) await window.page.mouse.click(600 + i, 500); // as soon as it is there
  await until('the colour is there again', async () => (await inEditor()) === '#fdf8f6');
  await added(300, 1);
});

it('the state says why there is no connection, and an address that arrives later is used', async () => {
  await open('plain', { board: 'nobody', http: app.http, wait: false });
  await until('offline, with a reason', async () => {
    const { connection, reason } = await window.state();
    return connection === 'offline' && /404/.test(reason); // the application's own server is no node
  });
  await set(window, { discover: node.http });
  await window.live();
  assert.equal((await window.state()).reason, undefined);
  await added(300, 1);
});

it('another channel shows another board in the same editor', async () => {
  await open('plain', { board: 'first' });
  await window.add(shape('box'));
  await window.saved();
  await set(window, { board: 'second' });
  await window.holds(0);
  await window.live();
  await window.add(shape('second'));
  await window.draw('r', [700, 300], [760, 400]);
  await set(window, { board: 'first' }); // at once
  await window.holds(1);
  await window.live();
  await window.saved();
  await set(window, { board: 'second' });
  await window.holds(2);
});

it('the view does not jump to the first shape if the node has answered late', async () => {
  node.pause();
  try {
    await open('plain', { board: 'slow', wait: false });
    await until('the editor begins without the node', () =>
      window.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState().isLoading === false));
    await window.handedOver();
  } finally {
    node.resume();
  }
  await window.live();
  await added(300, 1);
  await window.handedOver();
  const { scrollX, scrollY } = await window.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState());
  assert.deepEqual([scrollX, scrollY], [0, 0]);
});

it('a name that arrives later is seen by others, and stands on what the person draws', async () => {
  await open('name');
  await added(300, 1);
  await set(window, { name: 'Zoë' });
  await until('the name', async () => (await window.state()).people.some(({ name }) => name === 'Zoë'));
  await added(500, 2);
  const { strokes } = await node.history('drawing_name');
  assert.deepEqual(storedNow(strokes).map(({ data }) => data.by), [undefined, 'Zoë']);
  await window.page.keyboard.press('Control+z');
  await window.page.keyboard.press('Control+z');
  await window.holds(0);
});

it('a strict Content-Security-Policy lets images through, in both directions', async () => {
  const [other] = await Promise.all([BoardWindow.lean(browser).then((one) => one.show(node.http, 'policy')), open('policy')]);
  await drop(window, 'mine.png', png(40, 30));
  const mine = await inserted(window);
  await showsImage(other, mine);
  await drop(other, 'yours.png', png(30, 40));
  await showsImage(window, await until('it is inserted', async () => (await images(other)).find((hash) => hash !== mine)));
  await other.close();
});

/** Waits until the hook names this mistake, and the editor has no tools. */
const refuses = (words) => until(`the error "${words}"`, () => window.page.evaluate((part) => {
  const { error, excalidraw } = globalThis.inkmesh;
  return error?.message.includes(part) && excalidraw.getAppState().viewModeEnabled;
}, words));

it("an application's own excalidrawAPI that leaves out that of the hook is named as a mistake", async () => {
  await open('own-api');
  await window.page.mouse.move(400, 300);
  await window.page.mouse.move(420, 320);
  await refuses('props.excalidrawAPI');
});

it('another key opens the board anew, and a wrong or missing one is named as a mistake', async () => {
  const [key, other] = [await newKey({ crypto: webcrypto }), await newKey({ crypto: webcrypto })];
  await open('keys', { query: `&key=${key}` });
  await window.add(shape('box'));
  await window.saved();
  await set(window, { boardKey: other });
  await refuses('another key');
  await set(window, { boardKey: '' });
  await refuses('give its key');
  await set(window, { boardKey: key });
  await window.holds(1);
  await until('no mistake is named', () => window.page.evaluate(() => globalThis.inkmesh.error === undefined));
});
