// Headless Chromium with the Excalidraw board of a node. web/README.md describes the page's interface for tests.
import assert from 'node:assert/strict';
import { watch } from './browser.mjs';
import { PATIENCE_MS, until } from './process.mjs';

/** Properties in which the author's editor may differ from that of others. */
const OWN = ['version', 'versionNonce', 'updated', 'index', 'lastCommittedPoint', 'status'];

/** Between two looks at a page. Each costs processor time in three processes. */
const POLL_MS = 60;
/** Painted pixels for each one of the layout. Few are enough for tests that look at no picture. */
const PIXELS = 0.25;
/** Longer than the binding waits before it stores a change, and before it reports its state (web/packages/excalidraw/binding.js). */
const BINDING_TIMERS_MS = [130, 40];

/** An element as the editor makes it: a rectangle, unless `properties` say otherwise. */
export const shape = (id, properties) => ({
  id, type: 'rectangle', x: 300, y: 300, width: 100, height: 100, angle: 0, strokeColor: '#1e1e1e', backgroundColor: 'transparent',
  fillStyle: 'solid', strokeWidth: 2, strokeStyle: 'solid', roughness: 1, opacity: 100, groupIds: [], frameId: null, index: null,
  roundness: null, seed: 1, version: 1, versionNonce: 1, isDeleted: false, boundElements: null, updated: 1, link: null, locked: false,
  ...properties,
});

/** A text as the editor makes it. */
export const textShape = (id, text, properties) => shape(id, {
  type: 'text', text, originalText: text, width: 90, height: 25, fontSize: 20, fontFamily: 5, lineHeight: 1.25, textAlign: 'left',
  verticalAlign: 'top', containerId: null, autoResize: true, ...properties,
});

/**
 * Runs in a page. Excalidraw asks for every frame in case somebody points with a laser, which costs a tenth of a core for each open
 * board. So a callback that has asked for the next frame several times in a row gets it only after a pause.
 */
function slowEndlessAnimations() {
  const [FRAMES, PAUSE_MS] = [5, 1_000];
  const { requestAnimationFrame: request, cancelAnimationFrame: cancel } = globalThis;
  let inRow = 0;
  globalThis.requestAnimationFrame = (callback) => {
    const count = inRow + 1;
    const run = (now) => {
      inRow = count;
      try {
        callback(now);
      } finally {
        inRow = 0;
      }
    };
    return count > FRAMES ? -setTimeout(() => run(performance.now()), PAUSE_MS) : request(run);
  };
  globalThis.cancelAnimationFrame = (id) => (id < 0 ? clearTimeout(-id) : cancel(id));
}

/**
 * A window with its own browser profile that shows one board at a time. The next board in the same window costs less than half as
 * much as a new window, because the scripts are compiled.
 */
