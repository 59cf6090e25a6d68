// Encrypted boards with tokens, and while a cluster is upgraded. The key says who can read, and the token who may draw.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch, watch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { Splitter } from '../support/splitter.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { inkmeshReleased as released, withoutReleased } from '../../compat/released.mjs';

let browser;
before(async () => (browser = await launch()));
after(() => browser?.close());

async function open(address, options = {}) {
  const window = new BoardWindow();
  window.context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  window.page = await window.context.newPage();
  Object.assign(window, watch(window.page));
  await window.page.goto(address);
  await window.live();
  return window;
}

it('a link with the key and a token for reading shows the board without tools; links never have the token of a person', async (context) => {
  const { cluster, issuer } = await startWithTokens('{drawing_open: write}');
  context.after(() => cluster.stop());
  const [{ http }] = cluster.nodes;
  const own = issuer.token({ 'drawing_*': 'write' }, { sub: 'ann', name: 'Ann' });
  const ann = await open(`${http}/encrypted#new=empty&token=${own}`, { permissions: ['clipboard-read', 'clipboard-write'] });
  await ann.draw('r', [400, 300], [500, 400]);
  await ann.saved();
  await ann.page.click('[data-testid="collab-button"], .collab-button');
  const link = await until('the link', () => ann.page.evaluate(() => navigator.clipboard.readText()));
  assert.match(link, /\/encrypted\?board=\w+#key=[\w-]{48}$/);
  const bob = await open(`${link}&token=${issuer.token({ 'drawing_*': 'read' }, { sub: 'bob', name: 'Bob' })}`);
  assert.equal((await sameScene([ann, bob])).length, 1);
  assert.equal(await bob.page.locator('.App-toolbar').count(), 0);
  await until('names of tokens are shown', async () => (await ann.state()).people.map(({ name }) => name).sort().join() === 'Ann,Bob');
  for (const window of [ann, bob]) await window.close();
});

it('the page opens when its scripts are requested from a node of the release before', { skip: withoutReleased }, async (context) => {
  const cluster = await Cluster.create({ nodes: 2 });
  context.after(() => cluster.stop());
  const [older, newer] = cluster.nodes;
  older.program = released;
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const splitter = await Splitter.listen(({ path }) => (path === '/encrypted' ? newer : older));
  const ann = await open(`${splitter.http}/encrypted?stay=1#new=empty`);
  await ann.draw('r', [400, 300], [500, 400]);
  await ann.saved();
  const board = new URL(ann.page.url()).searchParams.get('board');
  const { strokes } = await older.history(`drawing_u::${board}`);
  assert.deepEqual(strokes.map(({ data }) => Object.keys(data)), [['sealed']]);
  assert.deepEqual([ann.errors, ann.elsewhere], [[], []]);
  await ann.close();
  await splitter.close();
});
