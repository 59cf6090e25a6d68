// Headless Chromium with the whiteboard of a node. web/README.md describes the page's interface for tests
// (`window.inkmesh`).
import { existsSync } from 'node:fs';
import path from 'node:path';
import { chromium } from 'playwright-core';
import { artifactFolder } from './cluster.mjs';
import { PATIENCE_MS, patience, sleep, until } from './process.mjs';

/** The headless shell comes first: it has no user interface of its own, which Chromium builds for each profile. */
const PROGRAMS = ['chromium-headless-shell', 'chromium'];
export const FLAGS = [
  '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync',
  '--host-resolver-rules=MAP board.test 127.0.0.1', // a page at that name is no secure context
  // Fewer processes and threads, and no emulated GPU, save processor time. The second feature is Playwright's own choice.
  '--disable-gpu', '--disable-software-rasterizer', '--disable-gpu-compositing', '--in-process-gpu', '--num-raster-threads=1',
  '--enable-features=NetworkServiceInProcess2,CDPScreenshotNewSurface',
  '--js-flags=--single-threaded-gc --min-semi-space-size=32',
];

export function findChromium() {
  const folders = (process.env.PATH ?? '').split(path.delimiter);
  const found = PROGRAMS.flatMap((name) => folders.map((folder) => path.resolve(folder, name))).find((file) => existsSync(file));
  if (!found) throw new Error(`neither ${PROGRAMS.join(' nor ')} is on the PATH: install one, or set CHROMIUM_BIN`);
  return found;
}

/** `flags`: further ones of Chromium. In its pages, Playwright waits as long as until() does. */
export async function launch(...flags) {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM_BIN ?? findChromium(), args: [...FLAGS, ...flags] });
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext({ serviceWorkers: 'block', ...options }); // a worker costs a thread, and hides requests
    context.setDefaultTimeout(PATIENCE_MS * patience);
    return context;
  };
  return browser;
}

/** A browser that keeps what its pages store in a folder, for its next start. */
export async function launchWithProfile(folder) {
  const options = { executablePath: process.env.CHROMIUM_BIN ?? findChromium(), args: FLAGS, deviceScaleFactor: 0.25 };
  const context = await chromium.launchPersistentContext(folder, options);
  context.setDefaultTimeout(PATIENCE_MS * patience);
  return context;
}

const VIOLATION = 'the page violates its policy:';

/** Runs in a page. Only the policy of web/policy.mjs counts: tests of applications set their own, and expect violations. */
function logViolations(prefix) {
  globalThis.addEventListener('securitypolicyviolation', ({ originalPolicy, effectiveDirective, blockedURI, sourceFile }) => {
    if (originalPolicy.startsWith("default-src 'none'")) console.error(`${prefix} ${effectiveDirective} blocks ${blockedURI} in ${sourceFile}`);
  }, true);
}

/**
 * Lists what must not happen in a page: requests to other hosts, and errors, which include violations of its Content-Security-Policy.
 * Both lists grow. Call it before the page loads.
 */
export function watch(page) {
  const [elsewhere, errors] = [[], []];
  page.on('request', (request) => {
    const { hostname, protocol } = new URL(request.url());
    if (hostname !== '127.0.0.1' && !['data:', 'blob:'].includes(protocol)) elsewhere.push(request.url());
  });
  page.on('pageerror', (error) => errors.push(error.stack));
  page.on('console', (message) => message.text().startsWith(VIOLATION) && errors.push(message.text()));
  page.addInitScript(logViolations, VIOLATION).catch((error) => errors.push(error.stack));
  return { elsewhere, errors };
}

/**
 * Makes every attempt to open an existing IndexedDB database wait, as on a busy machine. Returns a function that ends the wait.
 * `page` must have the origin of the database and stay open.
 */
export async function stallDatabase(page, name) {
  const holder = await page.evaluateHandle((wanted) => new Promise((resolve) => {
    indexedDB.open(wanted).onsuccess = ({ target: { result: database } }) => {
      // This upgrade waits for the connection above, and later requests queue behind it.
      const upgrade = indexedDB.open(wanted, database.version + 1);
      upgrade.onblocked = () => resolve(database);
      upgrade.onupgradeneeded = () => upgrade.transaction.abort();
      upgrade.onerror = (event) => event.preventDefault();
    };
  }), name);
  return () => holder.evaluate((database) => database.close());
}

/** From now on, the page's timers of exactly `heldMs` never fire. */
const holdTimers = (page, heldMs) => page.evaluate((held) => {
  const { setTimeout: later } = globalThis;
  globalThis.setTimeout = (run, ms, ...values) => later(run, ms === held ? 1e9 : ms, ...values);
}, heldMs);

