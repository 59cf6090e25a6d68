// Nodes that share a machine or a zone are lost together, and take no acknowledged stroke with them.
import assert from 'node:assert/strict';
import { afterEach, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { logged, withoutProblems } from '../support/waits.mjs';
import { ROUND_TRIP_MS, startZones, workInOneZone, writeText } from '../support/zones.mjs';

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

it('stored strokes get a copy on a second machine when the cluster file names machines', async () => {
  cluster = await Cluster.start({ nodes: 4 });
  await withoutProblems(cluster.nodes);
  const checker = new Checker();
  await draw(cluster.nodes[0], checker);
  await place((machine) => ({ machine }));
  for (const node of cluster.nodes) node.reload();
  for (const node of cluster.nodes) await logged(node, /the new node list is in force/);
  await withoutProblems(cluster.nodes);
  await burn(checker);
});

// Two zones with a round trip of 80 ms and lost packets between them: people of one zone do not need the other one, unless
// `ack_zones` says so. bench/goals/distant_zones.mjs measures their waits.
it('people of one zone draw, open and undo, also while the other zone does not answer', async () => {
  cluster = await startZones({ distant: true });
  const checker = new Checker();
  for (const name of ['a', 'b', 'c', 'd']) await writeText(cluster, name);
  await workInOneZone(cluster, ['a', 'b'], checker);
  const links = cluster.between(cluster.nodes.slice(0, 2));
  for (const relay of links) relay.stall();
  await workInOneZone(cluster, ['c', 'd'], checker);
  for (const relay of links) relay.heal();
  await checker.finish(cluster.nodes);
});

it('with ack_zones: 2, an acknowledgement takes a round trip to the other zone', async () => {
  cluster = await startZones({ distant: true, settings: { ack_zones: 2 } });
  const checker = new Checker();
  const names = ['a', 'b', 'c'];
  for (const name of names) await writeText(cluster, name);
  const { draw, undo } = await workInOneZone(cluster, names, checker);
  // A timer of Node.js may come a little early.
  for (const ms of [...draw, ...undo]) assert.ok(ms >= ROUND_TRIP_MS * 0.9, `${ms} ms`);
  await checker.finish(cluster.nodes);
});
