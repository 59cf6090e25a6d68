// A node behind a load balancer sends its clients away and refuses new ones with 503, as one with a full disk does. Its people go on at
// the other nodes, and do not return before it takes clients again.
import { after, before, it } from 'node:test';
import { startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { refuseVisitors } from './scenarios.mjs';

let cluster;
before(async () => {
  cluster = await startCluster({ perAddress: 1_000 });
});
after(() => cluster?.stop());

for (const [name, start, checksNodes] of [['nginx', startNginx, false], ['HAProxy', startHaproxy, true]]) {
  it(`nine people go on behind ${name} when a node sends them away`, () => refuseVisitors(cluster, { start, checksNodes, everyMs: 400 }));
}
