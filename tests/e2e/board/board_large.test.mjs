// What a board costs in bytes and in writes of the browser, also with many shapes. bench/goals/board.mjs measures its speed.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, storedElements } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { bytesToOpen, circle, grab, manyShapes } from '../support/large_board.mjs';
import { until } from '../support/process.mjs';

const SHAPES = 600; // many times the publishes that a client has on their way
const PAGE_BYTES_MAX = 1_250_000; // a second at 10 Mbit/s
const SIGNALS = 5;

let cluster;
let node;
let browser;
let ann;
let pageBytes;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await launch();
  ann = await BoardWindow.lean(browser);
  pageBytes = await bytesToOpen(ann, `${node.http}/?board=many`);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

it('people can draw after few bytes', () => {
  assert.ok(pageBytes > 100_000 && pageBytes < PAGE_BYTES_MAX, `${pageBytes} bytes`);
});

it('hundreds of new shapes at once: the browser stores them together, and one undo takes them back', async () => {
  await ann.page.evaluate(() => {
    const { transaction } = IDBDatabase.prototype;
    globalThis.transactions = 0;
    IDBDatabase.prototype.transaction = function counted(...options) {
      ++globalThis.transactions;
      return transaction.apply(this, options);
    };
  });
  await ann.add(...manyShapes(SHAPES));
  await ann.saved();
  assert.equal((await storedElements(node, 'many')).length, SHAPES);
  const transactions = await ann.page.evaluate(() => globalThis.transactions);
  assert.ok(transactions < SHAPES / 4, `${transactions} transactions`);
  await ann.page.keyboard.press('Control+z');
  await ann.holds(0);
  await ann.page.keyboard.press('Control+Shift+z');
  await ann.saved();
});

it('a newcomer sees all of them, and a shape is dragged for few more bytes than the pointer costs', async () => {
  const bob = await (await BoardWindow.lean(browser, { viewport: { width: 400, height: 300 } })).show(node.http, 'many');
  await until('all are shown', () => bob.page.evaluate((count) => globalThis.inkmesh.excalidraw.getSceneElements().length === count, SHAPES));
  /** The mean size of the signals that a moving pointer causes. */
  const bytesOfSignal = async (centre, isWanted) => {
    const signals = [];
    await until(`${SIGNALS} signals`, async () => {
      const sent = (await circle(ann, centre, 10)).map((text) => JSON.parse(text));
      signals.push(...sent.filter(({ type, data }) => type === 'signal' && isWanted(data)));
      return signals.length >= SIGNALS;
    });
    return JSON.stringify(signals).length / signals.length;
  };
  await ann.page.keyboard.press('Escape');
  const looking = await bytesOfSignal([640, 300], ({ changes }) => changes.length === 0);
  const known = (await node.history('drawing_many')).strokes.length;
  const dragging = await bytesOfSignal(await grab(ann, [640, 300]), ({ changes }) => changes.length > 0);
  assert.equal((await node.history('drawing_many')).strokes.length, known, 'nothing is stored during the drag');
  await ann.page.mouse.up();
  assert.ok(dragging < 3 * looking, `${dragging} bytes, without dragging ${looking}`);
  assert.deepEqual([...ann.errors, ...bob.errors], []);
});
