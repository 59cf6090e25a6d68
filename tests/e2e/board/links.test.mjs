// A teacher who has signed in shares her board, encrypted board, pad and text, and takes links back. Others learn why they are out.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { after, afterEach, before, it } from 'node:test';
import { identityOf } from '../../../web/pages/common/identity.js';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, rename, saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { PROXY_PROOF, claimsOf, invite, makeLink, revokePerson, startWithSignIn } from '../support/sign_in.mjs';

const decodeQr = createRequire(new URL('../../../web/', import.meta.url))('jsqr');
const CLIPBOARD = { permissions: ['clipboard-read', 'clipboard-write'] };

let cluster;
let node;
let ann;
let browser;
let teacher;
let pupil;
/** All that the teacher's pages have asked of nodes over HTTP. */
const requests = [];
before(async () => {
  cluster = await startWithSignIn({ nodes: 3, userHeader: 'X-Forwarded-User', anonymous: '{drawing_open: write}' });
  [node] = cluster.nodes;
  [ann, browser] = await Promise.all([invite(cluster, 'ann'), launch()]);
  teacher = await BoardWindow.lean(browser, CLIPBOARD);
  pupil = await BoardWindow.lean(browser, CLIPBOARD);
  teacher.page.on('request', (request) => requests.push(`${request.url()} ${request.postData()}`));
  await keepSession(teacher.page, { token: ann.token, renewedAt: Date.now() });
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function keepSession(page, session) {
  await page.goto(`${node.http}/healthz`);
  await page.evaluate((text) => localStorage.setItem('inkmesh.session', text), JSON.stringify(session));
}

const open = (window, address) => window.visit(address, { wait: false });
const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const row = (name) => teacher.page.getByRole('group', { name });
const clipboard = ({ page }) => page.evaluate(() => navigator.clipboard.readText());
const tokenOf = (link) => new URLSearchParams(new URL(link).hash.slice(1)).get('token');
const gate = ({ page }, words) => page.locator('#gate', { hasText: words }).waitFor();
const question = ({ page }) => page.getByRole('dialog', { name: 'Unsaved changes' });
const viewOnly = ({ page }) => page.locator('.mark', { hasText: 'view only' }).waitFor();

async function copy(name) {
  await press(row(name), 'Copy');
  await row(name).getByText('is copied').waitFor();
  assert.equal(await teacher.page.getByText('is copied').count(), 1);
  return clipboard(teacher);
}

async function reset(name) {
  await press(row(name), 'Reset link');
  await row(name).locator('.danger').dispatchEvent('click', { detail: 2 }); // the rest of a double click confirms nothing
  await row(name).getByText('stop working at once').waitFor();
  await press(row(name), 'Reset link');
}

async function downloaded({ page }, within = page.locator('#gate')) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(within, 'Download')]);
  return readFile(await file.path(), 'utf8');
}

/** Reads the QR code from a picture of it, on a projector of 640 by 400 pixels. */
async function scan({ page }) {
  const size = page.viewportSize();
  await page.setViewportSize({ width: 2 * size.width, height: 2 * size.height });
  const png = (await page.locator('#projected .code').screenshot()).toString('base64');
  await page.setViewportSize(size);
  const { text, width, height } = await page.evaluate(async (base64) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))]));
    const context = new OffscreenCanvas(2 * image.width, 2 * image.height).getContext('2d'); // jsQR needs more than a phone does
    const { canvas } = context;
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    return { text: context.getImageData(0, 0, canvas.width, canvas.height).data.join(), width: canvas.width, height: canvas.height };
  }, png);
  return decodeQr(Uint8ClampedArray.from(JSON.parse(`[${text}]`)), width, height, { inversionAttempts: 'dontInvert' })?.data;
}

/** Fails if the address, a link, a field or the start page's list has a personal token. */
async function assertNoPersonalToken(window) {
  const shown = await window.page.evaluate(() => [location.href, document.body.innerHTML, ...[...document.querySelectorAll('input')].map(({ value }) => value)]);
  const all = [...shown, ...(await window.kept()).map(({ text }) => text)].join(' ');
  const tokens = all.match(/eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+/g) ?? [];
  assert.deepEqual(tokens.map(claimsOf).filter((claims) => claims.sub), []);
}

