// The jobs of growth_libraries.mjs for the JavaScript libraries. Each has a process of its own: library_jobs.mjs JOB URL SIZES.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { until } from '../../../tests/e2e/support/process.mjs';
import { open } from '../../../web/packages/client/inkmesh.js';
import { Client } from '../../../web/packages/server/index.js';
import { forEachOf, penStroke } from './growth.mjs';

const WebSocket = createRequire(new URL('../../../tests/e2e/', import.meta.url))('ws');

/** @typedef {(url: string, sizes: {strokes: number, drawings: number, shapes: number}) => Promise<unknown>} LibraryJob */

/** Runs `work` on a loaded drawing, and waits until it is saved. @param {string} url @param {string} channel @param {(drawing: any) => unknown} work */
async function inEditor(url, channel, work) {
  const drawing = await open(channel, { urls: [url], WebSocket });
  const saved = () => until('saved', () => drawing.saving.status === 'saved', 600_000);
  await saved();
  await work(drawing);
  await saved();
  drawing.client.close();
}

/** Gives each change a turn of its own, as the events of a pointer have. @param {number} count @param {(number: number) => unknown} change */
async function oneByOne(count, change) {
  for (let i = 0; i < count; ++i) {
    change(i);
    await nextTurn();
  }
}

/** @param {string} url @param {(client: Client) => Promise<unknown>} work */
function inBackEnd(url, work) {
  const client = new Client(url);
  return work(client).finally(() => client.close());
}

/** A store for follow() that has only the numbers of the drawings. */
function memoryStore() {
  /** @type {Map<string, any>} */
  const rows = new Map();
  /** @type {string[]} */
  let keys = [];
  /** @type {string | undefined} */
  let state;
  const saved = new Set();
  /** @type {import('../../../web/packages/server/rows.js').Transaction} */
  const transaction = {
    getState: () => state,
    putState: (text) => { state = text; },
    get: (key) => rows.get(key),
    put: (row) => rows.set(row.key, row),
    rows(after, limit, onlyWork) {
      if (keys.length < rows.size) keys = [...rows.keys()].sort();
      return keys.filter((key) => key > after).map((key) => rows.get(key)).filter((row) => !onlyWork || row.done < row.listed).slice(0, limit);
    },
    save: (row) => saved.add(row.key),
    remove: (row) => saved.delete(row.key),
  };
  return { saved, transaction: (/** @type {(transaction: any) => Promise<any>} */ body) => body(transaction) };
}

/** They build on each other. @type {Record<string, LibraryJob>} */
export const JOBS = {
  'browser: open a drawing': (url, { strokes }) => inEditor(url, 'drawn', (drawing) => assert.equal(drawing.strokes.length, strokes)),
  'browser: draw one by one': (url, { shapes }) => inEditor(url, 'pad', (drawing) => oneByOne(shapes, () => drawing.draw(penStroke()))),
  'browser: erase all and undo': (url) => inEditor(url, 'pad', (drawing) => {
    drawing.erase(drawing.strokes);
    drawing.undo();
  }),
  'browser: set shapes one by one': (url, { shapes }) =>
    inEditor(url, 'cards', (drawing) => oneByOne(shapes, (i) => drawing.setShape(`card${i}`, { x: i, y: 0, title: 'Milk' }))),
  'browser: open the shapes': (url, { shapes }) => inEditor(url, 'cards', (drawing) => assert.equal(drawing.shapes.size, shapes)),
  'browser: move all shapes in a step': (url) => inEditor(url, 'cards', (drawing) => drawing.batch(() => {
    for (const id of drawing.shapeIds) drawing.updateShape(id, { y: 1 });
  })),
  'browser: watch such a step': (url, { shapes }) => inEditor(url, 'cards', (drawing) => inBackEnd(url, async (client) => {
    await client.batch('cards', (step) => drawing.shapeIds.forEach((/** @type {string} */ id) => step.updateShape(id, { y: 2 })));
    await until('the step', () => drawing.shape(`card${shapes - 1}`).y === 2, 600_000);
  })),
  'browser: delete all shapes in a step': (url) => inEditor(url, 'cards', (drawing) => drawing.batch(() => {
    for (const id of drawing.shapeIds) drawing.deleteShape(id);
  })),
  'Node.js: publish': (url, { drawings }) => inBackEnd(url, (client) => forEachOf(drawings, () => client.publish('from_node', penStroke()))),
  'Node.js: history': (url, { strokes }) => inBackEnd(url, async (client) => assert.equal((await client.history('drawn')).visible().length, strokes)),
  'Node.js: set shapes': (url, { shapes }) => inBackEnd(url, (client) => client.batch('node_cards', (step) => {
    for (let i = 0; i < shapes; ++i) step.setShape(`card${i}`, { x: i, title: 'Milk' });
  })),
  'Node.js: read shapes': (url, { shapes }) => inBackEnd(url, async (client) => assert.equal((await client.shapes('node_cards')).size, shapes)),
  'Node.js: list': (url, { drawings }) => inBackEnd(url, async (client) => {
    const names = new Set();
    for await (const { channel } of client.channels('small_')) names.add(channel);
    assert.equal(names.size, drawings);
  }),
  'Node.js: follow': (url, { drawings }) => inBackEnd(url, async (client) => {
    const store = memoryStore();
    await client.follow(store, { prefix: 'small_', untilIdle: true });
    assert.equal(store.saved.size, drawings);
  }),
};

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [job, url, sizes] = process.argv.slice(2);
  await JOBS[job](url, JSON.parse(sizes));
}
