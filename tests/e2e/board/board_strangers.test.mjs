// A client with the right to write can publish any JSON. No stroke and no signal stops the board for others.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

let cluster;
let node;
let browser;
let ann;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await launch();
  ann = await BoardWindow.lean(browser);
});
afterEach(() => ann.leave());
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const box = (id, changes) => ({ id, type: 'rectangle', x: 300, y: 300, width: 100, height: 80, version: 1, versionNonce: 1, ...changes });
const endless = { width: 1e6, height: 1e6, backgroundColor: 'red', fillStyle: 'hachure' };

const strokes = [
  { e: box('good') },
  { e: box('frame', { type: 'frame', name: { a: 1 } }) },
  { e: box('endless', endless) },
  { e: box('index', { index: 'zzzz!!' }) },
  { e: box('groups', { groupIds: 'abc' }) },
  { e: box('bound', { boundElements: [null] }) },
  { e: box('image', { type: 'image', fileId: 'constructor' }) },
  { e: { type: 'ellipse', x: 500, y: 300 } },
  { e: box(7, { type: undefined, version: '1', versionNonce: null }) },
  { e: box('changes'), c: 5 },
  { e: box('changes', { version: 2 }), c: {} },
];

it('strokes that make no sense do not stop the board', async () => {
  const wire = await Wire.open(node.ws, { hello: 'mallory' });
  for (const [i, data] of strokes.entries()) {
    const answer = await wire.ask({ type: 'publish', id: i + 1, op: i + 1, channel: 'drawing_strokes', data });
    assert.equal(answer.type, 'ack', answer.text);
  }
  await wire.close();
  await ann.show(node.http, 'strokes');
  const before = await ann.when('the sound shape', (elements) => elements.some(({ id }) => id === 'good'));
  assert.deepEqual(['7', 'mallory-8'].filter((wanted) => !before.some(({ id }) => id === wanted)), []);
  await ann.page.keyboard.press('Control+a');
  await ann.page.keyboard.press('ArrowRight');
  await ann.draw('r', [700, 500], [800, 600]);
  await ann.saved();
  assert.equal((await ann.scene()).length, before.length + 1);
});

it('signals that make no sense spoil neither the list of people nor the changes of others', async (context) => {
  const channel = 'drawing_signals';
  const wire = await Wire.open(node.ws, { hello: 'mallory' });
  await wire.ask({ type: 'publish', id: 1, op: 1, channel, data: { e: box('good') } });
  await ann.show(node.http, 'signals');
  await ann.holds(1);
  await wire.ask({ type: 'subscribe', id: 2, channel });
  await wire.ask({ type: 'presence', id: 3, channel });
  await ann.page.evaluate((name) => {
    globalThis.inkmesh.client.subscribe(name).on('signal', () => (globalThis.hasSignal = true));
  }, channel);
  const changes = [box('good', { version: Number.MAX_SAFE_INTEGER }), box('endless', endless)];
  const data = { selected: [{ toString: 1 }], changes, ended: [] };
  const timer = setInterval(() => wire.send({ type: 'signal', channel, data }), 100);
  context.after(() => clearInterval(timer));
  await until('two people', async () => (await ann.state()).people.length === 2);
  await until('a signal has arrived', () => ann.page.evaluate(() => globalThis.hasSignal));
  await ann.handedOver();
  await ann.change('good', { strokeColor: '#e03131' });
  await ann.saved();
  clearInterval(timer);
  await wire.close();
  await until('one person', async () => (await ann.state()).people.length === 1);
  await ann.reload();
  await ann.when('the change is stored', ([good]) => good?.strokeColor === '#e03131');
});