const onBoard = {
  write: (window, word) => window.add(shape(word)),
  shows: (window, count) => window.holds(count),
  ready: (window) => window.live(),
  cutOff: (window) => window.disconnect(),
  connect: (window) => window.connect(),
  rescued: /"id": "unsent"/,
  isWaiting: ({ store }) => store === 'outbox',
  content: 'canvas',
};
const EDITORS = {
  board: { ...onBoard, address: () => `?board=${ann.prefix}b` },
  'encrypted board': { ...onBoard, address: () => 'encrypted#new=empty' },
  pad: {
    ...onBoard,
    address: () => `pad?board=${ann.prefix}p`,
    write: ({ page }) => page.evaluate(() => globalThis.inkmesh.board.draw({}, [[1, 1], [50, 50]])),
    shows: ({ page }, count) => page.waitForFunction((n) => globalThis.inkmesh.board.strokes().filter(({ drawable }) => drawable).length === n, count),
    ready: ({ page }) => saved(page),
    rescued: /^<svg[^>]*>\n<polygon[^>]*>\n<\/svg>/,
  },
  text: {
    address: () => `text?room=${ann.prefix}t`,
    write: ({ page }, word) => page.evaluate((text) => void globalThis.inkmesh.editor.commands.insertContent(`${text} `), word),
    shows: ({ page }, count) => page.waitForFunction((n) => globalThis.inkmesh.editor.getText().trim().split(/\s+/).length === n, count),
    ready: ({ page }) => saved(page),
    cutOff: ({ page }) => page.evaluate(() => new Promise((resolve) => {
      globalThis.inkmesh.provider.on('close', () => resolve());
      globalThis.inkmesh.provider.disconnect();
    })),
    connect: ({ page }) => page.evaluate(() => void globalThis.inkmesh.provider.connect()),
    rescued: /unsent/,
    isWaiting: ({ store, key }) => store === 'custom' && /^unsaved,/.test(key),
    content: '.ProseMirror',
  },
};

for (const [kind, editor] of Object.entries(EDITORS)) {
  it(`${kind}: a link for editing and one for viewing; a reset locks a pupil out and keeps his work until he adds it; so does a deletion`, async () => {
    const { page } = teacher;
    await open(teacher, `${node.http}/${editor.address()}`);
    await editor.ready(teacher);
    await editor.write(teacher, 'first');
    await rename(page, 'Secret plan');
    await page.evaluate(() => navigator.clipboard.writeText('nothing'));
    await page.click('#share');
    await row('Can view').getByText(/can view, but not edit\. Valid until/).waitFor();
    assert.deepEqual([await clipboard(teacher), await page.locator('#sharing svg:not(.icon)').count()], ['nothing', 0]);
    const [edit, view] = [await copy('Can edit'), await copy('Can view')];
    for (const [link, right] of [[edit, 'write'], [view, 'read']]) {
      const { channels, rooms } = claimsOf(tokenOf(link));
      assert.deepEqual(Object.values({ ...channels, ...rooms }), [right]);
      assert.ok(link.startsWith(page.url()) && link.includes(`=${ann.prefix}`), link);
    }
    await press(row('Can view'), 'Join code');
    await page.locator('#projected .typed-code strong').waitFor();
    assert.equal(await scan(teacher), view);
    assert.match(await page.locator('#sharing').innerText(), /^Can view\s+Go to \S+ and type this code:\s+[\w-]+\s+Close$/);
    await press(page.locator('#projected'), 'Close');
    await assertNoPersonalToken(teacher);

    await open(pupil, edit);
    await editor.ready(pupil);
    await editor.shows(pupil, 1);
    await pupil.page.click('#share');
    await pupil.page.getByText('The link is copied.').waitFor();
    assert.deepEqual([await clipboard(pupil), await pupil.page.getByText('Reset link').count()], [edit, 0]);
    await editor.cutOff(pupil);
    await editor.write(pupil, 'unsent');
    await reset('Can edit');
    await row('Can edit').getByText('This one is new.').waitFor();
    await editor.connect(pupil);
    await gate(pupil, /This link no longer works.*Ask the person.*This browser keeps them/);
    assert.equal(await pupil.page.locator(`${editor.content}, #sharing`).locator('visible=true').count(), 0);
    assert.doesNotMatch(await pupil.page.title(), /Secret/);
    await until('the file has his work', async () => editor.rescued.test(await downloaded(pupil)));

    await open(pupil, view);
    await viewOnly(pupil);
    if (kind === 'board') await pupil.page.getByTestId('main-menu-trigger').click();
    assert.equal(await pupil.page.getByRole('button', { name: 'History' }).count(), 0);
    await open(pupil, await copy('Can edit'));
    await question(pupil).waitFor();
    assert.match(await downloaded(pupil, question(pupil)), editor.rescued);
    await press(question(pupil), 'Close');
    await editor.write(pupil, 'second');
    await editor.shows(teacher, 2);
    await editor.shows(pupil, 2);
    await editor.ready(pupil);
    await pupil.page.reload();
    await press(question(pupil), 'Add them');
    await editor.shows(teacher, 3);
    await editor.shows(pupil, 3);
    await editor.ready(pupil);

    await editor.cutOff(pupil);
    await editor.write(pupil, 'unsent-too');
    const { channels, rooms } = claimsOf(tokenOf(edit));
    const path = rooms ? `documents/${Object.keys(rooms)}` : `channels/${Object.keys(channels)}`;
    assert.ok((await fetch(`${node.http}/${path}`, { method: 'DELETE', headers: { authorization: `Bearer ${ann.token}` } })).ok);
    await gate(teacher, 'deleted for everybody');
    assert.equal(await page.locator('#gate .unsaved').count(), 0);
    await editor.connect(pupil);
    await gate(pupil, /deleted for everybody.*will be lost.*Download/);
    const key = new URLSearchParams(new URL(edit).hash.slice(1)).get('key');
    if (key) assert.deepEqual(requests.filter((request) => request.includes(key)), []);
  });
}