const TOAST_MS = 6_000; // of web/pages/common/notices.js and web/pages/board/history/board.jsx
const LEAVE_MS = 500; // of web/pages/frame/frame.js

/** Keeps the page's toasts from timing out, so that a test on a busy machine cannot miss one. */
export const keepToasts = (page) => holdTimers(page, TOAST_MS);

/** Makes the header's link to the start page wait until the page has stored its card, however busy the machine is. */
export const storeCardBeforeLeaving = (page) => holdTimers(page, LEAVE_MS);

/** A window with its own browser profile that shows one drawing. */
export class Window {
  static async open(browser, http, board, { query = '' } = {}) {
    const window = new Window();
    window.context = await browser.newContext({ viewport: { width: 1000, height: 720 } });
    window.page = await window.context.newPage();
    Object.assign(window, watch(window.page));
    await window.page.goto(`${http}/pad?board=${board}${query}`);
    await window.live();
    return window;
  }

  state() {
    return this.page.evaluate(() => globalThis.inkmesh.board.state());
  }
  strokes() {
    return this.page.evaluate(() => globalThis.inkmesh.board.strokes());
  }

  /** Waits until `wanted(state)` is true, and returns that state. */
  async when(what, wanted, timeoutMs = PATIENCE_MS) {
    let last;
    try {
      return await until(what, async () => {
        last = await this.state();
        return wanted(last) && last;
      }, timeoutMs);
    } catch (error) {
      throw new Error(`${error.message}; the page: ${JSON.stringify(last)}`);
    }
  }

  async live() {
    await this.page.waitForFunction(() => globalThis.inkmesh !== undefined, undefined, { polling: 50 });
    return this.when('live', ({ subscription, complete }) => subscription === 'live' && complete);
  }

  /** Waits until the drawing has `count` strokes and none of this window is waiting. */
  async holds(count) {
    return this.when(`${count} strokes`, (now) =>
      now.subscription === 'live' && now.strokes === count && now.waiting === 0 && now.notInDrawing === 0);
  }

  /** The size of the drawing, a hash of its pixels, and the number of painted ones. */
  picture() {
    return this.page.evaluate(async () => {
      const { data, width, height } = globalThis.inkmesh.board.pixels();
      let painted = 0;
      for (let i = 3; i < data.length; i += 4) if (data[i] !== 0) ++painted;
      const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', data));
      return { width, height, painted, sha256: [...digest].map((byte) => byte.toString(16).padStart(2, '0')).join('') };
    });
  }

  /** Draws a line with the mouse. The points are fractions of the stage's size. */
  async mouse(points) {
    const box = await this.page.locator('#stage').boundingBox();
    const place = ([x, y]) => [box.x + x * box.width, box.y + y * box.height];
    const [first, ...rest] = points.map(place);
    await this.page.mouse.move(...first);
    await this.page.mouse.down();
    for (const point of rest) await this.page.mouse.move(...point, { steps: 3 });
    await this.page.mouse.up();
  }

  /**
   * Draws a line every 50 ms from within the page. Records when the page is connected to another node than `lost`, and when
   * the first line since then is in the drawing. The page measures, so that a busy machine adds no delay.
   */
  watchReturn(lost) {
    return this.page.evaluate((node) => {
      const { board } = globalThis.inkmesh;
      const noted = { drawn: 0 };
      let first;
      noted.timer = setInterval(() => {
        const now = board.state();
        const elsewhere = now.phase === 'connected' && now.node !== node;
        if (elsewhere) noted.connectedAt ??= Date.now();
        if (noted.backAt === undefined) {
          const x = 100 + (noted.drawn % 100) * 12;
          const ops = board.draw({ width: 4 }, [[x, 900], [x + 8, 930], [x, 960]]);
          ++noted.drawn;
          if (now.phase !== 'connected' || elsewhere) first ??= ops[0];
        }
        if (!elsewhere || first === undefined || noted.backAt !== undefined) return;
        if (board.strokes().some(({ client, op }) => client === now.client && op === first)) noted.backAt = Date.now();
      }, 50);
      globalThis.noted = noted;
    }, lost);
  }

  /** The times of watchReturn(), once the page has reconnected: {connectedAt, backAt, drawn}. */
  async returned() {
    await until('a stroke drawn since is in the drawing', () => this.page.evaluate(() => globalThis.noted.backAt));
    return this.page.evaluate(() => {
      clearInterval(globalThis.noted.timer);
      return { ...globalThis.noted };
    });
  }

  async reload() {
    await this.page.reload();
    await this.live();
  }

  async screenshot(test, name) {
    await sleep(150); // two frames and a transition
    const file = path.join(await artifactFolder(test), `${name}.png`);
    await this.page.screenshot({ path: file });
    return file;
  }

  async close() {
    await this.context.close();
  }
}
