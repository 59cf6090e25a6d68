// Boards, pads and texts that reach their size limit: what the pages say, how the owner makes room, and what a permanent removal reaches.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, shape } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, goHome, rename, saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { claimsOf, invite, post, startWithSignIn } from '../support/sign_in.mjs';
import { choose } from './card_menu.mjs';

let cluster;
let node;
let ann;
let browser;
let teacher;
let pupil;
let lastOp = 0;
before(async () => {
  cluster = await startWithSignIn({ timerScale: 10, settings: { size_limits: '[{channels: "*", size: 128KiB}]' } });
  [node] = cluster.nodes;
  [ann, browser] = await Promise.all([invite(cluster, 'ann'), launch()]);
  [teacher, pupil] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
  await teacher.page.goto(`${node.http}/healthz`);
  await teacher.page.evaluate((text) => localStorage.setItem('inkmesh.session', text), JSON.stringify({ token: ann.token, renewedAt: Date.now() }));
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const says = ({ page }, words) => page.locator('#full', { hasText: words }).waitFor();
const call = (path, token = ann.token, options = {}) => fetch(`${node.http}/channels/${path}`, { headers: { authorization: `Bearer ${token}` }, ...options });
const historyOf = async (channel) => (await call(`${channel}/strokes?removed=1`)).text();
const filesOf = async (channel) => (await (await call(`${channel}/files`)).json()).files.map(({ file }) => file);
const publish = (channel, token, stroke) => post(`${node.http}/channels/${channel}/strokes`, token, { client: 'program', op: ++lastOp, ...stroke });

/** Opens a drawing as its owner, and with Share's edit link. */
async function share(address) {
  await teacher.visit(`${node.http}/${address}`, { wait: false });
  await saved(teacher.page);
  await teacher.page.click('#share');
  const field = teacher.page.getByRole('group', { name: 'Can edit' }).locator('input');
  const link = await until('the link', () => field.inputValue());
  await teacher.page.keyboard.press('Escape');
  await pupil.visit(link, { wait: false });
  await saved(pupil.page);
  const token = new URLSearchParams(new URL(link).hash.slice(1)).get('token');
  return { token, channel: Object.keys(claimsOf(token).channels ?? {})[0] };
}

/** Adds ever smaller things, until not even the smallest fits. */
async function fill(add) {
  for (let bytes = 2 ** 15; bytes >= 1; bytes /= 8) while ((await add(bytes)).status === 201);
}

async function downloaded({ page }) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(page.locator('#full'), 'Download')]);
  return readFile(await file.path(), 'utf8');
}

async function makeRoom(within, choice) {
  await press(within, 'Make room');
  const dialog = teacher.page.getByRole('dialog', { name: 'Make room' });
  await dialog.getByLabel(choice).check();
  await assertAccessible(teacher.page);
  await press(dialog, 'Remove for good');
}

async function openHistory({ page }) {
  await page.getByTestId('main-menu-trigger').click();
  await press(page, 'History');
  const history = page.getByRole('dialog', { name: 'History' });
  await history.locator('.history-when', { hasText: 'shape' }).waitFor();
  return history;
}

for (const [kind, address] of [['board', () => `?board=${ann.prefix}files`], ['encrypted board', () => 'encrypted#new=empty']]) {
  it(`${kind} that is full of unused files: a pupil learns why, erases and downloads, and the owner makes room`, async () => {
    const { token, channel } = await share(address());
    await teacher.add(shape('kept'), shape('erased', { x: 500 }));
    await allHold([teacher, pupil], 2);
    await fill((bytes) => call(`${channel}/files`, token, { method: 'POST', body: randomBytes(bytes) }));

    await pupil.add(shape('unsaved', { y: 500 }));
    await says(pupil, /size limit is 128\sKiB.*Ask the owner/);
    await drop(pupil, 'photo.png', png(40, 40));
    const photo = await inserted(pupil);
    await pupil.change('erased', { isDeleted: true });
    await teacher.holds(1);
    await assertAccessible(pupil.page);
    const { elements, files } = JSON.parse(await downloaded(pupil));
    assert.deepEqual([elements.map(({ type }) => type).sort(), Object.keys(files).length], [['image', 'rectangle'], 1]);

    await teacher.add(shape('hers', { x: 700 }));
    await says(teacher, 'size limit');
    await makeRoom(teacher.page.locator('#full'), 'Only unused files');
    await allHold([teacher, pupil], 4);
    await showsImage(teacher, photo);
    await until('only the photo is left', async () => (await filesOf(channel)).length === 1);
    for (const { page } of [teacher, pupil]) await page.locator('#show-full').waitFor({ state: 'hidden' });
  });
}

