// The Excalidraw board with tokens, and on a page that is not a secure context.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { sleep, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let cluster;
let issuer;
let browser;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{drawing_open: write, drawing_show: read}'));
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (board, options) => BoardWindow.open(browser, cluster.nodes[0].http, board, options);
const mark = (window) => window.page.locator('.mark').textContent();
const tools = (window) => window.page.locator('.App-toolbar').count();

it('a token that allows only reading opens the board without tools', async () => {
  const write = issuer.token({ drawing_team: 'write' }, { name: 'Ann' });
  const ann = await open('team', { query: `#token=${write}` });
  await ann.draw('r', [300, 300], [400, 400]);
  await ann.saved();
  const bob = await open('team', { query: `#token=${issuer.token({ drawing_team: 'read' }, { sub: 'bob' })}` });
  await sameScene([ann, bob]);
  assert.deepEqual([await tools(ann), await tools(bob), await mark(bob)], [1, 0, 'view only']);
  const names = async () => (await ann.state()).people.map(({ name }) => name).sort();
  await until('the name of the token is shown', async () => (await names()).includes('Ann'));
  assert.ok(!(await bob.page.title()).includes('token'));
  assert.deepEqual([...ann.errors, ...bob.errors], []);
  await ann.close();
  await bob.close();
});

it('a link to an element leads there, without the token of the person who has copied it', async () => {
  const token = issuer.token({ drawing_open: 'write' }, { sub: 'ann', name: 'Ann' });
  const ann = await open('open', { query: `#token=${token}`, permissions: ['clipboard-read', 'clipboard-write'] });
  await ann.draw('r', [700, 300], [800, 400]);
  const [{ id }] = await sameScene([ann]);
  await ann.page.mouse.click(700, 350, { button: 'right' });
  await ann.page.getByText('Copy link to object').click();
  const link = await until('the link', () => ann.page.evaluate(() => navigator.clipboard.readText()));
  assert.equal(link, `${cluster.nodes[0].http}/?board=open&element=${id}`);
  const bob = await open('open', { query: `&element=${id}`, viewport: { width: 500, height: 800 } });
  await until('the element is in the window', async () => {
    const [x, y] = (await bob.place(id)) ?? [-1, -1];
    return x > 0 && y > 0 && x < 500 && y < 800;
  });
  assert.equal(await bob.page.locator('.Toast').count(), 0);
  await ann.page.keyboard.press('Delete');
  await ann.saved(); // also after a right click
  for (const window of [ann, bob]) await window.close();
});

it('without a token, the rights of anonymous people count', async () => {
  const show = await open('show');
  await until('no tools', async () => (await tools(show)) === 0);
  const secret = await open('secret', { wait: false });
  await until('no access', async () => (await mark(secret)) === 'no access');
  for (const window of [show, secret]) await window.close();
});

it('a page over plain HTTP has neither hashes nor locks, and works', async () => {
  const { port } = cluster.nodes[0];
  const window = await BoardWindow.open(browser, `http://board.test:${port}`, 'open');
  assert.equal(await window.page.evaluate(() => globalThis.isSecureContext), false);
  await window.draw('r', [300, 300], [400, 400]);
  await window.saved();
  await window.page.reload();
  await window.live();
  assert.equal((await window.scene()).length, 1);
  assert.deepEqual(window.errors, []);
  await window.close();
});

it("a person's library is on all boards", async () => {
  const window = await open('open');
  const shape = { id: 'a', type: 'rectangle', x: 0, y: 0, width: 10, height: 10, version: 1, versionNonce: 1 };
  const item = { id: 'mine', status: 'unpublished', created: 1, elements: [shape] };
  await window.page.evaluate((added) => globalThis.inkmesh.excalidraw.updateLibrary({ libraryItems: [added] }), item);
  await sleep(500); // the browser stores it
  await window.page.reload();
  await window.live();
  const library = () => window.page.evaluate(() => new Promise((resolve) => {
    const read = (items) => {
      resolve(items.map(({ id }) => id));
      return items;
    };
    globalThis.inkmesh.excalidraw.updateLibrary({ libraryItems: read });
  }));
  await until('the shape is there', async () => (await library()).includes('mine'));
  await window.close();
});
