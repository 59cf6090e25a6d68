// Nine people draw and others open pages behind a load balancer, while a node sends its clients away.
import { refuseVisitors } from '../../tests/e2e/operations/scenarios.mjs';
import { startCluster, startHaproxy, startNginx } from '../../tests/e2e/support/balancer.mjs';
import { figure } from './figure.mjs';

const BALANCERS = [{ name: 'nginx', start: startNginx, checksNodes: false }, { name: 'HAProxy', start: startHaproxy, checksNodes: true }];

const cluster = await startCluster({ perAddress: 1_000 });
try {
  for (const { name, ...balancer } of BALANCERS) {
    figure(`longest wait behind ${name}`, await refuseVisitors(cluster, { ...balancer, everyMs: 100 }), 'ms', { atMost: 2_000 });
  }
} finally {
  await cluster.stop();
}