/** Opens a new drawing of the teacher. Returns a function that resets its link for editing, and returns the new one. */
async function shared(editor, suffix) {
  await open(teacher, `${node.http}/${editor.address().replace(/(=\w+-\w)$/, `$1${suffix}`)}`);
  await editor.ready(teacher);
  await editor.write(teacher, 'first');
  await editor.ready(teacher);
  await teacher.page.click('#share');
  return async () => {
    await reset('Can edit');
    await row('Can edit').getByText('This one is new.').waitFor();
    return copy('Can edit');
  };
}

for (const [kind, editor] of Object.entries(EDITORS)) {
  it(`${kind}: what a link has left unsaved waits for that link or for an answer, also beside its tab, and never for another person`, async (test) => {
    const guest = await BoardWindow.lean(browser);
    test.after(() => guest.context.close());
    const newLink = await shared(editor, 'kept');
    const leaveUnsaved = async (window, word) => {
      await editor.ready(window);
      await editor.cutOff(window);
      await editor.write(window, word);
      await until('it is kept', async () => (await window.kept()).some(editor.isWaiting));
    };
    const first = await newLink();
    await open(guest, first);
    await leaveUnsaved(guest, 'reloaded');
    await guest.page.reload();
    await editor.shows(teacher, 2);
    await until('nothing waits', async () => !(await guest.kept()).some(editor.isWaiting));
    await leaveUnsaved(guest, 'unwanted');
    const second = await newLink();

    const tab = BoardWindow.of(await guest.context.newPage());
    await keepSession(tab.page, { token: (await invite(cluster, 'eve')).token, renewedAt: Date.now() });
    await open(tab, second);
    await editor.ready(tab);
    const countWaiting = async () => (await tab.kept()).filter(editor.isWaiting).length;
    const ofGuest = await countWaiting();
    await editor.write(tab, 'hers');
    await editor.shows(teacher, 3);
    // The teacher can have her change before she has its acknowledgement. If she left then, it would rightly wait for her.
    await editor.ready(tab);
    await until('only his changes wait', async () => (await countWaiting()) <= ofGuest);
    assert.equal(await question(tab).count(), 0);
    await keepSession(tab.page, {});

    await open(tab, second);
    await question(tab).waitFor();
    if (kind === 'pad') await assertAccessible(tab.page);
    await press(question(tab), 'Discard unsaved changes');
    await until('nothing waits', async () => !(await tab.kept()).some(editor.isWaiting));
    await leaveUnsaved(tab, 'wanted');
    await open(guest, await newLink());
    await press(question(guest), 'Add them');
    await editor.shows(guest, 4);
    await editor.shows(teacher, 4);
    await until('nothing waits', async () => !(await guest.kept()).some(editor.isWaiting));
  });
}