it('a guest hides and overwrites shapes and fills the board, and the owner gets them back', async () => {
  const { token, channel } = await share(`?board=${ann.prefix}lesson`);
  await teacher.add(shape('hidden'), shape('overwritten', { x: 500 }));
  await allHold([teacher, pupil], 2);
  assert.deepEqual(claimsOf(token).channels, { [channel]: 'write' });
  const asPupil = await openHistory(pupil);
  assert.equal(await asPupil.locator('.history-remove').count() + await asPupil.getByText('Make room').count(), 0);
  await pupil.page.keyboard.press('Escape');
  await pupil.change('overwritten', { x: 900 });
  await pupil.saved();
  await publish(channel, token, { data: { gone: ['hidden'] } });
  await teacher.holds(1);
  await fill((bytes) => publish(channel, token, { data: 'x'.repeat(bytes) }));
  const junk = () => Object.fromEntries(Array.from({ length: 900 }, () => [`${randomBytes(8).toString('hex')}~replaced`, [[1, 1]]]));
  while ((await publish(channel, token, { removes: junk() })).status === 201);

  const history = await openHistory(teacher);
  await makeRoom(history, 'All that guests added');
  await until('room', async () => (await (await call(`${channel}/files`)).json()).size < 10_000);
  await history.locator('.history-when', { hasText: '1 shape deleted' }).waitFor();
  await history.getByRole('slider').press('Home');
  await teacher.painted();
  await press(history, 'Bring this back');
  assert.deepEqual((await allHold([teacher, pupil], 2)).map(({ x }) => x).sort(), [300, 500]);
});

it('a pad whose history is full: erasing works, and the owner removes the history', async () => {
  const { token, channel } = await share(`pad?board=${ann.prefix}pad`);
  const draw = ({ page }) => page.evaluate(() => globalThis.inkmesh.board.draw({}, [[700, 500], [750, 550]]));
  const shows = ({ page }, count) => page.waitForFunction((n) => globalThis.inkmesh.board.strokes().filter(({ drawable }) => drawable).length === n, count);
  await draw(teacher);
  await draw(teacher);
  await shows(pupil, 2);
  await fill(async (bytes) => {
    const answer = await publish(channel, token, { data: 'x'.repeat(bytes) });
    if (answer.seq) await publish(channel, token, { removes: { [answer.origin]: [[answer.seq, answer.seq]] } });
    return answer;
  });
  await draw(pupil);
  await says(pupil, 'Ask the owner');
  assert.match(await downloaded(pupil), /^<svg[^>]*>\n<polygon[^>]*>\n<\/svg>/);
  await teacher.page.locator('#stage').press('Control+z');
  await shows(pupil, 1);
  await draw(teacher);
  await says(teacher, 'size limit');
  await makeRoom(teacher.page.locator('#full'), 'The history');
  for (const window of [teacher, pupil]) await shows(window, 3);
});

it('a full text takes edits again when unsaved text is deleted, or saved text together with its history', async () => {
  await share(`text?room=${ann.prefix}essay`);
  const paste = ({ page }) => page.evaluate((text) => void globalThis.inkmesh.editor.chain().focus('end').insertContent(text).run(), randomBytes(35_000).toString('hex'));
  const cut = ({ page }, from) => page.evaluate((at) => void globalThis.inkmesh.editor.commands.deleteRange({ from: at, to: at + 69_990 }), from);
  const shows = ({ page }, length) => page.waitForFunction((n) => globalThis.inkmesh.editor.getText().length === n, length);
  await paste(teacher);
  await shows(pupil, 70_000);
  await paste(pupil);
  await says(pupil, /size limit is 128\sKiB.*Deleted text takes room/);
  assert.ok((await downloaded(pupil)).length >= 140_000);
  await cut(pupil, 70_001);
  await shows(teacher, 70_010);
  await saved(pupil.page);

  await paste(pupil);
  await says(pupil, 'size limit');
  await cut(pupil, 1);
  await shows(teacher, 20);
  await press(teacher.page, 'History');
  await teacher.page.locator('.history-when', { hasText: /69,?990 characters deleted/ }).waitFor();
  await press(teacher.page, 'Erase the history');
  await press(teacher.page.getByRole('dialog', { name: 'Erase the history' }), 'Remove for good');
  await shows(teacher, 70_020);
  await saved(pupil.page);
  await pupil.page.locator('#show-full').waitFor({ state: 'hidden' });
});

it('"Remove for good" reaches the file of a photo and its earlier versions, and Delete the title in the list', async () => {
  const { channel } = await share(`?board=${ann.prefix}photo`);
  await rename(teacher.page, 'Secret plan');
  await drop(pupil, 'photo.png', png(100, 100));
  await showsImage(teacher, await inserted(pupil));
  const [{ id }] = await allHold([teacher, pupil], 1);
  await pupil.change(id, { x: 400, y: 300 });
  await teacher.when('the move', ([{ x }]) => x === 400);
  const [file] = await filesOf(channel);
  const history = await openHistory(teacher);
  await press(history, 'Select');
  await teacher.painted();
  await teacher.drag([100, 100], [1200, 600]);
  await press(history, 'Remove for good');
  await history.getByText('copies in browsers may remain').waitFor();
  await press(history.getByRole('alertdialog'), 'Remove for good');
  await until('the file is removed', async () => (await call(`${channel}/files/${file}`)).status === 404);
  await press(history, 'Close');
  await allHold([teacher, pupil], 0);
  await pupil.add(shape('later'));
  await allHold([teacher, pupil], 1);
  assert.equal((await call(`${channel}/files/${file}`)).status, 404, 'no page has uploaded it again');
  assert.doesNotMatch(await historyOf(channel), new RegExp(`${file}|"image"`));

  const list = `boards:${ann.prefix.slice(0, -1)}`;
  await goHome(teacher.page);
  await until('the title is listed', async () => (await historyOf(list)).includes('Secret plan'));
  await choose(teacher.page, 'Secret plan', 'Delete');
  await press(teacher.page.getByRole('dialog'), 'Delete');
  await until('the title is removed', async () => !(await historyOf(list)).includes('Secret plan'));
});
