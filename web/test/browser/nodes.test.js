import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { sleep, until } from '../../../tests/e2e/support/process.mjs';
import {
  Fixture,
  draw,
  keeps,
  live,
  nodeOf,
  picture,
  scribble,
  shown,
  showsAll,
  state,
  strokes,
  wave,
  when,
} from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start());
after(() => fixture.stop());

const fakeNode = (id) => fixture.cluster.nodes.find((node) => node.id === id);
/** Waits until the page is connected to another node than this one. */
const leaves = (page, { id }) =>
  when(page, (left) => ![undefined, left].includes(window.inkmesh.board.state().node), id);

// It counts all connections, so it comes before the tests that leave their windows open.
test('without HTTPS, strokes that wait need at most one more connection, however long they wait', async () => {
  const context = await fixture.newContext();
  await context.addInitScript(() => {
    Object.defineProperty(Navigator.prototype, 'locks', { value: undefined });
    Object.defineProperty(Navigator.prototype, 'clipboard', { value: undefined });
  });
  const page = await fixture.open(0, 'plain', { context });
  fixture.cluster.acking = false;
  await scribble(page, wave(300, 300));
  await when(page, () => window.inkmesh.board.state().strokes === 1);
  await keeps(page, 1);
  await page.reload();
  await live(page);
  await page.evaluate(() => void window.inkmesh.client.on('offline', (isOffline) => (window.isOffline = isOffline)));
  const connections = () => fixture.cluster.nodes.reduce((sum, { sessions }) => sum + sessions.size, 0);
  for (let round = 0; round < 2; ++round) {
    await Promise.all(fixture.cluster.nodes.map((node) => node.kill()));
    await when(page, () => window.isOffline);
    for (const node of fixture.cluster.nodes) await node.start();
    await when(page, () => !window.isOffline);
    await sleep(3_000); // further senders would connect meanwhile, and stay
    await until('at most two connections', () => connections() <= 2);
  }
  await page.locator('#share').click(); // without HTTPS, too
  assert.equal(new URL(await page.getByLabel('Link').inputValue()).search, new URL(page.url()).search);
  fixture.cluster.acking = true;
  await showsAll(page, 1);
  await context.close();
});

test('the node dies while a line is drawn: no stroke is missing or repeated', async () => {
  const a = await fixture.show(0, 'dies');
  const b = await fixture.show(1, 'dies');
  for (let i = 0; i < 2; ++i) await scribble(a, wave(250 + i * 20, 200 + i * 30));
  await scribble(a, wave(300, 400), { lift: false });
  const node = fakeNode(await nodeOf(a));
  await node.kill();
  await leaves(a, node);
  await a.mouse.move(600, 600);
  await a.mouse.up();
  await showsAll(a, 3);
  await showsAll(b, 3);
  assert.equal(await picture(a), await picture(b));
  assert.equal(new Set((await strokes(b)).map(({ client, op }) => `${client} ${op}`)).size, 3);
  await node.start();
});

test('a node that hangs is abandoned', async () => {
  const page = await fixture.show(0, 'hangs');
  const node = fakeNode(await nodeOf(page));
  node.hung = true;
  await leaves(page, node);
  node.hung = false;
});

test('slow handshakes, as on a busy machine, cause no error in the page', async () => {
  const page = await fixture.show(0, 'slow');
  const { nodes } = fixture.cluster;
  await when(page, () => window.inkmesh.board.state().nodes.length === 3);
  const asked = ({ address }) => page.waitForResponse((answer) => answer.url().includes(`${address}/welcome`));
  const checks = nodes.slice(0, 2).map(asked); // the page's own origin, and another one
  for (const node of nodes) node.hung = true;
  await draw(page, wave(100, 100));
  await Promise.all(checks).finally(() => nodes.forEach((node) => (node.hung = false)));
  await showsAll(page, 1);
  assert.deepEqual(page.faults, []);
});

