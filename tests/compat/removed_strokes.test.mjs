// The history of removed strokes in a cluster of old and new nodes, and after a return to the last release.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { change, downgrade, inkmeshReleased } from './released.mjs';
import { read, readHistory } from './scene.mjs';

const CHANNEL = 'drawing_history';

let cluster;
before(async () => {
  cluster = await Cluster.create({ timerScale: 10, settings: { replicas: 3, ack: 2, storage: { compact_after_minutes: 0 } } });
  for (const [at, node] of cluster.nodes.entries()) {
    node.program = at === 2 ? inkmeshReleased : inkmesh;
    node.start();
  }
  await cluster.ready();
});
after(() => cluster?.stop());

const numbers = ({ strokes }) => strokes.filter(({ data }) => data).map(({ data }) => JSON.parse(data).n).sort();
/** The numbers `n` of the strokes that a node tells, also removed ones. */
const told = async (node) => numbers(await readHistory(node, CHANNEL));
const drawn = async (node) => numbers(await read(node, CHANNEL));

const removesOf = ({ origin, seq }, forGood = false) => ({
  [origin]: [[seq, seq]],
  ...(forGood && { [`${origin.slice(origin.lastIndexOf('~') + 1)}~expunged`]: [[seq, seq]] }),
});

async function becomes(what, of, expected) {
  for (const node of cluster.nodes) {
    await until(`${node.id}: ${of}`, async () => JSON.stringify(await what(node)) === JSON.stringify(expected), 150_000);
  }
}

it('old and new nodes have the same history, without what was removed for good at any of them', async () => {
  const author = new Client({ urls: [cluster.nodes[0].ws], name: 'author' });
  const acks = [];
  for (const n of [1, 2, 3, 4]) acks.push(await author.publish(CHANNEL, { n }));
  await author.publish(CHANNEL, undefined, removesOf(acks[0]));
  await author.publish(CHANNEL, undefined, removesOf(acks[1], true));
  await author.publish(CHANNEL, { n: 5 }, { ...removesOf(acks[2]), 'author-3~replaced': [[1, 1]] });
  await becomes(drawn, 'the removed strokes are deleted', [4, 5]);
  await becomes(told, 'the history', [1, 3, 4, 5]);
  for (const node of cluster.nodes) assert.equal((await node.status()).forks, 0, node.id);
  const other = new Client({ urls: [cluster.nodes[2].ws], name: 'other' });
  await other.publish(CHANNEL, undefined, removesOf(acks[0], true));
  await becomes(told, 'the history without the first stroke', [3, 4, 5]);
  await author.close();
  await other.close();
});

it('a new node asks an old one which of its strokes exist, and removes no later ones', async () => {
  const channel = 'drawing_guessed';
  const [teacher, guest] = [2, 0].map((at) => new Client({ urls: [cluster.nodes[at].ws], name: `client${at}` }));
  await teacher.publish(channel, { n: 1 });
  const { origin } = await teacher.publish(channel, { n: 2 });
  await guest.publish(channel, undefined, { [origin]: [[2, 1_000]] });
  await teacher.publish(channel, { n: 3 });
  await becomes(async (node) => numbers(await read(node, channel)), 'only the second stroke is removed', [1, 3]);
  await Promise.all([teacher.close(), guest.close()]);
});

it('new nodes ignore an unproven name with a future time, which an old node has accepted', async () => {
  const channel = 'drawing_forged';
  const [teacher, guest] = [0, 2].map((at) => new Client({ urls: [cluster.nodes[at].ws], name: `client${at}` }));
  const { origin, ts } = await teacher.publish(channel, { n: 1 });
  await guest.publish(channel, { n: 2 }, { [`${origin.split('~')[1]}-${ts + 3_600e6}e~unproven`]: [[3, 1_000]] });
  await becomes(async (node) => numbers(await read(node, channel)), 'the removal has arrived', [1, 2]);
  for (const n of [3, 4, 5]) await teacher.publish(channel, { n });
  await becomes(async (node) => numbers(await read(node, channel)), 'nothing is removed', [1, 2, 3, 4, 5]);
  await Promise.all([teacher.close(), guest.close()]);
});

it('an upgrade and a downgrade keep the history', async () => {
  const [first, , last] = cluster.nodes;
  await change(last, inkmesh);
  const author = new Client({ urls: cluster.urls, name: 'late' });
  const { strokes } = await read(first, CHANNEL);
  await author.publish(CHANNEL, undefined, removesOf(strokes.find(({ data }) => data === '{"n":4}'), true));
  await author.publish(CHANNEL, { n: 7 }, removesOf(await author.publish(CHANNEL, { n: 6 })));
  await author.close();
  await becomes(drawn, 'the removed strokes are deleted', [5, 7]);
  await becomes(told, 'the history after the upgrade', [3, 5, 6, 7]);

  for (const node of cluster.nodes) await downgrade(node);
  await becomes(drawn, 'the drawing at the last release', [5, 7]);
  await becomes(told, 'the history at the last release', [3, 5, 6, 7]);
});
