// A page opens, or says why not.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { launch, watch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { goHome, rename, saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';

const PAGES = ['', 'boards', 'pad', 'text', 'mesh'];
const SCRIPT = '**/assets/main-*.js';
let cluster, node, browser;

async function newPage(test, options) {
  const context = await browser.newContext({ deviceScaleFactor: 0.25, ...options });
  test.after(() => context.close());
  return context.newPage();
}

/** Only a notice that nothing covers can be pointed at. */
const says = (page, hasText) => page.locator('#start-notice', { hasText }).hover();
const hasNoNotice = (page) => page.locator('#start-notice').waitFor({ state: 'detached' });

describe('the start of a page', () => {
  before(async () => {
    [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1 }), launch()]);
    [node] = cluster.nodes;
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it('a browser without a needed feature is told so, and it may still try the page', async (test) => {
    const page = await newPage(test);
    await page.addInitScript(() => {
      const removals = {
        modules: () => [delete HTMLScriptElement.prototype.noModule, delete window.CSS, delete window.AbortSignal],
        units: () => (CSS.supports = () => false),
        inert: () => delete HTMLElement.prototype.inert,
        canvas: () => delete CanvasRenderingContext2D.prototype.roundRect,
        timeout: () => delete AbortSignal.timeout,
      };
      removals[new URLSearchParams(location.search).get('without')]();
    });
    for (const [i, feature] of ['modules', 'units', 'inert', 'canvas', 'timeout'].entries()) {
      await page.goto(`${node.http}/boards?without=${feature}${i % 2 ? '&whole=1' : ''}`);
      await says(page, /too old.*Chrome 109, Firefox 115, Safari 16/);
    }
    await page.getByRole('button', { name: 'OK', exact: true }).click();
    await hasNoNotice(page);
    await page.locator('h1').hover();
  });

  it('the name and version in the user agent do not matter', async (test) => {
    const page = await newPage(test);
    const session = await page.context().newCDPSession(page);
    for (const agent of [
      '(Macintosh; Intel Mac OS X 10_13_5) AppleWebKit/605.1.15 (KHTML, like Gecko) CriOS/141 Version/11.1.1 Safari/605.1.15', // on an iPad
      '(Macintosh; Intel Mac OS X 10_15_4) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/13.1 Safari/605.1.15 FxiOS/140',
      '(iPad; CPU OS 12_2 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148', // an app with a fixed text
      '(X11; Linux x86_64; rv:68.0) Gecko/20100101 Firefox/68.0', // an extension for privacy
      '(Linux; Android 13; Whiteboard) AppleWebKit/537.36 (KHTML, like Gecko) Version/4.0 Chrome/57.0 Safari/537.36',
    ]) {
      await session.send('Emulation.setUserAgentOverride', { userAgent: `Mozilla/5.0 ${agent}` });
      await page.goto(`${node.http}/boards`);
      await page.locator('#new a[href]').first().waitFor();
      assert.deepEqual(await page.evaluate(() => [navigator.userAgent, document.querySelector('#start-notice')?.textContent]), [`Mozilla/5.0 ${agent}`, undefined]);
    }
  });

  it('each page asks for JavaScript where people see it', async (test) => {
    const page = await newPage(test, { javaScriptEnabled: false });
    for (const name of PAGES) {
      await page.goto(`${node.http}/${name}`);
      const shown = await page.evaluate(() => {
        const sentence = document.querySelector('noscript');
        sentence.style.pointerEvents = 'auto';
        const { x, y } = sentence.getBoundingClientRect();
        return document.elementFromPoint(x + 5, y + 5)?.closest('noscript')?.textContent;
      });
      assert.match(shown ?? '', /needs JavaScript/, `/${name}`);
    }
  });

  it('each page reports a script that cannot be parsed, throws or rejects', async (test) => {
    const page = await newPage(test);
    const bodies = ['a b', 'missing()', 'await Promise.reject(new Error())', 'Promise.reject(new Error())', 'throw null'];
    for (const [i, name] of PAGES.entries()) {
      await page.route(SCRIPT, (route) => route.fulfill({ contentType: 'text/javascript', body: bodies[i] }));
      await page.goto(`${node.http}/${name}`);
      await says(page, 'could not start');
    }
  });

  it('a page says that it is loading until its script arrives', async (test) => {
    const page = await newPage(test);
    await page.clock.install();
    let held;
    await page.route(SCRIPT, (route) => (held = route));
    await page.goto(`${node.http}/boards`, { waitUntil: 'commit' });
    await page.locator('h1').waitFor();
    await page.clock.fastForward(10_000);
    await says(page, 'still loading');
    await (await until('the script is asked for', () => held)).continue();
    await hasNoNotice(page);
  });

  it('a page without its files says so, and opens when the node answers again', async (test) => {
    const page = await newPage(test);
    let isDown = true;
    await page.route(/assets|whole=1/, (route) => (isDown ? route.abort() : route.continue()));
    await page.goto(`${node.http}/pad`);
    await says(page, 'cannot be loaded');
    isDown = false;
    await saved(page);
    await hasNoNotice(page);
  });

  it('the editors open when the browser refuses all storage, and say so', async (test) => {
    const page = await newPage(test);
    const { errors } = watch(page);
    await page.addInitScript(() => {
      const get = () => {
        throw new DOMException('The operation is insecure.', 'SecurityError');
      };
      for (const name of ['localStorage', 'sessionStorage', 'indexedDB', 'caches']) Object.defineProperty(window, name, { get });
    });
    for (const name of ['', 'pad', 'text']) {
      await page.goto(`${node.http}/${name}`);
      await saved(page);
      await page.locator('.detail', { hasText: 'cannot store' }).waitFor();
      assert.deepEqual(errors, [], `/${name}`);
    }
    await goHome(page);
    await page.getByText('does not let the page keep a list').waitFor();
    assert.deepEqual(errors, []);
  });

  it('offline and without the HTTP cache, cards open, and an editor that was never used says why not', async (test) => {
    const page = await newPage(test, { serviceWorkers: 'allow' });
    const used = { Garden: '/', Sketch: '/pad' };
    for (const [title, path] of Object.entries(used)) {
      await page.goto(`${node.http}${path}?board=${title}`);
      await saved(page);
      await rename(page, title);
      await until('the page is kept', () => page.evaluate(async (kept) => (await navigator.serviceWorker.ready) && Boolean(await caches.match(kept)), path));
      await goHome(page);
    }
    await node.stop();
    await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache');
    for (const [title, canvas] of [['Garden', 'canvas.interactive'], ['Sketch', '#picture']]) {
      await page.locator('.card a', { hasText: title }).click();
      await page.locator('.mark', { hasText: 'offline' }).waitFor();
      await page.locator(canvas).waitFor();
      await goHome(page);
    }
    await page.getByRole('link', { name: 'New text' }).click();
    await page.getByText('has no copy of this page').waitFor();
  });
});
