// Headless Chromium with the Excalidraw board of a node. web/README.md describes the page's interface for tests.
import { watch } from './browser.mjs';
import { PATIENCE_MS, sleep, until } from './process.mjs';

/** Properties in which the author's editor may differ from that of others. */
const OWN = ['version', 'versionNonce', 'updated', 'index', 'lastCommittedPoint', 'status'];

/** A window with its own browser profile that shows one board. */
export class BoardWindow {
  static async open(browser, http, board, { query = '', wait = true, ...options } = {}) {
    const window = new BoardWindow();
    window.context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
    window.page = await window.context.newPage();
    Object.assign(window, watch(window.page));
    await window.page.goto(`${http}/?board=${board}${query}`);
    if (wait) await window.live();
    return window;
  }

  state() {
    return this.page.evaluate(() => globalThis.inkmesh?.state);
  }

  async live() {
    await this.page.waitForFunction(
      () => globalThis.inkmesh?.state.connection === 'live'
        && globalThis.inkmesh.excalidraw?.getAppState().isLoading === false,
      undefined, { polling: 50 });
  }

  /** Waits until everything that was changed here is stored. */
  async saved(timeoutMs = PATIENCE_MS) {
    await sleep(200); // the editor reports changes with its next frame
    return until('saved', async () => {
      const { connection, waiting, error } = await this.state();
      if (error) throw new Error(error);
      return connection === 'live' && waiting === 0;
    }, timeoutMs);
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
    for (const point of points) await mouse.move(...point, { steps: 4 });
    await sleep(30);
    await mouse.up();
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
    }, wanted);
  }

  /** Changes properties of an element, as the panel with its properties does. */
  change(id, properties) {
    return this.page.evaluate(([wanted, changes]) => {
      const { excalidraw } = globalThis.inkmesh;
      const elements = excalidraw.getSceneElementsIncludingDeleted().map((element) => (element.id !== wanted ? element
        : { ...element, ...changes, version: element.version + 1, versionNonce: Math.floor(Math.random() * 2 ** 31) }));
      excalidraw.updateScene({ elements, captureUpdate: 'IMMEDIATELY' });
    }, [id, properties]);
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
  for (const window of windows) await window.saved(timeoutMs);
  let scenes;
  try {
    await until('the same scene', async () => {
      scenes = await Promise.all(windows.map((window) => window.scene()));
      return scenes.every((scene) => JSON.stringify(scene) === JSON.stringify(scenes[0]));
    }, timeoutMs, 200);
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

/** The strokes of a channel that no other one removes. */
export function storedNow(strokes) {
  const covers = (removes, { origin, seq }) => (removes?.[origin] ?? []).some(([first, last]) => first <= seq && seq <= last);
  return strokes.filter((stroke) => 'data' in stroke && !strokes.some(({ removes }) => covers(removes, stroke)));
}
