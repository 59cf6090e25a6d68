// The Excalidraw board with tokens, also in applications, and on a page that is not a secure context.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { BoardWindow, allHold, post as publish, shape } from '../support/board.mjs';
import { App, set } from '../support/board_apps.mjs';
import { drop } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { post } from '../support/sign_in.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let app;
let cluster;
let http;
let issuer;
let browser;
let ann;
let bob;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{drawing_open: write, drawing_plain: write, drawing_show: read}'));
  [{ http }] = cluster.nodes;
  [app, browser] = await Promise.all([App.start(), launch()]);
  ann = await BoardWindow.lean(browser, { permissions: ['clipboard-read', 'clipboard-write'] });
  bob = await BoardWindow.lean(browser);
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

const copied = (window, part) => until('the link', async () => {
  const text = await window.page.evaluate(() => navigator.clipboard.readText());
  return text.includes(part) && text;
});
const names = async (window) => (await window.state()).people.map(({ name }) => name).sort();
const mark = (window) => window.page.locator('.mark').textContent();
async function revoke(sub) {
  const revocation = { sub, before: new Date().toISOString(), until: new Date(Date.now() + 3_600_000).toISOString() };
  const { status, message } = await post(`${http}/revocations`, issuer.token({ '*': 'admin' }), revocation);
  assert.ok(status < 300, message);
}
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

for (const [kind, path] of [['board', '?board=shut'], ['pad', 'pad?board=shut'], ['text', 'text?room=shut']]) {
  it(`${kind}: a page says that its token lacks the right, has expired or was revoked`, async () => {
    const channels = { drawing_shut: 'write', 'yjs:shut': 'write' };
    const visit = (token) => bob.visit(`${http}/${path}#token=${token}`, { wait: false });
    const isShut = async (words) => {
      await bob.page.locator('#gate', { hasText: words }).waitFor();
      assert.equal(await mark(bob), 'no access');
    };
    await visit(issuer.token({ drawing_other: 'write' }));
    await isShut('not valid here');
    await visit(issuer.token(channels, { sub: `revoked-${kind}` }));
    await saved(bob.page);
    await revoke(`revoked-${kind}`);
    await isShut('no longer works');
    await visit(issuer.token(channels, { ttl: -50 })); // nodes allow 60 s for wrong clocks
    await isShut('has expired');
  });
}

it("an application's editor says that it has no access, until it has a token with the right", async () => {
  const [without, withRight] = ['drawing_other', 'drawing_app'].map((channel) => issuer.token({ [channel]: 'write' }, { sub: 'dora' }));
  const notice = bob.page.getByText('You have no access to this board.');
  await bob.visit(`${app.http}/?board=app&node=${http}&token=${without}`, { wait: false });
  await notice.waitFor();
  await set(bob, { isShown: false });
  await set(bob, { isShown: true });
  await notice.waitFor();
  for (const lose of [() => set(bob, { token: without }), () => revoke('dora')]) {
    await set(bob, { token: withRight });
    await bob.live();
    await notice.waitFor({ state: 'detached' });
    await lose();
    await notice.waitFor();
    assert.deepEqual([(await bob.state()).connection, await tools(bob)], ['refused', 0]);
  }
});

