// Two zones with a round trip of 80 ms and lost packets between them: people of one zone do not need the other one, unless
// `ack_zones` says so. bench/goals/distant_zones.mjs measures their waits.
import assert from 'node:assert/strict';
import { afterEach, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { ROUND_TRIP_MS, startZones, workInOneZone, writeText } from '../support/zones.mjs';

/** @type {any} */
let cluster;
afterEach(() => cluster?.stop());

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
