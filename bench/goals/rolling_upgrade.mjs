// Nine people draw and others open pages behind a load balancer, while the nodes are upgraded and then restarted twice.
import { existsSync } from 'node:fs';
import path from 'node:path';
import { inkmeshReleased, unpackProgram, withoutReleased } from '../../tests/compat/released.mjs';
import { upgradeBehind } from '../../tests/e2e/operations/upgrade_scenario.mjs';
import { startHaproxy, startNginx } from '../../tests/e2e/support/balancer.mjs';
import { inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { figure } from './figure.mjs';

if (withoutReleased) {
  console.log(`The upgrade is ${withoutReleased}.`);
  process.exit(0);
}
if (!existsSync(inkmeshReleased)) await unpackProgram(path.resolve(inkmeshReleased, '../../..'));

const programs = [inkmesh, inkmesh, inkmesh];
for (const [name, start] of Object.entries({ nginx: startNginx, HAProxy: startHaproxy })) {
  const { failed, longestMs } = await upgradeBehind(start, { programs, everyMs: 100 });
  figure(`longest wait behind ${name}`, longestMs, 'ms', { atMost: 2_000 });
  figure(`pages that failed behind ${name}`, failed.length, 'pages', { atMost: 0 });
}