for (const kind of ['board', 'encrypted board']) {
  it(`${kind}: an unsent image waits with its link`, async (test) => {
    const guest = await BoardWindow.lean(browser);
    test.after(() => guest.context.close());
    const newLink = await shared(EDITORS[kind], 'image');
    await open(guest, await newLink());
    await guest.live();
    await guest.context.route('**/files', (route) => route.abort());
    const dataURL = `data:image/svg+xml;base64,${btoa('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>')}`;
    await guest.page.evaluate((file) => globalThis.inkmesh.excalidraw.addFiles([file]), { id: 'photo', dataURL, mimeType: 'image/svg+xml' });
    await guest.add(shape('image', { type: 'image', fileId: 'photo', scale: [1, 1], status: 'pending' }));
    await teacher.holds(2);
    await until('it is kept', async () => (await guest.kept('inkmesh-images')).length === 1);
    const link = await newLink();
    await gate(guest, 'This link no longer works');
    await guest.context.unroute('**/files');

    await open(guest, link);
    await question(guest).waitFor();
    await saved(guest.page);
    const hasPhoto = () => teacher.page.evaluate(() => 'photo' in globalThis.inkmesh.excalidraw.getFiles());
    assert.equal(await hasPhoto(), false);
    assert.match(JSON.parse(await downloaded(guest, question(guest))).files.photo.dataURL, /^data:image\/svg/);
    await press(question(guest), 'Add them');
    await until('she has the image', hasPhoto);
    await until('it is not kept', async () => (await guest.kept('inkmesh-images')).length === 0);
  });
}

it('a file that was opened with another link is added only on request', async () => {
  const newLink = await shared(EDITORS.board, 'file');
  const owner = identityOf({ link: tokenOf(await newLink()) });
  const link = await newLink();
  await open(pupil, link);
  await pupil.live();
  await pupil.page.evaluate(async ([channel, text, more]) => {
    const { target } = await new Promise((resolve) => (indexedDB.open('inkmesh-opened').onsuccess = resolve));
    const transaction = target.result.transaction('files', 'readwrite');
    transaction.objectStore('files').put({ name: 'plan.excalidraw', bytes: new TextEncoder().encode(text).buffer, ...more }, channel);
    await new Promise((resolve) => (transaction.oncomplete = resolve));
  }, [`drawing_${ann.prefix}bfile`, JSON.stringify({ type: 'excalidraw', elements: [shape('filed')] }), { owner }]);
  await pupil.reload();
  assert.match(await downloaded(pupil, question(pupil)), /"filed"/);
  await pupil.holds(1);
  await press(question(pupil), 'Add them');
  await teacher.holds(2);
  await until('it is not kept', async () => (await pupil.kept('inkmesh-opened')).length === 0);
});

it('the unsaved edits in the copy of a text that guests have shared in 1.0.0 are saved by the next link', async (test) => {
  const guest = await BoardWindow.lean(browser);
  test.after(() => guest.context.close());
  const { text } = EDITORS;
  const link = await (await shared(text, 'old'))();
  // Without a token, a page uses the same database.
  await open(guest, link.split('#')[0]);
  await gate(guest, 'You need a link');
  await text.write(guest, 'old');
  await until('it is kept', async () => (await guest.kept()).some(text.isWaiting));
  await guest.page.goto(`${node.http}/healthz`);
  await guest.page.evaluate(async () => {
    const { name } = (await indexedDB.databases()).find((one) => one.name.startsWith('inkmesh-text'));
    const { target } = await new Promise((resolve) => (indexedDB.open(name).onsuccess = resolve));
    await new Promise((resolve) => (target.result.transaction('custom', 'readwrite').objectStore('custom').delete('owned').onsuccess = resolve));
    target.result.close();
  });
  await open(guest, link);
  await text.shows(teacher, 2);
});

