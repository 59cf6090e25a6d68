// A cluster of the release before is upgraded node by node behind a load balancer, while nine people draw and others open pages.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { test } from 'node:test';
import { startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { inkmesh } from '../support/cluster.mjs';
import { patience } from '../support/process.mjs';
import { inkmeshReleased as released, withoutReleased as skip } from '../../compat/released.mjs';
import { Visitors } from '../support/visitors.mjs';

const WAIT_MAX_MS = 2_000;
const OPENED = 2; // boards after each upgrade of a node
const CONNECTIONS = 1_000;

const releasedFile = (name) => fileURLToPath(new URL(`../fixtures/released_${name}`, import.meta.url));

const useReleased = (cluster) => cluster.nodes.forEach((node) => Object.assign(node, { program: released }));

/** Restarts a node as another program. */
async function change(node, program) {
  assert.equal((await node.stop()).code, 0);
  node.program = program;
  node.start();
  await node.ready();
}

for (const [name, start] of [['nginx', startNginx], ['HAProxy', startHaproxy]]) {
  test(`nobody waits for long behind ${name}`, { skip }, async (context) => {
    const cluster = await startCluster({ perAddress: CONNECTIONS, prepare: useReleased });
    context.after(() => cluster.stop());
    const balancer = await start(cluster);
    context.after(() => balancer.child.stop());
    const visitors = new Visitors(balancer.address);
    await visitors.connected();
    for (const program of [inkmesh, released, inkmesh]) {
      for (const node of cluster.nodes) {
        await change(node, program);
        await cluster.ready();
      }
    }
    const longest = await visitors.close();
    console.log(`${name}: ${visitors.waits.length} waits, the longest:`, visitors.longest);
    assert.deepEqual(visitors.failed, []);
    assert.ok(longest < WAIT_MAX_MS * patience, visitors.longest.join('\\n'));
  });
}

for (const [name, start, file] of [
  ['nginx', startNginx], ['HAProxy', startHaproxy],
  ['nginx as the release before configured it', startNginx, releasedFile('nginx.conf')],
  ['HAProxy as the release before configured it', startHaproxy, releasedFile('haproxy.cfg')],
]) {
  test(`boards open while nodes of two releases run behind ${name}`, { skip }, async (context) => {
    const cluster = await startCluster({ perAddress: CONNECTIONS, prepare: useReleased });
    context.after(() => cluster.stop());
    const balancer = await start(cluster, file);
    context.after(() => balancer.child.stop());
    const browser = await launch();
    context.after(() => browser.close());
    const open = async (board) => {
      const options = { query: '&stay=1', ignoreHTTPSErrors: true };
      const window = await BoardWindow.open(browser, `https://${balancer.address}`, board, options);
      assert.deepEqual([window.errors, window.elsewhere], [[], []]);
      return window;
    };
    const early = await open('early');
    for (const node of cluster.nodes.slice(0, 2)) {
      await change(node, inkmesh);
      for (let i = 0; i < OPENED; ++i) await (await open(`board_${i}`)).close();
    }
    await change(cluster.nodes[2], inkmesh);
    await early.draw('r', [300, 300], [400, 400]);
    await early.saved();
    const late = await open('early');
    assert.equal((await late.scene()).length, 1, 'the page of the release before has drawn on');
  });
}
