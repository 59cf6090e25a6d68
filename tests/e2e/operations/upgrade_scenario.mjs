// What rolling_upgrade.test.mjs shares with bench/goals/rolling_upgrade.mjs.
import { change, inkmeshReleased } from '../../compat/released.mjs';
import { startCluster } from '../support/balancer.mjs';
import { Visitors } from '../support/visitors.mjs';

const CONNECTIONS = 1_000;

/**
 * Nodes of the last release become each of `programs`, one node after the other, while nine people draw behind a load balancer and
 * others open pages. Ends when every stroke is acknowledged. Returns the pages that failed, and the longest wait in ms.
 * `start(cluster)` starts the balancer. `afterNode(address, index)` is called after each restart. `everyMs`: the pace of the visitors.
 */
export async function upgradeBehind(start, { programs, everyMs, afterNode = async () => {} }) {
  const prepare = ({ nodes }) => nodes.forEach((node) => Object.assign(node, { program: inkmeshReleased }));
  const cluster = await startCluster({ perAddress: CONNECTIONS, prepare });
  let balancer;
  let visitors;
  try {
    balancer = await start(cluster);
    visitors = new Visitors(balancer.address, undefined, { everyMs });
    await visitors.connected();
    for (const program of programs) {
      for (const [index, node] of cluster.nodes.entries()) {
        await change(node, program);
        await cluster.ready();
        await visitors.served();
        await afterNode(balancer.address, index);
      }
    }
    const longestMs = await visitors.close();
    return { failed: visitors.failed, longestMs };
  } finally {
    visitors?.end();
    await balancer?.child.stop();
    await cluster.stop();
  }
}
