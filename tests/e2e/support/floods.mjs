// A node under the floods of flooder.mjs, and the normal clients that it must serve meanwhile.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { Canary } from './canary.mjs';
import { Client } from './client.mjs';
import { Child, sanitized, until, watchMemory } from './process.mjs';
import { startTextCanary } from './text_canary.mjs';
import { Wire } from './wire.mjs';
import { HocuspocusPerson } from './yjs_people.mjs';

/** @typedef {import('./cluster.mjs').Cluster} Cluster */

const FLOODER = fileURLToPath(new URL('flooder.mjs', import.meta.url));

/** By how much a flood may make the node's memory grow, unless it has a bound of its own. */
export const GROWTH_MIB = 120;

/**
 * `few`: the connections in the test, enough to cross the limit that the flood aims at. `many`: those in the benchmark.
 * `growthMib`: by how much the node's memory may grow, if not by the default. `limits.memory` bounds it in any case.
 * @type {{ kind: string, few: number, many: number, growthMib?: number }[]}
 */
export const FLOODS = [
  // Abuse.
  { kind: 'half_open', few: 400, many: 10_000 },
  { kind: 'ping_frames', few: 4, many: 20 },
  { kind: 'pings', few: 4, many: 20 },
  { kind: 'bad_messages', few: 4, many: 20 },
  { kind: 'subscriptions', few: 4, many: 20 },
  { kind: 'presence', few: 4, many: 20 },
  { kind: 'signals', few: 4, many: 20 },
  { kind: 'publishes', few: 2, many: 20 },
  { kind: 'empty_fragments', few: 4, many: 10 },
  { kind: 'small_fragments', few: 4, many: 10 },
  { kind: 'bodies', few: 10, many: 50 },
  { kind: 'pipelined_history', few: 50, many: 50 },
  { kind: 'pipelined_page', few: 10, many: 50 },
  { kind: 'status', few: 10, many: 50 },
  { kind: 'churn', few: 10, many: 50 },
  { kind: 'open_and_close', few: 2, many: 10, growthMib: 400 },
  { kind: 'long_cursors', few: 3, many: 20, growthMib: 250 },
  { kind: 'ahead', few: 200, many: 2_000 },
  { kind: 'unread_presence', few: 120, many: 200 },
  { kind: 'unfinished_messages', few: 700, many: 2_000, growthMib: Infinity },
  { kind: 'repeated_cursors', few: 4, many: 20, growthMib: 250 },
  { kind: 'retries', few: 10, many: 50, growthMib: 250 },
  // Many clients that keep to all limits. From 1,000 subscribers on, a node serves a drawing in parts.
  { kind: 'pointers', few: 200, many: 2_000 },
  { kind: 'who_is_there', few: 200, many: 2_000 },
  { kind: 'watched', few: 1_050, many: 2_000 },
  { kind: 'never_read', few: 200, many: 2_000, growthMib: Infinity },
  { kind: 'many_drawings', few: 20, many: 200, growthMib: 400 },
  { kind: 'new_drawings', few: 10, many: 100, growthMib: 250 },
  { kind: 'large_strokes', few: 3, many: 20, growthMib: 250 },
  { kind: 'files', few: 2, many: 20, growthMib: 250 },
  // The same with documents of Yjs.
  { kind: 'yjs_edits', few: 2, many: 20 },
  { kind: 'yjs_cursors', few: 4, many: 20 },
  { kind: 'yjs_strangers', few: 2, many: 20 },
  { kind: 'yjs_questions', few: 4, many: 20 },
  { kind: 'yjs_long_questions', few: 30, many: 50, growthMib: 250 },
  { kind: 'yjs_never_read', few: 60, many: 200, growthMib: 250 },
  { kind: 'yjs_images', few: 3, many: 20, growthMib: Infinity },
  { kind: 'yjs_documents', few: 10, many: 200, growthMib: 400 },
  { kind: 'yjs_open_and_close', few: 2, many: 10, growthMib: 400 },
  { kind: 'yjs_crowd', few: 50, many: 200, growthMib: 250 },
];

