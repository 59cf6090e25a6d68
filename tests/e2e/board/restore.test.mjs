// A pupil calls himself "Ms Lee" and wrecks her work. She finds the time before him, and goes back to it in one step.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, post, sameScene, sameSceneWhen, shape, storedNow, textShape } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, rename, saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';
import { channelOf } from '../../../web/pages/common/address.js';

const NAME = 'Ms Lee';

let cluster;
let node;
let lee;
let browser;
let teacher;
let pupil;
before(async () => {
  cluster = await startWithSignIn({ timerScale: 10, settings: { size_limits: '[{channels: "*", size: 128KiB}]' } });
  [node] = cluster.nodes;
  [lee, browser] = await Promise.all([invite(cluster, NAME), launch()]);
  [teacher, pupil] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
  await keep(teacher, 'session', { token: lee.token, renewedAt: Date.now() });
  await keep(pupil, 'look', { name: NAME });
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function keep({ page }, name, value) {
  await page.goto(`${node.http}/healthz`);
  await page.evaluate(([key, text]) => localStorage.setItem(key, text), [`inkmesh.${name}`, JSON.stringify(value)]);
}

const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const titled = (title) =>
  Promise.all([teacher, pupil].map(({ page }) => until(`the title ${title}`, async () => (await page.getByLabel('Title').inputValue()) === title)));

/** Opens a drawing for the teacher, and with a link for the pupil. Returns its channel, and a function that publishes with that link. */
async function open(path) {
  await teacher.visit(`${node.http}/${path}`, { wait: false });
  await saved(teacher.page);
  const address = new URL(teacher.page.url());
  const channel = channelOf(address.searchParams.get('board'), path.startsWith('encrypted'));
  const token = await makeLink(node, lee.token, { channel, right: 'write' });
  address.hash = [address.hash.slice(1), `token=${token}`].filter(Boolean).join('&');
  await pupil.visit(address.href, { wait: false });
  await saved(pupil.page);
  await rename(teacher.page, 'Fractions');
  await titled('Fractions');
  return { channel, publish: (stroke) => post(node, channel, stroke, { authorization: `Bearer ${token}` }) };
}

/** Opens the history, and chooses the name without a mark. */
async function beforeVandal(sentence = 'This is just before') {
  const { page } = teacher;
  if (page.url().includes('/pad')) await press(page, 'History');
  else {
    await page.getByTestId('main-menu-trigger').click();
    await page.getByText('History', { exact: true }).click();
  }
  const dialog = page.getByRole('dialog', { name: 'History' });
  await press(dialog, NAME);
  await dialog.getByText(sentence).waitFor();
  await dialog.getByRole('heading', { name: 'History Fractions' }).waitFor();
  await dialog.locator('.history-what').getByRole('img', { name: 'Signed in' }).waitFor();
  return dialog;
}

async function goBack(dialog) {
  await press(dialog, 'Back to how it was');
  await teacher.page.getByText('It is back to how it was.').waitFor();
}

const undo = () => press(teacher.page.locator('.history-notice'), 'Undo');

for (const kind of ['board', 'encrypted board']) {
  it(`${kind}: shapes, image, background and title go back, and one undo reverses that`, async () => {
    await open(kind === 'board' ? `?board=${lee.prefix}b` : 'encrypted#new=empty');
    await Promise.all([teacher.live(), pupil.live()]);
    await drop(teacher, 'photo.png', png(40, 30));
    const hash = await inserted(teacher);
    const label = textShape('label', 'Task', { containerId: 'task' });
    await teacher.add(shape('task', { boundElements: [{ id: 'label', type: 'text' }] }), label, shape('hint', { x: 500 }));
    const good = await allHold([teacher, pupil], 4);

    await pupil.change(good[0].id, { isDeleted: true });
    await pupil.change('label', { isDeleted: true });
    await pupil.change('task', { isDeleted: true });
    await pupil.change('hint', { x: 900, locked: true, groupIds: ['his'] });
    await pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ appState: { viewBackgroundColor: '#000000' } }));
    await rename(pupil.page, 'Rude');
    await Promise.all([titled('Rude'), allHold([teacher, pupil], 1)]);
    await teacher.reload(); // her editor no longer has the deleted shapes

    const dialog = await beforeVandal();
    const colors = await dialog.locator('.history-people i').evaluateAll((dots) => dots.map((dot) => getComputedStyle(dot).backgroundColor));
    assert.equal(new Set(colors).size, 2);
    await pupil.add(shape('meanwhile'));
    const bad = await allHold([teacher, pupil], 2);
    const shows = async (scene, title, background) => {
      assert.deepEqual(await allHold([teacher, pupil], scene.length), scene);
      await titled(title);
      for (const { page } of [teacher, pupil])
        await page.waitForFunction((color) => globalThis.inkmesh.excalidraw.getAppState().viewBackgroundColor === color, background);
    };
    await goBack(dialog);
    await shows(good, 'Fractions', '#ffffff');
    await showsImage(teacher, hash);
    await undo();
    await shows(bad, 'Rude', '#000000');
    await teacher.page.keyboard.press('Control+Shift+z');
    await shows(good, 'Fractions', '#ffffff');
    await teacher.page.keyboard.press('Control+z');
    await shows(bad, 'Rude', '#000000');
  });
}

