// A class joins by a QR code or a name, and nobody loses the way to a board.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { goHome, rename, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';

const decodeQr = createRequire(new URL('../../../web/', import.meta.url))('jsqr');

let cluster;
let http;
let browser;
let teacher;
let pupil;
before(async () => {
  cluster = await Cluster.start({ nodes: 3, settings: { auth: 'none' } });
  [{ http }] = cluster.nodes;
  browser = await launch('--host-resolver-rules=MAP school.test 127.0.0.1');
  teacher = await BoardWindow.lean(browser, { colorScheme: 'dark' });
  pupil = await BoardWindow.lean(browser, { viewport: { width: 390, height: 800 }, deviceScaleFactor: 1, colorScheme: 'dark' });
  await teacher.context.addInitScript(() => { // as in Firefox 115
    delete globalThis.showOpenFilePicker;
    delete IDBFactory.prototype.databases;
    delete Intl.Segmenter;
    if (navigator.storage) navigator.storage.persist = async () => (globalThis.isLasting = true);
  });
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const press = (page, name) => page.getByRole('button', { name, exact: true }).last().click();
const download = async (page, name) => (await Promise.all([page.waitForEvent('download'), press(page, name)]))[0];
const sharedLink = (page) => page.getByLabel('Link', { exact: true }).inputValue();

/** What the screen shows of an element. */
async function pixelsOf(page, selector) {
  const png = (await page.locator(selector).first().screenshot()).toString('base64');
  const { text, width, height } = await page.evaluate(async (base64) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))]));
    const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
    context.drawImage(image, 0, 0);
    return { text: context.getImageData(0, 0, image.width, image.height).data.join(), width: image.width, height: image.height };
  }, png);
  return { data: Uint8ClampedArray.from(JSON.parse(`[${text}]`)), width, height };
}

async function scan(page) {
  const { data, width, height } = await pixelsOf(page, '#sharing svg:not(.icon):visible');
  return decodeQr(data, width, height, { inversionAttempts: 'dontInvert' })?.data;
}

it('without HTTPS, a pupil opens a pad by its name, draws before giving a name, and shares a code that scans', async () => {
  const { page } = pupil;
  const school = http.replace('127.0.0.1', 'school.test');
  await page.goto(`${school}/boards`);
  await page.getByRole('combobox').selectOption('pad');
  for (const name of ['x'.repeat(200), 'elsewhere/encrypted?board=a#key=b', ' 7b & Café ']) {
    await page.getByPlaceholder('Name').fill(name);
    await page.keyboard.press('Enter');
  }
  await saved(page);
  assert.equal(page.url(), `${school}/pad?board=7b+%26+Caf%C3%A9`);
  await pupil.drag([100, 300], [200, 350]);
  await page.waitForFunction(() => globalThis.inkmesh.board.strokes().length === 1);
  await press(page, 'Your name?');
  await page.keyboard.insertText('Mia');
  await press(page, 'Share');
  await page.locator('#avatars [title=Mia]').waitFor();
  assert.equal(await page.locator('#ask-name:visible, #people:visible, #sharing .warning:visible').count(), 0);
  assert.deepEqual([await scan(page), await sharedLink(page)], [page.url(), page.url()]);

  await page.keyboard.press('Escape');
  await page.keyboard.press('+');
  const view = await page.evaluate(() => globalThis.inkmesh.view.place);
  assert.notEqual(view.scale, 1);
  await goHome(page);
  await page.locator('.card a').click();
  await saved(page);
  assert.deepEqual(await page.evaluate(() => globalThis.inkmesh.view.place), view);
  await page.evaluate(() => history.replaceState(null, '', `${location.search}&long=${'x'.repeat(3_000)}`));
  await press(page, 'Share');
  await page.getByText('too long for a QR code').waitFor();
});

