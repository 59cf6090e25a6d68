// The board opens quickly, stays smooth with thousands of shapes, and keeps what was drawn last in a tab that is closed.
import assert from 'node:assert/strict';
import { BoardWindow, storedNow } from '../../tests/e2e/support/board.mjs';
import { launch } from '../../tests/e2e/support/browser.mjs';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { bytesToOpen, circle, grab, manyShapes } from '../../tests/e2e/support/large_board.mjs';
import { until } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const SHAPES = 5_000;
const AUTHORS = 5; // a node takes about a thousand publishes of each at once
const AT_ONCE = 2_000;
const FRAMES = 200;
const BITS_PER_MS = 10_000; // 10 Mbit/s
const ROUND_TRIPS_MS = 8 * 40; // for the page, its files, and the WebSocket
const TABS = 4;
const MIDDLE = [640, 400];
const ALL_PIXELS = { deviceScaleFactor: 1 };

/**
 * Begins to count the processor time of a page's main thread.
 * @param {BoardWindow} window
 * @returns {Promise<() => Promise<number>>} Reads it, in ms.
 */
async function workOf(window) {
  const devtools = await window.context.newCDPSession(window.page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  return async () => {
    const { metrics } = await devtools.send('Performance.getMetrics');
    return metrics.find(({ name }) => name === 'TaskDuration').value * 1_000;
  };
}

/** A first visit, and then thousands of new shapes. */
async function measureNewBoard() {
  const window = await BoardWindow.lean(browser, ALL_PIXELS);
  const work = await workOf(window);
  const bytes = await bytesToOpen(window, `${node.http}/?board=many`);
  figure('first drawing possible at 10 Mbit/s', (bytes * 8) / BITS_PER_MS + (await work()) + ROUND_TRIPS_MS, 'ms', { atMost: 2_000 });

  await browser.startTracing(window.page, { categories: ['disabled-by-default-devtools.timeline'] });
  await window.add(...manyShapes(AT_ONCE));
  await window.saved();
  const { traceEvents } = JSON.parse(String(await browser.stopTracing()));
  assert.equal((await node.history('drawing_many')).strokes.length, AT_ONCE);
  const threadOf = ({ pid, tid }) => `${pid} ${tid}`;
  const main = new Set(traceEvents.filter(({ args }) => args?.name === 'CrRendererMain').map(threadOf));
  const tasks = traceEvents.filter((event) => event.name === 'RunTask' && main.has(threadOf(event)));
  figure('longest task after 2,000 new shapes', Math.max(...tasks.map(({ tdur = 0 }) => tdur / 1_000)), 'ms', { atMost: 200 });
  await window.close();
}

/** Opens a large board, and drags a shape while somebody watches. */
async function measureLargeBoard() {
  const authors = Array.from({ length: AUTHORS }, (_, i) => new Client({ urls: [node.ws], name: `author-${i}` }));
  await Promise.all(manyShapes(SHAPES).map((element, i) => authors[i % AUTHORS].publish('drawing_large', { e: element })));
  for (const author of authors) await author.close();

  const other = await BoardWindow.open(browser, node.http, 'large', { viewport: { width: 400, height: 300 } });
  const window = await BoardWindow.open(browser, node.http, 'large', ALL_PIXELS);
  const work = await workOf(window);
  await window.reload();
  await until('all shapes are shown', () =>
    window.page.evaluate((count) => globalThis.inkmesh.excalidraw.getSceneElements().length === count, SHAPES));
  figure('work to open 5,000 shapes', await work(), 'ms', { atMost: 3_000 });

  const looking = await circle(window, MIDDLE, FRAMES);
  const place = await grab(window, MIDDLE);
  const before = await work();
  const dragging = await circle(window, place, FRAMES);
  figure('work for a frame of a drag', ((await work()) - before) / FRAMES, 'ms', { atMost: 20 });
  figure('bytes of a drag, beside those of the pointer', dragging.join('').length / looking.join('').length, 'times', { atMost: 3 });
  assert.deepEqual([...window.errors, ...other.errors], []);
  await Promise.all([window.close(), other.close()]);
}

/** Encrypting a change takes a moment, and the browser does not wait for it. */
async function measureClosedTabs() {
  const first = await (await BoardWindow.create(browser)).visit(`${node.http}/encrypted#new=empty`);
  const link = first.page.url();
  for (let i = 0; i < TABS; ++i) {
    const tab = await BoardWindow.of(await first.context.newPage()).visit(link);
    await tab.write('word', [400 + 100 * i, 300]);
    await tab.page.close({ runBeforeUnload: true });
  }
  await first.reload();
  await first.saved();
  const { strokes } = await node.history(`drawing_u::${new URL(link).searchParams.get('board')}`);
  figure('last changes that closed tabs have lost', TABS - storedNow(strokes).length, 'changes', { atMost: 0 });
}

const cluster = await Cluster.start();
const [node] = cluster.nodes;
const browser = await launch();
try {
  await measureNewBoard();
  await measureLargeBoard();
  await measureClosedTabs();
} finally {
  await browser.close();
  await cluster.stop();
}