it("in an application, an unsent image waits for its user while another one is logged in", async () => {
  const [eve, finn] = ['eve', 'finn'].map((sub) => issuer.token({ drawing_photos: 'write' }, { sub }));
  const visit = (token) => bob.visit(`${app.http}/?board=photos&node=${http}&token=${token}`);
  const usersOfImages = async () => {
    const answer = await fetch(`${http}/channels/drawing_photos/strokes`, { headers: { authorization: `Bearer ${eve}` } });
    return (await answer.json()).strokes.filter(({ data }) => data?.f).map(({ data, user }) => `${data.f.id} ${user}`);
  };
  const addImage = async (id) => {
    const file = { id, dataURL: `data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" id="${id}" width="9" height="9"/>`, mimeType: 'image/svg+xml' };
    await bob.page.evaluate((one) => globalThis.inkmesh.excalidraw.addFiles([one]), file);
    await bob.add(shape(id, { type: 'image', fileId: id, scale: [1, 1], status: 'pending' }));
  };
  await visit(eve);
  await bob.page.route('**/files', (route) => route.abort());
  await addImage('hers');
  await until('only the image waits', async () => (await bob.state()).waiting === 1 && (await bob.kept('inkmesh-images')).length === 1);
  await set(bob, { token: finn });
  await until('nothing waits for him', async () => (await bob.state()).waiting === 0);
  await bob.page.unroute('**/files');
  await addImage('first');
  await bob.saved();
  await visit(finn);
  await addImage('second');
  await bob.saved();
  assert.deepEqual(await usersOfImages(), ['first finn', 'second finn']);
  await set(bob, { token: eve });
  await until('her image is stored as hers', async () => (await usersOfImages()).includes('hers eve'));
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

describe('an application that gives the board its tokens', () => {
  let window;
  before(async () => {
    window = await BoardWindow.create(browser);
    // Notices tools that are there for a moment only.
    await window.context.addInitScript(() => new MutationObserver(() => {
      if (document.querySelector('.App-toolbar')) globalThis.hadTools = true;
    }).observe(document, { childList: true, subtree: true }));
  });
  afterEach(() => window.leave());

  const open = (board, query = '', wait = true) =>
    window.show(app.http, board, { query: `&kind=plain&node=${cluster.nodes[0].http}${query}`, wait });
  const asked = () => window.page.evaluate(() => globalThis.asked);
  const file = (elements) => Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements }));

  it('a token that arrives later opens the board, and the next one keeps it open and its undo', async () => {
    await open('late', '', false);
    await until('no access yet', async () => (await window.state())?.connection === 'refused');
    await set(window, { token: issuer.token({ drawing_late: 'write' }) });
    await window.live();
    await window.add(shape('box'));
    await window.saved();
    await set(window, { token: issuer.token({ drawing_late: 'write' }, { sub: 'ann', name: 'Ann' }) });
    await until('the name of the new token', async () => (await window.state()).people.some(({ name }) => name === 'Ann'));
    assert.equal((await window.scene()).length, 1);
    await window.page.keyboard.press('Control+z');
    await window.holds(0);
    await window.saved();
  });

  it('a person who may only read sees no tools, and a dropped file changes nothing', async () => {
    const authorization = `Bearer ${issuer.token({ drawing_read: 'write' })}`;
    await publish(cluster.nodes[0], 'drawing_read', { data: { e: shape('box', { index: 'a0' }) } }, { authorization });
    for (const more of ['', '&function']) {
      await open('read', `&token=${issuer.token({ 'drawing_*': 'read' }, { sub: 'bob' })}${more}`);
      const scene = await window.holds(1);
      const place = () => window.page.evaluate(() => {
        const { scrollX, scrollY, viewBackgroundColor } = globalThis.inkmesh.excalidraw.getAppState();
        return [scrollX, scrollY, viewBackgroundColor];
      });
      await window.pass();
      const before = await place();
      await drop(window, 'other.excalidraw', file([shape('other', { x: 5_000, version: 9 })]));
      await window.pass(1_000); // the editor would have read the file
      assert.deepEqual([await place(), await window.elements()], [before, scene]);
      assert.equal(await window.page.evaluate(() => globalThis.hadTools), undefined);
      assert.equal((await window.state()).error, undefined);
    }
  });

  // The last one: a profile keeps its clock.
  it('the latest function for tokens is called when a token is needed, and another function alone asks for none', async () => {
    await window.page.clock.install();
    const first = issuer.token({ drawing_function: 'write' }, { ttl: 3_600 });
    await open('function', `&function&token=${first}`);
    await set(window, { isShown: true }); // renders again
    assert.deepEqual(await asked(), [first]);
    const second = issuer.token({ drawing_function: 'write' }, { name: 'Zoe' });
    await set(window, { token: second });
    assert.deepEqual(await asked(), [first]);
    await until('the next token is needed', async () => {
      await window.page.clock.fastForward('50:00');
      return (await asked()).length > 1;
    }, undefined, 250);
    assert.deepEqual((await asked()).slice(0, 2), [first, second]);
    await window.live();
  });
});
