// The Excalidraw board with tokens, and on a page that is not a secure context.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let cluster;
let http;
let issuer;
let browser;
let ann;
let bob;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{drawing_open: write, drawing_plain: write, drawing_show: read}'));
  [{ http }] = cluster.nodes;
  browser = await launch();
  ann = await BoardWindow.lean(browser, { permissions: ['clipboard-read', 'clipboard-write'] });
  bob = await BoardWindow.lean(browser);
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const copied = (window, part) => until('the link', async () => {
  const text = await window.page.evaluate(() => navigator.clipboard.readText());
  return text.includes(part) && text;
});
const names = async (window) => (await window.state()).people.map(({ name }) => name).sort();
const mark = (window) => window.page.locator('.mark').textContent();
const tools = (window) => window.page.locator('.App-toolbar').count();

it('a token that allows only reading opens the board without tools', async () => {
  await ann.show(http, 'team', { query: `#token=${issuer.token({ drawing_team: 'write' }, { name: 'Ann' })}` });
  await ann.draw('r', [300, 300], [400, 400]);
  await bob.show(http, 'team', { query: `#token=${issuer.token({ drawing_team: 'read' }, { sub: 'bob' })}` });
  await allHold([ann, bob], 1);
  assert.deepEqual([await tools(ann), await tools(bob)], [1, 0]);
  await until('the mark says so', async () => (await mark(bob)) === 'view only');
  await until('the name of the token is shown', async () => (await names(ann)).includes('Ann'));
  assert.ok(!(await bob.page.title()).includes('token'));
});

it('a link to an element leads there, without the token of the person who has copied it', async (context) => {
  const token = issuer.token({ drawing_open: 'write' }, { sub: 'ann', name: 'Ann' });
  await ann.show(http, 'open', { query: `&stay=1#token=${token}` });
  await ann.add(shape('far', { x: 700 }));
  await ann.saved();
  await ann.page.mouse.click(700, 350, { button: 'right' });
  await ann.page.getByText('Copy link to object').click();
  const link = await copied(ann, 'element=');
  assert.equal(link, `${http}/?board=open&stay=1&element=far`);
  const size = bob.page.viewportSize();
  await bob.page.setViewportSize({ width: 500, height: 800 });
  context.after(() => bob.page.setViewportSize(size));
  await bob.visit(link);
  await until('the element is in the window', async () => {
    const [x, y] = (await bob.place('far')) ?? [-1, -1];
    return x > 0 && y > 0 && x < 500 && y < 800;
  });
  assert.equal(await bob.page.locator('.Toast').count(), 0);
  await ann.page.keyboard.press('Delete');
  await allHold([ann, bob], 0); // also after a right click
});

it('a link with the key and a token for reading shows an encrypted board without tools; links never have the token of a person', async () => {
  await ann.visit(`${http}/encrypted#new=empty&token=${issuer.token({ 'drawing_*': 'write' }, { sub: 'ann', name: 'Ann' })}`);
  await ann.add(shape('box'));
  await ann.saved();
  await ann.page.click('#share');
  const link = await copied(ann, '/encrypted');
  assert.match(link, /\/encrypted\?board=\w+#key=[\w-]{48}$/);
  await bob.visit(`${link}&token=${issuer.token({ 'drawing_*': 'read' }, { sub: 'bob', name: 'Bob' })}`);
  await allHold([ann, bob], 1);
  assert.equal(await tools(bob), 0);
  await until('names of tokens are shown', async () => (await names(ann)).join() === 'Ann,Bob');
});

it('without a token, the rights of anonymous people count', async () => {
  await bob.show(http, 'show');
  await until('no tools', async () => (await tools(bob)) === 0);
  await bob.show(http, 'secret', { wait: false });
  await until('no access', async () => (await mark(bob)) === 'no access');
});

it('a page over plain HTTP has neither hashes nor locks, and works', async () => {
  await bob.show(`http://board.test:${cluster.nodes[0].port}`, 'plain');
  assert.equal(await bob.page.evaluate(() => globalThis.isSecureContext), false);
  await bob.draw('r', [300, 300], [400, 400]);
  await bob.saved();
  await bob.reload();
  await bob.holds(1);
});

it("a person's library is on all boards, and two tabs keep each other's additions and deletions", async () => {
  const second = BoardWindow.of(await ann.context.newPage());
  await Promise.all([ann.show(http, 'open'), second.show(http, 'plain')]);
  await ann.page.locator('.sidebar-trigger').click();
  await ann.page.locator('.library-menu-items__no-items').waitFor();
  assert.doesNotMatch(await ann.page.locator('.library-menu-items__no-items').innerText(), /public repository/);
  /** Returns the ids of the items, after the change. */
  const change = ({ page }, add, remove) => page.evaluate(async ([added, removed]) => {
    const libraryItems = (items) => [...added, ...items.filter(({ id }) => id !== removed)];
    return (await globalThis.inkmesh.excalidraw.updateLibrary({ libraryItems })).map(({ id }) => id).sort().join();
  }, [add ? [{ id: add, status: 'unpublished', created: 1, elements: [shape(add)] }] : [], remove]);
  const bothHave = (ids) => until(`both have ${ids}`, async () => (await change(ann)) === ids && (await change(second)) === ids);
  await Promise.all([change(ann, 'a'), change(second, 'b')]);
  await bothHave('a,b');
  await Promise.all([change(ann, undefined, 'b'), change(second, 'c')]);
  await bothHave('a,c');
  await second.reload();
  await bothHave('a,c');
  await second.page.close();
});
