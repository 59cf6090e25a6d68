// Nodes that share a machine or a zone are lost together, and take no acknowledged stroke with them.
import assert from 'node:assert/strict';
import { afterEach, it } from 'node:test';
import { inkmeshReleased } from '../../compat/released.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { logged, withoutProblems } from '../support/waits.mjs';

/** @typedef {import('../support/cluster.mjs').Node} Node */

const CHANNELS = Array.from({ length: 20 }, (_, i) => `drawing_${i}`);

/** @type {any} */
let cluster;
afterEach(() => cluster?.stop());

/**
 * Draws on each channel at that node, and waits for the acknowledgements.
 * @param {Node} node
 * @param {Checker} checker
 */
async function draw(node, checker) {
  const author = new Client({ urls: [node.ws], name: `at-${node.id}`, watch: checker });
  await Promise.all(CHANNELS.map((channel) => author.publish(channel, { x: 1 })));
  await author.close();
}

/**
 * The first two nodes lose their disks. The other two must have all strokes.
 * @param {Checker} checker
 */
async function burn(checker) {
  await Promise.all(cluster.nodes.slice(0, 2).map((/** @type {Node} */ node) => node.kill()));
  await checker.finish(cluster.nodes.slice(2));
}

/**
 * Four nodes. The first two have one place, and the last two another one.
 * @param {(place: string, id: string) => Record<string, string>} keysOf
 */
async function place(keysOf) {
  cluster.nodes.forEach((/** @type {Node} */ node, /** @type {number} */ i) => Object.assign(node.settings, keysOf(i < 2 ? 'a' : 'b', node.id)));
  await cluster.writeConfig();
}

for (const [name, settings, keysOf, needed] of /** @type {const} */ ([
  ['machine', {}, (/** @type {string} */ machine) => ({ machine }), '2 machines'],
  ['zone', { ack_zones: 2 }, (/** @type {string} */ zone, /** @type {string} */ machine) => ({ zone, machine }), '2 machines in 2 zones'],
])) {
  it(`an acknowledgement waits for a second ${name}`, async () => {
    cluster = await Cluster.create({ nodes: 4, settings });
    await place(keysOf);
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await withoutProblems(cluster.nodes);
    const checker = new Checker();
    const [first, , third, fourth] = cluster.nodes;
    await Promise.all([third.stop(), fourth.stop()]);
    const drawn = draw(first, checker);
    await until('the node names what is missing', async () => (await first.status()).problems.join().includes(`on the disks of ${needed}`));
    await sleep(1_000);
    assert.equal(checker.acks, 0);
    third.start();
    fourth.start();
    await drawn;
    await cluster.ready();
    await withoutProblems(cluster.nodes);
    await draw(cluster.nodes[1], checker);
    await burn(checker);
  });
}

it('inkmesh check says whether acknowledgements wait for another zone', async () => {
  for (const [replicas, expected] of /** @type {const} */ ([[2, /wait for another zone.*replicas: 4/], [4, /Other zones get the stroke a moment later/]])) {
    await cluster?.stop();
    cluster = await Cluster.create({ nodes: 4, settings: { replicas } });
    await place((zone, machine) => ({ zone, machine }));
    assert.match((await run(inkmesh, ['check', cluster.configFile])).stdout, expected);
  }
});

it('strokes of the release before get a copy on a second machine', async () => {
  cluster = await Cluster.create({ nodes: 4 });
  for (const node of cluster.nodes) {
    node.program = inkmeshReleased;
    node.start();
  }
  await cluster.ready();
  await withoutProblems(cluster.nodes);
  const checker = new Checker();
  await draw(cluster.nodes[0], checker);
  for (const node of cluster.nodes) {
    await node.stop();
    node.program = inkmesh;
    node.start();
    await cluster.ready();
  }
  await place((machine) => ({ machine }));
  for (const node of cluster.nodes) node.reload();
  for (const node of cluster.nodes) await logged(node, /the new node list is in force/);
  await withoutProblems(cluster.nodes);
  await burn(checker);
});
