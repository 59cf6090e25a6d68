// A board with 5,000 elements. The limits are for the processor time of the page's main thread, so a busy machine does not matter.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { patience, until } from '../support/process.mjs';

const ELEMENTS = 5_000;
const AUTHORS = 5; // a node takes about a thousand publishes of each at once
const AT_ONCE = 2_000;
const TASK_MS = 200; // the editor itself needs about half of it
const OPEN_MS = 3_000;
const FRAME_MS = 20; // 50 frames a second
const FRAMES = 200;
const BITS_PER_MS = 10_000; // 10 Mbit/s
const ROUND_TRIP_MS = 40;
const ROUND_TRIPS = 8; // for the page, its files, and the WebSocket

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const element = (i) => ({
  id: `shape-${i}`, type: ['rectangle', 'ellipse', 'diamond'][i % 3], x: (i % 100) * 120, y: Math.floor(i / 100) * 90, width: 100,
  height: 70, angle: 0, strokeColor: '#1e1e1e', backgroundColor: '#a5d8ff', fillStyle: 'solid', strokeWidth: 2,
  strokeStyle: 'solid', roughness: 1, opacity: 100, groupIds: [], frameId: null, index: `b${String(i).padStart(4, '0')}V`,
  roundness: null, seed: i + 1, version: 1, versionNonce: i + 1, isDeleted: false, boundElements: [], updated: 1, link: null,
  locked: false,
});

/** Moves the pointer in a circle, one step a frame. Returns the processor time of a frame in ms, and the bytes sent. */
async function circle(window, devtools, [x, y]) {
  let bytes = 0;
  const count = ({ response }) => (bytes += response.payloadData.length);
  devtools.on('Network.webSocketFrameSent', count);
  const before = await time(devtools);
  await window.page.evaluate(([left, top, frames]) => new Promise((resolve) => {
    const canvas = document.querySelector('canvas.interactive');
    let frame = 0;
    const step = () => {
      const place = { clientX: left + 150 * Math.sin(frame / 20), clientY: top + 100 * Math.cos(frame / 20) };
      canvas.dispatchEvent(new PointerEvent('pointermove', { ...place, pointerId: 1, bubbles: true }));
      if (++frame < frames) requestAnimationFrame(step);
      else resolve();
    };
    step();
  }), [x, y, FRAMES]);
  const ms = ((await time(devtools)) - before) / FRAMES;
  devtools.off('Network.webSocketFrameSent', count);
  return { ms, bytes };
}

/** The processor time of the page's main thread, in ms. */
async function time(devtools) {
  const { metrics } = await devtools.send('Performance.getMetrics');
  return metrics.find(({ name }) => name === 'TaskDuration').value * 1_000;
}

it('the first drawing is possible within 2 s at 10 Mbit/s', async () => {
  const context = await browser.newContext();
  const page = await context.newPage();
  const devtools = await context.newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  await devtools.send('Network.enable');
  let bytes = 0;
  devtools.on('Network.loadingFinished', ({ encodedDataLength }) => (bytes += encodedDataLength));
  await page.goto(`${cluster.nodes[0].http}/?board=first`);
  await page.waitForFunction(() => globalThis.inkmesh?.excalidraw?.getAppState().isLoading === false, undefined, { timeout: 60_000 });
  const [loadMs, workMs] = [(bytes * 8) / BITS_PER_MS, await time(devtools)];
  console.log(`${Math.round(bytes / 1000)} KB in ${Math.round(loadMs)} ms, and ${Math.round(workMs)} ms of work`);
  assert.ok(loadMs + workMs + ROUND_TRIPS * ROUND_TRIP_MS < 2_000 * patience);
  await context.close();
});

