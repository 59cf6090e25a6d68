// People who draw do not wait while nodes join, leave or run twice, and a silent node soon counts as down.
import { BackgroundLoad } from '../../tests/e2e/support/background_load.mjs';
import { Checker } from '../../tests/e2e/support/checker.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { isSuperseded, peerOf, secondProcessOf, takeOver } from '../../tests/e2e/support/second_process.mjs';
import { reloadAll, withoutProblems } from '../../tests/e2e/support/waits.mjs';
import { figure } from './figure.mjs';

const CHANNELS = Array.from({ length: 300 }, (_, i) => `drawing_${i}`);

/** @type {any} */
const cluster = await Cluster.create({ nodes: 6 });
/** @type {import('../../tests/e2e/support/cluster.mjs').Node[]} */
const all = cluster.nodes;
const [first, rest] = [all.slice(0, 3), all.slice(2)];
const checker = new Checker();
/** @type {BackgroundLoad} */
let load;
let second;

/**
 * @param {string} name
 * @param {() => Promise<unknown>} change
 */
async function slowestAckWhile(name, change) {
  const beginMs = Date.now();
  await change();
  await load.acknowledged(1);
  figure(`slowest acknowledgement while ${name}`, load.longestSince(beginMs), 'ms', { atMost: 1_000 });
}

try {
  await cluster.writeList(first);
  for (const node of first) node.start();
  await cluster.ready();
  await withoutProblems(first);
  load = new BackgroundLoad({ urls: first.map(({ ws }) => ws), channels: CHANNELS, watch: checker, paceMs: 40 });
  await Promise.all(CHANNELS.map((channel, i) => load.authors[i % 3].publish(channel, { old: true })));

  await slowestAckWhile('three nodes join three', async () => {
    await cluster.writeList(all);
    await reloadAll(first);
    for (const node of all.slice(3)) node.start();
    await cluster.ready();
    await withoutProblems(all);
  });
  await slowestAckWhile('two of six nodes leave', async () => {
    await cluster.writeList(rest);
    await reloadAll(all);
    for (const node of all.slice(0, 2)) {
      await until(`${node.id} has left`, async () => (await node.status()).list_change.stage === 'left');
      await node.kill();
    }
    await withoutProblems(rest);
  });

  const [observer, doubled] = rest;
  second = await secondProcessOf(cluster, doubled);
  const pausedMs = Date.now();
  doubled.pause();
  await until('it counts as down', async () => peerOf(await observer.status(), doubled.id).state === 'down');
  figure('until a silent node counts as down', Date.now() - pausedMs, 'ms', { atMost: 3_300 });
  const giveBack = await takeOver(second, observer);
  await giveBack();
  const resumedMs = Date.now();
  await until('the second process is superseded', () => isSuperseded(second));
  figure('until a second process of a node accepts no clients', Date.now() - resumedMs, 'ms', { atMost: 4_000 });
  await slowestAckWhile('a node runs twice', () => sleep(3_000));
  await second.stop();
  await load.stop();
  await checker.finish(rest);
} finally {
  await load?.close();
  await second?.child?.stop();
  await cluster.stop();
}
