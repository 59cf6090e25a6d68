// What a page tells a teacher is what has happened, and it names what it is about to destroy.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { catchSavedFiles } from '../browsers/exports.mjs';
import { BoardWindow, allHold, post, shape, textShape } from '../support/board.mjs';
import { drop, inserted, png } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, rename, saved, titles } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';

let cluster;
let node;
let lee;
let browser;
let teacher;
let pupil;
let page;
let channel;
before(async () => {
  cluster = await startWithSignIn();
  [node] = cluster.nodes;
  [lee, browser] = await Promise.all([invite(cluster, 'lee'), launch()]);
  teacher = await BoardWindow.lean(browser, { permissions: ['clipboard-read', 'clipboard-write'] });
  pupil = await BoardWindow.lean(browser, { locale: 'de-DE', viewport: { width: 390, height: 800 } });
  ({ page } = teacher);
  await page.goto(`${node.http}/boards#sign-in=${lee.token}`);
  await page.getByRole('button', { name: 'Signed in as lee' }).waitFor();
  channel = `drawing_${lee.prefix}b`;
  await teacher.show(node.http, `${lee.prefix}b`);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const button = (within, name) => within.getByRole('button', { name, exact: true });
const linkFor = async (right, path = '') => `${node.http}/${path}?board=${lee.prefix}b#token=${await makeLink(node, lee.token, { channel, right })}`;
const asTeacher = () => ({ authorization: `Bearer ${lee.token}` });

it('"Remove for good" spares the worksheet, names what it takes, and offers the copies of an image', async () => {
  await drop(teacher, 'photo.png', png(60, 60));
  const hash = await inserted(teacher);
  await teacher.saved();
  const [photo] = await teacher.elements();
  const image = (id, more) => shape(id, { type: 'image', fileId: photo.fileId, scale: [1, 1], ...more });
  const sheet = image('sheet', { x: 400, y: 200, width: 400, height: 350, fileId: 'other', locked: true, customData: { pdfPage: 1 } });
  await teacher.add(sheet, image('copy', { x: 900 }), textShape('words', 'Fractions', { x: 420, y: 220 }));
  await allHold([teacher], 4);
  await page.getByTestId('main-menu-trigger').click();
  await page.getByText('History', { exact: true }).dblclick();
  const history = page.getByRole('dialog', { name: 'History' });
  const question = history.getByRole('alertdialog');
  await history.locator('.history-people button').waitFor();
  await button(history, 'Select').dblclick();
  await teacher.drag([380, 180], [820, 570]);
  await button(history, 'Remove for good').dblclick();
  await question.getByText('PDF pages: 1 Images: 1 “Fractions”').waitFor();
  await page.keyboard.press('Enter');
  await question.waitFor({ state: 'hidden' });

  await page.mouse.click(750, 500);
  await button(history, 'Remove for good').waitFor({ state: 'hidden' });
  await page.mouse.click(600, 400);
  await button(history, 'Remove for good').click();
  await question.getByText(/^Images: 1 The same image stays/).waitFor();
  await button(question, 'Remove all copies').click();
  await history.getByText(/^Removed for good.\s*$/).waitFor();
  assert.deepEqual((await teacher.holds(2)).map(({ id }) => id).sort(), ['sheet', 'words']);
  assert.equal((await fetch(`${node.http}/channels/${channel}/files/${hash}`, { headers: asTeacher() })).status, 404);
  await button(history, 'Close').click();
});

it('an exported SVG is valid, and has texts as text', async () => {
  const text = '</text><script>alert(1)</script>\u00a0&\b]]>';
  await teacher.add(textShape('odd', text, { link: 'https://a.test/"><script>' }));
  await page.evaluate(catchSavedFiles);
  await page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ appState: { openDialog: { name: 'imageExport' } } }));
  await page.getByRole('button', { name: 'Export to SVG' }).click();
  await page.waitForFunction(() => globalThis.savedFiles.length > 0);
  const found = await page.evaluate(async () => {
    const picture = new DOMParser().parseFromString(await globalThis.savedFiles[0].text(), 'image/svg+xml');
    return [...picture.querySelectorAll('parsererror, script, a text')].map((one) => [one.localName, one.textContent]);
  });
  assert.deepEqual(found, [['text', text.replace('\b', '')]]);
  await teacher.reload();
});

it('the address bar gives a guest nothing, and the page says what does', async () => {
  await pupil.visit(page.url(), { wait: false });
  await pupil.page.locator('#gate', { hasText: 'um den Link aus „Teilen“' }).waitFor();
});