it('nothing is restored offline or from an incomplete history; a full board is cleaned, and says what waits', async () => {
  const { publish } = await open(`?board=${lee.prefix}full`);
  const { page } = teacher;
  await Promise.all([teacher.live(), pupil.live()]);
  await teacher.add(shape('task', { customData: { text: 'x'.repeat(20_000) } }));
  await allHold([teacher, pupil], 1);
  for (const window of [pupil, teacher]) await window.page.mouse.move(600, 500);
  await pupil.page.locator('#board .signed-in').waitFor();
  assert.equal(await page.locator('#board .signed-in').count(), 0, "the pupil's pointer has no mark");
  await pupil.change('task', { x: 0, customData: {} });
  await sameSceneWhen([teacher, pupil], 'it is moved', ([{ x }]) => x === 0);
  const ballast = (i) => ({ data: { e: shape(`ballast${i}`, { customData: { text: 'x'.repeat(33_000) } }), by: NAME } });
  for (let i = 0; i < 3; ++i) await publish(ballast(i));
  await allHold([teacher, pupil], 4);

  await page.route(/\/strokes\?/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), complete: false } });
  });
  const dialog = await beforeVandal();
  await press(dialog, 'Back to how it was');
  await dialog.getByText('Some changes may be missing').waitFor();
  await page.unroute(/\/strokes\?/);
  await teacher.disconnect();
  await press(dialog, 'Back to how it was');
  await dialog.getByText('The server does not answer').waitFor();
  await teacher.connect();
  assert.equal((await sameScene([teacher, pupil])).length, 4);

  await press(dialog, 'Back to how it was');
  await page.getByText('The rest is saved when there is room.').waitFor();
  await pupil.holds(1);
  await press(page, 'Make room');
  await page.getByLabel(`All that ${NAME} added`).check();
  await press(page.locator('dialog'), 'Remove for good');
  await page.getByText('It is back to how it was.').waitFor();
  await sameSceneWhen([teacher, pupil], 'the task is in its place', ([task, ...more]) => task?.x === 300 && more.length === 0);
});

