// The hook of inkmesh-excalidraw in other people's applications: React mounts, unmounts and hides editors as it likes, and the
// page has a strict Content-Security-Policy.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, before, it } from 'node:test';
import { newKey } from '../../../web/encrypted/index.js';
import { App } from '../support/board_apps.mjs';
import { BoardWindow, sameScene, storedNow } from '../support/board.mjs';
import { drop, images, inserted, png } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let app;
let cluster;
let browser;
before(async () => {
  [app, cluster, browser] = await Promise.all([App.start(), Cluster.start(), launch()]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

const open = (kind, { board = kind, query = '' } = {}) =>
  BoardWindow.open(browser, app.http, board, { query: `&kind=${kind}&node=${cluster.nodes[0].http}${query}` });
const set = (window, settings) => window.page.evaluate((more) => globalThis.set(more), settings);

/** What React and the browser write to the console as errors. The list grows. */
function complaintsOf({ page }) {
  const complaints = [];
  page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()));
  return complaints;
}

/** Draws a rectangle, and waits until the nodes have `count` elements. */
async function drawn(window, x, count) {
  await window.draw('r', [x, 300], [x + 60, 400]);
  await window.saved();
  const board = new URL(window.page.url()).searchParams.get('board');
  await until(`${count} elements are stored`, async () => {
    const { text } = await httpGet(`${cluster.nodes[1].http}/channels/drawing_${board}/strokes`);
    return storedNow(JSON.parse(text).strokes).filter(({ data }) => data.e && !data.e.isDeleted).length === count;
  }, 10_000);
}

for (const [kind, what] of [
  ['plain-one', 'an editor that is there from the start'],
  ['late', 'an editor that is shown only once the board is open'],
  ['own-after', "an application's own onChange and initialData behind the properties"],
  ['own-before', "an application's own onChange and initialData before the properties"],
]) {
  it(`in StrictMode, ${what}: what people draw is stored`, async () => {
    const window = await open(kind);
    await drawn(window, 300, 1);
    await drawn(window, 500, 2);
    assert.deepEqual(window.errors, []);
    if (kind.startsWith('own')) assert.ok(await window.page.evaluate(() => globalThis.changes.includes(2)));
    await window.close();
  });
}

for (const [kind, what] of [
  ['activity', 'in an <Activity>'],
  ['whole-activity', 'in an <Activity> with the hook'],
  ['again', 'that is unmounted and mounted again'],
]) {
  it(`an editor ${what}: what people draw is stored before and after, and nothing vanishes`, async () => {
    const window = await open(kind);
    const complaints = complaintsOf(window);
    await window.draw('r', [300, 300], [360, 400]);
    await set(window, { isShown: false }); // before the change would have been stored
    await set(window, { isShown: true });
    await window.live();
    await until('the shape is there again', async () => (await window.scene()).length === 1, 20_000);
    await drawn(window, 500, 2);
    await set(window, { isShown: false });
    const other = await BoardWindow.open(browser, cluster.nodes[1].http, kind);
    await other.draw('r', [700, 300], [760, 400]);
    await other.saved();
    await set(window, { isShown: true });
    await window.live();
    await until('all three', async () => (await window.scene()).length === 3, 20_000);
    await sameScene([window, other]);
    assert.deepEqual([window.errors, complaints], [[], []]);
    for (const one of [window, other]) await one.close();
  });

  it(`an editor ${what}: a line is stored as far as it was drawn when the editor went`, async () => {
    const board = `${kind}-line`;
    const window = await open(kind, { board });
    await window.page.keyboard.press('p');
    const { mouse } = window.page;
    await mouse.move(300, 300);
    await mouse.down();
    await mouse.move(500, 350, { steps: 20 });
    await set(window, { isShown: false });
    await mouse.up();
    const stored = async () => JSON.parse((await httpGet(`${cluster.nodes[0].http}/channels/drawing_${board}/strokes`)).text).strokes;
    await until('the line is stored', async () => (await stored()).length === 1, 5_000);
    const other = await BoardWindow.open(browser, cluster.nodes[1].http, board);
    await set(window, { isShown: true });
    await window.live();
    await until('the line is there again', async () => (await window.scene()).length === 1, 20_000);
    const [line] = await sameScene([window, other]);
    assert.deepEqual([line.type, Math.round(line.width)], ['freedraw', 200]);
    for (const one of [window, other]) await one.close();
  });
}

it('two editors with the same properties show the same, and both are stored', async () => {
  const window = await open('twice');
  await drawn(window, 200, 1);
  await drawn(window, 850, 2);
  await until('both show both', () => window.page.evaluate(() =>
    Object.values(globalThis.editors).every((editor) => editor.getSceneElements().length === 2)));
  assert.deepEqual([(await window.state()).error, window.errors], [undefined, []]);
  await window.close();
});

it('an editor that is shown again does not choose the colour of its application for everybody', async () => {
  const window = await open('activity', { board: 'colour', query: '&own' });
  const inEditor = (color) => window.page.evaluate((chosen) => {
    const { excalidraw } = globalThis.inkmesh;
    if (chosen) excalidraw.updateScene({ appState: { viewBackgroundColor: chosen } });
    return excalidraw.getAppState().viewBackgroundColor;
  }, color);
  await inEditor('#fdf8f6');
  await window.saved();
  await set(window, { isShown: false });
  await set(window, { isShown: true });
  for (let i = 0; i < 10; ++i) await window.page.mouse.click(600 + i, 500); // as soon as it is there
  await until('the colour is there again', async () => (await inEditor()) === '#fdf8f6');
  await drawn(window, 300, 1);
  await window.close();
});

it("an address that arrives later is used, and another channel shows another board in the same editor", async () => {
  const window = await BoardWindow.open(browser, app.http, 'first', { query: `&kind=plain&node=${app.http}`, wait: false });
  await window.page.waitForFunction(() => globalThis.inkmesh?.client);
  await set(window, { discover: cluster.nodes[0].http });
  await window.live();
  await drawn(window, 300, 1);
  await set(window, { board: 'second' });
  await until('the second board is empty', async () => (await window.scene()).length === 0);
  await window.live();
  await window.draw('r', [500, 300], [560, 400]);
  await window.draw('r', [700, 300], [760, 400]);
  await set(window, { board: 'first' }); // at once
  await until('the first board', async () => (await window.scene()).length === 1);
  await window.live();
  await window.saved();
  await set(window, { board: 'second' });
  await until('the second board', async () => (await window.scene()).length === 2, 20_000);
  assert.deepEqual(window.errors, []);
  await window.close();
});

it('a name that arrives later is seen by others, and stands on what the person draws', async () => {
  const window = await open('name');
  await window.draw('r', [300, 300], [360, 400]);
  await window.saved();
  await set(window, { name: 'Zoë' });
  await until('the name', async () => (await window.state()).people.some(({ name }) => name === 'Zoë'));
  await drawn(window, 500, 2);
  const { text } = await httpGet(`${cluster.nodes[1].http}/channels/drawing_name/strokes`);
  assert.deepEqual(storedNow(JSON.parse(text).strokes).map(({ data }) => data.by), [undefined, 'Zoë']);
  await window.page.keyboard.press('Control+z');
  await window.page.keyboard.press('Control+z');
  await until('both are undone', async () => (await window.scene()).length === 0);
  await window.close();
});

it('the state says why there is no connection', async () => {
  const window = await BoardWindow.open(browser, app.http, 'nobody', { query: `&kind=plain&node=${app.http}`, wait: false });
  await until('offline', async () => (await window.state())?.connection === 'offline', 20_000);
  assert.match((await window.state()).reason, /404/); // the application's own server is no node
  await set(window, { discover: cluster.nodes[0].http });
  await window.live();
  assert.equal((await window.state()).reason, undefined);
  await window.close();
});

it('a strict Content-Security-Policy lets images through, in both directions', async () => {
  const window = await open('policy');
  const other = await BoardWindow.open(browser, cluster.nodes[1].http, 'policy');
  await drop(window, 'mine.png', png(40, 30));
  const mine = await inserted(window);
  await until('the other has it', async () => (await images(other)).includes(mine), 20_000);
  await drop(other, 'yours.png', png(30, 40));
  const yours = await until('it is inserted', async () => (await images(other)).find((hash) => hash !== mine), 20_000);
  await until('the application has it', async () => (await images(window)).includes(yours), 20_000);
  assert.deepEqual(window.errors, []);
  for (const one of [window, other]) await one.close();
});

/** Waits until the hook names this mistake, and the editor has no tools. */
const refuses = (window, words) => until(`the error "${words}"`, () => window.page.evaluate((part) => {
  const { error, excalidraw } = globalThis.inkmesh;
  return error?.message.includes(part) && excalidraw.getAppState().viewModeEnabled;
}, words), 20_000);

it("an application's own excalidrawAPI that leaves out that of the hook is named as a mistake", async () => {
  const window = await open('own-api');
  await window.page.mouse.move(400, 300);
  await window.page.mouse.move(420, 320);
  await refuses(window, 'props.excalidrawAPI');
  await window.close();
});

it('another key opens the board anew, and a wrong or missing one is named as a mistake', async () => {
  const [key, other] = [await newKey({ crypto: webcrypto }), await newKey({ crypto: webcrypto })];
  const window = await open('keys', { query: `&key=${key}` });
  await window.draw('r', [300, 300], [360, 400]);
  await window.saved();
  await set(window, { boardKey: other });
  await refuses(window, 'another key');
  await set(window, { boardKey: '' });
  await refuses(window, 'give its key');
  await set(window, { boardKey: key });
  await until('the shape is there again', async () => (await window.scene()).length === 1, 20_000);
  assert.equal(await window.page.evaluate(() => globalThis.inkmesh.error), undefined);
  await window.close();
});