it('a click on a person who does not move goes there, or says that it cannot', async () => {
  const clickPupil = async () => {
    await page.locator('#avatars').click();
    await until('only he is here', async () => (await page.locator('button.person').count()) === 1);
    await page.locator('button.person').click();
  };
  const stateOf = (name) => page.evaluate((wanted) => globalThis.inkmesh.excalidraw.getAppState()[wanted], name);
  await pupil.visit(await linkFor('read'));
  await clickPupil();
  await page.getByText('It is not known where this person is.').waitFor();
  assert.equal(await stateOf('userToFollow'), null);

  await pupil.visit(await linkFor('write'));
  await page.waitForFunction(() => [...globalThis.inkmesh.excalidraw.getAppState().collaborators.values()].some(({ view }) => view));
  await pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ appState: { scrollX: -9_000 } }));
  await page.waitForFunction(() => [...globalThis.inkmesh.excalidraw.getAppState().collaborators.values()].some(({ view }) => view?.[0] === 9_000));
  await clickPupil();
  await until('she sees what he sees', async () => (await stateOf('scrollX')) < -5_000);
});

it('a code leaves the projector when its link is reset on another device', async () => {
  await button(page, 'Share').dblclick();
  await page.getByText('address bar works only for you').waitFor();
  await button(page, 'Join code').first().click();
  await page.locator('.typed-code strong').waitFor();
  await makeLink(node, lee.token, { channel, right: 'write', reset: true });
  await page.getByRole('group', { name: 'Can edit' }).getByText('The old link no longer works').waitFor();
  assert.equal(await page.locator('#projected').isVisible(), false);
});

it('"Copy" in the warning about the key copies the key, and the warning stays until then', async () => {
  await teacher.visit(`${node.http}/encrypted#new=empty`);
  const warning = page.locator('.notice', { hasText: 'the only key' });
  await assertAccessible(page);
  await page.route('**/links', (route) => route.fulfill({ status: 403, json: { message: 'no' } }));
  await button(warning, 'Copy').click();
  await page.getByText('The server has refused').first().waitFor();
  await page.unroute('**/links');
  await button(warning, 'Copy').dblclick();
  await warning.waitFor({ state: 'detached' });
  assert.ok((await page.evaluate(() => navigator.clipboard.readText())).includes(new URL(page.url()).hash));
});

it("on a phone, a pad shows its title and state, and its tools have names in the browser's language", async () => {
  await teacher.visit(`${node.http}/pad?board=${lee.prefix}b`, { wait: false });
  await saved(page);
  await rename(page, 'Pythagoras, class 7b');
  await pupil.visit(await linkFor('write', 'pad'), { wait: false });
  await page.setViewportSize({ width: 390, height: 800 });
  await pupil.page.getByRole('radio', { name: 'Radierer' }).waitFor({ state: 'attached' });
  await button(pupil.page, 'Alles zeigen').waitFor();
  await page.mouse.click(200, 300);
  await button(page, 'Clear').dblclick();
  await button(page.locator('dialog'), 'Clear').dblclick({ delay: 50 });
  await page.getByText('The pad is clear.').waitFor(); // a dot from the second click would end this message
  const isWhole = (parts) => parts.every((part) => part.scrollWidth <= part.clientWidth) && parts[0].value !== '';
  for (const window of [teacher, pupil]) await until('nothing is cut off', () => window.page.locator('#title, .mark').evaluateAll(isWhole));
});

it('on a pad, a click on a person without a pointer goes to his last line', async () => {
  await pupil.page.evaluate(() => globalThis.inkmesh.board.draw({}, [[9_000, 500], [9_100, 500]]));
  await page.waitForFunction(() => globalThis.inkmesh.board.strokes().some(({ drawable }) => drawable));
  await page.locator('#avatars').click();
  await page.locator('button.person').click();
  await page.waitForFunction(() => history.state?.x > 5_000);
});

it('another device finds the words of a board that it has never opened, and a double click on Duplicate opens no card', async () => {
  await post(node, channel, { data: { e: textShape('more', 'Hypotenuse') } }, asTeacher());
  await pupil.page.setViewportSize({ width: 1_280, height: 800 });
  await pupil.visit(`${node.http}/boards#sign-in=${lee.token}`, { wait: false });
  await until('all cards', async () => (await titles(pupil.page)).length === 3);
  await pupil.page.locator('#search').fill('hypotenuse');
  await until('the board', async () => (await titles(pupil.page)).length === 1);
  await pupil.page.locator('.card button').click();
  await button(pupil.page, 'Duplizieren').dblclick({ delay: 50 });
  await pupil.page.locator('dialog input').waitFor();
  assert.equal(new URL(pupil.page.url()).pathname, '/boards');
});