it('pad: lines and title go back, the pens stay down, and one undo reverses that', async () => {
  const { channel } = await open(`pad?board=${lee.prefix}p`);
  const draw = ({ page }, ...ys) => page.evaluate((all) => all.forEach((y) => globalThis.inkmesh.board.draw({}, [[700, y], [900, y]])), ys);
  const stored = async () => {
    const answer = await fetch(`${node.http}/channels/${channel}/strokes`, { headers: { authorization: `Bearer ${lee.token}` } });
    return storedNow((await answer.json()).strokes);
  };
  const shows = async (ys, title) => {
    await until(`lines at ${ys}`, async () => `${(await stored()).flatMap(({ data }) => data.p?.[0][1] ?? []).sort()}` === `${ys}`);
    for (const { page } of [teacher, pupil])
      await page.waitForFunction((n) => globalThis.inkmesh.board.strokes().filter(({ drawable }) => drawable).length === n, ys.length);
    await titled(title);
  };
  await draw(teacher, 400, 450);
  await shows([400, 450], 'Fractions');
  await pupil.page.click('#clear');
  await press(pupil.page.locator('dialog'), 'Clear');
  await shows([], 'Fractions'); // the pad is cleared only when the dialog has closed
  await draw(pupil, 500, 550, 600);
  await rename(pupil.page, 'Rude');
  await shows([500, 550, 600], 'Rude');
  await press(pupil.page, 'History');
  await pupil.page.getByRole('button', { name: 'Back to how it was' }).waitFor();
  await press(teacher.page, 'Pens down');
  await pupil.page.getByRole('dialog', { name: 'History' }).waitFor({ state: 'detached' });

  const dialog = await beforeVandal();
  await assertAccessible(teacher.page);
  await goBack(dialog);
  await shows([400, 450], 'Fractions');
  await undo();
  await shows([500, 550, 600], 'Rude');
  await teacher.page.keyboard.press('Control+y');
  await shows([400, 450], 'Fractions');
  await pupil.page.reload();
  await pupil.page.locator('#pens-notice', { hasText: 'Pens down' }).waitFor();
});

it('a name leads back bout by bout, the page says whose changes would go, and a page of a worksheet comes back locked', async () => {
  await open(`?board=${lee.prefix}worksheet`);
  await Promise.all([teacher.live(), pupil.live()]);
  const { page } = teacher;
  await drop(teacher, 'page.png', png(40, 30));
  await inserted(teacher);
  const [{ id }] = await allHold([teacher, pupil], 1);
  const sheetOf = (window) => window.page.evaluate((wanted) => globalThis.inkmesh.excalidraw.getSceneElements().find((one) => one.id === wanted), id);
  await teacher.change(id, { locked: true, customData: { pdfPage: 1 } });
  await until('he has the page', async () => (await sheetOf(pupil)).locked);
  await pupil.add(shape('answer'));
  await allHold([teacher, pupil], 2);
  await teacher.add(shape('praise', { x: 500 }));
  await allHold([teacher, pupil], 3);

  for (const action of ['Back to how it was', 'Bring this back']) {
    await pupil.change(id, { locked: false });
    await until('it is unlocked', async () => !(await sheetOf(teacher)).locked);
    await pupil.change(id, { isDeleted: true });
    await allHold([teacher, pupil], 2);
    const dialog = await beforeVandal('also made changes before this. Click the name again');
    const slider = dialog.getByRole('slider');
    if (action === 'Back to how it was') {
      const erased = dialog.getByText('Going back erases');
      assert.equal(await erased.locator('.person-label').count(), 1);
      await press(dialog, NAME);
      await dialog.getByText('This is just before').waitFor();
      await erased.getByRole('img', { name: 'Signed in' }).waitFor();
    }
    await slider.press('End');
    await slider.press('ArrowLeft'); // his unlocking
    await press(dialog, action);
    await allHold([teacher, pupil], 3);
    assert.equal((await sheetOf(pupil)).locked, true, action);
  }
});

it('a second click on the clock hits no button that removes something', async () => {
  await open(`pad?board=${lee.prefix}clock`);
  await press(teacher.page, 'History');
  const dialog = teacher.page.getByRole('dialog', { name: 'History' });
  await dialog.getByRole('button', { name: 'Make room' }).waitFor();
  assert.equal(await dialog.locator('.history-heading button').count(), 1);
});