export class BoardWindow {
  /** An empty window. `options`: of Playwright's newContext(). */
  static async create(browser, options) {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, deviceScaleFactor: PIXELS, ...options });
    await context.addInitScript(slowEndlessAnimations);
    return BoardWindow.of(await context.newPage());
  }

  /**
   * The same, but its pages load fonts and scripts only when they need them. Otherwise they load all of them after 3 s, in case their
   * node dies, which costs more than to open the board.
   */
  static async lean(browser, options) {
    const window = await BoardWindow.create(browser, options);
    await window.context.addInitScript(() => {
      document.fonts[Symbol.iterator] = () => [].values();
      addEventListener('DOMContentLoaded', () => document.querySelectorAll('link[rel=later]').forEach((link) => link.remove()));
    });
    return window;
  }

  static of(page) {
    return Object.assign(new BoardWindow(), { context: page.context(), page }, watch(page));
  }

  static async open(browser, http, board, { query, wait, ...options } = {}) {
    return (await BoardWindow.create(browser, options)).show(http, board, { query, wait });
  }

  show(http, board, { query = '', wait } = {}) {
    return this.visit(`${http}/?board=${board}${query}`, { wait });
  }

  /** Loads a page, also if its address differs from the last one only behind the `#`. */
  async visit(address, { wait = true } = {}) {
    if (address.split('#')[0] === this.page.url().split('#')[0]) await this.page.goto('about:blank');
    await this.page.goto(address);
    if (wait) await this.live();
    return this;
  }

  /** Leaves the board, which costs processor time as long as it is open. Fails if its page has had an error. */
  async leave() {
    await this.page.goto('about:blank');
    assert.deepEqual(this.errors.splice(0), []);
  }

  async reload() {
    await this.page.reload();
    await this.live();
  }

  state() {
    return this.page.evaluate(() => globalThis.inkmesh?.state);
  }

  async live() {
    await this.page.waitForFunction(
      () => globalThis.inkmesh?.state.connection === 'live'
        && globalThis.inkmesh.excalidraw?.getAppState().isLoading === false,
      undefined, { polling: POLL_MS });
    await this.pass(BINDING_TIMERS_MS[1]);
  }

  /**
   * Waits until the page has run its timers that are due within so many ms, and React has rendered what they changed. Timers and
   * messages keep their order within a page, so this holds on a busy machine, too.
   */
  pass(...times) {
    return this.page.evaluate(async (waits) => {
      const { port1, port2 } = new MessageChannel();
      const rendered = async () => {
        for (let i = 0; i < 6; ++i) { // React takes a message for each rendering, and one for its effects
          port2.postMessage(i);
          await new Promise((resolve) => (port1.onmessage = resolve));
        }
      };
      await rendered();
      for (const ms of waits) {
        await new Promise((resolve) => setTimeout(resolve, ms));
        await rendered();
      }
      port1.close();
    }, times);
  }

  /** Waits until the page has painted, and has done what follows from that. */
  async painted() {
    await this.page.evaluate(async () => {
      for (let i = 0; i < 2; ++i) await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    });
    await this.pass();
  }

  /** Waits until finished changes are handed to the client, and state() says so. */
  handedOver() {
    return this.pass(...BINDING_TIMERS_MS);
  }

  /** Waits until everything that was changed here is stored. */
  async saved(timeoutMs = PATIENCE_MS) {
    await this.handedOver();
    return until('saved', async () => {
      const { connection, waiting, error } = await this.state();
      if (error) throw new Error(error);
      return connection === 'live' && waiting === 0;
    }, timeoutMs, POLL_MS);
  }

  /** Waits until `wanted(elements)` is true for the visible elements, and returns them. */
  async when(what, wanted) {
    let elements;
    try {
      await until(what, async () => wanted((elements = await this.elements())), PATIENCE_MS, POLL_MS);
    } catch (error) {
      error.message += `; the page shows ${JSON.stringify(elements)?.slice(0, 2_000)}`;
      throw error;
    }
    return elements;
  }

  /** Waits until so many elements are visible, and returns them. */
  holds(count) {
    return this.when(`${count} elements`, ({ length }) => length === count);
  }

  async elements() {
    return (await this.scene()).map((element) => JSON.parse(element));
  }

  /** The visible elements in their order, as JSON. */
  scene() {
    return this.page.evaluate((own) => {
      const elements = globalThis.inkmesh.excalidraw.getSceneElements();
      return elements.map((element) => JSON.stringify(Object.fromEntries(
        Object.entries({ ...element, boundElements: element.boundElements ?? [] })
          .filter(([name]) => !own.includes(name)).sort(([a], [b]) => (a < b ? -1 : 1)))));
    }, OWN);
  }

  /** Draws with a tool: `r` rectangle, `o` ellipse, `a` arrow, `p` pen. The points are pixels of the window. */
  async draw(tool, ...points) {
    await this.page.keyboard.press('Escape');
    await this.page.keyboard.press(tool);
    await this.drag(...points);
  }

  async drag([x, y], ...points) {
    const { mouse } = this.page;
    await mouse.move(x, y);
    await mouse.down();
    for (const point of points) await mouse.move(...point);
    await mouse.up();
  }

  /** Writes a text at a place of the window. */
  async write(text, [x, y]) {
    const { keyboard, mouse } = this.page;
    await keyboard.press('Escape');
    await keyboard.press('t');
    await mouse.click(x, y);
    await this.type(text);
    await keyboard.press('Escape');
  }

  /** Types into the text that is being opened. The editor gives it the focus a moment later: until then, letters choose tools. */
  async type(text) {
    await this.page.waitForFunction(() => document.activeElement.matches('.excalidraw-wysiwyg'), undefined, { polling: POLL_MS });
    await this.page.keyboard.insertText(text);
  }

  /** Adds elements of shape() as one step of this person, for a fraction of the cost of draw(). */
  async add(...added) {
    await this.page.evaluate((text) => {
      const { excalidraw } = globalThis.inkmesh;
      const elements = [...excalidraw.getSceneElementsIncludingDeleted(), ...JSON.parse(text)];
      excalidraw.updateScene({ elements, captureUpdate: 'IMMEDIATELY' });
    }, JSON.stringify(added));
    await this.pass();
  }

  /** Selects elements, as a click on each would do. The editor applies this later, and a key that is pressed before acts on the old
   * selection. */
  async select(...ids) {
    const wanted = ids.sort().join();
    await this.page.evaluate((selected) => globalThis.inkmesh.excalidraw.updateScene({
      appState: { selectedElementIds: Object.fromEntries(selected.map((id) => [id, true])) },
    }), ids);
    await this.page.waitForFunction((selected) => {
      const { selectedElementIds } = globalThis.inkmesh.excalidraw.getAppState();
      return Object.keys(selectedElementIds).filter((id) => selectedElementIds[id]).sort().join() === selected;
    }, wanted, { polling: POLL_MS });
  }

  /** Changes properties of an element, as the panel with its properties does. */
  async change(id, properties) {
    await this.page.evaluate(([wanted, changes]) => {
      const { excalidraw } = globalThis.inkmesh;
      const elements = excalidraw.getSceneElementsIncludingDeleted().map((element) => (element.id !== wanted ? element
        : { ...element, ...changes, version: element.version + 1, versionNonce: Math.floor(Math.random() * 2 ** 31) }));
      excalidraw.updateScene({ elements, captureUpdate: 'IMMEDIATELY' });
    }, [id, properties]);
    await this.pass();
  }

  /** Where an element's centre is in the window, and its id. Undefined if it is not visible. */
  place(id) {
    return this.page.evaluate((wanted) => {
      const { excalidraw } = globalThis.inkmesh;
      const { scrollX, scrollY, zoom } = excalidraw.getAppState();
      const found = excalidraw.getSceneElements().find((element) => element.id === wanted);
      return found && [(found.x + found.width / 2 + scrollX) * zoom.value, (found.y + found.height / 2 + scrollY) * zoom.value];
    }, id);
  }

  /**
   * What the page's origin has in IndexedDB, as {store, key, text}. With `only`, the name of a database, it reads that one, and
   * rejects if it does not exist. Use that after clearSiteData(), when Chromium may never answer indexedDB.databases().
   */
  kept(only) {
    return this.page.evaluate(async (wanted) => {
      const done = (request) => new Promise((resolve, reject) => {
        Object.assign(request, { onsuccess: () => resolve(request.result), onerror: reject });
      });
      const textOf = (value) => (value instanceof Uint8Array ? new TextDecoder('latin1').decode(value) : JSON.stringify(value));
      const entries = [];
      for (const { name } of wanted ? [{ name: wanted }] : await indexedDB.databases()) {
        const opening = indexedDB.open(name);
        opening.onupgradeneeded = () => opening.transaction.abort(); // the page would find it without its stores
        const database = await done(opening);
        for (const store of database.objectStoreNames) {
          const content = database.transaction(store).objectStore(store);
          const [keys, values] = await Promise.all([done(content.getAllKeys()), done(content.getAll())]);
          entries.push(...values.map((value, i) => ({ store, key: String(keys[i]), text: textOf(value) })));
        }
        database.close();
      }
      return entries;
    }, only);
  }

  /** Cuts this window off from all nodes. */
  disconnect() {
    return this.page.evaluate(() => globalThis.inkmesh.client.close());
  }
  connect() {
    return this.page.evaluate(() => globalThis.inkmesh.client.connect());
  }

  async close() {
    await this.context.close();
  }
}