/** The number of connections that a process may open on this machine. */
function descriptors() {
  const hard = /Max open files\s+\S+\s+(\S+)/.exec(readFileSync('/proc/self/limits', 'utf8'))[1];
  return Math.min(hard === 'unlimited' ? Infinity : Number(hard), 20_000) - 500;
}

/** Stores a drawing and a document of 8 MiB, for floods that request much and read nothing. @param {Cluster} cluster */
export async function fillForFloods(cluster) {
  const author = new Client({ urls: [cluster.nodes[0].ws], name: 'heavy' });
  for (let i = 0; i < 10; ++i) await Promise.all(Array.from({ length: 20 }, () => author.publish('heavy', 'x'.repeat(40_000))));
  await author.publish('small', 'x');
  await author.close();
  const writer = await new HocuspocusPerson(cluster, 0, 'heavy').synced();
  for (let i = 0; i < 8; ++i) writer.doc.getMap('images').set(`${i}`, new Uint8Array(1 << 20).fill(i));
  await writer.saved();
  writer.leave();
}

/**
 * A new client opens a small drawing at the flooded node, and starts a new one. Resolves with the time in ms.
 * @param {Cluster} cluster
 */
export async function newcomer(cluster) {
  const begin = performance.now();
  const wire = await Wire.open(cluster.nodes[0].ws, { hello: 'newcomer' });
  wire.send({ type: 'subscribe', id: 1, channel: 'small' });
  await wire.strokes('small', 1);
  const answer = await wire.ask({ type: 'publish', id: 2, channel: `of_newcomer_${randomUUID()}`, op: 1, data: 'x' });
  assert.equal(answer.type, 'ack', answer.text);
  const ms = performance.now() - begin;
  await wire.close();
  return ms;
}

/**
 * Runs `scene` while people draw and type at the first node, and others read at the second. Fails if they lose anything.
 * @param {Cluster} cluster
 * @param {string} kind
 * @param {(canaries: Canary[]) => Promise<void>} scene gets the canary of the drawing and that of the text
 */
export async function withCanaries(cluster, kind, scene) {
  const canaries = await Promise.all([Canary.start(cluster.nodes[0], cluster.nodes[1], `canary_${kind}`), startTextCanary(cluster, 'typed')]);
  try {
    await scene(canaries);
  } finally {
    await Promise.all(canaries.map((canary) => canary.stop()));
  }
}

/**
 * Floods the first node until the flood has done its fixed amount of work and `meanwhile` has resolved. Fails if the node's memory
 * exceeds its bounds, or if a node ends.
 * @param {Cluster} cluster
 * @param {{ kind: string, count: number, growthMib?: number, nice?: number }} flood `nice`: is added to that of this process
 * @param {(underWay: Promise<void>) => Promise<unknown>} meanwhile `underWay` resolves when the fixed amount is done
 */
export async function underFlood(cluster, { kind, count, growthMib = GROWTH_MIB, nice = 0 }, meanwhile) {
  const [node] = cluster.nodes;
  const limitMib = (await node.status()).memory_limit_bytes / 2 ** 20;
  const connections = Math.min(count, descriptors());
  const watch = await watchMemory(node.pid);
  const flooder = new Child(process.execPath, [FLOODER, kind, `${node.port}`, '0', `${connections}`]);
  let memory;
  try {
    setPriority(flooder.pid, Math.min(19, getPriority() + nice));
    const underWay = until(`the flood ${kind} is under way`, () => flooder.stdout.endsWith('\n') || !flooder.running).then(() => {
      assert.ok(flooder.running, flooder.stderr);
      assert.ok(JSON.parse(flooder.stdout).opened >= connections / 2, flooder.stdout);
    });
    await Promise.all([underWay, meanwhile(underWay)]);
    assert.ok(flooder.running, flooder.stderr);
  } finally {
    await flooder.stop('SIGKILL');
    memory = await watch.stop();
  }
  cluster.assertAllRunning();
  assert.ok(memory.grown < Math.max(growthMib, sanitized ? 1_000 : 0), `${kind}: memory grew by ${memory.grown.toFixed(0)} MiB`);
  assert.ok(memory.peak < limitMib * 1.1, `${kind}: the node took ${memory.peak.toFixed(0)} MiB`);
  return memory;
}