it('2,000 new shapes at once: the page goes on answering, and the browser stores them together', async () => {
  const window = await BoardWindow.open(browser, cluster.nodes[0].http, 'many');
  await window.page.evaluate(() => {
    const { transaction } = IDBDatabase.prototype;
    globalThis.transactions = 0;
    IDBDatabase.prototype.transaction = function counted(...options) {
      ++globalThis.transactions;
      return transaction.apply(this, options);
    };
  });
  await browser.startTracing(window.page, { categories: ['disabled-by-default-devtools.timeline'] });
  await window.page.evaluate(
    (text) => globalThis.inkmesh.excalidraw.updateScene({ elements: JSON.parse(text), captureUpdate: 'IMMEDIATELY' }),
    JSON.stringify(Array.from({ length: AT_ONCE }, (_, i) => element(i))));
  await until('it is stored', async () => {
    const { strokes } = await cluster.nodes[0].history('drawing_many');
    return strokes.length === AT_ONCE;
  }, 120_000, 500);
  await window.saved(60_000);
  const { traceEvents } = JSON.parse(await browser.stopTracing());
  const threadOf = ({ pid, tid }) => `${pid} ${tid}`;
  const main = new Set(traceEvents.filter(({ args }) => args?.name === 'CrRendererMain').map(threadOf));
  const tasks = traceEvents.filter((event) => event.name === 'RunTask' && main.has(threadOf(event)));
  const longest = Math.max(...tasks.map(({ tdur = 0 }) => tdur / 1_000));
  const transactions = await window.page.evaluate(() => globalThis.transactions);
  console.log(`longest task: ${Math.round(longest)} ms; ${transactions} transactions`);
  assert.ok(longest > 0 && longest < TASK_MS * patience, `a task of ${longest} ms`);
  assert.ok(transactions < AT_ONCE / 4, `${transactions} transactions`);
  await window.page.keyboard.press('Control+z');
  await until('one undo takes all back', async () => (await window.scene()).length === 0);
  await window.close();
});

it('opens quickly, and a shape is dragged smoothly and with few bytes', async () => {
  const authors = Array.from({ length: AUTHORS }, (_, i) => new Client({ urls: [cluster.urls[i % 3]], name: `author-${i}` }));
  await Promise.all(Array.from({ length: ELEMENTS }, (_, i) => authors[i % AUTHORS].publish('drawing_large', { e: element(i) })));
  for (const author of authors) await author.close();

  const other = await BoardWindow.open(browser, cluster.nodes[1].http, 'large', { viewport: { width: 400, height: 300 } });
  const window = await BoardWindow.open(browser, cluster.nodes[0].http, 'large');
  const devtools = await window.context.newCDPSession(window.page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  await devtools.send('Network.enable');
  await window.page.reload();
  await until('all elements are shown', async () => (await window.scene()).length === ELEMENTS, 60_000, 500);
  const openMs = await time(devtools);

  const middle = [640, 400];
  const looking = await circle(window, devtools, middle);
  const id = await window.page.evaluate(([x, y]) => {
    const { excalidraw } = globalThis.inkmesh;
    const { scrollX, scrollY } = excalidraw.getAppState();
    const distance = (shape) => Math.hypot(shape.x + 50 + scrollX - x, shape.y + 35 + scrollY - y);
    return excalidraw.getSceneElements().reduce((a, b) => (distance(a) < distance(b) ? a : b)).id;
  }, middle);
  const place = await window.place(id);
  await window.page.mouse.move(...place);
  await window.page.mouse.down();
  const dragging = await circle(window, devtools, place);
  await window.page.mouse.up();
  console.log(`open: ${Math.round(openMs)} ms; a frame: ${looking.ms.toFixed(1)} ms, while dragging ${dragging.ms.toFixed(1)} ms; `
    + `bytes sent for ${FRAMES} frames: ${looking.bytes}, while dragging ${dragging.bytes}`);
  assert.ok(openMs < OPEN_MS * patience, `open: ${openMs} ms`);
  assert.ok(dragging.ms < FRAME_MS * patience, `a frame: ${dragging.ms} ms`);
  assert.ok(looking.bytes > 0 && dragging.bytes < 3 * looking.bytes, `${dragging.bytes} bytes, without dragging ${looking.bytes}`);
  assert.deepEqual([...window.errors, ...other.errors], []);
});
