// Yjs clients at the default limits: the memory that a node needs up to them, and how soon it refuses what is beyond.
import assert from 'node:assert/strict';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { until, watchMemory } from '../../tests/e2e/support/process.mjs';
import { docWith, nested, noise, postUpdate, updateOf } from '../../tests/e2e/support/yjs_documents.mjs';
import { leave, openPage, sharedSocket } from '../../tests/e2e/support/yjs_pages.mjs';
import { figure } from './figure.mjs';

const MIB = 2 ** 20;
const CLIENT = 'provider-4.8';

/** @typedef {{ http: string, pid: number }} Node */

/** Reports the time from now until the event. @param {string} name @param {number} atMost in ms @param {Promise<unknown>} event */
async function time(name, atMost, event) {
  const began = performance.now();
  await event;
  figure(name, performance.now() - began, 'ms', { atMost });
}

/**
 * Plays a scene on a new cluster, and reports the peak memory.
 * @param {string} name @param {number} atMost in MiB @param {(node: Node) => Promise<void>} scene
 */
async function play(name, atMost, scene) {
  const cluster = await Cluster.start();
  try {
    const memories = await Promise.all(cluster.nodes.map((/** @type {Node} */ { pid }) => watchMemory(pid, 10)));
    await scene(cluster.nodes[0]);
    const peaks = await Promise.all(memories.map(async (memory) => (await memory.stop()).peak));
    figure(`${name}: peak memory of a node`, Math.max(...peaks), 'MiB', { atMost });
  } finally {
    await cluster.stop();
  }
}

await play('6,000 rows', 50, async (node) => {
  const page = await openPage(CLIENT, node, 'rows').saved();
  for (let row = 0; row < 6_000; ++row) page.doc.getArray('rows').push([{ row }]);
  await time('6,000 rows, pushed one by one, are saved', 2_000, page.saved());
});

await play('input beyond a limit', 50, async (node) => {
  const [early, long, deep] = await Promise.all(['early', 'long', 'deep'].map((room) => openPage(CLIENT, node, room).saved()));
  deep.values.set('tree', nested(1_001));
  await time('a value of 1,001 levels is refused', 250, deep.refused(/1,000 levels/));
  // A node that has just started may be behind, and asks to try again.
  early.values.set('video', noise(33 * MIB));
  await early.refused(/limits\.document_message/);
  early.leave();
  long.values.set('video', noise(33 * MIB));
  await time('a message of 33 MiB is refused', 1_000, long.refused(/limits\.document_message/));
  leave(long, deep);
});

await play('a full document', 400, async (node) => {
  const page = await openPage(CLIENT, node, 'full').saved();
  for (const name of ['first', 'second']) {
    page.values.set(name, noise(31 * MIB));
    await time(`the ${name} value of 31 MiB is saved`, 5_000, page.saved());
  }
  page.values.set('photo', noise(3 * MIB));
  await time('an edit that does not fit is refused', 10_000, page.refused(/limits\.document \(/));
  const answer = postUpdate(node, 'full', updateOf(docWith('posted', noise(3 * MIB))));
  await time('a POST that does not fit is refused', 1_000, answer);
  assert.equal((await answer).status, 413);
  const late = openPage('y-websocket-3.1', node, 'full');
  await time('the full document opens', 5_000, until('both values', () => late.values.size === 2));
});

await play('5,000 documents on one socket', 200, async (node) => {
  const socket = sharedSocket(CLIENT, node);
  /** @param {number} i */
  const open = (i) => openPage(CLIENT, node, `chapter ${i}`, { socket });
  await open(0).saved();
  const pages = Array.from({ length: 4_999 }, (_, i) => open(i + 1));
  await time('5,000 documents open', 15_000, until('all documents', () => pages.every(({ provider }) => provider.synced)));
  await time('one more document is refused', 250, open(5_000).refused(/limits\.documents_per_connection/));
});
