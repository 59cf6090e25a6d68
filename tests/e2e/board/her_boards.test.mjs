// Signing in on the start page, and a person's boards on several devices.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, before, it } from 'node:test';
import { newKey } from '../../../web/packages/encrypted/key.js';
import { BoardWindow, shape, storedNow } from '../support/board.mjs';
import { launch, storeCardBeforeLeaving } from '../support/browser.mjs';
import { assertAccessible, goHome, rename, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { PROXY_PROOF, claimsOf, invite, makeLink, post, revokePerson, startWithSignIn } from '../support/sign_in.mjs';
import { choose, menuOf, retitle } from './card_menu.mjs';

const PHONE = { viewport: { width: 390, height: 700 } };
const PIXEL = 'data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const FILE = JSON.stringify({
  type: 'excalidraw',
  version: 2,
  elements: [shape('box'), shape('photo', { type: 'image', fileId: 'dot', status: 'saved', scale: [1, 1], crop: null })],
  files: { dot: { id: 'dot', mimeType: 'image/png', dataURL: PIXEL, created: 1 } },
});

let cluster;
let http;
let browser;
before(async () => {
  [cluster, browser] = await Promise.all([startWithSignIn({ nodes: 3, userHeader: 'X-Forwarded-User' }), launch()]);
  [{ http }] = cluster.nodes;
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const shows = (page, wanted, list) => until(`the cards ${wanted}`, async () => `${(await titles(page, list)).sort()}` === `${wanted}`);
const says = (page, hasText) => page.locator('#message', { hasText }).waitFor();
const signedInAs = (page, name) => page.getByRole('button', { name: `Signed in as ${name}` });
const confirm = (page, name) => page.getByRole('dialog', { name, exact: true }).getByRole('button', { name }).click();
const comeBack = (page) => page.evaluate(() => dispatchEvent(new Event('focus')));
const everythingKept = async (window) => JSON.stringify([await window.kept(), await window.page.evaluate(() => ({ ...localStorage }))]);
const strokesOf = async (channel) =>
  (await (await fetch(`${cluster.nodes[1].http}/channels/${channel}/strokes`, { headers: { authorization: `Bearer ${cluster.adminToken}` } })).json()).strokes;
const listOf = ({ prefix }) => `boards:${prefix.slice(0, -1)}`;
const addToList = (person, op, name, title, kind = 'pad') =>
  post(`${http}/channels/${listOf(person)}/strokes`, person.token, { client: 'test', op, data: { kind, name: person.prefix + name, title, titledAt: 1, addedAt: 1 } });

async function newWindow(test, options) {
  const window = await BoardWindow.lean(browser, options);
  test.after(() => window.close());
  return window;
}

async function openSignOut(page, name) {
  await signedInAs(page, name).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  const dialog = page.getByRole('dialog').filter({ hasText: 'This browser forgets' });
  await dialog.waitFor();
  return (await dialog.getByRole('alert').allTextContents()).join();
}

it('the front door says how to get in, and nobody sees the boards of the person before', async (test) => {
  const [ann, bob] = await Promise.all(['ann', 'bob'].map((name) => invite(cluster, name)));
  await Promise.all([addToList(ann, 1, 'a', 'Marks of 7b'), addToList(bob, 1, 'b', 'Chess club')]);
  const window = await newWindow(test, PHONE);
  const { page } = window;
  const open = (address) => window.visit(address, { wait: false });
  await open(`${http}/?stay=1`);
  await page.getByText('Join a board').waitFor();
  assert.deepEqual([page.url(), await page.locator('#new .tile:visible').count()], [`${http}/boards?stay=1`, 0]);
  await assertAccessible(page);

  const link = await makeLink(cluster.nodes[0], ann.token, { channel: `drawing_${ann.prefix}trip`, right: 'read' });
  const line = { t: 'pen', c: '#000000', w: 6, p: [[1, 1], [90, 90]] };
  await post(`${http}/channels/drawing_${ann.prefix}trip/strokes`, ann.token, { client: 'test', op: 1, data: line });
  await open(`${http}/pad?board=${ann.prefix}trip#token=${link}`);
  await page.locator('.mark', { hasText: 'view only' }).waitFor();
  assert.equal(await page.locator('#undo').isVisible(), false);
  await storeCardBeforeLeaving(page);
  await page.getByRole('link', { name: 'Your boards' }).click();
  await shows(page, [`${ann.prefix}trip`]);
  assert.deepEqual(await menuOf(page, `${ann.prefix}trip`), ['Pin', 'Forget']);
  await page.locator('.preview img').waitFor();
  await makeLink(cluster.nodes[0], ann.token, { channel: `drawing_${ann.prefix}trip`, right: 'read', reset: true });
  await page.locator('.card a').click();
  await until('a link that was reset leaves no picture', async () => !(await everythingKept(window).catch(() => 'data:image')).includes('data:image'));

  const [head, , signature] = ann.token.split('.');
  const expired = [head, Buffer.from(JSON.stringify({ ...claimsOf(ann.token), exp: 1e9 })).toString('base64url'), signature].join('.');
  for (const [token, sentence] of [[ann.token.slice(0, 99), 'incomplete'], [expired, 'has expired'], [ann.token.slice(0, -9), 'incomplete']]) {
    await open(`${http}/boards#sign-in=${token}`);
    await says(page, sentence);
    assert.equal(page.url(), `${http}/boards`);
  }

  await open(`${http}/#sign-in=${ann.token}).`);
  await shows(page, ['Marks of 7b']);
  assert.equal(page.url(), `${http}/boards`);
  assert.equal(await page.getByRole('link', { name: 'Marks of 7b' }).getAttribute('href'), `${http}/pad?board=${ann.prefix}a`);
  const { y } = await page.locator('.card').first().boundingBox();
  assert.ok(y < 150, `on a phone, the first card is at ${y} px`);
  await assertAccessible(page);

  // An encrypted board from another device gets its key from its link, also while it is empty.
  await addToList(ann, 2, 'e', '', 'encrypted');
  await comeBack(page);
  await page.getByText('Key not on this device').waitFor();
  const key = await newKey({ crypto: webcrypto });
  await open(`${http}/encrypted?board=${ann.prefix}e#key=${key}`);
  await until('the entry has the key', async () => (await everythingKept(window)).includes(key));

  await open(`${http}/boards#sign-in=${bob.token}`);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await signedInAs(page, 'ann').waitFor();
  await open(`${http}/boards#sign-in=${bob.token}`);
  await confirm(page, 'Sign in');
  await shows(page, ['Chess club']);
  assert.doesNotMatch(await everythingKept(window), /Marks of 7b/);

  await revokePerson(cluster, 'bob');
  await comeBack(page);
  await says(page, 'sign-in has ended');
  await shows(page, [`${ann.prefix}trip`]);
  await open(`${http}/boards#sign-in=${bob.token}`);
  await says(page, 'withdrawn');

  await page.route('**/?board=demo', (route) => route.fulfill({ contentType: 'text/html', body: 'the board' }));
  await page.goto(`${http}/#token=${link}`, { waitUntil: 'commit' });
  await page.waitForURL(`${http}/?board=demo#token=${link}`);
  assert.deepEqual(window.errors, []);
});

it("a proxy signs a person in without a click, but not after she has signed out", async (test) => {
  const window = await newWindow(test, { extraHTTPHeaders: { ...PROXY_PROOF, 'X-Forwarded-User': 'cleo' } });
  const { page } = window;
  await page.goto(`${http}/`);
  assert.equal(await openSignOut(page, 'cleo'), '');
  await Promise.all([page.waitForRequest(`${http}/sign-out`), page.waitForEvent('load'), confirm(page, 'Sign out')]);
  await page.getByRole('link', { name: 'Sign in' }).click();
  await signedInAs(page, 'cleo').waitFor();
  assert.equal(page.url(), `${http}/boards`);
  await window.context.setExtraHTTPHeaders({ ...PROXY_PROOF, 'X-Forwarded-User': 'dora' });
  await page.addInitScript(() => new MutationObserver(() => (globalThis.hasShownHer ||= document.body?.textContent.includes('cleo')))
    .observe(document, { childList: true, subtree: true }));
  await page.reload();
  await signedInAs(page, 'dora').waitFor();
  assert.equal(await page.evaluate(() => globalThis.hasShownHer), false);
  await page.route('**/channels/boards:*/**', (route) => route.abort());
  assert.match(await openSignOut(page, 'dora'), /out of date/);
  assert.deepEqual(window.errors, []);
});

it('her boards are on her phone, where she renames, duplicates and deletes them, also after a node has died', async (test) => {
  const eve = await invite(cluster, 'eve');
  const [laptop, phone] = [await newWindow(test), await newWindow(test, PHONE)];
  const { page } = laptop;
  await page.goto(`${cluster.nodes[1].http}/boards#sign-in=${eve.token}`);
  await signedInAs(page, 'eve').waitFor();
  const openFile = (text) => page.setInputFiles('#board-file', { name: 'Fractions.excalidraw', mimeType: 'text/plain', buffer: Buffer.from(text) });
  const hasPhoto = () => page.waitForFunction((wanted) => globalThis.inkmesh.excalidraw.getFiles().dot?.dataURL === wanted, PIXEL);
  await openFile(FILE.slice(0, -9));
  await says(page, 'not an Excalidraw drawing');
  await openFile('{"type": "excalidrawlib", "libraryItems": []}');
  await says(page, 'library of shapes');
  // She moves a shape and leaves before the image is stored anywhere. The next visit adds only what is missing.
  await page.route('**/files', (route) => route.abort());
  // But first the board's page does not load at all.
  await page.route('**/?board=*', (route) => route.fulfill({ contentType: 'text/html', body: '' }), { times: 1 });
  await openFile(FILE);
  await page.waitForURL(/board=/);
  await page.goBack();
  await page.getByRole('link', { name: /Fractions.*not saved/ }).click();
  await laptop.live();
  await laptop.holds(2);
  await page.evaluate(() => {
    const { excalidraw } = globalThis.inkmesh;
    const [box, photo] = excalidraw.getSceneElements();
    excalidraw.updateScene({ elements: [{ ...box, x: 777, version: box.version + 1, versionNonce: 7 }, photo] });
  });
  const channel = `drawing_${new URL(page.url()).searchParams.get('board')}`;
  await until('the move is stored', async () => (await strokesOf(channel)).some(({ data }) => data?.e?.x === 777));
  await goHome(page);
  await page.evaluate(() => new Promise((resolve) => (indexedDB.deleteDatabase('inkmesh-images').onsuccess = () => resolve())));
  await page.unroute('**/files');
  await page.getByRole('link', { name: /Fractions.*not saved/ }).click();
  await saved(page);
  assert.ok((await strokesOf(channel)).some(({ data }) => data?.f?.id === 'dot'));
  assert.equal(await page.evaluate(() => globalThis.inkmesh.excalidraw.getSceneElements()[0].x), 777);
  const name = new URL(page.url()).searchParams.get('board');

  await phone.page.goto(`${http}/boards#sign-in=${eve.token}`);
  await until('the editor has listed it', async () => JSON.stringify(await strokesOf(listOf(eve))).includes('Fractions'));
  await goHome(page);
  await page.getByRole('link', { name: 'New text' }).click();
  await saved(page);
  await page.getByRole('textbox', { name: 'Text' }).fill('Apples');
  await rename(page, 'Minutes');
  await saved(page);
  await goHome(page);
  await page.getByRole('link', { name: 'New encrypted board' }).click();
  await laptop.live();
  await page.evaluate((file) => globalThis.inkmesh.excalidraw.addFiles([file]), JSON.parse(FILE).files.dot);
  await laptop.add(JSON.parse(FILE).elements[1]);
  await rename(page, 'Secret');
  await laptop.saved();
  const key = /key=([\w-]+)/.exec(page.url())[1];
  await goHome(page);
  await until('three are listed', async () => storedNow(await strokesOf(listOf(eve))).filter(({ data }) => data.name).length === 3);
  assert.doesNotMatch(JSON.stringify(await strokesOf(listOf(eve))), new RegExp(`Secret|Apples|eyJ|${key}`));

  await comeBack(phone.page);
  await shows(phone.page, ['Encrypted board', 'Fractions', 'Minutes']);
  await phone.page.getByText('Key not on this device').click();
  await phone.page.getByText('Open its link once').waitFor();
  await phone.page.keyboard.press('Escape');
  assert.deepEqual(await menuOf(phone.page, 'Encrypted board'), ['Pin', 'Delete']);
  assert.deepEqual(await menuOf(phone.page, 'Fractions'), ['Rename', 'Duplicate', 'Pin', 'Delete']);
  await retitle(phone.page, 'Minutes', 'Duplicate', 'Agenda');
  await shows(phone.page, ['Agenda', 'Encrypted board', 'Fractions', 'Minutes']);
  await retitle(phone.page, 'Agenda', 'Rename', 'Agenda $&');
  await shows(phone.page, ['Agenda $&', 'Encrypted board', 'Fractions', 'Minutes']);
  await phone.page.route('**/files/*', (route) => route.abort());
  await retitle(phone.page, 'Fractions', 'Duplicate', 'Lost');
  await says(phone.page, 'could not be made');
  await phone.page.unroute('**/files/*');
  await retitle(phone.page, 'Fractions', 'Duplicate', 'Fractions 7c');
  await shows(phone.page, ['Agenda $&', 'Encrypted board', 'Fractions', 'Fractions 7c', 'Minutes']);

  await cluster.nodes[0].kill();
  await retitle(phone.page, 'Fractions 7c', 'Rename', 'Halves');
  await shows(phone.page, ['Agenda $&', 'Encrypted board', 'Fractions', 'Halves', 'Minutes']);
  await choose(phone.page, 'Fractions', 'Delete');
  await phone.page.locator('dialog .danger').dispatchEvent('click', { detail: 2 }); // the rest of a double click confirms nothing
  await phone.page.getByText('permanently and for everybody').waitFor();
  await confirm(phone.page, 'Delete');
  await shows(phone.page, ['Agenda $&', 'Encrypted board', 'Halves', 'Minutes']);
  assert.equal(await strokesOf(`drawing_${name}`), undefined);
  await until('the laptop knows it', async () => {
    await comeBack(page);
    return `${(await titles(page)).sort()}` === 'Agenda $&,Halves,Minutes,Secret';
  });
  await until('the laptop has removed its copy', async () => !(await everythingKept(laptop)).includes(name));

  await retitle(page, 'Secret', 'Duplicate', 'Second secret');
  await shows(page, ['Agenda $&', 'Halves', 'Minutes', 'Second secret', 'Secret']);
  for (const [title, count] of [['Halves', 2], ['Second secret', 1]]) {
    await page.getByRole('link', { name: title }).click();
    await laptop.live();
    await laptop.holds(count);
    await hasPhoto();
    assert.equal(await page.title(), `${title} · inkmesh`);
    assert.ok(!page.url().includes(key));
    await goHome(page);
  }
  await page.getByRole('link', { name: 'Agenda' }).click();
  await page.getByText('Apples').waitFor();
  assert.equal(await page.title(), 'Agenda $& · inkmesh');
  await goHome(page);

  assert.match(await openSignOut(page, 'eve'), /Keys of encrypted boards.*Secret/);
  await confirm(page, 'Sign out');
  await page.getByText('Join a board').waitFor();
  await until('nothing of hers is left', async () => !new RegExp(`${eve.prefix}|eyJ|Halves|Apples|data:image`).test(await everythingKept(laptop)));
  await page.goto(`${cluster.nodes[1].http}/boards#token=${cluster.adminToken}`);
  for (const title of ['Halves', 'Minutes']) await page.locator('#all .heading', { hasText: title }).waitFor();
  await page.locator('#all .card', { hasText: /Halves.*eve/ }).waitFor();
  await page.fill('#search', 'halves');
  await shows(page, ['Halves'], '#all');
  assert.deepEqual([laptop.errors, phone.errors], [[], []]);
});