it('an encrypted board keeps its key, view and photo, names its files, and moves to another browser with the list', async () => {
  const { page } = await teacher.visit(`${http}/encrypted#new=empty`);
  const link = page.url();
  await page.locator('.notice', { hasText: 'the only key' }).getByText('Copy').click();
  await page.getByText('works only on this computer').waitFor();
  await press(page, 'Enlarge QR code');
  await page.locator('#projected').waitFor();
  assert.equal(await scan(page), link, 'at a quarter of the resolution');
  await page.keyboard.press('Escape');
  await page.waitForFunction(() => globalThis.isLasting);

  await page.evaluate(() => {
    const context = Object.assign(document.createElement('canvas').getContext('2d'), { fillStyle: '#fff' });
    context.fillRect(0, 0, 300, 150);
    globalThis.inkmesh.excalidraw.addFiles([{ id: 'snow', mimeType: 'image/png', dataURL: context.canvas.toDataURL(), created: 1 }]);
    globalThis.inkmesh.excalidraw.updateScene({ appState: { zoom: { value: 2 }, scrollX: -70, scrollY: -90 } });
  });
  await rename(page, 'Beds 1/2');
  await teacher.add(shape('photo', { type: 'image', fileId: 'snow', status: 'saved', scale: [1, 1], crop: null }));
  await teacher.saved();
  for (const [dialog, button, ending] of [['imageExport', 'Export to PNG', 'png'], ['imageExport', 'Export to SVG', 'svg'], ['jsonExport', 'Save to file', 'excalidraw']]) {
    await page.evaluate((name) => globalThis.inkmesh.excalidraw.updateScene({ appState: { openDialog: { name } } }), dialog);
    assert.equal((await download(page, button)).suggestedFilename(), `Beds 1 2.${ending}`);
  }
  await goHome(page);
  for (const kind of ['board', 'text']) {
    await page.getByRole('link', { name: `New ${kind}` }).click();
    await saved(page);
    if (kind === 'text') await page.locator('.ProseMirror:focus').waitFor();
    await goHome(page);
  }
  await page.locator('.card').first().waitFor();
  assert.deepEqual(await titles(page), ['Beds 1/2', 'Untitled', 'Untitled']);
  await until('the snow is white in the dark theme', async () => {
    const { data, width, height } = await pixelsOf(page, '.preview');
    return data[4 * (Math.floor(height / 2) * width + Math.floor(width / 2))] > 240;
  });

  await press(page, 'Save list');
  await page.getByText('contains your keys').waitFor();
  const list = await readFile(await (await download(page, 'Save list')).path(), 'utf8');
  await pupil.page.goto(`${http}/boards`);
  for (const [text, answer, count] of [[list.replace('"text"', '"taxt"'), 'Nothing was changed', 0], [list, 'list: 3.', 3], [list, 'list: 0.', 3]]) {
    await pupil.page.setInputFiles('#list-file', { name: 'list.json', mimeType: 'application/json', buffer: Buffer.from(text) });
    await pupil.page.getByText(answer).waitFor();
    assert.equal((await pupil.kept()).filter(({ store }) => store === 'entries').length, count);
  }
  assert.equal(await pupil.page.getByRole('link', { name: 'Beds' }).getAttribute('href'), link);

  await teacher.visit(`${link}).`);
  assert.equal(page.url(), link);
  await goHome(page);
  await teacher.visit(link.split('#')[0]);
  await teacher.holds(1);
  assert.deepEqual([page.url(), await teacher.place('photo'), await page.locator('.notice').count()], [link, [560, 520], 0]);
  await page.getByTestId('main-menu-trigger').click();
  await press(page, 'History');
  await page.locator('.history-what', { hasText: 'added' }).waitFor();
  assert.equal(await page.locator('.history-back.offered').count(), 0);
  await page.locator('.history .theme--dark').waitFor();
  await page.emulateMedia({ colorScheme: 'light' });
  await page.locator('.history .theme--dark').waitFor({ state: 'detached' });
});

it("links lead to another node only while the page's own is gone", async () => {
  const { page } = await teacher.show(http, 'back');
  await page.getByTestId('main-menu-trigger').click();
  const origins = () => page.locator('.dropdown-menu-container a').evaluateAll((links) => links.map(({ origin }) => origin));
  await cluster.nodes[0].kill();
  await until('both links to another node', async () => (await origins()).filter((origin) => origin !== http).length === 2);
  cluster.nodes[0].start();
  await until('both links to the own node', async () => (await origins()).filter((origin) => origin === http).length === 2);
  await press(page, 'Share');
  assert.equal(await sharedLink(page), page.url());
});
