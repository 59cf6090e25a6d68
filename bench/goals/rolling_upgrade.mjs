// Nine people draw and others open pages behind a load balancer, while the nodes are upgraded and then restarted twice.
import { providePrograms } from '../../tests/compat/released.mjs';
import { upgradeBehind } from '../../tests/e2e/operations/upgrade_scenario.mjs';
import { startHaproxy, startNginx } from '../../tests/e2e/support/balancer.mjs';
import { inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { figure } from './figure.mjs';

providePrograms();

const programs = [inkmesh, inkmesh, inkmesh];
for (const [name, start] of Object.entries({ nginx: startNginx, HAProxy: startHaproxy })) {
  const { failed, longestMs } = await upgradeBehind(start, { programs, everyMs: 100 });
  figure(`longest wait behind ${name}`, longestMs, 'ms', { atMost: 2_000 });
  figure(`pages that failed behind ${name}`, failed.length, 'pages', { atMost: 0 });
}
