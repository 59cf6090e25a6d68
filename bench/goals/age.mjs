// A stroke costs as much in a drawing with 5,000 origins or a million client names as in a young one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { STROKES, ageStore } from '../../tests/e2e/support/aged_store.mjs';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster, inkmesh, projectRoot } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until, watchMemory } from '../../tests/e2e/support/process.mjs';
import { Person, Y, sameText, yjsAddress } from '../../tests/e2e/support/yjs_people.mjs';
import { figure } from './figure.mjs';
import { mustRun } from './support/must_run.mjs';

const WebSocket = createRequire(path.join(projectRoot, 'tests/e2e/'))('ws');

const CLIENTS = 1_000_000;
const PER_S = 100;
const SECONDS = 40; // includes two comparisons of the cursors between the nodes, and a compaction of the document
const LONG_MS = 1_800_000;

/** @type {any[]} The old cluster, and a young one with the same strokes from a single origin. */
const clusters = [];

/** The processor time of all threads of all nodes. @param {any} cluster */
function processorNs(cluster) {
  let ns = 0;
  for (const { pid } of cluster.nodes) {
    for (const task of readdirSync(`/proc/${pid}/task`)) ns += parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'));
  }
  return ns;
}

/**
 * Gives both clusters the same load at the same time, and compares their processor time, with all background work.
 * @param {string} what
 * @param {(cluster: any) => Promise<{step: (n: number) => unknown, end: () => unknown}>} begin
 */
async function compare(what, begin) {
  const loads = await Promise.all(clusters.map(begin));
  const before = clusters.map(processorNs);
  const began = performance.now();
  for (let n = 0; n < PER_S * SECONDS; ++n) {
    for (const [turn, { step }] of loads.entries()) {
      await sleep(began + ((n + turn / 2) * 1000) / PER_S - performance.now());
      await step(n);
    }
  }
  const [old, young] = clusters.map((cluster, i) => processorNs(cluster) - before[i]);
  for (const { end } of loads) await end();
  figure(`processor time of ${what}, against a young one`, old / young, 'times', { atMost: 1.5 });
}

/** A person at each node. Every fourth stroke replaces the one before it. @param {string} channel */
const drawing = (channel) => async (/** @type {any} */ cluster) => {
  /** @type {any[]} */
  const people = cluster.urls.map((/** @type {string} */ url) => new Client({ urls: [url], keepStrokes: false }));
  for (const person of people) await person.subscribe(channel, { live: true });
  /** @type {any} */
  let last;
  const step = async (/** @type {number} */ n) => {
    const removes = n % 4 === 3 ? { [last.origin]: [[last.seq, last.seq]] } : undefined;
    last = await people[n % people.length].publish(channel, { n }, removes);
  };
  return { step, end: () => Promise.all(people.map((person) => person.close())) };
};

/** @param {any} cluster @param {number} strokes */
async function compacted(cluster, strokes) {
  for (const node of cluster.nodes)
    await until('the strokes are compacted', async () => (await node.status()).deletions.strokes >= strokes, LONG_MS, 1000);
}

/**
 * A typist at each node. They ignore what they receive, because Yjs is too slow for this rate in a document with 5,000 authors.
 * @param {any} cluster
 */
async function typing(cluster) {
  const typists = [0, 1].map((node) => ({ socket: new WebSocket(`${yjsAddress(cluster, node)}/old`), doc: new Y.Doc() }));
  await Promise.all(typists.map(({ socket }) => once(socket, 'open')));
  for (const { socket, doc } of typists) {
    socket.send(Uint8Array.of(0, 0, 1, 0)); // sync steps 1 and 2 of an empty document
    socket.send(Uint8Array.of(0, 1, 2, 0, 0));
    doc.on('update', (/** @type {Uint8Array} */ update) => socket.send(Uint8Array.of(0, 2, update.length, ...update)));
  }
  await compacted(cluster, 0.9 * STROKES); // a real document would have been merged long ago
  const step = (/** @type {number} */ n) => typists[n % 2].doc.getText('text').insert(n >> 1, 'y');
  const end = async () => {
    const reader = new Person(cluster, 0, 'old');
    await sameText([reader], (/** @type {string} */ text) => text.length === STROKES + PER_S * SECONDS);
    reader.leave();
    for (const { socket } of typists) socket.close();
  };
  return { step, end };
}

try {
  await mustRun('scripts/build', ['release', 'age_store']);
  for (const age of [{ clients: CLIENTS }, { origins: 1 }]) {
    const prepare = async (/** @type {any} */ { nodes }) => {
      for (const node of nodes) await ageStore(node, age);
    };
    clusters.push(await Cluster.start({ nodes: 2, prepare }));
  }
  await compare('a stroke in a drawing with 5,000 origins', drawing('drawing_old'));
  await compare('an edit in a document with 5,000 origins', typing);

  const [old] = clusters;
  const [node] = old.nodes;
  const { deletions } = await node.status();
  await mustRun(inkmesh, ['clear', node.http, 'crowd', '--yes']);
  await compacted(old, deletions.strokes + CLIENTS);
  await compare('a stroke in a cleared drawing with a million client names', drawing('crowd'));

  await node.stop();
  node.start();
  await old.ready();
  const memory = await watchMemory(node.pid);
  for (const when of ['first after a restart', 'again']) {
    const began = performance.now();
    await mustRun(inkmesh, ['tail', node.http, 'crowd', '--once']);
    figure(`time to open that drawing, ${when}`, (performance.now() - began) / 1000, 's', { atMost: 3 });
  }
  assert.ok((await node.history('crowd')).complete);
  figure('memory of that node', (await memory.stop()).peak, 'MiB', { atMost: 150 });
  await mustRun(inkmesh, ['status', node.http, '--wait', '60']);
} finally {
  for (const cluster of clusters) await cluster.stop();
}
