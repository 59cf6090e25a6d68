// The CPU time of pages that move shapes with fields, and the stored bytes, beside Yjs with a map of maps.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { Person, Y } from '../../tests/e2e/support/yjs_people.mjs';
import { Editor, InkmeshClient } from '../../web/packages/client/inkmesh.js';
import { figure } from './figure.mjs';

const WebSocket = createRequire(new URL('../../tests/e2e/', import.meta.url))('ws');
const FRAME_MS = 16;

/**
 * @typedef {object} Page
 * @property {(ids: string[]) => void} create
 * @property {(ids: string[], x: number) => void} move
 * @property {(id: string) => number | undefined} x
 * @property {() => void} close
 */

/** @param {number} i */
const shape = (i) => ({ type: 'rectangle', x: 0, y: i, width: 80, height: 40, color: 'blue', text: `Card ${i}` });

/** @type {Record<string, (cluster: any, node: number, name: string) => Promise<Page>>} */
const KINDS = {
  async shapes(cluster, node, name) {
    const client = new InkmeshClient({ discover: cluster.nodes[node].http, stay: true, WebSocket });
    const editor = new Editor(client, name);
    await editor.subscription.once('live');
    return {
      create: (ids) => editor.batch(() => ids.forEach((id, i) => editor.setShape(id, shape(i)))),
      move: (ids, x) => editor.batch(() => ids.forEach((id, i) => editor.updateShape(id, { x, y: i + x })), { sameStep: x > 1 }),
      x: (id) => editor.shape(id)?.x,
      close: () => client.close(),
    };
  },
  async yjs(cluster, node, name) {
    const person = await new Person(cluster, node, name).synced();
    const shapes = /** @type {any} */ (person.doc.getMap('shapes'));
    const undo = new Y.UndoManager(shapes);
    const moveOne = (/** @type {any} */ one, /** @type {number} */ x, /** @type {number} */ y) => [one.set('x', x), one.set('y', y)];
    return {
      create: (ids) => person.doc.transact(() => ids.forEach((id, i) => shapes.set(id, new Y.Map(Object.entries(shape(i)))))),
      move: (ids, x) => person.doc.transact(() => ids.forEach((id, i) => moveOne(shapes.get(id), x, i + x))),
      x: (id) => shapes.get(id)?.get('x'),
      close: () => [undo.destroy(), person.leave()],
    };
  },
};

let drawings = 0;

/**
 * One page drags, and one at another node watches. Both run in this process.
 * @param {any} cluster @param {string} kind @param {number} count @param {number} frames
 * @returns {Promise<{cpuMs: number, bytes: number}>} `bytes`: as a size limit counts them, before any compaction.
 */
async function drag(cluster, kind, count, frames) {
  const name = `drawing_${++drawings}`;
  const [ann, bob] = await Promise.all([0, 1].map((node) => KINDS[kind](cluster, node, name)));
  const ids = Array.from({ length: count }, (_, i) => `shape:${i}`);
  const seen = (/** @type {number} */ x) => until('the other page has it', () => bob.x(ids[count - 1]) === x, 600_000);
  ann.create(ids);
  await seen(0);
  await sleep(500);
  const began = process.cpuUsage();
  for (let x = 1; x <= frames; ++x) {
    ann.move(ids, x);
    await sleep(FRAME_MS);
  }
  await seen(frames);
  const { user, system } = process.cpuUsage(began);
  assert.ok(ids.every((id) => bob.x(id) === frames));
  const { size } = await (await fetch(`${cluster.nodes[0].http}/channels/${kind === 'yjs' ? 'yjs:' : ''}${name}/files`)).json();
  for (const page of [ann, bob]) page.close();
  return { cpuMs: (user + system) / 1_000, bytes: size };
}

/** @param {object} settings @param {(cluster: any) => Promise<void>} run */
async function withCluster(settings, run) {
  const cluster = await Cluster.start({ settings });
  try {
    for (const kind in KINDS) await drag(cluster, kind, 50, 20); // compiles the hot functions
    await run(cluster);
  } finally {
    await cluster.stop();
  }
}

await withCluster({}, async (cluster) => {
  for (const [count, frames] of [[1, 300], [100, 60]]) {
    const [ours, theirs] = [await drag(cluster, 'shapes', count, frames), await drag(cluster, 'yjs', count, frames)];
    figure(`${frames} moves of ${count}: CPU time (goal: that of Yjs)`, ours.cpuMs, 'ms', { atMost: theirs.cpuMs });
    figure(`${frames} moves of ${count}: stored (goal: that of Yjs)`, ours.bytes / 1_024, 'KiB', { atMost: theirs.bytes / 1_024 });
  }
});

// At the default rate, 10,000 strokes take 50 s.
await withCluster({ limits: { publish_per_s: 100_000 } }, async (cluster) => {
  const [few, many] = [await drag(cluster, 'shapes', 1_000, 1), await drag(cluster, 'shapes', 10_000, 1)];
  figure('one move of 10,000, to one of 1,000: CPU time', many.cpuMs / few.cpuMs, 'times', { atMost: 12 });
  figure('one move of 10,000: CPU time (goal: that of Yjs)', many.cpuMs, 'ms', { atMost: (await drag(cluster, 'yjs', 10_000, 1)).cpuMs });
});
