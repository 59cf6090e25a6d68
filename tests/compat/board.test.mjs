// People have had the board of the last release open for weeks when the nodes are upgraded. Their page goes on, and what it has kept in the
// browser is read by the page of today.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { titleData } from '../../web/common/title.js';
import { BoardWindow, post, sameScene } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { change, inkmeshReleased } from './released.mjs';

let cluster;
let browser;
let old;
let today;

before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  for (const node of cluster.nodes) {
    node.program = inkmeshReleased;
    node.start();
  }
  await cluster.ready();
  browser = await launch();
  old = await BoardWindow.open(browser, cluster.nodes[0].http, 'weeks');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const bothShow = (count) => until(`${count} shapes`, async () => (await sameScene([old, today])).length === count);

it('a title does not disturb a page of the last release, also on an empty board', async () => {
  await post(cluster.nodes[0], 'drawing_weeks', { data: titleData('A title') });
  await until('it has arrived', () => old.page.evaluate(() => Object.keys(globalThis.inkmesh.client.subscribe('drawing_weeks').cursor).length));
  await old.handedOver();
  assert.deepEqual([(await old.state()).handwritten, await old.scene(), old.errors], [false, [], []]);
});

it('a page of the last release goes on while all nodes are upgraded', async () => {
  await old.draw('r', [500, 300], [700, 450]);
  await old.saved();
  for (const node of cluster.nodes) {
    await change(node, inkmesh);
    await cluster.ready();
  }
  today = await BoardWindow.open(browser, cluster.nodes[1].http, 'weeks');
  await old.draw('o', [300, 300], [420, 450]);
  await today.draw('r', [300, 500], [420, 600]);
  await bothShow(3);
  assert.deepEqual([old.errors, today.errors], [[], []]);
});

it('a shape that it could not send is sent by the page of today', async () => {
  for (const node of cluster.nodes) await node.kill();
  await old.draw('r', [500, 500], [700, 600]);
  await until('it waits', async () => (await old.state()).waiting > 0);
  await old.handedOver();
  await until('the browser has stored it', () => old.page.evaluate(() => globalThis.inkmesh.client.state.unkept === 0));
  // Before the old page finds the nodes, its address leads to the new one.
  await old.disconnect();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await old.page.reload();
  await old.live();
  await bothShow(4);
  assert.deepEqual(old.errors, []);
});