it('only she creates boards; links in the drawing have no token; clearing says whom it hits', async () => {
  const menu = async ({ page }) => {
    await page.getByTestId('main-menu-trigger').click();
    return page.locator('.dropdown-menu-container a').evaluateAll((links) => links.map(({ href }) => href));
  };
  const name = `${ann.prefix}0123456789abcdef`;
  await teacher.show(node.http, name, { query: `#token=${ann.token}` });
  assert.equal(await teacher.page.title(), 'Untitled · inkmesh');
  const [board, pad] = await menu(teacher);
  assert.match(board, new RegExp(`\\?board=${ann.prefix}\\w{16}$`));
  assert.equal(pad, `${node.http}/pad?board=${name}`);
  await assertNoPersonalToken(teacher);
  await teacher.leave();

  const token = await makeLink(node, ann.token, { channel: `drawing_${name}`, right: 'write' });
  await pupil.show(node.http, name, { query: `#token=${token}` });
  await pupil.add(shape('from'), shape('to', { x: 5_000 }));
  await pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({
    appState: { openDialog: { name: 'elementLinkSelector', sourceElementId: 'from' } },
  }));
  await pupil.page.locator('.ElementLinkDialog').waitFor();
  await pupil.select('to');
  await until('a link without a token', async () => (await pupil.page.locator('.ElementLinkDialog input').inputValue()).endsWith('&element=to'));
  await press(pupil.page, 'Confirm');
  await pupil.select('from');
  await pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ appState: { showHyperlinkPopup: 'info' } }));
  await pupil.page.locator('.excalidraw-hyperlinkContainer-link').click();
  await until('the link leads to its shape', async () => (await pupil.place('to'))[0] < 1_280);
  assert.deepEqual(await menu(pupil), [`${node.http}/pad?board=${name}#token=${token}`]);
  assert.equal(await pupil.page.getByText('Encrypted copy').count(), 0);
  await pupil.page.getByText('Reset the canvas').click();
  await pupil.page.getByText(/clears the board for everybody.*History/).waitFor();
});

it('Share says when links protect nothing, and why it cannot make or reset one', async () => {
  const { page } = teacher;
  await open(teacher, `${node.http}/pad?board=open#token=${cluster.adminToken}`);
  await saved(page);
  await page.click('#share');
  await page.getByText('a reset locks nobody out').waitFor();
  assert.equal(await row('Can view').locator('.about').textContent(), 'Anybody with this link can view and edit.');
  const link = await copy('Can edit');
  await assertAccessible(page);

  await page.route('**/links', (route) => route.fulfill({ status: 429, json: { code: 'rate_limited', message: 'later' } }));
  await reset('Can edit');
  await page.getByText(/reset too often.*may still work/).waitFor();
  assert.equal(await copy('Can edit'), link);
  await page.unroute('**/links');
  await teacher.context.setOffline(true);
  await reset('Can edit');
  await page.getByText(/does not answer.*may still work/).waitFor();
  assert.ok(await row('Can edit').getByRole('button', { name: 'Copy' }).isDisabled());
  await teacher.context.setOffline(false);
  await press(row('Can edit'), 'Try again');
  await copy('Can edit');
});

it('without access, a page says why', async () => {
  const expired = cluster.issuer.token({ '*': 'write' }, { sub: '', ttl: -100 });
  for (const [address, words] of [
    ['pad?board=x', /You need a link.*sign in/],
    [`text?room=x#token=${expired}`, 'This link has expired'],
    [`pad?board=x#token=${expired.slice(0, 50)}`, 'This link is incomplete'],
  ]) {
    await open(pupil, `${node.http}/${address}`);
    await gate(pupil, words);
  }
  await assertAccessible(pupil.page);

  // Somebody else's personal token opens one page, and signs nobody in.
  await open(pupil, `${node.http}/text?room=${ann.prefix}x#token=${ann.token}`);
  await saved(pupil.page);
  await assertNoPersonalToken(pupil);
  await pupil.page.reload();
  await gate(pupil, 'You need a link');
});

