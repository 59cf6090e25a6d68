// The start page: people find what they have opened, also without a network, and can forget it.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { BoardWindow, post, shape } from '../support/board.mjs';
import { launch, launchWithProfile, stallDatabase, storeCardBeforeLeaving } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { assertAccessible, goHome, rename, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { choose, menuOf, retitle } from './card_menu.mjs';

let cluster;
let node;
let browser;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const shows = (page, wanted, list) => until(`the cards ${wanted}`, async () => `${await titles(page, list)}` === `${wanted}`);
const everythingKept = async (window) => JSON.stringify([await window.kept(), await window.page.evaluate(() => ({ ...localStorage }))]);

async function forget(page, title, warning) {
  await choose(page, title, 'Forget');
  const dialog = page.getByRole('dialog', { name: 'Forget' });
  await dialog.waitFor();
  assert.match((await dialog.getByRole('alert').allTextContents()).join(), warning);
  await dialog.getByRole('button', { name: 'Forget' }).click();
  await page.locator('.card', { hasText: title }).waitFor({ state: 'detached' });
}

it('a board, a pad and a text are found by a word of their titles after the browser was closed, also without a node', async (test) => {
  const profile = path.join(cluster.folder, 'profile');
  let context = await launchWithProfile(profile);
  test.after(() => context.close());
  let window = BoardWindow.of(await context.newPage());
  let { page } = window;
  await page.goto(`${node.http}/boards`);
  await page.getByText('appear here').waitFor();
  for (const [kind, title, fill] of [
    ['board', 'Garden plan', () => window.live().then(() => window.add(shape('box'))).then(() => window.saved())],
    ['pad', 'Shopping notes', () => window.drag([300, 300], [400, 350])],
    ['text', 'Meeting minutes', () => page.getByRole('textbox', { name: 'Text' }).fill('Apples were discussed')],
  ]) {
    await page.getByRole('link', { name: `New ${kind}` }).click();
    await saved(page);
    assert.equal(await page.title(), 'Untitled · inkmesh');
    await fill();
    await rename(page, title);
    await saved(page);
    await goHome(page);
  }
  await until('the pages are kept', () => page.evaluate(async () => (await navigator.serviceWorker.ready) && Boolean(await caches.match('text'))));
  assert.deepEqual([window.errors, window.elsewhere], [[], []]);
  await context.close();
  await node.stop();
  test.after(() => {
    node.start();
    return cluster.ready();
  });

  context = await launchWithProfile(profile);
  window = BoardWindow.of(await context.newPage());
  ({ page } = window);
  await page.goto(`${node.http}/boards`);
  await shows(page, ['Meeting minutes', 'Shopping notes', 'Garden plan']);
  await until('two thumbnails', async () => (await page.locator('.preview img').count()) === 2);
  await choose(page, 'Garden plan', 'Pin');
  await shows(page, ['Garden plan', 'Meeting minutes', 'Shopping notes']);
  await assertAccessible(page);
  for (const [word, found] of [['NOTES', ['Shopping notes']], ['apples', ['Meeting minutes']], ['pears', []], ['minutes', ['Meeting minutes']]]) {
    await page.getByLabel('Search').fill(word);
    await shows(page, found);
  }
  await page.keyboard.press('Enter');
  await page.getByText('Apples were discussed').waitFor();
  assert.equal(await page.title(), 'Meeting minutes · inkmesh');
  await page.getByRole('textbox', { name: 'Text' }).fill('Only here');
  await goHome(page);
  await page.getByText('not saved').waitFor();
  await forget(page, 'Meeting minutes', /not saved yet/);
  assert.doesNotMatch(await everythingKept(window), /inkmesh-text|Only here|Meeting/);
  assert.deepEqual((await page.evaluate(() => indexedDB.databases())).filter(({ name }) => name.includes('text')), []);
});

it('a wrong key spoils no entry, and forgetting removes key, copy and unsaved changes after a warning', async () => {
  const window = await (await BoardWindow.lean(browser)).visit(`${node.http}/encrypted#new=empty`);
  const { page } = window;
  const sent = [];
  page.on('request', (request) => sent.push(request.url().split('#')[0], JSON.stringify(request.headers()), request.postData()));
  const link = page.url();
  const [, name, key] = /board=(\w+)#key=(.+)/.exec(link);
  await rename(page, 'Secret party');
  await window.saved();
  assert.doesNotMatch(JSON.stringify(await node.history(`drawing_u::${name}`)), /Secret|title/);
  const entries = async () => (await window.kept()).filter(({ store }) => store === 'entries');
  await until('the entry has the title', async () => (await entries()).some(({ text }) => text.includes('Secret party')));

  await window.visit(`${node.http}/encrypted#new=empty`);
  await until('the second entry', async () => (await entries()).length === 2);
  await window.visit(page.url().replace(/board=\w+/, `board=${name}`), { wait: false });
  await page.getByText('the key of another board').waitFor();
  await goHome(page);
  await forget(page, 'Untitled', /cannot open this encrypted board again/);
  await page.getByRole('link', { name: 'Secret party' }).click();
  await window.live();
  assert.equal(page.url(), link);

  await window.disconnect();
  await window.add(shape('unsaved'));
  await until('the browser has it', async () => (await window.kept()).some(({ store }) => store === 'outbox'));
  await goHome(page);
  await forget(page, 'Secret party', /not saved yet.*cannot open/);
  const kept = await everythingKept(window);
  assert.deepEqual([name, key, 'outbox', 'Secret'].filter((word) => kept.includes(word)), []);
  assert.deepEqual([sent.filter((text) => text?.includes(key)), window.errors], [[], []]);
  await window.close();
});

it('only a token for the whole cluster lists all drawings, page by page', async (test) => {
  const { cluster: guarded, issuer } = await startWithTokens('{drawing_plan100: read}');
  test.after(() => guarded.stop());
  const [{ http }] = guarded.nodes;
  const admin = issuer.token({ '*': 'admin' });
  const names = Array.from({ length: 60 }, (_, i) => `plan${100 + i}`);
  await Promise.all(names.map((name) => post(guarded.nodes[0], `drawing_${name}`, { data: 1 }, { authorization: `Bearer ${admin}` })));
  const window = await BoardWindow.lean(browser);
  const { page } = window;
  const writer = issuer.token({ drawing_plan100: 'write' });
  const worse = [issuer.token({ drawing_plan100: 'read' }), issuer.token({ drawing_plan100: 'write' }, { ttl: 100 }), ''];
  for (const [name, token] of [['plan100', writer], ...worse.map((one) => ['plan100', one]), ['plan101', writer]]) {
    await window.visit(`${http}/pad?board=${name}#token=${token}`, { wait: false });
    await page.locator('.mark', { hasText: /saved|view only|no access/ }).waitFor();
    await storeCardBeforeLeaving(page);
    await page.getByRole('banner').getByRole('link', { name: 'Your boards' }).click();
    await page.locator('.card').first().waitFor();
  }
  await shows(page, ['plan100']);
  assert.equal(await page.getByRole('link', { name: 'plan100' }).getAttribute('href'), `${http}/pad?board=plan100#token=${writer}`);
  assert.equal(await page.getByText('All drawings').count(), 0);
  assert.deepEqual(await menuOf(page, 'plan100'), ['Rename', 'Pin', 'Forget']);
  await retitle(page, 'plan100', 'Rename', 'First plan');
  await shows(page, ['First plan']);
  await forget(page, 'First plan', /^$/);

  const [expired, renewed] = [-100, 1_000].map((ttl) => issuer.token({ 'drawing_plan*': 'write' }, { sub: 'ann', ttl }));
  const list = JSON.stringify({ type: 'inkmesh-list', version: 1, entries: [{ kind: 'pad', name: 'plan1', token: expired }] });
  await page.setInputFiles('#list-file', { name: 'list.json', mimeType: 'application/json', buffer: Buffer.from(list) });
  await shows(page, ['plan1']);
  for (const hash of [`#token=${renewed}`, '']) {
    await window.visit(`${http}/boards${hash}`, { wait: false });
    assert.equal(await page.getByRole('link', { name: 'plan1' }).getAttribute('href'), `${http}/pad?board=plan1#token=${renewed}`);
  }

  await window.visit(`${http}/boards#token=${admin}`, { wait: false });
  await page.getByRole('button', { name: 'Show more' }).click();
  await shows(page, ['First plan', ...names.slice(1)], '#all');
  await page.getByLabel('Search').fill('plan15');
  await shows(page, names.slice(50), '#all');
  await choose(page, 'plan150', 'Delete');
  await page.getByRole('dialog', { name: 'Delete' }).getByRole('button', { name: 'Delete' }).click();
  await shows(page, names.slice(51), '#all');
  await page.goto(`${http}/no/such/page`);
  await assertAccessible(page);
  await goHome(page);
  await window.close();
});

it('a browser that returns noise for a canvas shows the plain icon, and without auth a card can be duplicated and deleted', async () => {
  const window = await BoardWindow.lean(browser);
  const { page } = window;
  await page.addInitScript(() => {
    CanvasRenderingContext2D.prototype.getImageData = (x, y, width, height) => ({ data: crypto.getRandomValues(new Uint8Array(4 * width * height)) });
  });
  await post(node, 'drawing_noise', { data: { t: 'pen', c: '#000000', w: 6, p: [[1, 1], [90, 90]] } });
  await window.visit(`${node.http}/pad?board=noise`, { wait: false });
  await saved(page);
  await goHome(page);
  assert.doesNotMatch(await everythingKept(window), /data:image/);
  await retitle(page, 'noise', 'Duplicate', 'Second');
  await shows(page, ['Second', 'noise']);
  await choose(page, 'noise', 'Delete');
  await page.getByRole('dialog', { name: 'Delete' }).getByRole('button', { name: 'Delete' }).click();
  await shows(page, ['Second']);
  await page.getByRole('link', { name: 'Second' }).click();
  await page.waitForFunction(() => globalThis.inkmesh?.board.strokes().filter(({ drawable }) => drawable).length === 1);
  await window.close();
});

it('a list of 1,000 entries has cards only for what people have scrolled to, and the tools work while it is locked', async () => {
  const window = await (await BoardWindow.lean(browser)).visit(`${node.http}/boards`, { wait: false });
  const { page } = window;
  await page.getByText('appear here').waitFor();
  await page.evaluate(async () => {
    const request = indexedDB.open('inkmesh-boards');
    await new Promise((resolve) => (request.onsuccess = resolve));
    const transaction = request.result.transaction('entries', 'readwrite');
    for (let i = 0; i < 1_000; ++i) transaction.objectStore('entries').put({ kind: 'board', name: `b${i}`, title: `Title ${i}.`, addedAt: i }, `board b${i}`);
    await new Promise((resolve) => (transaction.oncomplete = resolve));
  });
  await page.reload();
  await page.getByText('Title 999.').waitFor();
  const { length } = await titles(page);
  assert.ok(length < 100, `${length} cards`);
  await page.evaluate(() => scrollTo(0, 1e6));
  await until('more cards', async () => (await titles(page)).length > length);
  await page.getByLabel('Search').fill('b777');
  await shows(page, ['Title 777.']);

  const holder = await window.context.newPage();
  await holder.goto(`${node.http}/status`);
  await page.goto('about:blank');
  const release = await stallDatabase(holder, 'inkmesh-boards');
  await page.goto(`${node.http}/boards`);
  await page.getByRole('link', { name: 'New board' }).waitFor();
  await page.getByLabel('Search').fill('b555');
  await release();
  await shows(page, ['Title 555.']);
  await window.close();
});
