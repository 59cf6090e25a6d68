// 100 shapes of a Yjs board are dragged for 90 s at 60 Hz, which overwrites over a million values.
import assert from 'node:assert/strict';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until, watchMemory } from '../../tests/e2e/support/process.mjs';
import { dragShapes, fetchUpdate } from '../../tests/e2e/support/yjs_documents.mjs';
import { openPage } from '../../tests/e2e/support/yjs_pages.mjs';
import { figure } from './figure.mjs';

const FRAMES_PER_S = 60;
const FRAMES = 90 * FRAMES_PER_S;

const cluster = await Cluster.start();
try {
  const memories = await Promise.all(cluster.nodes.map((/** @type {{ pid: number }} */ { pid }) => watchMemory(pid)));
  const page = await openPage('provider-4.8', cluster.nodes[0], 'board').saved();
  const began = performance.now();
  for (let frame = 0; frame < FRAMES; ++frame) {
    dragShapes(page.doc, frame);
    await sleep(Math.max(0, began + (frame * 1_000) / FRAMES_PER_S - performance.now()));
  }
  const dropped = performance.now();
  page.write('dropped');
  await page.saved();
  figure('from the last edit until all is saved', performance.now() - dropped, 'ms', { atMost: 1_000 });
  assert.deepEqual(page.closes, []);

  const asked = performance.now();
  const update = await fetchUpdate(cluster.nodes[1], 'board');
  figure('GET of the document at another node', performance.now() - asked, 'ms', { atMost: 3_000 });
  figure('size of the document', update.length / 2 ** 20, 'MiB', { atMost: 16 });

  const opened = performance.now();
  const late = openPage('y-websocket-3.1', cluster.nodes[2], 'board');
  await until('the whole board', () => late.text.length > 0);
  figure('opening, until Yjs has built it', (performance.now() - opened) / 1_000, 's', { atMost: 20 });
  assert.deepEqual(late.doc.getMap('shapes').toJSON(), page.doc.getMap('shapes').toJSON());

  const peaks = await Promise.all(memories.map(async (memory) => (await memory.stop()).peak));
  figure('peak memory of a node', Math.max(...peaks), 'MiB', { atMost: 100 });
} finally {
  await cluster.stop();
}
