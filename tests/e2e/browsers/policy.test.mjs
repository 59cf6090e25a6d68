// What the pages' Content-Security-Policy stops, and what it must let through. walk.test.mjs tries the latter in the other browsers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, it } from 'node:test';
import { BoardWindow, textShape } from '../support/board.mjs';
import { inserted } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { assertFontIsSubset, catchSavedFiles } from './exports.mjs';

const STARTED = { '': 'canvas.interactive', boards: '#new a[href]', pad: '.mark[data-tone=good]', text: '.tiptap', mesh: '#nodes li' };
let cluster, node, browser, window, page, site, other;
/** What the other site was asked for. */
const asked = [];

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1 }), launch()]);
  [node] = cluster.nodes;
  window = await BoardWindow.lean(browser, { permissions: ['clipboard-read', 'clipboard-write'] });
  ({ page } = window);
  site = http.createServer((request, response) => {
    asked.push(request.url);
    response.writeHead(200, { 'content-type': 'text/html' }).end(`<iframe src="${node.http}/?board=framed" width="900" height="600"></iframe>`);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  other = `http://127.0.0.1:${site.address().port}`;
});
after(async () => {
  await browser?.close();
  site?.close();
  await cluster?.stop();
});

/** Runs in a page, and does what injected markup would do. */
function inject(at) {
  document.body.append(document.createRange().createContextualFragment(`
    <script>globalThis.hasRun = true</script><script src="${at}/script"></script>
    <iframe src="${at}/frame"></iframe><iframe srcdoc="<img src='${at}/framed' onerror='parent.hasRun = true'>"></iframe>
    <object data="${at}/object"></object><img src="${at}/image"><audio src="${at}/audio" autoplay></audio>
    <link rel="stylesheet" href="${at}/style"><base href="${at}/base"><form id="injected" action="${at}/form"></form>`));
  new FontFace('other', `url(${at}/font)`).load().catch(() => {}); // the violation is what counts
  setTimeout('globalThis.hasRun = true');
  document.querySelector('#injected').submit();
}

const BLOCKED = [
  'script-src-elem blocks inline', 'script-src-elem blocks http', 'script-src-attr blocks inline', 'script-src blocks eval', 'frame-src', 'object-src',
  '/framed', '/image', 'media-src', 'style-src-elem blocks http', 'base-uri', 'font-src', 'form-action',
];

for (const [name, started] of Object.entries(STARTED)) {
  it(`/${name} starts, and then stops injected scripts and what comes from another site, also as one file`, async () => {
    for (const query of ['', '?whole=1']) {
      await page.goto(`${node.http}/${name}${query}`);
      await page.locator(started).first().waitFor();
      assert.deepEqual(window.errors, []);
      await page.evaluate(inject, other);
      await until('all is blocked', () => {
        assert.deepEqual(BLOCKED.filter((part) => !window.errors.some((error) => error.includes(part))), []);
        return true;
      });
      assert.deepEqual([await page.evaluate(() => globalThis.hasRun), asked], [undefined, []]);
      await page.goto('about:blank');
      window.errors.length = 0;
    }
  });
}

it('encrypted boards have the same page as others', async () => {
  for (const query of ['', '?whole=1']) {
    const [plain, encrypted] = await Promise.all(['', 'encrypted'].map((name) => httpGet(`${node.http}/${name}${query}`)));
    assert.ok(plain.text === encrypted.text);
  }
});

it('a board copies and pastes, and subsets a font in a worker or without one', async () => {
  await window.show(node.http, 'exports');
  await window.add(textShape('word', 'Beans'));
  await window.select('word');
  await page.mouse.move(700, 500);
  await page.keyboard.press('Control+c');
  await until('the text is copied', () => page.evaluate(async () => (await navigator.clipboard.readText()).includes('Beans')));
  await page.keyboard.press('Control+v');
  await window.holds(2);
  await page.evaluate((svg) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', svg);
    document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
  }, '<svg xmlns="http://www.w3.org/2000/svg" width="20" height="20"><circle r="9" style="fill: red"/></svg>');
  await inserted(window);

  await page.evaluate(catchSavedFiles);
  await page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ appState: { selectedElementIds: {}, openDialog: { name: 'imageExport' } } }));
  const exportFont = async () => {
    await page.getByRole('button', { name: 'Export to SVG' }).click();
    return assertFontIsSubset(await until('the image', () => page.evaluate(() => globalThis.savedFiles.pop()?.text())));
  };
  const [font] = await Promise.all([exportFont(), page.waitForEvent('worker')]);
  await page.evaluate(() => (Worker.prototype.postMessage = undefined));
  assert.deepEqual(await exportFont(), font);
  await page.evaluate((base64) => new FontFace('subset', `url(data:font/woff2;base64,${base64})`).load(), font.toString('base64'));
  await window.leave();
});

it('a board opens in a frame of another site', async () => {
  await page.goto(other);
  await page.frameLocator('iframe').locator('.mark[data-tone=good]').waitFor();
  await window.leave();
});

it('an uploaded page or SVG image runs no script when somebody opens its address', async () => {
  const script = '<script>document.documentElement.id = "ran"</script>';
  for (const [type, body] of [
    ['text/html', `<html id="quiet">${script}`],
    ['image/svg+xml', `<svg xmlns="http://www.w3.org/2000/svg" id="quiet">${script}</svg>`],
    ['application/xhtml+xml', `<html xmlns="http://www.w3.org/1999/xhtml" id="quiet">${script}</html>`],
  ]) {
    const files = `${node.http}/channels/drawing_uploads/files`;
    const { file } = await (await fetch(files, { method: 'POST', body, headers: { 'content-type': type } })).json();
    await page.goto(`${files}/${file}`);
    assert.deepEqual(await page.evaluate(() => [document.documentElement.id, globalThis.origin]), ['quiet', 'null'], type);
  }
});
