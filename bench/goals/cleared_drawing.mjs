// A drawing of 100,000 strokes, of which 1,000 are left, opens like a small one, and its space is used again.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { PATIENCE_MS, until } from '../../tests/e2e/support/process.mjs';
import { textOfStoredSize } from '../../tests/e2e/support/store_files.mjs';
import { figure } from './figure.mjs';

const STROKES = 100_000;
const KEPT = 1_000;

/** @type {any} */
const cluster = await Cluster.start({
  nodes: 1,
  settings: { storage: { compact_after_minutes: 0 }, limits: { publish_per_s: 100_000 }, keep: '[{channels: "*", history_days: 0}]' },
});
const [node] = cluster.nodes;
const author = new Client({ urls: [node.ws] });

/**
 * @param {string} channel
 * @param {number} strokes
 */
async function fill(channel, strokes) {
  for (let left = strokes; left > 0; left -= 1000) {
    await Promise.all(Array.from({ length: Math.min(left, 1000) }, (_, i) => author.publish(channel, { i, text: textOfStoredSize(75) })));
  }
}

/**
 * @param {string} channel
 * @returns {Promise<number>} the size of the store's file afterwards
 */
async function fillAndRemove(channel) {
  const { deletions } = await node.status();
  await fill(channel, STROKES);
  const [origin] = Object.keys((await node.page(channel)).cursor);
  await author.publish(channel, undefined, { [origin]: [[1, STROKES - KEPT]] });
  await until('the strokes are deleted', async () => (await node.status()).deletions.strokes >= deletions.strokes + STROKES - KEPT);
  return (await node.status()).store.file_bytes;
}

/**
 * @param {string} channel
 * @returns {Promise<number>} ms until it is live
 */
async function open(channel) {
  const reader = new Client({ urls: [node.ws] });
  await until('connected', () => reader.connected, PATIENCE_MS, 1);
  const began = performance.now();
  const subscribed = reader.subscribe(channel);
  await once(reader, 'live');
  const ms = performance.now() - began;
  assert.equal((await subscribed).strokes.filter((stroke) => 'data' in stroke).length, KEPT);
  await reader.close();
  return ms;
}

try {
  await fill('small', KEPT);
  const sizes = [];
  for (let i = 0; i < 4; ++i) sizes.push(await fillAndRemove(`cleared_${i}`));
  /** @type {Record<string, number[]>} */
  const times = { small: [], cleared_0: [] };
  // In turns, because this program gets faster in the course of time.
  for (let i = 0; i < 60; ++i) for (const [channel, all] of Object.entries(times)) all.push(await open(channel));
  const [small, cleared] = Object.values(times).map((all) => all.sort((a, b) => a - b)[all.length / 2]);
  figure('time to open it, against a drawing of 1,000 strokes', cleared / small, 'times', { atMost: 1.4 });
  // The file grows in steps, so the first two drawings do not count.
  figure('growth of the file with two more such drawings', (sizes[3] - sizes[1]) / 2 ** 20, 'MiB', { atMost: 0 });
} finally {
  await cluster.stop();
}