/** Waits until all windows show the same scene, and returns it. */
export async function sameScene(windows, timeoutMs = PATIENCE_MS) {
  await Promise.all(windows.map((window) => window.saved(timeoutMs)));
  let scenes;
  try {
    await until('the same scene', async () => {
      scenes = await Promise.all(windows.map((window) => window.scene()));
      return scenes.every((scene) => JSON.stringify(scene) === JSON.stringify(scenes[0]));
    }, timeoutMs, 2 * POLL_MS);
  } catch (error) {
    for (const [i, scene] of scenes.entries()) {
      const missing = scenes[0].filter((element) => !scene.includes(element));
      const extra = scene.filter((element) => !scenes[0].includes(element));
      error.message += `\nwindow ${i}: ${scene.length} elements; only in window 0: ${missing}; only here: ${extra}`;
    }
    throw error;
  }
  return scenes[0].map((element) => JSON.parse(element));
}

/** Waits until all windows show the same scene and `wanted(elements)` is true for it, and returns it. */
export async function sameSceneWhen(windows, what, wanted) {
  let scene;
  try {
    await until(what, async () => wanted((scene = await sameScene(windows))));
  } catch (error) {
    error.message += `; the pages show ${JSON.stringify(scene)}`;
    throw error;
  }
  return scene;
}

/** Waits until all windows show the same scene of so many elements, and returns it. */
export const allHold = (windows, count) => sameSceneWhen(windows, `${count} elements`, ({ length }) => length === count);

/** The elements that a node has of a board that is not encrypted. Of changes at the same moment, each one counts. */
export async function storedElements(node, board) {
  const { strokes } = await node.history(`drawing_${board}`);
  return storedNow(strokes).map(({ data }) => data.e).filter((element) => element && !element.isDeleted);
}

let lastOp = 0;
/** Publishes a stroke as a program does, over HTTP. */
export async function post(node, channel, stroke, headers = {}) {
  const body = JSON.stringify({ client: 'backend', op: ++lastOp, ...stroke });
  await until(`${node.id} takes a stroke`, async () => {
    const answer = await fetch(`${node.http}/channels/${channel}/strokes`, { method: 'POST', body, headers });
    const text = await answer.text();
    assert.ok(answer.ok, `${answer.status} ${text}`);
    return true;
  });
}

/** The strokes of a channel that no other one removes. */
export function storedNow(strokes) {
  const covers = (removes, { origin, seq }) => (removes?.[origin] ?? []).some(([first, last]) => first <= seq && seq <= last);
  return strokes.filter((stroke) => 'data' in stroke && !strokes.some(({ removes }) => covers(removes, stroke)));
}