test('after goaway, the page changes its node and loses no stroke', async () => {
  const page = await fixture.show(1, 'away');
  await draw(page, wave(100, 100));
  const node = fakeNode(await nodeOf(page));
  node.goaway(10_000);
  await draw(page, wave(100, 200));
  await leaves(page, node);
  await showsAll(page, 2);
});

test('strokes drawn offline are visible, survive a reload, and are sent later', async () => {
  const page = await fixture.open(2, 'offline');
  await draw(page, wave(200, 200));
  await showsAll(page, 1);
  await keeps(page, 0);
  const { client } = await state(page);
  fixture.cluster.acking = false; // strokes are stored, but not acknowledged
  await scribble(page, wave(300, 300));
  await when(page, () => window.inkmesh.board.state().strokes === 2);
  await keeps(page, 1);
  await page.reload();
  await live(page);
  assert.equal((await state(page)).client, client, 'the tab keeps its client name');
  assert.equal((await state(page)).waiting, 1);
  await Promise.all(fixture.cluster.nodes.map((node) => node.kill()));
  await when(page, () => window.inkmesh.board.state().phase !== 'connected');
  for (let i = 0; i < 3; ++i) await scribble(page, wave(300, 350 + i * 60));
  await when(page, () => document.querySelector('.mark').textContent.includes('4 changes waiting'));
  await when(page, () => document.querySelector('.mark').dataset.tone === 'bad');
  const waiting = await shown(page);
  fixture.cluster.acking = true;
  for (const node of fixture.cluster.nodes) await node.start();
  await showsAll(page, 5);
  assert.equal(await shown(page), waiting, 'the waiting strokes were visible');
  const ops = fixture.cluster.channel('drawing_offline').strokes.map(({ client: author, op }) => `${author} ${op}`);
  assert.equal(new Set(ops).size, ops.length, 'no stroke is repeated');
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('strokes that a closed tab could not send are sent by the next tab', async () => {
  const context = await fixture.newContext();
  const first = await fixture.open(0, 'closed', { context });
  fixture.cluster.acking = false;
  const { client } = await state(first);
  await draw(first, wave(100, 100));
  await when(first, () => window.inkmesh.board.state().strokes === 1);
  await keeps(first, 1);
  await first.close();
  fixture.cluster.acking = true;
  fixture.cluster.channel('drawing_closed').strokes.length = 0; // as if the node's disk were lost
  fixture.cluster.channel('drawing_closed').byOp.clear();
  const second = await fixture.openEmpty({ context });
  await until('the browser has ended the tab', () =>
    second.evaluate(async () => (await navigator.locks.query()).held.length === 0),
  );
  await fixture.open(0, 'closed', { page: second });
  await when(second, () => window.inkmesh.board.state().strokes === 1);
  assert.equal((await strokes(second))[0].client, client);
  assert.equal((await state(second)).client, client, 'it continues under that name');
  await context.close();
});

test('a duplicated tab is another client', async () => {
  const context = await fixture.newContext();
  const first = await fixture.open(0, 'twice', { context });
  // As when a browser duplicates a tab: the new tab gets a copy of sessionStorage.
  const [second] = await Promise.all([
    context.waitForEvent('page'),
    first.evaluate(() => void window.open(location.href, '_blank')),
  ]);
  await live(second);
  const copied = await second.evaluate(() => sessionStorage.getItem('inkmesh.client'));
  const a = (await state(first)).client;
  const b = (await state(second)).client;
  assert.notEqual(a, b);
  assert.equal(copied, b);
  await Promise.all([draw(first, wave(100, 100)), draw(second, wave(100, 300))]);
  await showsAll(first, 2);
  await showsAll(second, 2);
  assert.equal(await picture(first), await picture(second));
  await context.close();
});

test('stay=1: the page uses only its own address', async () => {
  const page = await fixture.show(1, 'stay', { query: '&stay=1' });
  await fixture.cluster.nodes[1].kill();
  await when(page, () => window.inkmesh.board.state().failures >= 2);
  assert.equal((await state(page)).nodes.length, 1);
  await fixture.cluster.nodes[1].start();
  assert.equal(await nodeOf(page), 'ws2');
});
