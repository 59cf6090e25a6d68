import { launch } from '../../../tests/e2e/support/browser.mjs';
import { freePort, freePorts, until } from '../../../tests/e2e/support/process.mjs';
import { builtFolder } from '../support/built_files.mjs';
import { FakeCluster } from '../support/fake_cluster.mjs';

/** With this flag, a page whose files come from a test, and not from a server, may open connections to this machine. */
export const ALLOW_LOCAL_NETWORK = '--disable-features=LocalNetworkAccessChecks';

/** What the browser logs when a node dies, or when the page gives up on a slow one. */
const NETWORK_ERROR = /net::ERR_(CONNECTION_|EMPTY_RESPONSE|SOCKET_)|closed before the connection|Connection reset/;

/** An address of this machine at which nothing listens. */
export const deadAddress = async () => `127.0.0.1:${await freePort()}`;

/** The bundled pages on three simulated nodes, and a browser. */
export class Fixture {
  /** The windows of show(), by node. */
  #windows = new Map();

  async start() {
    // Reserved ports: no other process takes them while a node is killed.
    this.cluster = await new FakeCluster(builtFolder()).start(await freePorts(3));
    this.cluster.pages.set('/empty', '<!doctype html><link rel="icon" href="data:,">');
    this.browser = await launch();
    return this;
  }

  async stop() {
    await this.browser?.close();
    await this.cluster?.stop();
  }

  newContext(options = {}) {
    return this.browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  }

  /** A tab that lists its errors and requests, in a new browser profile unless `context` is given. */
  async newPage({ context, ...options } = {}) {
    const page = await (context ?? (await this.newContext(options))).newPage();
    page.faults = [];
    page.requested = [];
    page.on('pageerror', (error) => page.faults.push(String(error.stack ?? error)));
    page.on('console', (message) => {
      if (message.type() !== 'error' || NETWORK_ERROR.test(message.text())) return;
      page.faults.push(`${message.text()} (${message.location().url})`);
    });
    page.on('request', (request) => page.requested.push(new URL(request.url())));
    return page;
  }

  /** An empty page of node 0. Its scripts can import `/inkmesh.js`. */
  async openEmpty(options) {
    const page = await this.newPage(options);
    await page.goto(`http://${this.cluster.nodes[0].address}/empty`);
    return page;
  }

  /** Opens a board from node `i`, in a new tab unless `page` is given. The other options are those of newPage(). */
  async open(i, board, { page, query = '', ...options } = {}) {
    const tab = page ?? (await this.newPage(options));
    await tab.goto(`http://${this.cluster.nodes[i].address}/pad?board=${board}${query}`);
    await live(tab);
    return tab;
  }

  /** Opens a board in the window of node `i` that the tests of a file share. It stays open. A new profile would cost twice as much. */
  async show(i, board, { query } = {}) {
    if (!this.#windows.has(i)) this.#windows.set(i, await this.newPage());
    const page = this.#windows.get(i);
    page.faults.length = page.requested.length = 0;
    return this.open(i, board, { page, query });
  }
}

/** Waits until a function in the page returns something, and returns that. Unlike Playwright's default, it makes no frames. */
export async function when(page, wanted, argument) {
  const found = await page.waitForFunction(wanted, argument, { polling: 50 });
  return found.jsonValue();
}

export const live = (page) => when(page, () => window.inkmesh?.board.state().subscription === 'live');

/** Waits until the page is connected, and returns the id of its node. On a busy machine, a page may change its node at any time. */
export const nodeOf = (page) => when(page, () => window.inkmesh.board.state().node);

/** Waits until all publishes without an acknowledgement are in the browser's storage. */
export const allKept = (page) => when(page, () => window.inkmesh.board.state().unkept === 0);

/** Waits until the browser's storage has `count` publishes. It forgets acknowledged ones only after a second. */
export const keeps = (page, count) =>
  until(`${count} publishes in the storage`, async () => (await storedPublishes(page)) === count);

/** The number of publishes in the browser's storage, after all writes that have begun, also those of copies. */
export const storedPublishes = (page) =>
  page.evaluate(async () => {
    const resultOf = (request) =>
      new Promise((resolve, reject) =>
        Object.assign(request, { onsuccess: () => resolve(request.result), onerror: reject }),
      );
    const database = await resultOf(indexedDB.open('inkmesh'));
    const count = await resultOf(database.transaction(['outbox', 'copies']).objectStore('outbox').count());
    database.close();
    return count;
  });

export const state = (page) => page.evaluate(() => window.inkmesh.board.state());

/** A hash of the drawing's pixels. */
export const picture = (page) =>
  page.evaluate(async () => {
    const digest = await crypto.subtle.digest('SHA-256', window.inkmesh.board.pixels().data);
    return String(new Uint8Array(digest));
  });

/** Waits until everything is painted, and returns a hash of the pixels in the window. */
export async function shown(page) {
  await when(page, () => window.inkmesh.board.state().painted);
  return page.evaluate(async () => {
    const canvas = document.getElementById('picture');
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    return String(new Uint8Array(await crypto.subtle.digest('SHA-256', data)));
  });
}

export const strokes = (page) => page.evaluate(() => window.inkmesh.board.strokes());
export const draw = (page, points, style = {}) =>
  page.evaluate(([s, p]) => window.inkmesh.board.draw(s, p), [style, points]);

/** Waits until the page shows `count` strokes and all its own are acknowledged. */
export const showsAll = (page, count) =>
  when(
    page,
    (n) => {
      const { strokes: drawn, notInDrawing, waiting } = window.inkmesh?.board.state() ?? {};
      return drawn === n && notInDrawing === 0 && waiting === 0;
    },
    count,
  );

/** The points of a wavy line. Each costs a frame when it is drawn with the mouse. */
export const wave = (x, y) => Array.from({ length: 4 }, (_, i) => [x + i * 70, y + (i % 2) * 40]);

/** Draws with the mouse. `places` are pixels of the window. */
export async function scribble(page, places, { lift = true } = {}) {
  await page.mouse.move(...places[0]);
  await page.mouse.down();
  for (const place of places.slice(1)) await page.mouse.move(...place);
  if (lift) await page.mouse.up();
}

/** The number of painted pixels of the drawing. */
export const inked = (page) =>
  page.evaluate(() => {
    const { data } = window.inkmesh.board.pixels();
    let count = 0;
    for (let i = 3; i < data.length; i += 4) if (data[i]) ++count;
    return count;
  });
