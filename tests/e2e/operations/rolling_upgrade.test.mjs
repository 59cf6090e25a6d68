// A cluster of the release before is upgraded node by node behind a load balancer, while nine people draw and others open pages.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { startHaproxy, startNginx } from '../support/balancer.mjs';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { inkmesh, projectRoot } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { releasedExample } from '../../compat/released.mjs';
import { upgradeBehind } from './upgrade_scenario.mjs';

const BALANCERS = [
  { name: 'nginx', start: startNginx, example: 'nginx.conf', failedMax: 0 },
  // It cuts all requests to a node at the moment when it takes that out: at most one page for each node.
  { name: 'HAProxy', start: startHaproxy, example: 'haproxy.cfg', failedMax: 3 },
];

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser?.close());

/** Operators may still have the file of the release before. It needs a test of its own once today's file differs. */
function filesOf(example) {
  const today = path.join(projectRoot, 'deploy', example);
  const differs = !readFileSync(today).equals(readFileSync(releasedExample(example)));
  return [['', today], ...(differs ? [[' as the release before configured it', releasedExample(example)]] : [])];
}

for (const { name, start, example, failedMax } of BALANCERS) {
  for (const [how, file] of filesOf(example)) {
    test(`people draw on, and pages open, behind ${name}${how}`, async () => {
      let window;
      /** A board opens while nodes of two releases run, and stores a shape when the last one is upgraded. */
      const afterNode = async (address, index) => {
        if (index === 0) window = await BoardWindow.open(browser, `https://${address}`, 'mixed', { query: '&stay=1', ignoreHTTPSErrors: true });
        if (index < 2) return;
        await window.draw('r', [300, 300], [400, 400]);
        await until('the shape is stored', async () =>
          (await (await fetch(`https://${address}/channels/drawing_mixed/strokes`)).json()).strokes.length > 0);
        assert.deepEqual([window.errors, window.elsewhere], [[], []]);
        await window.close();
      };
      const { failed } = await upgradeBehind((cluster) => start(cluster, file), { programs: [inkmesh], everyMs: 400, afterNode });
      assert.ok(failed.length <= failedMax, failed.join('\n'));
    });
  }
}