it('a link that was reset yields to one that works, and leaves no copy of a text', async () => {
  const room = `${ann.prefix}essay`;
  const linkFor = async (right, reset = false) => `${node.http}/text?room=${room}#token=${await makeLink(node, ann.token, { room, right, reset })}`;
  const [edit, view] = [await linkFor('write'), await linkFor('read')];
  const keeps = async (text) => (await pupil.kept()).some((record) => record.text.includes(text));
  const hasCopy = () => pupil.page.evaluate(async (name) => (await indexedDB.databases()).some((one) => one.name.includes(name)), room);
  await open(pupil, edit);
  await saved(pupil.page);
  await EDITORS.text.write(pupil, 'word');
  await saved(pupil.page);
  await pupil.leave();
  await linkFor('write', true);
  await open(pupil, view);
  await until('the card has the link for viewing', () => keeps(tokenOf(view)));
  assert.ok(await hasCopy());
  await linkFor('read', true);
  await gate(pupil, 'This link no longer works');
  await until('the copy is deleted', async () => !(await hasCopy()));
});

it('her own link does not lock her out; signing out and revoking do', async () => {
  const { page } = teacher;
  const address = `${node.http}/pad?board=${ann.prefix}own`;
  await open(teacher, `${address}#token=${await makeLink(node, ann.token, { channel: `drawing_${ann.prefix}own`, right: 'read' })}`);
  await viewOnly(teacher);
  await page.click('#share');
  await reset('Can view');
  await saved(page);
  assert.equal(page.url(), address);

  const other = await teacher.context.newPage();
  await keepSession(other, { isSignedOut: true });
  await gate(teacher, 'You need a link');
  const bob = await invite(cluster, 'bob');
  await keepSession(other, { token: bob.token, renewedAt: 0 });
  await other.close();
  await Promise.all([page.waitForResponse('**/sign-in/renew'), open(teacher, `${node.http}/text?room=${bob.prefix}t`)]);
  await saved(page);
  await revokePerson(cluster, 'bob');
  await gate(teacher, 'You are no longer signed in');
  await page.waitForFunction(() => localStorage.getItem('inkmesh.session') === '{}');
});

it('"Sign in" leads through the proxy and back to her text; a refused token is replaced, also if the proxy answers late', async (test) => {
  const { page, context } = await BoardWindow.lean(browser, { extraHTTPHeaders: { ...PROXY_PROOF, 'x-forwarded-user': 'ann' } });
  test.after(() => context.close());
  const address = `${node.http}/text?room=${ann.prefix}proxy`;
  await page.goto(address);
  await press(page, 'Sign in');
  await saved(page);
  assert.equal(page.url(), address);
  for (const editor of [address, `${node.http}/pad?board=${ann.prefix}proxy`]) {
    await page.evaluate(() => {
      const session = JSON.parse(localStorage.getItem('inkmesh.session'));
      localStorage.setItem('inkmesh.session', JSON.stringify({ ...session, token: session.token.replace(/[^.]+$/, 'A'.repeat(43)) }));
    });
    await page.route('**/sign-in', (route) => route.abort(), { times: 1 });
    await Promise.all([page.waitForResponse('**/sign-in'), page.goto(editor)]);
    await saved(page);
    assert.equal(await page.locator('#gate').count(), 0);
  }
});

// The last one: a node stays dead.
it("Share works while the page's node is dead", async () => {
  const { page } = teacher;
  await keepSession(page, { token: ann.token, renewedAt: Date.now() });
  await Promise.all([page.waitForResponse(/qr_code/), open(teacher, `${node.http}/pad?board=${ann.prefix}dead`)]);
  await saved(page);
  await page.waitForFunction(() => globalThis.inkmesh.client.nodes.length === 3);
  await node.kill();
  await page.waitForFunction((dead) => ![undefined, dead].includes(globalThis.inkmesh.client.state.node), node.id);
  await page.click('#share');
  await reset('Can edit');
  await press(row('Can edit'), 'Join code');
  await page.locator('#projected svg:not(.icon)').waitFor();
  await open(pupil, await scan(teacher));
  await saved(pupil.page);
});
