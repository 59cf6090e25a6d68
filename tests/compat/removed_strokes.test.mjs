// Nodes of the last release, which have no history of removed strokes, beside nodes that have one, and a return to that release.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, httpGet, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { inkmeshReleased, withoutReleased } from './released.mjs';

const CHANNEL = 'drawing_history';
const options = { skip: withoutReleased };

let cluster;
before(async () => {
  if (withoutReleased) return;
  cluster = await Cluster.create({ settings: { replicas: 3, ack: 2, storage: { compact_after_minutes: 0 } } });
  for (const [at, node] of cluster.nodes.entries()) {
    node.program = at === 2 ? inkmeshReleased : inkmesh;
    node.start();
  }
  await cluster.ready();
});
after(() => cluster?.stop());

async function change(node, program) {
  assert.equal((await node.stop()).code, 0);
  node.program = program;
  node.start();
  await node.ready();
}

/** The numbers `n` of the strokes that a node tells, also removed ones. */
async function told(node) {
  const { status, text } = await httpGet(`${node.http}/channels/${CHANNEL}/strokes?removed=1`);
  assert.equal(status, 200, text);
  return JSON.parse(text).strokes.filter(({ data }) => data).map(({ data }) => data.n).sort();
}
const drawn = async (node) => (await node.history(CHANNEL)).strokes.filter(({ data }) => data).map(({ data }) => data.n).sort();

const removesOf = ({ origin, seq }, forGood = false) => ({
  [origin]: [[seq, seq]],
  ...(forGood && { [`${origin.slice(origin.lastIndexOf('~') + 1)}~expunged`]: [[seq, seq]] }),
});

async function becomes(what, of, expected) {
  for (const node of cluster.nodes) {
    if (what === told && node.program === inkmeshReleased) continue;
    await until(`${node.id}: ${of}`, async () => JSON.stringify(await what(node)) === JSON.stringify(expected), 60_000);
  }
}

it('a node of the last release takes removals for good and replaced strokes, and does no harm to the history', options, async () => {
  const author = new Client({ urls: [cluster.nodes[0].ws], name: 'author' });
  const acks = [];
  for (const n of [1, 2, 3, 4]) acks.push(await author.publish(CHANNEL, { n }));
  await author.publish(CHANNEL, undefined, removesOf(acks[0]));
  await author.publish(CHANNEL, undefined, removesOf(acks[1], true));
  await author.publish(CHANNEL, { n: 5 }, { ...removesOf(acks[2]), 'author-3~replaced': [[1, 1]] });
  await becomes(drawn, 'the removed strokes are deleted', [4, 5]);
  await becomes(told, 'the history', [1, 3, 4, 5]);
  for (const node of cluster.nodes) {
    const { peers, forks } = await node.status();
    assert.ok(peers.every(({ state }) => state === 'up'), node.id);
    assert.equal(forks, 0, node.id);
  }
  // The last release takes such removals from clients, too.
  const other = new Client({ urls: [cluster.nodes[2].ws], name: 'other' });
  await other.publish(CHANNEL, undefined, removesOf(acks[0], true));
  await becomes(told, 'the history without the first stroke', [3, 4, 5]);
  await author.close();
  await other.close();
});

it('after a return to the last release no history shows what was removed for good meanwhile', options, async () => {
  for (const node of cluster.nodes) if (node.program === inkmesh) await change(node, inkmeshReleased);
  const author = new Client({ urls: cluster.urls, name: 'late' });
  const { strokes } = await cluster.nodes[0].history(CHANNEL);
  await author.publish(CHANNEL, undefined, removesOf(strokes.find(({ data }) => data?.n === 4), true));
  await author.close();
  for (const node of cluster.nodes) await change(node, inkmesh);
  await cluster.ready();
  await becomes(drawn, 'the drawing', [5]);
  await becomes(told, 'the history begins anew', [5]);
});
